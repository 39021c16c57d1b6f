/** The conversions of `changeColumn` without a callback. Each is exact, or fails. */
import { types } from 'node:util';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { show } from '@tessera/client-core/option-check';

/** Matches `1.00` and `1.50`. The groups are the integer part and the fraction without those zeros. */
const TRAILING_FRACTION_ZEROS = /^(-?\d+)(?:\.0+|(\.\d*[1-9])0+)$/;
const LEADING_ZERO = /^-?0\d/;
const INTEGER = /^-?\d+$/;
const NUMERIC_TYPE = /^(decimal|bigint|int|real)/;
/** The column types whose values are JavaScript numbers. */
const DOUBLE_TYPE = /^(int|real)/;
const JSON_ESCAPE = /\\./g;
const JSON_STRING_WITHOUT_ESCAPES = /"[^"]*"/g;
const UNSIGNED_JSON_NUMBER = /\d[\d.e+-]*/gi;
const EXPONENT_OR_POINT = /e.*|\./gi;
const OUTER_ZEROS = /^0+|0+$/g;
/** This many significant digits identify every double. */
const DOUBLE_DIGITS_MAX = 17;

/** Converts a value of the column type `from` for the type `to`. The column then validates the result. */
export function cast(value: unknown, from: string, to: string): unknown {
  if (to.startsWith('json')) return from.startsWith('text') && typeof value === 'string' ? parseJson(value) : value;
  if (to.startsWith('text')) {
    if (types.isDate(value)) return value.toISOString();
    return ['number', 'bigint', 'boolean'].includes(typeof value) ? String(value) : value;
  }
  if (typeof value !== 'number' && typeof value !== 'bigint' && typeof value !== 'string') return value;
  const digits = String(value).replace(TRAILING_FRACTION_ZEROS, '$1$2');
  if (LEADING_ZERO.test(digits) && NUMERIC_TYPE.test(to)) {
    throw new InvalidArgumentError(
      `${to} would lose the leading zero of "${digits}"; pass a function that converts it`,
    );
  }
  if (to.startsWith('decimal')) return digits;
  if (to.startsWith('bigint')) return INTEGER.test(digits) ? BigInt(digits) : value;
  return DOUBLE_TYPE.test(to) && String(Number(digits)) === digits ? Number(digits) : value;
}

function parseJson(text: string): unknown {
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch {
    throw new InvalidArgumentError(
      `${show(text)} is not JSON; pass a function that converts it, such as (text) => text to keep it as a string`,
    );
  }
  const numbers = text.replace(JSON_ESCAPE, '').replace(JSON_STRING_WITHOUT_ESCAPES, '');
  for (const [number] of numbers.matchAll(UNSIGNED_JSON_NUMBER)) {
    // An encoder that prints 17 digits, as C does, writes a double exactly, but not in its shortest form.
    const digits = significantDigits(number);
    const printed = INTEGER.test(number)
      ? []
      : [Number(number).toPrecision(Math.min(Math.max(digits.length, 1), DOUBLE_DIGITS_MAX))];
    if ([String(Number(number)), ...printed].some((one) => significantDigits(one) === digits)) continue;
    throw new InvalidArgumentError(`json would round the number ${number}; pass a function that converts the text`);
  }
  return parsed;
}

function significantDigits(number: string): string {
  return number.replace(EXPONENT_OR_POINT, '').replace(OUTER_ZEROS, '');
}
