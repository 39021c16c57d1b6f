/**
 * Runs several stores in one process (`tessera store --threads N`). A store is a single event loop, so a host with many
 * cores runs many stores, each in a thread with its own port, ID and directory.
 *
 * The stores share a `host` label, which PD uses to spread replicas across hosts, and a process label: as long as there
 * is only one process, PD keeps one replica of each region. If one store fails, all stores stop and the process reports
 * the error, so that its supervisor can restart it.
 */
import { hostname } from 'node:os';
import { resolve } from 'node:path';
import { Worker } from 'node:worker_threads';
import { PROCESS_LABEL, TesseraError } from '@tessera/base';
import type { StoreConfig } from '@tessera/store';
import { UsageError } from '../common/failure.ts';
import { SEMI_SPACE_MIB } from './memory-launch.ts';
import type { ServerLog } from './server-log.ts';

export type FromStoreThread =
  | { readonly kind: 'ready'; readonly id: number; readonly address: string; readonly statusAddress: string }
  | { readonly kind: 'log'; readonly path: string; readonly line: string }
  | { readonly kind: 'stopped' }
  | { readonly kind: 'failed'; readonly text: string };

/** The `workerData` of a store thread. */
export interface StoreThreadData {
  readonly config: StoreConfig;
  /** The number of stores in this process. */
  readonly stores: number;
  readonly processMetrics: boolean;
}

type Ready = Extract<FromStoreThread, { kind: 'ready' }>;

/**
 * Returns the config of thread `index` of `count`: consecutive ports, sibling directories and an equal share of memory.
 */
export function threadConfig(config: StoreConfig, index: number, count: number): StoreConfig {
  const { host = labelOf(hostname()), ...labels } = config['server.labels'];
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
    'storage.data-dir': `${config['storage.data-dir']}/store-${index + 1}`,
    'memory-usage-limit': Math.floor(config['memory-usage-limit'] / count),
    'storage.block-cache.capacity': Math.floor(config['storage.block-cache.capacity'] / count),
    'raft-engine.memory-limit': Math.floor(config['raft-engine.memory-limit'] / count),
    'rocksdb.write-buffer-limit': Math.floor(config['rocksdb.write-buffer-limit'] / count),
    'rocksdb.max-open-files': Math.floor(config['rocksdb.max-open-files'] / count),
    'raftstore.capacity': Math.floor(config['raftstore.capacity'] / count),
  };
}

/** Returns a label that is stable across restarts and unique among the processes of a host. */
function processLabel(config: StoreConfig): string {
  return labelOf(`${hostname()}-${config['server.addr']}${resolve(config['storage.data-dir'])}`);
}

/** Converts a name to a valid label value. */
function labelOf(name: string): string {
  return name.replace(/[^a-zA-Z0-9-_./]/g, '-').replace(/^[^a-zA-Z0-9]+|[^a-zA-Z0-9]+$/g, '') || 'localhost';
}

/** Adds `index` to the port. Port 0 is unchanged, so that each store picks a free port. */
function nextPort(address: string, index: number): string {
  return address.replace(/:(\d+)$/, (text, port) => (port === '0' ? text : `:${Number(port) + index}`));
}

/** Three for concurrent writes to the Raft log, and three for reads. libuv's default is four for the whole process. */
const DISK_THREADS = 6;

/**
 * Sizes the libuv thread pool, which all event loops of a process share. Each Raft log sync occupies a thread until it
 * completes, so it could otherwise block reads and other stores. It must be called before the first disk operation of
 * the process.
 */
export function widenDiskPool(stores: number): void {
  process.env['UV_THREADPOOL_SIZE'] ??= String(DISK_THREADS * stores);
}

export class StoreThreads {
  readonly stores: readonly Ready[];
  /** Resolves with the error of the first store that fails. */
  readonly stopped: Promise<Error>;
  readonly #threads: readonly StoreThread[];

  private constructor(threads: readonly StoreThread[], stores: readonly Ready[]) {
    this.#threads = threads;
    this.stores = stores;
    this.stopped = Promise.race(threads.map((thread) => thread.fault));
  }

  /** Resolves when all stores are ready. If one fails to start, stops the other stores and rejects with its error. */
  static async start(config: StoreConfig, count: number, signal: AbortSignal, logs: ServerLog): Promise<StoreThreads> {
    const threads = Array.from(
      { length: count },
      (_, i) =>
        new StoreThread({ config: threadConfig(config, i, count), stores: count, processMetrics: i === 0 }, logs),
    );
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
  readonly ready: Promise<Ready>;
  readonly fault: Promise<Error>;
  readonly #worker: Worker;
  readonly #ended: Promise<void>;

  constructor(workerData: StoreThreadData, logs: ServerLog) {
    const ready = Promise.withResolvers<Ready>();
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
      else if (message.kind === 'failed') failed(new TesseraError('CLI:StoreEnded', message.text));
    });
    this.#worker.once('error', failed);
    this.#ended = new Promise((resolve) => {
      this.#worker.once('exit', (code) => {
        ready.reject(new TesseraError('CLI:StoreEnded', `a store's thread exited with code ${code}`));
        resolve();
      });
    });
  }

  async stop(): Promise<void> {
    this.#worker.postMessage('stop');
    await this.#ended;
  }
}
