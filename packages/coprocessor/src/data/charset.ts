/** Character set conversion. Strings are stored as UTF-8, whatever their declared character set. */

import { fromUtf8, utf8 } from '@tessera/base';
import type { Work } from '@tessera/datum/budget';
import type { ByteSink } from '@tessera/datum/byte-sink';
import type { EvalContext } from '@tessera/datum/context';
import { ErrorNumber, type EvaluationError, evaluationError, QueryError } from '@tessera/datum/eval-error';
import type { FieldType } from '@tessera/datum/field-type';
import { decodeGb18030, encodeGb18030, gb18030LengthAt } from '@tessera/datum/gb18030';
import type { Span } from '@tessera/datum/span';
import { validUtf8End } from '@tessera/datum/utf8';
import { mapChunks } from '@tessera/datum/value-writer';
import { Weights } from '@tessera/datum/weights';
import { GBK } from '@tessera/datum/weights-data';

const CHARSETS = new Set(['utf8', 'utf8mb4', 'latin1', 'ascii', 'binary', 'gbk', 'gb18030']);
const CHARACTERS = 0x1_0000;
const QUESTION_MARK = 0x3f;
const SHOWN_BYTES = 6;

let gbkCodes: Weights | undefined;

function codeInGbk(character: string): readonly number[] {
  gbkCodes ??= new Weights(GBK, CHARACTERS);
  const point = character.codePointAt(0) as number;
  const code = point < CHARACTERS ? (gbkCodes.of(point)[0] as number) : QUESTION_MARK;
  // A character without a GBK code is written as an HTML character reference.
  if (code === QUESTION_MARK && point !== QUESTION_MARK) return Array.from(utf8(`&#${point};`));
  return code > 0xff ? [code >>> 8, code & 0xff] : [code];
}

const encodeGbk = (text: string): Uint8Array => Uint8Array.from(Array.from(text).flatMap(codeInGbk));

const isUtf8 = ({ bytes, start, end }: Span): boolean => validUtf8End(bytes, start, end) === end;

/** Converts from UTF-8. Throws {@link QueryError} if the input is not valid UTF-8. */
export function encodeCharset(text: Span, charset: string, context: EvalContext): Span | Work<ByteSink> {
  if ((charset !== 'gbk' && charset !== 'gb18030') || text.isAscii) return text;
  const encode = charset === 'gbk' ? encodeGbk : encodeGb18030;
  if (!isUtf8(text)) throw new QueryError('encoding failed');
  return mapChunks(text.view(), context.newValue(), context.budget, (chunk) => encode(fromUtf8(chunk)));
}

/** Converts to UTF-8. Throws {@link EvaluationError} if the input is not valid in the character set. */
export function decodeCharset(text: Span, charset: string, context: EvalContext): Span | Work<ByteSink> {
  if (charset === 'binary' || text.isAscii) return text;
  const bytes = text.view();
  if (charset !== 'gbk' && charset !== 'gb18030') {
    if (charset === 'ascii' || !isUtf8(text)) throw cannotConvert(bytes, charset);
    return text;
  }
  const convert = (chunk: Uint8Array): string => {
    const decoded = charset === 'gbk' ? decodeGbk(chunk) : decodeGb18030(chunk);
    if (decoded === undefined) throw cannotConvert(bytes, charset);
    return decoded;
  };
  // A GBK character is also a GB18030 character, so the boundaries are the same.
  return mapChunks(bytes, context.newValue(), context.budget, convert, (start, near) => {
    let end = start;
    while (end < near) end += gb18030LengthAt(bytes, end) || 1;
    return end;
  });
}

function decodeGbk(bytes: Uint8Array): string | undefined {
  if (hasLone80(bytes)) return undefined;
  try {
    return new TextDecoder('gbk', { fatal: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

/** The WHATWG decoder maps byte 0x80 to the euro sign, which GBK does not have. */
function hasLone80(bytes: Uint8Array): boolean {
  for (let at = 0; at < bytes.length; at += (bytes[at] as number) < 0x80 ? 1 : 2) if (bytes[at] === 0x80) return true;
  return false;
}

/** Throws {@link QueryError} if the character set is unknown. Call it when the plan is built, as TiKV does. */
export function charsetOf(type: FieldType | undefined): string {
  const charset = type?.charset ?? '';
  if (CHARSETS.has(charset)) return charset;
  throw new QueryError(`invalid schema: UnsupportedCharset { name: ${JSON.stringify(charset)} }`);
}

function cannotConvert(bytes: Uint8Array, charset: string): EvaluationError {
  const shown = Array.from(bytes.subarray(0, SHOWN_BYTES), (byte) =>
    byte < 0x80 ? String.fromCharCode(byte) : `\\x${byte.toString(16).toUpperCase()}`,
  ).join('');
  const rest = bytes.length > SHOWN_BYTES ? '...' : '';
  return evaluationError(
    ErrorNumber.cannotConvertString,
    `Cannot convert string '${shown}${rest}' from binary to ${charset}`,
  );
}
