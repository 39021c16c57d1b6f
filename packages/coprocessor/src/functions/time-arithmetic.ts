/** ADDTIME, SUBTIME, TIMEDIFF, DATEDIFF, TIMESTAMPDIFF. */
import { fromUtf8 } from '@tessera/base';
import { dayNumber } from '@tessera/datum/calendar';
import type { EvalContext } from '@tessera/datum/context';
import { Duration } from '@tessera/datum/duration';
import { incorrectDatetime, overflow, QueryError } from '@tessera/datum/eval-error';
import { FSP_MAX } from '@tessera/datum/fsp';
import { addInts, divideInts, type Int, multiplyInts } from '@tessera/datum/int';
import type { Span } from '@tessera/datum/span';
import type { Time, TimeType } from '@tessera/datum/time';
import { localSecondsOf } from '@tessera/datum/time-check';
import { attempt, timeOfText } from '@tessera/datum/time-text';
import { durationOfText } from '../data/duration-text.ts';
import { intervalUnit } from '../data/interval.ts';
import { addNanos } from '../data/time-arithmetic.ts';
import {
  bound,
  define,
  type FunctionCall,
  type FunctionDefinition,
  type FunctionTable,
} from '../expression/function.ts';
import { incorrect } from './time-null.ts';

type Sign = '+' | '-';

/** Returns undefined if the string is not a duration. */
function parse(text: Span, context: EvalContext): Duration | undefined {
  return attempt(() => durationOfText(text.toString(), { fsp: FSP_MAX, takesDatetime: true }, context));
}

function tooLong(context: EvalContext, type: string, a: Time | Duration, sign: Sign, b: Duration): null {
  context.invalidTime(overflow(type, `(${a} ${sign} ${b})`));
  return null;
}

const factorOf = (sign: Sign): 1 | -1 => (sign === '+' ? 1 : -1);

/** `type` is the name in an error, and `wanted` the type of the result. */
function moveTime(sign: Sign, type: string, wanted: TimeType) {
  return (context: EvalContext, time: Time, duration: Duration): Time | null =>
    addNanos(time, factorOf(sign) * duration.nanos, context)?.convertTo(wanted) ??
    tooLong(context, type, time, sign, duration);
}

function moveDuration(sign: Sign, type: string) {
  return (context: EvalContext, a: Duration, b: Duration): Duration | null =>
    a.add(b, factorOf(sign)) ?? tooLong(context, type, a, sign, b);
}

/** Adapts a function so that it accepts the duration as a string. A constant is parsed once, unless it warns. */
function withText<T extends Time | Duration>(run: (context: EvalContext, value: T, duration: Duration) => T | null) {
  return ({ constant }: FunctionCall) => {
    let known: Duration | undefined;
    return (context: EvalContext, value: T, text: Span): T | null => {
      const { warningCount } = context;
      const duration = known ?? parse(text, context);
      if (known === undefined && constant(1) !== undefined && context.warningCount === warningCount) known = duration;
      return duration === undefined ? null : run(context, value, duration);
    };
  };
}

/** The first argument is a string that holds a duration or a datetime. The result is also a string. */
function moveText(sign: Sign): FunctionDefinition {
  return define(['Bytes', 'Duration'], 'Bytes', (context, bytes, duration) => {
    const text = bytes.toString();
    const left = attempt(() => durationOfText(text, { fsp: FSP_MAX, takesDatetime: false }, context));
    const time =
      left === undefined
        ? attempt(() => timeOfText(text, { type: 'datetime', fsp: FSP_MAX, isRounded: true }, context))
        : undefined;
    if (left === undefined && time === undefined) {
      context.invalidTime(incorrectDatetime(text));
      return null;
    }
    const moved =
      left === undefined
        ? addNanos(time as Time, factorOf(sign) * duration.nanos, context)
        : left.add(duration, factorOf(sign));
    if (moved === undefined) {
      const type = left === undefined ? 'DATETIME' : 'DURATION';
      context.overflowed(overflow(type, `${left ?? time} ${sign} ${duration}`));
      return null;
    }
    return moved.setFsp(moved.micro === 0 ? 0 : FSP_MAX).writeText(context.newValue());
  });
}

/** The difference saturates at the maximum duration. */
function difference(_: EvalContext, a: Duration, b: Duration): Duration {
  return a.add(b, -1) ?? Duration.longest(a.isNegative, Math.max(a.fsp, b.fsp));
}

const none = (returns: 'DateTime' | 'Duration' | 'Bytes'): FunctionDefinition =>
  define(['DateTime', 'DateTime'], returns, () => null);

const DAY_SECONDS = 86_400;

function dateDiff(a: Time, b: Time): number | null {
  const first = localSecondsOf(a.convertTo('date'));
  const second = localSecondsOf(b.convertTo('date'));
  return first === undefined || second === undefined ? null : (first - second) / DAY_SECONDS;
}

const MONTHS = new Map([
  ['YEAR', 12],
  ['QUARTER', 3],
  ['MONTH', 1],
]);
const MICROS = new Map([
  ['WEEK', 7 * DAY_SECONDS * 1e6],
  ['DAY', DAY_SECONDS * 1e6],
  ['HOUR', 3600 * 1e6],
  ['MINUTE', 60 * 1e6],
  ['SECOND', 1e6],
  ['MICROSECOND', 1],
]);

function microsOfDay({ hour, minute, second, micro }: Time): number {
  return (hour * 3600 + minute * 60 + second) * 1e6 + micro;
}

function microsBetween(from: Time, to: Time): Int {
  const days = dayNumber(to.year, to.month, to.day) - dayNumber(from.year, from.month, from.day);
  return addInts(multiplyInts(days, DAY_SECONDS * 1e6), microsOfDay(to) - microsOfDay(from));
}

/** Counts whole months. The last month counts only if it is complete to the microsecond. */
function monthsBetween(from: Time, to: Time): number {
  const months = (to.year - from.year) * 12 + to.month - from.month;
  const isFull = to.day > from.day || (to.day === from.day && microsOfDay(to) >= microsOfDay(from));
  return isFull ? months : months - 1;
}

const timestampDiff = bound(['Bytes', 'DateTime', 'DateTime'], 'Int', ({ constant }) => {
  const unit = constant(0);
  if (!(unit instanceof Uint8Array)) throw new QueryError('the unit of TIMESTAMPDIFF must be a constant');
  const { name, isSingle } = intervalUnit(fromUtf8(unit));
  if (!isSingle) throw new QueryError(`wrong unit ${name} for timestamp_diff`);
  const months = MONTHS.get(name);
  const unitMicros = MICROS.get(name) as number;
  return (context, _, from, to) => {
    if (from.isIncomplete || to.isIncomplete) return incorrect(from.isIncomplete ? from : to, context);
    const micros = microsBetween(from, to);
    if (months === undefined) return divideInts(micros, unitMicros);
    return Math.trunc((micros < 0 ? -monthsBetween(to, from) : monthsBetween(from, to)) / months);
  };
});

export const timeArithmeticFunctions: FunctionTable = {
  AddDatetimeAndDuration: define(['DateTime', 'Duration'], 'DateTime', moveTime('+', 'DATETIME', 'datetime')),
  SubDatetimeAndDuration: define(['DateTime', 'Duration'], 'DateTime', moveTime('-', 'DATETIME', 'datetime')),
  AddDatetimeAndString: bound(['DateTime', 'Bytes'], 'DateTime', withText(moveTime('+', 'DATETIME', 'timestamp'))),
  SubDatetimeAndString: bound(['DateTime', 'Bytes'], 'DateTime', withText(moveTime('-', 'DATETIME', 'timestamp'))),
  AddDateAndString: bound(['DateTime', 'Bytes'], 'DateTime', withText(moveTime('+', 'DATE', 'date'))),
  AddStringAndDuration: moveText('+'),
  SubStringAndDuration: moveText('-'),
  AddDurationAndDuration: define(['Duration', 'Duration'], 'Duration', moveDuration('+', 'DURATION')),
  SubDurationAndDuration: define(['Duration', 'Duration'], 'Duration', moveDuration('-', 'Duration')),
  AddDurationAndString: bound(['Duration', 'Bytes'], 'Duration', withText(moveDuration('+', 'DURATION'))),
  SubDurationAndString: bound(['Duration', 'Bytes'], 'Duration', withText(moveDuration('-', 'DURATION'))),
  AddTimeDateTimeNull: none('DateTime'),
  AddTimeDurationNull: none('Duration'),
  AddTimeStringNull: none('Bytes'),
  NullTimeDiff: define([], 'Duration', () => null),
  DurationDurationTimeDiff: define(['Duration', 'Duration'], 'Duration', difference),
  DurationStringTimeDiff: bound(['Duration', 'Bytes'], 'Duration', withText(difference)),
  StringDurationTimeDiff: define(['Bytes', 'Duration'], 'Duration', (context, text, b) => {
    const a = parse(text, context);
    return a === undefined ? null : difference(context, a, b);
  }),
  StringStringTimeDiff: define(['Bytes', 'Bytes'], 'Duration', (context, first, second) => {
    const a = parse(first, context);
    const b = a === undefined ? undefined : parse(second, context);
    return a === undefined || b === undefined ? null : difference(context, a, b);
  }),
  DateDiff: define(['DateTime', 'DateTime'], 'Int', (_, a, b) => dateDiff(a, b)),
  TimestampDiff: timestampDiff,
};
