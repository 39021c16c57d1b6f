/** What an aggregate function is: columns of its result, an argument, and a state for each group. */
import type { EvalContext } from '../context.ts';
import type { Expression } from '../expression/expression.ts';
import type { Vector } from '../expression/vector.ts';
import type { FieldType } from '../field-type.ts';
import type { Value } from '../value.ts';

export interface AggregateState {
  /** The memory that the state holds in the budget for an input value that it keeps. */
  readonly heldBytes?: number;
  add(value: Value | null, context: EvalContext): void;
  /** The first `count` values at once, where that is quicker. */
  addMany?(values: Vector, count: number, context: EvalContext): void;
  /** One value for each column. */
  result(): (Value | null)[];
}

export interface Aggregate {
  readonly columns: readonly FieldType[];
  readonly argument: Expression;
  begin(): AggregateState;
}
