/**
 * Sends raft messages and snapshots to other stores over gRPC. There is one BatchRaft stream per store, which carries
 * the messages of each event-loop iteration as a batch, and one Snapshot call per snapshot. Raft retransmits lost
 * messages, so nothing is buffered for an unreachable store.
 *
 *   address unknown       -> look it up in PD; messages wait in a bounded queue
 *   stream closed         -> the next message looks up the address again, because the store may have moved
 *   appends queue up      -> heartbeats, votes and responses overtake them on a second stream
 *   peer reads too slowly -> appends are dropped until it has caught up
 *   unused for a minute   -> the connection is closed, because the stores no longer share a region
 */

import { describeError, type Logger, probe, reportUnexpected, TesseraError } from '@tessera/base';
import { STORE_IS_STOPPING } from '@tessera/codec/error-texts';
import type { Clock, MemoryShare, Network, Tasks, Timer } from '@tessera/env';
import {
  type ClientReceiver,
  type ClientStream,
  type Credentials,
  GrpcClient,
  GrpcError,
  Status,
  type StreamCompression,
  storeIdentity,
} from '@tessera/grpc';
import { exponentialBuckets, HistogramFamily } from '@tessera/profiling/metrics';
import { MessageType } from '@tessera/proto/eraftpb';
import type { Done, RaftMessage } from '@tessera/proto/raft_serverpb';
import {
  type FetchRangeRequestInit,
  type FetchRangeResponse,
  FetchRangeResponse_Outcome,
  Repair,
} from '@tessera/proto/tesserapb';
import { type BatchRaftMessageInit, Tikv } from '@tessera/proto/tikvpb';
import type { Transport } from '@tessera/raftstore';
import { parseAddress } from '../../config/config.ts';
import type { ThresholdKeeper } from './threshold-keeper.ts';

/** The maximum number of messages that wait for an address: those of a few event-loop iterations. */
const WAITING_MAX = 4096; // DRAWN: 16
const WAITING_ENTRY_BYTES_MAX = 4096; // DRAWN: 100
/**
 * Appends to a store are dropped above this many unsent bytes. On any network, they would arrive after an election
 * timeout. A small memory budget lowers the limit to {@link BUFFER_SHARE} of it.
 */
const BUFFER_BYTES_MAX = 64 * 1024 * 1024;
const BUFFER_SHARE = 1 / 8;
/** The space beyond that limit for messages without entries, so that a leader's heartbeats still arrive. */
const HEARTBEAT_BYTES = 16 * 1024 * 1024;
/** Behind more unsent bytes than this, a heartbeat may arrive too late to renew a lease or to prevent an election. */
const BACKLOG_BYTES = 1024 * 1024; // DRAWN: 256, 4096
/** The messages that do not depend on the appends before them. Raft tolerates any order, but it would send entries again. */
const MAY_OVERTAKE: ReadonlySet<MessageType | undefined> = new Set([
  MessageType.MsgHeartbeat,
  MessageType.MsgHeartbeatResponse,
  MessageType.MsgAppendResponse,
  MessageType.MsgRequestPreVote,
  MessageType.MsgRequestPreVoteResponse,
  MessageType.MsgRequestVote,
  MessageType.MsgRequestVoteResponse,
  MessageType.MsgReadIndex,
  MessageType.MsgReadIndexResp,
]);
/** A batch ends at this size, so that neither store needs a large buffer for it. */
const BATCH_BYTES = 1024 * 1024; // DRAWN: 256
/** After a failure, there is no address lookup or connection attempt for this long. */
const RETRY_MS = 200;
/** A chunk of a few megabytes arrives within this time even from a slow disk. */
const FETCH_RANGE_MS = 10_000;
/** A connection is closed after one to two of these intervals without use. */
const IDLE_MS = 60_000;

export interface RaftTransportOptions {
  readonly network: Network;
  readonly clock: Clock;
  readonly tasks: Tasks;
  readonly log: Logger;
  readonly credentials: Credentials;
  readonly thresholds?: ThresholdKeeper;
  /** Records the messages that other stores have not taken yet. */
  readonly unsent?: MemoryShare;
  /** Applies to raft messages and snapshots. TiKV and all releases accept both encodings, whatever their own setting. */
  readonly compression?: StreamCompression | undefined;
  /** Returns the address of a store as registered in PD. Rejects if PD does not respond or the store was removed. */
  addressOf(storeId: number): Promise<string>;
}

/** Totals since startup. */
export interface RaftTransportStats {
  sent: number;
  dropped: number;
  snapshotsSent: number;
  snapshotsFailed: number;
  readonly batches: HistogramFamily;
  readonly lookUps: HistogramFamily;
}

export class RaftTransport implements Transport {
  readonly stats: RaftTransportStats = {
    sent: 0,
    dropped: 0,
    snapshotsSent: 0,
    snapshotsFailed: 0,
    batches: new HistogramFamily(
      'tikv_server_raft_message_batch_size',
      'Number of raft messages in a batch sent to another store',
      exponentialBuckets(1, 2, 10),
    ),
    lookUps: new HistogramFamily(
      'tikv_server_address_resolve_duration_secs',
      'Time to look up the address of a store in PD',
      exponentialBuckets(0.0005, 2, 20),
    ),
  };
  readonly #options: RaftTransportOptions;
  readonly #links = new Map<number, Link>();
  #sweep: Timer | undefined;
  #closed = false;

  constructor(options: RaftTransportOptions) {
    this.#options = options;
  }

  send(storeId: number, messages: readonly RaftMessage[]): void {
    if (!this.#closed) this.#link(storeId).send(messages);
  }

  isCongested(storeId: number): boolean {
    return this.#links.get(storeId)?.isCongested === true;
  }

  sendSnapshot(
    storeId: number,
    head: RaftMessage,
    chunks: AsyncIterable<Uint8Array>,
    done: (delivered: boolean) => void,
  ): void {
    const { log, tasks } = this.#options;
    const region = head.regionId;
    this.#sendSnapshot(storeId, head, chunks).then(
      () => {
        this.stats.snapshotsSent++;
        log.info?.('snapshot sent', { region, to: storeId });
        tasks.defer(() => done(true));
      },
      (error) => {
        this.stats.snapshotsFailed++;
        const level = isShutdown(error) || this.#links.get(storeId)?.isShutDown === true ? 'info' : 'warn';
        if (!this.#closed)
          log[level]?.('failed to send a snapshot', { region, to: storeId, error: describeError(error) });
        tasks.defer(() => done(false));
      },
    );
  }

  async #sendSnapshot(storeId: number, head: RaftMessage, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const link = this.#link(storeId);
    const client = await link.connect();
    const upload = new Upload();
    const stream = client.stream(Tikv.Snapshot, upload.receiver, { compression: this.#options.compression });
    try {
      stream.send({ message: head, gcThreshold: this.#options.thresholds?.text });
      for await (const data of chunks) {
        if (upload.ended) break;
        link.isUsed = true;
        stream.send({ data });
        if (!stream.writable) await upload.writable();
      }
      stream.halfClose();
      await upload.end;
    } finally {
      stream.cancel();
    }
  }

  async fetchRange(storeId: number, request: FetchRangeRequestInit): Promise<FetchRangeResponse | undefined> {
    const client = await this.clientOf(storeId);
    const response = await client
      .unary(Repair.FetchRange, request, { timeoutMs: FETCH_RANGE_MS })
      .catch((error: unknown) => {
        if (error instanceof GrpcError && error.status === Status.UNIMPLEMENTED) return undefined;
        throw error;
      });
    if (response?.outcome === FetchRangeResponse_Outcome.Chunk)
      await this.#options.thresholds?.receive(response.gcThreshold);
    return response;
  }

  /** Returns a client of the store for calls other than raft. Do not keep it. Rejects if the address is unknown. */
  clientOf(storeId: number): Promise<GrpcClient> {
    return this.#link(storeId).connect();
  }

  #link(storeId: number): Link {
    let link = this.#links.get(storeId);
    if (link === undefined) {
      link = new Link(storeId, this.#options, this.stats);
      this.#links.set(storeId, link);
      this.#sweepLater();
    }
    link.isUsed = true;
    return link;
  }

  #sweepLater(): void {
    if (this.#closed || this.#links.size === 0) return;
    this.#sweep ??= this.#options.clock.setTimer(IDLE_MS, () => {
      this.#sweep = undefined;
      for (const [storeId, link] of this.#links) {
        if (!link.isUsed) {
          link.close();
          this.#links.delete(storeId);
        }
        link.isUsed = false;
      }
      this.#sweepLater();
    });
  }

  close(): void {
    this.#closed = true;
    this.#sweep?.cancel();
    for (const link of this.#links.values()) link.close();
  }
}

function entryBytesOf({ message }: RaftMessage): number {
  let bytes = 0;
  if (message !== undefined) for (const { data } of message.entries) bytes += data.length;
  return bytes;
}

/** The liveness heartbeats of a store have the region id 0. */
function mayOvertake({ regionId, message }: RaftMessage): boolean {
  return regionId === 0 || MAY_OVERTAKE.has(message?.msgType);
}

/** A graceful shutdown of the other store is not a failure. */
function isShutdown(error: unknown): boolean {
  return error instanceof GrpcError && error.message === STORE_IS_STOPPING.text;
}

/** Tracks the flow-control window and the outcome of one Snapshot call. */
class Upload {
  ended = false;
  readonly end: Promise<void>;
  readonly receiver: ClientReceiver<Done>;
  #wake: (() => void) | undefined;

  constructor() {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    this.end = promise;
    // A sender that fails locally never awaits this promise.
    promise.catch(() => {});
    this.receiver = {
      message: () => {},
      drained: () => this.#go(),
      end: (error) => {
        this.ended = true;
        if (error === undefined) resolve();
        else reject(error);
        this.#go();
      },
    };
  }

  async writable(): Promise<void> {
    if (this.ended) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#wake = resolve;
    await promise;
  }

  #go(): void {
    this.#wake?.();
    this.#wake = undefined;
  }
}

/** The connection to one store. */
class Link {
  /** Whether the link has carried anything since the last search for idle links. */
  isUsed = true;
  readonly #storeId: number;
  readonly #options: RaftTransportOptions;
  readonly #stats: RaftTransportStats;
  readonly #bufferBytesMax: number;
  #client: GrpcClient | undefined;
  #address = '';
  /** Whether the address must be looked up in PD before `#client` is used again. */
  #mayHaveMoved = false;
  /** The GC threshold that was last sent on a stream. */
  readonly #stated = new WeakMap<object, string | undefined>();
  #stream: ClientStream<BatchRaftMessageInit> | undefined;
  /** It is opened when it is first needed, and ends with the connection. */
  #urgentStream: ClientStream<BatchRaftMessageInit> | undefined;
  #connecting: Promise<GrpcClient> | undefined;
  #waiting: RaftMessage[] = [];
  #isShutDown = false;
  #retryAtMs = Number.NEGATIVE_INFINITY;
  #closed = false;

  constructor(storeId: number, options: RaftTransportOptions, stats: RaftTransportStats) {
    this.#storeId = storeId;
    this.#options = options;
    this.#stats = stats;
    this.#bufferBytesMax = Math.min(
      BUFFER_BYTES_MAX,
      (options.unsent?.budget.limitBytes ?? Number.POSITIVE_INFINITY) * BUFFER_SHARE,
    );
  }

  /** Whether the last stream ended because the store was stopped gracefully, and no new one is open. */
  get isShutDown(): boolean {
    return this.#isShutDown;
  }

  /** Entries are read from disk only while the buffer is less than half full, so that none is read and then dropped. */
  get isCongested(): boolean {
    return this.#stream?.closed === false && this.#stream.bufferedBytes > this.#bufferBytesMax / 2;
  }

  #sendBatches(stream: ClientStream<BatchRaftMessageInit>, messages: readonly RaftMessage[]): void {
    let batch: RaftMessage[] = [];
    let batchBytes = 0;
    let { bufferedBytes } = stream;
    for (const message of messages) {
      const bytes = entryBytesOf(message);
      if (bufferedBytes > this.#bufferBytesMax + (bytes === 0 ? HEARTBEAT_BYTES : 0)) {
        this.#stats.dropped++;
        continue;
      }
      if (batchBytes >= BATCH_BYTES) {
        this.#sendBatch(stream, batch);
        batch = [];
        batchBytes = 0;
      }
      batch.push(message);
      batchBytes += bytes;
      bufferedBytes += bytes;
    }
    if (batch.length > 0) this.#sendBatch(stream, batch);
  }

  #sendBatch(stream: ClientStream<BatchRaftMessageInit>, msgs: readonly RaftMessage[]): void {
    const gcThreshold = this.#options.thresholds?.text;
    const isStated = this.#stated.get(stream) === gcThreshold;
    if (!isStated) this.#stated.set(stream, gcThreshold);
    stream.send({ msgs, gcThreshold: isStated ? undefined : gcThreshold });
    this.#stats.batches.observe(0, msgs.length);
    this.#stats.sent += msgs.length;
  }

  /** Sends the messages that may overtake the backlog, and returns the others. */
  #sendUrgent(messages: readonly RaftMessage[]): readonly RaftMessage[] {
    const urgent = messages.filter(mayOvertake);
    probe('raft messages overtook a backlog', urgent.length > 0);
    if (urgent.length === 0 || this.#client === undefined) return messages;
    if (this.#urgentStream?.closed !== false)
      this.#urgentStream = this.#client.stream(Tikv.BatchRaft, { message: () => {}, end: () => {} });
    if (this.#urgentStream.closed) return messages;
    this.#sendBatches(this.#urgentStream, urgent);
    return messages.filter((message) => !mayOvertake(message));
  }

  send(messages: readonly RaftMessage[]): void {
    const stream = this.#stream;
    if (stream !== undefined && !stream.closed) {
      this.#sendBatches(stream, stream.bufferedBytes > BACKLOG_BYTES ? this.#sendUrgent(messages) : messages);
      return;
    }
    const mayWait = this.#options.clock.monotonicMs() >= this.#retryAtMs || this.#connecting !== undefined;
    if (!mayWait) {
      this.#stats.dropped += messages.length;
      return;
    }
    for (const message of messages) {
      // The entries would stay in memory for as long as the connection attempt takes.
      const fits = this.#waiting.length < WAITING_MAX && entryBytesOf(message) <= WAITING_ENTRY_BYTES_MAX;
      if (fits) this.#waiting.push(message);
      else this.#stats.dropped++;
    }
    // A full queue needs the stream too. It may have filled up during another caller's lookup, which opens no stream.
    if (this.#connecting === undefined) void this.#open();
  }

  async #open(): Promise<void> {
    try {
      const client = await this.connect();
      await client.connect();
      if (this.#closed || this.#stream?.closed === false) return;
      const stream = client.stream(
        Tikv.BatchRaft,
        { message: () => {}, end: (error) => this.#ended(error) },
        { compression: this.#options.compression },
      );
      if (stream.closed) return;
      this.#stream = stream;
      this.#isShutDown = false;
      const messages = this.#waiting;
      this.#waiting = [];
      if (messages.length > 0) this.send(messages);
    } catch (error) {
      reportUnexpected(this.#options.log, error, TesseraError);
      this.#ended(error);
    }
  }

  /** Returns a client for the store's current address in PD. Concurrent callers share one lookup. */
  connect(): Promise<GrpcClient> {
    if (this.#client !== undefined && !this.#mayHaveMoved) return Promise.resolve(this.#client);
    this.#connecting ??= this.#lookUp().finally(() => {
      this.#connecting = undefined;
    });
    return this.#connecting;
  }

  async #lookUp(): Promise<GrpcClient> {
    const { addressOf, network, clock, tasks, log, credentials } = this.#options;
    const beganMs = clock.monotonicMs();
    const text = await addressOf(this.#storeId);
    this.#stats.lookUps.observe(0, (clock.monotonicMs() - beganMs) / 1000);
    const address = parseAddress(text);
    if (address === undefined)
      throw new TesseraError('KV:Server:Address', `store ${this.#storeId} has an invalid address in PD: "${text}"`);
    if (this.#closed) throw new TesseraError('KV:Server:Closing', 'the store is closing');
    this.#mayHaveMoved = false;
    if (this.#client !== undefined && text === this.#address) return this.#client;
    this.#client?.close();
    this.#address = text;
    // The link paces its attempts itself.
    const backoff = { backoffMinMs: 1, backoffMaxMs: 1, connectTimeoutMs: 2000 };
    this.#client = new GrpcClient({
      network,
      clock,
      tasks,
      log,
      ...address,
      ...backoff,
      addressee: storeIdentity(this.#storeId),
      ...credentials,
      unsent: this.#options.unsent,
    });
    return this.#client;
  }

  #ended(error: unknown): void {
    const wasUp = this.#stream !== undefined;
    this.#stream = undefined;
    this.#stats.dropped += this.#waiting.length;
    this.#waiting = [];
    this.#retryAtMs = this.#options.clock.monotonicMs() + RETRY_MS;
    this.#mayHaveMoved = true;
    // A channel that could not connect is kept, because its attempt may only be slow.
    if (wasUp) {
      const client = this.#client;
      this.#client = undefined;
      client?.close();
    }
    if (this.#closed) return;
    const facts = { store: this.#storeId, address: this.#address, error: describeError(error) };
    this.#isShutDown ||= isShutdown(error);
    if (wasUp && this.#isShutDown) this.#options.log.info?.('another store is shutting down', facts);
    else if (wasUp) this.#options.log.warn?.('lost the connection to a store', facts);
    else this.#options.log.debug?.('failed to connect to a store', facts);
  }

  close(): void {
    this.#closed = true;
    this.#waiting = [];
    this.#stream?.cancel();
    this.#urgentStream?.cancel();
    this.#client?.close();
  }
}
