/** Compares rows of vectors in place. The order is that of `orderOf` in the `datum` package. */
import { collationOf } from '@tessera/datum/collation';
import { compareValues } from '@tessera/datum/compare-values';
import { Decimal } from '@tessera/datum/decimal';
import type { EvalType, FieldType } from '@tessera/datum/field-type';
import { Json } from '@tessera/datum/json';
import { compareJson } from '@tessera/datum/json-order';
import type { Value } from '@tessera/datum/value';
import { compareScaled } from './scaled-decimal.ts';
import { TYPED, type Vector } from './vector.ts';
import { compareWide } from './wide-decimal.ts';

/** Returns a negative number if `a[i]` sorts before `b[j]`. The indexes are already masked. */
export type RowOrder = (a: Vector, i: number, b: Vector, j: number) => number;

// HOT
const comparePairs: RowOrder = (a, i, b, j) => {
  const x = a.numbers[i] as number;
  const y = b.numbers[j] as number;
  return x === y ? ((a.extras[i] as number) >> 4) - ((b.extras[j] as number) >> 4) : Number(x > y) - Number(x < y);
};

/** An unsigned integer that is stored as a negative one is larger than any signed integer. */
function intOrder(isFirstUnsigned: boolean, isSecondUnsigned: boolean): RowOrder {
  if (!isFirstUnsigned && !isSecondUnsigned) return comparePairs;
  return (a, i, b, j) => {
    const isFirstHigh = isFirstUnsigned && (a.numbers[i] as number) < 0;
    if (isFirstHigh === (isSecondUnsigned && (b.numbers[j] as number) < 0)) return comparePairs(a, i, b, j);
    return isFirstHigh ? 1 : -1;
  };
}

const [FIRST, SECOND] = [new Decimal(), new Decimal()];

const compareDecimals: RowOrder = (a, i, b, j) =>
  ((a.states[i] as number) | (b.states[j] as number)) === TYPED
    ? compareScaled(a, i, b, j)
    : (compareWide(a, i, b, j) ?? a.decimal(i, FIRST).compare(b.decimal(j, SECOND)));

/** Returns the order of rows that are not NULL. Strings use the collation of `first`. */
export function valueOrderOf(kind: EvalType, first: FieldType, second: FieldType = first): RowOrder {
  switch (kind) {
    case 'Int':
      return intOrder(first.isUnsigned, second.isUnsigned);
    case 'Enum':
      return intOrder(true, true);
    case 'Decimal':
      return compareDecimals;
    case 'Bytes': {
      const collation = collationOf(first);
      return (a, i, b, j) => {
        const x = a.sources[i] as Uint8Array;
        const y = b.sources[j] as Uint8Array;
        return collation.compare(
          x,
          a.starts[i] as number,
          a.ends[i] as number,
          y,
          b.starts[j] as number,
          b.ends[j] as number,
        );
      };
    }
    case 'Json': {
      const [x, y] = [new Json(), new Json()];
      return (a, i, b, j) => compareJson(a.json(i, x), b.json(j, y));
    }
    case 'VectorFloat32':
      return (a, i, b, j) => compareValues(a.objects[i] as Value, b.objects[j] as Value);
    default:
      return comparePairs;
  }
}

/** Returns the order of rows in any state. NULL sorts first. */
export function rowOrderOf(type: FieldType): RowOrder {
  const order = valueOrderOf(type.evalType, type);
  return (a, i, b, j) => (a.isNull(i) || b.isNull(j) ? Number(b.isNull(j)) - Number(a.isNull(i)) : order(a, i, b, j));
}
