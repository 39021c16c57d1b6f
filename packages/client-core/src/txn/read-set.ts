/** What a serializable transaction has read from its snapshot. It holds store keys and no values. */
import { latin1 } from '@tessera/base';
import type { StoreRange } from '../routing/fan-out.ts';
import { TxnTooLargeError } from './txn-errors.ts';

export interface ScannedRange extends StoreRange {
  readonly keyOnly: boolean;
}

/** A coprocessor plan, and the ranges that one of its responses covered. */
export interface PlanRead {
  readonly data: Uint8Array;
  readonly ranges: readonly StoreRange[];
  readonly reverse: boolean;
}

export class ReadSet {
  readonly #maxBytes: number;
  readonly #keys = new Set<string>();
  readonly #ranges: ScannedRange[] = [];
  readonly #plans: PlanRead[] = [];
  #sizeBytes = 0;
  #valueBytesMax = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** The keys as latin1 strings, including those that had no value. */
  get keys(): ReadonlySet<string> {
    return this.#keys;
  }

  get ranges(): readonly ScannedRange[] {
    return this.#ranges;
  }

  get plans(): readonly PlanRead[] {
    return this.#plans;
  }

  get hasRanges(): boolean {
    return this.#ranges.length > 0 || this.#plans.length > 0;
  }

  /** Returns the ranges of scans and of plans. */
  allRanges(): StoreRange[] {
    return [...this.#ranges, ...this.#plans.flatMap(({ ranges }) => ranges)];
  }

  addKeys(keys: readonly Uint8Array[]): void {
    for (const key of keys) {
      const name = latin1(key);
      if (!this.#keys.has(name)) this.#grow(key.length);
      this.#keys.add(name);
    }
  }

  /** The size of the largest value of {@link keys}. */
  get valueBytesMax(): number {
    return this.#valueBytesMax;
  }

  addValueSizes(values: Iterable<Uint8Array | undefined>): void {
    for (const value of values) this.#valueBytesMax = Math.max(this.#valueBytesMax, value?.length ?? 0);
  }

  addRange({ start, end }: StoreRange, keyOnly: boolean): void {
    this.#grow(start.length + end.length);
    this.#ranges.push({ start, end, keyOnly });
  }

  addPlan(plan: PlanRead): void {
    this.#grow(plan.ranges.reduce((sum, { start, end }) => sum + start.length + end.length, plan.data.length));
    this.#plans.push(plan);
  }

  #grow(bytes: number): void {
    const sizeBytes = this.#sizeBytes + bytes;
    if (sizeBytes > this.#maxBytes) {
      const text = `the serializable transaction has read more than ${this.#maxBytes} bytes of keys; split it or raise maxTxnBytes`;
      throw new TxnTooLargeError(text, { sizeBytes, limit: this.#maxBytes });
    }
    this.#sizeBytes = sizeBytes;
  }
}
