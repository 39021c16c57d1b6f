/** Compares two arguments according to the call's types, which determine signedness and collation. */
import { collationOf } from '@tessera/datum/collation';
import { compareValues } from '@tessera/datum/compare-values';
import type { EvalType } from '@tessera/datum/field-type';
import type { Value } from '@tessera/datum/value';
import type { FunctionCall } from '../expression/function.ts';

/** Returns a negative number if `a` is less than `b`. */
export type Comparator = (a: Value, b: Value) => number;

const plain: Comparator = (a, b) => (a < b ? -1 : a > b ? 1 : 0);

/** A negative signed number is less than any unsigned number. */
function compareInts({ args }: FunctionCall): Comparator {
  const [first, second] = args.map(({ isUnsigned }) => isUnsigned);
  const widen = (value: Value, isUnsigned: boolean | undefined): bigint =>
    isUnsigned === true ? BigInt.asUintN(64, value as bigint) : (value as bigint);
  if (first !== true && second !== true) return plain;
  return (a, b) => plain(widen(a, first), widen(b, second));
}

export function comparatorOf(type: EvalType, call: FunctionCall): Comparator {
  switch (type) {
    case 'Int':
      return compareInts(call);
    case 'Bytes': {
      const collation = collationOf(call.returns);
      return (a, b) => collation.compare(a as Uint8Array, b as Uint8Array);
    }
    default:
      return compareValues;
  }
}
