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

export class StallWatch {
  readonly #clock: Clock;
  readonly #isWaiting: () => boolean;
  readonly #stalled: () => void;
  #timer: Timer | undefined;
  #silentChecks = 0;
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
    if (++this.#silentChecks >= SILENT_CHECKS_MIN && waited - this.#reportedChecks >= waited * INTERVAL_SHARE) {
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

  heard(): void {
    this.#silentChecks = 0;
  }

  close(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}
