/** Adds durations and intervals to dates and times. */

import { daysInMonth, isLeapYear, partsOfSeconds, secondsOf } from '@tessera/datum/calendar';
import type { EvalContext } from '@tessera/datum/context';
import type { Duration } from '@tessera/datum/duration';
import { dataTruncated, datetimeFunctionOverflow, incorrectDatetime } from '@tessera/datum/eval-error';
import type { Time, TimeParts } from '@tessera/datum/time';
import { checkedTime, localSecondsOf, unixSecondsOf } from '@tessera/datum/time-check';
import { attempt } from '@tessera/datum/time-text';
import type { Interval } from './interval.ts';

const DAY_SECONDS = 86_400;
const MICROS = 1_000_000;
const SECOND_NANOS = 1_000_000_000n;
const YEAR_MAX = 9999;

/** Normalizes a date. Day 0 is the previous day, month 0 is the previous December, and February 31 is in March. */
function normalized(time: Time, context: EvalContext): Time {
  const { year, month, day } = time;
  if (time.type === 'timestamp' || (!time.isIncomplete && day <= daysInMonth(year, month))) return time;
  if (month === 0 && year === 0) throw incorrectDatetime(String(time));
  const first = month === 0 ? { year: year - 1, month: 12, day: 1 } : { year, month, day: 1 };
  return checkedTime(context, { ...time, ...partsOfSeconds(secondsOf(first, time) + (day - 1) * DAY_SECONDS) });
}

/** Returns the date and time fields after adding an offset, or undefined if the time is invalid. */
function later(
  time: Time,
  by: { seconds: bigint; nanos: bigint },
  context: EvalContext,
): Partial<TimeParts> | undefined {
  const isTimestamp = time.type === 'timestamp';
  const from = isTimestamp ? unixSecondsOf(context, time) : localSecondsOf(time);
  if (from === undefined) return undefined;
  // Centuries in microseconds exceed 2^53, so seconds and microseconds are added separately.
  const sum = time.micro + Number((by.nanos % SECOND_NANOS) / 1000n);
  const seconds = from + Number(by.seconds + by.nanos / SECOND_NANOS) + Math.floor(sum / MICROS);
  const local = isTimestamp ? context.config.timeZone.toLocal(seconds) : seconds;
  return { ...partsOfSeconds(local), micro: ((sum % MICROS) + MICROS) % MICROS };
}

/** Returns the sum as a timestamp, or undefined if it is out of range. */
export function addDuration(time: Time, duration: Duration, context: EvalContext): Time | undefined {
  return attempt(() => {
    const from = normalized(time, context);
    const parts = later(from, { seconds: 0n, nanos: duration.nanos }, context);
    return parts && checkedTime(context, { ...from, ...parts, type: 'timestamp', fsp: time.fsp });
  });
}

const INTERVAL_SECONDS_MAX = BigInt(10_000 * 365 * DAY_SECONDS);

/** Throws {@link EvaluationError} if the result is out of range. */
export function addInterval(time: Time, interval: Interval, context: EvalContext): Time {
  const { months, seconds } = interval;
  if (seconds > INTERVAL_SECONDS_MAX || seconds < -INTERVAL_SECONDS_MAX) throw datetimeFunctionOverflow();
  const parts = later(time, interval, context);
  if (parts === undefined) throw dataTruncated();
  const moved = checkedTime(context, { ...time, ...parts });
  const found = moved.year === 0 ? moved.with({ month: 0, day: 0 }) : moved;
  return months === 0n ? found : addMonths(found, Number(months));
}

function addMonths(time: Time, months: number): Time {
  const all = time.year * 12 + time.month - 1 + months;
  const year = Math.floor(all / 12);
  const month = all - year * 12 + 1;
  if (year < 0 || year > YEAR_MAX) throw datetimeFunctionOverflow();
  if (year === 0) return time.with({ year: 0, month: 0, day: 0 });
  return time.with({ year, month, day: Math.min(time.day, daysInMonth(year, month)) });
}

const DAYS_MIN = 365;
const DAYS_MAX = 3_652_425;

/** FROM_DAYS: converts days since year 0 to a date. The result is the zero date outside the years 1 to 9999. */
export function dateOfDays(days: number, context: EvalContext): Time {
  const zero = { type: 'date', hour: 0, minute: 0, second: 0, micro: 0, fsp: 0 } as const;
  if (days <= DAYS_MIN || days >= DAYS_MAX) return checkedTime(context, { ...zero, year: 0, month: 0, day: 0 });
  let year = Math.trunc((days * 100) / 36_525);
  const skipped = Math.trunc(((Math.trunc((year - 1) / 100) + 1) * 3) / 4);
  let day = days - year * 365 - Math.trunc((year - 1) / 4) + skipped;
  for (let length = yearDays(year); day > length; length = yearDays(year)) {
    day -= length;
    year++;
  }
  let month = 1;
  for (; day > daysInMonth(year, month); month++) day -= daysInMonth(year, month);
  return checkedTime(context, { ...zero, year, month, day });
}

function yearDays(year: number): number {
  return isLeapYear(year) ? 366 : 365;
}
