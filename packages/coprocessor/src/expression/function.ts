/**
 * Defines SQL functions by their argument types, their result type, and their implementation for one row.
 *
 *   AbsInt: define(['Int'], 'Int', (context, value) => ...)
 *
 * By default, a NULL argument makes the result NULL without calling the function. {@link bound} prepares anything that
 * depends on the types or the constant arguments of a call once for each request. {@link withKernel} adds a shortcut
 * for the values that fit into typed columns.
 */

import type { Budget, Work } from '@tessera/datum/budget';
import type { EvalContext } from '@tessera/datum/context';
import type { EvalType, FieldType } from '@tessera/datum/field-type';
import type { Value, ValueOf } from '@tessera/datum/value';
import type * as tipb from '@tessera/proto/tipb';
import type { Vector } from '../columns/vector.ts';

/** The information about a call that is available when the plan is built. */
export interface FunctionCall {
  readonly returns: FieldType;
  readonly args: readonly FieldType[];
  /** `Expr.val`, which holds additional parameters for some functions. */
  readonly metadata: Uint8Array;
  readonly budget: Budget;
  /** Returns the value of a constant argument, or undefined if the argument is not constant. */
  constant(index: number): Value | null | undefined;
}

/**
 * A function returns its value directly if that takes one fast pass over the arguments, and otherwise as resumable
 * work.
 */
export type Result<T> = T | null | Work<T | null>;

export type RowFunction = (context: EvalContext, ...values: never[]) => Result<Value>;

export interface FunctionDefinition {
  /** The types of the leading arguments. */
  readonly args: readonly EvalType[];
  /** The types of the remaining arguments, which repeat in this order. */
  readonly rest: readonly EvalType[];
  /** The type of a final argument that would start an incomplete repetition of `rest`. */
  readonly last?: EvalType | undefined;
  /** The minimum and maximum number of arguments. */
  readonly least: number;
  readonly most: number;
  readonly returns: EvalType;
  /** Whether the function is also called with NULL arguments. */
  readonly takesNulls: boolean;
  /** Whether arguments of any type are accepted, regardless of `args`. */
  readonly takesAll?: boolean;
  /** Whether the arguments are passed as one array. The array is reused for the next row. */
  readonly takesList: boolean;
  /** Whether {@link bind} has prepared a constant argument, which is then left out of the list for each row. */
  readonly prepares?: (call: FunctionCall, index: number) => boolean;
  /** Returns the implementation for a call. Throws {@link QueryError} if the call is invalid. */
  bind(call: FunctionCall): RowFunction;
  /** Returns the kernel for a call, if it has one. It is called before the first row, and must not fail. */
  readonly kernel?: KernelFactory;
}

/**
 * Computes `out[row]` from typed values, without allocating. `a[i]` and `b[j]` are the first two arguments. They are not
 * boxed, they are not long strings, and they are NULL only if the function takes NULLs.
 *
 * A kernel never fails or warns. It returns false for any row that might, or whose result does not fit, and the
 * function's implementation for one row then decides.
 */
export type Kernel = (
  out: Vector,
  row: number,
  a: Vector,
  i: number,
  b: Vector,
  j: number,
  args: readonly Vector[],
) => boolean;

/**
 * A kernel of two numbers that has its own loop, because a call for each row costs more than a cheap operation. It
 * starts at `rows[from]`, and returns the index of the first row that is not typed or that it declines.
 */
export interface LoopKernel {
  readonly loop: (out: Vector, a: Vector, b: Vector, rows: Int32Array, from: number) => number;
}

export type KernelFactory = (call: FunctionCall) => Kernel | LoopKernel | undefined | Work<Kernel | undefined>;

export function withKernel(definition: FunctionDefinition, kernel: KernelFactory): FunctionDefinition {
  return { ...definition, kernel };
}

/** Adds kernels to some functions of a table. */
export function withKernels(
  table: FunctionTable,
  kernels: { readonly [name in keyof FunctionTable]?: KernelFactory },
): FunctionTable {
  const entries = Object.entries(table).map(([name, definition]) => {
    const kernel = kernels[name as keyof FunctionTable];
    return [name, kernel === undefined ? definition : withKernel(definition, kernel)];
  });
  return Object.fromEntries(entries);
}

/** Function definitions by signature name. */
export type FunctionTable = { readonly [name in keyof typeof tipb.ScalarFuncSig]?: FunctionDefinition };

type Values<A extends readonly EvalType[]> = { readonly [I in keyof A]: ValueOf<A[I]> };
type Nullable<A extends readonly EvalType[]> = { readonly [I in keyof A]: ValueOf<A[I]> | null };
type Plain<A extends readonly EvalType[], R extends EvalType> = (
  context: EvalContext,
  ...values: Values<A>
) => Result<ValueOf<R>>;
type WithNulls<A extends readonly EvalType[], R extends EvalType> = (
  context: EvalContext,
  ...values: Nullable<A>
) => Result<ValueOf<R>>;

function fixed(args: readonly EvalType[], returns: EvalType, takesNulls: boolean, bind: unknown): FunctionDefinition {
  const count = args.length;
  return {
    args,
    rest: [],
    least: count,
    most: count,
    returns,
    takesNulls,
    takesList: false,
    bind: bind as FunctionDefinition['bind'],
  };
}

export function define<const A extends readonly EvalType[], R extends EvalType>(
  args: A,
  returns: R,
  run: Plain<A, R>,
): FunctionDefinition {
  return fixed(args, returns, false, () => run);
}

/** Defines a function that also receives NULL arguments. */
export function defineWithNulls<const A extends readonly EvalType[], R extends EvalType>(
  args: A,
  returns: R,
  run: WithNulls<A, R>,
): FunctionDefinition {
  return fixed(args, returns, true, () => run);
}

/** Defines a function whose implementation depends on the types or the constants of the call. */
export function bound<const A extends readonly EvalType[], R extends EvalType>(
  args: A,
  returns: R,
  bind: (call: FunctionCall) => Plain<A, R>,
): FunctionDefinition {
  return fixed(args, returns, false, bind);
}

export function boundWithNulls<const A extends readonly EvalType[], R extends EvalType>(
  args: A,
  returns: R,
  bind: (call: FunctionCall) => WithNulls<A, R>,
): FunctionDefinition {
  return fixed(args, returns, true, bind);
}

export interface ListShape {
  /** The types of the leading arguments. */
  readonly args?: readonly EvalType[];
  /** The types of the remaining arguments, which repeat in this order. */
  readonly rest: readonly EvalType[];
  /** The type of a final argument that would start an incomplete repetition of `rest`. */
  readonly last?: EvalType;
  readonly least?: number;
  readonly most?: number;
}

/** Defines a variadic function. It receives its arguments as a list, including NULLs. */
export function defineList<R extends EvalType>(
  { args = [], rest, last, least = args.length, most = Number.POSITIVE_INFINITY }: ListShape,
  returns: R,
  bind: (call: FunctionCall) => (context: EvalContext, values: readonly (Value | null)[]) => Result<ValueOf<R>>,
): FunctionDefinition {
  return {
    args,
    rest,
    last,
    least,
    most,
    returns,
    takesNulls: true,
    takesList: true,
    bind: bind as FunctionDefinition['bind'],
  };
}
