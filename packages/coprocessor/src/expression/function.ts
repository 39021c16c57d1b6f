/**
 * How a function of SQL is defined: the types of its arguments and of its result, and what it does to the values of one row.
 *
 *   AbsInt: define(['Int'], 'Int', (context, value) => ...)
 *
 * Functions see no null unless they ask for it: a null argument makes the result null. What depends on the types of a call, or on
 * constant arguments, is worked out once a request by {@link bound}.
 */

import type * as tipb from '@tessera/proto/tipb';
import type { Budget, Work } from '../budget.ts';
import type { EvalContext } from '../context.ts';
import type { Column } from '../data/column.ts';
import type { EvalType, FieldType } from '../field-type.ts';
import type { Value, ValueOf } from '../value.ts';
import type { Vector } from './vector.ts';

/** What is known of a call before there are rows. */
export interface FunctionCall {
  readonly returns: FieldType;
  readonly args: readonly FieldType[];
  /** `Expr.val`: what some functions carry beside their arguments. */
  readonly metadata: Uint8Array;
  readonly budget: Budget;
  /** The value of an argument that is a constant; undefined: it is none. */
  constant(index: number): Value | null | undefined;
}

/** A function returns its value directly if that takes one fast pass over the arguments, and otherwise as resumable work. */
export type Result<T> = T | null | Work<T | null>;

export type RowFunction = (context: EvalContext, ...values: never[]) => Result<Value>;

export interface FunctionDefinition {
  /** Of the first arguments. */
  readonly args: readonly EvalType[];
  /** Of all further ones, as often as they come. */
  readonly rest: readonly EvalType[];
  /** Of the last one, when it begins a round of `rest` that has no end. */
  readonly last?: EvalType | undefined;
  /** Arguments at least, and at most. */
  readonly least: number;
  readonly most: number;
  readonly returns: EvalType;
  /** Gets nulls as they are. */
  readonly takesNulls: boolean;
  /** Takes arguments of any type, whatever `args` says. */
  readonly takesAll?: boolean;
  /** Gets its arguments as one array. */
  readonly takesList: boolean;
  /** Throws {@link QueryError} when the call can not be. */
  bind(call: FunctionCall): RowFunction;
  /** The same for all rows at once, where that is quicker. */
  readonly bindAll?: (call: FunctionCall) => BatchFunction | undefined;
}

/** The result for the first `count` rows; undefined: the arguments are not such as it can take. */
export type BatchFunction = (args: readonly Vector[], count: number) => Column | undefined;

/** By the name of the signature. */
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

/** The same for a function that sees nulls. */
export function defineWithNulls<const A extends readonly EvalType[], R extends EvalType>(
  args: A,
  returns: R,
  run: WithNulls<A, R>,
): FunctionDefinition {
  return fixed(args, returns, true, () => run);
}

/** For a function that looks at the types and constants of its call first. */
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
  /** Types of the first arguments. */
  readonly args?: readonly EvalType[];
  /** Types of the others, again and again. */
  readonly rest: readonly EvalType[];
  /** Type of one that is left over at the end. */
  readonly last?: EvalType;
  readonly least?: number;
  readonly most?: number;
}

/** For a function of any number of arguments, which it gets as a list, nulls too. */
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
