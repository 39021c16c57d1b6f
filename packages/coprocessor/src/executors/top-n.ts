/** Returns the first rows in a sort order, either overall or for each run of rows with equal partition keys. */

import { Heap } from '@tessera/base';
import { ITEM_UNITS, OBJECT_BYTES, type Work } from '@tessera/datum/budget';
import { collationOf } from '@tessera/datum/collation';
import { type Column, DatumColumn, EMPTY_COLUMN_BYTES, newColumn } from '@tessera/datum/column';
import { EvalContext } from '@tessera/datum/context';
import { ColumnType, FieldType } from '@tessera/datum/field-type';
import { checkLimit } from '@tessera/datum/limits';
import { type Order, orderOf } from '@tessera/datum/order';
import type { Value } from '@tessera/datum/value';
import { memoryBytes } from '@tessera/datum/value-size';
import type * as tipb from '@tessera/proto/tipb';
import { Batch, firstRows } from '../expression/batch.ts';
import { buildExpression, type Expression, evaluateAll } from '../expression/expression.ts';
import type { Vector } from '../expression/vector.ts';
import { rowBytes } from '../expression/vector.ts';
import type { Executor } from './executor.ts';
import { IntBound, type IntKey } from './int-bound.ts';

/** Finished partitions are returned with the batch in which they ended, so partitioned top-N uses TiKV's batch size. */
const PARTITIONED_ROWS = 1024;
const SOURCE_ROWS = 512;
const BINARY = new FieldType({ type: ColumnType.VarString, collate: 63 });

/** The sort keys of a row. Strings are replaced by their collation order keys, so each is converted only once. */
type Keys = readonly (Value | null)[];

/** Rows that were copied out of one source batch. The copy stays in memory until its last row leaves the heap. */
interface Copy {
  rows: number;
  readonly bytes: number;
}

interface Row {
  batch: Batch;
  row: number;
  readonly keys: Keys;
  readonly keyBytes: number;
  copy: Copy | undefined;
  isDropped: boolean;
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
  readonly #partitionOrders: readonly Order[];
  /** Whether a page is too small for the limit. Rows are then passed through, and the client sorts them. */
  readonly #passesOn: boolean;
  readonly #orders: readonly Order[];
  readonly #toKeys: readonly ((value: Value | null) => Value | null)[];
  readonly #firstKey: IntKey;
  /** The number of rows of finished partitions after which a page ends. 0 disables paging. */
  readonly #pageRows: number;
  #rows = 0;
  /** The top of the heap is the last row in sort order. */
  readonly #heap = new Heap<Row>((a, b) => this.#compare(a, b) > 0);
  #partitionBytes = 0;
  #partition: readonly (Value | null)[] | undefined;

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
    this.#partitionOrders = this.#partitions.map(({ type }) => orderOf(type));
    this.#passesOn = pagingSize > 0 && limit * (partitionBy.length > 0 ? 2 : 1) > pagingSize;
    this.#pageRows = partitionBy.length > 0 ? pagingSize : 0;
    this.#orders = this.#sorts.map(({ type }, i) => {
      const order = orderOf(type.evalType === 'Bytes' ? BINARY : type);
      return orderBy[i]?.desc === true ? (a: Value | null, b: Value | null) => order(b, a) : order;
    });
    this.#toKeys = this.#sorts.map(({ type }) => {
      if (type.evalType !== 'Bytes') return (value) => value;
      const collation = collationOf(type);
      return (value) => (value === null ? null : collation.orderKey(value as Uint8Array));
    });
    this.#firstKey = {
      isUnsigned: this.#sorts[0]?.type.isUnsigned === true,
      isDescending: orderBy[0]?.desc === true,
      isAlone: this.#sorts.length === 1,
    };
  }

  #compare(a: Row, b: Row): number {
    this.#context.budget.spend(Math.min(a.keyBytes, b.keyBytes));
    for (let i = 0; i < this.#orders.length; i++) {
      const order = (this.#orders[i] as Order)(a.keys[i] ?? null, b.keys[i] ?? null);
      if (order !== 0) return order;
    }
    return 0;
  }

  *nextBatch(rows: number): Work<Batch> {
    if (this.#limit === 0) return new Batch(this.schema, [], new Int32Array(0), true);
    if (this.#passesOn) return yield* this.#source.nextBatch(rows);
    const batch = yield* this.#source.nextBatch(this.#partitions.length > 0 ? PARTITIONED_ROWS : SOURCE_ROWS);
    const done: Row[] = [];
    if (batch.rows.length > 0) yield* this.#add(batch, done);
    this.#rows += done.length;
    // The next page continues after the rows that were read, so the open partition must return its rows now.
    const isPage = !batch.isLast && this.#pageRows > 0 && this.#rows >= this.#pageRows;
    const isEnd = batch.isLast || isPage;
    if (isEnd) yield* this.#empty(done);
    const { columns } = yield* this.#columnsOf(done);
    for (const row of done) this.#release(row);
    this.#outer.collect(this.#context);
    return new Batch(this.schema, columns, firstRows(done.length), isEnd, batch.isPage || isPage);
  }

  *#add(batch: Batch, done: Row[]): Work<void> {
    const { budget } = this.#context;
    const sorts = yield* evaluateAll(this.#sorts, this.#context, batch);
    const partitions = yield* evaluateAll(this.#partitions, this.#context, batch);
    const bound = partitions.length > 0 ? undefined : IntBound.of(sorts[0], this.#firstKey);
    const count = batch.rows.length;
    const added: Row[] = [];
    for (let i = 0; i < count; i++) {
      if (bound !== undefined && this.#heap.size === this.#limit) {
        i = bound.next(i, count, (this.#heap.peek() as Row).keys[0] ?? null);
        if (i === count) break;
      }
      const partitionBytes = rowBytes(partitions, i);
      const inputBytes = rowBytes(sorts, i) + partitionBytes;
      checkLimit('argumentBytes', inputBytes);
      if (budget.spend(ITEM_UNITS + inputBytes)) yield;
      if (partitions.length > 0 && !this.#isInPartition(partitions, i)) {
        yield* this.#empty(done);
        this.#partition = partitions.map((vector) => vector.get(i));
        budget.hold(partitionBytes - this.#partitionBytes);
        this.#partitionBytes = partitionBytes;
      }
      const keys = this.#toKeys.map((toKey, k) => toKey((sorts[k] as Vector).get(i)));
      let keyBytes = 0;
      for (const key of keys) keyBytes += memoryBytes(key);
      const row: Row = { batch, row: batch.rows[i] as number, keys, keyBytes, copy: undefined, isDropped: false };
      if (this.#heap.size === this.#limit) {
        if (this.#compare(row, this.#heap.peek() as Row) >= 0) continue;
        this.#release(this.#heap.pop() as Row);
      }
      budget.hold(OBJECT_BYTES + keyBytes);
      added.push(row);
      this.#heap.push(row);
    }
    yield* this.#copy(added.filter(({ isDropped }) => !isDropped));
  }

  /** Releases the memory of a row that was evicted or returned. */
  #release(row: Row): void {
    row.isDropped = true;
    const { copy } = row;
    const copyBytes = copy !== undefined && --copy.rows === 0 ? copy.bytes : 0;
    this.#context.budget.hold(-OBJECT_BYTES - row.keyBytes - copyBytes);
  }

  /** Copies retained rows to their own batch, so that they do not keep the source batch and its engine blocks alive. */
  *#copy(rows: readonly Row[]): Work<void> {
    if (rows.length === 0) return;
    const { budget } = this.#context;
    const { columns, bytes } = yield* this.#columnsOf(rows);
    budget.holdForBatch(-bytes);
    budget.hold(bytes);
    const batch = new Batch(this.schema, columns, firstRows(rows.length), false);
    const copy = { rows: rows.length, bytes };
    for (const [i, row] of rows.entries()) Object.assign(row, { batch, row: i, copy });
  }

  #isInPartition(partitions: readonly Vector[], row: number): boolean {
    const known = this.#partition;
    if (known === undefined) return false;
    return known.every(
      (value, i) => (this.#partitionOrders[i] as Order)(value, (partitions[i] as Vector).get(row)) === 0,
    );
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

  /** Builds columns from rows and charges them to the batch. A column that no key decoded keeps its stored encoding. */
  *#columnsOf(rows: readonly Row[]): Work<{ readonly columns: (Column | DatumColumn)[]; readonly bytes: number }> {
    const { budget } = this.#context;
    const columns: (Column | DatumColumn)[] = [];
    let bytes = 0;
    if (rows.length === 0) return { columns, bytes };
    for (const [offset, type] of this.schema.entries()) {
      const isStored = rows.every(({ batch }) => batch.columns[offset] instanceof DatumColumn);
      const column = isStored ? new DatumColumn(rows.length) : newColumn(type.evalType, rows.length);
      let valueBytes = isStored ? EMPTY_COLUMN_BYTES : OBJECT_BYTES;
      for (const { batch, row } of rows) {
        if (column instanceof DatumColumn) {
          const datum = (batch.columns[offset] as DatumColumn).datum(row);
          valueBytes += datum.length;
          column.push(datum);
        } else {
          const value = (yield* batch.column(offset, this.#context)).get(row);
          valueBytes += memoryBytes(value);
          column.push(value);
        }
        bytes += valueBytes;
        budget.holdForBatch(valueBytes);
        if (budget.spend(ITEM_UNITS + valueBytes)) yield;
        valueBytes = 0;
      }
      columns.push(column);
    }
    return { columns, bytes };
  }
}
