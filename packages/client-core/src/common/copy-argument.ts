/** Copies of structured arguments that the client reads after a method has returned. */
// biome-ignore-all lint/style/noRestrictedGlobals: a Date is an argument here, not the clock
import { copyBytes, isBytes, isDate, isPlain } from '@tessera/base';
import { InvalidArgumentError } from './errors.ts';

/** Deeper than any valid argument, and far from overflowing the stack. A circular structure reaches it too. */
const DEPTH_MAX = 1000;

/** Copies arrays, plain objects, bytes and dates recursively. Any other value is returned as it is. */
export function copyArgument(value: unknown): unknown {
  return copyOf(value, 0);
}

function copyOf(value: unknown, depth: number): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (depth > DEPTH_MAX) throw new InvalidArgumentError(`an argument is circular or over ${DEPTH_MAX} levels deep`);
  if (Array.isArray(value)) return value.map((item) => copyOf(item, depth + 1));
  if (isBytes(value)) return copyBytes(value);
  if (isDate(value)) return new Date(value);
  if (!isPlain(value)) return value;
  const copy = { ...value };
  for (const name of Object.keys(copy)) {
    if (typeof copy[name] === 'object') copy[name] = copyOf(copy[name], depth + 1);
  }
  return copy;
}
