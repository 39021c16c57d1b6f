/** The interface of an aggregate function: its result columns, its argument, and one state for each group. */
import type { EvalContext } from '@tessera/datum/context';
import type { FieldType } from '@tessera/datum/field-type';
import type { Value } from '@tessera/datum/value';
import type { Expression } from '../expression/expression.ts';
import type { Vector } from '../expression/vector.ts';

export interface AggregateState {
  /** The memory that the state holds in the budget for an input value that it keeps. */
  readonly heldBytes?: number;
  add(value: Value | null, context: EvalContext): void;
  /** Adds the first `count` values at once. A state implements this if it is faster than `add`. */
  addMany?(values: Vector, count: number, context: EvalContext): void;
  /** Returns one value for each result column. */
  result(): (Value | null)[];
}

export interface Aggregate {
  readonly columns: readonly FieldType[];
  readonly argument: Expression;
  begin(): AggregateState;
}
