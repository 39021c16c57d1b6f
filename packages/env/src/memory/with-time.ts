/** Lets a test await work that needs time to pass on a manual clock. */
import type { ManualClock } from './manual-clock.ts';

/** The number of microtasks that may run between two steps of the clock. */
const TASKS_A_STEP = 500;

/** Advances the clock in steps until `work` settles, and returns its result. */
export async function withTime<T>(clock: ManualClock, work: Promise<T>, stepMs = 100): Promise<T> {
  let isDone = false;
  const done = (): void => {
    isDone = true;
  };
  work.then(done, done);
  while (!isDone) {
    for (let i = 0; i < TASKS_A_STEP && !isDone; i++) await undefined;
    clock.advance(stepMs);
  }
  return await work;
}
