/**
 * Notices that the machine may have been suspended. The monotonic clock does not advance meanwhile, so a lease that it
 * measures outlasts the promises of other machines. The evidence is a step of the wall clock ahead of the monotonic one.
 * A clock that is set forward looks the same, so a false alarm must be harmless.
 */
import type { Clock } from './ports.ts';

/** This is far above the resolution of the wall clock, and within the margin between a lease and an election. */
const STEP_MS_MIN = 50;

export class SuspensionDetector {
  readonly #clock: Clock;
  #offsetMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#offsetMs = clock.wallMs() - clock.monotonicMs();
  }

  /** HOT: whether the machine may have been suspended since the last call. `nowMs` is the current monotonic time. */
  hasResumed(nowMs: number): boolean {
    const beforeMs = this.#offsetMs;
    this.#offsetMs = this.#clock.wallMs() - nowMs;
    return this.#offsetMs - beforeMs > STEP_MS_MIN;
  }
}
