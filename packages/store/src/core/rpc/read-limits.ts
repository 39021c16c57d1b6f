/** The configured limits of long reads: their concurrency, their duration, and the memory of coprocessor plans. */
import type { Clock, MemoryShare, Tasks } from '@tessera/env';
import { defaultReadPoolConfig, ReadPool, type ResourceControl } from '@tessera/storage';
import type { OnlineConfig } from '../../config/online-config.ts';
import type { CoprocessorLimits } from '../coprocessor/coprocessor-read.ts';

/** An embedded store has no sockets to poll, and each event-loop iteration costs the application CPU time. */
const EMBEDDED_SLICE_MS = 1;

export function openReadPool(
  { clock, tasks }: { readonly clock: Clock; readonly tasks: Tasks },
  online: OnlineConfig,
  resources: ResourceControl,
  isEmbedded: boolean,
): ReadPool {
  const config = defaultReadPoolConfig();
  online.subscribe((changed) => {
    config.tasksMax = changed['readpool.unified.max-tasks-per-worker'];
    config.heavyMax = changed['server.end-point-max-concurrency'];
  });
  return new ReadPool({ clock, tasks, sliceMs: isEmbedded ? EMBEDDED_SLICE_MS : undefined }, config, resources);
}

export function coprocessorLimits(online: OnlineConfig, memory: MemoryShare): CoprocessorLimits {
  return { memory, durationMs: () => online.current['server.end-point-request-max-handle-duration'] };
}
