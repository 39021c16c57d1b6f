/** Validates dates and times, and applies the SQL mode to dates with a zero month or day. */

import { daysInMonth, secondsOf } from './calendar.ts';
import { type EvalContext, Flag, SqlMode } from './context.ts';
import { dataTruncated, incorrectDatetime } from './eval-error.ts';
import { checkedFsp, FSP_MAX } from './fsp.ts';
import { Time } from './time.ts';

const TIMESTAMP_MAX = 2 ** 31 - 1;
const YEAR_MAX = 9999;

/** undefined means that the time is invalid. 'zero' means that it becomes the zero time without further checks. */
type Verdict = Time | 'zero' | undefined;

/** Throws {@link EvaluationError} if the time is invalid or the SQL mode forbids it. */
export function checkedTime(context: EvalContext, time: Time): Time {
  const fsp = checkedFsp(time.fsp);
  const found = time.type === 'timestamp' ? checkTimestamp(context, time) : checkDatetime(context, time);
  if (found === undefined) throw incorrectDatetime(String(masked(time)));
  if (found === 'zero') return Time.zero(time.type, time.type === 'date' ? 0 : fsp);
  if (time.type === 'date') return new Time('date', 0, found.year, found.month, found.day);
  return found.as(found.type, fsp);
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

/** Returns the local seconds since 1970, or undefined if the date or the time of day is invalid. */
export function localSecondsOf(time: Time): number | undefined {
  const { year, month, day, hour, minute, second } = time;
  if (month < 1 || month > 12 || day < 1 || day > daysInMonth(year, month)) return undefined;
  return hour > 23 || minute > 59 || second > 59 ? undefined : secondsOf(time, time);
}

/** Returns the Unix time in seconds, or undefined if the time is invalid or skipped by a time zone transition. */
export function unixSecondsOf(context: EvalContext, time: Time): number | undefined {
  const local = localSecondsOf(time);
  return local === undefined ? undefined : context.config.timeZone.toUnix(local);
}
