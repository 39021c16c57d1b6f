/**
 * The one notation in which the console shows and reads keys and values: those of entries, jobs and table cells. It is
 * JSON with literals for the types that JSON lacks:
 *
 *   5n   NaN   -0   undefined   0x00FF   Date(2030-01-31T12:00:00.000Z)   Instant(2030-01-31T12:00:00Z)
 *   PlainDate(2030-01-31)   Map([["a", 1]])   Set([1, 2])
 *
 * Different values have different texts, and `parseLiteral(formatLiteral(value))` equals `value`. This file runs in PD
 * and in the browser. Values are parsed in PD, because some browsers lack Temporal.
 */

/** Thrown for a text that is not a literal. */
export class LiteralError extends Error {
  override name = 'LiteralError';
}

/** An indented list is written on one line up to this length. */
const LINE_LENGTH_MAX = 72;
/** Above the depth of any stored value, and far below that at which the stack overflows. */
const DEPTH_MAX = 500;
const DIGITS = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0').toUpperCase());

export function bytesOf(hex: string): Uint8Array {
  return Uint8Array.from({ length: hex.length >> 1 }, (_, i) => Number.parseInt(hex.slice(2 * i, 2 * i + 2), 16));
}

export function hexOf(bytes: Iterable<number>): string {
  return Array.from(bytes, (byte) => DIGITS[byte]).join('');
}

/** Escapes the characters that are invisible, look like a space, or change the direction of the following text. */
export function visible(text: string): string {
  return text.replace(/(?! )[\p{Cc}\p{Cf}\p{Co}\p{Z}]/gu, (hidden) => `\\u{${hidden.codePointAt(0)?.toString(16)}}`);
}

/** With `indent`, which is the indentation of the current line, a long value takes several lines. */
export function formatLiteral(value: unknown, indent?: string): string {
  if (typeof value === 'string') return visible(JSON.stringify(value));
  if (typeof value === 'bigint') return `${value}n`;
  if (typeof value !== 'object' || value === null) return Object.is(value, -0) ? '-0' : String(value);
  const inner = indent === undefined ? undefined : `${indent}  `;
  const list = (open: string, items: readonly string[], close: string): string => {
    const line = items.join(', ');
    if (inner === undefined || line.length <= LINE_LENGTH_MAX) return open + line + close;
    return `${open}\n${inner}${items.join(`,\n${inner}`)}\n${indent}${close}`;
  };
  const items = (): string[] => Array.from(value as Iterable<unknown>, (item) => formatLiteral(item, inner));
  // Unlike `instanceof`, the tag also identifies the objects of another realm.
  switch (Object.prototype.toString.call(value).slice('[object '.length, -1)) {
    case 'Array':
      return list('[', items(), ']');
    case 'Map':
      return list('Map([', items(), '])');
    case 'Set':
      return list('Set([', items(), '])');
    case 'Uint8Array':
      return `0x${hexOf(value as Uint8Array)}`;
    case 'Date':
      return `Date(${(value as Date).toJSON() ?? 'invalid'})`;
    case 'Temporal.Instant':
      return `Instant(${value})`;
    case 'Temporal.PlainDate':
      return `PlainDate(${value})`;
    default: {
      const members = Object.entries(value).map(
        ([name, item]) => `${formatLiteral(name)}: ${formatLiteral(item, inner)}`,
      );
      return list('{', members, '}');
    }
  }
}

/** Formats a name as a string literal if it is empty or has whitespace, quotes or invisible characters. */
export function formatName(name: string): string {
  return /^[^\p{C}\p{Z}"]+$/u.test(name) ? name : formatLiteral(name);
}

const WORDS = new Map<string, unknown>([
  ['true', true],
  ['false', false],
  ['null', null],
  ['undefined', undefined],
  ['NaN', Number.NaN],
  ['Infinity', Number.POSITIVE_INFINITY],
  ['-Infinity', Number.NEGATIVE_INFINITY],
]);
const ESCAPES = new Map(Object.entries({ b: '\b', f: '\f', n: '\n', r: '\r', t: '\t' }));
const DAY = /^([+-]\d\d)?\d{4}-\d\d-\d\d$/;
const TIME = /^((?:[+-]\d\d)?\d{4}-\d\d-\d\d)T\d\d:\d\d(:\d\d(\.\d{1,3})?)?(Z|[+-]\d\d:\d\d)$/;

class LiteralReader {
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  /** Consumes `token` if it is next. */
  takes(token: string): boolean {
    this.#match(/\s*/y);
    if (!this.#text.startsWith(token, this.#at)) return false;
    this.#at += token.length;
    return true;
  }

  end(): void {
    this.#match(/\s*/y);
    if (this.#at < this.#text.length) throw this.#expected('the end');
  }

  value(depth = 0): unknown {
    if (depth > DEPTH_MAX) throw this.#expected(`at most ${DEPTH_MAX} levels`);
    const next = (): unknown => this.value(depth + 1);
    if (this.takes('[')) return this.#list(']', next);
    if (this.takes('{')) {
      const members = this.#list('}', () => [this.#name(), next()] as const);
      // Unlike an assignment, this makes `__proto__` an ordinary property.
      return Object.fromEntries(this.#distinct(new Map(members), members));
    }
    if (this.takes('Set(')) return new Set(this.#argument(next()));
    if (this.takes('Map(')) {
      const pairs = this.#argument(next());
      if (pairs.some((pair) => !Array.isArray(pair) || pair.length !== 2)) {
        throw new LiteralError('a Map takes pairs, as in Map([["a", 1]])');
      }
      return this.#distinct(new Map(pairs as [unknown, unknown][]), pairs);
    }
    return this.#string() ?? this.#time() ?? this.#word();
  }

  #match(pattern: RegExp): RegExpExecArray | undefined {
    pattern.lastIndex = this.#at;
    const match = pattern.exec(this.#text) ?? undefined;
    this.#at += match?.[0].length ?? 0;
    return match;
  }

  #expected(what: string): LiteralError {
    const found = this.#text.slice(this.#at, this.#at + 20);
    const actual = found === '' ? 'the text ends' : `found ${visible(found)}`;
    return new LiteralError(`expected ${what} at character ${this.#at + 1}, but ${actual}`);
  }

  #list<T>(close: string, item: () => T): T[] {
    const items: T[] = [];
    while (!this.takes(close)) {
      items.push(item());
      if (this.takes(close)) break;
      if (!this.takes(',')) throw this.#expected(`a comma or ${close}`);
    }
    return items;
  }

  #distinct<K>(map: Map<K, unknown>, pairs: readonly unknown[]): Map<K, unknown> {
    if (map.size === pairs.length) return map;
    throw new LiteralError(`the object or Map that ends at character ${this.#at} has the same key twice`);
  }

  #argument(value: unknown): unknown[] {
    if (!Array.isArray(value) || !this.takes(')')) throw this.#expected('one array in parentheses');
    return value;
  }

  #name(): string {
    const name = this.#string() ?? this.#match(/[\p{ID_Continue}$]+/uy)?.[0];
    if (name === undefined) throw this.#expected('the name of a property');
    if (!this.takes(':')) throw this.#expected('a colon');
    return name;
  }

  #string(): string | undefined {
    const quote = this.#match(/["']/y)?.[0];
    if (quote === undefined) return undefined;
    for (let text = ''; ; text += this.#escape()) {
      text += this.#match(quote === '"' ? /[^"\\]*/y : /[^'\\]*/y)?.[0];
      if (this.#at === this.#text.length) throw this.#expected(`a closing ${quote}`);
      if (this.takes(quote)) return text;
    }
  }

  #escape(): string {
    const match = this.#match(/\\(?:(["'\\/bfnrt])|u([\da-fA-F]{4})|u\{((?:10|[\da-fA-F])?[\da-fA-F]{1,4})\})/y);
    if (match === undefined) throw this.#expected('an escape such as \\n, \\\\ or \\u{e9}');
    const [, letter, unit, point = ''] = match;
    if (letter !== undefined) return ESCAPES.get(letter) ?? letter;
    return String.fromCodePoint(Number.parseInt(unit ?? point, 16));
  }

  #time(): unknown {
    const [whole, type = '', body = ''] = this.#match(/(Date|Instant|PlainDate)\(([^()]{0,100})\)/y) ?? [];
    if (whole === undefined) return undefined;
    const text = body.trim().replace(/^(["'])(.*)\1$/, '$2');
    const example = type === 'PlainDate' ? '2030-01-31' : '2030-01-31T12:00:00Z';
    const invalid = new LiteralError(`${visible(whole)} is not valid; write it as in ${type}(${example})`);
    if (type === 'Date') {
      const [date, day] = [new Date(text), TIME.exec(text)?.[1]];
      // `Date` would read February 30 as a day in March.
      const isValid =
        day !== undefined && date.toJSON() !== null && new Date(`${day}T00:00Z`).toJSON()?.startsWith(day);
      if (isValid || text === 'invalid') return date;
      throw invalid;
    }
    // `PlainDate.from` would drop a time of day.
    if (type === 'PlainDate' && !DAY.test(text)) throw invalid;
    try {
      return type === 'Instant' ? Temporal.Instant.from(text) : Temporal.PlainDate.from(text);
    } catch {
      throw invalid;
    }
  }

  #word(): unknown {
    const start = this.#at;
    const word = this.#match(/[\w.+-]*/y)?.[0] ?? '';
    if (WORDS.has(word)) return WORDS.get(word);
    if (/^0x[\da-fA-F]*$/.test(word) && word.length % 2 === 0) return bytesOf(word.slice(2));
    if (/^-?\d+n$/.test(word)) return BigInt(word.slice(0, -1));
    const number = Number(word);
    const isNumber = /^-?(0|[1-9]\d*)(\.\d+)?(e[+-]?\d+)?$/i.test(word) && Number.isFinite(number);
    const isRounded = /^-?\d+$/.test(word) && !Number.isSafeInteger(number) && String(number) !== word;
    if (isNumber && !isRounded) return number;
    if (isNumber) throw new LiteralError(`${word} does not fit into a number; write ${word}n for a bigint`);
    this.#at = start;
    throw this.#expected('a value such as "text", 1, 5n or {"a": true}');
  }
}

/** The inverse of {@link formatLiteral}. As in JavaScript, strings may have single quotes, and property names none. */
export function parseLiteral(text: string): unknown {
  const reader = new LiteralReader(text);
  const value = reader.value();
  reader.end();
  return value;
}

/** Parses a key such as `["users", 7]` or `"shop": ["users", 7]`. As in `db.get`, a single part needs no brackets. */
export function parseKeyLiteral(text: string): { readonly app: string | undefined; readonly parts: unknown[] } {
  const reader = new LiteralReader(text);
  const first = reader.value();
  const app = typeof first === 'string' && reader.takes(':') ? first : undefined;
  const key = app === undefined ? first : reader.value();
  reader.end();
  return { app, parts: Array.isArray(key) ? key : [key] };
}
