/** The limit executors, which return the first rows of their source. */

import { ITEM_UNITS, type Work } from '@tessera/datum/budget';
import type { EvalContext } from '@tessera/datum/context';
import type { FieldType } from '@tessera/datum/field-type';
import type * as tipb from '@tessera/proto/tipb';
import { RunDetector } from '../columns/run-detector.ts';
import { rowBytes } from '../columns/vector.ts';
import { type Batch, emptyBatch } from '../expression/batch.ts';
import { buildExpression, type Expression, evaluateAll } from '../expression/expression.ts';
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
    if (this.#left === 0) return emptyBatch(this.schema, true);
    const batch = yield* this.#source.nextBatch(this.#readsRows ? Math.min(rows, this.#left) : rows);
    const count = Math.min(this.#left, batch.rows.length);
    this.#left -= count;
    return truncated(batch, count, this.#left === 0);
  }
}

function truncated(batch: Batch, count: number, isDone: boolean): Batch {
  batch.rows = batch.rows.subarray(0, count);
  batch.isLast ||= isDone;
  batch.isPage &&= !isDone;
  return batch;
}

/** The batch size when the number of remaining rows is unknown. */
const BATCH_ROWS = 1024;

/** Returns the first rows and all further rows that tie with the last of them. The source is sorted by the keys. */
export class RankLimit implements Executor {
  readonly schema: readonly FieldType[];
  readonly #source: Executor;
  readonly #context: EvalContext;
  readonly #keys: readonly Expression[];
  readonly #ties: RunDetector;
  readonly #isEmpty: boolean;
  /** Whether the source is the scan. See {@link Limit}. */
  readonly #readsRows: boolean;
  #left: number;

  constructor(plan: tipb.Limit, source: Executor, context: EvalContext, readsRows: boolean) {
    this.schema = source.schema;
    this.#source = source;
    this.#context = context;
    this.#keys = plan.truncateKeyExpr.map((key) => buildExpression(key, source.schema, context));
    this.#ties = new RunDetector(
      this.#keys.map(({ type }) => type),
      context.budget,
    );
    this.#readsRows = readsRows;
    this.#left = plan.limit ?? 0;
    this.#isEmpty = this.#left === 0;
  }

  *nextBatch(rows: number): Work<Batch> {
    if (this.#isEmpty) return emptyBatch(this.schema, true);
    const wanted = this.#left === 0 ? BATCH_ROWS : Math.min(rows, this.#left);
    const batch = yield* this.#source.nextBatch(this.#readsRows ? wanted : rows);
    let count = Math.min(this.#left, batch.rows.length);
    this.#left -= count;
    let isDone = false;
    if (this.#left === 0 && batch.rows.length > 0) {
      const vectors = yield* evaluateAll(this.#keys, this.#context, batch);
      const { budget } = this.#context;
      if (count > 0) this.#ties.begin(vectors, batch.rows[count - 1] as number);
      for (; count < batch.rows.length && this.#ties.continues(vectors, batch.rows[count] as number); count++) {
        if (budget.spend(ITEM_UNITS + 2 * rowBytes(vectors, batch.rows[count] as number))) yield;
      }
      this.#ties.endBatch(vectors);
      isDone = count < batch.rows.length;
    }
    return truncated(batch, count, isDone);
  }
}
