/**
 * Manages a store's snapshots in transit. For an outgoing snapshot, it takes an engine snapshot when raft requests one,
 * writes it to files when the message is sent, and streams the files. An incoming snapshot is written to files and
 * offered to raft when it is complete.
 *
 * The directory is exclusive to this store. At startup, all snapshot files are removed except those of interrupted
 * installations.
 */

import { describeError, must, TesseraError } from '@tessera/base';
import { dataEndKey, dataKey } from '@tessera/codec';
import { CF, type EngineSnapshot, type KvEngine } from '@tessera/engine';
import { type Env, type MemoryShare, RateLimiter, Reservation } from '@tessera/env';
import type { Region } from '@tessera/proto/metapb';
import type { RaftMessage, RaftSnapshotData } from '@tessera/proto/raft_serverpb';
import { Snapshot, SnapshotMetadata } from '@tessera/raft';
import type { RaftstoreConfig } from '../common/config.ts';
import type { Transport } from '../common/ports.ts';
import type { Peer } from '../peer/peer.ts';
import { confStateOf } from '../region/region.ts';
import { BackgroundWork } from './background-work.ts';
import {
  encodeSnapshotData,
  parseSnapshotName,
  readSnapshotMeta,
  removeFiles,
  type SnapshotFile,
  type SnapshotKey,
  snapshotFiles,
  snapshotName,
} from './snapshot.ts';
import { generateSnapshot, readChunks } from './snapshot-generator.ts';
import { SnapshotReceiver } from './snapshot-receiver.ts';
import { SnapshotSendQueue } from './snapshot-send-queue.ts';

interface Outgoing {
  readonly data: EngineSnapshot;
  readonly region: Region;
  readonly key: SnapshotKey;
  readonly memory: Reservation;
  sending: boolean;
  /** The stream that the transport reads. */
  chunks: AsyncGenerator<Uint8Array> | undefined;
  /** Whether a tick has passed since the snapshot was taken. */
  old: boolean;
  /** The number of keys written to its files so far. */
  keys: number;
}

/** The files of a snapshot whose installation was interrupted. */
export interface FoundSnapshot {
  readonly files: readonly SnapshotFile[];
  readonly paths: readonly string[];
}

/** Statistics of a snapshot that another store has accepted. */
export interface SentSnapshot {
  readonly regionId: number;
  readonly generateMs: number;
  readonly sendMs: number;
  readonly sizeBytes: number;
  readonly keys: number;
}

/** The maximum number of sent snapshots to remember for the next report to PD. */
const SENT_MAX = 1024; // DRAWN: 4
/** A transfer holds one chunk that it has read, and one that waits in the transport. */
const SENDING_BYTES = 2 * 1024 * 1024;
/** While a file is generated, the largest value is in the engine's cache, in a page and in a block. */
const VALUE_COPIES = 3;

export interface SnapshotsOptions {
  readonly env: Env;
  readonly engine: KvEngine;
  readonly config: RaftstoreConfig;
  readonly transport: Transport;
  readonly memory: MemoryShare;
  readonly directory: string;
}

export class Snapshots {
  readonly #options: SnapshotsOptions;
  readonly #writeLimiter: RateLimiter;
  readonly #sendLimiter: RateLimiter;
  /** Keyed by the receiver's peer id, which is unique in the cluster. */
  readonly #outgoing = new Map<number, Outgoing>();
  readonly #sendQueue: SnapshotSendQueue;
  readonly #receivers = new Set<SnapshotReceiver>();
  /** Complete snapshots that were offered to raft, by region id. */
  readonly #offered = new Map<number, SnapshotReceiver>();
  #sent: SentSnapshot[] = [];
  /** A counter that makes file names unique. */
  #names = 0;
  #closed = false;
  /** The disk operations that shutdown waits for. */
  readonly underWay = new BackgroundWork();
  /** The number of snapshots being installed. */
  applyingCount = 0;

  constructor(options: SnapshotsOptions) {
    this.#options = options;
    const { env, config } = options;
    this.#sendQueue = new SnapshotSendQueue(config.electionTicks);
    this.#writeLimiter = new RateLimiter(env.clock, () => config.snapshotBytesPerSecond);
    this.#sendLimiter = new RateLimiter(env.clock, () => config.snapshotBytesPerSecond);
  }

  get sendingCount(): number {
    return this.#outgoing.size;
  }

  /** Returns the snapshots sent since the last call. */
  takeSent(): readonly SentSnapshot[] {
    const sent = this.#sent;
    this.#sent = [];
    return sent;
  }

  get receivingCount(): number {
    return this.#receivers.size;
  }

  // ---- startup

  /**
   * Finds the files of the interrupted installations and removes all other snapshot files. Rejects if any are missing.
   */
  async recover(applying: readonly SnapshotKey[]): Promise<ReadonlyMap<number, FoundSnapshot>> {
    const { env, directory } = this.#options;
    const { disk } = env;
    // A receiver makes the directory durable, together with its snapshot.
    await disk.makeDirectory(directory);
    const found = new Map<number, FoundSnapshot>();
    const names = await disk.list(directory);
    for (const file of names) {
      const parsed = parseSnapshotName(file);
      if (parsed === undefined) continue;
      this.#names = Math.max(this.#names, parsed.n + 1);
      const isWanted = applying.some((key) => sameKey(key, parsed.key)) && !found.has(parsed.key.regionId);
      if (!parsed.isMeta || !isWanted) continue;
      const data = await readSnapshotMeta(disk, `${directory}/${file}`);
      if (data === undefined) continue;
      const files = snapshotFiles(data, parsed.key, directory, parsed.name);
      const paths = [`${directory}/${file}`, ...files.map(({ path }) => path)];
      if (await this.#areWhole(files)) found.set(parsed.key.regionId, { files, paths });
    }
    const needed = new Set([...found.values()].flatMap(({ paths }) => paths));
    for (const { regionId, index } of applying) {
      if (found.has(regionId)) continue;
      const text = `region ${regionId} was being installed from a snapshot at ${index}, but its files are missing from ${directory}`;
      throw new TesseraError('KV:Raftstore:SnapshotLost', text);
    }
    const paths = names.filter((file) => parseSnapshotName(file) !== undefined).map((file) => `${directory}/${file}`);
    await removeFiles(
      disk,
      paths.filter((path) => !needed.has(path)),
    );
    return found;
  }

  async #areWhole(files: readonly SnapshotFile[]): Promise<boolean> {
    for (const { path, sizeBytes } of files) {
      const stat = await this.#options.env.disk.stat(path);
      if (stat?.sizeBytes !== sizeBytes) return false;
    }
    return true;
  }

  // ---- sending

  /** Takes a snapshot of `peer`'s current state for peer `to`. Returns undefined if too many are in flight. */
  make(peer: Peer, to: number): Snapshot | undefined {
    const old = this.#outgoing.get(to);
    if (old?.sending === true) return undefined;
    const { region } = peer;
    const memory = old?.memory ?? this.#takeSlot(region, to);
    if (memory === undefined) return undefined;
    old?.data[Symbol.dispose]();
    const metadata = new SnapshotMetadata();
    metadata.index = peer.applied;
    metadata.term = must(peer.raft.termAt(peer.applied), 'the applied entry has a term');
    metadata.confState = confStateOf(region);
    const snapshot = new Snapshot();
    snapshot.metadata = metadata;
    this.#outgoing.set(to, {
      data: this.#options.engine.snapshot(),
      region,
      key: { regionId: region.id, term: metadata.term, index: metadata.index },
      memory,
      sending: false,
      chunks: undefined,
      old: false,
      keys: 0,
    });
    return snapshot;
  }

  #takeSlot(region: Region, to: number): Reservation | undefined {
    const { config, engine, memory } = this.#options;
    const free = config.snapshotsMax - this.#outgoing.size;
    const [start, end] = [dataKey(region.startKey), dataEndKey(region.endKey)];
    const valueBytes = free > 0 ? engine.approximateStats(CF.default, start, end).rawBytes : 0;
    const bytes = SENDING_BYTES + VALUE_COPIES * Math.min(valueBytes, config.entryBytesMax);
    const fitting = memory.admits(bytes) ? Math.max(1, Math.floor((memory.capBytes - memory.usedBytes) / bytes)) : 0;
    if (!this.#sendQueue.take(to, Math.min(free, fitting))) return undefined;
    const reservation = new Reservation(memory);
    reservation.resize(bytes);
    return reservation;
  }

  /** Sends the snapshot that `make` prepared. Calls `done` exactly once. */
  send(storeId: number, head: RaftMessage, done: (delivered: boolean) => void): void {
    const to = head.toPeer?.id ?? 0;
    const outgoing = this.#outgoing.get(to);
    if (outgoing === undefined || outgoing.sending || outgoing.key.index !== head.message?.snapshot?.metadata?.index) {
      done(false);
      return;
    }
    outgoing.sending = true;
    const { env } = this.#options;
    const started = env.clock.monotonicMs();
    const name = snapshotName('gen', outgoing.key, this.#names++);
    const ended = (delivered: boolean): void => {
      if (this.#outgoing.get(to) === outgoing) this.#outgoing.delete(to);
      outgoing.memory.release();
      done(delivered);
    };
    const reportOutcome = (delivered: boolean): void => env.tasks.defer(() => ended(delivered));
    const generated = this.#generate(outgoing, name);
    this.underWay.add(generated);
    generated.then(
      (files) => {
        if (files === undefined || this.#closed) return reportOutcome(false);
        outgoing.memory.resize(SENDING_BYTES);
        const generatedMs = env.clock.monotonicMs();
        const seconds = Math.floor((generatedMs - started) / 1000);
        must(head.message?.snapshot, 'a message of a snapshot').data = encodeSnapshotData(
          outgoing.region,
          files,
          seconds,
        );
        outgoing.chunks = this.#chunks(files);
        this.#options.transport.sendSnapshot(storeId, head, outgoing.chunks, (delivered) => {
          const paths = files.map(({ path }) => path);
          if (!this.#closed) this.underWay.add(removeFiles(env.disk, paths));
          if (delivered && this.#sent.length < SENT_MAX) {
            const sizeBytes = files.reduce((sum, file) => sum + file.sizeBytes, 0);
            const times = { generateMs: generatedMs - started, sendMs: env.clock.monotonicMs() - generatedMs };
            this.#sent.push({ regionId: outgoing.region.id, ...times, sizeBytes, keys: outgoing.keys });
          }
          ended(delivered);
        });
      },
      (error) => {
        const why = { region: outgoing.region.id, error: describeError(error) };
        env.log.warn?.('failed to generate a snapshot', why);
        reportOutcome(false);
      },
    );
  }

  /** The engine snapshot pins disk space, so it is released as soon as the files are written. */
  async #generate(outgoing: Outgoing, name: string): Promise<SnapshotFile[] | undefined> {
    const { data, region } = outgoing;
    const { env, engine, config, directory } = this.#options;
    const { disk, tasks } = env;
    const context = {
      added: (keys: number): void => {
        outgoing.keys += keys;
      },
      engine,
      disk,
      tasks,
      directory,
      tableBytes: config.snapshotTableBytes,
      stopped: () => this.#closed,
      throttle: (bytes: number) => this.#writeLimiter.take(bytes),
    };
    try {
      return await generateSnapshot(context, data, region, name);
    } finally {
      data[Symbol.dispose]();
    }
  }

  /**
   * All outgoing snapshots share one rate limit, so that a new replica does not starve requests of disk and network.
   */
  async *#chunks(files: readonly SnapshotFile[]): AsyncGenerator<Uint8Array> {
    const { env, config } = this.#options;
    // A chunk holds at most one second of data, so that the receiver does not time out between chunks.
    const chunkBytes = Math.max(1, Math.min(config.snapshotChunkBytes, Math.floor(config.snapshotBytesPerSecond)));
    for await (const chunk of readChunks(env.disk, files, chunkBytes)) {
      await this.#sendLimiter.take(chunk.length);
      if (this.#closed) return;
      yield chunk;
    }
  }

  // ---- receiving

  /** Creates the receiver for a snapshot. Throws SnapshotError or DecodeError if the header is invalid. */
  receiver(head: RaftMessage, region: Region, data: RaftSnapshotData): SnapshotReceiver {
    const { env, directory, config } = this.#options;
    const { index, term } = head.message?.snapshot?.metadata ?? { index: 0, term: 0 };
    const key = { regionId: region.id, term, index };
    const name = snapshotName('rev', key, this.#names++);
    const receiver = new SnapshotReceiver({
      disk: env.disk,
      directory,
      name,
      region,
      key,
      files: snapshotFiles(data, key, directory, name),
      ingestBytesMin: config.snapshotIngestBytesMin,
      stopped: () => this.#closed,
      ended: (ended) => this.#receivers.delete(ended),
      underWay: (work) => this.underWay.add(work),
    });
    this.#receivers.add(receiver);
    return receiver;
  }

  offer(receiver: SnapshotReceiver): void {
    this.#offered.set(receiver.region.id, receiver);
  }

  /** Removes and returns the offered snapshot that raft decided to install, or undefined if there is no match. */
  take(regionId: number, snapshot: Snapshot): SnapshotReceiver | undefined {
    const receiver = this.#offered.get(regionId);
    this.#offered.delete(regionId);
    const { index, term } = snapshot.metadata ?? { index: 0, term: 0 };
    if (receiver?.index === index && receiver.term === term) return receiver;
    void receiver?.abandon();
    return undefined;
  }

  drop(regionId: number): void {
    void this.#offered.get(regionId)?.abandon();
    this.#offered.delete(regionId);
  }

  // ---- ticks and shutdown

  tick(): void {
    this.#sendQueue.tick();
    // Free the slots of snapshots that raft requested but never sent, for example because it lost leadership.
    for (const [to, outgoing] of this.#outgoing) {
      if (outgoing.old && !outgoing.sending) {
        outgoing.data[Symbol.dispose]();
        outgoing.memory.release();
        this.#outgoing.delete(to);
      }
      outgoing.old = true;
    }
    for (const receiver of this.#receivers) {
      if (receiver.countIdleTick() > this.#options.config.snapshotIdleTicks) void receiver.abandon();
    }
  }

  /** Releases unsent snapshots and aborts transfers in flight. The next startup removes their files. */
  close(): void {
    this.#closed = true;
    this.#writeLimiter.close();
    this.#sendLimiter.close();
    for (const { data, memory, sending, chunks } of this.#outgoing.values()) {
      memory.release();
      if (!sending) data[Symbol.dispose]();
      // Close the stream's file even if the transport never requests another chunk.
      if (chunks !== undefined) this.underWay.add(chunks.return(undefined));
    }
    this.#outgoing.clear();
    for (const receiver of this.#receivers) void receiver.abandon();
    this.#receivers.clear();
    this.#offered.clear();
  }

  /** After `close`, resolves when all disk I/O has finished and all files are closed. */
  finished(): Promise<void> {
    return this.underWay.over();
  }
}

function sameKey(a: SnapshotKey, b: SnapshotKey): boolean {
  return a.regionId === b.regionId && a.term === b.term && a.index === b.index;
}
