/** The ports in memory, for tests: they pass the same contract suites as the real ones (tests/contract). */

import { type Logger, Prng, silentLogger } from '@tessera/base';
import type { Env } from '../env.ts';
import { InlineHelpers } from '../helpers.ts';
import type { Tasks } from '../ports.ts';
import { createTasks } from '../scheduler.ts';
import { MemoryDisk } from './disk.ts';
import { ManualClock } from './manual-clock.ts';
import { MemoryNetwork } from './network.ts';

export { BadSectors } from './bad-sectors.ts';
export { type DiskQuota, MemoryDisk, type MemoryDiskOptions } from './disk.ts';
export { ManualClock } from './manual-clock.ts';
export { MemoryNetwork } from './network.ts';
export { memoryOwnership } from './ownership.ts';
export { withTime } from './with-time.ts';

/** Creates a scheduler for a test that runs the deferred tasks itself. It counts steps instead of timing them. */
export function countedTasks(defer: Tasks['defer']): Tasks {
  return createTasks({ monotonicMs: () => 0 }, defer);
}

/** Runs deferred work as microtasks, in order of submission and before any real I/O. */
export const microtasks: Tasks = countedTasks(queueMicrotask);

export interface MemoryEnv extends Env {
  readonly clock: ManualClock;
  readonly disk: MemoryDisk;
  readonly network: MemoryNetwork;
}

/** Creates a complete environment. Pass in the parts that outlive a restart, such as `disk` and `network`. */
export function createMemoryEnv(parts: Partial<MemoryEnv> & { seed?: number; log?: Logger } = {}): MemoryEnv {
  const clock = parts.clock ?? new ManualClock();
  const tasks = parts.tasks ?? microtasks;
  return {
    clock,
    tasks,
    helpers: parts.helpers ?? new InlineHelpers(tasks),
    random: parts.random ?? new Prng(parts.seed ?? 1),
    disk: parts.disk ?? new MemoryDisk({ clock }),
    network: parts.network ?? new MemoryNetwork(tasks),
    memory: parts.memory,
    log: parts.log ?? silentLogger,
  };
}
