/**
 * Parses escapes and character classes. A class becomes an expression for JavaScript's flag `v`, which has the same set
 * operations and Unicode tables. It is only ever tested against one character, so it cannot backtrack.
 */
import { propertyNamed } from './properties.ts';
import { checkDepth, PatternError, type Scanner } from './scanner.ts';

/** A code point, or the source of a set of them. */
export type Characters = number | string;

export const WORD = String.raw`[\p{Alphabetic}\p{M}\p{Nd}\p{Pc}\p{Join_Control}]`;
const UNICODE_CLASSES = new Map([
  ['d', String.raw`\p{Nd}`],
  ['s', String.raw`\p{White_Space}`],
  ['w', WORD],
]);

/** Each value lists the first and the last character of its ranges. */
const ASCII_CLASSES = new Map([
  ['alnum', '09AZaz'],
  ['alpha', 'AZaz'],
  ['ascii', '\0\x7f'],
  ['blank', '\t\t  '],
  ['cntrl', '\0\x1f\x7f\x7f'],
  ['digit', '09'],
  ['graph', '!~'],
  ['lower', 'az'],
  ['print', ' ~'],
  ['punct', '!/:@[`{~'],
  ['space', '\t\r  '],
  ['upper', 'AZ'],
  ['word', '09AZ__az'],
  ['xdigit', '09AFaf'],
]);
const ASCII_NAMES: Readonly<Record<string, string>> = { d: 'digit', s: 'space', w: 'word' };
const CONTROLS: Readonly<Record<string, number>> = { a: 7, t: 9, n: 10, v: 11, f: 12, r: 13 };
const HEX_DIGITS: Readonly<Record<string, number>> = { x: 2, u: 4, U: 8 };
const CASE_DISTANCE = 0x20;

function escaped(character: number): string {
  return `\\u{${character.toString(16)}}`;
}

/** Returns the source of a range. Without Unicode, it includes the other case of ASCII letters if the flags ignore case. */
export function rangeOf(scanner: Scanner, first: number, last: number): string {
  let source = `${escaped(first)}-${escaped(last)}`;
  if (scanner.has('u') || !scanner.has('i')) return `[${source}]`;
  for (let character = Math.max(first, 0x41); character <= Math.min(last, 0x7a); character++)
    if (/[a-z]/i.test(String.fromCharCode(character))) source += escaped(character ^ CASE_DISTANCE);
  return `[${source}]`;
}

function setOf(scanner: Scanner, characters: Characters): string {
  return typeof characters === 'string' ? characters : rangeOf(scanner, characters, characters);
}

/** Without Unicode, a set must not contain a byte that could be a part of a character. */
export function checkedSet(scanner: Scanner, source: string): string {
  if (scanner.has('u') || !new RegExp(source, 'v').test('\u0080\u00ff')) return source;
  throw new PatternError('the pattern can match invalid UTF-8');
}

function complement(scanner: Scanner, source: string, isNegated: boolean): string {
  return checkedSet(scanner, isNegated ? `[^${source}]` : source);
}

function asciiClass(scanner: Scanner, name: string): string | undefined {
  const ranges = ASCII_CLASSES.get(name)?.match(/../gs) ?? undefined;
  return ranges === undefined
    ? undefined
    : `[${ranges.map((range) => rangeOf(scanner, range.charCodeAt(0), range.charCodeAt(1))).join('')}]`;
}

function hexCharacter(scanner: Scanner, letter: string, count: number): number {
  const construct = 'a hexadecimal escape';
  const isBraced = scanner.skipComments().take('{');
  const digits = isBraced
    ? scanner.until('}', construct)
    : Array.from({ length: count }, () => scanner.skipComments().next(construct)).join('');
  const value = /^[\da-f]+$/i.test(digits) ? Number.parseInt(digits, 16) : -1;
  if (value < 0 || value > 0x10_ffff || (value >= 0xd800 && value <= 0xdfff))
    throw new PatternError(`\\${letter}${digits} is not a Unicode character`);
  if (value > 0x7f && letter === 'x' && !isBraced && !scanner.has('u'))
    throw new PatternError('the pattern can match invalid UTF-8');
  return value;
}

function property(scanner: Scanner, isNegated: boolean): string {
  const construct = 'a Unicode class';
  const query = scanner.skipComments().take('{') ? scanner.until('}', construct) : scanner.next(construct);
  if (!scanner.has('u')) throw new PatternError('a Unicode class needs the flag u');
  const name = propertyNamed(query.replace('!=', '='));
  // V8 does not fold the case of this property.
  const source = name === 'ASCII' ? rangeOf(scanner, 0, 0x7f) : `\\p{${name}}`;
  return complement(scanner, source, isNegated !== query.includes('!='));
}

/** Parses what follows a backslash, unless it is an assertion. */
export function parseEscape(scanner: Scanner): Characters {
  const letter = scanner.next('an escape');
  const lower = letter.toLowerCase();
  if (letter === 'p' || letter === 'P') return property(scanner, letter === 'P');
  if (/[dsw]/i.test(letter)) {
    const source = scanner.has('u') ? UNICODE_CLASSES.get(lower) : asciiClass(scanner, ASCII_NAMES[lower] as string);
    return complement(scanner, source as string, letter !== lower);
  }
  const hexDigits = HEX_DIGITS[letter];
  if (hexDigits !== undefined) return hexCharacter(scanner, letter, hexDigits);
  if (/\d/.test(letter)) throw new PatternError('backreferences are not supported');
  const code = letter.codePointAt(0) as number;
  const character = CONTROLS[letter] ?? (code < 0x80 && !/[a-z<>]/i.test(letter) ? code : undefined);
  if (character === undefined) throw new PatternError(`the escape \\${letter} is not valid here`);
  return character;
}

const CLASS = 'a character class';

function member(scanner: Scanner): Characters {
  const character = scanner.next(CLASS);
  const parsed = character === '\\' ? parseEscape(scanner) : (character.codePointAt(0) as number);
  if (typeof parsed === 'number' && parsed > 0x7f && !scanner.has('u'))
    throw new PatternError('a character beyond ASCII in a class needs the flag u');
  return parsed;
}

function memberOrRange(scanner: Scanner): string {
  const first = member(scanner);
  const { at } = scanner.skipComments();
  if (!scanner.take('-') || /[\]-]/.test(scanner.skipComments().peek())) {
    scanner.at = at;
    return setOf(scanner, first);
  }
  const last = member(scanner);
  if (typeof first !== 'number' || typeof last !== 'number' || first > last)
    throw new PatternError('a range must lead from one character to a later one');
  return rangeOf(scanner, first, last);
}

/** Parses `:name:]` or `:^name:]`. Anything else is a nested class. */
function posixClass(scanner: Scanner): string | undefined {
  for (const name of ASCII_CLASSES.keys())
    for (const negation of ['', '^'])
      if (scanner.take(`:${negation}${name}:]`))
        return complement(scanner, asciiClass(scanner, name) as string, negation !== '');
  return undefined;
}

/** The operators have equal precedence, below that of a union, and associate to the left. */
const OPERATORS = new Map<string, (left: string, right: string) => string>([
  ['&&', (left, right) => `[${left}&&${right}]`],
  ['--', (left, right) => `[${left}--${right}]`],
  ['~~', (left, right) => `[[${left}--${right}][${right}--${left}]]`],
]);
/** A symmetric difference doubles the source, so nested ones could grow it exponentially. */
const SOURCE_LENGTH_MAX = 2 ** 20;

/** Parses what follows an opening bracket. */
export function parseClass(scanner: Scanner, depth: number): string {
  checkDepth(depth);
  const isNegated = scanner.skipComments().take('^');
  let union = '';
  while (scanner.skipComments().take('-')) union += setOf(scanner, 0x2d);
  if (union === '' && scanner.take(']')) union = setOf(scanner, 0x5d);
  let complete = (right: string): string => right;
  for (let operators = 0; !scanner.skipComments().take(']');) {
    const operator = OPERATORS.get(scanner.peek() + scanner.peek(1));
    if (operator !== undefined) {
      const left = complete(`[${union}]`);
      checkDepth(depth + ++operators);
      scanner.at += 2;
      complete = (right) => operator(left, right);
      union = '';
    } else if (scanner.take('[')) union += posixClass(scanner) ?? parseClass(scanner, depth + 1);
    else union += memberOrRange(scanner);
    if (complete(union).length > SOURCE_LENGTH_MAX) throw new PatternError('a character class is too complex');
  }
  return complement(scanner, complete(`[${union}]`), isNegated);
}
