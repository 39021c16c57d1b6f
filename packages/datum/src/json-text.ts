/** Formats JSON as MySQL does. */

import { base64 } from './base64.ts';
import { Budget, complete, ITEM_UNITS, type Work } from './budget.ts';
import { ByteSink } from './byte-sink.ts';
import { FSP_MAX } from './fsp.ts';
import { Json, JsonType } from './json.ts';
import { nested, type Recursion, recurse } from './json-recursion.ts';
import { Span } from './span.ts';
import { characterAt, characterStart, widthOf } from './utf8.ts';

/** Always includes a decimal point or an exponent, so that the text is parsed as a double again. */
function textOfReal(value: number): string {
  if (!Number.isFinite(value)) return 'null';
  const magnitude = Math.abs(value);
  if (magnitude !== 0 && (magnitude < 1e-5 || magnitude >= 1e16)) {
    const [digits = '', exponent = ''] = value.toExponential().split('e');
    return `${digits}e${exponent.replace('+', '')}`;
  }
  const text = Object.is(value, -0) ? '-0' : String(value);
  return text.includes('.') ? text : `${text}.0`;
}

/** Returns whether `bytes[start, end)` is valid UTF-8 that JSON text contains without any escape sequence. */
export function isPlainText(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at < end;) {
    const character = characterAt(bytes, at, end);
    if (character < 0x20 || character === QUOTE || character === BACKSLASH) return false;
    at += widthOf(character);
  }
  return true;
}

export const QUOTE = 0x22;
export const BACKSLASH = 0x5c;
/** Strings are escaped in chunks of this length, because escaping can make a string six times as long. */
const STRING_CHUNK_LENGTH = 16 * 1024;

/** Formats a value as UTF-8 text, and returns `out`. It stops early once `out` has `lengthMax` bytes. */
export function jsonToText(json: Json, out: ByteSink, budget: Budget, lengthMax = Infinity): ByteSink | Work<ByteSink> {
  return writeShort(json, out) ? out : recurse(writeLong(json, out, budget, lengthMax), budget);
}

/** The size after which {@link excerptOfJson} stops. An error message would be truncated before that. */
const EXCERPT_BYTES = 3 * 2048;

/** Formats the beginning of a value for an error message. */
export function excerptOfJson(json: Json): string {
  return complete(jsonToText(json, new ByteSink(), new Budget(), EXCERPT_BYTES)).toString();
}

/** Writes a string without its quotes. */
function writeEscaped(text: Span, out: ByteSink): ByteSink {
  if (isPlainText(text.bytes, text.start, text.end)) out.span(text);
  else out.text(quoted(text.toString()).slice(1, -1));
  return out;
}

/** Returns false for a container or a long string, and writes any other value. */
function writeShort(json: Json, out: ByteSink): boolean {
  if (json.isContainer || (json.type === JsonType.string && json.length > STRING_CHUNK_LENGTH)) return false;
  if (json.type === JsonType.string) writeEscaped(json.textSpan, out.text('"')).text('"');
  else out.text(textOfScalar(json));
  return true;
}

function* writeLong(json: Json, out: ByteSink, budget: Budget, lengthMax: number): Recursion<ByteSink> {
  if (json.type === JsonType.string) {
    out.text('"');
    for (let start = json.textStart; start < json.end && out.length < lengthMax;) {
      const near = start + STRING_CHUNK_LENGTH;
      const end = near < json.end ? characterStart(json.bytes, near) : json.end;
      writeEscaped(new Span(json.bytes, start, end), out);
      if (budget.spend(end - start)) yield;
      start = end;
    }
    return out.text('"');
  }
  const isObject = json.type === JsonType.object;
  const child = new Json();
  out.text(isObject ? '{' : '[');
  for (let i = 0; i < json.count && out.length < lengthMax; i++) {
    const before = out.length;
    if (i > 0) out.text(', ');
    if (isObject) writeEscaped(json.keySpan(i), out.text('"')).text('": ');
    const isWritten = writeShort(json.child(i, child), out);
    if (budget.spend(ITEM_UNITS + out.length - before)) yield;
    if (!isWritten) yield* nested(writeLong(child, out, budget, lengthMax));
  }
  return out.text(isObject ? '}' : ']');
}

function textOfScalar(json: Json): string {
  switch (json.type) {
    case JsonType.literal:
      return json.isNull ? 'null' : String(json.isTrue);
    case JsonType.int:
    case JsonType.uint:
      return String(json.integer);
    case JsonType.double:
      return textOfReal(json.number);
    case JsonType.opaque:
      return quoted(`base64:type${json.opaqueType}:${base64(json.textSpan.view())}`);
    case JsonType.time:
      return quoted(json.duration.setFsp(FSP_MAX).toString());
    default:
      return quoted(json.time.setFsp(FSP_MAX).toString());
  }
}

function quoted(text: string): string {
  return JSON.stringify(text);
}
