/** Rounds other numeric types to 64-bit integers, and saturates on overflow. */
import type { EvalContext } from '@tessera/datum/context';
import type { Decimal } from '@tessera/datum/decimal';
import { intOfDecimal, shownText, unsignedOfDecimal } from '@tessera/datum/decimal-conversion';
import { roundDecimal } from '@tessera/datum/decimal-rounding';
import { constantOverflow, truncatedWrongValue } from '@tessera/datum/eval-error';
import { settled } from '@tessera/datum/lossy';
import { plainTextOfReal, roundHalfAway, roundTiesToEven } from '@tessera/datum/real';

const I64_MIN = -(2n ** 63n);
const I64_MAX = 2n ** 63n - 1n;
const U64_MAX = 2n ** 64n - 1n;

function overflowed(value: number, context: EvalContext): void {
  context.overflowed(constantOverflow(plainTextOfReal(value), 'LongLong'));
}

export function intOfReal(value: number, context: EvalContext): bigint {
  const whole = roundTiesToEven(value);
  if (whole < -(2 ** 63)) {
    overflowed(whole, context);
    return I64_MIN;
  }
  if (whole < 2 ** 63) return BigInt(whole);
  if (whole !== 2 ** 63) overflowed(whole, context);
  return I64_MAX;
}

/** Returns a value from 0 to 2^64 - 1. A negative number becomes its two's complement. */
export function unsignedOfReal(value: number, context: EvalContext): bigint {
  const whole = roundHalfAway(value);
  if (whole < 0) {
    overflowed(whole, context);
    if (context.clipsToZero) return 0n;
    return BigInt.asUintN(64, whole < -(2 ** 63) ? I64_MIN : BigInt(whole));
  }
  if (whole < 2 ** 64) return BigInt(whole);
  if (whole !== 2 ** 64) overflowed(whole, context);
  return U64_MAX;
}

export function roundedInt(value: Decimal, context: EvalContext): bigint {
  const whole = settled(roundDecimal(value, 0, 'half'), context);
  return settled(intOfDecimal(whole), context, () => truncatedWrongValue('DECIMAL', shownText(whole)));
}

/** Returns a value from 0 to 2^64 - 1. */
export function roundedUnsigned(value: Decimal, context: EvalContext): bigint {
  const whole = settled(roundDecimal(value, 0, 'half'), context);
  return settled(unsignedOfDecimal(whole), context, () => truncatedWrongValue('DECIMAL', shownText(whole)));
}
