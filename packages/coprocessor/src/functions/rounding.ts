/** ABS, SIGN, CEIL, FLOOR, ROUND and TRUNCATE. */

import type { Decimal, DecimalResult } from '@tessera/datum/decimal';
import { decimalOfInt, intOfDecimal } from '@tessera/datum/decimal-conversion';
import { roundDecimal } from '@tessera/datum/decimal-rounding';
import { overflow } from '@tessera/datum/eval-error';
import { exactly, settled } from '@tessera/datum/lossy';
import { powerOfTen, roundHalfAway, roundTiesToEven } from '@tessera/datum/real';
import { bound, define, type FunctionTable } from '../expression/function.ts';

const I64_MIN = -(2n ** 63n);
const I64_MAX = 2n ** 63n - 1n;
const I32_MAX = 2n ** 31n - 1n;

function ceil(value: Decimal): DecimalResult {
  return roundDecimal(value, 0, value.isNegative ? 'truncate' : 'up');
}

function floor(value: Decimal): DecimalResult {
  return roundDecimal(value, 0, value.isNegative ? 'up' : 'truncate');
}

function clamped(value: bigint, min: bigint, max: bigint): number {
  return Number(value < min ? min : value > max ? max : value);
}

function truncateReal(value: number, digits: number): number {
  const unit = powerOfTen(digits);
  const scaled = value * unit;
  if (scaled === 0 || value === 0) return 0;
  return Number.isFinite(scaled) ? Math.trunc(scaled) / unit : value;
}

/** Returns the number of digits to keep, interpreted as unsigned if its type is. */
const digitsWanted = (isUnsigned: boolean | undefined, digits: bigint): bigint =>
  isUnsigned === true ? BigInt.asUintN(64, digits) : digits;

export const roundingFunctions: FunctionTable = {
  AbsInt: define(['Int'], 'Int', (_, value) => {
    if (value === I64_MIN) throw overflow('BIGINT', `abs(${value})`);
    return value < 0n ? -value : value;
  }),
  AbsUInt: define(['Int'], 'Int', (_, value) => value),
  AbsReal: define(['Real'], 'Real', (_, value) => Math.abs(value)),
  AbsDecimal: define(['Decimal'], 'Decimal', (_, value) => value.withSign(false)),
  Sign: define(['Real'], 'Int', (_, value) => BigInt(Math.sign(value))),

  CeilReal: define(['Real'], 'Real', (_, value) => Math.ceil(value)),
  CeilIntToInt: define(['Int'], 'Int', (_, value) => value),
  CeilIntToDec: define(['Int'], 'Decimal', (_, value) => decimalOfInt(value)),
  CeilDecToDec: define(['Decimal'], 'Decimal', (context, value) => settled(ceil(value), context)),
  CeilDecToInt: define(['Decimal'], 'Int', (context, value) => exactly(intOfDecimal(settled(ceil(value), context)))),
  FloorReal: define(['Real'], 'Real', (_, value) => Math.floor(value)),
  FloorIntToInt: define(['Int'], 'Int', (_, value) => value),
  FloorIntToDec: define(['Int'], 'Decimal', (_, value) => decimalOfInt(value)),
  FloorDecToDec: define(['Decimal'], 'Decimal', (context, value) => settled(floor(value), context)),
  FloorDecToInt: define(['Decimal'], 'Int', (context, value) => exactly(intOfDecimal(settled(floor(value), context)))),

  RoundReal: define(['Real'], 'Real', (_, value) => roundTiesToEven(value)),
  RoundInt: define(['Int'], 'Int', (_, value) => value),
  RoundDec: define(['Decimal'], 'Decimal', (_, value) => exactly(roundDecimal(value, 0, 'half'))),
  RoundWithFracReal: define(['Real', 'Int'], 'Real', (_, value, digits) => {
    const unit = powerOfTen(Number(BigInt.asIntN(32, digits)));
    const scaled = value * unit;
    if (!Number.isFinite(scaled)) return value;
    return unit === 0 ? 0 : roundTiesToEven(scaled) / unit;
  }),
  RoundWithFracInt: define(['Int', 'Int'], 'Int', (_, value, digits) => {
    if (digits >= 0n) return value;
    const unit = powerOfTen(Number(BigInt.asIntN(32, -digits)));
    const rounded = roundHalfAway(Number(value) / unit) * unit;
    if (Number.isNaN(rounded)) return 0n;
    if (rounded >= Number(I64_MAX)) return I64_MAX;
    return rounded <= Number(I64_MIN) ? I64_MIN : BigInt(rounded);
  }),
  RoundWithFracDec: define(['Decimal', 'Int'], 'Decimal', (_, value, digits) => {
    return exactly(roundDecimal(value, Number(BigInt.asIntN(8, digits)), 'half'));
  }),

  TruncateInt: bound(['Int', 'Int'], 'Int', ({ args }) => (_, value, digits) => {
    const wanted = digitsWanted(args[1]?.isUnsigned, digits);
    if (wanted >= 0n) return value;
    if (wanted <= -19n) return 0n;
    const unit = 10n ** -wanted;
    return (value / unit) * unit;
  }),
  TruncateUint: bound(['Int', 'Int'], 'Int', ({ args }) => (_, value, digits) => {
    const wanted = digitsWanted(args[1]?.isUnsigned, digits);
    if (wanted >= 0n) return value;
    if (wanted <= -20n) return 0n;
    const unit = 10n ** -wanted;
    return BigInt.asIntN(64, (BigInt.asUintN(64, value) / unit) * unit);
  }),
  TruncateReal: bound(['Real', 'Int'], 'Real', ({ args }) => (_, value, digits) => {
    return truncateReal(value, clamped(digitsWanted(args[1]?.isUnsigned, digits), -I32_MAX - 1n, I32_MAX));
  }),
  TruncateDecimal: bound(['Decimal', 'Int'], 'Decimal', ({ args }) => (_, value, digits) => {
    const wanted = clamped(digitsWanted(args[1]?.isUnsigned, digits), -128n, 127n);
    return exactly(roundDecimal(value, wanted, 'truncate'));
  }),
};
