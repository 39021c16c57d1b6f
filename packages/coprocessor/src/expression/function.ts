/**
 * Defines SQL functions by their argument types, their result type, and their implementation for one row.
 *
 *   AbsReal: define(['Real'], 'Real', (context, value) => Math.abs(value))
 *
 * `row-loop.ts` derives the loop over a batch. By default, a NULL argument makes the result NULL without calling the
 * function. {@link bound} prepares anything that depends on the types or the constants of a call once for each request.
 *
 * Arguments are borrowed: the function may change and return them, but must not keep them. The result is stored before
 * the next call, so a function may return the same object for every row.
 */

import type { Budget, Work } from '@tessera/datum/budget';
import type { ByteSink } from '@tessera/datum/byte-sink';
import type { EvalContext } from '@tessera/datum/context';
import type { EvalType, FieldType } from '@tessera/datum/field-type';
import type { Int } from '@tessera/datum/int';
import type { Span } from '@tessera/datum/span';
import type { Value, ValueOf } from '@tessera/datum/value';
import type * as tipb from '@tessera/proto/tipb';
import type { RowOrder } from '../columns/row-order.ts';
import type { ScaledOperation } from '../columns/scaled-decimal.ts';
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

/** An integer argument has the signed value of its 64 bits. */
export type Argument<T extends EvalType = EvalType> = T extends 'Int' ? Int : T extends 'Bytes' ? Span : ValueOf<T>;

/** Only the lowest 64 bits of an integer are stored. A sink is copied, but the bytes of a span or an array are not. */
type Output<T extends EvalType> = T extends 'Int'
  ? Int | boolean
  : T extends 'Bytes'
    ? Span | ByteSink | Uint8Array | string
    : ValueOf<T>;

/**
 * A function returns its value directly if that takes a few fast passes over the arguments, and otherwise as resumable
 * work.
 */
export type Result<T extends EvalType> = Output<T> | null | Work<Output<T> | null>;

export interface Shape {
  /** The types of the leading arguments. */
  readonly args?: readonly EvalType[];
  /** The types of the remaining arguments, which repeat in this order. */
  readonly rest?: readonly EvalType[];
  /** The type of a final argument that would start an incomplete repetition of `rest`. */
  readonly last?: EvalType | undefined;
  /** The minimum and maximum number of arguments. */
  readonly least?: number;
  readonly most?: number;
}

export interface FunctionDefinition extends Required<Shape> {
  readonly returns: EvalType;
  /** How the implementation receives its arguments. The first two forms exclude NULLs. */
  readonly form: 'values' | 'order' | 'nullable' | 'list' | 'rows';
  /** The outcomes of an order for which the result is true. */
  readonly outcomes?: number;
  /** Whether arguments of any type are accepted, regardless of `args`. */
  readonly takesAll?: boolean;
  /** Whether the function never warns or fails for a row, so that a filter may skip it. */
  readonly isQuiet?: boolean;
  /** Whether equal arguments can have different results. A function without arguments always counts as such. */
  readonly isVolatile?: boolean;
  /** For AND and OR: the truth value of one operand that decides the result. */
  readonly decisive?: boolean;
  /** Whether {@link bind} has prepared a constant argument, which is then left out for each row. */
  readonly prepares?: (call: FunctionCall, index: number) => boolean;
  /** The same operation on two scaled decimals, which is tried first. */
  readonly scaled?: ScaledOperation;
  /** Returns the implementation for a call. Throws {@link QueryError} if the call is invalid. */
  readonly bind: (call: FunctionCall) => unknown;
}

/** Function definitions by signature name. */
export type FunctionTable = { readonly [name in keyof typeof tipb.ScalarFuncSig]?: FunctionDefinition };

type Run<A extends readonly EvalType[], R extends EvalType, Absent = never> = (
  context: EvalContext,
  ...values: { readonly [I in keyof A]: Argument<A[I]> | Absent }
) => Result<R>;

function definitionOf(
  { args = [], rest = [], last, least = args.length, most = rest.length > 0 ? Infinity : args.length }: Shape,
  returns: EvalType,
  form: FunctionDefinition['form'],
  bind: FunctionDefinition['bind'],
): FunctionDefinition {
  return { args, rest, last, least, most, returns, form, bind };
}

export function define<const A extends readonly EvalType[], R extends EvalType>(
  args: A,
  returns: R,
  run: Run<A, R>,
): FunctionDefinition {
  return definitionOf({ args }, returns, 'values', () => run);
}

/** Defines a function whose implementation depends on the types or the constants of the call. */
export function bound<const A extends readonly EvalType[], R extends EvalType>(
  args: A,
  returns: R,
  bind: (call: FunctionCall) => Run<A, R>,
): FunctionDefinition {
  return definitionOf({ args }, returns, 'values', bind);
}

/** Defines a function that also receives NULL arguments. */
export function defineWithNulls<const A extends readonly EvalType[], R extends EvalType>(
  args: A,
  returns: R,
  bind: (call: FunctionCall) => Run<A, R, null>,
): FunctionDefinition {
  return definitionOf({ args }, returns, 'nullable', bind);
}

export type Arguments = readonly (Argument | null)[];

/** Defines a variadic function. It receives its arguments as a list, including NULLs. */
export function defineList<R extends EvalType>(
  shape: Shape,
  returns: R,
  bind: (call: FunctionCall) => (context: EvalContext, values: Arguments) => Result<R>,
): FunctionDefinition {
  return definitionOf(shape, returns, 'list', bind);
}

/**
 * Defines a function that only compares, chooses or copies its arguments, and so needs no values. If it
 * returns one of the vectors, the result is that vector's row.
 */
export function defineOnRows<R extends EvalType>(
  shape: Shape,
  returns: R,
  bind: (call: FunctionCall) => (context: EvalContext, args: readonly Vector[], row: number) => Result<R> | Vector,
): FunctionDefinition {
  return definitionOf(shape, returns, 'rows', bind);
}

/** Marks a function that only compares or tests its arguments. Comparisons of JSON values and of vectors can fail. */
export function quiet(definition: FunctionDefinition): FunctionDefinition {
  const types = [...definition.args, ...definition.rest];
  return { ...definition, isQuiet: !types.includes('Json') && !types.includes('VectorFloat32') };
}

/** Marks a function that reads the clock or draws random numbers. */
export const volatile = (definition: FunctionDefinition): FunctionDefinition => ({ ...definition, isVolatile: true });

/** Defines a comparison by an order. The bits 1, 2 and 4 of `outcomes` are its results for less, equal and greater. */
export function defineComparison(
  type: EvalType,
  outcomes: number,
  bind: (call: FunctionCall) => RowOrder,
): FunctionDefinition {
  return quiet({ ...definitionOf({ args: [type, type] }, 'Int', 'order', bind), outcomes });
}
