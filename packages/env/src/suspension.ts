/**
 * Notices that the machine may have been suspended. The monotonic clock does not advance meanwhile, so a lease that it
 * measures outlasts the promises of other machines. The evidence is a step of the wall clock ahead of the monotonic one.
 * A clock that is set forward looks the same, so a false alarm must be harmless.
 */
import type { Clock } from './ports.ts';

/** This is far above the resolution of the wall clock, and within the margin between a lease and an election. */
const STEP_MS_MIN = 50;

/** HOT: this value grows by the length of each suspension. */
function offsetMs(clock: Clock, monotonicMs: number): number {
  return clock.wallMs() - monotonicMs;
}

export class SuspensionDetector {
  readonly #clock: Clock;
  #offsetMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#offsetMs = offsetMs(clock, clock.monotonicMs());
  }

  /** HOT: whether the machine may have been suspended since the last call. `nowMs` is the current monotonic time. */
  hasResumed(nowMs: number): boolean {
    const beforeMs = this.#offsetMs;
    this.#offsetMs = offsetMs(this.#clock, nowMs);
    return this.#offsetMs - beforeMs > STEP_MS_MIN;
  }
}

/** Returns a function for the time since this call, including suspensions. */
export function stopwatch(clock: Clock): () => number {
  const startMs = clock.monotonicMs();
  const beforeMs = offsetMs(clock, startMs);
  return () => {
    const nowMs = clock.monotonicMs();
    return nowMs - startMs + Math.max(0, offsetMs(clock, nowMs) - beforeMs);
  };
}
