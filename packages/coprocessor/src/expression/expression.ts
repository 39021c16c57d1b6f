/**
 * Builds and evaluates expressions. An expression is checked once and then evaluated for whole batches: first every
 * argument for all rows, and then the function row by row. There is no short-circuit evaluation, so that warnings and
 * errors match TiKV's.
 */

import { assert } from '@tessera/base';
import { type Budget, ITEM_UNITS, type Work } from '@tessera/datum/budget';
import { newColumn } from '@tessera/datum/column';
import type { EvalContext } from '@tessera/datum/context';
import { QueryError } from '@tessera/datum/eval-error';
import { type EvalType, FieldType } from '@tessera/datum/field-type';
import { checkLimit } from '@tessera/datum/limits';
import type { Value } from '@tessera/datum/value';
import { detached, memoryBytes, payloadBytes } from '@tessera/datum/value-size';
import * as tipb from '@tessera/proto/tipb';
import { functionNamed, functionOf } from '../functions/index.ts';
import type { Batch } from './batch.ts';
import { readColumnOffset, readConstant } from './constant.ts';
import type { BatchFunction, FunctionDefinition, Result, RowFunction } from './function.ts';
import { ChosenRows, ConstantVector, EnumParts, type Vector } from './vector.ts';

export interface Expression {
  readonly type: FieldType;
  /** The value of a constant expression, and otherwise undefined. */
  readonly constant: Value | null | undefined;
  /** The column offset of a plain column reference, and otherwise undefined. */
  readonly columnOffset: number | undefined;
  /** The batch must not be empty. */
  evaluate(context: EvalContext, batch: Batch): Work<Vector>;
}

const NO_METADATA = new Uint8Array(0);

export class Constant implements Expression {
  readonly type: FieldType;
  readonly constant: Value | null;
  readonly columnOffset = undefined;
  readonly #vector: ConstantVector;

  constructor(type: FieldType, value: Value | null) {
    this.type = type;
    this.constant = value;
    this.#vector = new ConstantVector(value);
  }

  *evaluate({ budget }: EvalContext): Work<Vector> {
    if (budget.spend(ITEM_UNITS)) yield;
    return this.#vector;
  }
}

class ColumnRef implements Expression {
  readonly type: FieldType;
  readonly constant = undefined;
  readonly columnOffset: number;

  constructor(type: FieldType, offset: number) {
    this.type = type;
    this.columnOffset = offset;
  }

  *evaluate(context: EvalContext, batch: Batch): Work<Vector> {
    if (context.budget.spend(ITEM_UNITS)) yield;
    return new ChosenRows(yield* batch.column(this.columnOffset, context), batch.rows);
  }
}

class Call implements Expression {
  readonly type: FieldType;
  readonly constant = undefined;
  readonly columnOffset = undefined;
  /** The arguments that are evaluated for each batch, and the types in which the function takes them. */
  readonly #args: readonly { readonly arg: Expression; readonly wanted: EvalType }[];
  readonly #definition: FunctionDefinition;
  readonly #run: RowFunction;
  readonly #runAll: BatchFunction | undefined;

  constructor(
    type: FieldType,
    definition: FunctionDefinition,
    args: readonly Expression[],
    metadata: Uint8Array,
    budget: Budget,
  ) {
    this.type = type;
    this.#definition = definition;
    const call = {
      returns: type,
      metadata,
      budget,
      args: args.map((one) => one.type),
      constant: (index: number) => args[index]?.constant,
    };
    this.#args = args.flatMap((arg, i) =>
      definition.prepares?.(call, i) === true ? [] : [{ arg, wanted: wantedType(definition, i, args.length) }],
    );
    this.#run = definition.bind(call);
    this.#runAll = definition.bindAll?.(call);
  }

  /** On return, the scratch memory of the arguments is released and that of the result remains allocated. */
  *evaluate(context: EvalContext, batch: Batch): Work<Vector> {
    const { budget } = context;
    const scratchBefore = budget.scratchBytes;
    const vectors: Vector[] = [];
    for (const { arg, wanted } of this.#args)
      vectors.push(adapted(yield* arg.evaluate(context, batch), arg.type, wanted));
    const count = batch.rows.length;
    const scratchOfArguments = budget.scratchBytes;
    const result = this.#runAll?.(vectors, count) ?? (yield* this.#evaluateRows(context, vectors, count));
    budget.scratchBytes -= scratchOfArguments - scratchBefore;
    budget.allocate(count);
    if (budget.spend(count)) yield;
    return result;
  }

  // HOT
  *#evaluateRows(context: EvalContext, vectors: readonly Vector[], count: number): Work<Vector> {
    const { budget } = context;
    const { returns, takesNulls, takesList } = this.#definition;
    const out = newColumn(returns, count);
    // The function tables check the argument types of each definition. Here all functions are called the same way.
    const run = this.#run as unknown as (context: EvalContext, ...values: unknown[]) => Result<Value>;
    const values: (Value | null)[] = vectors.map(() => null);
    for (let row = 0; row < count; row++) {
      let inputBytes = 0;
      let hasNull = false;
      for (let i = 0; i < vectors.length; i++) {
        const value = (vectors[i] as Vector).get(row);
        values[i] = value;
        if (value === null) hasNull = true;
        else if (typeof value === 'object') inputBytes += payloadBytes(value);
      }
      const isLarge = inputBytes > LARGE_INPUT_BYTES;
      if (isLarge) checkLimit('argumentBytes', inputBytes);
      const scratchBefore = budget.scratchBytes;
      let result: Result<Value>;
      if (takesList) result = run(context, values);
      else if (hasNull && !takesNulls) result = null;
      else if (values.length <= 2) result = run(context, values[0], values[1]);
      else result = run(context, ...values);
      if (isWork(result)) result = yield* result;
      if (isLarge) result = detached(result);
      out.push(result);
      const outputBytes = memoryBytes(result);
      if (outputBytes > LARGE_INPUT_BYTES) checkLimit('valueBytes', payloadBytes(result));
      budget.scratchBytes = scratchBefore;
      budget.allocate(outputBytes);
      if (budget.spend(ITEM_UNITS + 4 * values.length + inputBytes + outputBytes)) yield;
    }
    return out;
  }
}

/** A result may be a view of an argument. If the arguments exceed this size, such a result is copied. */
const LARGE_INPUT_BYTES = 1024;

function isWork(result: Result<Value>): result is Work<Value | null> {
  return typeof result === 'object' && result !== null && 'next' in result;
}

export function wantedType({ args, rest, last }: FunctionDefinition, index: number, count: number): EvalType {
  const place = (index - args.length) % rest.length;
  const isLeftOver = last !== undefined && index === count - 1 && place === 0;
  const found = isLeftOver ? last : (args[index] ?? rest[place]);
  assert(found !== undefined, 'the number of arguments was checked');
  return found;
}

function adapted(vector: Vector, type: FieldType, wanted: EvalType): Vector {
  if (type.evalType !== 'Enum' || wanted === 'Enum') return vector;
  return new EnumParts(vector, wanted === 'Int' ? 'value' : 'name');
}

/** `schema` lists the columns that the expression may refer to. Throws {@link QueryError} if it is not supported. */
export function buildExpression(node: tipb.Expr, schema: readonly FieldType[], context: EvalContext): Expression {
  const type = FieldType.of(node.fieldType);
  if (node.tp === tipb.ExprType.ColumnRef) {
    const offset = readColumnOffset(node);
    const column = schema[offset];
    if (column === undefined) {
      throw new QueryError(`Invalid column offset (schema has ${schema.length} columns, access index ${offset})`);
    }
    // A column definition has no character set, so it is taken from the expression.
    return new ColumnRef(new FieldType({ ...column, charset: type.charset }), offset);
  }
  if (node.tp !== tipb.ExprType.ScalarFunc) return new Constant(type, readConstant(node, type, context));
  const { name, definition } = functionOf(node);
  checkCall(name, definition, node, type);
  const args = node.children.map((child) => buildExpression(child, schema, context));
  return new Call(type, definition, args, node.val ?? NO_METADATA, context.budget);
}

/** Builds a call that is not part of the request, such as an implicit cast. */
export function callFunction(name: string, type: FieldType, args: readonly Expression[], budget: Budget): Expression {
  return new Call(type, functionNamed(name), args, NO_METADATA, budget);
}

function checkCall(name: string, definition: FunctionDefinition, node: tipb.Expr, type: FieldType): void {
  const { least, most, returns } = definition;
  const count = node.children.length;
  const flaw = ((): string | undefined => {
    const mismatch = typeFlaw(returns, type.evalType);
    if (mismatch !== undefined) return mismatch;
    if (least === most && count !== least) return `Expect ${least} arguments, received ${count}`;
    if (count < least) return `Expect at least ${least} arguments, received ${count}`;
    if (count > most) return `Expect at most ${most} arguments, received ${count}`;
    for (const [i, child] of node.children.entries()) {
      const received = FieldType.of(child.fieldType).evalType;
      const wrong = definition.takesAll === true ? undefined : typeFlaw(wantedType(definition, i, count), received);
      if (wrong !== undefined) return wrong;
    }
    return undefined;
  })();
  if (flaw !== undefined) throw new QueryError(`Invalid ${name} (sig = ${name}) signature: Evaluate error: ${flaw}`);
}

function typeFlaw(wanted: EvalType, received: EvalType): string | undefined {
  if (wanted === received || (received === 'Enum' && (wanted === 'Int' || wanted === 'Bytes'))) return undefined;
  return `Expect \`${wanted}\`, received \`${received}\``;
}

/** Evaluates several expressions in order. */
export function* evaluateAll(expressions: readonly Expression[], context: EvalContext, batch: Batch): Work<Vector[]> {
  const vectors: Vector[] = [];
  for (const expression of expressions) vectors.push(yield* expression.evaluate(context, batch));
  return vectors;
}
