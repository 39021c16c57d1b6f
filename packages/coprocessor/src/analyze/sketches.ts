/** Sketches that estimate the number of distinct values and the frequency of each value in little memory. */

import { u64OfHalves } from '@tessera/codec';
import { type Budget, ITEM_UNITS, OBJECT_BYTES } from '@tessera/datum/budget';
import type * as tipb from '@tessera/proto/tipb';
import { KeyTable } from '../columns/key-table.ts';
import type { Hash128 } from './murmur3.ts';

/** A Flajolet-Martin sketch. It keeps the hashes with enough trailing zero bits that the set stays within its size. */
export class FmSketch {
  readonly #sizeMax: number;
  /** The halves of the mask of bits that must be zero. */
  #lowMask = 0;
  #highMask = 0;
  #hashes: KeyTable;
  readonly #budget: Budget;

  constructor(sizeMax: number, budget: Budget) {
    this.#sizeMax = sizeMax;
    this.#budget = budget;
    this.#hashes = new KeyTable(budget);
  }

  // HOT
  insert(hash: Hash128): void {
    const before = this.#hashes;
    const { size } = before;
    if (!this.#add(hash[0] as number, hash[1] as number)) return;
    if (before.size > this.#sizeMax) {
      this.#highMask = (this.#highMask << 1) | (this.#lowMask >>> 31);
      this.#lowMask = (this.#lowMask << 1) | 1;
      this.#hashes = new KeyTable(this.#budget);
      this.#budget.spend(8 * size);
      for (let i = 0; i < before.size; i++) this.#add(before.wordOf(i, 0), before.wordOf(i, 1));
    }
    this.#budget.hold(HASH_BYTES * (this.#hashes.size - size));
  }

  /** Returns false if the mask excludes the hash. */
  #add(low: number, high: number): boolean {
    if (((low & this.#lowMask) | (high & this.#highMask)) !== 0) return false;
    this.#hashes.pushWord(low);
    this.#hashes.pushWord(high);
    this.#hashes.finish(true);
    return true;
  }

  get size(): number {
    return this.#hashes.size;
  }

  toMessage(): tipb.FMSketchInit {
    const hashes = this.#hashes;
    return {
      mask: u64OfHalves(this.#highMask, this.#lowMask),
      hashset: Array.from({ length: hashes.size }, (_, i) => u64OfHalves(hashes.wordOf(i, 1), hashes.wordOf(i, 0))),
    };
  }
}

/** The memory of a hash in the set and in the response. */
const HASH_BYTES = 64;
/** The memory of a counter: four bytes in the sketch and eight in the response. */
const COUNTER_BYTES = 12;
const COUNTER_MAX = 2 ** 32 - 1;

/** A count-min sketch. Each row counts a value in a different cell, and the smallest count is the best estimate. */
export class CmSketch {
  readonly #rows: Uint32Array[];
  readonly #width: bigint;
  readonly #topN: tipb.CMSketchTopNInit[] = [];
  readonly #budget: Budget;

  constructor(depth: number, width: number, budget: Budget) {
    budget.hold(depth * (OBJECT_BYTES + COUNTER_BYTES * width));
    this.#budget = budget;
    this.#rows = Array.from({ length: depth }, () => new Uint32Array(width));
    this.#width = BigInt(width);
  }

  /** Returns undefined if the request specifies no sketch. */
  static of(
    { cmsketchDepth = 0, cmsketchWidth = 0 }: tipb.AnalyzeIndexReq | tipb.AnalyzeColumnsReq,
    budget: Budget,
  ): CmSketch | undefined {
    return cmsketchDepth === 0 || cmsketchWidth === 0 ? undefined : new CmSketch(cmsketchDepth, cmsketchWidth, budget);
  }

  #change(hash: Hash128, by: number): void {
    const first = u64OfHalves(hash[1] as number, hash[0] as number);
    const second = u64OfHalves(hash[3] as number, hash[2] as number);
    this.#budget.spend(ITEM_UNITS * this.#rows.length);
    for (const [i, row] of this.#rows.entries()) {
      const place = Number(BigInt.asUintN(64, first + second * BigInt(i)) % this.#width);
      row[place] = Math.max(0, Math.min(COUNTER_MAX, (row[place] as number) + by));
    }
  }

  insert(hash: Hash128): void {
    this.#change(hash, 1);
  }

  /** Records the exact count of a frequent value and removes it from the sketch. */
  moveToTopN(data: Uint8Array, hash: Hash128, count: number): void {
    this.#change(hash, -count);
    this.#topN.push({ data, count });
  }

  toMessage(): tipb.CMSketchInit {
    this.#budget.spend(this.#rows.length * Number(this.#width));
    return { rows: this.#rows.map((row) => ({ counters: Array.from(row) })), topN: this.#topN };
  }
}
