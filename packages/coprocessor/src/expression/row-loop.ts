/** Derives the loop over a batch from the definition of a function for one row. */
import { assert } from '@tessera/base';
import { type Budget, ITEM_UNITS, isWork, type Work } from '@tessera/datum/budget';
import type { EvalContext } from '@tessera/datum/context';
import type { EvalType } from '@tessera/datum/field-type';
import { checkLimit } from '@tessera/datum/limits';
import type { ScaledOperation } from '../columns/scaled-decimal.ts';
import { type NULL, rowBytes, SHORT_BYTES_MAX, type UNSET, Vector } from '../columns/vector.ts';
import { ownCopies } from '../own-copy.ts';
import { type Accessor, accessorOf } from './accessors.ts';
import type { FunctionDefinition } from './function.ts';

type Run = (...args: unknown[]) => unknown;

/**
 * Evaluates `rows[from, to)`, until a row is suspended or large values use up the slice. Returns the next index. Each
 * signature has its own copy, so this must not refer to anything outside itself.
 */
// HOT
function loop(call: RowLoop, context: EvalContext, out: Vector, rows: Int32Array, from: number, to: number): number {
  const { run, args, readers, writer, values, scaled, outcomes, arity, isOnRows, hasPayload } = call;
  const { budget } = context;
  const a = args[0] ?? out;
  const b = args[1] ?? a;
  const c = args[2] ?? a;
  const first = readers[0] ?? writer;
  const second = readers[1] ?? writer;
  const third = readers[2] ?? writer;
  const { states: aStates, mask: aMask } = a;
  const { states: bStates, mask: bMask } = b;
  const { states: cStates, mask: cMask } = c;
  const absent = (1 satisfies typeof NULL) | (4 satisfies typeof UNSET);
  for (let n = from; n < to; n++) {
    const row = rows[n] as number;
    const i = row & aMask;
    const j = row & bMask;
    const k = row & cMask;
    const states = (aStates[i] as number) | (bStates[j] as number) | (arity > 2 ? (cStates[k] as number) : 0);
    if (scaled !== undefined && states === 0 && scaled(out, row, a, i, b, j)) continue;
    const inputBytes = hasPayload ? call.beginRow(budget, row) : 0;
    let result: unknown;
    if (isOnRows) result = run(context, args, row);
    else if (arity < 0) {
      for (let v = 0; v < args.length; v++) {
        const arg = args[v] as Vector;
        values[v] = arg.isNull(row) ? null : (readers[v] as Accessor).read(arg, row & arg.mask);
      }
      result = run(context, values);
    } else if ((states & absent) !== 0 || arity === 0 || arity > 3) result = call.runAny(context, row);
    else if (outcomes !== 0) {
      // The outcome is unpredictable, so this avoids branches.
      const order = run(a, i, b, j) as number;
      out.setNumber(row, (outcomes >> (1 + +(order > 0) - +(order < 0))) & 1);
      if (hasPayload && budget.spend(inputBytes)) return n + 1;
      continue;
    } else if (arity === 1) result = run(context, first.read(a, i));
    else if (arity === 2) result = run(context, first.read(a, i), second.read(b, j));
    else result = run(context, first.read(a, i), second.read(b, j), third.read(c, k));
    if (!writer.write(out, row, result) && !call.writeAny(out, row, result)) return n;
    if (hasPayload && call.endRow(budget, out, row, inputBytes)) return n + 1;
  }
  return to;
}

const loopOf = ownCopies(loop);

/** The fixed work of the rows is charged in runs of this size. */
const RUN_UNITS = 4096;
/** The work of a call on numbers, and of each argument. */
const NUMBER_UNITS = 2;
const NUMBERS: ReadonlySet<EvalType> = new Set<EvalType>(['Int', 'Real']);
const SIZED: ReadonlySet<EvalType> = new Set<EvalType>(['Bytes', 'Json', 'VectorFloat32']);

/** The state of one call in a plan. Its fields and most methods are public only for {@link loop}. */
export class RowLoop {
  readonly run: Run;
  readonly readers: readonly Accessor[];
  readonly writer: Accessor;
  readonly scaled: ScaledOperation | undefined;
  readonly outcomes: number;
  /** The number of arguments, or -1 if they are passed as a list. */
  readonly arity: number;
  readonly isOnRows: boolean;
  /** Whether an argument or the result has a variable size. */
  readonly hasPayload: boolean;
  /** Whether a row costs no more than a few operations on numbers. */
  readonly isCheap: boolean;
  readonly values: unknown[] = [];
  args: readonly Vector[] = [];
  readonly #loop: typeof loop;
  readonly #takesNulls: boolean;
  readonly #rowUnits: number;
  readonly #isResultSized: boolean;
  /** The arguments whose size differs between rows, and the size of the other ones. */
  #sized: readonly Vector[] = [];
  #constantBytes = 0;
  /** The scratch memory of the budget before the current row. It begins as a double, like its source. */
  #scratchBytes = Number.NaN;
  /** The work of a row that has yielded. */
  #suspended: Work<unknown> | undefined;

  constructor(definition: FunctionDefinition, run: unknown, types: readonly EvalType[]) {
    const { form, returns, scaled, outcomes = 0 } = definition;
    this.run = run as Run;
    this.isOnRows = form === 'rows';
    const isInPlace = form === 'rows' || form === 'order';
    this.readers = isInPlace ? [] : types.map(accessorOf);
    this.writer = accessorOf(returns);
    this.scaled = scaled;
    this.outcomes = outcomes;
    this.arity = form === 'list' ? -1 : types.length;
    this.#isResultSized = SIZED.has(returns);
    this.hasPayload = this.#isResultSized || types.some((type) => SIZED.has(type));
    const isPlain = isInPlace || scaled !== undefined || [returns, ...types].every((type) => NUMBERS.has(type));
    this.isCheap = isPlain && !this.hasPayload;
    this.#rowUnits = NUMBER_UNITS * types.length + (this.isCheap ? 1 : ITEM_UNITS);
    this.#takesNulls = form === 'nullable';
    this.#loop = loopOf(definition);
  }

  /** Sets `out` for `rows` from index `from` on. The results are charged as scratch memory. */
  *evaluate(context: EvalContext, args: readonly Vector[], out: Vector, rows: Int32Array, from: number): Work<void> {
    const { budget } = context;
    this.args = args;
    if (this.hasPayload) {
      this.#sized = args.filter(({ mask, kind }) => mask !== 0 && SIZED.has(kind));
      this.#constantBytes = args.reduce((bytes, arg) => bytes + (arg.mask === 0 ? arg.payloadBytes(0) : 0), 0);
    }
    for (let n = from; n < rows.length;) {
      const start = n;
      n = this.#loop(this, context, out, rows, n, Math.min(rows.length, n + Math.ceil(RUN_UNITS / this.#rowUnits)));
      const work = this.#suspended;
      this.#suspended = undefined;
      if (work !== undefined) {
        const row = rows[n++] as number;
        yield;
        const result = yield* work;
        assert(this.writer.write(out, row, result) || this.writeAny(out, row, result), 'work ends with a value');
        if (this.hasPayload) this.endRow(budget, out, row, rowBytes(args, row));
      }
      // The loop has counted the memory of its results without reserving it.
      budget.allocate(0);
      if (budget.spend(this.#rowUnits * (n - start))) yield;
    }
  }

  /** Returns the size of the arguments. */
  beginRow(budget: Budget, row: number): number {
    const bytes = this.#constantBytes + rowBytes(this.#sized, row);
    if (bytes > SHORT_BYTES_MAX) checkLimit('argumentBytes', bytes);
    this.#scratchBytes = budget.scratchBytes;
    return bytes;
  }

  /** Replaces the scratch memory of a row with that of its result. Returns whether the slice is used up. */
  endRow(budget: Budget, out: Vector, row: number, inputBytes: number): boolean {
    const outputBytes = this.#isResultSized ? this.#keptBytes(out, row, inputBytes) : 0;
    budget.scratchBytes = this.#scratchBytes + outputBytes;
    return budget.spend(inputBytes + outputBytes);
  }

  /** A result may be a view of the arguments, which are no longer charged after the call. */
  #keptBytes(out: Vector, row: number, inputBytes: number): number {
    const outputBytes = out.payloadBytes(row);
    if (Math.max(inputBytes, outputBytes) <= SHORT_BYTES_MAX) return Math.max(inputBytes, outputBytes);
    checkLimit('valueBytes', outputBytes);
    if (outputBytes < inputBytes) out.detach(row, out.slab);
    return outputBytes;
  }

  /** Calls the function with any number of arguments, which may be NULL. */
  runAny(context: EvalContext, row: number): unknown {
    const { args, readers, values } = this;
    for (let v = 0; v < args.length && !this.#takesNulls; v++) if ((args[v] as Vector).isNull(row)) return null;
    for (let v = 0; v < args.length; v++) {
      const arg = args[v] as Vector;
      values[v] = arg.isNull(row) ? null : (readers[v] as Accessor).read(arg, row & arg.mask);
    }
    return this.run(context, ...values);
  }

  /** Stores a result that is not a plain value. Returns false if it is work that has yielded. */
  writeAny(out: Vector, row: number, result: unknown): boolean {
    if (result === null) return out.setNull(row);
    if (result instanceof Vector) return out.copy(row, result, row);
    assert(isWork(result), 'a function returns a value of its type');
    const { done, value } = result.next();
    if (done === true) return this.writer.write(out, row, value) || this.writeAny(out, row, value);
    this.#suspended = result;
    return false;
  }
}
