/**
 * Long jobs, such as backups and snapshots, run in steps and let the event loop serve other work in between. Under
 * overload, one iteration of the loop takes as long as a thousand steps, so one step per iteration would starve them.
 * Together they therefore get a slice that grows with the time for which other work has kept them waiting.
 */
import type { Clock, Tasks } from './ports.ts';

const SLICE_SHARE = 1 / 4;
const SLICE_MS_MAX = 20;
/** Clients can start thousands of jobs, such as ResolveLock, and one step of each would block the loop for seconds. */
const JOBS_PER_ITERATION = 16;

/** Returns how long jobs may run without a pause after they have waited `waitedMs` for the event loop. */
export function sliceAfterWaitMs(waitedMs: number): number {
  return Math.min(waitedMs * SLICE_SHARE, SLICE_MS_MAX);
}

/** Resolves when a long job may run its next step. */
export function pauseBetweenSteps(tasks: Tasks): Promise<void> {
  return tasks.pause?.() ?? new Promise((resolve) => tasks.defer(resolve));
}

export function withStepPauses(clock: Clock, defer: Tasks['defer']): Tasks {
  let sliceEndMs = 0;
  /** The jobs that wait for their next step, in order of arrival. */
  const waiting: (() => void)[] = [];
  const awaitSlice = (): void => {
    const sinceMs = clock.monotonicMs();
    defer(() => {
      const nowMs = clock.monotonicMs();
      sliceEndMs = nowMs + sliceAfterWaitMs(nowMs - sinceMs);
      for (const resume of waiting.splice(0, JOBS_PER_ITERATION)) resume();
      if (waiting.length > 0) awaitSlice();
    });
  };
  const pause = (): Promise<void> => {
    const isInSlice = clock.monotonicMs() < sliceEndMs;
    if (isInSlice && waiting.length === 0) return Promise.resolve();
    return new Promise((resolve) => {
      waiting.push(resolve);
      if (isInSlice) waiting.shift()?.();
      else if (waiting.length === 1) awaitSlice();
    });
  };
  return { defer, pause };
}
