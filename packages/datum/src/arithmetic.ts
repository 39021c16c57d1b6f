/** The arithmetic that sums and variances use, for doubles and for decimals. */
import { must } from '@tessera/base';
import { Decimal } from './decimal.ts';
import { addDecimals, divideDecimals, multiplyDecimals, subtractDecimals } from './decimal-arithmetic.ts';
import { decimalOfInt } from './decimal-conversion.ts';
import { exactly } from './lossy.ts';
import type { Value } from './value.ts';

export interface Arithmetic<T extends Value> {
  readonly zero: T;
  readonly of: (count: number) => T;
  readonly add: (a: T, b: T) => T;
  readonly subtract: (a: T, b: T) => T;
  readonly multiply: (a: T, b: T) => T;
  readonly divide: (a: T, b: T) => T;
}

export const REALS: Arithmetic<number> = {
  zero: 0,
  of: (count) => count,
  add: (a, b) => a + b,
  subtract: (a, b) => a - b,
  multiply: (a, b) => a * b,
  divide: (a, b) => a / b,
};

/** The number of fractional digits that each division adds to a variance. */
const DIVISION_DIGITS = 4;

/** Each operation throws {@link EvaluationError} if it loses digits or overflows. */
export const DECIMALS: Arithmetic<Decimal> = {
  zero: Decimal.zero,
  of: (count) => decimalOfInt(count),
  add: (a, b) => exactly(addDecimals(a, b)),
  subtract: (a, b) => exactly(subtractDecimals(a, b)),
  multiply: (a, b) => exactly(multiplyDecimals(a, b)),
  divide: (a, b) => exactly(must(divideDecimals(a, b, DIVISION_DIGITS), 'the divisor is a nonzero count')),
};
