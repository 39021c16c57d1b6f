/** Fits decimals, doubles and strings to the length of a type, as CAST does. */

import { type EvalContext, Flag } from '@tessera/datum/context';
import { Decimal, DIGITS_MAX } from '@tessera/datum/decimal';
import { largestDecimal } from '@tessera/datum/decimal-arithmetic';
import { roundDecimal } from '@tessera/datum/decimal-rounding';
import {
  constantOverflow,
  dataTooLong,
  dataTruncated,
  invalidData,
  mBiggerThanD,
  overflow,
} from '@tessera/datum/eval-error';
import { ColumnType, type FieldType } from '@tessera/datum/field-type';
import { settled } from '@tessera/datum/lossy';
import { plainTextOfReal, powerOfTen, roundHalfAway } from '@tessera/datum/real';
import { characterAt, widthOf } from '@tessera/datum/utf8';

/** The length or scale of a type that does not specify one. */
const UNSPECIFIED = -1;
/** In these character sets, the length of a string is counted in characters. */
const MULTI_BYTE_CHARSETS = new Set(['utf8', 'utf8mb4', 'gbk', 'gb18030']);

export function fitDecimal(value: Decimal, { length, decimal, isUnsigned }: FieldType, context: EvalContext): Decimal {
  let fitted = value;
  if (length !== UNSPECIFIED && decimal !== UNSPECIFIED) {
    if (length < decimal) throw mBiggerThanD();
    const error = (): ReturnType<typeof overflow> => overflow('Decimal', `(${length}, ${decimal})`);
    if (!value.isZero && value.intDigitsNeeded > length - decimal) {
      if (length > DIGITS_MAX || decimal < 0) throw invalidData(`DECIMAL(${length}, ${decimal}) is not a valid type`);
      context.overflowed(error());
      fitted = largestDecimal(length, decimal, value.isNegative);
    } else if (value.fracDigits !== decimal) {
      fitted = settled(roundDecimal(value, decimal, 'half'), context, error);
      if (!fitted.isZero && value.fracDigits > decimal && fitted.compare(value) !== 0) {
        if (context.has(Flag.inInsert | Flag.inUpdateOrDelete)) context.warn(dataTruncated());
        else context.truncated();
      }
    }
  }
  return isUnsigned && fitted.isNegative ? Decimal.zero : fitted;
}

export function fitReal(value: number, type: FieldType, context: EvalContext): number {
  const { length, decimal, isUnsigned } = type;
  let fitted = value;
  if (length !== UNSPECIFIED && decimal !== UNSPECIFIED) {
    const unit = powerOfTen(decimal);
    const most = powerOfTen(length - decimal) - 1 / unit;
    const scaled = value * unit;
    if (Number.isFinite(scaled)) fitted = roundHalfAway(scaled) / unit;
    if (Math.abs(fitted) > most) {
      context.overflowed(overflow(plainTextOfReal(value), 'DOUBLE'));
      fitted = fitted < 0 ? -most : most;
    }
  }
  if (!isUnsigned || fitted >= 0) return fitted;
  context.overflowed(constantOverflow(plainTextOfReal(fitted), type.typeName));
  return 0;
}

/** Truncates a string to the length of the type. A BINARY(n) value is padded with zero bytes. */
export function fitText(text: Uint8Array, type: FieldType, context: EvalContext): Uint8Array {
  const { length } = type;
  if (length < 0) return text;
  if (MULTI_BYTE_CHARSETS.has(type.charset)) {
    // A character has at least one byte.
    if (text.length > length) return cutCharacters(text, length, context);
  } else if (text.length > length) {
    context.truncated(tooLong(length, text.length));
    return text.subarray(0, length);
  }
  if (type.type !== ColumnType.String || !type.isBinaryString || text.length >= length) return text;
  context.budget.allocateValue(length);
  const filled = new Uint8Array(length);
  filled.set(text);
  return filled;
}

function tooLong(length: number, count: number): ReturnType<typeof dataTooLong> {
  return dataTooLong(`Data Too Long, field len ${length}, data len ${count}`);
}

function cutCharacters(text: Uint8Array, length: number, context: EvalContext): Uint8Array {
  let count = 0;
  let end = 0;
  // Each byte that is not valid UTF-8 counts as one character.
  for (let at = 0; at < text.length; count++) {
    at += widthOf(characterAt(text, at));
    if (count < length) end = at;
  }
  if (count <= length) return text;
  context.truncated(tooLong(length, count));
  return text.subarray(0, end);
}
