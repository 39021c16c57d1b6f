/** String lengths and encodings: hexadecimal, base64, quoting, character sets and letter case. */

import { base64 } from '@tessera/datum/base64';
import type { Budget, Work } from '@tessera/datum/budget';
import type { ByteSink } from '@tessera/datum/byte-sink';
import { lowerGb18030, lowerGbk, upperGb18030, upperGbk } from '@tessera/datum/charset-case';
import { collationOf } from '@tessera/datum/collation';
import { boundedInteger } from '@tessera/datum/digits';
import { asUnsigned, U64_MAX } from '@tessera/datum/int';
import type { Span } from '@tessera/datum/span';
import { lowerCase, upperCase } from '@tessera/datum/unicode';
import { characterAt, widthOf } from '@tessera/datum/utf8';
import { escapesOf, quoteBytes } from '@tessera/datum/value-writer';
import { charsetOf, decodeCharset, encodeCharset } from '../data/charset.ts';
import { bound, define, defineWithNulls, type FunctionDefinition, type FunctionTable } from '../expression/function.ts';
import { writeAsciiCase, writeCase } from './letter-case.ts';

/** The bytes that make one line of 76 base64 characters. */
const BASE64_LINE_BYTES = 57;

const asIs = define(['Bytes'], 'Bytes', (_, text) => text);

function letterCase(isUpper: boolean): FunctionDefinition {
  const [inUnicode, inGbk, inGb18030] = isUpper
    ? [upperCase, upperGbk, upperGb18030]
    : [lowerCase, lowerGbk, lowerGb18030];
  return bound(['Bytes'], 'Bytes', ({ args: [type] }) => {
    const charset = charsetOf(type);
    const map = charset === 'gb18030' ? inGb18030 : charset === 'gbk' ? inGbk : inUnicode;
    return (context, text) =>
      text.checkUtf8() === text.length
        ? writeAsciiCase(text, isUpper, context.newValue())
        : writeCase(text, map, context.newValue(), context.budget);
  });
}

const integer = (base: number): FunctionDefinition =>
  define(['Int'], 'Bytes', (_, value) => asUnsigned(value).toString(base).toUpperCase());

/** Formats the number at the start of a string in octal. */
function octalOf(text: Span): string | null {
  if (text.length === 0) return null;
  const [, sign, digits = ''] = /^[ \t\n\f\r]*([-+]?)(\d*)/.exec(text.toLatin1()) ?? [];
  const value = boundedInteger(digits);
  return (value > U64_MAX ? U64_MAX : asUnsigned(sign === '-' ? -value : value)).toString(8);
}

const HEX_DIGITS = Buffer.from('0123456789ABCDEF');
const HEX_VALUES = Int8Array.from({ length: 256 }, (_, byte) =>
  byte < 0x80 ? HEX_DIGITS.indexOf(String.fromCharCode(byte).toUpperCase()) : -1,
);

function hex({ bytes, start, end }: Span, out: ByteSink): ByteSink {
  out.reserve(2 * (end - start));
  const target = out.bytes;
  for (let at = start, to = 0; at < end; at++) {
    target[to++] = HEX_DIGITS[(bytes[at] as number) >> 4] as number;
    target[to++] = HEX_DIGITS[(bytes[at] as number) & 15] as number;
  }
  out.length = 2 * (end - start);
  return out;
}

/** An odd number of digits has an implicit leading zero. */
function unhex({ bytes, start, end }: Span, out: ByteSink): ByteSink | null {
  for (let at = start - ((end - start) & 1); at < end; at += 2) {
    const byte =
      (at < start ? 0 : (HEX_VALUES[bytes[at] as number] as number) << 4) |
      (HEX_VALUES[bytes[at + 1] as number] as number);
    if (byte < 0) return null;
    out.u8(byte);
  }
  return out;
}

function* toBase64({ bytes, start, end }: Span, out: ByteSink, budget: Budget): Work<ByteSink> {
  for (let at = start; at < end; at += BASE64_LINE_BYTES) {
    out.text(at === start ? '' : '\n').text(base64(bytes.subarray(at, Math.min(end, at + BASE64_LINE_BYTES))));
    if (budget.spend(4 * BASE64_LINE_BYTES)) yield;
  }
  return out;
}

function fromBase64({ bytes, start, end }: Span, out: ByteSink): Uint8Array | string | null {
  for (let at = start; at < end; at++) {
    const byte = bytes[at] as number;
    if (byte !== 0x20 && (byte < 0x09 || byte > 0x0d)) out.u8(byte);
  }
  if (out.length % 4 !== 0) return '';
  const text = out.toString();
  const decoded = new Uint8Array(Buffer.from(text, 'base64'));
  // Encoding the result again rejects invalid characters, invalid padding, and unused bits that are not 0.
  return base64(decoded) === text ? decoded : null;
}

const APOSTROPHE = 0x27;
const QUOTED = escapesOf("'\\\0\x1a", "'\\0Z");

/** Returns the bytes of the first character as a big-endian number. */
function ord({ bytes, start, end }: Span, isBinary: boolean): number {
  const stop = Math.min(end, start + (isBinary || start === end ? 1 : widthOf(characterAt(bytes, start, end))));
  let value = 0;
  for (let at = start; at < stop; at++) value = 256 * value + (bytes[at] as number);
  return value;
}

const length = define(['Bytes'], 'Int', (_, text) => text.length);

export const textCodingFunctions: FunctionTable = {
  Length: length,
  BitLength: define(['Bytes'], 'Int', (_, text) => 8 * text.length),
  CharLength: length,
  CharLengthUTF8: define(['Bytes'], 'Int', (_, text) => text.checkUtf8()),
  ASCII: define(['Bytes'], 'Int', (_, text) => ord(text, true)),
  Ord: defineWithNulls(['Bytes'], 'Int', ({ returns }) => {
    const isBinary = collationOf(returns).hasBytes === true;
    return (_, text) => (text === null ? 0 : ord(text, isBinary));
  }),
  Bin: integer(2),
  OctInt: integer(8),
  HexIntArg: integer(16),
  OctString: define(['Bytes'], 'Bytes', (_, text) => octalOf(text)),
  HexStrArg: define(['Bytes'], 'Bytes', (context, text) => hex(text, context.newValue())),
  UnHex: define(['Bytes'], 'Bytes', (context, text) => unhex(text, context.newValue())),
  ToBase64: define(['Bytes'], 'Bytes', (context, text) => toBase64(text, context.newValue(), context.budget)),
  FromBase64: define(['Bytes'], 'Bytes', (context, text) => fromBase64(text, context.newValue())),
  Quote: defineWithNulls(['Bytes'], 'Bytes', () => (context, text) => {
    return text === null ? 'NULL' : quoteBytes(text, APOSTROPHE, QUOTED, context.newValue());
  }),
  Lower: asIs,
  Upper: asIs,
  LowerUTF8: letterCase(false),
  UpperUTF8: letterCase(true),
  ToBinary: bound(['Bytes'], 'Bytes', ({ args: [type] }) => {
    const charset = charsetOf(type);
    return (context, text) => encodeCharset(text, charset, context);
  }),
  FromBinary: bound(['Bytes'], 'Bytes', ({ returns }) => {
    const charset = charsetOf(returns);
    return (context, text) => decodeCharset(text, charset, context);
  }),
};
