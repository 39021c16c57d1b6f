/** UNIX_TIMESTAMP, FROM_UNIXTIME, SYSDATE, DATE_FORMAT and STR_TO_DATE. */

import { fromUtf8 } from '@tessera/base';
import type { Work } from '@tessera/datum/budget';
import { partsOfSeconds } from '@tessera/datum/calendar';
import { type EvalContext, SqlMode } from '@tessera/datum/context';
import { Decimal } from '@tessera/datum/decimal';
import { decimalOfInt, intOfDecimal } from '@tessera/datum/decimal-conversion';
import { roundDecimal, shiftDecimal } from '@tessera/datum/decimal-rounding';
import { dataTruncated, incorrectDatetime, truncatedWrongValue } from '@tessera/datum/eval-error';
import { checkedFsp, FSP_MAX, roundMicros } from '@tessera/datum/fsp';
import type { Time } from '@tessera/datum/time';
import { checkedTime, localSecondsOf } from '@tessera/datum/time-check';
import { durationOfTime } from '../data/duration-text.ts';
import { formatTime } from '../data/time-format.ts';
import { scanTime } from '../data/time-scan.ts';
import { bound, define, type FunctionTable } from '../expression/function.ts';
import { orNull } from './time-null.ts';

/** This is 3001-01-18 23:59:59. */
const UNIX_SECONDS_MAX = 32_536_771_199;
const MICROS = 1_000_000n;

/** Converts from the request's time zone. A skipped local time maps to the transition that skips it. */
function unixMicros(context: EvalContext, time: Time): bigint {
  const { timeZone } = context.config;
  const local = localSecondsOf(time);
  if (local === undefined) return 0n;
  const unix = timeZone.toUnix(local);
  return unix === undefined ? BigInt(timeZone.skippedAt(local)) * MICROS : BigInt(unix) * MICROS + BigInt(time.micro);
}

/** Returns 0 for a time outside MySQL's range. */
function unixTimestamp(context: EvalContext, time: Time): bigint {
  const micros = unixMicros(context, time);
  return micros < MICROS || micros >= BigInt(UNIX_SECONDS_MAX + 1) * MICROS ? 0n : micros;
}

function fromUnix(context: EvalContext, value: Decimal, decimal: number): Time | null {
  const seconds = Number(intOfDecimal(value).value);
  if (value.isNegative || seconds > UNIX_SECONDS_MAX) return null;
  const fsp = decimal < 0 ? FSP_MAX : checkedFsp(decimal);
  const fraction = String(value).split('.')[1] ?? '';
  return timeAt(context, seconds, Number(fraction.slice(0, 9).padEnd(9, '0')) / 1000, fsp);
}

function timeAt(context: EvalContext, seconds: number, micros: number, fsp: number): Time {
  const { micro, carries } = roundMicros(micros, fsp);
  const local = context.config.timeZone.toLocal(seconds) + (carries ? 1 : 0);
  return checkedTime(context, { type: 'datetime', fsp, micro, ...partsOfSeconds(local) });
}

function now(context: EvalContext, fsp: number): Time | null {
  return orNull(context, () => {
    const ms = context.config.nowMs();
    const seconds = Math.floor(ms / 1000);
    const local = partsOfSeconds(context.config.timeZone.toLocal(seconds));
    const micro = Math.trunc((ms - seconds * 1000) * 1000);
    return checkedTime(context, { type: 'datetime', fsp: checkedFsp(fsp), micro, ...local });
  });
}

/** Returns NULL with a warning if the string does not match the format. */
function* scan(context: EvalContext, text: Uint8Array, layout: Uint8Array, isDuration = false): Work<Time | null> {
  const { isTime, time } = yield* scanTime(fromUtf8(text), fromUtf8(layout), context);
  const isRefused = !isDuration && context.hasMode(SqlMode.noZeroDate) && (time.year === 0 || time.isIncomplete);
  if (isTime && !isRefused) return time;
  context.invalidTime(truncatedWrongValue('DATETIME', String(time)));
  return null;
}

/** A type that does not specify a precision displays all digits. */
const shownDigits = (decimal: number): number => (decimal < 0 ? FSP_MAX : Math.min(decimal, FSP_MAX));

export const unixTimeFunctions: FunctionTable = {
  UnixTimestampInt: define(['DateTime'], 'Int', (context, time) => {
    const micros = unixTimestamp(context, time);
    if (micros % MICROS >= MICROS / 10n) throw dataTruncated();
    return micros / MICROS;
  }),
  UnixTimestampDec: bound(['DateTime'], 'Decimal', ({ returns: { decimal } }) => (context, time) => {
    const value = unixTimestamp(context, time);
    if (value === 0n) return Decimal.zero;
    return roundDecimal(shiftDecimal(decimalOfInt(value), -FSP_MAX).value, decimal, 'truncate').value;
  }),
  FromUnixTime1Arg: bound(['Decimal'], 'DateTime', ({ returns: { decimal } }) => {
    return (context, value) => fromUnix(context, value, decimal);
  }),
  FromUnixTime2Arg: bound(['Decimal', 'Bytes'], 'Bytes', ({ returns: { decimal } }) => (context, value, layout) => {
    const time = fromUnix(context, value, decimal);
    return time && formatTime(time, fromUtf8(layout), context.budget);
  }),
  SysDateWithFsp: define(['Int'], 'DateTime', (context, fsp) => now(context, Number(BigInt.asIntN(8, fsp)))),
  SysDateWithoutFsp: define([], 'DateTime', (context) => now(context, 0)),
  DateFormatSig: define(['DateTime', 'Bytes'], 'Bytes', (context, time, layout) => {
    if (!time.isIncomplete) return formatTime(time, fromUtf8(layout), context.budget);
    context.invalidTime(incorrectDatetime(String(time)));
    return null;
  }),
  StrToDateDate: define(['Bytes', 'Bytes'], 'DateTime', function* (context, text, layout) {
    return (yield* scan(context, text, layout))?.withType('date') ?? null;
  }),
  StrToDateDatetime: bound(
    ['Bytes', 'Bytes'],
    'DateTime',
    ({ returns: { decimal } }) =>
      function* (context, text, layout) {
        return (yield* scan(context, text, layout))?.withFsp(shownDigits(decimal)) ?? null;
      },
  ),
  StrToDateDuration: bound(
    ['Bytes', 'Bytes'],
    'Duration',
    ({ returns: { decimal } }) =>
      function* (context, text, layout) {
        const time = yield* scan(context, text, layout, true);
        return time && durationOfTime(time.withFsp(shownDigits(decimal)));
      },
  ),
};
