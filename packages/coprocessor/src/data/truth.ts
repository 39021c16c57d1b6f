/** Determines whether a value is true in a condition, as in WHERE. */
import type { EvalContext } from '@tessera/datum/context';
import { Decimal } from '@tessera/datum/decimal';
import { Duration } from '@tessera/datum/duration';
import { EnumValue, SetValue } from '@tessera/datum/enum';
import { Json } from '@tessera/datum/json';
import { Span } from '@tessera/datum/span';
import type { Value } from '@tessera/datum/value';
import { realOfText } from './text-to-number.ts';

export function isTrue(value: Value, context: EvalContext): boolean {
  if (typeof value === 'bigint') return value !== 0n;
  if (typeof value === 'number') return value !== 0;
  if (value instanceof Uint8Array) return value.length > 0 && realOfText(new Span(value), context) !== 0;
  if (value instanceof Float32Array) return value.length > 0;
  if (value instanceof Decimal || value instanceof Duration || value instanceof Json) return !value.isZero;
  if (value instanceof EnumValue || value instanceof SetValue) return value.value !== 0n;
  return !value.isZero;
}
