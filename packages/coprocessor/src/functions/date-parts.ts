/** Functions that extract parts of dates and times, such as YEAR, WEEK and HOUR, or that build dates from numbers. */
import { utf8 } from '@tessera/base';
import { dayNumber, daysInMonth, weekdayOf } from '@tessera/datum/calendar';
import { type EvalContext, SqlMode } from '@tessera/datum/context';
import { Duration, HOURS_MAX } from '@tessera/datum/duration';
import { incorrectDatetime } from '@tessera/datum/eval-error';
import { DATE_KIND, type Time } from '@tessera/datum/time';
import { borrowTime, DATE_UNIT } from '../columns/packed-time.ts';
import { addDuration, dateOfDays } from '../data/time-arithmetic.ts';
import { dayOfYear, MONTHS, WEEKDAYS } from '../data/time-format.ts';
import { weekOf, yearWeekOf } from '../data/week.ts';
import {
  bound,
  define,
  type FunctionDefinition,
  type FunctionTable,
  type Kernel,
  withKernel,
} from '../expression/function.ts';
import { complete } from './time-null.ts';

/** Defines a numeric part of a time. `otherwise` handles a date with a zero month or day. */
function part(
  run: (time: Time) => number,
  otherwise: (context: EvalContext, time: Time) => bigint | null,
): FunctionDefinition {
  return withKernel(
    define(['DateTime'], 'Int', (context, time) => (time.isIncomplete ? otherwise(context, time) : BigInt(run(time)))),
    () => (out, row, a, i) => {
      const time = borrowTime(a.numbers[i] as number, a.extras[i] as number);
      return !time.isIncomplete && out.setNumber(row, run(time) + 0);
    },
  );
}

const int = (run: (time: Time) => number): FunctionDefinition =>
  part(
    run,
    complete((time) => BigInt(run(time))),
  );
const ofAnyDate = (run: (time: Time) => number): FunctionDefinition => part(run, (_, time) => BigInt(run(time)));
const text = (run: (time: Time) => string | undefined): FunctionDefinition =>
  define(['DateTime'], 'Bytes', (context, time) => complete((one) => utf8(run(one) ?? ''))(context, time));

/** `run` receives the signed whole seconds and the unsigned microseconds of a duration. */
function ofDuration(run: (seconds: number, micros: number) => number): FunctionDefinition {
  return withKernel(
    define(['Duration'], 'Int', (_, { seconds, micros }) => BigInt(run(seconds, micros))),
    () => (out, row, a, i) => {
      const nanos = a.numbers[i] as number;
      const seconds = Math.trunc(nanos / 1e9) | 0;
      return out.setNumber(row, run(seconds, (Math.abs(nanos - seconds * 1e9) / 1000) | 0));
    },
  );
}

/** YEAR and DAYOFMONTH also accept incomplete dates. */
const orZero = (run: (time: Time) => number): FunctionDefinition =>
  part(run, (context, time) => {
    if (!time.isZero || !context.hasMode(SqlMode.noZeroDate)) return BigInt(run(time));
    context.invalidTime(incorrectDatetime(String(time)));
    return null;
  });

const dateOf: Kernel = (out, row, a, i) => {
  const time = borrowTime(a.numbers[i] as number, a.extras[i] as number);
  if (time.isIncomplete) return false;
  out.copy(row, a, i);
  if (time.type === 'date') return true;
  out.numbers[row] = Math.floor((a.numbers[i] as number) / DATE_UNIT) * DATE_UNIT;
  out.extras[row] = DATE_KIND;
  return true;
};

/** The result for a week in a negative year, which is the maximum unsigned 32-bit integer. */
const YEAR_WEEK_NONE = 4_294_967_295n;

function yearWeek(time: Time, mode: number): bigint {
  const { year, week } = yearWeekOf(time, mode);
  const found = year * 100 + week;
  return found < 0 ? YEAR_WEEK_NONE : BigInt(found);
}

const modeOf = (mode: bigint): number => Number(mode & 7n);

const DAY_NANOS = 86_400_000_000_000n;

function lastDay(context: EvalContext, time: Time): Time | null {
  if (time.month === 0) {
    context.invalidTime(incorrectDatetime(String(time)));
    return null;
  }
  // Day 0 is the last day of the previous month, so the following day is in this month.
  const day = time.day > 0 ? time : addDuration(time, Duration.fromNanos(DAY_NANOS, 0), context);
  const { year, month } = day ?? time;
  return (day ?? time).with({ day: daysInMonth(year, month), hour: 0, minute: 0, second: 0, micro: 0 });
}

function makeDate(context: EvalContext, year: bigint, day: bigint): Time | null {
  if (day < 1n || day > 366n * 9999n || year < 0n || year > 9999n) return null;
  const full = Number(year) + (year < 70n ? 2000 : year < 100n ? 1900 : 0);
  const date = dateOfDays(dayNumber(full, 1, 1) + Number(day) - 1, context);
  return date.isZero ? null : date;
}

const MONTHS_U64 = 12n;

/** Converts a period YYYYMM or YYMM to the months since year 0. */
function monthsOf(period: bigint): bigint {
  const value = BigInt.asUintN(64, period);
  if (value === 0n) return 0n;
  const year = value / 100n;
  const full = year + (year < 70n ? 2000n : year < 100n ? 1900n : 0n);
  return BigInt.asUintN(64, full * MONTHS_U64 + (value % 100n) - 1n);
}

function periodOf(months: bigint): bigint {
  if (months === 0n) return 0n;
  const year = months / MONTHS_U64;
  const full = year + (year < 70n ? 2000n : year < 100n ? 1900n : 0n);
  return full * 100n + (months % MONTHS_U64) + 1n;
}

const makeTime = bound(['Int', 'Int', 'Real'], 'Duration', ({ args, returns }) => (_, hour, minute, second) => {
  const whole = Math.trunc(second);
  if (minute < 0n || minute > 59n || whole < 0 || whole > 59) return null;
  const isUnsigned = args[0]?.isUnsigned === true;
  const isNegative = !isUnsigned && hour < 0n;
  const hours = isUnsigned ? BigInt.asUintN(64, hour) : isNegative ? -hour : hour;
  if (hours > BigInt(HOURS_MAX)) return Duration.longest(isNegative, Math.max(0, returns.decimal));
  const nanos = BigInt(Math.trunc(Math.abs(second % 1) * 1e9));
  const all = (hours * 3600n + minute * 60n + BigInt(whole)) * 1_000_000_000n + nanos;
  const longest = Duration.longest(isNegative, 0).nanos;
  const signed = isNegative ? -all : all;
  const isTooLong = isNegative ? signed < longest : signed > longest;
  return Duration.fromNanos(isTooLong ? longest : signed, returns.decimal);
});

export const datePartFunctions: FunctionTable = {
  Date: withKernel(
    define(
      ['DateTime'],
      'DateTime',
      complete((time) => time.withType('date')),
    ),
    () => dateOf,
  ),
  Year: orZero(({ year }) => year),
  DayOfMonth: orZero(({ day }) => day),
  Month: ofAnyDate(({ month }) => month),
  Quarter: ofAnyDate(({ month }) => Math.trunc((month + 2) / 3)),
  MonthName: text(({ month }) => MONTHS[month - 1]),
  DayName: text((time) => WEEKDAYS[weekdayOf(time)]),
  DayOfWeek: int((time) => ((weekdayOf(time) + 1) % 7) + 1),
  DayOfYear: int(dayOfYear),
  WeekDay: int(weekdayOf),
  WeekOfYear: int((time) => weekOf(time, 3)),
  WeekWithoutMode: int((time) => weekOf(time, 0)),
  WeekWithMode: define(['DateTime', 'Int'], 'Int', (context, time, mode) =>
    complete((one) => BigInt(weekOf(one, modeOf(mode))))(context, time),
  ),
  YearWeekWithoutMode: define(
    ['DateTime'],
    'Int',
    complete((time) => yearWeek(time, 0)),
  ),
  YearWeekWithMode: define(['DateTime', 'Int'], 'Int', (context, time, mode) =>
    complete((one) => yearWeek(one, modeOf(mode)))(context, time),
  ),
  ToDays: int(({ year, month, day }) => dayNumber(year, month, day)),
  ToSeconds: int(({ year, month, day, hour, minute, second }) => {
    return dayNumber(year, month, day) * 86_400 + hour * 3600 + minute * 60 + second;
  }),
  LastDay: define(['DateTime'], 'DateTime', lastDay),
  FromDays: define(['Int'], 'DateTime', (context, days) => dateOfDays(Number(BigInt.asUintN(32, days)), context)),
  MakeDate: define(['Int', 'Int'], 'DateTime', makeDate),
  MakeTime: makeTime,

  Hour: ofDuration((seconds) => Math.trunc(Math.abs(seconds) / 3600)),
  Minute: ofDuration((seconds) => Math.trunc(Math.abs(seconds) / 60) % 60),
  Second: ofDuration((seconds) => Math.abs(seconds) % 60),
  MicroSecond: ofDuration((_, micros) => micros),
  TimeToSec: ofDuration((seconds) => seconds),

  PeriodAdd: define(['Int', 'Int'], 'Int', (_, period, months) => {
    if (period === 0n) return 0n;
    return BigInt.asIntN(64, periodOf(BigInt.asUintN(32, BigInt.asIntN(32, monthsOf(period)) + months)));
  }),
  PeriodDiff: define(['Int', 'Int'], 'Int', (_, a, b) => BigInt.asIntN(64, monthsOf(a) - monthsOf(b))),
};
