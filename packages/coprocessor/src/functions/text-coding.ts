/** String lengths and encodings: hexadecimal, base64, quoting, character sets and letter case. */

import { toHex, utf8 } from '@tessera/base';
import { base64 } from '@tessera/datum/base64';
import type { Budget, Work } from '@tessera/datum/budget';
import { collationOf } from '@tessera/datum/collation';
import { boundedInteger } from '@tessera/datum/digits';
import { lowerGb18030, upperGb18030 } from '@tessera/datum/gb18030-case';
import { characterAt, checkedUtf8, countCharacters, decodeUtf8, isAscii, widthOf } from '@tessera/datum/utf8';
import { mapChunks, quoteBytes, ValueWriter } from '@tessera/datum/value-writer';
import { charsetOf, decodeCharset, encodeCharset } from '../data/charset.ts';

import {
  bound,
  boundWithNulls,
  define,
  type FunctionDefinition,
  type FunctionTable,
  withKernel,
} from '../expression/function.ts';
import { lowerCase, upperCase } from './letter-case.ts';

const U64_MAX = 2n ** 64n - 1n;
/** The bytes that make one line of 76 base64 characters. */
const BASE64_LINE_BYTES = 57;

const asIs = define(['Bytes'], 'Bytes', (_, bytes) => bytes);

/** Some letters in GBK exist in only one case. */
const GBK_LOWER_ONLY = /[àáèéêìíòóùúüāēěīńňōūǎǐǒǔǖǘǚǜ]/;
const GBK_UPPER_ONLY = /[\u216a\u216b]/;

function letterCase(
  change: (text: string) => string,
  alone: RegExp,
  inGb18030: (character: number) => number,
): FunctionDefinition {
  return bound(['Bytes'], 'Bytes', ({ args: [type] }) => {
    const charset = charsetOf(type);
    const convert = (text: string): string => {
      if (charset === 'gb18030') return Array.from(text, (one) => changed(one, inGb18030)).join('');
      return charset === 'gbk'
        ? Array.from(text, (one) => (alone.test(one) ? one : change(one))).join('')
        : change(text);
    };
    return ({ budget }, bytes) => mapChunks(checkedUtf8(bytes), budget, (chunk) => utf8(convert(decodeUtf8(chunk))));
  });
}

const changed = (text: string, change: (character: number) => number): string =>
  String.fromCodePoint(change(text.codePointAt(0) as number));

const integer = (write: (value: bigint) => string): FunctionDefinition =>
  define(['Int'], 'Bytes', (_, value) => utf8(write(BigInt.asUintN(64, value))));

/** Formats the number at the start of a string in octal. */
function octalOf(bytes: Uint8Array): Uint8Array | null {
  if (bytes.length === 0) return null;
  const [, sign, digits = ''] = /^[ \t\n\f\r]*([-+]?)(\d*)/.exec(Buffer.from(bytes).toString('latin1')) ?? [];
  const value = boundedInteger(digits);
  const limited = value > U64_MAX ? U64_MAX : sign === '-' ? BigInt.asUintN(64, -value) : value;
  return utf8(limited.toString(8));
}

function unhex(bytes: Uint8Array): Uint8Array | null {
  const text = Buffer.from(bytes).toString('latin1');
  if (!/^[\da-f]*$/i.test(text)) return null;
  return new Uint8Array(Buffer.from(text.length % 2 === 0 ? text : `0${text}`, 'hex'));
}

function* toBase64(bytes: Uint8Array, budget: Budget): Work<Uint8Array> {
  const out = new ValueWriter(budget);
  for (let at = 0; at < bytes.length; at += BASE64_LINE_BYTES) {
    out.text((at === 0 ? '' : '\n') + base64(bytes.subarray(at, at + BASE64_LINE_BYTES)));
    if (budget.spend(BASE64_LINE_BYTES)) yield;
  }
  return out.take();
}

const BASE64_SPACES: ReadonlySet<number> = new Set(utf8(' \n\t\r\v\f'));

function* fromBase64(bytes: Uint8Array, budget: Budget): Work<Uint8Array | null> {
  const compact = yield* mapChunks(bytes, budget, (chunk) => chunk.filter((byte) => !BASE64_SPACES.has(byte)));
  const text = Buffer.from(compact).toString('latin1');
  if (text.length % 4 !== 0) return new Uint8Array(0);

  const decoded = new Uint8Array(Buffer.from(text, 'base64'));
  // Encoding the result again rejects invalid characters, invalid padding, and unused bits that are not 0.
  return base64(decoded) === text ? decoded : null;
}

const QUOTED = new Map([
  [0x27, "\\'"],
  [0x5c, '\\\\'],
  [0x00, '\\0'],
  [0x1a, '\\Z'],
]);

/** Returns the bytes of the first character as a big-endian number. */
function ord(bytes: Uint8Array, isBinary: boolean): bigint {
  if (bytes.length === 0) return 0n;
  const length = isBinary ? 1 : widthOf(characterAt(bytes, 0));
  return BigInt(`0x${Buffer.from(bytes.subarray(0, length)).toString('hex')}`);
}

const length = withKernel(
  define(['Bytes'], 'Int', (_, bytes) => BigInt(bytes.length)),
  () => (out, row, a, i) => out.setNumber(row, a.payloadBytes(i)),
);

export const textCodingFunctions: FunctionTable = {
  Length: length,
  BitLength: define(['Bytes'], 'Int', (_, bytes) => BigInt(bytes.length * 8)),
  CharLength: length,
  CharLengthUTF8: withKernel(
    define(['Bytes'], 'Int', (_, bytes) => BigInt(countCharacters(checkedUtf8(bytes)))),
    () => (out, row, a, i) =>
      isAscii(a.sources[i] as Uint8Array, a.starts[i] as number, a.ends[i] as number) &&
      out.setNumber(row, a.payloadBytes(i)),
  ),
  ASCII: define(['Bytes'], 'Int', (_, bytes) => BigInt(bytes[0] ?? 0)),
  Ord: boundWithNulls(['Bytes'], 'Int', ({ returns }) => {
    const isBinary = collationOf(returns).hasBytes === true;
    return (_, bytes) => (bytes === null ? 0n : ord(bytes, isBinary));
  }),
  Bin: integer((value) => value.toString(2)),
  OctInt: integer((value) => value.toString(8)),
  HexIntArg: integer((value) => value.toString(16).toUpperCase()),
  OctString: define(['Bytes'], 'Bytes', (_, bytes) => octalOf(bytes)),
  HexStrArg: define(['Bytes'], 'Bytes', ({ budget }, bytes) => mapChunks(bytes, budget, (chunk) => utf8(toHex(chunk)))),
  UnHex: define(['Bytes'], 'Bytes', (_, bytes) => unhex(bytes)),
  ToBase64: define(['Bytes'], 'Bytes', ({ budget }, bytes) => toBase64(bytes, budget)),
  FromBase64: define(['Bytes'], 'Bytes', ({ budget }, bytes) => fromBase64(bytes, budget)),
  Quote: boundWithNulls(
    ['Bytes'],
    'Bytes',
    () =>
      ({ budget }, bytes) =>
        bytes === null ? utf8('NULL') : quoteBytes(bytes, "'", QUOTED, budget),
  ),
  Lower: asIs,
  Upper: asIs,
  LowerUTF8: letterCase(lowerCase, GBK_UPPER_ONLY, lowerGb18030),
  UpperUTF8: letterCase(upperCase, GBK_LOWER_ONLY, upperGb18030),
  ToBinary: bound(['Bytes'], 'Bytes', ({ args: [type] }) => {
    const charset = charsetOf(type);
    return ({ budget }, bytes) => encodeCharset(bytes, charset, budget);
  }),
  FromBinary: bound(['Bytes'], 'Bytes', ({ returns }) => {
    const charset = charsetOf(returns);
    return ({ budget }, bytes) => decodeCharset(bytes, charset, budget);
  }),
};
