/** UNIX_TIMESTAMP, FROM_UNIXTIME, SYSDATE, DATE_FORMAT and STR_TO_DATE. */

import type { Work } from '@tessera/datum/budget';
import { type EvalContext, SqlMode } from '@tessera/datum/context';
import { Decimal, DecimalResult } from '@tessera/datum/decimal';
import { decimalOfInt, intOfDecimal } from '@tessera/datum/decimal-conversion';
import { roundDecimal } from '@tessera/datum/decimal-rounding';
import { dataTruncated, truncatedWrongValue } from '@tessera/datum/eval-error';
import { checkedFsp, FSP_MAX, roundMicros, SECOND_MICROS } from '@tessera/datum/fsp';
import { lowBits } from '@tessera/datum/int';
import type { Span } from '@tessera/datum/span';
import { Time } from '@tessera/datum/time';
import { checkedTime, localSecondsOf } from '@tessera/datum/time-check';
import { durationOfTime } from '../data/duration-text.ts';
import { TimeFormatter } from '../data/time-format.ts';
import { scanTime } from '../data/time-scan.ts';
import { bound, define, type FunctionTable, volatile } from '../expression/function.ts';
import { incorrect, orNull } from './time-null.ts';

/** This is 3001-01-18 23:59:59. */
const UNIX_SECONDS_MAX = 32_536_771_199;
const RESULT = new DecimalResult();

const TIME = new Time('datetime', 0);

/**
 * Converts from the request's time zone. A skipped local time maps to the transition that skips
 * it, and a time outside MySQL's range to 0. In both cases, the microseconds of `time` become 0.
 */
function unixSeconds({ config: { timeZone } }: EvalContext, time: Time): number {
  const local = localSecondsOf(time);
  const unix = local === undefined ? 0 : timeZone.toUnix(local);
  const seconds = unix ?? timeZone.skippedAt(local as number);
  const isInRange = seconds >= 1 && seconds <= UNIX_SECONDS_MAX;
  if (!isInRange || unix === undefined) time.micro = 0;
  return isInRange ? seconds : 0;
}

function fromUnix(context: EvalContext, value: Decimal, decimal: number): Time | null {
  const seconds = Number(intOfDecimal(value).value);
  if (value.isNegative || seconds > UNIX_SECONDS_MAX) return null;
  const fsp = decimal < 0 ? FSP_MAX : checkedFsp(decimal);
  const micro = roundMicros(value.wordAt(0) / 1000, fsp);
  const local = context.config.timeZone.toLocal(seconds) + Number(micro >= SECOND_MICROS);
  return checkedTime(context, TIME.setFsp(fsp).setSeconds(local, micro % SECOND_MICROS));
}

function now(ms: number, fsp: number, context: EvalContext): Time {
  const seconds = Math.floor(ms / 1000);
  TIME.setFsp(checkedFsp(fsp)).setSeconds(context.config.timeZone.toLocal(seconds), ((ms - seconds * 1000) * 1000) | 0);
  return checkedTime(context, TIME);
}

/** Returns NULL with a warning if the string does not match the format. */
function* scan(context: EvalContext, text: Span, layout: Span, isDuration = false): Work<Time | null> {
  const { isTime, time } = yield* scanTime(text.toString(), layout.toString(), context);
  const isRefused = !isDuration && context.hasMode(SqlMode.noZeroDate) && (time.year === 0 || time.isIncomplete);
  if (isTime && !isRefused) return time;
  context.invalidTime(truncatedWrongValue('DATETIME', String(time)));
  return null;
}

/** A type that does not specify a precision displays all digits. */
const shownDigits = (decimal: number): number => (decimal < 0 ? FSP_MAX : Math.min(decimal, FSP_MAX));

export const unixTimeFunctions: FunctionTable = {
  UnixTimestampInt: define(['DateTime'], 'Int', (context, time) => {
    const seconds = unixSeconds(context, time);
    if (time.micro >= 100_000) throw dataTruncated();
    return seconds;
  }),
  UnixTimestampDec: bound(['DateTime'], 'Decimal', ({ returns: { decimal } }) => (context, time) => {
    const seconds = unixSeconds(context, time);
    if (seconds === 0) return Decimal.zero;
    const value = decimalOfInt(seconds, RESULT.value);
    value.words[value.intWords] = time.micro * 1000;
    return roundDecimal(value.setLayout(false, value.intDigits, FSP_MAX, FSP_MAX), decimal, 'truncate', RESULT).value;
  }),
  FromUnixTime1Arg: bound(['Decimal'], 'DateTime', ({ returns: { decimal } }) => {
    return (context, value) => fromUnix(context, value, decimal);
  }),
  FromUnixTime2Arg: bound(['Decimal', 'Bytes'], 'Bytes', ({ returns: { decimal }, budget }) => {
    const formatter = new TimeFormatter(budget);
    return (context, value, layout) => {
      const time = fromUnix(context, value, decimal);
      return time && formatter.format(time, layout, context.newValue());
    };
  }),
  SysDateWithFsp: volatile(
    define(['Int'], 'DateTime', (context, fsp) => orNull(context, now, context.config.nowMs(), lowBits(fsp, 8))),
  ),
  SysDateWithoutFsp: define([], 'DateTime', (context) => orNull(context, now, context.config.nowMs(), 0)),
  DateFormatSig: bound(['DateTime', 'Bytes'], 'Bytes', ({ budget }) => {
    const formatter = new TimeFormatter(budget);
    return (context, time, layout) =>
      time.isIncomplete ? incorrect(time, context) : formatter.format(time, layout, context.newValue());
  }),
  StrToDateDate: define(['Bytes', 'Bytes'], 'DateTime', function* (context, text, layout) {
    return (yield* scan(context, text, layout))?.convertTo('date') ?? null;
  }),
  StrToDateDatetime: bound(
    ['Bytes', 'Bytes'],
    'DateTime',
    ({ returns: { decimal } }) =>
      function* (context, text, layout) {
        return (yield* scan(context, text, layout))?.setFsp(shownDigits(decimal)) ?? null;
      },
  ),
  StrToDateDuration: bound(
    ['Bytes', 'Bytes'],
    'Duration',
    ({ returns: { decimal } }) =>
      function* (context, text, layout) {
        const time = yield* scan(context, text, layout, true);
        return time && durationOfTime(time.setFsp(shownDigits(decimal)));
      },
  ),
};
