/** Drives the coordinator from PD's clock with a single timer, set to the delay that the last tick returned. */
import { type Clock, setTick, type Timer } from '@tessera/env';

/** The delay between a wake-up and the tick, which lets one tick handle several changes. */
const WAKE_MS = 10;

export class ScheduleDriver {
  readonly #clock: Clock;
  readonly #tick: () => number;
  #timer: Timer | undefined;
  #dueMs = Number.POSITIVE_INFINITY;
  #stopped = false;

  constructor(clock: Clock, tick: () => number) {
    this.#clock = clock;
    this.#tick = tick;
  }

  /** Requests a tick before the planned time. */
  wake(): void {
    this.#arm(WAKE_MS);
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  #arm(delayMs: number): void {
    const dueMs = this.#clock.monotonicMs() + delayMs;
    if (this.#stopped || dueMs >= this.#dueMs) return;
    this.#timer?.cancel();
    this.#dueMs = dueMs;
    this.#timer = setTick(this.#clock, delayMs, () => this.#run());
  }

  #run(): void {
    this.#dueMs = Number.POSITIVE_INFINITY;
    if (this.#stopped) return;
    this.#arm(this.#tick());
  }
}
