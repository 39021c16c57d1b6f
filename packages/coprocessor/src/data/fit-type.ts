/** Fits decimals, doubles and strings to the length of a type, as CAST does. */

import type { ByteSink } from '@tessera/datum/byte-sink';
import { type EvalContext, Flag } from '@tessera/datum/context';
import { Decimal, DecimalResult, DIGITS_MAX } from '@tessera/datum/decimal';
import { largestDecimal } from '@tessera/datum/decimal-arithmetic';
import { roundDecimal } from '@tessera/datum/decimal-rounding';
import {
  constantOverflow,
  dataTooLong,
  dataTruncated,
  type EvaluationError,
  invalidData,
  mBiggerThanD,
  overflow,
} from '@tessera/datum/eval-error';
import { ColumnType, type FieldType } from '@tessera/datum/field-type';
import { plainTextOfReal, powerOfTen, roundHalfAway } from '@tessera/datum/real';
import type { Span } from '@tessera/datum/span';
import { characterAt, widthOf } from '@tessera/datum/utf8';

/** The length or scale of a type that does not specify one. */
const UNSPECIFIED = -1;
/** In these character sets, the length of a string is counted in characters. */
const MULTI_BYTE_CHARSETS = new Set(['utf8', 'utf8mb4', 'gbk', 'gb18030']);

const ROUNDED = new DecimalResult();

const doesNotFit = ({ length, decimal }: FieldType): EvaluationError => overflow('Decimal', `(${length}, ${decimal})`);

/** The result is valid until the next call. */
export function fitDecimal(value: Decimal, type: FieldType, context: EvalContext): Decimal {
  const { length, decimal } = type;
  let fitted = value;
  if (length !== UNSPECIFIED && decimal !== UNSPECIFIED) {
    if (length < decimal) throw mBiggerThanD();
    if (value.intDigitsNeeded > length - decimal) {
      if (length > DIGITS_MAX || decimal < 0) throw invalidData(`DECIMAL(${length}, ${decimal}) is not a valid type`);
      context.overflowed(doesNotFit(type));
      fitted = largestDecimal(length, decimal, value.isNegative);
    } else if (value.fracDigits !== decimal) {
      fitted = roundDecimal(value, decimal, 'half', ROUNDED).value;
      if (ROUNDED.loss === 'overflow') context.overflowed(doesNotFit(type));
      else if (ROUNDED.loss === 'truncated') context.truncated();
      if (value.fracDigits > decimal && !fitted.isZero && fitted.compare(value) !== 0) {
        if (context.has(Flag.inInsert | Flag.inUpdateOrDelete)) context.warn(dataTruncated());
        else context.truncated();
      }
    }
  }
  return type.isUnsigned && fitted.isNegative ? Decimal.zero : fitted;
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

/** Returns the size of a string after it is truncated to the length of the type, or padded to that of BINARY(n). */
function fittedSize(bytes: Uint8Array, start: number, end: number, type: FieldType, context: EvalContext): number {
  const { length } = type;
  if (length < 0) return end - start;
  if (end - start <= length) return type.type === ColumnType.String && type.isBinaryString ? length : end - start;
  let count = end - start;
  let size = length;
  if (MULTI_BYTE_CHARSETS.has(type.charset)) {
    count = size = 0;
    // Each byte that is not valid UTF-8 counts as one character.
    for (let at = start; at < end; count++) {
      at += widthOf(characterAt(bytes, at, end));
      if (count < length) size = at - start;
    }
  }
  if (count > length) context.truncated(dataTooLong(`Data Too Long, field len ${length}, data len ${count}`));
  return size;
}

/** Fits the string in a sink. The padding consists of zero bytes. */
export function fitWritten(out: ByteSink, type: FieldType, context: EvalContext): ByteSink {
  const size = fittedSize(out.bytes, 0, out.length, type, context);
  if (size > out.length) out.zeros(size - out.length);
  out.length = size;
  return out;
}

export function fitText(text: Span, type: FieldType, context: EvalContext): Span | ByteSink {
  const size = fittedSize(text.bytes, text.start, text.end, type, context);
  return size <= text.length
    ? text.narrow(text.start, text.start + size)
    : fitWritten(context.newValue().span(text), type, context);
}
