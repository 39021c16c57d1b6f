/** The order that ORDER BY and GROUP BY use. NULL sorts first, and the type determines signedness and collation. */

import { collationOf } from './collation.ts';
import { compareValues } from './compare-values.ts';
import type { FieldType } from './field-type.ts';
import type { Value } from './value.ts';

/** Returns a negative number if `a` sorts before `b`. */
export type Order = (a: Value | null, b: Value | null) => number;

export function orderOf(type: FieldType): Order {
  const compare = plainOrderOf(type);
  return (a, b) => {
    if (a === null || b === null) return a === b ? 0 : a === null ? -1 : 1;
    return compare(a, b);
  };
}

function plainOrderOf(type: FieldType): (a: Value, b: Value) => number {
  if (type.evalType === 'Bytes') {
    const collation = collationOf(type);
    const compare = (a: Uint8Array, b: Uint8Array): number => collation.compare(a, 0, a.length, b, 0, b.length);
    return (a, b) => compare(a as Uint8Array, b as Uint8Array);
  }
  if (type.evalType === 'Int' && type.isUnsigned) {
    return (a, b) => compareValues(BigInt.asUintN(64, a as bigint), BigInt.asUintN(64, b as bigint));
  }
  return compareValues;
}
