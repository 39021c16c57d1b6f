/**
 * Type checks that also recognize the values of another realm, which `instanceof` does not. Under Jest, Tessera and the
 * application run in a sandbox, while the errors, dates and bytes that Node.js creates belong to the main realm.
 */
import { types } from 'node:util';

export const isBytes: (value: unknown) => value is Uint8Array = types.isUint8Array;
export const isDate: typeof types.isDate = types.isDate;

export function isError(value: unknown): value is Error {
  return value instanceof Error || types.isNativeError(value);
}

/** Whether `value` is an object literal, or has no prototype. */
export function isPlain(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null) return false;
  const prototype: object | null = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null || Object.getPrototypeOf(prototype) === null;
}
