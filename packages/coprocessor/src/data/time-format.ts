/** Implements DATE_FORMAT. */
import { utf8 } from '@tessera/base';
import { type Budget, ITEM_UNITS, resumable, type Work } from '@tessera/datum/budget';
import type { ByteSink } from '@tessera/datum/byte-sink';
import { daysInMonth, weekdayOf } from '@tessera/datum/calendar';
import { QueryError } from '@tessera/datum/eval-error';
import { Span } from '@tessera/datum/span';
import { Time, writeClock } from '@tessera/datum/time';
import { weekOf, yearWeekOf } from './week.ts';

export const MONTHS = [
  'January',
  'February',
  'March',
  'April',
  'May',
  'June',
  'July',
  'August',
  'September',
  'October',
  'November',
  'December',
] as const;
export const WEEKDAYS = ['Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday', 'Sunday'] as const;

const ORDINALS = new Map([
  ...[1, 21, 31].map((day) => [day, 'st'] as const),
  ...[2, 22].map((day) => [day, 'nd'] as const),
  ...[3, 23].map((day) => [day, 'rd'] as const),
]);

/** Returns the 1-based day of the year. */
export function dayOfYear({ year, month, day }: Time): number {
  if (month === 0) return day - 32;
  let days = day;
  for (let before = 1; before < month; before++) days += daysInMonth(year, before);
  return days;
}

function monthName({ month }: Time): string {
  const name = MONTHS[month - 1];
  if (name === undefined) throw new QueryError('invalid time format');
  return name;
}

function weekdayName(time: Time): string {
  return WEEKDAYS[weekdayOf(time)] as string;
}

const hour12 = ({ hour }: Time): number => hour % 12 || 12;
const half = ({ hour }: Time): string => (hour < 12 ? 'AM' : 'PM');
/** A negative year is printed as the maximum unsigned 32-bit integer. */
const weekYear = (time: Time, mode: number): number => yearWeekOf(time, mode).year >>> 0;

const PARTS: Readonly<Record<string, (time: Time, out: ByteSink) => unknown>> = {
  a: (time, out) => (out.text(weekdayName(time)).length -= weekdayName(time).length - 3),
  b: (time, out) => (out.text(monthName(time)).length -= monthName(time).length - 3),
  c: ({ month }, out) => out.digits(month),
  D: ({ day }, out) => out.digits(day).text(ORDINALS.get(day) ?? 'th'),
  d: ({ day }, out) => out.digits(day, 2),
  e: ({ day }, out) => out.digits(day),
  f: ({ micro }, out) => out.digits(micro, 6),
  H: ({ hour }, out) => out.digits(hour, 2),
  h: (time, out) => out.digits(hour12(time), 2),
  I: (time, out) => out.digits(hour12(time), 2),
  i: ({ minute }, out) => out.digits(minute, 2),
  j: (time, out) => out.digits(dayOfYear(time), 3),
  k: ({ hour }, out) => out.digits(hour),
  l: (time, out) => out.digits(hour12(time)),
  M: (time, out) => out.text(monthName(time)),
  m: ({ month }, out) => out.digits(month, 2),
  p: (time, out) => out.text(half(time)),
  r: (time, out) => writeClock(out, hour12(time), time.minute, time.second).text(' ').text(half(time)),
  S: ({ second }, out) => out.digits(second, 2),
  s: ({ second }, out) => out.digits(second, 2),
  T: ({ hour, minute, second }, out) => writeClock(out, hour, minute, second),
  U: (time, out) => out.digits(weekOf(time, 0), 2),
  u: (time, out) => out.digits(weekOf(time, 1), 2),
  V: (time, out) => out.digits(weekOf(time, 2), 2),
  v: (time, out) => out.digits(yearWeekOf(time, 3).week, 2),
  W: (time, out) => out.text(weekdayName(time)),
  w: (time, out) => out.digits((weekdayOf(time) + 1) % 7),
  X: (time, out) => out.digits(weekYear(time, 2), 4),
  x: (time, out) => out.digits(weekYear(time, 3), 4),
  Y: ({ year }, out) => out.digits(year, 4),
  y: ({ year }, out) => out.digits(year % 100, 2),
};
const PART_OF_BYTE = Array.from({ length: 256 }, (_, byte) => PARTS[String.fromCharCode(byte)]);
const PERCENT = 0x25;

/** Formats times. `advance` writes the rest of the layout, unless the slice is used up first. */
export class TimeFormatter {
  readonly #budget: Budget;
  readonly #time = Time.zero('date', 0);
  #layout = new Span();
  #out: ByteSink | undefined;

  constructor(budget: Budget) {
    this.#budget = budget;
  }

  /** This consumes `layout`. The month and the day must not be zero. */
  format(time: Time, layout: Span, out: ByteSink): ByteSink | Work<ByteSink> {
    this.#time.copy(time);
    this.#layout = layout.isAscii ? layout : new Span(utf8(layout.toString()));
    this.#out = out;
    return resumable(this);
  }

  // HOT
  advance(): ByteSink | undefined {
    const layout = this.#layout;
    const out = this.#out as ByteSink;
    while (layout.start < layout.end) {
      const byte = layout.bytes[layout.start++] as number;
      if (byte !== PERCENT) out.u8(byte);
      else if (layout.start < layout.end) {
        const letter = layout.bytes[layout.start++] as number;
        if (PART_OF_BYTE[letter]?.(this.#time, out) === undefined) out.u8(letter);
        if (this.#budget.spend(ITEM_UNITS / 2)) return undefined;
      }
    }
    return out;
  }
}
