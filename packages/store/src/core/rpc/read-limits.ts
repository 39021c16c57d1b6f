/** The configured limits of long reads: their concurrency, their duration, and the memory of coprocessor plans. */
import type { Clock, Tasks } from '@tessera/env';
import { defaultReadPoolConfig, ReadPool, type ResourceControl } from '@tessera/storage';
import { MIB } from '../../config/item-kinds.ts';
import type { OnlineConfig } from '../../config/online-config.ts';
import type { CoprocessorLimits } from '../coprocessor/coprocessor-read.ts';
import { MemoryQuota } from '../coprocessor/memory-quota.ts';

/** The default if there is no memory limit, as in an embedded store. */
const PLAN_BYTES_MAX = 512 * MIB;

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

export function coprocessorLimits(online: OnlineConfig): CoprocessorLimits {
  // This runs for each reservation, so it must not compute the whole effective configuration.
  const memory = new MemoryQuota(() => {
    const { current, chosen } = online;
    const limit = chosen['memory-usage-limit'] ?? current['memory-usage-limit'];
    return current['server.end-point-memory-quota'] || limit / 8 || PLAN_BYTES_MAX;
  });
  return { memory, durationMs: () => online.current['server.end-point-request-max-handle-duration'] };
}
