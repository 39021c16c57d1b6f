/** Implements DATE_FORMAT. */
import type { Budget, Work } from '@tessera/datum/budget';
import { daysInMonth, weekdayOf } from '@tessera/datum/calendar';
import { QueryError } from '@tessera/datum/eval-error';
import { pad, type Time } from '@tessera/datum/time';
import { replaceMatches } from '@tessera/datum/value-writer';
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

const two = (value: number): string => pad(value, 2);
const hour12 = ({ hour }: Time): number => hour % 12 || 12;
const half = ({ hour }: Time): string => (hour < 12 ? 'AM' : 'PM');
/** A negative year is printed as the maximum unsigned 32-bit integer. */
const weekYear = (year: number): string => (year < 0 ? '4294967295' : pad(year, 4));

const PARTS: Readonly<Record<string, (time: Time) => string>> = {
  a: (time) => weekdayName(time).slice(0, 3),
  b: (time) => monthName(time).slice(0, 3),
  c: ({ month }) => String(month),
  D: ({ day }) => `${day}${ORDINALS.get(day) ?? 'th'}`,
  d: ({ day }) => two(day),
  e: ({ day }) => String(day),
  f: ({ micro }) => pad(micro, 6),
  H: ({ hour }) => two(hour),
  h: (time) => two(hour12(time)),
  I: (time) => two(hour12(time)),
  i: ({ minute }) => two(minute),
  j: (time) => pad(dayOfYear(time), 3),
  k: ({ hour }) => String(hour),
  l: (time) => String(hour12(time)),
  M: monthName,
  m: ({ month }) => two(month),
  p: half,
  r: (time) => `${two(hour12(time))}:${two(time.minute)}:${two(time.second)} ${half(time)}`,
  S: ({ second }) => two(second),
  s: ({ second }) => two(second),
  T: ({ hour, minute, second }) => `${two(hour)}:${two(minute)}:${two(second)}`,
  U: (time) => two(weekOf(time, 0)),
  u: (time) => two(weekOf(time, 1)),
  V: (time) => two(weekOf(time, 2)),
  v: (time) => two(yearWeekOf(time, 3).week),
  W: weekdayName,
  w: (time) => String((weekdayOf(time) + 1) % 7),
  X: (time) => weekYear(yearWeekOf(time, 2).year),
  x: (time) => weekYear(yearWeekOf(time, 3).year),
  Y: ({ year }) => pad(year, 4),
  y: ({ year }) => two(year % 100),
};

export function formatTime(time: Time, layout: string, budget: Budget): Work<Uint8Array> {
  return replaceMatches(layout, /%(.?)/gsu, budget, ([, part = '']) => PARTS[part]?.(time) ?? part);
}
