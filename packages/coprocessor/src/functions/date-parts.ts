/** Functions that extract parts of dates and times, such as YEAR, WEEK and HOUR, or that build dates from numbers. */
import { dayNumber, daysInMonth, weekdayOf } from '@tessera/datum/calendar';
import { type EvalContext, SqlMode } from '@tessera/datum/context';
import { Duration, HOURS_MAX, NANOS_MAX } from '@tessera/datum/duration';
import type { EvalType } from '@tessera/datum/field-type';
import {
  addInts,
  asUnsigned,
  divideInts,
  type Int,
  lowBits,
  multiplyInts,
  remainderOfInts,
  subtractInts,
} from '@tessera/datum/int';
import type { Time } from '@tessera/datum/time';
import { fullYear } from '@tessera/datum/time-text';
import { addNanos, dateOfDays } from '../data/time-arithmetic.ts';
import { dayOfYear, MONTHS, WEEKDAYS } from '../data/time-format.ts';
import { weekOf, yearWeekOf } from '../data/week.ts';
import { bound, define, type FunctionDefinition, type FunctionTable, type Result } from '../expression/function.ts';
import { incorrect } from './time-null.ts';

/** Defines a function that requires a nonzero month and day. */
const ofDate = <R extends EvalType>(returns: R, run: (time: Time) => Result<R>): FunctionDefinition =>
  define(['DateTime'], returns, (context, time) => (time.isIncomplete ? incorrect(time, context) : run(time)));

const withMode = (run: (time: Time, mode: number) => number): FunctionDefinition =>
  define(['DateTime', 'Int'], 'Int', (context, time, mode) =>
    time.isIncomplete ? incorrect(time, context) : run(time, lowBits(mode, 32) & 7),
  );

/** YEAR and DAYOFMONTH also accept incomplete dates. */
const unlessZero = (part: number, time: Time, context: EvalContext): number | null =>
  time.isZero && context.hasMode(SqlMode.noZeroDate) ? incorrect(time, context) : part;

/** The result for a week in a negative year is the maximum unsigned 32-bit integer. */
function yearWeek(time: Time, mode: number): number {
  const { year, week } = yearWeekOf(time, mode);
  return Math.max(-1, year * 100 + week) >>> 0;
}

const DAY_NANOS = 86_400e9;

function lastDay(context: EvalContext, time: Time): Time | null {
  if (time.month === 0) return incorrect(time, context);
  // Day 0 is the last day of the previous month, so the following day is in this month.
  const date = time.day > 0 ? time : (addNanos(time, DAY_NANOS, context) ?? time);
  return date.setDate(date.year, date.month, daysInMonth(date.year, date.month)).setClock(0, 0, 0, 0);
}

function makeDate(context: EvalContext, year: Int, day: Int): Time | null {
  if (day < 1 || day > 366 * 9999 || year < 0 || year > 9999) return null;
  const date = dateOfDays(dayNumber(fullYear(Number(year)), 1, 1) + Number(day) - 1, context);
  return date.isZero ? null : date;
}

/** Converts a period YYYYMM or YYMM to the months since year 0. */
function monthsOf(period: Int): Int {
  if (period === 0) return 0;
  const year = divideInts(asUnsigned(period), 100);
  const month = Number(remainderOfInts(asUnsigned(period), 100));
  return addInts(multiplyInts(typeof year === 'number' ? fullYear(year) : year, 12), month - 1);
}

const periodOf = (months: number): number =>
  months === 0 ? 0 : fullYear(Math.trunc(months / 12)) * 100 + (months % 12) + 1;

const DURATION = new Duration(0, 0);

const makeTime = bound(['Int', 'Int', 'Real'], 'Duration', ({ args, returns }) => (_, hour, minute, second) => {
  const whole = Math.trunc(second);
  if (minute < 0 || minute > 59 || whole < 0 || whole > 59) return null;
  const isNegative = hour < 0 && args[0]?.isUnsigned !== true;
  const hours = hour < 0 && !isNegative ? Number.POSITIVE_INFINITY : Math.abs(Number(hour));
  if (hours > HOURS_MAX) return Duration.longest(isNegative, Math.max(0, returns.decimal));
  const nanos = (hours * 3600 + Number(minute) * 60 + whole) * 1e9 + Math.trunc(Math.abs(second - whole) * 1e9);
  return Duration.fromNanos(Math.min(nanos, NANOS_MAX) * (isNegative ? -1 : 1), returns.decimal, DURATION);
});

export const datePartFunctions: FunctionTable = {
  Date: ofDate('DateTime', (time) => time.convertTo('date')),
  Year: define(['DateTime'], 'Int', (context, time) => unlessZero(time.year, time, context)),
  DayOfMonth: define(['DateTime'], 'Int', (context, time) => unlessZero(time.day, time, context)),
  Month: define(['DateTime'], 'Int', (_, { month }) => month),
  Quarter: define(['DateTime'], 'Int', (_, { month }) => ((month + 2) / 3) | 0),
  MonthName: ofDate('Bytes', ({ month }) => MONTHS[month - 1] ?? ''),
  DayName: ofDate('Bytes', (time) => WEEKDAYS[weekdayOf(time)] ?? ''),
  DayOfWeek: ofDate('Int', (time) => ((weekdayOf(time) + 1) % 7) + 1),
  DayOfYear: ofDate('Int', dayOfYear),
  WeekDay: ofDate('Int', weekdayOf),
  WeekOfYear: ofDate('Int', (time) => weekOf(time, 3)),
  WeekWithoutMode: ofDate('Int', (time) => weekOf(time, 0)),
  WeekWithMode: withMode(weekOf),
  YearWeekWithoutMode: ofDate('Int', (time) => yearWeek(time, 0)),
  YearWeekWithMode: withMode(yearWeek),
  ToDays: ofDate('Int', ({ year, month, day }) => dayNumber(year, month, day)),
  ToSeconds: ofDate('Int', ({ year, month, day, hour, minute, second }) => {
    return dayNumber(year, month, day) * 86_400 + hour * 3600 + minute * 60 + second;
  }),
  LastDay: define(['DateTime'], 'DateTime', lastDay),
  FromDays: define(['Int'], 'DateTime', (context, days) => dateOfDays(lowBits(days, 32) >>> 0, context)),
  MakeDate: define(['Int', 'Int'], 'DateTime', makeDate),
  MakeTime: makeTime,

  Hour: define(['Duration'], 'Int', (_, { hour }) => hour),
  Minute: define(['Duration'], 'Int', (_, { minute }) => minute),
  Second: define(['Duration'], 'Int', (_, { second }) => second),
  MicroSecond: define(['Duration'], 'Int', (_, { micro }) => micro),
  TimeToSec: define(['Duration'], 'Int', (_, { seconds, nanos }) => seconds * Math.sign(nanos)),

  PeriodAdd: define(['Int', 'Int'], 'Int', (_, period, months) => {
    return period === 0 ? 0 : periodOf((lowBits(monthsOf(period), 32) + lowBits(months, 32)) >>> 0);
  }),
  PeriodDiff: define(['Int', 'Int'], 'Int', (_, a, b) => subtractInts(monthsOf(a), monthsOf(b))),
};
