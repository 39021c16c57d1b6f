/** The limit executors, which return the first rows of their source. */

import type { Work } from '@tessera/datum/budget';
import type { EvalContext } from '@tessera/datum/context';
import type { FieldType } from '@tessera/datum/field-type';
import { type Order, orderOf } from '@tessera/datum/order';
import type { Value } from '@tessera/datum/value';
import type * as tipb from '@tessera/proto/tipb';
import { Batch } from '../expression/batch.ts';
import { buildExpression, type Expression, evaluateAll } from '../expression/expression.ts';
import { rowBytes } from '../expression/vector.ts';
import type { Executor } from './executor.ts';

export class Limit implements Executor {
  readonly schema: readonly FieldType[];
  readonly #source: Executor;
  /** Whether the source is the scan, which then need not read more rows than the limit. */
  readonly #readsRows: boolean;
  #left: number;

  constructor(limit: number, source: Executor, readsRows: boolean) {
    this.schema = source.schema;
    this.#source = source;
    this.#readsRows = readsRows;
    this.#left = limit;
  }

  *nextBatch(rows: number): Work<Batch> {
    if (this.#left === 0) return new Batch(this.schema, [], new Int32Array(0), true);
    const batch = yield* this.#source.nextBatch(this.#readsRows ? Math.min(rows, this.#left) : rows);
    const count = Math.min(this.#left, batch.rows.length);
    this.#left -= count;
    const isDone = this.#left === 0;
    return new Batch(
      this.schema,
      batch.columns,
      batch.rows.subarray(0, count),
      batch.isLast || isDone,
      batch.isPage && !isDone,
    );
  }
}

/** The batch size when the number of remaining rows is unknown. */
const BATCH_ROWS = 1024;

/** Returns the first rows and all further rows that tie with the last of them. The source is sorted by the keys. */
export class RankLimit implements Executor {
  readonly schema: readonly FieldType[];
  readonly #source: Executor;
  readonly #context: EvalContext;
  readonly #keys: readonly Expression[];
  readonly #orders: readonly Order[];
  /** Whether the source is the scan. See {@link Limit}. */
  readonly #readsRows: boolean;
  #left: number;
  #last: readonly (Value | null)[] | undefined;
  #lastBytes = 0;

  constructor(plan: tipb.Limit, source: Executor, context: EvalContext, readsRows: boolean) {
    this.schema = source.schema;
    this.#source = source;
    this.#context = context;
    this.#keys = plan.truncateKeyExpr.map((key) => buildExpression(key, source.schema, context));
    this.#orders = this.#keys.map(({ type }) => orderOf(type));
    this.#readsRows = readsRows;
    this.#left = plan.limit ?? 0;
  }

  *nextBatch(rows: number): Work<Batch> {
    if (this.#left === 0 && this.#last === undefined) return new Batch(this.schema, [], new Int32Array(0), true);
    const wanted = this.#left === 0 ? BATCH_ROWS : Math.min(rows, this.#left);
    const batch = yield* this.#source.nextBatch(this.#readsRows ? wanted : rows);
    let count = Math.min(this.#left, batch.rows.length);
    this.#left -= count;
    let isDone = false;
    if (this.#left === 0 && batch.rows.length > 0) {
      const vectors = yield* evaluateAll(this.#keys, this.#context, batch);
      const { budget } = this.#context;
      const keysOf = (row: number): (Value | null)[] => vectors.map((vector) => vector.get(row));
      if (count > 0) {
        this.#last = keysOf(count - 1);
        this.#lastBytes = rowBytes(vectors, count - 1);
        budget.hold(this.#lastBytes);
      }
      for (; count < batch.rows.length && this.#isLast(keysOf(count)); count++) {
        if (budget.spend(this.#lastBytes + rowBytes(vectors, count))) yield;
      }
      isDone = count < batch.rows.length;
    }
    const { columns, isLast, isPage } = batch;
    return new Batch(this.schema, columns, batch.rows.subarray(0, count), isLast || isDone, isPage && !isDone);
  }

  #isLast(keys: readonly (Value | null)[]): boolean {
    return this.#orders.every((order, i) => order(keys[i] as Value | null, this.#last?.[i] as Value | null) === 0);
  }
}
