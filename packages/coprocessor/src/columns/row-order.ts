/** Compares rows of vectors without boxing them. The order is that of `orderOf` in the `datum` package. */
import { compareSpans, f64leAt, i32leAt } from '@tessera/datum/byte-source';
import { type Collation, CollationKey, collationOf } from '@tessera/datum/collation';
import type { EvalType, FieldType } from '@tessera/datum/field-type';
import { type Json, JsonType, jsonTextStart } from '@tessera/datum/json';
import { compareJson } from '@tessera/datum/json-order';
import { orderOf } from '@tessera/datum/order';
import { compareScaled, EXACT_LIMIT } from './scaled-decimal.ts';
import { TYPED, type Vector } from './vector.ts';

/** Returns a negative number if `a[i]` sorts before `b[j]`. The indexes are already masked. */
export type RowOrder = (a: Vector, i: number, b: Vector, j: number) => number;

/** Longer strings take the general path, which compares their prefixes first and can yield in between. */
export const SHORT_BYTES_MAX = 4096;

// HOT
export const comparePairs: RowOrder = (a, i, b, j) => {
  const x = a.numbers[i] as number;
  const y = b.numbers[j] as number;
  return x < y ? -1 : x > y ? 1 : ((a.extras[i] as number) >> 4) - ((b.extras[j] as number) >> 4);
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

/** The collation key of one operand. The key of a constant is built only once. */
class OperandKey extends CollationKey {
  #constant: Vector | undefined;

  build(collation: Collation, vector: Vector, at: number): void {
    if (vector === this.#constant) return;
    const { sources, starts, ends } = vector;
    collation.buildKey(sources[at] as Uint8Array, starts[at] as number, ends[at] as number, this, false);
    this.#constant = vector.mask === 0 ? vector : undefined;
  }
}

function stringOrder(collation: Collation): RowOrder {
  const first = new OperandKey();
  const second = new OperandKey();
  return (a, i, b, j) => {
    first.build(collation, a, i);
    second.build(collation, b, j);
    return compareSpans(first.bytes, first.start, first.end, second.bytes, second.start, second.end);
  };
}

/** Returns a typed JSON number as a double, or NaN if it is another value or an integer beyond 2^53. */
export function jsonNumberAt({ extras, sources, starts }: Vector, at: number): number {
  const type = extras[at] as number;
  const bytes = sources[at] as Uint8Array;
  const start = starts[at] as number;
  if (type === JsonType.double) return f64leAt(bytes, start);
  if (type !== JsonType.int && type !== JsonType.uint) return Number.NaN;
  const high = i32leAt(bytes, start + 4);
  const value = (type === JsonType.int ? high : high >>> 0) * 2 ** 32 + (i32leAt(bytes, start) >>> 0);
  return Math.abs(value) < EXACT_LIMIT ? value : Number.NaN;
}

const compareJsonRows: RowOrder = (a, i, b, j) => {
  if (a.extras[i] === JsonType.string && b.extras[j] === JsonType.string) {
    const x = a.sources[i] as Uint8Array;
    const y = b.sources[j] as Uint8Array;
    const xStart = jsonTextStart(x, a.starts[i] as number);
    return compareSpans(
      x,
      xStart,
      a.ends[i] as number,
      y,
      jsonTextStart(y, b.starts[j] as number),
      b.ends[j] as number,
    );
  }
  const difference = jsonNumberAt(a, i) - jsonNumberAt(b, j);
  if (Number.isNaN(difference)) return compareJson(a.get(i) as Json, b.get(j) as Json);
  return Math.abs(difference) < Number.EPSILON ? 0 : difference < 0 ? -1 : 1;
};

/**
 * Returns the order of typed rows. Strings use the collation of `first`. It returns undefined for a type that is always
 * boxed.
 */
export function typedOrderOf(kind: EvalType, first: FieldType, second: FieldType): RowOrder | undefined {
  switch (kind) {
    case 'Int':
      return intOrder(first.isUnsigned, second.isUnsigned);
    case 'Decimal':
      return compareScaled;
    case 'Bytes':
      return stringOrder(collationOf(first));
    case 'Json':
      return compareJsonRows;
    case 'Set':
    case 'VectorFloat32':
      return undefined;
    default:
      return comparePairs;
  }
}

/** Returns the order of rows in any state. NULL sorts first. */
export function rowOrderOf(type: FieldType): RowOrder {
  const { evalType } = type;
  const typed = typedOrderOf(evalType, type, type);
  const general = orderOf(type);
  return (a, i, b, j) => {
    const areTyped = a.states[i] === TYPED && b.states[j] === TYPED && a.kind === evalType && b.kind === evalType;
    if (!areTyped || typed === undefined || (a.hasBytes && a.payloadBytes(i) + b.payloadBytes(j) > SHORT_BYTES_MAX))
      return general(a.get(i), b.get(j));
    return typed(a, i, b, j);
  };
}
