/** IN, INTERVAL, GREATEST and LEAST. */

import { ITEM_UNITS } from '../budget.ts';
import { compareValues } from '../data/compare-values.ts';
import { payloadBytes } from '../data/value-size.ts';
import { defineList, type FunctionCall, type FunctionDefinition, type FunctionTable } from '../expression/function.ts';
import { type EvalType, FieldType, TypeFlag } from '../field-type.ts';
import type { Value } from '../value.ts';
import { comparatorOf } from './comparator.ts';
import { forTypes } from './value-types.ts';

/** Null when it is not found and a null is in the list. */
function isIn(type: EvalType): FunctionDefinition {
  return defineList({ rest: [type], least: 1 }, 'Int', (call: FunctionCall) => {
    // Each item may have a sign of its own.
    const [first = call.returns] = call.args;
    const bySign = [0, TypeFlag.unsigned].map((flag) =>
      comparatorOf(type, { ...call, args: [first, new FieldType({ flag })] }),
    );
    const comparators = call.args.map(({ isUnsigned }) => bySign[isUnsigned ? 1 : 0]);
    return function* ({ budget }, values) {
      const searched = values[0] ?? null;
      if (searched === null) return null;
      const units = ITEM_UNITS + payloadBytes(searched);
      let absent: bigint | null = 0n;
      for (let i = 1; i < values.length; i++) {
        const item = values[i] as Value | null;
        if (item === null) absent = null;
        else if (comparators[i]?.(searched, item) === 0) return 1n;
        if (budget.spend(units + payloadBytes(item))) yield;
      }
      return absent;
    };
  });
}

/** How many of the sorted bounds are at or below the value; -1 for null. */
function interval(type: EvalType): FunctionDefinition {
  return defineList({ rest: [type], least: 2 }, 'Int', () => (_, [value, ...bounds]) => {
    if (value === null || value === undefined) return -1n;
    const order = (bound: Value | null): number => (bound === null ? -1 : compareValues(bound, value));
    let low = 0;
    let size = bounds.length;
    // The place that a binary search finds among equal bounds is a part of the answer.
    while (size > 1) {
      const half = size >>> 1;
      if (order(bounds[low + half] as Value | null) <= 0) low += half;
      size -= half;
    }
    const last = bounds.length === 0 ? 1 : order(bounds[low] as Value | null);
    return BigInt(low + (last <= 0 ? 1 : 0));
  });
}

/** `sign` 1: the largest, of equal ones the last; -1: the smallest, of equal ones the first. */
function extremum(type: EvalType, sign: 1 | -1): FunctionDefinition {
  return defineList(
    { rest: [type], least: 2 },
    type,
    () =>
      function* ({ budget }, values) {
        let found = values[0] ?? null;
        for (const value of values) {
          if (value === null || found === null) return null;
          const order = compareValues(value, found) * sign;
          if (order > 0 || (order === 0 && sign === 1)) found = value;
          if (budget.spend(ITEM_UNITS + payloadBytes(value))) yield;
        }
        return found as never;
      },
  );
}

export const choiceFunctions: FunctionTable = {
  ...forTypes((type, name) => ({ [`In${name}`]: isIn(type) })),
  ...forTypes(
    (type, name) => ({ [`Greatest${name}`]: extremum(type, 1), [`Least${name}`]: extremum(type, -1) }),
    ['Int', 'Real', 'Decimal', 'String', 'Time', 'Duration'],
  ),
  GreatestDate: extremum('DateTime', 1),
  LeastDate: extremum('DateTime', -1),
  IntervalInt: interval('Int'),
  IntervalReal: interval('Real'),
};
