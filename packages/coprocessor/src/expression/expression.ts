/**
 * Builds and evaluates expressions. An expression is checked once and then evaluated for whole batches: first every
 * argument for all rows, and then the function row by row. There is no short-circuit evaluation, so that warnings and
 * errors match TiKV's.
 */

import { assert } from '@tessera/base';
import { type Budget, ITEM_UNITS, type Work } from '@tessera/datum/budget';
import type { EvalContext } from '@tessera/datum/context';
import type { EnumValue } from '@tessera/datum/enum';
import { QueryError } from '@tessera/datum/eval-error';
import { type EvalType, FieldType } from '@tessera/datum/field-type';
import { checkLimit } from '@tessera/datum/limits';
import type { Value } from '@tessera/datum/value';
import { detached, memoryBytes, payloadBytes } from '@tessera/datum/value-size';
import * as tipb from '@tessera/proto/tipb';
import { CACHED_ROWS_MIN, ResultCache } from '../columns/result-cache.ts';
import { SHORT_BYTES_MAX } from '../columns/row-order.ts';
import { BOXED, NULL, ROW_BYTES, TYPED, Vector } from '../columns/vector.ts';
import { functionNamed, functionOf } from '../functions/index.ts';
import type { Batch } from './batch.ts';
import { readColumnOffset, readConstant } from './constant.ts';
import type { FunctionCall, FunctionDefinition, Kernel, LoopKernel, Result, RowFunction } from './function.ts';

export interface Expression {
  readonly type: FieldType;
  /** The value of a constant expression, and otherwise undefined. */
  readonly constant: Value | null | undefined;
  /** The column offset of a plain column reference, and otherwise undefined. */
  readonly columnOffset: number | undefined;
  /** The batch must not be empty. The result is valid until the batch releases it. */
  evaluate(context: EvalContext, batch: Batch): Work<Vector>;
}

const NO_METADATA = new Uint8Array(0);
const NO_RESULTS = new Int32Array(0);

export class Constant implements Expression {
  readonly type: FieldType;
  readonly constant: Value | null;
  readonly columnOffset = undefined;
  readonly #value: Value | null;
  /** Most constants of a long IN list never need a vector. */
  #vector: Vector | undefined;

  constructor(type: FieldType, value: Value | null) {
    this.type = type;
    this.constant = this.#value = value;
  }

  *evaluate({ budget }: EvalContext): Work<Vector> {
    if (budget.spend(ITEM_UNITS)) yield;
    return (this.#vector ??= Vector.constant(this.type.evalType, this.#value));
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
    return yield* batch.column(this.columnOffset, context);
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
  /** The call, until its kernel has been prepared. */
  #unprepared: FunctionCall | undefined;
  #kernel: Kernel | LoopKernel | undefined;
  /** Whether the result is the same for all rows if the arguments are, and that result once it is known. */
  readonly #isFoldable: boolean;
  #folded: Vector | undefined;
  /** The results of a kernel that maps one string to an integer, and those that were found for the current batch. */
  #cache: ResultCache | undefined;
  #cached = NO_RESULTS;

  constructor(
    type: FieldType,
    name: string,
    definition: FunctionDefinition,
    args: readonly Expression[],
    metadata: Uint8Array,
    budget: Budget,
  ) {
    this.type = type;
    this.#definition = definition;
    // TiDB evaluates other functions of constants itself.
    this.#isFoldable = name.startsWith('Cast') && !Vector.boxesAll;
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
    // The declared type of a column reference may differ from the column's, which only the general path tolerates.
    const isTyped = this.#args.every(({ arg, wanted }) => typeFlaw(wanted, arg.type.evalType) === undefined);
    if (isTyped && type.evalType === definition.returns && !Vector.boxesAll) this.#unprepared = call;
  }

  /** On return, the arguments and their scratch memory are released, and the result remains allocated. */
  *evaluate(context: EvalContext, batch: Batch): Work<Vector> {
    const { budget } = context;
    if (this.#folded !== undefined) return this.#folded;
    const { rows, results } = batch;
    const { warningCount } = context;
    const scratchBefore = budget.scratchBytes;
    const resultsBefore = results.length;
    const vectors: Vector[] = [];
    for (const { arg, wanted } of this.#args) {
      const vector = yield* arg.evaluate(context, batch);
      vectors.push(vector.kind === 'Enum' && wanted !== 'Enum' ? enumsAs(wanted, vector, batch, budget) : vector);
    }
    if (this.#unprepared !== undefined) {
      const kernel = this.#definition.kernel?.(this.#unprepared);
      this.#kernel = typeof kernel === 'object' && 'next' in kernel ? yield* kernel : kernel;
      this.#unprepared = undefined;
    }
    let argumentBytes = budget.scratchBytes - scratchBefore;
    budget.allocate(ROW_BYTES * (1 + (rows[rows.length - 1] as number)));
    const out = batch.newVector(this.type.evalType);
    const kernel = vectors.length > 0 ? this.#kernel : undefined;
    const isConstant = this.#isFoldable && vectors[0]?.mask === 0;
    // The result of a kernel may be a view of an argument.
    if (kernel !== undefined && out.hasBytes) argumentBytes = 0;
    const cache = typeof kernel === 'function' ? this.#cacheFor(out, vectors, rows, budget) : undefined;
    const values: (Value | null)[] = vectors.map(() => null);
    for (let i = 0; i < rows.length; ) {
      if (kernel !== undefined) {
        i =
          typeof kernel === 'function'
            ? this.#runKernel(kernel, out, vectors, rows, i, budget, cache)
            : runLoop(kernel, out, vectors, rows, i, budget);
        if (i < 0) {
          i = ~i;
          yield;
          continue;
        }
        if (i === rows.length) break;
      }
      const row = rows[i++] as number;
      const scratchOfRow = budget.scratchBytes;
      const inputBytes = loadValues(values, vectors, row);
      let result = this.#runRow(context, values);
      if (isWork(result)) result = yield* result;
      if (inputBytes > LARGE_INPUT_BYTES) result = detached(result);
      out.set(row, result);
      const outputBytes = memoryBytes(result);
      if (outputBytes > LARGE_INPUT_BYTES) checkLimit('valueBytes', payloadBytes(result));
      budget.scratchBytes = scratchOfRow;
      budget.allocate(outputBytes);
      if (budget.spend(ITEM_UNITS + 4 * values.length + inputBytes + outputBytes)) yield;
      if (isConstant && context.warningCount === warningCount && outputBytes <= SHORT_BYTES_MAX) break;
    }
    budget.scratchBytes -= argumentBytes;
    batch.releaseResults(resultsBefore);
    results.push(out);
    const first = rows[0] as number;
    if (!isConstant || context.warningCount > warningCount || out.payloadBytes(first) > SHORT_BYTES_MAX) return out;
    budget.hold(out.keptBytes(first));
    return (this.#folded = Vector.constant(out.kind, out.owned(first)));
  }

  /** Returns the cache, loaded with a batch, if the result is an integer and only the first argument, a string, varies. */
  #cacheFor(out: Vector, args: readonly Vector[], rows: Int32Array, budget: Budget): ResultCache | undefined {
    const [first] = args;
    if (rows.length < CACHED_ROWS_MIN || out.kind !== 'Int' || first?.kind !== 'Bytes') return undefined;
    if (args.some(({ mask }, i) => i > 0 && mask !== 0)) return undefined;
    this.#cache ??= new ResultCache(1, budget);
    if (this.#cached.length < rows.length) this.#cached = new Int32Array(rows.length);
    return this.#cache.load([first], rows) ? this.#cache : undefined;
  }

  /**
   * Returns the index of the first row that needs the general path. If the slice is used up first, it returns the
   * complement of the next index.
   */
  // HOT
  #runKernel(
    kernel: Kernel,
    out: Vector,
    args: readonly Vector[],
    rows: Int32Array,
    from: number,
    budget: Budget,
    cache: ResultCache | undefined,
  ): number {
    const a = args[0] as Vector;
    const b = args.length > 1 ? (args[1] as Vector) : a;
    const { states: aStates, starts: aStarts, ends: aEnds, mask: aMask, hasBytes: aHasBytes } = a;
    const { states: bStates, starts: bStarts, ends: bEnds, mask: bMask, hasBytes: bHasBytes } = b;
    const { takesNulls } = this.#definition;
    const units = args.length + (aHasBytes || bHasBytes ? ITEM_UNITS : 2);
    const { states: outStates } = out;
    const cached = this.#cached;
    for (let n = from; n < rows.length; n++) {
      if (cache !== undefined) {
        for (const end = cache.fill(cached, n); n < end; n++) out.setNumber(rows[n] as number, cached[n] as number);
        if (n === rows.length) break;
      }
      const row = rows[n] as number;
      const i = row & aMask;
      const j = row & bMask;
      const states = (aStates[i] as number) | (bStates[j] as number);
      if (states >= BOXED) return n;
      if (states === NULL && !takesNulls) {
        out.setNull(row);
        continue;
      }
      let bytes = aHasBytes && aStates[i] === TYPED ? (aEnds[i] as number) - (aStarts[i] as number) : 0;
      if (bHasBytes && bStates[j] === TYPED) bytes = Math.max(bytes, (bEnds[j] as number) - (bStarts[j] as number));
      outStates[row] = TYPED;
      if (bytes > SHORT_BYTES_MAX || !kernel(out, row, a, i, b, j, args)) return n;
      if (cache !== undefined && outStates[row] === TYPED) cache.learn(n, out.numbers[row] as number);
      if (budget.spend(units + bytes)) return ~(n + 1);
    }
    return rows.length;
  }

  #runRow(context: EvalContext, values: readonly (Value | null)[]): Result<Value> {
    const { takesNulls, takesList } = this.#definition;
    // The function tables check the argument types of each definition. Here all functions are called the same way.
    const run = this.#run as unknown as (context: EvalContext, ...values: unknown[]) => Result<Value>;
    if (takesList) return run(context, values);
    if (!takesNulls && values.includes(null)) return null;
    return values.length <= 2 ? run(context, values[0], values[1]) : run(context, ...values);
  }
}

/** Returns the same as `Call.#runKernel`. */
function runLoop(
  { loop }: LoopKernel,
  out: Vector,
  args: readonly Vector[],
  rows: Int32Array,
  from: number,
  budget: Budget,
): number {
  const a = args[0] as Vector;
  const b = args[1] as Vector;
  let i = loop(out, a, b, rows, from);
  for (; i < rows.length; i = loop(out, a, b, rows, i + 1)) {
    const row = rows[i] as number;
    if (((a.states[row & a.mask] as number) | (b.states[row & b.mask] as number)) !== NULL) break;
    out.setNull(row);
  }
  return budget.spend(3 * (i - from)) && i > from ? ~i : i;
}

/** Boxes the arguments of one row and returns their size. */
function loadValues(values: (Value | null)[], vectors: readonly Vector[], row: number): number {
  let bytes = 0;
  for (let i = 0; i < vectors.length; i++) {
    const vector = vectors[i] as Vector;
    values[i] = vector.get(row);
    bytes += vector.payloadBytes(row);
  }
  if (bytes > LARGE_INPUT_BYTES) checkLimit('argumentBytes', bytes);
  return bytes;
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

/** Presents enums as numbers or as strings, whichever a function expects. */
function enumsAs(wanted: EvalType, enums: Vector, batch: Batch, budget: Budget): Vector {
  const out = batch.newVector(wanted === 'Int' ? 'Int' : 'Bytes');
  batch.results.push(out);
  budget.allocate(ROW_BYTES * batch.rows.length);
  budget.spend(4 * batch.rows.length);
  for (let i = 0; i < batch.rows.length; i++) {
    const row = batch.rows[i] as number;
    const found = enums.get(row) as EnumValue | null;
    out.set(row, found && (wanted === 'Int' ? BigInt.asIntN(64, found.value) : found.name));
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
