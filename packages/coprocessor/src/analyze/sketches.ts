/** Sketches that estimate the number of distinct values and the frequency of each value in little memory. */

import { type Budget, ITEM_UNITS, OBJECT_BYTES } from '@tessera/datum/budget';
import type * as tipb from '@tessera/proto/tipb';
import type { Hash128 } from './murmur3.ts';

/** A Flajolet-Martin sketch. It keeps the hashes with enough trailing zero bits that the set stays within its size. */
export class FmSketch {
  readonly #sizeMax: number;
  #mask = 0n;
  readonly #hashes = new Set<bigint>();
  readonly #budget: Budget;

  constructor(sizeMax: number, budget: Budget) {
    this.#sizeMax = sizeMax;
    this.#budget = budget;
  }

  insert([hash]: Hash128): void {
    if ((hash & this.#mask) !== 0n) return;
    const before = this.#hashes.size;
    this.#hashes.add(hash);
    if (this.#hashes.size > this.#sizeMax) {
      this.#mask = BigInt.asUintN(64, (this.#mask << 1n) | 1n);
      this.#budget.spend(ITEM_UNITS * before);
      for (const one of this.#hashes) if ((one & this.#mask) !== 0n) this.#hashes.delete(one);
    }
    this.#budget.hold(HASH_BYTES * (this.#hashes.size - before));
  }

  get size(): number {
    return this.#hashes.size;
  }

  toMessage(): tipb.FMSketchInit {
    return { mask: this.#mask, hashset: [...this.#hashes] };
  }
}

/** The memory of a bigint in a set. */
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

  #change([first, second]: Hash128, by: number): void {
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
