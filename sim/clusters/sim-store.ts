/** One store of the simulation, from the raft log up to raw commands, without gRPC. */

import { describeError } from '@tessera/base';
import { CF, type KvEngine, LsmEngine } from '@tessera/engine';
import { type Env, MemoryBudget, type Network } from '@tessera/env';
import type { Region } from '@tessera/proto/metapb';
import { RaftLog } from '@tessera/raft-log';
import {
  type Observer,
  RaftStore,
  type RaftstoreConfig,
  RegionKv,
  raftMemory,
  type StoreKind,
  type Transport,
} from '@tessera/raftstore';
import { RawStorage } from '@tessera/storage';
import type { ServedCall, WireAnswer } from '../raw/raw-calls.ts';
import { uploadsOn } from '../raw/uploads.ts';
import { type MachineOptions, SimMachine } from '../world/sim-machine.ts';
import { leakedMemory } from './scarce-memory.ts';
import { countSnapshots, type SmallSizes, smallLog, smallLsm } from './small-engines.ts';

export interface SimStoreOptions extends MachineOptions {
  readonly config: Partial<RaftstoreConfig>;
  readonly otherStores?: ReadonlyMap<number, StoreKind>;
  readonly sizes: SmallSizes;
  readonly budgetBytes?: number | undefined;
  readonly transport: (id: number) => Transport;
  readonly observer: (store: SimStore) => Observer;
  /** Lets a mutant wrap the engine. */
  readonly wrapEngine?: (engine: KvEngine) => KvEngine;
}

const NO_NETWORK: Network = {
  listen: () => Promise.reject(new Error('this store has no network port')),
  connect: () => Promise.reject(new Error('this store has no network port')),
  request: () => Promise.reject(new Error('this store has no network port')),
};

export class SimStore extends SimMachine {
  readonly #options: SimStoreOptions;
  #raftLog: RaftLog | undefined;
  store: RaftStore | undefined;
  kv: RegionKv | undefined;
  #engine: KvEngine | undefined;
  #storage: RawStorage | undefined;
  /** The number of calls that this incarnation has accepted and not responded to. */
  #pending = 0;
  #heldSnapshots: () => number = () => 0;

  constructor(options: SimStoreOptions) {
    super(options);
    this.#options = options;
  }

  get up(): boolean {
    return this.store !== undefined && !this.store.stopped;
  }

  /** Resolves when the store is serving, or if it loses power first. Rejects if it cannot start. */
  async start(bootstrap: readonly Region[] = []): Promise<void> {
    const { process, env } = this.boot(() => NO_NETWORK);
    this.#pending = 0;
    const { disk } = this;
    try {
      await this.#open(env, bootstrap);
    } catch (error) {
      if (process.alive && !disk.off) throw error;
    }
  }

  async #open(env: Env, bootstrap: readonly Region[]): Promise<void> {
    const { config, sizes, wrapEngine, otherStores } = this.#options;
    const { id, process } = this;
    const { disk, tasks, clock, log } = env;
    const lsm = await LsmEngine.open({
      directory: '/kv',
      disk,
      tasks,
      mirroredFamily: CF.raft,
      defersCleanup: true,
      ...smallLsm(sizes.memtableBytes),
      ...sizes.lsm,
    });
    const heldSnapshots = countSnapshots(lsm);
    const engine = wrapEngine?.(lsm) ?? lsm;
    const raftLog = await RaftLog.open(env, {
      directory: '/raft',
      salvage: true,
      ...smallLog(sizes.segmentBytes),
      ...sizes.log,
    });
    const transport = this.#options.transport(id);
    const observer = this.#options.observer(this);
    const store = await RaftStore.open(env, {
      storeId: id,
      engine,
      raftLog,
      transport,
      snapshotDirectory: '/snap',
      imports: uploadsOn(disk),
      observer,
      config,
      memory: raftMemory(new MemoryBudget(env, this.#options.budgetBytes)),
      ...(otherStores !== undefined && { otherStores }),
    });
    await Promise.all(bootstrap.map((region) => store.bootstrap(region)));
    if (process?.alive !== true || this.process !== process) return;
    this.#engine = engine;
    this.#heldSnapshots = heldSnapshots;
    this.store = store;
    this.kv = new RegionKv(store);
    this.#raftLog = raftLog;
    this.#storage = new RawStorage({ kv: this.kv, clock, tasks, log, api: 'V1', maxKeySizeBytes: 4096 });
  }

  /** Handles a request from the network. */
  serve(call: ServedCall, request: Uint8Array, answer: WireAnswer): void {
    const { process, store } = this;
    if (this.#storage === undefined || process?.alive !== true || store?.stopped !== false) return;
    this.#pending++;
    call.serve(this.#storage, request, this.clock.monotonicMs(), (response) => {
      if (this.process !== process) return;
      this.#pending--;
      answer(response);
    });
  }

  protected override ended(): void {
    const { store } = this;
    this.store = undefined;
    this.kv = undefined;
    this.#engine = undefined;
    this.#storage = undefined;
    this.#raftLog = undefined;
    store?.close();
  }

  /** Shuts the store down cleanly. Resolves with a description of any leaked resource, or undefined. */
  async close(): Promise<string | undefined> {
    const { store, process } = this;
    const engine = this.#engine;
    const raftLog = this.#raftLog;
    if (store === undefined || engine === undefined || raftLog === undefined || process === undefined) return undefined;
    store.close();
    await store.finished();
    // Wait for deferred tasks, and for reads that a slow disk is still serving.
    const isReading = (): boolean => this.#heldSnapshots() > 0 || store.memory.logReads.usedBytes > 0;
    for (let second = 0; second < 60 && (second === 0 || isReading()); second++) {
      await process.sleep(1000, 'net');
    }
    const snapshots = this.#heldSnapshots();
    if (snapshots !== 0) return `store ${this.id} left ${snapshots} snapshots`;
    try {
      await raftLog.close();
      await engine.close();
    } catch (error) {
      return `store ${this.id} does not close: ${describeError(error)}`;
    }
    const { openFiles } = this.disk;
    if (openFiles.length > 0) return `store ${this.id} left files open: ${openFiles.join(' ')}`;
    if (process.timers !== 0) return `store ${this.id} left ${process.timers} timers`;
    if (this.#pending !== 0) return `store ${this.id} left ${this.#pending} calls without a response`;
    return leakedMemory(`store ${this.id}`, store.memory.entries.budget);
  }
}
