/** Adds durations and intervals to dates and times. */

import { daysInMonth, isLeapYear, secondsOf } from '@tessera/datum/calendar';
import type { EvalContext } from '@tessera/datum/context';
import type { Duration } from '@tessera/datum/duration';
import { dataTruncated, datetimeFunctionOverflow, incorrectDatetime } from '@tessera/datum/eval-error';
import { divideInts, type Int, remainderOfInts } from '@tessera/datum/int';
import { Time } from '@tessera/datum/time';
import { checkedTime, localSecondsOf, unixSecondsOf } from '@tessera/datum/time-check';
import { attempt } from '@tessera/datum/time-text';
import type { Interval } from './interval.ts';

const DAY_SECONDS = 86_400;
const MICROS = 1_000_000;
const SECOND_NANOS = 1_000_000_000;
const YEAR_MAX = 9999;

/** Normalizes a date. Day 0 is the previous day, month 0 is the previous December, and February 31 is in March. */
function normalized(time: Time, context: EvalContext): Time {
  const { type, year, month, day } = time;
  if (type === 'timestamp' || (!time.isIncomplete && day <= daysInMonth(year, month))) return time;
  if (month === 0 && year === 0) throw incorrectDatetime(String(time));
  const date = month === 0 ? time.withDate(year - 1, 12, day) : time;
  return checkedTime(context, Time.ofSeconds(type, time.fsp, secondsOf(date, time), time.micro));
}

/** Adds an offset without checking the result. Returns undefined if the time is invalid. */
function later(time: Time, seconds: number, nanos: Int, context: EvalContext): Time | undefined {
  const isTimestamp = time.type === 'timestamp';
  const from = isTimestamp ? unixSecondsOf(context, time) : localSecondsOf(time);
  if (from === undefined) return undefined;
  // Centuries in microseconds exceed 2^53, so seconds and microseconds are added separately.
  const micros = time.micro + ((Number(remainderOfInts(nanos, SECOND_NANOS)) / 1000) | 0);
  const carry = Math.floor(micros / MICROS);
  const sum = from + seconds + Number(divideInts(nanos, SECOND_NANOS)) + carry;
  return Time.ofSeconds(
    time.type,
    time.fsp,
    isTimestamp ? context.config.timeZone.toLocal(sum) : sum,
    (micros - carry * MICROS) | 0,
  );
}

/** Returns the sum as a timestamp, or undefined if it is out of range. */
export function addDuration(time: Time, duration: Duration, context: EvalContext): Time | undefined {
  return attempt(() => {
    const sum = later(normalized(time, context), 0, duration.nanos, context);
    return sum && checkedTime(context, sum.as('timestamp', time.fsp));
  });
}

const INTERVAL_SECONDS_MAX = 10_000 * 365 * DAY_SECONDS;

/** Throws {@link EvaluationError} if the result is out of range. */
export function addInterval(time: Time, { months, seconds, nanos }: Interval, context: EvalContext): Time {
  if (Math.abs(Number(seconds)) > INTERVAL_SECONDS_MAX) throw datetimeFunctionOverflow();
  const sum = later(time, Number(seconds), nanos, context);
  if (sum === undefined) throw dataTruncated();
  const moved = checkedTime(context, sum);
  const found = moved.year === 0 ? moved.withDate(0, 0, 0) : moved;
  return months === 0 ? found : addMonths(found, Number(months));
}

function addMonths(time: Time, months: number): Time {
  const all = time.year * 12 + time.month - 1 + months;
  if (all < 0 || all >= 12 * (YEAR_MAX + 1)) throw datetimeFunctionOverflow();
  const year = (all / 12) | 0;
  const month = (all - year * 12 + 1) | 0;
  return year === 0 ? time.withDate(0, 0, 0) : time.withDate(year, month, Math.min(time.day, daysInMonth(year, month)));
}

const DAYS_MIN = 365;
const DAYS_MAX = 3_652_425;

/** FROM_DAYS: converts days since year 0 to a date. The result is the zero date outside the years 1 to 9999. */
export function dateOfDays(days: number, context: EvalContext): Time {
  if (days <= DAYS_MIN || days >= DAYS_MAX) return checkedTime(context, new Time('date', 0));
  let year = Math.trunc((days * 100) / 36_525);
  const skipped = Math.trunc(((Math.trunc((year - 1) / 100) + 1) * 3) / 4);
  let day = days - year * 365 - Math.trunc((year - 1) / 4) + skipped;
  for (let length = yearDays(year); day > length; length = yearDays(year)) {
    day -= length;
    year++;
  }
  let month = 1;
  for (; day > daysInMonth(year, month); month++) day -= daysInMonth(year, month);
  return checkedTime(context, new Time('date', 0, year | 0, month, day | 0));
}

function yearDays(year: number): number {
  return isLeapYear(year) ? 366 : 365;
}
