/**
 * The timers of work that waits between two requests. They end early when the client closes, so that calls reject at once and
 * the process can exit.
 */
import type { Clock, Timer } from '@tessera/env';

export class Backoffs implements Pick<Clock, 'setTimer'> {
  readonly #clock: Clock;
  readonly #waiting = new Set<() => void>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  setTimer(delayMs: number, callback: () => void): Timer {
    const cancel = (): void => {
      timer.cancel();
      this.#waiting.delete(end);
    };
    const end = (): void => {
      cancel();
      callback();
    };
    const timer = this.#clock.setTimer(delayMs, end);
    this.#waiting.add(end);
    return { cancel };
  }

  endAll(): void {
    for (const end of this.#waiting) end();
  }
}
