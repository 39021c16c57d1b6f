/**
 * Detects a connection on which calls are pending and nothing arrives. A paused or partitioned store does not close its
 * connections, and gRPC keepalive takes 13 s to notice, while its regions have new leaders after about two.
 */
import type { Clock, Timer } from '@tessera/env';

const CHECK_MS = 250;
/** A leader is not replaced before one second of silence. */
const SILENT_CHECKS_MIN = 4;
/**
 * An overloaded store can be silent for minutes, and each report costs PD and a follower a request for every region.
 * The interval between reports therefore grows to this part of the time that the latest call has waited.
 */
const INTERVAL_SHARE = 1 / 16;
/**
 * A store that responds after a silence is slow, and the reports of all its clients would keep it so. For `SLOW_MS` after
 * such a response, a silence is reported only if it is twice as long, or reaches the maximum.
 */
const SLOW_MS = 30_000;
const SILENT_CHECKS_MAX = 32;

export class StallWatch {
  readonly #clock: Clock;
  readonly #isWaiting: () => boolean;
  readonly #stalled: () => void;
  #timer: Timer | undefined;
  #silentChecks = 0;
  /** The silence that is reported until `#slowUntilMs`. */
  #slowChecks = 0;
  #slowUntilMs = Number.NEGATIVE_INFINITY;
  /** The checks since the latest call was sent, and their number at the last report. */
  #waitedChecks = 0;
  #reportedChecks = 0;
  readonly #check = (): void => {
    this.#timer = undefined;
    if (!this.#isWaiting()) {
      this.#silentChecks = 0;
      return;
    }
    const waited = ++this.#waitedChecks;
    if (++this.#silentChecks >= this.#toleratedChecks() && waited - this.#reportedChecks >= waited * INTERVAL_SHARE) {
      this.#reportedChecks = waited;
      this.#stalled();
    }
    this.#schedule();
  };

  /** `stalled` is called repeatedly while `isWaiting` holds and the store stays silent. */
  constructor(clock: Clock, isWaiting: () => boolean, stalled: () => void) {
    this.#clock = clock;
    this.#isWaiting = isWaiting;
    this.#stalled = stalled;
  }

  sent(): void {
    this.#waitedChecks = 0;
    this.#reportedChecks = 0;
    this.#schedule();
  }

  #schedule(): void {
    this.#timer ??= this.#clock.setTimer(CHECK_MS, this.#check);
  }

  #toleratedChecks(): number {
    return this.#clock.monotonicMs() < this.#slowUntilMs ? this.#slowChecks : SILENT_CHECKS_MIN;
  }

  // HOT
  heard(): void {
    if (this.#silentChecks >= SILENT_CHECKS_MIN) {
      this.#slowChecks = Math.min(Math.max(this.#toleratedChecks(), 2 * this.#silentChecks), SILENT_CHECKS_MAX);
      this.#slowUntilMs = this.#clock.monotonicMs() + SLOW_MS;
    }
    this.#silentChecks = 0;
  }

  close(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}
