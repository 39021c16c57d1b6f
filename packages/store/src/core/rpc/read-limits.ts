/** The configured limits of long reads: their concurrency, their duration, and the memory of coprocessor plans. */
import { type KvEngine, LsmEngine } from '@tessera/engine';
import type { Clock, Env, MemoryShare, Tasks } from '@tessera/env';
import { defaultReadPoolConfig, ReadPool, type ResourceControl } from '@tessera/storage';
import type { StoreConfig } from '../../config/items.ts';
import type { OnlineConfig } from '../../config/online-config.ts';
import { ReaderPool, type ReaderPoolConfig } from '../coprocessor/reader-pool.ts';
import type { CoprocessorLimits } from '../coprocessor/rows-task.ts';

export function openReadPool(
  { clock, tasks }: { readonly clock: Clock; readonly tasks: Tasks },
  online: OnlineConfig,
  resources: ResourceControl,
): ReadPool {
  const config = defaultReadPoolConfig();
  online.subscribe((changed) => {
    config.tasksMax = changed['readpool.unified.max-tasks-per-worker'];
    config.heavyMax = changed['server.end-point-max-concurrency'];
  });
  return new ReadPool({ clock, tasks }, config, resources);
}

export function coprocessorLimits(online: OnlineConfig, memory: MemoryShare): CoprocessorLimits {
  return { memory, durationMs: () => online.current['server.end-point-request-max-handle-duration'] };
}

/** As in TiKV, the read pool may use this part of the cores. */
const READER_CORES_SHARE = 0.8;
/** With fewer cores, readers would only compete with the event loop. With this many, each core gets one. */
const READER_CORES_MIN = 2;

export function openReaderPool(
  { clock, random, disk, helpers, log }: Env,
  online: OnlineConfig,
  engine: KvEngine,
  memory: MemoryShare,
  takesAll: boolean,
): ReaderPool {
  const lsm = engine instanceof LsmEngine && helpers.startReader !== undefined ? engine : undefined;
  const { cores = 1 } = helpers;
  const byCores = cores < READER_CORES_MIN ? 0 : Math.max(READER_CORES_MIN, Math.floor(cores * READER_CORES_SHARE));
  const configOf = (changed: StoreConfig): ReaderPoolConfig => {
    const threadsMax = changed['readpool.unified.max-thread-count'];
    return {
      threadsMin: changed['readpool.unified.min-thread-count'],
      threadsMax: lsm === undefined ? 0 : threadsMax < 0 ? byCores : threadsMax,
      concurrency: changed['server.end-point-max-concurrency'],
      cacheBytes: changed['storage.block-cache.capacity'],
    };
  };
  let config = configOf(online.current);
  online.subscribe((changed) => {
    config = configOf(changed);
  });
  const env = { clock, random, disk: lsm?.options.disk ?? disk };
  return new ReaderPool({ env, helpers, log, memory, takesAll, config: () => config });
}
