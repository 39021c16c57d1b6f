/**
 * An immutable list of ascending keys in one buffer, with their common prefix stored once. Compared with an array of
 * strings, it needs a fraction of the memory, and a binary search causes far fewer CPU cache misses.
 */
import { latin1, writeLatin1 } from '@tessera/base';
import { compareRanges } from '../common/coding.ts';

// HOT
export class SortedKeys {
  readonly count: number;
  /** The common prefix, followed by the remainder of each key. */
  readonly #bytes: Uint8Array;
  /** The remainder of key `i` is `#bytes[#starts[i], #starts[i + 1])`. The prefix ends at `#starts[0]`. */
  readonly #starts: Uint32Array;

  /** `keys` are latin1 strings in ascending order, and may repeat. */
  constructor(keys: readonly string[]) {
    const prefix = commonPrefix(keys[0] ?? '', keys.at(-1) ?? '');
    this.count = keys.length;
    this.#bytes = new Uint8Array(keys.reduce((sum, key) => sum + key.length - prefix.length, prefix.length));
    this.#starts = new Uint32Array(keys.length + 1);
    let end = writeLatin1(this.#bytes, prefix, 0);
    for (const [i, key] of keys.entries()) {
      this.#starts[i] = end;
      end += writeLatin1(this.#bytes, key.slice(prefix.length), end);
    }
    this.#starts[keys.length] = end;
  }

  get sizeBytes(): number {
    return this.#bytes.length + this.#starts.byteLength;
  }

  /** Returns a key as a latin1 string. `position` must be less than {@link count}. */
  at(position: number): string {
    const starts = this.#starts;
    return latin1(this.#bytes, 0, starts[0]) + latin1(this.#bytes, starts[position], starts[position + 1]);
  }

  /** Returns the position of the first key that is not less than `key[start, end)`, or {@link count}. */
  lowerBound(key: Uint8Array, start = 0, end = key.length): number {
    const bytes = this.#bytes;
    const starts = this.#starts;
    const rest = start + (starts[0] as number);
    let low = 0;
    let high = this.count;
    const order = compareRanges(key, start, Math.min(rest, end), bytes, 0, starts[0] as number);
    if (order !== 0) return order < 0 ? low : high;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const isLess = compareRanges(bytes, starts[middle] as number, starts[middle + 1] as number, key, rest, end) < 0;
      if (isLess) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

function commonPrefix(a: string, b: string): string {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return a.slice(0, length);
}
