/** Adds durations and intervals to dates and times. */

import { dayNumber, daysInMonth, secondsOf } from '@tessera/datum/calendar';
import type { EvalContext } from '@tessera/datum/context';
import { dataTruncated, datetimeFunctionOverflow } from '@tessera/datum/eval-error';
import { SECOND_MICROS } from '@tessera/datum/fsp';
import { divideInts, type Int, multiplyInts, remainderOfInts } from '@tessera/datum/int';
import { Time } from '@tessera/datum/time';
import { checkedTime, localSecondsOf, unixSecondsOf, validTime } from '@tessera/datum/time-check';
import type { Interval } from './interval.ts';

const DAY_SECONDS = 86_400;
const SECOND_NANOS = 1_000_000_000;
const YEAR_MAX = 9999;

/** Normalizes a date. Day 0 is the previous day, month 0 is the previous December, and February 31 is in March. */
function normalize(time: Time, context: EvalContext): Time | undefined {
  const { type, year, month, day } = time;
  if (type === 'timestamp' || (!time.isIncomplete && day <= daysInMonth(year, month))) return time;
  if (month === 0 && year === 0) return undefined;
  if (month === 0) time.setDate(year - 1, 12, day);
  return validTime(context, time.setSeconds(secondsOf(time, time), time.micro));
}

/** Adds an offset without checking the result. Returns undefined if the time is invalid. */
function move(time: Time, seconds: number, nanos: Int, context: EvalContext): Time | undefined {
  const isTimestamp = time.type === 'timestamp';
  const from = isTimestamp ? unixSecondsOf(context, time) : localSecondsOf(time);
  if (from === undefined) return undefined;
  // Centuries in microseconds exceed 2^53, so seconds and microseconds are added separately.
  const micros = nanos === 0 ? time.micro : time.micro + ((Number(remainderOfInts(nanos, SECOND_NANOS)) / 1000) | 0);
  const carry = Math.floor(micros / SECOND_MICROS);
  const sum = from + seconds + (nanos === 0 ? 0 : Number(divideInts(nanos, SECOND_NANOS))) + carry;
  return time.setSeconds(
    isTimestamp ? context.config.timeZone.toLocal(sum) : sum,
    (micros - carry * SECOND_MICROS) | 0,
  );
}

const SUM = new Time('date', 0);

/** Returns the sum as a timestamp, which is valid until the next call, or undefined if it is out of range. */
export function addNanos(time: Time, nanos: number, context: EvalContext): Time | undefined {
  const sum = normalize(SUM.copy(time), context) && move(SUM, 0, nanos, context);
  return sum && validTime(context, sum.setKind('timestamp', time.fsp));
}

const INTERVAL_SECONDS_MAX = 10_000 * 365 * DAY_SECONDS;

/** Adds `count` intervals to `time`. Throws {@link EvaluationError} if the result is out of range. */
export function addInterval(time: Time, interval: Interval, count: number, context: EvalContext): Time {
  const seconds = count * Number(interval.seconds);
  if (Math.abs(seconds) > INTERVAL_SECONDS_MAX) throw datetimeFunctionOverflow();
  if (move(time, seconds, multiplyInts(count, interval.nanos), context) === undefined) throw dataTruncated();
  if (checkedTime(context, time).year === 0) time.setDate(0, 0, 0);
  return interval.months === 0 || count === 0 ? time : addMonths(time, count * Number(interval.months));
}

function addMonths(time: Time, months: number): Time {
  const all = time.year * 12 + time.month - 1 + months;
  if (all < 0 || all >= 12 * (YEAR_MAX + 1)) throw datetimeFunctionOverflow();
  const year = (all / 12) | 0;
  const month = (all - year * 12 + 1) | 0;
  return year === 0 ? time.setDate(0, 0, 0) : time.setDate(year, month, Math.min(time.day, daysInMonth(year, month)));
}

const DAYS_MIN = 365;
const DAYS_MAX = 3_652_425;
const DAYS_TO_1970 = dayNumber(1970, 1, 1);
const DATE = new Time('date', 0);

/**
 * FROM_DAYS: converts days since year 0 to a date, which is valid until the next call. The result is the zero date outside
 * the years 1 to 9999.
 */
export function dateOfDays(days: number, context: EvalContext): Time {
  if (days <= DAYS_MIN || days >= DAYS_MAX) return checkedTime(context, DATE.setDate(0, 0, 0));
  return DATE.setSeconds((days - DAYS_TO_1970) * DAY_SECONDS, 0);
}
