/** Validates dates and times, and applies the SQL mode to dates with a zero month or day. */

import { daysInMonth, secondsOf } from './calendar.ts';
import { type EvalContext, Flag, SqlMode } from './context.ts';
import { dataTruncated, incorrectDatetime } from './eval-error.ts';
import { checkedFsp, FSP_MAX } from './fsp.ts';
import { Time, type TimeParts } from './time.ts';

const TIMESTAMP_MAX = 2 ** 31 - 1;
const YEAR_MAX = 9999;

/** undefined means that the time is invalid. 'zero' means that it becomes the zero time without further checks. */
type Verdict = TimeParts | 'zero' | undefined;

/** Throws {@link EvaluationError} if the time is invalid or the SQL mode forbids it. */
export function checkedTime(context: EvalContext, parts: TimeParts): Time {
  const fsp = checkedFsp(parts.fsp);
  const found = parts.type === 'timestamp' ? checkTimestamp(context, parts) : checkDatetime(context, parts);
  if (found === undefined) throw incorrectDatetime(String(masked(parts)));
  if (found === 'zero') return Time.zero(parts.type, parts.type === 'date' ? 0 : fsp);
  if (parts.type === 'date') return new Time({ ...found, hour: 0, minute: 0, second: 0, micro: 0, fsp: 0 });
  return new Time({ ...found, fsp });
}

/** Truncates each field to its bit width, as TiKV's error messages do. */
function masked(parts: TimeParts): Time {
  const { year, month, day, hour, minute, second, micro } = parts;
  return new Time({
    ...parts,
    year: year & 0x3fff,
    month: month & 15,
    day: day & 31,
    hour: hour & 31,
    minute: minute & 63,
    second: second & 63,
    micro: micro & 0xf_ffff,
    fsp: parts.fsp < 0 ? FSP_MAX : parts.fsp,
  });
}

function isReplaced(context: EvalContext): boolean {
  if (context.isStrict && !context.has(Flag.ignoreTruncate)) return false;
  context.warn(dataTruncated());
  return true;
}

function zeroDate(context: EvalContext, parts: TimeParts): Verdict {
  if (!context.hasMode(SqlMode.noZeroDate)) return parts;
  return isReplaced(context) ? 'zero' : undefined;
}

function incompleteDate(context: EvalContext, parts: TimeParts): Verdict {
  if (!context.hasMode(SqlMode.noZeroInDate)) return parts;
  return isReplaced(context) ? zeroDate(context, Time.zero(parts.type, parts.fsp)) : undefined;
}

function invalidDate(context: EvalContext, { type, fsp }: TimeParts): Verdict {
  return context.hasMode(SqlMode.invalidDates) ? zeroDate(context, Time.zero(type, fsp)) : undefined;
}

function isZero({ year, month, day, hour, minute, second, micro }: TimeParts): boolean {
  return year === 0 && month === 0 && day === 0 && hour === 0 && minute === 0 && second === 0 && micro === 0;
}

function checkDatetime(context: EvalContext, parts: TimeParts): Verdict {
  const { year, month, day } = parts;
  let found: Verdict = isZero(parts) ? zeroDate(context, parts) : parts;
  if (found === undefined || found === 'zero') return found;
  if (month === 0 || day === 0) found = incompleteDate(context, found);
  if (found === undefined || found === 'zero') return found;
  const daysMax = context.hasMode(SqlMode.invalidDates) ? 31 : daysInMonth(year, month);
  const isDate = year >= 0 && year <= YEAR_MAX && month <= 12 && day <= daysMax;
  const { hour, minute, second, micro } = found;
  const isTime = hour <= 23 && minute <= 59 && second <= 59 && micro <= 999_999;
  return isDate && isTime ? found : invalidDate(context, found);
}

function checkTimestamp(context: EvalContext, parts: TimeParts): Verdict {
  if (isZero(parts)) return zeroDate(context, parts);
  const local = localSecondsOf(parts);
  const unix = local === undefined ? undefined : context.config.timeZone.toUnix(local);
  return unix !== undefined && unix >= 0 && unix <= TIMESTAMP_MAX ? parts : invalidDate(context, parts);
}

/** Returns the local seconds since 1970, or undefined if the date or the time of day is invalid. */
export function localSecondsOf(parts: TimeParts): number | undefined {
  const { year, month, day, hour, minute, second } = parts;
  if (month < 1 || month > 12 || day < 1 || day > daysInMonth(year, month)) return undefined;
  return hour > 23 || minute > 59 || second > 59 ? undefined : secondsOf(parts, parts);
}

/** Returns the Unix time in seconds, or undefined if the time is invalid or skipped by a time zone transition. */
export function unixSecondsOf(context: EvalContext, parts: TimeParts): number | undefined {
  const local = localSecondsOf(parts);
  return local === undefined ? undefined : context.config.timeZone.toUnix(local);
}
