/** Finds the runs of consecutive rows with equal keys in a sorted source. */
import { assert } from '@tessera/base';
import type { Budget } from '@tessera/datum/budget';
import type { FieldType } from '@tessera/datum/field-type';
import { type RowOrder, rowOrderOf } from './row-order.ts';
import { rowBytes, Vector } from './vector.ts';

export class RunDetector {
  readonly #orders: readonly RowOrder[];
  readonly #budget: Budget;
  /** The first row of the current run. */
  #keys: readonly Vector[] | undefined;
  #row = 0;
  #heldBytes = 0;

  constructor(types: readonly FieldType[], budget: Budget) {
    this.#orders = types.map(rowOrderOf);
    this.#budget = budget;
  }

  /** Returns whether a row belongs to the current run. */
  // HOT
  continues(keys: readonly Vector[], row: number): boolean {
    const known = this.#keys;
    if (known === undefined) return false;
    for (let i = 0; i < keys.length; i++) {
      const a = known[i] as Vector;
      const b = keys[i] as Vector;
      if ((this.#orders[i] as RowOrder)(a, this.#row & a.mask, b, row & b.mask) !== 0) return false;
    }
    return true;
  }

  begin(keys: readonly Vector[], row: number): void {
    this.#keys = keys;
    this.#row = row;
  }

  /** Call this before the batch of `keys` is released. */
  endBatch(keys: readonly Vector[]): void {
    assert(keys.length === this.#orders.length, 'a batch has a vector for each key');
    if (this.#keys !== keys) return;
    for (const key of keys) assert(key.size >= 0, 'the first row of a run is copied before its batch is released');
    const bytes = rowBytes(keys, this.#row);
    this.#budget.hold(bytes - this.#heldBytes);
    this.#heldBytes = bytes;
    this.#keys = keys.map((key) => Vector.constant(key.kind, key.owned(this.#row)));
  }
}
