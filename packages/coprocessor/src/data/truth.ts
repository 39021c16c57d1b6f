/** Determines whether a value is true in a condition, as in WHERE. */
import type { EvalContext } from '../context.ts';
import type { Value } from '../value.ts';
import { Decimal } from './decimal.ts';
import { Duration } from './duration.ts';
import { EnumValue, SetValue } from './enum.ts';
import { Json } from './json.ts';
import { realOfText } from './text-to-number.ts';

export function isTrue(value: Value, context: EvalContext): boolean {
  if (typeof value === 'bigint') return value !== 0n;
  if (typeof value === 'number') return value !== 0;
  if (value instanceof Uint8Array) return value.length > 0 && realOfText(value, context) !== 0;
  if (value instanceof Float32Array) return value.length > 0;
  if (value instanceof Decimal || value instanceof Duration || value instanceof Json) return !value.isZero;
  if (value instanceof EnumValue || value instanceof SetValue) return value.value !== 0n;
  return !value.isZero;
}
