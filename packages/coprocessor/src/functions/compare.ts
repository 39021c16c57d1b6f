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
/** The bits of `extras` that affect the order of decimals, and that of the other types. */
const SCALE_BITS = 0xff;
const FINE_BITS = ~15;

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

// HOT: the most common orders have a loop without unpredictable branches. It decides most rows by their numbers alone.
function compareNumberRows(out: Vector, a: Vector, b: Vector, rows: Int32Array, from: number, orders: number): number {
  const { states: aStates, numbers: aNumbers, extras: aExtras, mask: aMask } = a;
  const { states: bStates, numbers: bNumbers, extras: bExtras, mask: bMask } = b;
  const { states, numbers, extras } = out;
  const isDecimal = a.kind === 'Decimal';
  const relevant = isDecimal ? SCALE_BITS : FINE_BITS;
  for (let n = from; n < rows.length; n++) {
    const row = rows[n] as number;
    const i = row & aMask;
    const j = row & bMask;
    if (((aStates[i] as number) | (bStates[j] as number)) !== TYPED) return n;
    let difference = (aNumbers[i] as number) - (bNumbers[j] as number);
    if ((((aExtras[i] as number) ^ (bExtras[j] as number)) & relevant) !== 0)
      difference = isDecimal ? compareScaled(a, i, b, j) : comparePairs(a, i, b, j);
    states[row] = TYPED;
    numbers[row] = (orders >> (1 + Number(difference > 0) - Number(difference < 0))) & 1;
    extras[row] = 0;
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
      if (order === comparePairs || order === compareScaled)
        return { loop: (out, a, b, rows, from) => compareNumberRows(out, a, b, rows, from, orders) };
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
