/** The memory that values occupy, for the request's budget. */
import { OBJECT_BYTES } from './budget.ts';
import { EnumValue } from './enum.ts';
import { Json } from './json.ts';
import type { Value } from './value.ts';

/** Returns the size of the variable-length part of a value. */
export function payloadBytes(value: Value | null): number {
  if (typeof value !== 'object' || value === null) return 0;
  if (value instanceof Uint8Array) return value.length;
  if (value instanceof Json) return value.length;
  if (value instanceof Float32Array) return value.byteLength;
  return value instanceof EnumValue ? value.name.length : 0;
}

/** Returns the approximate memory that a value occupies in a column. */
export function memoryBytes(value: Value | null): number {
  return typeof value !== 'object' || value === null ? 8 : OBJECT_BYTES + payloadBytes(value);
}
