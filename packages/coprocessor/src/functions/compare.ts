/** The comparison operators <, <=, >, >=, =, != and the NULL-safe <=>, for every type. */

import type { Value } from '@tessera/datum/value';
import { compareInts, Order } from '../expression/compare-ints.ts';
import {
  type BatchFunction,
  bound,
  boundWithNulls,
  type FunctionCall,
  type FunctionTable,
} from '../expression/function.ts';
import type { Vector } from '../expression/vector.ts';
import { comparatorOf } from './comparator.ts';
import { VALUE_TYPES } from './value-types.ts';

const { less, equal, greater } = Order;

/** The outcomes for which each operator is true. */
const OPERATORS = {
  LT: less,
  LE: less | equal,
  GT: greater,
  GE: greater | equal,
  EQ: equal,
  NE: less | greater,
} as const;

const holds = (orders: number, order: number): boolean =>
  (orders & (order < 0 ? less : order > 0 ? greater : equal)) !== 0;

/** The batch comparison supports only signed integers. */
const allInts =
  (orders: number) =>
  ({ args }: FunctionCall): BatchFunction | undefined =>
    args.some(({ isUnsigned }) => isUnsigned)
      ? undefined
      : ([a, b], count) => compareInts(orders, a as Vector, b as Vector, count);

export const compareFunctions: FunctionTable = Object.fromEntries(
  Object.entries(VALUE_TYPES).flatMap(([name, type]) => [
    ...Object.entries(OPERATORS).map(([operator, orders]) => [
      `${operator}${name}`,
      {
        ...bound([type, type], 'Int', (call: FunctionCall) => {
          const compare = comparatorOf(type, call);
          return (_, a: Value, b: Value) => (holds(orders, compare(a, b)) ? 1n : 0n);
        }),
        ...(type === 'Int' ? { bindAll: allInts(orders) } : {}),
      },
    ]),
    [
      `NullEQ${name}`,
      boundWithNulls([type, type], 'Int', (call: FunctionCall) => {
        const compare = comparatorOf(type, call);
        return (_, a: Value | null, b: Value | null) => {
          const areSame = a === null || b === null ? a === b : compare(a, b) === 0;
          return areSame ? 1n : 0n;
        };
      }),
    ],
  ]),
);
