/**
 * Spreads the transactions that run concurrently with the holder of an advisory lock (`hot-keys.ts`) over the work that they contend
 * for, such as the jobs of a queue. The work is divided into slots of one transaction each. The holder takes the first
 * slot, so the oldest work always progresses. Every other client draws one of the following slots.
 *
 * The number of those slots doubles after a conflict and shrinks with every draw. It thus follows the number of clients,
 * and about one attempt in fifteen conflicts.
 */
import type { Random } from '@tessera/env';

const SLOTS = { min: 2, first: 16, max: 512 } as const;
const SHRINK = 0.95;
/** After this many consecutive attempts that found only the first slot, the client waits for the lock. */
const CROWDED_MAX = 3; // DRAWN: 1

export class WorkSpreader {
  readonly #random: Random;
  #slots: number = SLOTS.first;
  #crowded = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  /** Returns the index of a slot, from 1 to at most `max`. */
  draw(max: number): number {
    this.#slots = Math.max(SLOTS.min, SHRINK * this.#slots);
    return 1 + (this.#random.u32() % Math.min(max, Math.round(this.#slots)));
  }

  /** Returns the slot to use instead of the drawn one, if only `available` slots have work. */
  fit(drawn: number, available: number): number {
    this.#crowded = available > 1 ? 0 : this.#crowded + 1;
    return available > 1 ? 1 + ((drawn - 1) % (available - 1)) : 0;
  }

  noteConflict(): void {
    this.#slots = Math.min(SLOTS.max, 2 * this.#slots);
  }

  /** Returns whether the next attempt should run concurrently with the holder. After a refusal, one attempt tries again. */
  admit(): boolean {
    if (this.#crowded < CROWDED_MAX) return true;
    this.#crowded--;
    return false;
  }
}
