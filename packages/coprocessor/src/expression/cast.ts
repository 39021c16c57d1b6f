/** The implicit casts that aggregate functions apply to their arguments. */
import type { Budget } from '@tessera/datum/budget';
import type { FieldType } from '@tessera/datum/field-type';
import { castName } from '../functions/cast-name.ts';
import { callFunction, type Expression } from './expression.ts';

/** Wraps an expression in a cast. Throws {@link QueryError} if the cast is not supported. */
export function castTo(expression: Expression, type: FieldType, budget: Budget): Expression {
  return callFunction(castName(expression.type.evalType, type.evalType), type, [expression], budget);
}
