/** Casts a string to an integer by its leading digits. A binary literal is read as a big-endian number instead. */

import { type EvalContext, Flag } from '@tessera/datum/context';
import { boundedInteger } from '@tessera/datum/digits';
import { negativeAsUnsigned, overflow, signedOverflow, truncatedWrongValue } from '@tessera/datum/eval-error';
import { I64_MAX, I64_MIN, type Int, U64_MAX } from '@tessera/datum/int';
import type { Span } from '@tessera/datum/span';
import { intPart, plainNumberOf, trimmedText } from '../data/text-to-number.ts';
import type { FunctionCall } from '../expression/function.ts';

const LITERAL_BYTES_MAX = 8;
/** An error message shows at most this much of a literal. */
const SHOWN_BYTES_MAX = 1024;

/** Hexadecimal and bit literals arrive as constant strings with the binary collation. */
export function isBinaryLiteral({ args, constant }: FunctionCall): boolean {
  return constant(0) !== undefined && args[0]?.isBinaryString === true;
}

/** Returns the unsigned value of a binary literal, which saturates if it has more than eight bytes. */
export function intOfLiteral(literal: Span, context: EvalContext): bigint {
  const bytes = literal.view();
  let first = 0;
  while (first < bytes.length - 1 && bytes[first] === 0) first++;
  const digits = Buffer.from(bytes.subarray(first, first + SHOWN_BYTES_MAX)).toString('hex');
  if (bytes.length - first <= LITERAL_BYTES_MAX) return digits === '' ? 0n : BigInt(`0x${digits}`);
  context.truncated(truncatedWrongValue('BINARY', `0x${digits}`));
  return U64_MAX;
}

interface Wanted {
  readonly isUnsigned: boolean;
  /** Whether negative numbers become 0. */
  readonly isZeroed: boolean;
}

export function intOfDigits(bytes: Span, { isUnsigned, isZeroed }: Wanted, context: EvalContext): Int {
  const plain = plainNumberOf(bytes, false);
  if (plain > 0 || Object.is(plain, 0) || (plain < 0 && !isUnsigned)) return plain;
  const text = trimmedText(bytes, context);
  const isNegative = text.startsWith('-');
  if (isZeroed && isNegative) return 0;
  const digits = intPart(text, context);
  const value = boundedInteger(digits);
  if (typeof value === 'bigint' && (value < I64_MIN || value > U64_MAX)) {
    if (!context.has(Flag.overflowAsWarning)) throw overflow(isNegative ? 'BIGINT UNSIGNED' : 'BIGINT', digits);
    context.warn(truncatedWrongValue('INTEGER', text));
    return isNegative ? I64_MIN : -1n;
  }
  if (isNegative && isUnsigned) context.warn(negativeAsUnsigned());
  else if (!isUnsigned && typeof value === 'bigint' && value > I64_MAX) context.warn(signedOverflow());
  return value;
}
