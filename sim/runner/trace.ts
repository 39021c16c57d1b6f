/** The ordered log of a run, for debugging and for comparing two runs. */
import { crc32c, utf8 } from '@tessera/base';
import type { Scheduler } from '../world/scheduler.ts';

export class Trace {
  readonly #scheduler: Scheduler;
  readonly lines: string[] = [];
  #digest = 0;

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  get nowMs(): number {
    return this.#scheduler.nowMs;
  }

  note(text: string): void {
    const line = `${this.#scheduler.nowMs.toFixed(3).padStart(11)}  ${text}`;
    const bytes = utf8(line);
    this.#digest = crc32c(bytes, 0, bytes.length, this.#digest);
    this.lines.push(line);
  }

  /** A hash of all lines, followed by the number of events. */
  get digest(): string {
    return `${this.#digest.toString(16).padStart(8, '0')}/${this.#scheduler.count}`;
  }
}
