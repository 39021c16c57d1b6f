/** Copies of structured arguments that the client reads after a method has returned. */
// biome-ignore-all lint/style/noRestrictedGlobals: a Date is an argument here, not the clock
import { copyBytes, isBytes, isDate, isPlain } from '@tessera/base';

/** Copies arrays, plain objects, bytes and dates recursively. Any other value is returned as it is. */
export function copyArgument(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(copyArgument);
  if (isBytes(value)) return copyBytes(value);
  if (isDate(value)) return new Date(value);
  if (!isPlain(value)) return value;
  const copy = { ...value };
  for (const name of Object.keys(copy)) {
    if (typeof copy[name] === 'object') copy[name] = copyArgument(copy[name]);
  }
  return copy;
}
