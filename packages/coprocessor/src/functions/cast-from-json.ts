/** Casts of JSON to numbers and strings. */

import { copyRange } from '@tessera/datum/byte-sink';
import type { EvalContext } from '@tessera/datum/context';
import { Decimal } from '@tessera/datum/decimal';
import { decimalOfReal, lossyParse, parseDecimal } from '@tessera/datum/decimal-conversion';
import { overflow, QueryError, truncatedWrongValue } from '@tessera/datum/eval-error';
import { type Json, JsonType, jsonTextStart, LITERAL_TRUE } from '@tessera/datum/json';
import { excerptOfJson, jsonToText } from '@tessera/datum/json-text';
import { jsonNumberAt } from '../columns/row-order.ts';
import { slab } from '../columns/slab.ts';
import { fitDecimal } from '../data/fit-type.ts';
import { isPlainText, QUOTE } from '../data/json-unquote.ts';
import { intOfText, realOfText, unsignedOfText } from '../data/text-to-number.ts';
import { intOfReal, unsignedOfReal } from '../data/to-int.ts';
import { bound, define, type FunctionTable, withKernels } from '../expression/function.ts';

/** Arrays, objects, times and opaque values are not numbers. They convert to 0 and count as truncation. */
function notNumber(json: Json, type: string, context: EvalContext): void {
  context.truncated(truncatedWrongValue(type, excerptOfJson(json)));
}

const isTrue = ({ value }: Json): boolean => value[0] === LITERAL_TRUE;

function intOfJson(json: Json, isUnsigned: boolean, context: EvalContext): bigint {
  switch (json.type) {
    case JsonType.literal:
      return isTrue(json) ? 1n : 0n;
    case JsonType.int:
    case JsonType.uint:
      return json.integer;
    case JsonType.double:
      return isUnsigned ? unsignedOfReal(json.number, context) : intOfReal(json.number, context);
    case JsonType.string:
      return isUnsigned ? unsignedOfText(json.textBytes, context) : intOfText(json.textBytes, context);
    default:
      notNumber(json, 'Integer', context);
      return 0n;
  }
}

function realOfJson(json: Json, context: EvalContext): number {
  if (json.isNumber) return json.number;
  if (json.type === JsonType.literal) return isTrue(json) ? 1 : 0;
  if (json.type === JsonType.string) return realOfText(json.textBytes, context);
  notNumber(json, 'Float', context);
  return 0;
}

function decimalOfJson(json: Json, context: EvalContext): Decimal {
  if (json.type === JsonType.string) {
    const parsed = parseDecimal(json.text);
    if (parsed?.loss === 'none') return parsed.value;
    context.truncated(parsed === undefined ? notDecimal(json) : lossyParse(json.text, parsed.loss));
    return Decimal.zero;
  }
  return decimalOfReal(realOfJson(json, context));
}

function notDecimal({ text, textBytes }: Json): QueryError {
  // A string that begins with a number fails only if its exponent does not fit into 64 bits.
  if (/^[ \t\n\f\r]*[-+]?\.?\d/.test(text)) return overflow('BIGINT', '');
  const flaw = /[^ \t\n\f\r]/.test(text) ? 'invalid number' : 'empty';
  return new QueryError(`"${escaped(textBytes.subarray(0, SHOWN_BYTES_MAX))}" is ${flaw}`);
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

const casts: FunctionTable = {
  CastJsonAsInt: bound(['Json'], 'Int', ({ returns: { isUnsigned } }) => {
    return (context, value) => BigInt.asIntN(64, intOfJson(value, isUnsigned, context));
  }),
  CastJsonAsReal: define(['Json'], 'Real', (context, value) => realOfJson(value, context)),
  CastJsonAsDecimal: bound(['Json'], 'Decimal', ({ returns }) => {
    return (context, value) => fitDecimal(decimalOfJson(value, context), returns, context);
  }),
  CastJsonAsString: define(['Json'], 'Bytes', ({ budget }, value) => jsonToText(value, budget)),
};

export const castFromJsonFunctions: FunctionTable = withKernels(casts, {
  CastJsonAsInt: () => (out, row, a, i) => {
    const value = jsonNumberAt(a, i);
    return a.extras[i] !== JsonType.double && !Number.isNaN(value) && out.setNumber(row, value);
  },
  CastJsonAsReal: () => (out, row, a, i) => {
    const value = jsonNumberAt(a, i);
    return !Number.isNaN(value) && out.setNumber(row, value);
  },
  CastJsonAsString:
    ({ budget }) =>
    (out, row, a, i) => {
      if (a.extras[i] !== JsonType.string) return false;
      const bytes = a.sources[i] as Uint8Array;
      const start = jsonTextStart(bytes, a.starts[i] as number);
      const length = (a.ends[i] as number) - start;
      if (!isPlainText(bytes, start, start + length)) return false;
      budget.allocate(length + 2);
      const at = slab.allocate(length + 2);
      slab.bytes[at] = slab.bytes[at + length + 1] = QUOTE;
      copyRange(bytes, start, start + length, slab.bytes, at + 1);
      return out.setBytes(row, slab.bytes, at, at + length + 2);
    },
});
