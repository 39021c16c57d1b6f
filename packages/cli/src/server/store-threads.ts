/**
 * Runs several stores in one process (`tessera store --threads N`). A store is a single event loop, so a host with many
 * cores runs many stores, each in a thread with its own port, ID and directory.
 *
 * The stores share a `host` label, which PD uses to spread replicas across hosts, and a process label: as long as there
 * is only one process, PD keeps one replica of each region. If one store fails, all stores stop and the process reports

 * the error, so that its supervisor can restart it.
 *
 * The stores also share the configuration file. They send their online changes to the main thread, which edits it.
 */
import { hostname } from 'node:os';
import { resolve } from 'node:path';
import { Worker } from 'node:worker_threads';
import { describeError, PROCESS_LABEL, TesseraError } from '@tessera/base';
import { type ConfigKey, parseAddress, type StoreConfig, type StoreOptions } from '@tessera/store';
import { UsageError } from '../common/failure.ts';
import { labelOf } from '../common/options.ts';
import { relaunch, SEMI_SPACE_MIB } from './memory-launch.ts';
import type { ServerLog } from './server-log.ts';
import type { ExtraStore } from './shrink.ts';

const LOOPBACK = /^(127\.[\d.]+|::1|localhost)$/;

type ConfigValues = ReadonlyMap<ConfigKey, unknown>;

export type FromStoreThread =
  | { readonly kind: 'ready'; readonly id: number; readonly address: string; readonly statusAddress: string }
  | { readonly kind: 'log'; readonly path: string; readonly line: string }
  | { readonly kind: 'save'; readonly values: ConfigValues }
  | { readonly kind: 'stopped' }
  | { readonly kind: 'failed'; readonly text: string; readonly isTombstone?: boolean };

/** Each `save` gets one `saved`, in the same order. */
export type ToStoreThread = { readonly kind: 'stop' } | { readonly kind: 'saved'; readonly failure?: string };

/** The options that all stores of a process have in common. */
export type SharedOptions = Pick<StoreOptions, 'configPath' | 'overriddenKeys' | 'replace'>;

/** What the main thread does for the stores. */
export interface ThreadServices {
  readonly logs: ServerLog;
  /** Saves changes in the configuration file, in the order of the calls. */
  readonly saveConfig: StoreOptions['saveConfig'];
}

/** The `workerData` of a store thread. */
export interface StoreThreadData {
  readonly config: StoreConfig;
  /** The number of stores in this process. */
  readonly stores: number;
  readonly options: SharedOptions & Pick<StoreOptions, 'processMetrics'>;
}

type Ready = Extract<FromStoreThread, { kind: 'ready' }>;

/** The settings of which each store of a process gets an equal share. */
const SHARED_KEYS = [
  'memory-usage-limit',
  'storage.block-cache.capacity',
  'raft-engine.memory-limit',
  'rocksdb.write-buffer-limit',
  'rocksdb.max-open-files',
  'raftstore.capacity',
] as const;

/** Each store needs a core for its event loop, and about as much again for compactions, V8 and the kernel. */
const CORES_PER_STORE = 2;
/** With less, the fixed costs of a store leave little for its block cache. */
const MEMORY_BYTES_PER_STORE = 2 * 1024 ** 3;
/** The default ports leave room for 20 stores, and every store adds connections and heartbeats to the cluster. */
const AUTOMATIC_THREADS_MAX = 16;

export interface Machine {
  readonly cores: number;
  /** The memory limit of the process. */
  readonly memoryBytes: number;
}

export interface StoreLayout {
  readonly count: number;
  /** With `--shrink`, the stores beyond this number run only until they are removed. */
  readonly keptCount?: number;
  /** Whether the first store is in the data directory itself, because it runs alone or once did. */
  readonly isFirstInRoot: boolean;
}

/**
 * Decides how many stores the process runs. Only an explicit number leaves out a store that the directory already has.
 * `hasStore` checks a subdirectory of the data directory, or with '.' the directory itself.
 */
export function storeLayout(
  wanted: number | 'auto' | undefined,
  { cores, memoryBytes }: Machine,
  hasStore: (name: string) => boolean,
  shrinks = false,
): StoreLayout {
  let existing = 1;
  while (hasStore(`store-${existing + 1}`)) existing++;
  const fitting = Math.min(cores / CORES_PER_STORE, memoryBytes / MEMORY_BYTES_PER_STORE, AUTOMATIC_THREADS_MAX);
  const count = wanted === 'auto' ? Math.max(existing, Math.floor(fitting)) : (wanted ?? existing);
  const isInSubdirectory = hasStore('store-1');
  // Releases before `SINCE.rootStore` ignored a store in the directory itself when they ran several, so a directory can
  // have both.
  if (isInSubdirectory && hasStore('.') && (wanted ?? 1) === 1) return { count: 1, isFirstInRoot: true };
  if (shrinks && existing > count)
    return { ...storeLayout(existing, { cores, memoryBytes }, hasStore), keptCount: count };
  return { count, isFirstInRoot: !isInSubdirectory && (count === 1 || hasStore('.')) };
}

/** Returns the config of thread `index`: consecutive ports, a directory of its own and an equal share of memory. */
export function threadConfig(config: StoreConfig, index: number, { count, isFirstInRoot }: StoreLayout): StoreConfig {
  const dataDir = config['storage.data-dir'];
  // PD has known a store that ran alone by the host in its address.
  const advertised = parseAddress(config['server.advertise-addr'] || config['server.addr'])?.host ?? '';
  const name = isFirstInRoot && !LOOPBACK.test(advertised) ? advertised : hostname();
  const { host = labelOf(name), ...labels } = config['server.labels'];
  if (config['raft-engine.dir'] !== '') {
    throw new UsageError(
      'raft-engine.dir cannot be used with --threads, because each store needs its own directory: remove the setting',
    );
  }
  return {
    ...config,
    'server.addr': nextPort(config['server.addr'], index),
    'server.advertise-addr': nextPort(config['server.advertise-addr'], index),
    'server.status-addr': nextPort(config['server.status-addr'], index),
    'server.advertise-status-addr': nextPort(config['server.advertise-status-addr'], index),
    'server.labels': { ...labels, host, [PROCESS_LABEL]: processLabel(config) },
    'storage.data-dir': index === 0 && isFirstInRoot ? dataDir : `${dataDir}/store-${index + 1}`,
    ...Object.fromEntries(SHARED_KEYS.map((key) => [key, Math.floor(config[key] / count)])),
  };
}

/** Converts a change of one store to the values of the configuration file, which are totals of the process. */
function forProcess(values: ConfigValues, count: number): ConfigValues {
  const isShared = (key: ConfigKey): boolean => SHARED_KEYS.some((shared) => shared === key);
  return new Map([...values].map(([key, value]) => [key, isShared(key) ? Number(value) * count : value]));
}

/** Returns a label that is stable across restarts, and unique even among machines with the same host name. */
function processLabel(config: StoreConfig): string {
  const addresses = `${config['server.advertise-addr']}-${config['server.addr']}`;
  return labelOf(`${hostname()}-${addresses}${resolve(config['storage.data-dir'])}`);
}

/** Adds `index` to the port. Port 0 is unchanged, so that each store picks a free port. */
function nextPort(address: string, index: number): string {
  return address.replace(/:(\d+)$/, (text, port) => (port === '0' ? text : `:${Number(port) + index}`));
}

/** Ten for reads, and six that are kept for writes (`thread-pool.ts` in env). libuv's default is four for the process. */
const DISK_THREADS = 16;

/**
 * Sizes the libuv thread pool, which all event loops of a process share. Each Raft log sync occupies a thread until it
 * completes, so it could otherwise block reads and other stores. It must be called before the first disk operation of
 * the process.
 */
export function widenDiskPool(stores: number): void {
  if (process.env['UV_THREADPOOL_SIZE'] !== undefined) return;
  const env = { UV_THREADPOOL_SIZE: String(DISK_THREADS * stores) };
  // Earlier versions of Node.js have already started the pool, to load modules.
  if (Number.parseInt(process.versions.node, 10) >= 24) Object.assign(process.env, env);
  else relaunch({ flags: [], env });
}

export class StoreThreads {
  readonly stores: readonly Ready[];
  readonly extraStores: readonly ExtraStore[];
  /** Resolves with the error of the first store that fails. */
  readonly stopped: Promise<Error>;
  readonly #threads: readonly StoreThread[];

  private constructor(threads: readonly StoreThread[], stores: readonly (Ready | undefined)[]) {
    this.#threads = threads;
    this.stores = stores.filter((store) => store !== undefined);
    this.extraStores = threads.flatMap((thread, i) =>
      thread.isExtra ? [{ id: stores[i]?.id, directory: thread.directory, stop: () => thread.stop() }] : [],
    );
    this.stopped = Promise.race(threads.map((thread) => thread.fault));
  }

  /** Resolves when all stores are ready. If one fails to start, stops the other stores and rejects with its error. */
  static async start(
    config: StoreConfig,
    layout: StoreLayout,
    shared: SharedOptions,
    services: ThreadServices,
    signal: AbortSignal,
  ): Promise<StoreThreads> {
    const threads = Array.from({ length: layout.count }, (_, i) => {
      const options = { ...shared, processMetrics: i === 0 };
      return new StoreThread(
        { config: threadConfig(config, i, layout), stores: layout.count, options },
        services,
        i >= (layout.keptCount ?? layout.count),
      );
    });
    const stop = (): void => threads.forEach((thread) => void thread.stop());
    signal.addEventListener('abort', stop, { once: true });
    try {
      return new StoreThreads(threads, await Promise.all(threads.map((thread) => thread.ready)));
    } catch (error) {
      await Promise.all(threads.map((thread) => thread.stop()));
      throw error;
    } finally {
      signal.removeEventListener('abort', stop);
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.#threads.map((thread) => thread.stop()));
  }
}

class StoreThread {
  /** Resolves with undefined if the store is an extra one that has been removed from the cluster. */
  readonly ready: Promise<Ready | undefined>;
  readonly isExtra: boolean;
  readonly directory: string;
  readonly fault: Promise<Error>;
  readonly #worker: Worker;
  readonly #ended: Promise<void>;

  constructor(workerData: StoreThreadData, { logs, saveConfig }: ThreadServices, isExtra: boolean) {
    this.isExtra = isExtra;
    this.directory = workerData.config['storage.data-dir'];
    const ready = Promise.withResolvers<Ready | undefined>();
    const fault = Promise.withResolvers<Error>();
    this.ready = ready.promise;
    this.ready.catch(() => {});
    this.fault = fault.promise;
    // V8 divides this size into two semi-spaces and a space for large objects.
    const resourceLimits = { maxYoungGenerationSizeMb: 3 * SEMI_SPACE_MIB };
    this.#worker = new Worker(new URL('./store.worker.ts', import.meta.url), { workerData, resourceLimits });
    const failed = (error: Error): void => {
      ready.reject(error);
      fault.resolve(error);
    };
    this.#worker.on('message', (message: FromStoreThread) => {
      if (message.kind === 'ready') ready.resolve(message);
      else if (message.kind === 'log') logs.writerOf(message.path)?.write(message.line);
      else if (message.kind === 'failed' && message.isTombstone === true && isExtra) ready.resolve(undefined);
      else if (message.kind === 'failed') failed(new TesseraError('CLI:StoreEnded', message.text));
      else if (message.kind === 'save') {
        saveConfig?.(forProcess(message.values, workerData.stores)).then(
          () => this.#post({ kind: 'saved' }),
          (error: unknown) => this.#post({ kind: 'saved', failure: describeError(error) }),
        );
      }
    });
    this.#worker.once('error', failed);
    this.#ended = new Promise((resolve) => {
      this.#worker.once('exit', (code) => {
        ready.reject(new TesseraError('CLI:StoreEnded', `a store's thread exited with code ${code}`));
        resolve();
      });
    });
  }

  #post(message: ToStoreThread): void {
    this.#worker.postMessage(message);
  }

  async stop(): Promise<void> {
    this.#post({ kind: 'stop' });
    await this.#ended;
  }
}
