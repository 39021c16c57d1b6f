/** Rounds other numeric types to 64-bit integers, and saturates on overflow. */
import type { EvalContext } from '@tessera/datum/context';
import { type Decimal, DecimalResult } from '@tessera/datum/decimal';
import { intOfDecimal, shownText } from '@tessera/datum/decimal-conversion';
import { roundDecimal } from '@tessera/datum/decimal-rounding';
import { constantOverflow, truncatedWrongValue } from '@tessera/datum/eval-error';
import { I64_MAX, I64_MIN, type Int, intOfWhole, U64_MAX } from '@tessera/datum/int';
import { settled } from '@tessera/datum/lossy';
import { plainTextOfReal, roundHalfAway, roundTiesToEven } from '@tessera/datum/real';

function overflowed(value: number, context: EvalContext): void {
  context.overflowed(constantOverflow(plainTextOfReal(value), 'LongLong'));
}

export function intOfReal(value: number, context: EvalContext): Int {
  const whole = roundTiesToEven(value);
  if (whole < -(2 ** 63)) {
    overflowed(whole, context);
    return I64_MIN;
  }
  if (whole < 2 ** 63) return intOfWhole(whole);
  if (whole !== 2 ** 63) overflowed(whole, context);
  return I64_MAX;
}

/** A negative number stays negative, so it is stored as its two's complement. */
export function unsignedOfReal(value: number, context: EvalContext): Int {
  const whole = roundHalfAway(value);
  if (whole < 0) {
    overflowed(whole, context);
    if (context.clipsToZero) return 0;
    return whole < -(2 ** 63) ? I64_MIN : intOfWhole(whole);
  }
  if (whole < 2 ** 64) return intOfWhole(whole);
  if (whole !== 2 ** 64) overflowed(whole, context);
  return U64_MAX;
}

const ROUNDED = new DecimalResult();

export function roundedInt(value: Decimal, isUnsigned: boolean, context: EvalContext): Int {
  const whole = settled(roundDecimal(value, 0, 'half', ROUNDED), context);
  return settled(intOfDecimal(whole, isUnsigned), context, roundedOverflow);
}

const roundedOverflow = (): ReturnType<typeof truncatedWrongValue> =>
  truncatedWrongValue('DECIMAL', shownText(ROUNDED.value));
