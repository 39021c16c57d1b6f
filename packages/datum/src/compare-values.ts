/** Compares two values of one type. Strings are compared as bytes, and integers as signed. */

import { compareBytes } from '@tessera/base';
import { Decimal } from './decimal.ts';
import { Duration } from './duration.ts';
import { EnumValue } from './enum.ts';
import { Json } from './json.ts';
import { compareJson } from './json-order.ts';
import { Time } from './time.ts';
import type { Value } from './value.ts';

export function compareValues(a: Value, b: Value): number {
  if (typeof a === 'bigint' || typeof a === 'number') return plain(a, b as typeof a);
  if (a instanceof Uint8Array) return Math.sign(compareBytes(a, b as Uint8Array));
  if (a instanceof Duration) return plain(a.nanos, (b as Duration).nanos);
  if (a instanceof Time) return plain(a.coreBits >> 4n, (b as Time).coreBits >> 4n);
  if (a instanceof EnumValue) return plain(a.value, (b as EnumValue).value);
  if (a instanceof Decimal) return a.compare(b as Decimal);
  if (a instanceof Float32Array) return compareVectors(a, b as Float32Array);
  if (a instanceof Json) return compareJson(a, b as Json);
  return 0;
}

function plain<T extends bigint | number>(a: T, b: T): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

function compareVectors(a: Float32Array, b: Float32Array): number {
  for (let i = 0; i < Math.min(a.length, b.length); i++) {
    const order = plain(a[i] as number, b[i] as number);
    if (order !== 0) return order;
  }
  return a.length - b.length;
}
