/** Parses JSON text into the binary format. Unlike `JSON.parse`, this preserves all digits of 64-bit integers. */
import { utf8 } from '@tessera/base';
import { type Budget, resumable, type Work } from './budget.ts';
import { boundedInteger, EXACT_DIGITS } from './digits.ts';
import { QueryError } from './eval-error.ts';
import { I64_MAX, I64_MIN, U64_MAX } from './int.ts';
import { Json, JsonType } from './json.ts';
import { JSON_NULL, JsonBuilder, jsonOfBoolean, jsonOfBytes, jsonOfInt, jsonOfReal } from './json-build.ts';
import { FRAME_BYTES } from './json-recursion.ts';
import { BACKSLASH, isPlainText, QUOTE } from './json-text.ts';
import { checkLimit } from './limits.ts';
import { Span } from './span.ts';

const END = -1;
const [PLUS, COMMA, MINUS, POINT, ZERO, COLON, LOWER_E] = [0x2b, 0x2c, 0x2d, 0x2e, 0x30, 0x3a, 0x65];
const [OPEN_ARRAY, CLOSE_ARRAY, OPEN_OBJECT, CLOSE_OBJECT] = [0x5b, 0x5d, 0x7b, 0x7d];
const WORDS: ReadonlyMap<number, readonly [string, Json]> = new Map([
  [0x74, ['true', jsonOfBoolean(true)]],
  [0x66, ['false', jsonOfBoolean(false)]],
  [0x6e, ['null', JSON_NULL]],
]);
const PART = new Span();

const closerOf = ({ type }: JsonBuilder): number => (type === JsonType.object ? CLOSE_OBJECT : CLOSE_ARRAY);

/** A method returns null if the text is invalid and the parser is not strict, because an exception costs microseconds. */
// HOT
class Parser {
  readonly #bytes: Uint8Array;
  readonly #start: number;
  readonly #end: number;
  readonly #budget: Budget;
  readonly #isStrict: boolean;
  readonly #open: JsonBuilder[] = [];
  readonly #value = new Json();
  #at = 0;
  /** Otherwise a comma or the end of a container is next. */
  #isValueNext = true;

  constructor({ bytes, start, end }: Span, budget: Budget, isStrict: boolean) {
    this.#bytes = bytes;
    this.#start = this.#at = start;
    this.#end = end;
    this.#budget = budget;
    this.#isStrict = isStrict;
  }

  /** Returns undefined when the slice is used up. */
  advance(): Json | null | undefined {
    const open = this.#open;
    for (;;) {
      const byte = this.#peek();
      let value: Json | null;
      if (this.#isValueNext) {
        checkLimit('jsonTextDepth', open.length);
        if (byte === OPEN_ARRAY || byte === OPEN_OBJECT) {
          const opened = JsonBuilder.of(byte === OPEN_ARRAY ? JsonType.array : JsonType.object, this.#budget);
          this.#budget.allocate(FRAME_BYTES);
          open.push(opened);
          this.#at++;
          if (this.#peek() === closerOf(opened)) this.#isValueNext = false;
          else if (this.#beginMember(opened) === null) return null;
          continue;
        }
        value = this.#scalar(byte);
        if (value === null) return null;
      } else {
        const inner = open[open.length - 1] as JsonBuilder;
        if (byte === COMMA) {
          this.#at++;
          if (this.#beginMember(inner) === null) return null;
          continue;
        }
        if (byte !== closerOf(inner))
          return this.#fail(`expected \`,\` or \`${String.fromCharCode(closerOf(inner))}\``);
        if (inner.sort()) return undefined;
        this.#at++;
        open.pop();
        this.#budget.allocate(-FRAME_BYTES);
        value = inner.finish(this.#value);
      }
      if (open.length === 0) return this.#peek() === END ? value : this.#fail('trailing characters');
      this.#isValueNext = false;
      if ((open[open.length - 1] as JsonBuilder).add(value)) return undefined;
    }
  }

  #fail(what: string): null {
    if (!this.#isStrict) return null;
    const before = PART.set(this.#bytes, this.#start, this.#at).toString();
    let line = 1;
    for (let at = 0; at < before.length; at++) if (before.charCodeAt(at) === 0x0a) line++;
    const column = before.length - before.lastIndexOf('\n') - (this.#at < this.#end ? 0 : 1);
    throw new QueryError(`invalid data type: Illegal Json text: Error("${what}", line: ${line}, column: ${column})`);
  }

  #byteAt(at: number): number {
    return at < this.#end ? (this.#bytes[at] as number) : END;
  }

  /** Skips white space, and returns the next byte. */
  #peek(): number {
    for (; ; this.#at++) {
      const byte = this.#byteAt(this.#at);
      if (byte > 0x20 || (byte !== 0x20 && byte !== 0x09 && byte !== 0x0a && byte !== 0x0d)) return byte;
    }
  }

  /** Reads the key and the colon if the container is an object. */
  #beginMember(container: JsonBuilder): true | null {
    this.#isValueNext = true;
    if (container.type === JsonType.array) return true;
    const key = this.#peek() === QUOTE ? this.#string() : this.#fail('key must be a string');
    if (key === null) return null;
    container.addKey(key);
    if (this.#peek() !== COLON) return this.#fail('expected `:`');
    this.#at++;
    return true;
  }

  #scalar(byte: number): Json | null {
    if (byte === END) return this.#fail('EOF while parsing a value');
    if (byte === QUOTE) {
      const text = this.#string();
      return text && jsonOfBytes(text, undefined, this.#value);
    }
    const known = byte > COLON ? WORDS.get(byte) : undefined;
    if (known === undefined) return this.#number();
    const word = known[0];
    for (let i = 1; i < word.length; i++)
      if (this.#byteAt(this.#at + i) !== word.charCodeAt(i)) return this.#fail('expected ident');
    this.#at += word.length;
    return known[1];
  }

  /** The result is valid until the next call. */
  #string(): Span | null {
    const bytes = this.#bytes;
    const start = this.#at + 1;
    let end = start;
    let isAscii = true;
    for (let byte = this.#byteAt(end); byte !== QUOTE; byte = this.#byteAt(++end)) {
      if (byte >= 0x20 && byte < 0x80 && byte !== BACKSLASH) continue;
      if (byte === END) return this.#fail('EOF while parsing a string');
      if (byte === BACKSLASH) end++;
      isAscii = false;
    }
    this.#at = end + 1;
    if (isAscii || isPlainText(bytes, start, end)) return PART.set(bytes, start, end);
    try {
      return new Span(utf8(JSON.parse(PART.set(bytes, start - 1, end + 1).toString()) as string));
    } catch {
      return this.#fail('control character (\\u0000-\\u001F) found while parsing a string');
    }
  }

  /** Returns the offset after the digits at `from`, or `otherwise` if there are none. */
  #afterDigits(from: number, otherwise: number): number {
    let at = from;
    while ((this.#byteAt(at) - ZERO) >>> 0 < 10) at++;
    return at === from ? otherwise : at;
  }

  #number(): Json | null {
    const start = this.#at;
    const first = this.#byteAt(start) === MINUS ? start + 1 : start;
    const intEnd = this.#byteAt(first) === ZERO ? first + 1 : this.#afterDigits(first, END);
    if (intEnd === END) return this.#fail('expected value');
    const fractionEnd = this.#byteAt(intEnd) === POINT ? this.#afterDigits(intEnd + 1, intEnd) : intEnd;
    const sign = (this.#byteAt(fractionEnd) | 0x20) === LOWER_E ? this.#byteAt(fractionEnd + 1) : END;
    const exponentAt = fractionEnd + (sign === PLUS || sign === MINUS ? 2 : 1);
    const end = (this.#at = sign === END ? fractionEnd : this.#afterDigits(exponentAt, fractionEnd));
    if (end === fractionEnd && end - first <= EXACT_DIGITS) {
      // The digits and the divisor are exact, so the quotient is the nearest double.
      let digits = 0;
      let divisor = first > start ? -1 : 1;
      for (let at = first; at < end; at++) {
        if (at !== intEnd) digits = 10 * digits + ((this.#bytes[at] as number) - ZERO);
        if (at > intEnd) divisor *= 10;
      }
      const isInt = end === intEnd && (digits > 0 || first === start);
      return isInt ? jsonOfInt(digits * divisor, false, this.#value) : jsonOfReal(digits / divisor, this.#value);
    }
    const text = PART.set(this.#bytes, start, end).toString();
    const int = end === intEnd ? boundedInteger(text) : undefined;
    if (int !== undefined && int >= I64_MIN && int <= U64_MAX) return jsonOfInt(int, int >= I64_MAX, this.#value);
    const real = Number(text);
    return Number.isFinite(real) ? jsonOfReal(real, this.#value) : this.#fail('number out of range');
  }
}

/** Throws {@link QueryError} if the text is not valid JSON. */
export function parseJsonText(text: Span, budget: Budget): Json | Work<Json> {
  return resumable(new Parser(text, budget, true)) as Json | Work<Json>;
}

/** Returns null if the text is not valid JSON. */
export function tryParseJsonText(text: Span, budget: Budget): Json | null | Work<Json | null> {
  return resumable(new Parser(text, budget, false));
}
