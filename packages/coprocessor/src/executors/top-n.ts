/** Returns the first rows in a sort order, either overall or for each run of rows with equal partition keys. */

import { Heap } from '@tessera/base';
import { ITEM_UNITS, OBJECT_BYTES, type Work } from '@tessera/datum/budget';
import { EvalContext } from '@tessera/datum/context';
import type { FieldType } from '@tessera/datum/field-type';
import { checkLimit } from '@tessera/datum/limits';
import { Slab } from '@tessera/datum/slab';
import type * as tipb from '@tessera/proto/tipb';
import { type RowOrder, rowOrderOf } from '../columns/row-order.ts';
import { RunDetector } from '../columns/run-detector.ts';
import { CellColumn, cell, type StoredColumn } from '../columns/stored-column.ts';
import { ROW_BYTES, rowBytes, SHORT_BYTES_MAX, Vector } from '../columns/vector.ts';
import { Batch, type Column, emptyBatch, firstRows, UNUSED } from '../expression/batch.ts';
import { buildExpression, type Expression, evaluateAll } from '../expression/expression.ts';
import type { Executor } from './executor.ts';

/** Finished partitions are returned with the batch in which they ended, so partitioned top-N uses TiKV's batch size. */
const PARTITIONED_ROWS = 1024;
const SOURCE_ROWS = 512;
/** The work of comparing two rows, and the memory of a vector without its rows. */
const COMPARE_UNITS = 4;
const VECTOR_BYTES = 1024;

/** A source batch and its sort keys, or a copy of some of its rows. A copy stays in memory until its last row is dropped. */
interface Part {
  readonly batch: Batch;
  readonly keys: readonly Vector[];
  /** The number of retained rows and the held memory of a copy. */
  rows: number;
  readonly bytes: number;
}

/** A retained row. When it is evicted, the object is reused for the row that replaces it. */
interface Row {
  part: Part;
  row: number;
}

export interface TopNPlan {
  readonly orderBy: readonly tipb.ByItem[];
  readonly partitionBy: readonly tipb.ByItem[];
  readonly limit: number;
}

export class TopN implements Executor {
  readonly schema: readonly FieldType[];
  readonly #source: Executor;
  /** The context of the request, which collects this executor's warnings. */
  readonly #outer: EvalContext;
  readonly #context: EvalContext;
  readonly #limit: number;
  readonly #sorts: readonly Expression[];
  readonly #partitions: readonly Expression[];
  readonly #runs: RunDetector;
  /** Whether a page is too small for the limit. Rows are then passed through, and the client sorts them. */
  readonly #passesOn: boolean;
  /** Whether there are several keys that need not be evaluated for every row, because they cannot warn. */
  readonly #defersKeys: boolean;
  readonly #orders: readonly RowOrder[];
  /** -1 for each descending key, and otherwise 1. */
  readonly #signs: readonly number[];
  /** The number of rows of finished partitions after which a page ends. 0 disables paging. */
  readonly #pageRows: number;
  #rows = 0;
  /** The top of the heap is the last row in sort order. */
  readonly #heap = new Heap<Row>((a, b) => this.#compare(a.part.keys, a.row, b) > 0);

  constructor(plan: TopNPlan, source: Executor, context: EvalContext, pagingSize: number) {
    const { orderBy, partitionBy, limit } = plan;
    this.schema = source.schema;
    this.#source = source;
    this.#outer = context;
    this.#context = new EvalContext(context.config);
    const built = (items: readonly tipb.ByItem[]): Expression[] =>
      items.flatMap(({ expr }) => (expr === undefined ? [] : [buildExpression(expr, source.schema, this.#context)]));
    this.#limit = limit;
    this.#sorts = built(orderBy);
    this.#partitions = built(partitionBy);
    this.#runs = new RunDetector(
      this.#partitions.map(({ type }) => type),
      context.budget,
    );
    this.#passesOn = pagingSize > 0 && limit * (partitionBy.length > 0 ? 2 : 1) > pagingSize;
    this.#pageRows = partitionBy.length > 0 ? pagingSize : 0;
    const isSilent = ({ columnOffset, type }: Expression, i: number): boolean =>
      columnOffset !== undefined && (i === 0 || type.evalType !== 'DateTime');
    this.#defersKeys = partitionBy.length === 0 && this.#sorts.length > 1 && this.#sorts.every(isSilent);
    this.#orders = this.#sorts.map(({ type }) => rowOrderOf(type));
    this.#signs = this.#sorts.map((_, i) => (orderBy[i]?.desc === true ? -1 : 1));
  }

  // HOT
  #compare(keys: readonly Vector[], row: number, other: Row): number {
    for (let k = 0; k < keys.length; k++) {
      const a = keys[k] as Vector;
      const b = other.part.keys[k] as Vector;
      this.#context.budget.spend(COMPARE_UNITS + a.payloadBytes(row) + b.payloadBytes(other.row));
      const order = (this.#orders[k] as RowOrder)(a, row & a.mask, b, other.row & b.mask);
      if (order !== 0) return order * (this.#signs[k] as number);
    }
    return 0;
  }

  *nextBatch(rows: number): Work<Batch> {
    if (this.#limit === 0) return emptyBatch(this.schema, true);
    if (this.#passesOn) return yield* this.#source.nextBatch(rows);
    const batch = yield* this.#source.nextBatch(this.#partitions.length > 0 ? PARTITIONED_ROWS : SOURCE_ROWS);
    const done: Row[] = [];
    if (batch.rows.length > 0) yield* this.#add(batch, done);
    this.#rows += done.length;
    // The next page continues after the rows that were read, so the open partition must return its rows now.
    const isPage = !batch.isLast && this.#pageRows > 0 && this.#rows >= this.#pageRows;
    const isEnd = batch.isLast || isPage;
    if (isEnd) yield* this.#empty(done);
    const columns = done.length === 0 ? [] : (yield* this.#copyOf(done, false)).batch.columns;
    for (const { part } of done) this.#release(part);
    this.#context.budget.hold(-OBJECT_BYTES * done.length);
    batch.release();
    this.#outer.collect(this.#context);
    return new Batch(this.schema, columns, firstRows(done.length), isEnd, batch.isPage || isPage);
  }

  *#add(batch: Batch, done: Row[]): Work<void> {
    const { budget } = this.#context;
    if (this.#defersKeys && this.#heap.size === this.#limit) yield* this.#keepCandidates(batch);
    const { rows } = batch;
    if (rows.length === 0) return;
    const keys = yield* evaluateAll(this.#sorts, this.#context, batch);
    const partitions = yield* evaluateAll(this.#partitions, this.#context, batch);
    const part: Part = { batch, keys, rows: 0, bytes: 0 };
    const added: Row[] = [];
    for (let i = 0; i < rows.length;) {
      if (partitions.length > 0 && !this.#runs.continues(partitions, rows[i] as number)) {
        yield* this.#empty(done);
        this.#runs.begin(partitions, rows[i] as number);
      }
      i = this.#offer(part, partitions, i, added);
      if (budget.spend(0)) yield;
    }
    this.#runs.endBatch(partitions);
    if (added.length === 0) return;
    // The retained rows must not keep the source batch and its engine blocks alive.
    const copy = yield* this.#copyOf(added, true);
    budget.holdForBatch(-copy.bytes);
    budget.hold(copy.bytes);
    for (const [i, row] of added.entries()) {
      row.part = copy;
      row.row = i;
    }
  }

  /** Deselects the rows that the first key rules out, so that the other keys are decoded for few rows. */
  *#keepCandidates(batch: Batch): Work<void> {
    const { rows } = batch;
    const keys = yield* (this.#sorts[0] as Expression).evaluate(this.#context, batch);
    const kept: number[] = [];
    for (let i = this.#firstCandidate(keys, rows, 0); i < rows.length; i = this.#firstCandidate(keys, rows, i + 1)) {
      kept.push(rows[i] as number);
      if (this.#context.budget.spend(1)) yield;
    }
    batch.rows = Int32Array.from(kept);
  }

  /** Offers the rows from index `from` on to the heap, until the partition ends or the slice is used up. */
  #offer(part: Part, partitions: readonly Vector[], from: number, added: Row[]): number {
    const { budget } = this.#context;
    const { rows } = part.batch;
    const heap = this.#heap;
    for (let i = from; i < rows.length; i++) {
      if (heap.size === this.#limit && partitions.length === 0 && part.keys.length > 0) {
        i = this.#firstCandidate(part.keys[0] as Vector, rows, i);
        if (i === rows.length) break;
      }
      const row = rows[i] as number;
      const bytes = rowBytes(part.keys, row) + rowBytes(partitions, row);
      if (bytes > SHORT_BYTES_MAX) checkLimit('argumentBytes', bytes);
      if (i > from && partitions.length > 0 && !this.#runs.continues(partitions, row)) return i;
      if (heap.size < this.#limit) {
        budget.hold(OBJECT_BYTES);
        const entry = { part, row };
        added.push(entry);
        heap.push(entry);
      } else if (this.#compare(part.keys, row, heap.peek() as Row) < 0) {
        const entry = heap.pop() as Row;
        if (entry.part !== part) {
          this.#release(entry.part);
          added.push(entry);
        }
        entry.part = part;
        entry.row = row;
        heap.push(entry);
      }
      if (budget.spend(COMPARE_UNITS + bytes)) return i + 1;
    }
    return rows.length;
  }

  /** Skips the rows whose first key alone sorts after the last retained row. Once the heap is full, most rows do. */
  // HOT
  #firstCandidate(keys: Vector, rows: Int32Array, from: number): number {
    const { budget } = this.#context;
    const { part, row } = this.#heap.peek() as Row;
    const last = part.keys[0] as Vector;
    const units = COMPARE_UNITS + last.payloadBytes(row);
    const order = this.#orders[0] as RowOrder;
    const sign = this.#signs[0] as number;
    for (let n = from; n < rows.length; n++) {
      const at = (rows[n] as number) & keys.mask;
      if (budget.spend(units + keys.payloadBytes(at)) || order(keys, at, last, row & last.mask) * sign <= 0) return n;
    }
    return rows.length;
  }

  /** Notes that a row of a copy was evicted or returned. */
  #release(copy: Part): void {
    if (--copy.rows === 0) this.#context.budget.hold(-copy.bytes);
  }

  /** Moves all rows from the heap to `done`, in sort order. */
  *#empty(done: Row[]): Work<void> {
    const sorted: Row[] = [];
    for (let row = this.#heap.pop(); row !== undefined; row = this.#heap.pop()) {
      sorted.push(row);
      if (this.#context.budget.spend(ITEM_UNITS)) yield;
    }
    for (const row of sorted.reverse()) done.push(row);
  }

  /** Copies rows and charges them to the batch. A column that no step decoded keeps its stored encoding. */
  *#copyOf(rows: readonly Row[], withKeys: boolean): Work<Part> {
    const context = this.#context;
    const { budget } = context;
    const slab = new Slab();
    const first = (rows[0] as Row).part;
    let bytes = 0;
    const charge = (size: number): boolean => {
      bytes += size;
      budget.holdForBatch(size);
      return budget.spend(ITEM_UNITS + size);
    };
    const columns: Column[] = [];
    for (const [offset, sample] of first.batch.columns.entries()) {
      if (sample === UNUSED) {
        columns.push(UNUSED);
        continue;
      }
      const isStored = rows.every(({ part }) => !(part.batch.columns[offset] instanceof Vector));
      const values = new Vector(isStored ? 'Bytes' : (this.schema[offset] as FieldType).evalType, rows.length);
      const stored = isStored ? new CellColumn((sample as StoredColumn).field, values) : undefined;
      columns.push(stored ?? values);
      charge(VECTOR_BYTES);
      for (const [i, { part, row }] of rows.entries()) {
        if (stored === undefined) values.keep(i, yield* part.batch.column(offset, context), row, slab);
        else {
          (part.batch.columns[offset] as StoredColumn).locate(row);
          cell.moveTo(slab);
          stored.store(i);
        }
        if (charge(ROW_BYTES + values.keptBytes(i))) yield;
      }
    }
    const keys = withKeys ? first.keys.map(({ kind }) => new Vector(kind, rows.length)) : [];
    for (const [k, values] of keys.entries()) {
      charge(VECTOR_BYTES);
      for (const [i, { part, row }] of rows.entries()) {
        values.keep(i, part.keys[k] as Vector, row, slab);
        if (charge(ROW_BYTES + values.keptBytes(i))) yield;
      }
    }
    return { batch: new Batch(this.schema, columns, firstRows(rows.length), false), keys, rows: rows.length, bytes };
  }
}
