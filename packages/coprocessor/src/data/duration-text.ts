/** Parses durations from strings and numbers, such as `-2 18:30:00.5`, `18:30` and `183000`. */
import type { EvalContext } from '@tessera/datum/context';
import { Duration, HOURS_MAX } from '@tessera/datum/duration';
import {
  ErrorNumber,
  EvaluationError,
  evaluationError,
  overflow,
  truncatedWrongValue,
} from '@tessera/datum/eval-error';
import { checkedFsp } from '@tessera/datum/fsp';
import type { Int } from '@tessera/datum/int';
import type { Time } from '@tessera/datum/time';
import { attempt, timeOfText } from '@tessera/datum/time-text';
import { parseTimeNumber } from './time-number.ts';

const U32_MAX = 2 ** 32 - 1;
const INT_MAX = HOURS_MAX * 10_000 + 5959;
/** The smallest number that is interpreted as a datetime. */
const DATETIME_MIN = 10_000_000_000;
/** A string of at least this length that has trailing characters is not a duration. */
const CUT_LENGTH = 12;

export interface WantedDuration {
  readonly fsp: number;
  /** Whether a full datetime is accepted, in which case its time of day is used. */
  readonly takesDatetime: boolean;
  /** Whether an overflow is invalid. Otherwise the value saturates, if the statement allows that. */
  readonly rejectsOverflow?: boolean;
}

const CONVERTED = new Duration(0, 0);

/** The result is valid until the next call. */
export function durationOfTime(time: Time): Duration {
  if (time.isZero) return CONVERTED.set(0, 0);
  const seconds = time.hour * 3600 + time.minute * 60 + time.second;
  return Duration.fromNanos(seconds * 1e9 + time.micro * 1000, time.fsp, CONVERTED);
}

/** Throws {@link EvaluationError} if the string is not a duration. */
export function durationOfText(text: string, wanted: WantedDuration, context: EvalContext): Duration {
  const found = parseDuration(text.trim(), wanted, context);
  if (found === undefined) throw truncatedWrongValue('TIME', text);
  return found;
}

const DAYS = /^(\d+)[ \t]+(\d+)(?:[ \t]*:[ \t]*(\d+))?(?:[ \t]*:[ \t]*(\d+))?/;
const CLOCK = /^()(\d+)[ \t]*:[ \t]*(\d+)(?:[ \t]*:[ \t]*(\d+))?/;

interface Clock {
  readonly hours: number;
  readonly minutes: number;
  readonly seconds: number;
  readonly rest: string;
}

function readClock(text: string): Clock | undefined {
  for (const pattern of [DAYS, CLOCK]) {
    const found = pattern.exec(text);
    if (found === null) continue;
    const hours = Number(found[1]) * 24 + Number(found[2]);
    const rest = text.slice(found[0].length);
    // A colon must be followed by a number.
    if (hours > U32_MAX || (found[4] === undefined && /^[ \t]*:/.test(rest))) continue;
    return { hours, minutes: Number(found[3] ?? 0), seconds: Number(found[4] ?? 0), rest };
  }
  const digits = /^\d+/.exec(text)?.[0];
  const value = Number(digits);
  if (digits === undefined || value > U32_MAX) return undefined;
  const hours = Math.trunc(value / 10_000);
  return { hours, minutes: Math.trunc(value / 100) % 100, seconds: value % 100, rest: text.slice(digits.length) };
}

/** Matches twelve or fourteen digits, or a date that is followed by a time. */
const DATETIME = /^(?:(?:\d{12}|\d{14})(?!\d)|\d+[!-/:-@[-`{-~]\d+[!-/:-@[-`{-~]\d+[T ])/;

function parseDuration(trimmed: string, wanted: WantedDuration, context: EvalContext): Duration | undefined {
  const fsp = checkedFsp(wanted.fsp);
  const isNegative = trimmed.startsWith('-');
  const text = trimmed.slice(isNegative ? 1 : 0).replace(/^[ \t]+/, '');
  const datetime = (): Duration | undefined => {
    if (!wanted.takesDatetime || !DATETIME.test(text)) return undefined;
    const found = attempt(() => durationOfTime(timeOfText(text, { type: 'datetime', fsp, isRounded: true }, context)));
    return found && new Duration(found.nanos, found.fsp);
  };
  const clock = readClock(text);
  const [all, fraction] = /^[ \t]*(?:\.(\d+))?/.exec(clock?.rest ?? '') as RegExpExecArray;
  const rest = clock?.rest.slice(all.length) ?? '';
  const isCut = rest !== '';
  if (clock === undefined || rest.startsWith('.') || (isCut && text.length >= CUT_LENGTH)) return datetime();
  if (isCut && wanted.takesDatetime && DATETIME.test(text)) return datetime();
  if (clock.minutes > 59 || clock.seconds > 59) return undefined;
  if (clock.hours > HOURS_MAX) {
    if (wanted.rejectsOverflow === true) return undefined;
    return attempt(() => longest(isNegative, fsp, context));
  }
  const digits = (fraction ?? '').slice(0, fsp + 1).padEnd(9, '0');
  const seconds = clock.hours * 3600 + clock.minutes * 60 + clock.seconds;
  const nanos = seconds * 1e9 + Number(digits);
  const found = attempt(() => Duration.fromNanos(isNegative ? -nanos : nanos, fsp));
  if (isCut && found !== undefined) attempt(() => context.truncated());
  return found;
}

function longest(isNegative: boolean, fsp: number, context: EvalContext): Duration {
  context.overflowed(evaluationError(ErrorNumber.dataOutOfRange, 'DURATION OVERFLOW'));
  return Duration.longest(isNegative, fsp);
}

/**
 * Converts the number hhmmss. A larger number is a datetime, whose time of day is used. Throws {@link EvaluationError}
 * if it is invalid. The result is valid until the next call.
 */
export function durationOfInt(value: Int, fsp: number, context: EvalContext): Duration {
  if (value > INT_MAX || value < -INT_MAX) {
    const time = value >= DATETIME_MIN ? parseTimeNumber(value, 'datetime', fsp, context) : undefined;
    if (time === undefined) throw overflow('Duration', String(value));
    return durationOfTime(time);
  }
  const digits = Math.abs(Number(value));
  const hours = Math.trunc(digits / 10_000);
  const minutes = Math.trunc(digits / 100) % 100;
  const seconds = digits % 100;
  if (minutes > 59 || seconds > 59) {
    throw evaluationError(ErrorNumber.truncatedWrongValue, `Truncated incorrect time value: '${value}'`);
  }
  const nanos = (hours * 3600 + minutes * 60 + seconds) * 1e9;
  return Duration.fromNanos(value < 0 ? -nanos : nanos, fsp, CONVERTED);
}
