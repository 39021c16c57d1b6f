/** Keeps the rows for which all conditions are true. A NULL condition is not true. */

import type { Work } from '@tessera/datum/budget';
import { EvalContext } from '@tessera/datum/context';
import type { FieldType } from '@tessera/datum/field-type';
import { payloadBytes } from '@tessera/datum/value-size';
import type * as tipb from '@tessera/proto/tipb';
import { isTrue } from '../data/truth.ts';
import type { Batch } from '../expression/batch.ts';
import { TruthColumn } from '../expression/compare-ints.ts';
import { buildExpression, type Expression } from '../expression/expression.ts';
import type { Executor } from './executor.ts';

export class Selection implements Executor {
  readonly schema: readonly FieldType[];
  readonly #source: Executor;
  /** The context of the request, which collects this executor's warnings. */
  readonly #outer: EvalContext;
  readonly #context: EvalContext;
  readonly #conditions: readonly Expression[];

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
      const truths = yield* condition.evaluate(context, batch);
      const kept = new Int32Array(before.length);
      let count = 0;
      if (truths instanceof TruthColumn) {
        const { values } = truths;
        for (let i = 0; i < before.length; i++) if (values[i] === 1) kept[count++] = before[i] as number;
      } else {
        for (let i = 0; i < before.length; i++) {
          const value = truths.get(i);
          if (value !== null && isTrue(value, context)) kept[count++] = before[i] as number;
          if (budget.spend(8 + payloadBytes(value))) yield;
        }
      }
      budget.scratchBytes = scratchBefore;
      batch.rows = kept.subarray(0, count);
    }
    this.#outer.collect(context);
    return batch;
  }
}
