/**
 * An order-independent, 64-bit hash of a set of key-value pairs: the sum of a nonlinear hash of each pair.
 *
 * TiKV's checksum (`crc64.ts`) is linear, so it cannot distinguish two sets in which keys have exchanged their values,
 * or in which two values have changed in the same way. A lost transaction often has that form. Incremental backups
 * store fingerprints, so the hash must never change.
 */

import { KEYSPACE_PREFIX_BYTES } from './api-v2.ts';
import { u64OfHalves } from './fixed64.ts';

/** Combines the fingerprints of disjoint sets. */
export function addFingerprints(a: bigint, b: bigint): bigint {
  return BigInt.asUintN(64, a + b);
}

const HALF = 2 ** 32;

export class Fingerprint {
  readonly #prefixBytes: number;
  /** The halves of the sum, as unsigned 32-bit integers. */
  #sumLow = 0;
  #sumHigh = 0;
  /** The halves of the hash of the current pair. */
  #low = 0;
  #high = 0;

  /** The keyspace prefix is not hashed, so that keys keep their fingerprint in a keyspace with another ID. */
  constructor(isInKeyspace: boolean) {
    this.#prefixBytes = isInKeyspace ? KEYSPACE_PREFIX_BYTES : 0;
  }

  get value(): bigint {
    return u64OfHalves(this.#sumHigh, this.#sumLow);
  }

  /** HOT. */
  addParts(
    keyBytes: Uint8Array,
    keyStart: number,
    keyEnd: number,
    valueBytes: Uint8Array,
    valueStart: number,
    valueEnd: number,
  ): void {
    this.#low = 0x243f6a88;
    this.#high = 0x13198a2e;
    this.#absorb(keyBytes, Math.min(keyEnd, keyStart + this.#prefixBytes), keyEnd);
    this.#absorb(valueBytes, valueStart, valueEnd);
    const low = avalanche(this.#low + avalanche(this.#high));
    const high = avalanche(this.#high + low);
    const sum = this.#sumLow + (low >>> 0);
    this.#sumLow = sum >>> 0;
    this.#sumHigh = (this.#sumHigh + high + (sum >= HALF ? 1 : 0)) >>> 0;
  }

  /** HOT: Each step is a bijection of the state, so pairs that differ in one word never collide. */
  #absorb(bytes: Uint8Array, start: number, end: number): void {
    let low = this.#low;
    let high = (this.#high + end - start) | 0;
    for (let i = start; i <= end; i += 4) {
      let word = 0;
      if (i + 4 <= end) {
        word =
          (bytes[i] as number) |
          ((bytes[i + 1] as number) << 8) |
          ((bytes[i + 2] as number) << 16) |
          ((bytes[i + 3] as number) << 24);
      } else for (let at = i; at < end; at++) word = (word << 8) | (bytes[at] as number);
      const mixed = Math.imul(low ^ word, 0x85ebca6b);
      low = ((mixed ^ (mixed >>> 15)) + high) | 0;
      high = Math.imul(((high << 13) | (high >>> 19)) ^ low, 0xc2b2ae35);
    }
    this.#low = low;
    this.#high = high;
  }
}

/** The finalizer of MurmurHash3. */
function avalanche(value: number): number {
  const first = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35);
  return second ^ (second >>> 16);
}
