/** Implements STR_TO_DATE. */
import { type Budget, ITEM_UNITS, type Work } from '@tessera/datum/budget';
import type { EvalContext } from '@tessera/datum/context';
import { digitsEnd, valueOfDigits } from '@tessera/datum/digits';
import { dataTruncated } from '@tessera/datum/eval-error';
import { Time } from '@tessera/datum/time';
import { validTime } from '@tessera/datum/time-check';
import { fullYear } from '@tessera/datum/time-text';
import { MONTHS } from './time-format.ts';

export interface Scanned {
  readonly isTime: boolean;
  /** If parsing failed, this has the fields that were read before the failure. */
  readonly time: Time;
}

/** Consumes the start of the string and returns the rest, or undefined if the string does not match. */
type Reader = (scan: Scan, text: string) => string | undefined;

function number(
  digits: number,
  isRight: (value: number) => boolean,
  take: (scan: Scan, value: number) => void,
): Reader {
  return (scan, text) => {
    const end = digitsEnd(text.slice(0, digits), 0);
    if (end === 0 || !isRight(valueOfDigits(text, 0, end))) return undefined;
    take(scan, valueOfDigits(text, 0, end));
    return text.slice(end);
  };
}

function set(part: 'month' | 'day' | 'minute' | 'second', most: number): Reader {
  return number(
    2,
    (value) => value <= most,
    ({ parts }, value) => {
      parts[part] = value;
    },
  );
}

function year(digits: number): Reader {
  return ({ parts }, text) => {
    const end = digitsEnd(text.slice(0, digits), 0);
    if (end === 0) return undefined;
    parts.year = end <= 2 ? fullYear(valueOfDigits(text, 0, end)) : valueOfDigits(text, 0, end);
    return text.slice(end);
  };
}

function month(letters: number | undefined): Reader {
  return ({ parts }, text) => {
    const start = text.slice(0, 'September'.length).toLowerCase();
    const index = MONTHS.findIndex((name) => start.startsWith(name.slice(0, letters).toLowerCase()));
    if (index === -1) return undefined;
    parts.month = index + 1;
    return text.slice(letters ?? (MONTHS[index] as string).length);
  };
}

/** Skips to the first match of `stop`. */
function skipTo(stop: RegExp): Reader {
  return (_, text) => text.slice(stop.exec(text)?.index ?? text.length);
}

/** Reads hh:mm:ss or a prefix of it. */
function clock(isRight: (hour: number) => boolean): Reader {
  return ({ parts }, text) => {
    let rest = text;
    for (const part of ['hour', 'minute', 'second'] as const) {
      const found = /^\d\d?/.exec(rest)?.[0];
      const value = Number(found);
      if (found === undefined || (part === 'hour' ? !isRight(value) : value > 59)) return undefined;
      parts[part] = value;
      rest = rest.slice(found.length);
      if (part === 'second') return rest;
      rest = rest.trim();
      if (rest !== '' && !rest.startsWith(':')) return undefined;
      rest = rest.slice(1).trim();
      if (rest === '') return rest;
    }
    return rest;
  };
}

const isHour12 = (hour: number): boolean => hour >= 1 && hour <= 12;
const clock12 = clock(isHour12);

const readers = {
  hour12: number(2, isHour12, (scan, value) => {
    scan.parts.hour = value;
    scan.hour12 = value;
  }),
  hour24: number(
    2,
    (value) => value <= 23,
    (scan, value) => {
      scan.parts.hour = value;
      scan.hasHour24 = true;
    },
  ),
} satisfies Record<string, Reader>;

const READERS: Readonly<Record<string, Reader>> = {
  b: month(3),
  c: set('month', 12),
  d: set('day', 31),
  e: set('day', 31),
  f: ({ parts }, text) => {
    const digits = /^\d{0,6}/.exec(text)?.[0] ?? '';
    parts.micro = Number(digits.padEnd(6, '0'));
    return text.slice(digits.length);
  },
  H: readers.hour24,
  h: readers.hour12,
  I: readers.hour12,
  i: set('minute', 59),
  j: number(
    3,
    (value) => value > 0,
    () => undefined,
  ),
  k: readers.hour24,
  l: readers.hour12,
  M: month(undefined),
  m: set('month', 12),
  p: (scan, text) => {
    const found = /^[ap]m/i.exec(text)?.[0];
    if (found === undefined) return undefined;
    scan.half = found.toLowerCase() as 'am' | 'pm';
    return text.slice(found.length);
  },
  r: (scan, text) => {
    const rest = clock12(scan, text);
    if (rest === undefined) return undefined;
    const { parts } = scan;
    parts.hour %= 12;
    const after = rest.trim();
    if (after === '') return after;
    const found = /^[ap]m/i.exec(after)?.[0].toLowerCase();
    if (found === 'pm') parts.hour += 12;
    return found === undefined ? undefined : after.slice(2);
  },
  S: set('second', 59),
  s: set('second', 59),
  T: clock((hour) => hour <= 23),
  Y: year(4),
  y: year(2),
  '#': skipTo(/\D/),
  '.': skipTo(/[^!-/:-@[-`{-~]/),
  '@': skipTo(/\P{Alphabetic}/u),
};

class Scan {
  readonly parts: Time = Time.zero('datetime', 0);
  hour12: number | undefined;
  hasHour24 = false;
  /** 'none' means that the string ended before AM or PM. */
  half: 'am' | 'pm' | 'none' | undefined;
  hasRest = false;

  *read(text: string, layout: string, budget: Budget): Work<boolean> {
    let rest = text.trim();
    let wanted = layout.trim();
    for (; wanted !== ''; wanted = wanted.trim()) {
      const start = wanted.startsWith('%') ? 1 : 0;
      if (start === wanted.length) return false;
      const token = wanted.slice(0, start + ((wanted.codePointAt(start) as number) > 0xffff ? 2 : 1));
      const part = start === 0 ? undefined : token.slice(1);
      if (rest === '') {
        if (part === 'p') this.half = 'none';
        if (part === 'H') this.hasHour24 = true;
        return true;
      }
      const reader = part === undefined ? undefined : READERS[part];
      const after = reader === undefined ? literal(token, rest) : reader(this, rest);
      if (after === undefined) return false;
      rest = after.trim();
      wanted = wanted.slice(token.length);
      if (budget.spend(2 * ITEM_UNITS)) yield;
    }
    this.hasRest = rest !== '';
    return true;
  }

  /** Converts the hour and the AM or PM marker to the 24-hour clock. */
  settleHour(): boolean {
    const { parts } = this;
    if (this.half === undefined) {
      if (this.hour12 === 12) parts.hour = 0;
      return true;
    }
    if (this.hasHour24 || parts.hour === 0) return false;
    if (parts.hour === 12) parts.hour = this.half === 'am' ? 0 : 12;
    else if (this.half === 'pm') parts.hour += 12;
    return true;
  }
}

function literal(token: string, text: string): string | undefined {
  return text.startsWith(token) ? text.slice(token.length) : undefined;
}

const CHECKED = new Time('date', 0);

export function* scanTime(text: string, layout: string, context: EvalContext): Work<Scanned> {
  const scan = new Scan();
  const isRead = (yield* scan.read(text, layout, context.budget)) && scan.settleHour();
  const time = scan.parts;
  const isTime = isRead && validTime(context, CHECKED.copy(time)) !== undefined;
  if (isTime && scan.hasRest) context.warn(dataTruncated());
  return { isTime, time };
}
