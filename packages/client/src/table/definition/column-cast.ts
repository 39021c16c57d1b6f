/** The conversions of `changeColumn` without a callback. Each is exact, or fails. */
import { types } from 'node:util';
import { parseUserJson } from '@tessera/base';
import { InvalidArgumentError } from '../../common/errors.ts';
import { show } from '../../common/option-check.ts';

/** Converts a value of the column type `from` for the type `to`. The column then validates the result. */
export function cast(value: unknown, from: string, to: string): unknown {
  if (to.startsWith('json')) return from.startsWith('text') && typeof value === 'string' ? parseJson(value) : value;
  if (to.startsWith('text')) {
    if (types.isDate(value)) return value.toISOString();
    return ['number', 'bigint', 'boolean'].includes(typeof value) ? String(value) : value;
  }
  if (typeof value !== 'number' && typeof value !== 'bigint' && typeof value !== 'string') return value;
  const digits = String(value).replace(/^(-?\d+)(?:\.0+|(\.\d*[1-9])0+)$/, '$1$2');
  if (/^-?0\d/.test(digits) && /^(decimal|bigint|int|real)/.test(to)) {
    throw new InvalidArgumentError(
      `${to} would lose the leading zero of "${digits}"; pass a function that converts it`,
    );
  }
  if (to.startsWith('decimal')) return digits;
  if (to.startsWith('bigint')) return /^-?\d+$/.test(digits) ? BigInt(digits) : value;
  return /^(int|real)/.test(to) && String(Number(digits)) === digits ? Number(digits) : value;
}

function parseJson(text: string): unknown {
  let parsed: unknown;
  try {
    parsed = parseUserJson(text);
  } catch {
    throw new InvalidArgumentError(
      `${show(text)} is not JSON; pass a function that converts it, such as (text) => text to keep it as a string`,
    );
  }
  const numbers = text.replace(/\\./g, '').replace(/"[^"]*"/g, '');
  for (const [number] of numbers.matchAll(/\d[\d.e+-]*/gi)) {
    // An encoder that prints 17 digits, as C does, writes a double exactly, but not in its shortest form.
    const digits = significantDigits(number);
    const printed = /^\d+$/.test(number) ? [] : [Number(number).toPrecision(Math.min(Math.max(digits.length, 1), 17))];
    if ([String(Number(number)), ...printed].some((one) => significantDigits(one) === digits)) continue;
    throw new InvalidArgumentError(`json would round the number ${number}; pass a function that converts the text`);
  }
  return parsed;
}

function significantDigits(number: string): string {
  return number.replace(/e.*|\./gi, '').replace(/^0+|0+$/g, '');
}
