/** ABS, SIGN, CEIL, FLOOR, ROUND and TRUNCATE. */

import type { EvalContext } from '@tessera/datum/context';
import { type Decimal, DecimalResult } from '@tessera/datum/decimal';
import { decimalOfInt, intOfDecimal } from '@tessera/datum/decimal-conversion';
import { roundDecimal } from '@tessera/datum/decimal-rounding';
import { overflow } from '@tessera/datum/eval-error';
import {
  asUnsigned,
  I64_MAX,
  I64_MIN,
  type Int,
  intOf,
  lowBits,
  remainderOfInts,
  subtractInts,
} from '@tessera/datum/int';
import { exactly, settled } from '@tessera/datum/lossy';
import { powerOfTen, roundHalfAway, roundTiesToEven } from '@tessera/datum/real';
import {
  bound,
  define,
  type FunctionCall,
  type FunctionDefinition,
  type FunctionTable,
} from '../expression/function.ts';

const RESULT = new DecimalResult();
const UNITS = Array.from({ length: 21 }, (_, digits) => intOf(10n ** BigInt(digits)));

const ceil = (context: EvalContext, value: Decimal): Decimal =>
  settled(roundDecimal(value, 0, value.isNegative ? 'truncate' : 'up', RESULT), context);

const floor = (context: EvalContext, value: Decimal): Decimal =>
  settled(roundDecimal(value, 0, value.isNegative ? 'up' : 'truncate', RESULT), context);

function truncateReal(value: number, digits: number): number {
  const unit = powerOfTen(digits);
  const scaled = value * unit;
  if (scaled === 0 || value === 0) return 0;
  return Number.isFinite(scaled) ? Math.trunc(scaled) / unit : value;
}

/** Returns the number of digits to keep, interpreted as unsigned if its type is, and clamped to `[-most - 1, most]`. */
const digitsWanted = ({ args }: FunctionCall, digits: Int, most: number): number =>
  digits < 0 && args[1]?.isUnsigned === true ? most : Math.max(-most - 1, Math.min(Number(digits), most));

const truncateInt = (isUnsigned: boolean): FunctionDefinition =>
  bound(['Int', 'Int'], 'Int', (call) => (_, value, digits) => {
    const whole = isUnsigned ? asUnsigned(value) : value;
    const dropped = Math.max(0, -digitsWanted(call, digits, UNITS.length - 2));
    return subtractInts(whole, remainderOfInts(whole, UNITS[dropped] as Int));
  });

const sameInt = define(['Int'], 'Int', (_, value) => value);
const intAsDecimal = define(['Int'], 'Decimal', (_, value) => decimalOfInt(value, RESULT.value));

export const roundingFunctions: FunctionTable = {
  AbsInt: define(['Int'], 'Int', (_, value) => {
    if (value === I64_MIN) throw overflow('BIGINT', `abs(${value})`);
    return value < 0 ? -value : value;
  }),
  AbsUInt: sameInt,
  AbsReal: define(['Real'], 'Real', (_, value) => Math.abs(value)),
  AbsDecimal: define(['Decimal'], 'Decimal', (_, value) => {
    value.isNegative = false;
    return value;
  }),
  Sign: define(['Real'], 'Int', (_, value) => Math.sign(value)),

  CeilReal: define(['Real'], 'Real', (_, value) => Math.ceil(value)),
  CeilIntToInt: sameInt,
  CeilIntToDec: intAsDecimal,
  CeilDecToDec: define(['Decimal'], 'Decimal', ceil),
  CeilDecToInt: define(['Decimal'], 'Int', (context, value) => exactly(intOfDecimal(ceil(context, value)))),
  FloorReal: define(['Real'], 'Real', (_, value) => Math.floor(value)),
  FloorIntToInt: sameInt,
  FloorIntToDec: intAsDecimal,
  FloorDecToDec: define(['Decimal'], 'Decimal', floor),
  FloorDecToInt: define(['Decimal'], 'Int', (context, value) => exactly(intOfDecimal(floor(context, value)))),

  RoundReal: define(['Real'], 'Real', (_, value) => roundTiesToEven(value)),
  RoundInt: sameInt,
  RoundDec: define(['Decimal'], 'Decimal', (_, value) => exactly(roundDecimal(value, 0, 'half', RESULT))),
  RoundWithFracReal: define(['Real', 'Int'], 'Real', (_, value, digits) => {
    const unit = powerOfTen(lowBits(digits, 32));
    const scaled = value * unit;
    if (!Number.isFinite(scaled)) return value;
    return unit === 0 ? 0 : roundTiesToEven(scaled) / unit;
  }),
  RoundWithFracInt: define(['Int', 'Int'], 'Int', (_, value, digits) => {
    if (digits >= 0) return value;
    const unit = powerOfTen(lowBits(-digits, 32));
    const rounded = roundHalfAway(Number(value) / unit) * unit;
    if (Number.isNaN(rounded)) return 0;
    return rounded >= 2 ** 63 ? I64_MAX : Math.max(-(2 ** 63), Math.trunc(rounded));
  }),
  RoundWithFracDec: define(['Decimal', 'Int'], 'Decimal', (_, value, digits) => {
    return exactly(roundDecimal(value, lowBits(digits, 8), 'half', RESULT));
  }),

  TruncateInt: truncateInt(false),
  TruncateUint: truncateInt(true),
  TruncateReal: bound(['Real', 'Int'], 'Real', (call) => (_, value, digits) => {
    return truncateReal(value, digitsWanted(call, digits, 2 ** 31 - 1));
  }),
  TruncateDecimal: bound(['Decimal', 'Int'], 'Decimal', (call) => (_, value, digits) => {
    return exactly(roundDecimal(value, digitsWanted(call, digits, 127), 'truncate', RESULT));
  }),
};
