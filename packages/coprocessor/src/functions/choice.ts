/** INTERVAL, GREATEST and LEAST. */

import { type EvalType, FieldType } from '@tessera/datum/field-type';
import type { Int } from '@tessera/datum/int';
import { valueOrderOf } from '../columns/row-order.ts';
import type { Vector } from '../columns/vector.ts';
import { defineList, defineOnRows, type FunctionDefinition, type FunctionTable } from '../expression/function.ts';
import { forTypes } from './value-types.ts';

/** As in TiKV, these functions compare integers as signed and strings as bytes. */
const PLAIN = new FieldType({ collate: 63 });

const isAtMost = (bound: unknown, value: Int): boolean => bound === null || (bound as Int) <= value;

/** Returns the number of sorted bounds that are less than or equal to the value, or -1 for NULL. */
function interval(type: 'Int' | 'Real'): FunctionDefinition {
  return defineList({ rest: [type], least: 2 }, 'Int', () => (_, values) => {
    const value = values[0] as Int | null;
    if (value === null) return -1;
    let low = 1;
    // The exact steps of this binary search determine the result if bounds are equal or unsorted.
    for (let size = values.length - 1; size > 1; size -= size >>> 1)
      if (isAtMost(values[low + (size >>> 1)], value)) low += size >>> 1;
    return isAtMost(values[low], value) ? low : low - 1;
  });
}

/** If `sign` is 1, returns the last of the largest values. If it is -1, returns the first of the smallest. */
function extremum(type: EvalType, sign: 1 | -1): FunctionDefinition {
  const order = valueOrderOf(type, PLAIN);
  return defineOnRows({ rest: [type], least: 2 }, type, () => (_, args, row) => {
    let found = args[0] as Vector;
    for (let i = 1; i < args.length; i++) {
      const next = args[i] as Vector;
      if (found.isNull(row) || next.isNull(row)) return null;
      if (order(next, row & next.mask, found, row & found.mask) >= 0 === sign > 0) found = next;
    }
    return found;
  });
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
