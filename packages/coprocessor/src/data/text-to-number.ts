/**
 * Parses the number at the start of a string, as MySQL does. Trailing characters count as truncation, which is an
 * error, a warning or ignored, depending on the statement's flags.
 */

import type { EvalContext } from '@tessera/datum/context';
import { Decimal, type DecimalResult } from '@tessera/datum/decimal';
import { parseDecimal, TENS } from '@tessera/datum/decimal-conversion';
import { boundedInteger, digitsEnd } from '@tessera/datum/digits';
import { overflow, truncatedWrongValue } from '@tessera/datum/eval-error';
import { I64_MAX, I64_MIN, type Int, U64_MAX } from '@tessera/datum/int';
import { settled } from '@tessera/datum/lossy';
import { Span } from '@tessera/datum/span';
import { validUtf8End } from '@tessera/datum/utf8';

/** Returns the string up to its first invalid UTF-8 byte, without surrounding white space. */
export function trimmedText({ bytes, start, end }: Span, context: EvalContext): string {
  const valid = validUtf8End(bytes, start, end);
  if (valid < end) context.truncated();
  const text = new Span(bytes, start, valid).toString();
  // A pattern that is anchored only at the end would take quadratic time on a long run of inner spaces.
  let from = 0;
  let to = text.length;
  while (from < to && isWhiteSpace(text.charCodeAt(from))) from++;
  while (to > from && isWhiteSpace(text.charCodeAt(to - 1))) to--;
  return text.slice(from, to);
}

/** Tests the Unicode property White_Space. `String.trim` uses a slightly different set. */
function isWhiteSpace(code: number): boolean {
  if (code < 0x1680) return code === 0x20 || (code >= 0x09 && code <= 0x0d) || code === 0x85 || code === 0xa0;
  return (
    code === 0x1680 || (code >= 0x2000 && code <= 0x200a) || [0x2028, 0x2029, 0x202f, 0x205f, 0x3000].includes(code)
  );
}

/** Returns the first `length` characters of a number, or '0' if there are none. */
function validPart(text: string, length: number, context: EvalContext): string {
  if (length === 0 || length < text.length) context.truncated(truncatedWrongValue('INTEGER', text));
  return length === 0 ? '0' : text.slice(0, length);
}

const REAL = /[-+]?(?:\d+\.?\d*|\.\d+)(?:[eE][-+]?\d+)?/y;

function realPart(text: string, context: EvalContext): string {
  REAL.lastIndex = 0;
  return validPart(text, REAL.test(text) ? REAL.lastIndex : 0, context);
}

/** Returns the digits that CAST(... AS SIGNED) uses. They end at a decimal point. */
export function intPart(text: string, context: EvalContext): string {
  const start = text.startsWith('-') || text.startsWith('+') ? 1 : 0;
  const end = digitsEnd(text, start);
  return validPart(text, end === start ? 0 : end, context);
}

const [MINUS, POINT, ZERO] = [0x2d, 0x2e, 0x30];
const EXACT_DIGITS = 15;

/** Returns the value of an optional minus sign and up to 15 digits, which may include a point. Any other string gives NaN. */
// HOT
export function plainNumberOf({ bytes, start, end }: Span, mayHavePoint: boolean): number {
  const first = start < end && bytes[start] === MINUS ? start + 1 : start;
  if (first === end || end - first > EXACT_DIGITS) return Number.NaN;
  let digits = 0;
  let scale = 0;
  for (let at = first; at < end; at++) {
    const digit = (bytes[at] as number) - ZERO;
    if (digit >= 0 && digit <= 9) digits = 10 * digits + digit;
    else if (digit === POINT - ZERO && mayHavePoint && scale === 0 && at + 1 < end) scale = end - at - 1;
    else return Number.NaN;
  }
  // Both operands are exact, so the quotient is the nearest double.
  return (first > start ? -digits : digits) / (TENS[scale] as number);
}

export function realOfText(bytes: Span, context: EvalContext): number {
  const plain = plainNumberOf(bytes, true);
  if (!Number.isNaN(plain)) return plain;
  const text = realPart(trimmedText(bytes, context), context);
  const value = Number(text);
  if (Number.isFinite(value)) return value;
  context.truncated(truncatedWrongValue('DOUBLE', text));
  return value < 0 ? -Number.MAX_VALUE : Number.MAX_VALUE;
}

export function decimalOfText(text: Span, context: EvalContext, out?: DecimalResult): Decimal {
  const parsed = parseDecimal(text.toLatin1(), out);
  return parsed === undefined ? Decimal.zero : settled(parsed, context);
}

/** Parses a signed 64-bit integer, and rounds any fraction. */
export function intOfText(bytes: Span, context: EvalContext): Int {
  const text = wholeText(realPart(trimmedText(bytes, context), context), context);
  const value = integerOf(text);
  if (value !== undefined && value >= I64_MIN && value <= I64_MAX) return value;
  context.overflowed(overflow('BIGINT', text));
  return text.startsWith('-') ? I64_MIN : I64_MAX;
}

/** Parses an unsigned 64-bit integer. */
export function unsignedOfText(bytes: Span, context: EvalContext): Int {
  const text = wholeText(realPart(trimmedText(bytes, context), context), context);
  const value = integerOf(text);
  if (value !== undefined && !text.startsWith('-') && value <= U64_MAX) return value;
  context.overflowed(overflow('BIGINT UNSIGNED', text));
  return text.startsWith('-') ? 0 : U64_MAX;
}

function integerOf(text: string): Int | undefined {
  return /^[-+]?\d+$/.test(text) ? boundedInteger(text) : undefined;
}

/** A number with more integer digits than this, including its sign, cannot fit into 64 bits. */
const INT_DIGITS_MAX = 21;

/** Rounds the text of a valid real number to an integer. A number that is far too large is returned unchanged. */
function wholeText(text: string, context: EvalContext): string {
  const parts = /^([-+]?)(\d*)(\.?)(\d*)(?:[eE]([-+]?\d+))?$/.exec(text) as RegExpExecArray;
  const [, sign = '', int = '', point, frac = '', exponent] = parts;
  if (point === '' && exponent === undefined) return text;
  const count = int.length + Number(exponent ?? 0);
  if (exponent !== undefined && count + sign.length > INT_DIGITS_MAX) {
    if (count <= Number(I64_MAX)) context.warn(overflow('BIGINT', text));
    return text;
  }
  const digits = int + frac;
  const whole = count > 0 ? digits.slice(0, count).padEnd(count, '0') : '0';
  const isUp = count >= 0 && (digits[count] ?? '0') >= '5';
  const rounded = isUp ? incremented(whole) : whole;
  return rounded === '0' || sign === '+' ? rounded : sign + rounded;
}

/** Adds 1 to a string of decimal digits of any length. */
function incremented(digits: string): string {
  let at = digits.length - 1;
  while (digits.charCodeAt(at) === 0x39) at--;
  return `${digits.slice(0, Math.max(0, at))}${Number(digits[at] ?? 0) + 1}`.padEnd(
    digits.length + (at < 0 ? 1 : 0),
    '0',
  );
}
