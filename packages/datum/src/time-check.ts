/** Validates dates and times, and applies the SQL mode to dates with a zero month or day. */

import { daysInMonth, secondsOf } from './calendar.ts';
import { type EvalContext, Flag, SqlMode } from './context.ts';
import { dataTruncated, incorrectDatetime } from './eval-error.ts';
import { checkedFsp, FSP_MAX, SECOND_MICROS } from './fsp.ts';
import { Time } from './time.ts';

const TIMESTAMP_MAX = 2 ** 31 - 1;
const YEAR_MAX = 9999;

/** undefined means that the time is invalid. Any other time is the zero time, and 'zero' skips further checks. */
type Verdict = Time | 'zero' | undefined;

/** Like {@link validTime}, but throws {@link EvaluationError} for an invalid time. */
export function checkedTime(context: EvalContext, time: Time): Time {
  if (validTime(context, time) === undefined) throw incorrectDatetime(String(masked(time)));
  return time;
}

/** Adjusts a time to its type and the SQL mode, and returns it. Returns undefined if it is invalid or the mode forbids it. */
export function validTime(context: EvalContext, time: Time): Time | undefined {
  const fsp = checkedFsp(time.fsp);
  const found = time.type === 'timestamp' ? checkTimestamp(context, time) : checkDatetime(context, time);
  if (found === undefined) return undefined;
  if (found !== time) time.setDate(0, 0, 0);
  if (found !== time || time.type === 'date') time.setClock(0, 0, 0, 0);
  time.fsp = time.type === 'date' ? 0 : fsp;
  return time;
}

/** Truncates each field to its bit width, as TiKV's error messages do. */
function masked(time: Time): Time {
  const { year, month, day, hour, minute, second, micro } = time;
  return time.with({
    year: year & 0x3fff,
    month: month & 15,
    day: day & 31,
    hour: hour & 31,
    minute: minute & 63,
    second: second & 63,
    micro: micro & 0xf_ffff,
    fsp: time.fsp < 0 ? FSP_MAX : time.fsp,
  });
}

function isReplaced(context: EvalContext): boolean {
  if (context.isStrict && !context.has(Flag.ignoreTruncate)) return false;
  context.warn(dataTruncated());
  return true;
}

function zeroDate(context: EvalContext, time: Time): Verdict {
  if (!context.hasMode(SqlMode.noZeroDate)) return time;
  return isReplaced(context) ? 'zero' : undefined;
}

function incompleteDate(context: EvalContext, time: Time): Verdict {
  if (!context.hasMode(SqlMode.noZeroInDate)) return time;
  return isReplaced(context) ? zeroDate(context, Time.zero(time.type, time.fsp)) : undefined;
}

function invalidDate(context: EvalContext, { type, fsp }: Time): Verdict {
  return context.hasMode(SqlMode.invalidDates) ? zeroDate(context, Time.zero(type, fsp)) : undefined;
}

function checkDatetime(context: EvalContext, time: Time): Verdict {
  const { year, month, day } = time;
  if (year >= 0 && year <= YEAR_MAX && time.micro < SECOND_MICROS && isOnCalendar(time)) return time;
  let found: Verdict = time.isZero ? zeroDate(context, time) : time;
  if (found === undefined || found === 'zero') return found;
  if (month === 0 || day === 0) found = incompleteDate(context, found);
  if (found === undefined || found === 'zero') return found;
  const daysMax = context.hasMode(SqlMode.invalidDates) ? 31 : daysInMonth(year, month);
  const isDate = year >= 0 && year <= YEAR_MAX && month <= 12 && day <= daysMax;
  const { hour, minute, second, micro } = found;
  const isTime = hour <= 23 && minute <= 59 && second <= 59 && micro <= 999_999;
  return isDate && isTime ? found : invalidDate(context, found);
}

function checkTimestamp(context: EvalContext, time: Time): Verdict {
  if (time.isZero) return zeroDate(context, time);
  const local = localSecondsOf(time);
  const unix = local === undefined ? undefined : context.config.timeZone.toUnix(local);
  return unix !== undefined && unix >= 0 && unix <= TIMESTAMP_MAX ? time : invalidDate(context, time);
}

/** Returns whether the date and the time of day exist. */
export function isOnCalendar({ year, month, day, hour, minute, second }: Time): boolean {
  if (month < 1 || month > 12 || day < 1 || hour > 23 || minute > 59 || second > 59) return false;
  return day <= 28 || day <= daysInMonth(year, month);
}

/** Returns the local seconds since 1970, or undefined if the date or the time of day is invalid. */
export function localSecondsOf(time: Time): number | undefined {
  return isOnCalendar(time) ? secondsOf(time, time) : undefined;
}

/** Returns the Unix time in seconds, or undefined if the time is invalid or skipped by a time zone transition. */
export function unixSecondsOf(context: EvalContext, time: Time): number | undefined {
  const local = localSecondsOf(time);
  return local === undefined ? undefined : context.config.timeZone.toUnix(local);
}
