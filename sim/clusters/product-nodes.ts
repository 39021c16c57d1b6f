/** PD and stores on simulated machines, built with `createPd` and `createStore`. */

import { LsmEngine } from '@tessera/engine';
import type { Tasks } from '@tessera/env';
import { defaultPdConfig, type Pd, type PdConfig, type PdObserver } from '@tessera/pd';
import { createPd } from '@tessera/pd-services';
import { RaftLog } from '@tessera/raft-log';
import { type Observer, RaftStore } from '@tessera/raftstore';
import { createStore, defaultStoreConfig, type Store, type StoreConfig, type StoreOptions } from '@tessera/store';
import type { SharedPlace } from '../world/shared-place.ts';
import type { SimInternet } from '../world/sim-internet.ts';
import { type MachineOptions, SimMachine } from '../world/sim-machine.ts';
import type { SimProcess } from '../world/sim-process.ts';
import { hostOf } from '../world/sim-socket.ts';
import { leakedMemory } from './scarce-memory.ts';
import { type SmallSizes, smallLog, smallLsm } from './small-engines.ts';

export const PD_ID = 100;
export const PD_PORT = 2379;
const PEER_PORT = 2380;
export const STORE_PORT = 20160;

/** Returns the machine ids of `count` PD members, starting at {@link PD_ID}. */
export function pdMachines(count = 1): readonly number[] {
  return Array.from({ length: count }, (_, at) => PD_ID + at);
}

/** Returns the PD endpoints for clients and stores. */
export function pdEndpoints(count = 1): readonly string[] {
  return pdMachines(count).map((id) => `${hostOf(id)}:${PD_PORT}`);
}

/** Returns the configuration with which several members find each other. */
export function memberConfig(id: number, count = 1): Partial<PdConfig> {
  if (count === 1) return {};
  const url = (member: number): string => `http://${hostOf(member)}:${PEER_PORT}`;
  const members = pdMachines(count).map((member) => `pd${member}=${url(member)}`);
  return { name: `pd${id}`, 'peer-urls': url(id), 'initial-cluster': members.join(',') };
}

export interface NodeOptions extends MachineOptions {
  readonly internet: SimInternet;
  /** Called when the node stops because of an error. */
  readonly failed: (node: ProductNode, error: unknown) => void;
}

abstract class ProductNode extends SimMachine {
  protected readonly options: NodeOptions;

  constructor(options: NodeOptions) {
    super(options);
    this.options = options;
  }

  /** Describes any resource that a process leaked after a clean shutdown. */
  protected async leftovers(process: SimProcess): Promise<string | undefined> {
    await process.sleep(2000, 'net');
    const { openFiles } = this.disk;
    if (openFiles.length > 0) return `${this.label} left files open: ${openFiles.join(' ')}`;
    if (process.timers !== 0) return `${this.label} left ${process.timers} timers`;
    const sockets = this.options.internet.openSockets(process);
    return sockets === 0 ? undefined : `${this.label} left ${sockets} connections`;
  }

  protected override ended(process: SimProcess, how: 'crash' | 'kill'): void {
    this.options.internet.ended(process, how === 'kill');
    this.forget();
  }

  protected abstract forget(): void;
}

export type { ProductNode };

export class ProductPd extends ProductNode {
  readonly #changes: Partial<PdConfig>;
  readonly #observer: PdObserver | undefined;
  #pd: Pd | undefined;

  constructor(options: NodeOptions, changes: Partial<PdConfig>, observer?: PdObserver) {
    super(options);
    this.#changes = changes;
    this.#observer = observer;
  }

  override get label(): string {
    return this.id === PD_ID ? 'PD' : `PD ${this.id}`;
  }

  get clusterId(): bigint | undefined {
    return this.#pd?.clusterId;
  }

  get up(): boolean {
    return this.#pd !== undefined;
  }

  override get grantsTimestamps(): boolean {
    return !this.paused && this.#pd?.tryTimestamps(1) !== undefined;
  }

  /** The settings apply to this start only. */
  async start(settings: Partial<PdConfig> = {}): Promise<void> {
    const { process, env } = this.boot((one) => this.options.internet.networkOf(this.id, one));
    const { disk } = this;
    const url = `http://${hostOf(this.id)}:${PD_PORT}`;
    const config = defaultPdConfig({ 'data-dir': '/pd', 'client-urls': url, ...this.#changes, ...settings });
    try {
      const pd = await createPd(env, config, { observer: this.#observer });
      if (!process.alive || this.process !== process) return;
      this.#pd = pd;
      void pd.stopped.then((error) => {
        if (error !== undefined && this.process === process) this.options.failed(this, error);
      });
    } catch (error) {
      if (process.alive && !disk.off) throw error;
    }
  }

  protected override forget(): void {
    this.#pd = undefined;
  }

  async close(): Promise<string | undefined> {
    const { process } = this;
    if (process === undefined) return undefined;
    await this.#pd?.close();
    return await this.leftovers(process);
  }
}

export class ProductStore extends ProductNode {
  readonly sizes: SmallSizes;
  readonly observer: Observer;
  readonly #changes: Partial<StoreConfig>;
  readonly #pds: readonly string[];
  readonly #place: SharedPlace | undefined;
  #product: Store | undefined;
  #stopping: SimProcess | undefined;
  /** The node's raftstore, for the checkers. */
  store: RaftStore | undefined;

  constructor(
    options: NodeOptions & { readonly pds?: readonly string[]; readonly place?: SharedPlace | undefined },
    changes: Partial<StoreConfig>,
    sizes: SmallSizes,
    observer: Observer,
  ) {
    super(options);
    this.#changes = changes;
    this.#pds = options.pds ?? pdEndpoints();
    this.#place = options.place;
    this.sizes = sizes;
    this.observer = observer;
  }

  get up(): boolean {
    return this.#product !== undefined && this.store?.stopped === false;
  }

  /** The settings apply to this start only. */
  async start(registry: StoreRegistry, options: StoreOptions = {}, settings: Partial<StoreConfig> = {}): Promise<void> {
    const { process, env } = this.boot((one) => this.options.internet.networkOf(this.id, one));
    const { disk } = this;
    registry.set(env.tasks, this);
    const config = defaultStoreConfig({
      'server.addr': `${hostOf(this.id)}:${STORE_PORT}`,
      'server.status-addr': '',
      'storage.data-dir': '/store',
      'pd.endpoints': this.#pds,
      // Half of the stores run every coprocessor request on a reader.
      'readpool.unified.min-thread-count': 1,
      'readpool.unified.max-thread-count': 2 * (this.id % 2),
      ...this.#changes,
      ...settings,
    });
    try {
      const nodeEnv = { ...env, disk: this.#place?.seenBy(env.disk, process) ?? env.disk };
      const product = await createStore(nodeEnv, config, { ...options, processMetrics: false, prefersReaders: true });
      if (!process.alive || this.process !== process) return;
      this.#product = product;
      void product.stopped.then((error) => {
        if (this.process === process && (error !== undefined || !this.isStopping)) this.options.failed(this, error);
      });
    } catch (error) {
      if (process.alive && !disk.off) throw error;
    }
  }

  protected override forget(): void {
    const { store } = this;
    this.#product = undefined;
    this.store = undefined;
    store?.close();
  }

  get isStopping(): boolean {
    return this.#stopping?.alive === true;
  }

  /** Stops the store as SIGTERM does. */
  async stopGracefully(): Promise<void> {
    const product = this.#product;
    const { process } = this;
    this.#stopping = process;
    await product?.evictLeaders();
    await product?.close();
    if (this.process === process) this.kill();
  }

  async close(): Promise<string | undefined> {
    const { process } = this;
    if (process === undefined) return undefined;
    const product = this.#product;
    await product?.close();
    const leftovers = await this.leftovers(process);
    const leak = (): string | undefined => leakedMemory(this.label, product?.memory);
    // A slow disk may still be serving a read that holds memory.
    for (let second = 0; second < 60 && leak() !== undefined; second++) await process.sleep(1000, 'net');
    return leftovers ?? leak();
  }
}

/** The store sizes its caches by its free memory, which would replace the drawn sizes. */
function capped(resize: (bytes: number) => void, bytesMax = Number.POSITIVE_INFINITY): (bytes: number) => void {
  return (bytes) => resize(Math.min(bytes, bytesMax));
}

type StoreHost = Pick<ProductStore, 'sizes' | 'observer' | 'process' | 'store'>;

/** Maps ports to their stores, in order to find and shrink the components that `createStore` opens internally. */
export class StoreRegistry {
  readonly #stores = new Map<Tasks, StoreHost>();

  set(tasks: Tasks, store: StoreHost): void {
    this.#stores.set(tasks, store);
  }

  /** Intercepts components that are opened from now on. Returns a function that stops the interception. */
  watch(): () => void {
    const openLsm = LsmEngine.open;
    const openLog = RaftLog.open;
    const openStore = RaftStore.open;
    LsmEngine.open = async (options) => {
      const sizes = this.#stores.get(options.tasks)?.sizes;
      const engine = await openLsm.call(LsmEngine, {
        ...options,
        ...(sizes && smallLsm(sizes.memtableBytes)),
        ...sizes?.lsm,
        blobs: {},
      });
      if (sizes?.lsm === undefined) return engine;
      // The store applies its online configuration at once, which would replace the drawn settings. Its choice to write no
      // blob files must hold, because the compaction filter of a store with TTLs does not see their values.
      const setBlobs = engine.setBlobs.bind(engine);
      engine.setBlobs = (wanted) => setBlobs(wanted.mode === 'normal' ? { ...sizes.lsm?.blobs } : wanted);
      engine.setCompaction = () => {};
      engine.cache.resize = capped(engine.cache.resize.bind(engine.cache), engine.cache.capacityBytes);
      return engine;
    };
    RaftLog.open = async (env, options) => {
      const sizes = this.#stores.get(env.tasks)?.sizes;
      const log = await openLog.call(RaftLog, env, {
        ...options,
        ...(sizes && smallLog(sizes.segmentBytes)),
        ...sizes?.log,
      });
      log.resizeCache = capped(log.resizeCache.bind(log), sizes?.log?.cacheBytes);
      return log;
    };
    RaftStore.open = async (env, options) => {
      const node = this.#stores.get(env.tasks);
      if (node === undefined) return await openStore.call(RaftStore, env, options);
      const { process } = node;
      const observer = both(options.observer ?? {}, node.observer);
      const config = { ...options.config, ...node.sizes.raftstore };
      const store = await openStore.call(RaftStore, env, { ...options, observer, config });
      // The store applies its online configuration at once, which would replace these settings.
      for (const [name, value] of Object.entries(node.sizes.raftstore))
        Object.defineProperty(store.config, name, { get: () => value, set: () => {} });
      if (node.process === process) node.store = store;
      return store;
    };
    return () => {
      LsmEngine.open = openLsm;
      RaftLog.open = openLog;
      RaftStore.open = openStore;
    };
  }
}

/**
 * Combines two observers. The product's gets every callback, and the checkers' gets those that concern it. The return
 * type ensures that none is omitted.
 */
function both(product: Observer, checks: Observer): Required<Observer> {
  return {
    proposalApplied: (proposal) => product.proposalApplied?.(proposal),
    heartbeatDue: (regionId) => product.heartbeatDue?.(regionId),
    splitWanted: (region, keys) => product.splitWanted?.(region, keys),
    leaderMissing: (region, peerId) => product.leaderMissing?.(region, peerId),
    readIndex: (regionId, request) => product.readIndex?.(regionId, request),
    beforeTransfer: (regionId) => product.beforeTransfer?.(regionId),
    beforeMerge: (regionId) => product.beforeMerge?.(regionId),
    mergeOver: (regionId) => product.mergeOver?.(regionId),
    merged: (...event) => {
      product.merged?.(...event);
      checks.merged?.(...event);
    },
    failed: (error) => product.failed?.(error),
    truncationForced: (...event) => checks.truncationForced?.(...event),
    logLost: (...event) => checks.logLost?.(...event),
    writesLost: async (cause) => await product.writesLost?.(cause),
    beforeLossAccepted: async () => await product.beforeLossAccepted?.(),
    lossAccepted: () => product.lossAccepted?.(),
    leaderChanged: (...event) => {
      product.leaderChanged?.(...event);
      checks.leaderChanged?.(...event);
    },
    regionChanged: (region) => {
      product.regionChanged?.(region);
      checks.regionChanged?.(region);
    },
    split: (...event) => {
      product.split?.(...event);
      checks.split?.(...event);
    },
    ingested: (...event) => {
      product.ingested?.(...event);
      checks.ingested?.(...event);
    },
    splitChecked: (...event) => product.splitChecked?.(...event),
    destroyed: (...event) => {
      product.destroyed?.(...event);
      checks.destroyed?.(...event);
    },
    applied: (...event) => {
      product.applied?.(...event);
      checks.applied?.(...event);
    },
  };
}
