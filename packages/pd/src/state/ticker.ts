/**
 * The Raft clock of a member. It delivers several ticks in one wakeup when nothing can become due in between, because
 * waking an idle process costs more than the work itself. The number of ticks is fixed when the timer is armed, so a
 * member that was paused does not count the pause as elapsed ticks.
 */
import type { Clock, Timer } from '@tessera/env';

export class Ticker {
  readonly #clock: Clock;
  readonly #tickMs: number;
  readonly #promiseTicks: number;
  readonly #due: (ticks: number) => void;
  #timer: Timer | undefined;
  #ticks = 0;
  #dueMs = 0;
  #isStopped = false;

  /**
   * `promiseTicks` is the number of ticks for which a missing heartbeat has no effect. `due` is called with the number
   * of elapsed ticks and must re-arm the ticker.
   */
  constructor(clock: Clock, tickMs: number, promiseTicks: number, due: (ticks: number) => void) {
    this.#clock = clock;
    this.#tickMs = tickMs;
    this.#promiseTicks = promiseTicks;
    this.#due = due;
  }

  get isArmed(): boolean {
    return this.#timer !== undefined;
  }

  /**
   * Arms the ticker for `ticks` from now, discarding the time since it was last armed. An earlier pending timer is kept
   * and sleeps again when it fires, because cancelling it would not prevent the wakeup.
   */
  arm(ticks: number): void {
    if (this.#isStopped) return;
    const dueMs = this.#clock.monotonicMs() + ticks * this.#tickMs;
    if (dueMs < this.#dueMs) this.disarm();
    this.#ticks = ticks;
    this.#dueMs = dueMs;
    if (this.#timer === undefined) this.#sleep(ticks * this.#tickMs);
  }

  /** Restarts the timeout after a message from the leader. While messages keep arriving, no ticks become due. */
  heard(): void {
    if (this.isArmed) this.arm(this.#promiseTicks);
  }

  #sleep(delayMs: number): void {
    this.#timer = this.#clock.setTimer(delayMs, () => {
      this.#timer = undefined;
      const leftMs = this.#dueMs - this.#clock.monotonicMs();
      if (leftMs > 0) this.#sleep(leftMs);
      else this.#due(this.#ticks);
    });
  }

  disarm(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  stop(): void {
    this.#isStopped = true;
    this.disarm();
  }
}
