/** Formats JSON as MySQL does, and parses JSON text. */

import { fromUtf8 } from '@tessera/base';
import { base64 } from './base64.ts';
import { Budget, complete, type Work } from './budget.ts';
import { boundedInteger } from './digits.ts';
import { QueryError } from './eval-error.ts';
import { FSP_MAX } from './fsp.ts';
import { type Json, JsonType, LITERAL_TRUE } from './json.ts';
import {
  JSON_NULL,
  JsonArrayBuilder,
  JsonObjectBuilder,
  jsonOfBoolean,
  jsonOfInt,
  jsonOfReal,
  jsonOfText,
  jsonOfUint,
} from './json-build.ts';
import { nested, type Recursion, recurse } from './json-recursion.ts';
import { checkLimit } from './limits.ts';
import { characterStart } from './utf8.ts';
import { ValueWriter } from './value-writer.ts';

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

/** Formats a value as UTF-8 text. */
export function* jsonToText(json: Json, budget: Budget): Work<Uint8Array> {
  const out = new ValueWriter(budget);
  const write = (text: string): boolean => {
    out.text(text);
    return true;
  };
  yield* recurse(writeJson(json, write), budget);
  return out.take();
}

/** The length after which {@link excerptOfJson} stops. An error message would be truncated there anyway. */
const EXCERPT_LENGTH = 2048;

/** Formats the beginning of a value for an error message. */
export function excerptOfJson(json: Json): string {
  let excerpt = '';
  const write = (text: string): boolean => {
    if (excerpt.length < EXCERPT_LENGTH) excerpt += text;
    return excerpt.length < EXCERPT_LENGTH;
  };
  complete(recurse(writeJson(json, write), new Budget()));
  return excerpt;
}

/** Strings are escaped in chunks of this length, because escaping can make a string six times as long. */
const STRING_CHUNK_LENGTH = 16 * 1024;

/** Passes the text of a value to `write` in pieces. It stops early when `write` returns false. */
function* writeJson(json: Json, write: (text: string) => boolean): Recursion<void> {
  if (json.type === JsonType.string && json.value.length > STRING_CHUNK_LENGTH) {
    const bytes = json.textBytes;
    write('"');
    for (let start = 0; start < bytes.length; ) {
      const end = characterStart(bytes, start + STRING_CHUNK_LENGTH);
      if (!write(quoted(fromUtf8(bytes.subarray(start, end))).slice(1, -1))) return;
      start = end;
      yield;
    }
    write('"');
  } else if (json.isContainer) {
    const isObject = json.type === JsonType.object;
    write(isObject ? '{' : '[');
    for (let i = 0; i < json.count; i++) {
      if (!write((i === 0 ? '' : ', ') + (isObject ? `${quoted(json.key(i))}: ` : ''))) return;
      yield* nested(writeJson(json.child(i), write));
    }
    write(isObject ? '}' : ']');
  } else write(textOfScalar(json));
}

function textOfScalar(json: Json): string {
  switch (json.type) {
    case JsonType.literal:
      return json.isNull ? 'null' : String(json.value[0] === LITERAL_TRUE);
    case JsonType.int:
    case JsonType.uint:
      return String(json.integer);
    case JsonType.double:
      return textOfReal(json.number);
    case JsonType.string:
      return quoted(json.text);
    case JsonType.opaque:
      return quoted(`base64:type${json.opaqueType}:${base64(json.opaqueBytes)}`);
    case JsonType.time:
      return quoted(json.duration.withFsp(FSP_MAX).toString());
    default:
      return quoted(json.time.withFsp(FSP_MAX).toString());
  }
}

function quoted(text: string): string {
  return JSON.stringify(text);
}

const NUMBER = /^-?(?:0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?/;
const [INT_MIN, INT_MAX, UINT_MAX] = [-(2n ** 63n), 2n ** 63n - 1n, 2n ** 64n - 1n];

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
      if (value >= INT_MIN && value < INT_MAX) return jsonOfInt(value);
      if (value >= INT_MAX && value <= UINT_MAX) return jsonOfUint(value);
    }
    const value = Number(text);
    if (!Number.isFinite(value)) throw this.#fail('number out of range');
    return jsonOfReal(value);
  }

  *#array(depth: number): Recursion<Json> {
    this.#at++;
    const items = new JsonArrayBuilder(this.#budget);
    if (this.#accept(']')) return items.finish();
    do yield* items.add(yield* nested(this.#value(depth + 1)));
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
      yield* members.set(key, yield* nested(this.#value(depth + 1)));
    } while (this.#accept(','));
    if (!this.#accept('}')) throw this.#fail('expected `,` or `}`');
    return yield* members.finish();
  }
}

/** Throws {@link QueryError} if the text is not valid JSON. */
export function parseJsonText(text: string, budget: Budget): Work<Json> {
  return new Parser(text, budget).whole();
}
