/** Casts of all types to dates and times, and to durations. */
import type { EvalContext } from '@tessera/datum/context';
import { shownText } from '@tessera/datum/decimal-conversion';
import type { Duration } from '@tessera/datum/duration';
import { EvaluationError, incorrectDatetime, truncatedWrongValue } from '@tessera/datum/eval-error';
import { ColumnType } from '@tessera/datum/field-type';
import { checkedFsp, roundMicros } from '@tessera/datum/fsp';
import type { Int } from '@tessera/datum/int';
import { type Json, JsonType } from '@tessera/datum/json';
import { excerptOfJson } from '@tessera/datum/json-text';
import { plainTextOfReal } from '@tessera/datum/real';
import { Time, type TimeType, timeTypeOf } from '@tessera/datum/time';
import { checkedTime, validTime } from '@tessera/datum/time-check';
import { carry, timeOfSpan, type WantedTime } from '@tessera/datum/time-text';
import { durationOfInt, durationOfText, durationOfTime } from '../data/duration-text.ts';
import { timeOfDigits, timeOfInt } from '../data/time-number.ts';
import { bound, type FunctionCall, type FunctionTable } from '../expression/function.ts';
import { orNull } from './time-null.ts';

const DAY_MS = 86_400_000;
const YEAR_MIN = 1901;
const YEAR_MAX = 2155;

const [OF_DURATION, ROUNDED] = [new Time('date', 0), new Time('date', 0)];

/** Adds a duration to the start of the current day in UTC. The result is valid until the next call. */
export function timeOfDuration({ nanos, fsp }: Duration, type: TimeType, context: EvalContext): Time {
  const today = (Math.floor(context.config.nowMs() / DAY_MS) * DAY_MS) / 1000;
  const micros = Math.trunc(nanos / 1000);
  const seconds = Math.floor(micros / 1e6);
  return checkedTime(context, OF_DURATION.setKind(type, fsp).setSeconds(today + seconds, (micros - seconds * 1e6) | 0));
}

/** Rounds to the given precision. Throws {@link EvaluationError} if the result is invalid. */
export function roundTime(time: Time, wanted: number, context: EvalContext): Time {
  const fsp = checkedFsp(wanted);
  if (time.type === 'date' || time.isZero) return time;
  if (fsp > time.fsp) return time.setFsp(fsp);
  ROUNDED.copy(time).setFsp(fsp).micro = roundMicros(time.micro, fsp);
  const found = validTime(context, carry(ROUNDED) ?? Time.zero(time.type, fsp));
  if (found === undefined) throw incorrectDatetime(String(time));
  return found;
}

const roundedTimeOf = (value: Duration, { type, fsp }: Target, context: EvalContext): Time =>
  roundTime(timeOfDuration(value, type, context), fsp, context);

const timeOfReal = (value: number, target: Target, context: EvalContext): Time =>
  value === 0
    ? checkedTime(context, Time.zero(target.type, target.fsp))
    : timeOfDigits(plainTextOfReal(value), target, context);

interface Target extends WantedTime {
  readonly type: TimeType;
  readonly decimal: number;
}

function targetOf({ returns }: FunctionCall): Target {
  return { type: timeTypeOf(returns), fsp: checkedFsp(returns.decimal), decimal: returns.decimal, isRounded: true };
}

function timeOfYear(year: Int, { type, fsp }: Target, context: EvalContext): Time | null {
  if (year !== 0 && (year < YEAR_MIN || year > YEAR_MAX)) {
    context.truncated(truncatedWrongValue('YEAR', String(year)));
    return null;
  }
  return checkedTime(context, new Time(type, fsp, Number(year)));
}

/** Returns NULL for an overflow or a truncation, if the statement tolerates it. */
function lossy<A, B, T>(context: EvalContext, run: (a: A, b: B, context: EvalContext) => T, a: A, b: B): T | null {
  try {
    return run(a, b, context);
  } catch (error) {
    if (!(error instanceof EvaluationError)) throw error;
    if (error.isOverflow) context.overflowed(error);
    else if (error.isTruncated) context.truncated(error);
    else throw error;
    return null;
  }
}

function isTime({ type }: Json): boolean {
  return type === JsonType.date || type === JsonType.datetime || type === JsonType.timestamp;
}

function timeOfJson(json: Json, target: Target, context: EvalContext): Time | null {
  if (isTime(json)) return json.time.convertTo(target.type);
  if (json.type === JsonType.time) return roundedTimeOf(json.duration, target, context);
  if (json.type === JsonType.string) return lossy(context, timeOfSpan, json.textSpan, target);
  context.truncated(truncatedWrongValue('DURATION', excerptOfJson(json)));
  return null;
}

function durationOfJson(json: Json, fsp: number, context: EvalContext): Duration | null {
  if (isTime(json)) return durationOfTime(json.time).round(fsp);
  if (json.type === JsonType.time) return json.duration;
  if (json.type === JsonType.string) return textAsDuration(json.text, fsp, context);
  context.truncated(truncatedWrongValue('TIME', excerptOfJson(json)));
  return null;
}

function textAsDuration(text: string, fsp: number, context: EvalContext, rejectsOverflow = false): Duration | null {
  return lossy(context, durationOfText, text, { fsp, takesDatetime: true, rejectsOverflow });
}

export const castToTimeFunctions: FunctionTable = {
  CastIntAsTime: bound(['Int'], 'DateTime', (call) => {
    const target = targetOf(call);
    if (call.args[0]?.type === ColumnType.Year) return (context, value) => timeOfYear(value, target, context);
    return (context, value) => orNull(context, timeOfInt, value, target);
  }),
  CastRealAsTime: bound(['Real'], 'DateTime', (call) => {
    const target = targetOf(call);
    return (context, value) => orNull(context, timeOfReal, value, target);
  }),
  CastDecimalAsTime: bound(['Decimal'], 'DateTime', (call) => {
    const target = targetOf(call);
    return (context, value) => orNull(context, timeOfDigits, shownText(value), target);
  }),
  CastStringAsTime: bound(['Bytes'], 'DateTime', (call) => {
    const target = targetOf(call);
    return (context, value) => orNull(context, timeOfSpan, value, target);
  }),
  CastTimeAsTime: bound(['DateTime'], 'DateTime', (call) => {
    const target = targetOf(call);
    return (context, value) => orNull(context, roundTime, value.convertTo(target.type), target.fsp);
  }),
  CastDurationAsTime: bound(['Duration'], 'DateTime', (call) => {
    const target = targetOf(call);
    return (context, value) => orNull(context, roundedTimeOf, value, target);
  }),
  CastJsonAsTime: bound(['Json'], 'DateTime', (call) => {
    const target = targetOf(call);
    return (context, value) => timeOfJson(value, target, context);
  }),

  CastIntAsDuration: bound(['Int'], 'Duration', ({ returns: { decimal } }) => {
    return (context, value) => lossy(context, durationOfInt, value, decimal);
  }),
  CastRealAsDuration: bound(['Real'], 'Duration', ({ returns: { decimal } }) => {
    return (context, value) => textAsDuration(plainTextOfReal(value), decimal, context, true);
  }),
  CastDecimalAsDuration: bound(['Decimal'], 'Duration', ({ returns: { decimal } }) => {
    return (context, value) => textAsDuration(shownText(value), decimal, context, true);
  }),
  CastStringAsDuration: bound(['Bytes'], 'Duration', ({ returns: { decimal } }) => {
    return (context, value) => textAsDuration(value.toString(), decimal, context);
  }),
  CastTimeAsDuration: bound(['DateTime'], 'Duration', ({ returns: { decimal } }) => {
    return (_, value) => durationOfTime(value).round(decimal);
  }),
  CastDurationAsDuration: bound(['Duration'], 'Duration', ({ returns: { decimal } }) => {
    return (_, value) => value.round(decimal);
  }),
  CastJsonAsDuration: bound(['Json'], 'Duration', ({ returns: { decimal } }) => {
    return (context, value) => durationOfJson(value, decimal, context);
  }),
};
