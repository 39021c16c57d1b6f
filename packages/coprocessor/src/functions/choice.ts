/** INTERVAL, GREATEST and LEAST. */

import { ITEM_UNITS } from '@tessera/datum/budget';
import { compareValues } from '@tessera/datum/compare-values';
import type { EvalType } from '@tessera/datum/field-type';
import type { Value } from '@tessera/datum/value';
import { payloadBytes } from '@tessera/datum/value-size';
import { defineList, type FunctionDefinition, type FunctionTable } from '../expression/function.ts';
import { forTypes } from './value-types.ts';

/** Returns the number of sorted bounds that are less than or equal to the value, or -1 for NULL. */
function interval(type: EvalType): FunctionDefinition {
  return defineList({ rest: [type], least: 2 }, 'Int', () => (_, [value, ...bounds]) => {
    if (value === null || value === undefined) return -1n;
    const order = (bound: Value | null): number => (bound === null ? -1 : compareValues(bound, value));
    let low = 0;
    let size = bounds.length;
    // The exact steps of this binary search determine the result if bounds are equal or unsorted.
    while (size > 1) {
      const half = size >>> 1;
      if (order(bounds[low + half] as Value | null) <= 0) low += half;
      size -= half;
    }
    const last = bounds.length === 0 ? 1 : order(bounds[low] as Value | null);
    return BigInt(low + (last <= 0 ? 1 : 0));
  });
}

/** If `sign` is 1, returns the last of the largest values. If it is -1, returns the first of the smallest. */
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
  ...forTypes(
    (type, name) => ({ [`Greatest${name}`]: extremum(type, 1), [`Least${name}`]: extremum(type, -1) }),
    ['Int', 'Real', 'Decimal', 'String', 'Time', 'Duration'],
  ),
  GreatestDate: extremum('DateTime', 1),
  LeastDate: extremum('DateTime', -1),
  IntervalInt: interval('Int'),
  IntervalReal: interval('Real'),
};
