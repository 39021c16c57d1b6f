/** Computes new columns from the columns of the previous executor. */

import type { Work } from '@tessera/datum/budget';
import { EvalContext } from '@tessera/datum/context';
import type { FieldType } from '@tessera/datum/field-type';
import type * as tipb from '@tessera/proto/tipb';
import type { Batch, Column } from '../expression/batch.ts';
import { buildExpression, type Expression, evaluateAll } from '../expression/expression.ts';
import type { Executor } from './executor.ts';

export class Projection implements Executor {
  readonly schema: readonly FieldType[];
  readonly #source: Executor;
  /** The context of the request, which collects this executor's warnings. */
  readonly #outer: EvalContext;
  readonly #context: EvalContext;
  readonly #expressions: readonly Expression[];
  /** Set if all expressions refer to distinct columns. Those columns are then passed through without decoding. */
  readonly #offsets: readonly number[] | undefined;

  constructor(expressions: readonly tipb.Expr[], source: Executor, context: EvalContext) {
    this.#source = source;
    this.#outer = context;
    this.#context = new EvalContext(context.config);
    this.#expressions = expressions.map((one) => buildExpression(one, source.schema, this.#context));
    this.schema = this.#expressions.map(({ type }) => type);
    const offsets = this.#expressions.flatMap(({ columnOffset }) => (columnOffset === undefined ? [] : [columnOffset]));
    this.#offsets = new Set(offsets).size === expressions.length ? offsets : undefined;
  }

  *nextBatch(rows: number): Work<Batch> {
    const batch = yield* this.#source.nextBatch(rows);
    if (this.#offsets !== undefined) batch.columns = this.#offsets.map((offset) => batch.columns[offset] as Column);
    else {
      batch.columns = batch.rows.length > 0 ? yield* evaluateAll(this.#expressions, this.#context, batch) : [];
      this.#outer.collect(this.#context);
    }
    batch.schema = this.schema;
    return batch;
  }
}
