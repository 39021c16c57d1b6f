/** The configured limits of long reads: their concurrency, their duration, and the memory of coprocessor plans. */
import type { Clock, MemoryShare, Tasks } from '@tessera/env';
import { defaultReadPoolConfig, ReadPool, type ResourceControl } from '@tessera/storage';
import type { OnlineConfig } from '../../config/online-config.ts';
import type { CoprocessorLimits } from '../coprocessor/coprocessor-read.ts';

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
