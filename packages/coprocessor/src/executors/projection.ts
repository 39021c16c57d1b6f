/** Computes new columns from the columns of the previous executor. */

import type { Work } from '@tessera/datum/budget';
import { type Column, type DatumColumn, newColumn } from '@tessera/datum/column';
import { EvalContext } from '@tessera/datum/context';
import type { FieldType } from '@tessera/datum/field-type';
import type * as tipb from '@tessera/proto/tipb';
import { Batch, firstRows } from '../expression/batch.ts';
import { buildExpression, type Expression } from '../expression/expression.ts';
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
    const count = batch.rows.length;
    if (this.#offsets !== undefined) {
      const columns = this.#offsets.map((offset) => batch.columns[offset] as Column | DatumColumn);
      return new Batch(this.schema, columns, batch.rows, batch.isLast, batch.isPage);
    }
    const columns: Column[] = [];
    if (count > 0) for (const expression of this.#expressions) columns.push(yield* this.#computed(expression, batch));
    this.#outer.collect(this.#context);
    return new Batch(this.schema, columns, firstRows(count), batch.isLast, batch.isPage);
  }

  *#computed(expression: Expression, batch: Batch): Work<Column> {
    const { budget } = this.#context;
    const vector = yield* expression.evaluate(this.#context, batch);
    const column = newColumn(expression.type.evalType, batch.rows.length);
    budget.allocate(8 * batch.rows.length);
    for (let i = 0; i < batch.rows.length; i++) {
      column.push(vector.get(i));
      if (budget.spend(8)) yield;
    }
    return column;
  }
}
