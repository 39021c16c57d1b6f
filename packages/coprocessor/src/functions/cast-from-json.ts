/** Casts of JSON to numbers and strings. */

import type { EvalContext } from '@tessera/datum/context';
import { Decimal, DecimalResult } from '@tessera/datum/decimal';
import { decimalOfReal, lossyParse, parseDecimal } from '@tessera/datum/decimal-conversion';
import { overflow, QueryError, truncatedWrongValue } from '@tessera/datum/eval-error';
import type { Int } from '@tessera/datum/int';
import { type Json, JsonType } from '@tessera/datum/json';
import { excerptOfJson, jsonToText } from '@tessera/datum/json-text';
import { fitDecimal } from '../data/fit-type.ts';
import { intOfText, realOfText, unsignedOfText } from '../data/text-to-number.ts';
import { intOfReal, unsignedOfReal } from '../data/to-int.ts';
import { bound, define, type FunctionTable } from '../expression/function.ts';

const PARSED = new DecimalResult();

/** Arrays, objects, times and opaque values are not numbers. They convert to 0 and count as truncation. */
function notNumber(json: Json, type: string, context: EvalContext): void {
  context.truncated(truncatedWrongValue(type, excerptOfJson(json)));
}

function intOfJson(json: Json, isUnsigned: boolean, context: EvalContext): Int {
  switch (json.type) {
    case JsonType.literal:
      return json.isTrue ? 1 : 0;
    case JsonType.int:
    case JsonType.uint:
      return json.integer;
    case JsonType.double:
      return isUnsigned ? unsignedOfReal(json.number, context) : intOfReal(json.number, context);
    case JsonType.string:
      return isUnsigned ? unsignedOfText(json.textSpan, context) : intOfText(json.textSpan, context);
    default:
      notNumber(json, 'Integer', context);
      return 0;
  }
}

function realOfJson(json: Json, context: EvalContext): number {
  if (json.isNumber) return json.number;
  if (json.type === JsonType.literal) return json.isTrue ? 1 : 0;
  if (json.type === JsonType.string) return realOfText(json.textSpan, context);
  notNumber(json, 'Float', context);
  return 0;
}

function decimalOfJson(json: Json, context: EvalContext): Decimal {
  if (json.type === JsonType.string) {
    const parsed = parseDecimal(json.text, PARSED);
    if (parsed?.loss === 'none') return parsed.value;
    context.truncated(parsed === undefined ? notDecimal(json) : lossyParse(json.text, parsed.loss));
    return Decimal.zero;
  }
  return decimalOfReal(realOfJson(json, context), PARSED);
}

function notDecimal({ text, textSpan }: Json): QueryError {
  // A string that begins with a number fails only if its exponent does not fit into 64 bits.
  if (/^[ \t\n\f\r]*[-+]?\.?\d/.test(text)) return overflow('BIGINT', '');
  const flaw = /[^ \t\n\f\r]/.test(text) ? 'invalid number' : 'empty';
  return new QueryError(`"${escaped(textSpan.view().subarray(0, SHOWN_BYTES_MAX))}" is ${flaw}`);
}

/** An error message shows at most this much of a string. */
const SHOWN_BYTES_MAX = 1024;
const ESCAPES = new Map([
  [0x0a, '\\n'],
  [0x0d, '\\r'],
  [0x09, '\\t'],
  [0x22, '\\"'],
  [0x5c, '\\\\'],
]);

/** Escapes bytes as TiKV's messages do. Bytes that are not printable ASCII are written in octal. */
function escaped(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => {
    const isPlain = byte >= 0x20 && byte < 0x7f;
    return ESCAPES.get(byte) ?? (isPlain ? String.fromCharCode(byte) : `\\${byte.toString(8).padStart(3, '0')}`);
  }).join('');
}

export const castFromJsonFunctions: FunctionTable = {
  CastJsonAsInt: bound(['Json'], 'Int', ({ returns: { isUnsigned } }) => {
    return (context, value) => intOfJson(value, isUnsigned, context);
  }),
  CastJsonAsReal: define(['Json'], 'Real', (context, value) => realOfJson(value, context)),
  CastJsonAsDecimal: bound(['Json'], 'Decimal', ({ returns }) => {
    return (context, value) => fitDecimal(decimalOfJson(value, context), returns, context);
  }),
  CastJsonAsString: define(['Json'], 'Bytes', (context, value) =>
    jsonToText(value, context.newValue(), context.budget),
  ),
};
