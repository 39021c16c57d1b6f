/** Formats JSON as MySQL does, and parses JSON text. */

import { base64 } from './base64.ts';
import { Budget, complete, ITEM_UNITS, type Work } from './budget.ts';
import { ByteSink } from './byte-sink.ts';
import { boundedInteger } from './digits.ts';
import { QueryError } from './eval-error.ts';
import { FSP_MAX } from './fsp.ts';
import { I64_MAX, I64_MIN, U64_MAX } from './int.ts';
import { Json, JsonType } from './json.ts';
import {
  JSON_NULL,
  JsonBuilder,
  JsonObjectBuilder,
  jsonOfBoolean,
  jsonOfInt,
  jsonOfReal,
  jsonOfText,
} from './json-build.ts';
import { nested, type Recursion, recurse } from './json-recursion.ts';
import { checkLimit } from './limits.ts';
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
  for (let at = start; at < end; ) {
    const character = characterAt(bytes, at, end);
    if (character < 0x20 || character === QUOTE || character === BACKSLASH) return false;
    at += widthOf(character);
  }
  return true;
}

export const QUOTE = 0x22;
const BACKSLASH = 0x5c;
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
    for (let start = json.textStart; start < json.end && out.length < lengthMax; ) {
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

const NUMBER = /^-?(?:0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?/;

/** Unlike `JSON.parse`, this parser preserves all digits of 64-bit integers. */
class Parser {
  readonly #text: string;
  readonly #budget: Budget;
  #at = 0;

  constructor(text: string, budget: Budget) {
    this.#text = text;
    this.#budget = budget;
  }

  *whole(): Work<Json> {
    const value = yield* recurse(this.#value(0), this.#budget);
    this.#space();
    if (this.#at < this.#text.length) throw this.#fail('trailing characters');
    return value;
  }

  #fail(what: string): QueryError {
    let line = 1;
    let lineStart = 0;
    for (let at = 0; at < this.#at; at++) {
      if (this.#text.charCodeAt(at) !== 0x0a) continue;
      line++;
      lineStart = at + 1;
    }
    const isEnd = this.#at >= this.#text.length;
    const where = `line: ${line}, column: ${this.#at - lineStart + (isEnd ? 0 : 1)}`;
    return new QueryError(`invalid data type: Illegal Json text: Error("${what}", ${where})`);
  }

  #space(): void {
    for (; this.#at < this.#text.length; this.#at++) {
      const code = this.#text.charCodeAt(this.#at);
      if (code !== 0x20 && code !== 0x09 && code !== 0x0a && code !== 0x0d) return;
    }
  }

  #accept(mark: string): boolean {
    this.#space();
    if (this.#text[this.#at] !== mark) return false;
    this.#at++;
    return true;
  }

  #word(word: string, value: Json): Json {
    if (!this.#text.startsWith(word, this.#at)) throw this.#fail('expected ident');
    this.#at += word.length;
    return value;
  }

  /** `depth` is the number of containers that enclose the value. */
  *#value(depth: number): Recursion<Json> {
    checkLimit('jsonTextDepth', depth);
    this.#space();
    switch (this.#text[this.#at]) {
      case undefined:
        throw this.#fail('EOF while parsing a value');
      case '{':
        return yield* this.#object(depth);
      case '[':
        return yield* this.#array(depth);
      case '"':
        return jsonOfText(this.#string());
      case 't':
        return this.#word('true', jsonOfBoolean(true));
      case 'f':
        return this.#word('false', jsonOfBoolean(false));
      case 'n':
        return this.#word('null', JSON_NULL);
      default:
        return this.#number();
    }
  }

  #string(): string {
    const start = this.#at;
    let end = start + 1;
    while (this.#text[end] !== '"') {
      if (end >= this.#text.length) throw this.#fail('EOF while parsing a string');
      end += this.#text[end] === '\\' ? 2 : 1;
    }
    this.#at = end + 1;
    try {
      return JSON.parse(this.#text.slice(start, this.#at)) as string;
    } catch {
      throw this.#fail('control character (\\u0000-\\u001F) found while parsing a string');
    }
  }

  #number(): Json {
    const found = NUMBER.exec(this.#text.slice(this.#at));
    if (found === null) throw this.#fail('expected value');
    const [text, point, exponent] = found;
    this.#at += text.length;
    if (point === undefined && exponent === undefined && text !== '-0') {
      const value = boundedInteger(text);
      if (value >= I64_MIN && value <= U64_MAX) return jsonOfInt(value, value >= I64_MAX);
    }
    const value = Number(text);
    if (!Number.isFinite(value)) throw this.#fail('number out of range');
    return jsonOfReal(value);
  }

  *#array(depth: number): Recursion<Json> {
    this.#at++;
    const items = new JsonBuilder(this.#budget);
    if (this.#accept(']')) return items.finish();
    do if (items.add(yield* nested(this.#value(depth + 1)))) yield;
    while (this.#accept(','));
    if (!this.#accept(']')) throw this.#fail('expected `,` or `]`');
    return items.finish();
  }

  *#object(depth: number): Recursion<Json> {
    this.#at++;
    const members = new JsonObjectBuilder(this.#budget);
    if (this.#accept('}')) return yield* members.finish();
    do {
      this.#space();
      if (this.#text[this.#at] !== '"') throw this.#fail('key must be a string');
      const key = this.#string();
      if (!this.#accept(':')) throw this.#fail('expected `:`');
      if (members.set(key, yield* nested(this.#value(depth + 1)))) yield;
    } while (this.#accept(','));
    if (!this.#accept('}')) throw this.#fail('expected `,` or `}`');
    return yield* members.finish();
  }
}

/** Throws {@link QueryError} if the text is not valid JSON. */
export function parseJsonText(text: string, budget: Budget): Work<Json> {
  return new Parser(text, budget).whole();
}
