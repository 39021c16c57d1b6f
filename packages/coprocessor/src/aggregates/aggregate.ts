/** The interface of an aggregate function: its result columns, its argument, and one state for each group. */
import type { EvalContext } from '@tessera/datum/context';
import type { FieldType } from '@tessera/datum/field-type';
import type { Vector } from '../columns/vector.ts';
import type { Expression } from '../expression/expression.ts';

export interface AggregateState {
  /** The memory that the state holds in the budget for an input value that it keeps. */
  readonly heldBytes?: number;
  /** Adds the value with the masked index `at`, which may be NULL. */
  add(values: Vector, at: number, context: EvalContext): void;
  /** Writes one value to each result column. The first of them is `columns[offset]`. */
  write(columns: readonly Vector[], offset: number, row: number): void;
}

export interface Aggregate {
  readonly columns: readonly FieldType[];
  readonly argument: Expression;
  begin(): AggregateState;
}
