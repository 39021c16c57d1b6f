/** What table and index scans have in common: they read blocks of rows until a batch is full. */

import type { Budget, Work } from '@tessera/datum/budget';
import type { EvalType, FieldType } from '@tessera/datum/field-type';
import { Slab } from '@tessera/datum/slab';
import { ROW_BYTES, Vector } from '../columns/vector.ts';
import { Batch, type Column, firstRows } from '../expression/batch.ts';
import type { Executor } from './executor.ts';
import { BATCH_BYTES_MAX, type RangeScanner, type RowBlock } from './range-scanner.ts';

/** The work of reading one row from the engine, and the most work that one block may take. */
const ROW_UNITS = 24;
const BLOCK_UNITS = 32 * 1024;

export abstract class Scan implements Executor {
  readonly schema: readonly FieldType[];
  protected readonly budget: Budget;
  /** Whether {@link add} reads keys. */
  protected needsKeys = true;
  /** The work of {@link add} for one row. */
  protected addUnits = 0;
  /** The size of the rows in the current batch. */
  protected bytes = 0;
  /** Holds the keys and the computed strings of the current batch. */
  protected slab: Slab = new Slab(true);
  readonly #scanner: RangeScanner;
  /** The batch under construction. It survives a cache miss. */
  #columns: Column[] | undefined;
  #vectors: Vector[] = [];
  #capacity = 0;
  #count = 0;

  constructor(schema: readonly FieldType[], scanner: RangeScanner, budget: Budget) {
    this.schema = schema;
    this.#scanner = scanner;
    this.budget = budget;
  }

  /** Returns the columns of a new batch. */
  protected abstract begin(): Column[];

  /** Adds the rows of a block to the batch, from index `first` on. */
  protected abstract add(block: RowBlock, first: number): void;

  /** Returns a vector that belongs to the new batch. */
  protected newVector(kind: EvalType): Vector {
    this.budget.holdForBatch(ROW_BYTES * this.#capacity);
    const vector = Vector.take(kind, this.#capacity, this.slab);
    this.#vectors.push(vector);
    return vector;
  }

  /** Copies the keys of a block, which are only borrowed. Returns what to add to their offsets to find them in `slab.bytes`. */
  protected retainKeys({ keyBytes, places, count }: RowBlock): number {
    const start = places[0] as number;
    const end = places[4 * count - 3] as number;
    this.budget.holdForBatch(end - start);
    return this.slab.copy(keyBytes, start, end) - start;
  }

  *nextBatch(rows: number): Work<Batch> {
    if (this.#columns === undefined) {
      this.#capacity = rows;
      this.#columns = this.begin();
    }
    const rowUnits = ROW_UNITS + this.addUnits;
    const blockRows = Math.ceil(BLOCK_UNITS / rowUnits);
    let isLast = false;
    while (this.#count < this.#capacity && this.bytes < BATCH_BYTES_MAX && !isLast) {
      const block = this.#scanner.nextRows(Math.min(blockRows, this.#capacity - this.#count), this.needsKeys);
      if (block === undefined) isLast = true;
      else {
        this.add(block, this.#count);
        this.#count += block.count;
        if (this.budget.spend(4 * ROW_UNITS + block.count * rowUnits)) yield;
      }
    }
    const { endsPage } = this.#scanner;
    const batch = new Batch(
      this.schema,
      this.#columns,
      firstRows(this.#count),
      isLast,
      endsPage,
      this.#vectors,
      this.slab,
    );
    this.#columns = undefined;
    this.#vectors = [];
    this.slab = new Slab(true);
    this.#count = 0;
    this.bytes = 0;
    return batch;
  }
}
