/** Compares a read timestamp with the suffixes of versioned keys, which is ten times cheaper than comparing bigints. */
import { TIMESTAMP_BYTES, writeU64Desc } from '@tessera/codec';

const SIGN = 1 << 31;
const suffix = new Uint8Array(new ArrayBuffer(TIMESTAMP_BYTES));
const suffixView = new DataView(suffix.buffer);

// HOT
export class ReadTimestamp {
  /** The halves of the timestamp as a key suffix, as signed integers with the same order. */
  readonly #high: number;
  readonly #low: number;

  constructor(ts: bigint) {
    writeU64Desc(suffix, 0, ts);
    this.#high = suffixView.getInt32(0) ^ SIGN;
    this.#low = suffixView.getInt32(4) ^ SIGN;
  }

  /** Returns whether the version whose suffix starts at offset `at` is at or before the timestamp. */
  sees(key: DataView, at: number): boolean {
    const high = key.getInt32(at) ^ SIGN;
    return high === this.#high ? (key.getInt32(at + 4) ^ SIGN) >= this.#low : high > this.#high;
  }
}
