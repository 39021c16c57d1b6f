/**
 * Builds and evaluates expressions. An expression is checked once and then evaluated for whole batches: first every
 * argument for all rows, and then the function row by row. There is no short-circuit evaluation, so that warnings and
 * errors match TiKV's. A filter skips only those operands of AND and OR that cannot cause any.
 */

import { assert } from '@tessera/base';
import { type Budget, ITEM_UNITS, type Work } from '@tessera/datum/budget';
import { EvalContext } from '@tessera/datum/context';
import type { EnumValue } from '@tessera/datum/enum';
import { QueryError } from '@tessera/datum/eval-error';
import { ColumnType, type EvalType, FieldType } from '@tessera/datum/field-type';
import type { Value } from '@tessera/datum/value';
import * as tipb from '@tessera/proto/tipb';
import { RepeatedValues } from '../columns/repeated-values.ts';
import { ROW_BYTES, SHORT_BYTES_MAX, Vector } from '../columns/vector.ts';
import { functionNamed, functionOf } from '../functions/index.ts';
import type { Batch } from './batch.ts';
import { readColumnOffset, readConstant } from './constant.ts';
import type { FunctionDefinition } from './function.ts';
import { RowLoop } from './row-loop.ts';

export interface Expression {
  readonly type: FieldType;
  /** The value of a constant expression, and otherwise undefined. */
  readonly constant: Value | null | undefined;
  /** The column offset of a plain column reference, and otherwise undefined. */
  readonly columnOffset: number | undefined;
  /** Whether no function in the expression can warn or fail. */
  readonly isQuiet: boolean;
  /** For a call: the arguments that are evaluated for each batch, and {@link FunctionDefinition.decisive}. */
  readonly args?: readonly Expression[];
  readonly decisive?: boolean | undefined;
  /** The batch must not be empty. The result is valid until the batch releases it. */
  evaluate(context: EvalContext, batch: Batch): Work<Vector>;
}

const NO_METADATA = new Uint8Array(0);

export class Constant implements Expression {
  readonly type: FieldType;
  readonly constant: Value | null;
  readonly columnOffset = undefined;
  readonly isQuiet = true;
  /** Most constants of a long IN list never need a vector. */
  #vector: Vector | undefined;

  constructor(type: FieldType, value: Value | null) {
    this.type = type;
    this.constant = value;
  }

  *evaluate({ budget }: EvalContext): Work<Vector> {
    if (budget.spend(ITEM_UNITS)) yield;
    return (this.#vector ??= Vector.constant(this.type.evalType, this.constant));
  }
}

class ColumnRef implements Expression {
  readonly type: FieldType;
  readonly constant = undefined;
  readonly columnOffset: number;
  readonly isQuiet = true;

  constructor(type: FieldType, offset: number) {
    this.type = type;
    this.columnOffset = offset;
  }

  *evaluate(context: EvalContext, batch: Batch): Work<Vector> {
    if (context.budget.spend(ITEM_UNITS)) yield;
    return yield* batch.column(this.columnOffset, context);
  }
}

class Call implements Expression {
  readonly type: FieldType;
  readonly constant = undefined;
  readonly columnOffset = undefined;
  readonly isQuiet: boolean;
  readonly decisive: boolean | undefined;
  readonly args: readonly Expression[];
  /** The types in which the function takes the arguments. */
  readonly #types: readonly EvalType[];
  readonly #loop: RowLoop;
  /** The offset of a column whose value alone determines the result, if there is one. */
  readonly #soleColumn: number | undefined;
  /** Whether this call or one of its arguments costs more than finding a repeated value. */
  readonly #isCostly: boolean;
  /** Present in the outermost costly call over one column, unless its functions have warned. */
  #repeated: RepeatedValues | undefined;
  /** The context for distinct rows, whose warnings are discarded. */
  #trial: EvalContext | undefined;
  /** Whether the result is the same for all rows if the arguments are, and that result once it is known. */
  readonly #isFoldable: boolean;
  #folded: Vector | undefined;

  constructor(
    type: FieldType,
    name: string,
    definition: FunctionDefinition,
    args: readonly Expression[],
    metadata: Uint8Array,
    budget: Budget,
  ) {
    // A plan may declare an enum where the function returns a number or a string.
    const actual = definition.returns === 'Int' ? ColumnType.LongLong : ColumnType.VarString;
    this.type = type.evalType === 'Enum' ? new FieldType({ ...type, type: actual }) : type;
    // TiDB evaluates other functions of constants itself.
    this.#isFoldable = name.startsWith('Cast');
    const call = {
      returns: type,
      metadata,
      budget,
      args: args.map((one) => one.type),
      constant: (index: number) => args[index]?.constant,
    };
    const evaluated = [...args.keys()].filter((i) => definition.prepares?.(call, i) !== true);
    this.args = evaluated.map((i) => args[i] as Expression);
    this.#types = evaluated.map((i) =>
      definition.takesAll === true ? (args[i] as Expression).type.evalType : wantedType(definition, i, args.length),
    );
    this.isQuiet =
      definition.isQuiet === true && this.args.every((arg, i) => arg.isQuiet && arg.type.evalType === this.#types[i]);
    this.decisive = definition.decisive;
    this.#loop = new RowLoop(definition, definition.bind(call), this.#types);
    // A filter evaluates the operands of AND and OR separately.
    const isPure = definition.isVolatile !== true && definition.decisive === undefined;
    this.#soleColumn = isPure ? Call.#soleColumnOf(this.args) : undefined;
    this.#isCostly = !this.#loop.isCheap || this.args.some((arg) => #isCostly in arg && arg.#isCostly);
    if (this.#soleColumn === undefined || !this.#isCostly) return;
    this.#repeated = new RepeatedValues();
    for (const arg of this.args) if (#repeated in arg) arg.#repeated = undefined;
  }

  static #soleColumnOf(args: readonly Expression[]): number | undefined {
    let sole: number | undefined;
    for (const arg of args) {
      if (arg.constant !== undefined) continue;
      const offset = #soleColumn in arg ? arg.#soleColumn : arg.columnOffset;
      if (offset === undefined || offset !== (sole ??= offset)) return undefined;
    }
    return sole;
  }

  /** On return, the arguments and their scratch memory are released, and the result remains allocated. */
  evaluate(context: EvalContext, batch: Batch): Work<Vector> {
    const repeated = this.#repeated;
    if (repeated?.isPromising(batch.rows) === true) return this.#evaluateDistinct(repeated, context, batch);
    return this.#evaluateRows(context, batch);
  }

  /**
   * Evaluates the first row with each value of the column, and copies its result to the others. The first error is then that
   * of an evaluation of all rows. Each row would have its own warnings, so after a warning all rows are evaluated.
   */
  *#evaluateDistinct(repeated: RepeatedValues, context: EvalContext, batch: Batch): Work<Vector> {
    const { budget } = context;
    const { rows, results } = batch;
    const distinct = repeated.find(yield* batch.column(this.#soleColumn as number, context), rows, budget);
    if (distinct === undefined) return yield* this.#evaluateRows(context, batch);
    const scratchBefore = budget.scratchBytes;
    const trial = (this.#trial ??= new EvalContext(context.config));
    batch.rows = distinct;
    const out = yield* this.#evaluateRows(trial, batch);
    batch.rows = rows;
    if (trial.warningCount === 0) {
      out.spread(rows, repeated.origins);
      budget.spend(2 * rows.length);
      return out;
    }
    trial.takeWarnings();
    this.#repeated = undefined;
    budget.scratchBytes = scratchBefore;
    batch.releaseResults(results.length - 1);
    return yield* this.#evaluateRows(context, batch);
  }

  *#evaluateRows(context: EvalContext, batch: Batch): Work<Vector> {
    const { budget } = context;
    if (this.#folded !== undefined) return this.#folded;
    const { rows, results } = batch;
    const { warningCount } = context;
    const scratchBefore = budget.scratchBytes;
    const resultsBefore = results.length;
    const vectors: Vector[] = [];
    for (const arg of this.args) {
      const vector = yield* arg.evaluate(context, batch);
      const wanted = this.#types[vectors.length] as EvalType;
      vectors.push(vector.kind === wanted ? vector : converted(vector, wanted, batch, budget));
    }
    const argumentBytes = budget.scratchBytes - scratchBefore;
    budget.allocate(ROW_BYTES * (1 + (rows[rows.length - 1] as number)));
    const out = batch.newVector(this.type.evalType);
    const first = rows[0] as number;
    const isConstant = this.#isFoldable && vectors[0]?.mask === 0;
    if (isConstant) yield* this.#loop.evaluate(context, vectors, out, rows.subarray(0, 1), 0);
    if (isConstant && context.warningCount === warningCount && out.payloadBytes(first) <= SHORT_BYTES_MAX) {
      budget.hold(out.keptBytes(first));
      this.#folded = Vector.constant(out.kind, out.owned(first));
    } else yield* this.#loop.evaluate(context, vectors, out, rows, Number(isConstant));
    budget.scratchBytes -= argumentBytes;
    batch.releaseResults(resultsBefore);
    results.push(out);
    return this.#folded ?? out;
  }
}

export function wantedType({ args, rest, last }: FunctionDefinition, index: number, count: number): EvalType {
  const place = (index - args.length) % rest.length;
  const isLeftOver = last !== undefined && index === count - 1 && place === 0;
  const found = isLeftOver ? last : (args[index] ?? rest[place]);
  assert(found !== undefined, 'the number of arguments was checked');
  return found;
}

/** Presents enums as numbers or as strings. Any other value differs from the type that its column reference declares. */
function converted(vector: Vector, wanted: EvalType, batch: Batch, budget: Budget): Vector {
  const out = batch.newVector(wanted);
  const flaw = typeFlaw(wanted, vector.kind);
  batch.results.push(out);
  budget.allocate(ROW_BYTES * batch.rows.length);
  budget.spend(4 * batch.rows.length);
  for (let i = 0; i < batch.rows.length; i++) {
    const row = batch.rows[i] as number;
    const at = row & vector.mask;
    if (vector.isNull(at)) out.setNull(row);
    else if (flaw !== undefined)
      throw new QueryError(`a column does not have the type that the plan declares: ${flaw}`);
    else if (wanted === 'Int') out.setInt(row, vector.int(at));
    else {
      const { name } = vector.objects[at] as EnumValue;
      out.setBytes(row, name, 0, name.length);
    }
  }
  return out;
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
  return new Call(type, name, definition, args, node.val ?? NO_METADATA, context.budget);
}

/** Builds a call that is not part of the request, such as an implicit cast. */
export function callFunction(name: string, type: FieldType, args: readonly Expression[], budget: Budget): Expression {
  return new Call(type, name, functionNamed(name), args, NO_METADATA, budget);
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
