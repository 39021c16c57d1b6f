/** Substring search in linear time. `Buffer.indexOf` alone is quadratic for a long, repetitive needle. */
import type { Budget, Work } from '@tessera/datum/budget';

/** The worst case of the native search is the product of both lengths, so it only handles short needles. */
const NATIVE_NEEDLE_BYTES_MAX = 16;
const STRIDE = 16 * 1024;

type Units = Uint8Array | Int32Array;

/** Finds one needle with the Knuth-Morris-Pratt algorithm. */
export class SubstringSearch {
  readonly #needle: Units;
  readonly #budget: Budget;
  /** Entry `i` is the length of the longest proper prefix of `needle[0..i]` that is also its suffix. */
  #fallbacks: Int32Array | undefined;

  constructor(needle: Units, budget: Budget) {
    this.#needle = needle;
    this.#budget = budget;
  }

  /** Returns the offset of the first occurrence at or after `from`, or -1. `from` is at most the length of `text`. */
  *find(text: Units, from = 0): Work<number> {
    const needle = this.#needle;
    if (needle.length === 0) return from;
    if (needle.length > text.length - from) return -1;
    if (text instanceof Uint8Array && needle instanceof Uint8Array && needle.length <= NATIVE_NEEDLE_BYTES_MAX) {
      const at = Buffer.prototype.indexOf.call(text, needle, from) as number;
      if (this.#budget.spend((at === -1 ? text.length : at) - from)) yield;
      return at;
    }
    const fallbacks = (this.#fallbacks ??= yield* this.#buildFallbacks());
    let matched = 0;
    for (let start = from; start < text.length; start += STRIDE) {
      const end = Math.min(text.length, start + STRIDE);
      for (let at = start; at < end; at++) {
        const unit = text[at];
        while (matched > 0 && unit !== needle[matched]) matched = fallbacks[matched - 1] as number;
        if (unit === needle[matched] && ++matched === needle.length) {
          this.#budget.spend(at - start);
          return at + 1 - matched;
        }
      }
      if (this.#budget.spend(end - start)) yield;
    }
    return -1;
  }

  *#buildFallbacks(): Work<Int32Array> {
    const needle = this.#needle;
    this.#budget.allocate(4 * needle.length);
    const fallbacks = new Int32Array(needle.length);
    for (let at = 1, matched = 0; at < needle.length; at++) {
      while (matched > 0 && needle[at] !== needle[matched]) matched = fallbacks[matched - 1] as number;
      if (needle[at] === needle[matched]) matched++;
      fallbacks[at] = matched;
      if (at % STRIDE === 0 && this.#budget.spend(STRIDE)) yield;
    }
    return fallbacks;
  }
}
