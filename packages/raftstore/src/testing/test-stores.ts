/**
 * Runs complete stores with a few regions in one process for tests. It uses a manual clock, in-memory disks and a
 * transport that delivers messages directly. Fault injection belongs to the simulator (`sim/`).
 */
import { must, utf8 } from '@tessera/base';
import { dataKey } from '@tessera/codec';
import { CF, type ColumnFamily, type KvEngine, WriteBatch } from '@tessera/engine';
import { MemoryEngine } from '@tessera/engine/testing/memory-engine';
import { type Disk, type Env, MemoryBudget, sleep } from '@tessera/env';
import { createMemoryEnv, ManualClock } from '@tessera/env/memory';
import { Context } from '@tessera/proto/kvrpcpb';
import type { Region } from '@tessera/proto/metapb';
import type { AdminRequest } from '@tessera/proto/raft_cmdpb';
import { RaftMessage } from '@tessera/proto/raft_serverpb';
import { FetchRangeRequest, FetchRangeResponse } from '@tessera/proto/tesserapb';
import type { Message } from '@tessera/raft';
import { RaftLog } from '@tessera/raft-log';
import type { RegionError } from '@tessera/storage';
import type { RaftstoreConfig } from '../common/config.ts';
import type { ImportedTables, Observer, Transport } from '../common/ports.ts';
import { raftMemory } from '../common/raft-memory.ts';
import { finishSnapshot, openSnapshot, receiveMessages } from '../inbound/receive.ts';
import type { Peer } from '../peer/peer.ts';
import { RaftStore } from '../raftstore.ts';
import { newEpoch, newPeer, newRegion } from '../region/region.ts';
import { RegionKv } from '../region-kv.ts';

export { encodeLivenessHeartbeat, heartbeatExtension } from '../common/remote-stores.ts';
export { encodeStatus, UNANNOUNCED } from '../common/store-status.ts';
export { appendLeaseMessage, decodeLeaseMessage, type Notice, NoticeKind } from '../liveness/lease-message.ts';
export { StorePositions } from '../liveness/store-positions.ts';
export { initialApplyState, putApplyState, putRegionState } from '../region/local-state.ts';
export { ReplicaCommands } from '../replica-commands.ts';

export interface TestStoresOptions {
  readonly count?: number;
  /** The number of regions. They cover the key space, have peers on all stores, and are numbered from 1. */
  readonly regions?: number;
  readonly config?: Partial<RaftstoreConfig>;
  /** Per-store overrides of `config`. */
  readonly configOf?: (storeId: number) => Partial<RaftstoreConfig>;
  readonly onSend?: (messages: readonly RaftMessage[]) => void;
  readonly observer?: (storeId: number) => Observer;
  /** The size of each store's memory budget. By default, it has no limit. */
  readonly memoryBytes?: number;
  readonly disk?: (storeId: number) => Disk;
  readonly imports?: (storeId: number) => ImportedTables | undefined;
  readonly engine?: (storeId: number, env: Env) => KvEngine | Promise<KvEngine>;
}

interface Node {
  readonly env: Env;
  readonly store: RaftStore;
  readonly kv: RegionKv;
  readonly engine: KvEngine;
  readonly raftLog: RaftLog;
}

/** Region `id` of `regions` covers the keys from (id - 1) to id, written as six digits. */
function firstRegion(id: number, regions: number, stores: number): Region {
  const bound = (at: number): Uint8Array =>
    at === 0 || at === regions ? new Uint8Array(0) : utf8(String(at).padStart(6, '0'));
  const peers = Array.from({ length: stores }, (_, i) => newPeer(id * 100 + i + 1, 1 + i));
  return newRegion(id, bound(id - 1), bound(id), newEpoch(1, 1), peers);
}

const definedImports = (imports: ImportedTables | undefined) => (imports === undefined ? {} : { imports });

export class TestStores {
  readonly #options: TestStoresOptions;
  readonly clock = new ManualClock();
  readonly nodes = new Map<number, Node>();
  /** Stores that are partitioned from all other stores. */
  readonly cut = new Set<number>();
  /** Peers that receive no messages, as `REGION/STORE`. */
  readonly deaf = new Set<string>();
  /** Stores that do not implement FetchRange, like release 0.2.0. */
  readonly withoutFetchRange = new Set<number>();
  /** Delays the responses to FetchRange. */
  onFetched: (() => Promise<void>) | undefined;
  /** The number of messages sent. */
  messages = 0;
  /** The number of snapshots started. */
  snapshots = 0;
  /** The time that a snapshot takes to arrive. */
  snapshotMs = 0;

  private constructor(options: TestStoresOptions) {
    this.#options = options;
  }

  static async open(options: TestStoresOptions = {}): Promise<TestStores> {
    const stores = new TestStores(options);
    const count = options.count ?? 1;
    const regions = options.regions ?? 1;
    for (let id = 1; id <= count; id++) {
      const disk = options.disk?.(id);
      const memory = createMemoryEnv({ clock: stores.clock, seed: id });
      const env: Env = disk === undefined ? memory : { ...memory, disk };
      await stores.#start(id, env, (await options.engine?.(id, env)) ?? new MemoryEngine());
    }
    for (const { store } of stores.nodes.values()) {
      for (let id = 1; id <= regions; id++) await store.bootstrap(firstRegion(id, regions, count));
    }
    await stores.until(() => stores.leader(1) !== undefined);
    return stores;
  }

  async #start(id: number, env: Env, engine: KvEngine): Promise<void> {
    const { observer, configOf, imports } = this.#options;
    const config = configOf === undefined ? this.#options.config : { ...this.#options.config, ...configOf(id) };
    const raftLog = await RaftLog.open(env, {
      directory: '/raft',
      segmentBytes: Math.min(1 << 20, (config?.logBytesMax ?? Number.POSITIVE_INFINITY) / 8),
      salvage: true,
    });
    const store = await RaftStore.open(env, {
      storeId: id,
      engine,
      raftLog,
      transport: this.#transport(id),
      memory: raftMemory(new MemoryBudget(env, this.#options.memoryBytes)),
      snapshotDirectory: '/snap',
      observer: observer?.(id) ?? {},
      ...definedImports(imports?.(id)),
      ...(config !== undefined && { config }),
    });
    this.nodes.set(id, { env, store, kv: new RegionKv(store), engine, raftLog });
  }

  /** Restarts a store on the same disk, with the same engine or with the engine state `crashed`. */
  async restart(id: number, crashed?: KvEngine): Promise<void> {
    const { env, store, engine, raftLog } = this.node(id);
    store.close();
    await store.finished();
    await raftLog.close();
    await this.#start(id, env, crashed ?? engine);
  }

  /** Stops a store without a clean shutdown and restarts it from `disk`. */
  async crash(id: number, disk: Disk, open: (env: Env) => Promise<KvEngine>): Promise<void> {
    const { env, store } = this.node(id);
    store.close();
    const next: Env = { ...env, disk };
    await this.#start(id, next, await open(next));
  }

  #transport(from: number): Transport {
    const reaches = (to: number): RaftStore | undefined =>
      this.cut.has(from) || this.cut.has(to) ? undefined : this.nodes.get(to)?.store;
    return {
      send: (to, messages: readonly RaftMessage[]) => {
        this.messages += messages.length;
        this.#options.onSend?.(messages);
        queueMicrotask(() => {
          const store = reaches(to);
          const heard = messages.filter(({ regionId }) => !this.deaf.has(`${regionId}/${to}`));
          if (store !== undefined) receiveMessages(store, heard);
        });
      },
      sendSnapshot: (to, head, chunks, done) => {
        this.snapshots++;
        const send = async (): Promise<boolean> => {
          if (this.snapshotMs > 0) await sleep(this.clock, this.snapshotMs);
          const store = reaches(to);
          const receiver = store === undefined ? undefined : openSnapshot(store, head);
          if (store === undefined || receiver === undefined) return false;
          for await (const chunk of chunks) await receiver.chunk(chunk);
          return await finishSnapshot(store, head, receiver);
        };
        send().then(done, () => done(false));
      },
      fetchRange: async (to, request) => {
        const store = must(reaches(to), 'the store is reachable');
        if (this.withoutFetchRange.has(to)) return undefined;
        const response = await store.repairs.serve(FetchRangeRequest.decode(FetchRangeRequest.encode(request)));
        await this.onFetched?.();
        return FetchRangeResponse.decode(FetchRangeResponse.encode(response));
      },
    };
  }

  /** Delivers a raft message as the store of `from` would send it. */
  deliver(from: Peer, to: Peer, message: Message): void {
    const envelope = new RaftMessage();
    envelope.regionId = from.region.id;
    envelope.regionEpoch = from.region.regionEpoch;
    envelope.fromPeer = from.region.peers.find(({ id }) => id === from.peerId);
    envelope.toPeer = from.region.peers.find(({ id }) => id === to.peerId);
    envelope.message = message;
    receiveMessages(this.nodeOf(to).store, [envelope]);
  }

  node(id: number): Node {
    return must(this.nodes.get(id), 'a store of the test');
  }

  leader(regionId: number): Peer | undefined {
    for (const [id, { store }] of this.nodes) {
      const peer = store.peers.get(regionId);
      if (peer?.isLeader === true && !this.cut.has(id) && peer.appliedTerm === peer.term) return peer;
    }
    return undefined;
  }

  /** Runs pending microtasks without advancing the clock. */
  async settle(): Promise<void> {
    for (let i = 0; i < 500; i++) await undefined;
  }

  /** Advances the clock in steps of `stepMs`. Use larger steps for long waits. */
  async advance(ms: number, stepMs = 10): Promise<void> {
    for (let passed = 0; passed < ms; passed += stepMs) {
      this.clock.advance(stepMs);
      await this.settle();
    }
  }

  /** Advances the clock until `done` returns true. Fails after one virtual minute. */
  async until(done: () => boolean): Promise<void> {
    for (let passed = 0; !done(); passed += 10) {
      if (passed > 60_000) throw new Error('waited for a minute');
      await this.advance(10);
    }
  }

  contextOf(peer: Peer): Context {
    const context = new Context();
    context.regionId = peer.region.id;
    context.regionEpoch = peer.region.regionEpoch;
    context.peer = peer.region.peers.find(({ id }) => id === peer.peerId);
    return context;
  }

  nodeOf(peer: Peer): Node {
    return must(
      [...this.nodes.values()].find(({ store }) => store.peers.get(peer.region.id) === peer),
      'the store of a peer',
    );
  }

  async put(
    peer: Peer,
    rows: readonly (readonly [key: Uint8Array, value: Uint8Array])[],
    family: ColumnFamily = CF.default,
  ): Promise<RegionError | undefined> {
    const batch = new WriteBatch(1024);
    for (const [key, value] of rows) batch.put(family, dataKey(key), value);
    let outcome: { readonly error: RegionError | undefined } | undefined;
    this.nodeOf(peer).kv.write(this.contextOf(peer), batch, { written: (error) => (outcome = { error }) });
    await this.until(() => outcome !== undefined);
    return outcome?.error;
  }

  async remove(peer: Peer, key: Uint8Array): Promise<void> {
    const batch = new WriteBatch();
    batch.delete(CF.default, dataKey(key));
    let done = false;
    this.nodeOf(peer).kv.write(this.contextOf(peer), batch, { written: () => (done = true) });
    await this.until(() => done);
  }

  async admin(peer: Peer, request: AdminRequest): Promise<RegionError | undefined> {
    let outcome: { readonly error: RegionError | undefined } | undefined;
    this.nodeOf(peer).kv.admin(this.contextOf(peer), request, { written: (error) => (outcome = { error }) });
    await this.until(() => outcome !== undefined);
    return outcome?.error;
  }

  async close(): Promise<void> {
    for (const { store, raftLog, engine } of this.nodes.values()) {
      store.close();
      await store.finished();
      await raftLog.close();
      await engine.close();
    }
  }
}
