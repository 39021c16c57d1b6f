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

/** In a smaller batch, skipping operands saves less than it costs. */
const SKIPPING_ROWS_MIN = 16;

interface Condition {
  readonly expression: Expression;
  /** The operands of a chain of ANDs or of ORs, if none of them can warn or fail. Otherwise the list is empty. */
  readonly operands: readonly Condition[];
  /** The result of {@link columnsOf}, once it is known. */
  columns?: readonly number[];
}

function conditionOf(expression: Expression): Condition {
  const { decisive, isQuiet } = expression;
  const operands: Condition[] = [];
  const add = (one: Expression): void => {
    if (one.decisive === decisive) one.args?.forEach(add);
    else operands.push(conditionOf(one));
  };
  if (decisive !== undefined && isQuiet) add(expression);
  return { expression, operands };
}

/** Returns the offsets of the columns that a condition reads, in the order of their first use. */
function columnsOf({ expression }: Condition): number[] {
  const offsets = new Set<number>();
  const add = ({ columnOffset, args }: Expression): void => {
    if (columnOffset !== undefined) offsets.add(columnOffset);
    args?.forEach(add);
  };
  add(expression);
  return [...offsets];
}

/** Lists `rows` without its subset `dropped`. `into` may be the buffer of `rows`. */
// HOT
function without(rows: Int32Array, dropped: Int32Array, into: Int32Array): Int32Array {
  let count = 0;
  for (let i = 0, j = 0; i < rows.length; i++) {
    const row = rows[i] as number;
    if (j < dropped.length && dropped[j] === row) j++;
    else into[count++] = row;
  }
  return into.subarray(0, count);
}

export class Selection implements Executor {
  readonly schema: readonly FieldType[];
  readonly #source: Executor;
  /** The context of the request, which collects this executor's warnings. */
  readonly #outer: EvalContext;
  readonly #context: EvalContext;
  readonly #conditions: readonly Condition[];
  /** Lists of rows, two for each level of nested ORs. The first has the selected rows of the current batch. */
  readonly #lists: Int32Array[] = [];
  /** The number of rows that {@link #keepTrue} has kept. */
  #count = 0;

  constructor(conditions: readonly tipb.Expr[], source: Executor, context: EvalContext) {
    this.schema = source.schema;
    this.#source = source;
    this.#outer = context;
    this.#context = new EvalContext(context.config);
    this.#conditions = conditions.map((node) => conditionOf(buildExpression(node, source.schema, this.#context)));
  }

  *nextBatch(rows: number): Work<Batch> {
    const batch = yield* this.#source.nextBatch(rows);
    for (const condition of this.#conditions) {
      if (batch.rows.length === 0) break;
      if (condition.operands.length === 0 || batch.rows.length < SKIPPING_ROWS_MIN)
        yield* this.#test(condition, batch, 0);
      else {
        condition.columns ??= columnsOf(condition);
        yield* batch.reselecting(condition.columns, this.#context, this.#filter(condition, batch, 0));
      }
    }
    this.#outer.collect(this.#context);
    return batch;
  }

  #list(level: number, length: number): Int32Array {
    const list = this.#lists[level];
    return list !== undefined && list.length >= length ? list : (this.#lists[level] = new Int32Array(length));
  }

  /** Narrows the batch to the true rows, which it lists at `level`. Each operand sees only the undecided rows. */
  *#filter(condition: Condition, batch: Batch, level: number): Work<void> {
    const { expression, operands } = condition;
    if (operands.length === 0) return yield* this.#test(condition, batch, level);
    if (expression.decisive === false) {
      for (const operand of operands) if (batch.rows.length > 0) yield* this.#filter(operand, batch, level);
      return;
    }
    const all = batch.rows;
    let rest = all;
    for (let i = 0; i < operands.length && rest.length > 0; i++) {
      batch.rows = rest;
      yield* this.#filter(operands[i] as Condition, batch, level + 2);
      if (batch.rows.length > 0) rest = without(rest, batch.rows, this.#list(level + 1, all.length));
    }
    batch.rows = without(all, rest, this.#list(level, all.length));
  }

  /** Like {@link #filter}, but evaluates the whole condition for every row. */
  *#test({ expression }: Condition, batch: Batch, level: number): Work<void> {
    const before = batch.rows;
    const { budget } = this.#context;
    const scratchBefore = budget.scratchBytes;
    const resultsBefore = batch.results.length;
    const truths = yield* expression.evaluate(this.#context, batch);
    const kept = this.#list(level, before.length);
    this.#count = 0;
    for (let i = 0; i < before.length;) {
      i = this.#keepTrue(truths, before, i, kept);
      if (budget.spend(1 + (before.length >> 1))) yield;
    }
    budget.scratchBytes = scratchBefore;
    batch.releaseResults(resultsBefore);
    batch.rows = kept.subarray(0, this.#count);
  }

  /** Keeps the true rows from index `from` on, and returns the index at which the slice was used up. */
  // HOT
  #keepTrue(truths: Vector, rows: Int32Array, from: number, kept: Int32Array): number {
    const { states, numbers, mask, kind } = truths;
    const isNumber = kind === 'Int' || kind === 'Real' || kind === 'Decimal';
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
