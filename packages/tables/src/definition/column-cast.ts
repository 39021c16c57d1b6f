/** The conversions of `changeColumn` without a callback. Each is exact, or fails. */
import { types } from 'node:util';
import { findRoundedNumber } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { show } from '@tessera/client-core/option-check';

/** Matches `1.00` and `1.50`. The groups are the integer part and the fraction without those zeros. */
const TRAILING_FRACTION_ZEROS = /^(-?\d+)(?:\.0+|(\.\d*[1-9])0+)$/;
const LEADING_ZERO = /^-?0\d/;
const INTEGER = /^-?\d+$/;
const NUMERIC_TYPE = /^(decimal|bigint|int|real)/;
/** The column types whose values are JavaScript numbers. */
const DOUBLE_TYPE = /^(int|real)/;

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
  const rounded = findRoundedNumber(text);
  if (rounded === undefined) return parsed;
  throw new InvalidArgumentError(`json would round the number ${rounded}; pass a function that converts the text`);
}
