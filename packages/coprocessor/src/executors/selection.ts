/** Keeps the rows for which all conditions are true. A NULL condition is not true. */

import { ITEM_UNITS, type Work } from '@tessera/datum/budget';
import { EvalContext } from '@tessera/datum/context';
import type { FieldType } from '@tessera/datum/field-type';
import type { Value } from '@tessera/datum/value';
import type * as tipb from '@tessera/proto/tipb';
import { NULL, TYPED, type Vector, WIDE } from '../columns/vector.ts';
import { isTrue } from '../data/truth.ts';
import type { Batch } from '../expression/batch.ts';
import { buildExpression, type Expression } from '../expression/expression.ts';
import type { Executor } from './executor.ts';

export class Selection implements Executor {
  readonly schema: readonly FieldType[];
  readonly #source: Executor;
  /** The context of the request, which collects this executor's warnings. */
  readonly #outer: EvalContext;
  readonly #context: EvalContext;
  readonly #conditions: readonly Expression[];
  /** The selected rows of the current batch. */
  #kept = new Int32Array(0);
  #count = 0;

  constructor(conditions: readonly tipb.Expr[], source: Executor, context: EvalContext) {
    this.schema = source.schema;
    this.#source = source;
    this.#outer = context;
    this.#context = new EvalContext(context.config);
    this.#conditions = conditions.map((condition) => buildExpression(condition, source.schema, this.#context));
  }

  *nextBatch(rows: number): Work<Batch> {
    const batch = yield* this.#source.nextBatch(rows);
    const context = this.#context;
    for (const condition of this.#conditions) {
      const before = batch.rows;
      if (before.length === 0) break;
      const { budget } = context;
      const scratchBefore = budget.scratchBytes;
      const resultsBefore = batch.results.length;
      const truths = yield* condition.evaluate(context, batch);
      if (this.#kept.length < before.length) this.#kept = new Int32Array(before.length);
      this.#count = 0;
      for (let i = 0; i < before.length; ) {
        i = this.#keepTrue(truths, before, i);
        if (budget.spend(1 + (before.length >> 1))) yield;
      }
      budget.scratchBytes = scratchBefore;
      batch.releaseResults(resultsBefore);
      batch.rows = this.#kept.subarray(0, this.#count);
    }
    this.#outer.collect(context);
    return batch;
  }

  /** Keeps the true rows from index `from` on, and returns the index at which the slice was used up. */
  // HOT
  #keepTrue(truths: Vector, rows: Int32Array, from: number): number {
    const { states, numbers, mask, kind } = truths;
    const isNumber = kind === 'Int' || kind === 'Real' || kind === 'Decimal';
    const kept = this.#kept;
    let count = this.#count;
    let i = from;
    while (i < rows.length) {
      const row = rows[i++] as number;
      const state = states[row & mask];
      kept[count] = row;
      if ((state === TYPED || state === WIDE) && isNumber) count += Number(numbers[row & mask] !== 0);
      else if (state !== NULL) {
        if (isTrue(truths.get(row) as Value, this.#context)) count++;
        if (this.#context.budget.spend(ITEM_UNITS + truths.payloadBytes(row))) break;
      }
    }
    this.#count = count;
    return i;
  }
}
