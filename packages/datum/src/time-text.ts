/**
 * Parses times from strings, such as `2022-12-24 18:30:00.5`. The fields may be separated by any punctuation or not at
 * all. A `T` may precede the time of day, and a time zone may follow it.
 */

import { utf8 } from '@tessera/base';
import type { EvalContext } from './context.ts';
import { digitsEnd, power, valueOfDigits } from './digits.ts';
import { EvaluationError, incorrectDatetime } from './eval-error.ts';
import { FSP_MAX, parseFraction, roundMicros, SECOND_MICROS } from './fsp.ts';
import type { Span } from './span.ts';
import { Time, type TimeType } from './time.ts';
import { localSecondsOf, validTime } from './time-check.ts';

const U32_MAX = 2 ** 32 - 1;
const PARTS = 6;

export interface WantedTime {
  /** If the type is undefined, the result is a date unless the string has a time of day. */
  readonly type: TimeType | undefined;
  readonly fsp: number;
  readonly isRounded: boolean;
}

/** Throws {@link EvaluationError} if the string is not a valid time. */
export function timeOfText(text: string, wanted: WantedTime, context: EvalContext): Time {
  const found = parseTime(text.trim(), wanted, context);
  if (found === undefined) throw incorrectDatetime(text);
  return found;
}

/** Runs a function, and returns undefined if it throws an {@link EvaluationError}. */
export function attempt<T>(run: () => T): T | undefined {
  try {
    return run();
  } catch (error) {
    if (!(error instanceof EvaluationError)) throw error;
    return undefined;
  }
}

/** The form in which MySQL prints times, in which `0` stands for any digit. It may end after the date or the seconds. */
const USUAL = utf8('0000-00-00 00:00:00.000000');
const DATE_LENGTH = 10;
const FRACTION_AT = 20;
const ZERO = 0x30;

function isUsual({ bytes, start, length }: Span): boolean {
  if (length !== DATE_LENGTH && (length < FRACTION_AT - 1 || length === FRACTION_AT || length > USUAL.length))
    return false;
  for (let i = 0; i < length; i++)
    if (((bytes[start + i] as number) ^ (USUAL[i] as number)) > (USUAL[i] === ZERO ? 9 : 0)) return false;
  return true;
}

/** Returns the value of `count` digits, of which those after the end of the string are 0. */
function fieldOf({ bytes, start, end }: Span, offset: number, count: number): number {
  let value = 0;
  for (let at = start + offset; at < start + offset + count; at++)
    value = 10 * value + (at < end ? (bytes[at] as number) - ZERO : 0);
  return value;
}

const PARSED = new Time('date', 0);

/** Like {@link timeOfText}, but without an allocation for the usual form. The result is valid until the next call. */
export function timeOfSpan(text: Span, wanted: WantedTime, context: EvalContext): Time {
  if (!isUsual(text)) return timeOfText(text.toString(), wanted, context);
  const { type = text.length === DATE_LENGTH ? 'date' : 'datetime', fsp, isRounded } = wanted;
  const exact = fieldOf(text, FRACTION_AT, FSP_MAX);
  const micro = isRounded ? roundMicros(exact, fsp) : exact - (exact % power(FSP_MAX - fsp));
  PARSED.setKind(type, fsp).setDate(fieldOf(text, 0, 4), fieldOf(text, 5, 2), fieldOf(text, 8, 2));
  const found = carried(
    context,
    PARSED.setClock(fieldOf(text, 11, 2), fieldOf(text, 14, 2), fieldOf(text, 17, 2), micro),
  );
  if (found === undefined) throw incorrectDatetime(text.toString());
  return found;
}

function parseTime(text: string, wanted: WantedTime, context: EvalContext): Time | undefined {
  const split = splitParts(text);
  const zoned = split && takeOffset(split);
  if (split === undefined || zoned === undefined) return undefined;
  const { parts, separators } = split;
  const hasFraction = parts.length === PARTS + 1 || parts.length === 2;
  if ((hasFraction && separators[parts.length - 2] !== '.') || parts.length > PARTS + 1) return undefined;
  const type = wanted.type ?? guessedType(parts);
  const numbers = parts.length <= 2 ? numbersOfWhole(parts) : numbersOf(parts);
  if (numbers === undefined) return undefined;
  const micro = parseFraction(hasFraction ? (parts.at(-1) as string) : '', wanted.fsp, wanted.isRounded);
  const [year, month, day, hour, minute, second] = numbers;
  const time = carried(context, new Time(type, wanted.fsp, year, month, day, hour, minute, second, micro));
  return time && zoned.offset !== undefined ? moved(context, time, zoned.offset) : time;
}

function guessedType(parts: readonly string[]): TimeType {
  if (parts.length === 3) return 'date';
  return parts.length === 1 && /^(\d{5,6}|\d{8})$/.test(parts[0] as string) ? 'date' : 'datetime';
}

interface Split {
  /** The groups of digits. */
  readonly parts: string[];
  readonly separators: readonly string[];
}

const isSpace = (code: number): boolean => code === 0x20 || (code >= 0x09 && code <= 0x0d && code !== 0x0b);
const isPunctuation = (code: number): boolean =>
  code > 0x20 && code < 0x7f && (code - 0x30) >>> 0 > 9 && ((code | 0x20) - 0x61) >>> 0 > 25;

function splitParts(text: string): Split | undefined {
  const parts: string[] = [];
  const separators: string[] = [];
  for (let at = 0; at < text.length || at === 0;) {
    const end = digitsEnd(text, at);
    // The longest valid form also has a fraction and the two parts of a time zone.
    if (end === at || parts.push(text.slice(at, end)) > PARTS + 3) return undefined;
    if (end === text.length) break;
    const first = text[end] as string;
    const isLetter = first === 'T' || first === 'Z';
    const isBlank = isSpace(text.charCodeAt(end));
    at = isLetter ? end + 1 : end;
    while (!isLetter && at < text.length && (isBlank ? isSpace : isPunctuation)(text.charCodeAt(at))) at++;
    if (at === end || ((first === 'T' || isBlank) && parts.length !== 3)) return undefined;
    if (first === 'Z' && parts.length !== PARTS && parts.length !== PARTS + 1) return undefined;
    // Only `T` or `Z` may be the last separator.
    if (at === text.length && !isLetter) return undefined;
    separators.push(text.slice(end, at));
  }
  return { parts, separators };
}

const SIGNS = new Set(['+', '-']);

/**
 * Removes a trailing time zone (`Z`, `+08`, `+0800` or `+08:00`) and returns its offset in seconds, if there is one.
 */
function takeOffset({ parts, separators }: Split): { readonly offset: number | undefined } | undefined {
  const none = { offset: undefined };
  const count = parts.length;
  if (count < PARTS) return none;
  if (separators.at(-1) === 'Z' && separators.length === count) return { offset: 0 };
  if (separators.length !== count - 1) return undefined;
  const last = separators.at(-1) as string;
  const before = separators.at(-2) as string;
  const hasMinutes = last === ':' && SIGNS.has(before) && (count === PARTS + 3 || count === PARTS + 2);
  const isHour = SIGNS.has(last) && (count === PARTS + 1 || (count === PARTS + 2 && before === '.'));
  if (!hasMinutes && !isHour) return count > PARTS + 1 ? undefined : none;
  const minutes = hasMinutes ? (parts.pop() as string) : '';
  const hours = parts.pop() as string;
  return offsetOf(hasMinutes ? before : last, hours, minutes);
}

function offsetOf(sign: string, hours: string, minutes: string): { readonly offset: number } | undefined {
  const found = /^(\d\d)(\d\d)?$/.exec(hours + minutes);
  if (found === null || (minutes !== '' && hours.length !== 2)) return undefined;
  const hour = Number(found[1]);
  const minute = Number(found[2] ?? 0);
  if (hour * 60 + minute > 14 * 60 || minute > 59 || (sign === '-' && hour + minute === 0)) return undefined;
  return { offset: (sign === '-' ? -60 : 60) * (hour * 60 + minute) };
}

/** Expands a two-digit year: 69 is 2069, and 70 is 1970. */
export function fullYear(year: number): number {
  return year <= 69 ? 2000 + year : year <= 99 ? 1900 + year : year;
}

function numbersOf(parts: readonly string[]): number[] | undefined {
  const numbers: number[] = [];
  for (let i = 0; i < Math.min(PARTS, parts.length); i++) {
    const number = valueOfDigits(parts[i] as string, 0, (parts[i] as string).length);
    if (number > U32_MAX) return undefined;
    numbers.push(number);
  }
  if (parts[0]?.length === 2 && parts.some((part) => /[1-9]/.test(part))) numbers[0] = fullYear(numbers[0] as number);
  return numbers;
}

/** Parses a time without separators. The total number of digits determines the length of the year. */
function numbersOfWhole([digits = '', fraction]: readonly string[]): number[] | undefined {
  const { length } = digits;
  if (length < 5 || length > 14 || length === 13) return undefined;
  if (fraction !== undefined && length !== 10 && length !== 12 && length !== 14) return undefined;
  const yearDigits = length === 14 || length === 8 ? 4 : 2;
  const year = Number(digits.slice(0, yearDigits));
  const rest = digits.slice(yearDigits).match(/\d\d?/g) ?? [];
  return [yearDigits === 2 ? fullYear(year) : year, ...rest.map(Number)];
}

/** Carries a fraction that was rounded up into the next second. Returns undefined if that reaches an invalid date. */
export function carry(time: Time): Time | undefined {
  const { hour, minute, second, micro } = time;
  if (micro < SECOND_MICROS) return time;
  if (second < 59) return time.setClock(hour, minute, second + 1, 0);
  if (second === 59 && minute < 59) return time.setClock(hour, minute + 1, 0, 0);
  if (second === 59 && minute === 59 && hour < 23) return time.setClock(hour + 1, 0, 0, 0);
  const local = localSecondsOf(time);
  return local === undefined ? undefined : time.setSeconds(local + 1, 0);
}

/** Like {@link carry}, but also returns undefined for any other invalid time. */
export const carried = (context: EvalContext, time: Time): Time | undefined => carry(time) && validTime(context, time);

/** Converts from the time zone in the string to that of the request. */
function moved(context: EvalContext, time: Time, offset: number): Time | undefined {
  const local = localSecondsOf(time);
  if (local === undefined) return undefined;
  return validTime(context, time.setSeconds(context.config.timeZone.toLocal(local - offset), time.micro));
}
