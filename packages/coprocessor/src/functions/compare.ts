/** The comparison operators <, <=, >, >=, =, != and the NULL-safe <=>, for every type. */

import type { EvalType, FieldType } from '@tessera/datum/field-type';
import type { Value } from '@tessera/datum/value';
import { comparePairs, type RowOrder, typedOrderOf } from '../columns/row-order.ts';
import { compareScaled } from '../columns/scaled-decimal.ts';
import { NULL, TYPED, type Vector } from '../columns/vector.ts';
import {
  bound,
  boundWithNulls,
  type FunctionCall,
  type FunctionDefinition,
  type FunctionTable,
  withKernel,
} from '../expression/function.ts';
import { comparatorOf } from './comparator.ts';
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

const holds = (orders: number, order: number): boolean =>
  (orders & (order < 0 ? LESS : order > 0 ? GREATER : EQUAL)) !== 0;

/** The result type has the collation. */
const typedOrder = (type: EvalType, { args, returns }: FunctionCall): RowOrder | undefined =>
  typedOrderOf(type, type === 'Bytes' ? returns : (args[0] as FieldType), args[1] as FieldType);

// HOT: the most common orders have loops of their own, so that V8 inlines them.
function comparePairRows(out: Vector, a: Vector, b: Vector, rows: Int32Array, from: number, orders: number): number {
  for (let n = from; n < rows.length; n++) {
    const row = rows[n] as number;
    const i = row & a.mask;
    const j = row & b.mask;
    if (((a.states[i] as number) | (b.states[j] as number)) !== TYPED) return n;
    out.setNumber(row, (orders >> (1 + Math.sign(comparePairs(a, i, b, j)))) & 1);
  }
  return rows.length;
}

function compareDecimalRows(out: Vector, a: Vector, b: Vector, rows: Int32Array, from: number, orders: number): number {
  for (let n = from; n < rows.length; n++) {
    const row = rows[n] as number;
    const i = row & a.mask;
    const j = row & b.mask;
    if (((a.states[i] as number) | (b.states[j] as number)) !== TYPED) return n;
    out.setNumber(row, (orders >> (1 + Math.sign(compareScaled(a, i, b, j)))) & 1);
  }
  return rows.length;
}

function comparison(type: EvalType, orders: number): FunctionDefinition {
  return withKernel(
    bound([type, type], 'Int', (call: FunctionCall) => {
      const compare = comparatorOf(type, call);
      return (_, a: Value, b: Value) => (holds(orders, compare(a, b)) ? 1n : 0n);
    }),
    (call) => {
      const order = typedOrder(type, call);

      if (order === comparePairs)
        return { loop: (out, a, b, rows, from) => comparePairRows(out, a, b, rows, from, orders) };
      if (order === compareScaled)
        return { loop: (out, a, b, rows, from) => compareDecimalRows(out, a, b, rows, from, orders) };
      return order && ((out, row, a, i, b, j) => out.setTruth(row, holds(orders, order(a, i, b, j))));
    },
  );
}

function nullSafeEquality(type: EvalType): FunctionDefinition {
  return withKernel(
    boundWithNulls([type, type], 'Int', (call: FunctionCall) => {
      const compare = comparatorOf(type, call);
      return (_, a: Value | null, b: Value | null) => {
        const areSame = a === null || b === null ? a === b : compare(a, b) === 0;
        return areSame ? 1n : 0n;
      };
    }),
    (call) => {
      const order = typedOrder(type, call);
      if (order === undefined) return undefined;
      return (out, row, a, i, b, j) =>
        out.setTruth(row, a.states[i] === b.states[j] && (a.states[i] === NULL || order(a, i, b, j) === 0));
    },
  );
}

export const compareFunctions: FunctionTable = Object.fromEntries(
  Object.entries(VALUE_TYPES).flatMap(([name, type]) => [
    ...Object.entries(OPERATORS).map(([operator, orders]) => [`${operator}${name}`, comparison(type, orders)]),
    [`NullEQ${name}`, nullSafeEquality(type)],
  ]),
);
