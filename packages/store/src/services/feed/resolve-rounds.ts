/**
 * Schedules the rounds that advance the resolved timestamps of subscribed regions. A round runs every
 * `cdc.min-ts-interval`, and sooner while there are changes, because subscribers can use changes only once they are
 * resolved.
 */
import { type Clock, setTick, type Timer } from '@tessera/env';

/** The minimum pause between rounds that take longer than their interval. */
const PAUSE_MIN_MS = 10;
/** The interval between rounds while there are changes. */
const BUSY_INTERVAL_MS = 200;
/**
 * The minimum interval per region. A region costs 2 us in each round, so rounds use at most 4 % of the store's time.
 * The measured duration of a round would be misleading on a busy machine.
 */
const REGION_INTERVAL_MS = 0.05;
/** How long rounds follow each other at the minimum interval after `hurry`. A distant cutover needs a few seconds. */
const HURRY_MS = 5000;
const HURRIED_INTERVAL_MS = 50;

export interface ResolveRoundsOptions {
  readonly clock: Clock;
  intervalMs(): number;
  /** Returns the number of subscribed regions. */
  regions(): number;
  /** Runs one round. Never rejects. */
  settle(): Promise<void>;
}

export class ResolveRounds {
  readonly #options: ResolveRoundsOptions;
  #timer: Timer | undefined;
  #closed = false;
  #isSettling = false;
  /** When the last round started. */
  #beganMs = 0;
  /** Whether a subscriber has received changes since the last round started. */
  #hasNews = false;
  #hurriedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(options: ResolveRoundsOptions) {
    this.#options = options;
  }

  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
  }

  // HOT: called for every delivered entry.
  readonly changesDelivered = (): void => {
    if (this.#hasNews) return;
    this.#hasNews = true;
    this.#rearm();
  };

  hurry(): void {
    this.#hurriedUntilMs = this.#options.clock.monotonicMs() + HURRY_MS;
    this.#rearm();
  }

  #rearm(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.arm();
  }

  arm(): void {
    const { clock, intervalMs } = this.#options;
    const regions = this.#options.regions();
    if (this.#timer !== undefined || this.#isSettling || this.#closed || regions === 0) return;
    const isHurried = this.#beganMs < this.#hurriedUntilMs;
    const busyMs = Math.max(isHurried ? HURRIED_INTERVAL_MS : BUSY_INTERVAL_MS, regions * REGION_INTERVAL_MS);
    const untilMs = this.#beganMs + (this.#hasNews || isHurried ? Math.min(busyMs, intervalMs()) : intervalMs());
    this.#timer = setTick(clock, Math.max(PAUSE_MIN_MS, untilMs - clock.monotonicMs()), () => void this.#round());
  }

  async #round(): Promise<void> {
    this.#timer = undefined;
    this.#isSettling = true;
    this.#hasNews = false;
    this.#beganMs = this.#options.clock.monotonicMs();
    await this.#options.settle();
    this.#isSettling = false;
    this.arm();
  }
}
