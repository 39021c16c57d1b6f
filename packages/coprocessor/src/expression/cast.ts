/** Casts that aggregates put around their arguments. */
import type { Budget } from '../budget.ts';
import type { FieldType } from '../field-type.ts';
import { castName } from '../functions/cast-name.ts';
import { callFunction, type Expression } from './expression.ts';

/** The same value as another type. Throws {@link QueryError} when there is no such cast. */
export function castTo(expression: Expression, type: FieldType, budget: Budget): Expression {
  return callFunction(castName(expression.type.evalType, type.evalType), type, [expression], budget);
}
