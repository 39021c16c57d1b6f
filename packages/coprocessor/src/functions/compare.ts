/** The comparison operators <, <=, >, >=, =, != and the NULL-safe <=>, for every type. */

import type { EvalType, FieldType } from '@tessera/datum/field-type';
import { type RowOrder, valueOrderOf } from '../columns/row-order.ts';
import type { Vector } from '../columns/vector.ts';
import {
  defineComparison,
  defineOnRows,
  type FunctionCall,
  type FunctionDefinition,
  type FunctionTable,
  quiet,
} from '../expression/function.ts';
import { VALUE_TYPES } from './value-types.ts';

const [LESS, EQUAL, GREATER] = [1, 2, 4];

/** The outcomes for which each operator is true. */
const OPERATORS = {
  LT: LESS,
  LE: LESS | EQUAL,
  GT: GREATER,
  GE: GREATER | EQUAL,
  EQ: EQUAL,
  NE: LESS | GREATER,
} as const;

/** The result type has the collation. */
const orderOf = (type: EvalType, { args: [first, second], returns }: FunctionCall): RowOrder =>
  valueOrderOf(type, type === 'Bytes' ? returns : (first as FieldType), second);

function nullSafeEquality(type: EvalType): FunctionDefinition {
  return defineOnRows({ args: [type, type] }, 'Int', (call) => {
    const order = orderOf(type, call);
    return (_, args, row) => {
      const a = args[0] as Vector;
      const b = args[1] as Vector;
      if (a.isNull(row) || b.isNull(row)) return a.isNull(row) === b.isNull(row);
      return order(a, row & a.mask, b, row & b.mask) === 0;
    };
  });
}

export const compareFunctions: FunctionTable = Object.fromEntries(
  Object.entries(VALUE_TYPES).flatMap(([name, type]) => [
    ...Object.entries(OPERATORS).map(([operator, outcomes]) => [
      `${operator}${name}`,
      defineComparison(type, outcomes, (call) => orderOf(type, call)),
    ]),
    [`NullEQ${name}`, quiet(nullSafeEquality(type))],
  ]),
);
