/** DATE_ADD and DATE_SUB. There is one signature for each combination of date type, interval type and result type. */
import { fromUtf8, utf8 } from '@tessera/base';
import type { EvalContext } from '@tessera/datum/context';
import { Decimal } from '@tessera/datum/decimal';
import { intOfDecimal, parseDecimal } from '@tessera/datum/decimal-conversion';
import { roundDecimal } from '@tessera/datum/decimal-rounding';
import type { Duration } from '@tessera/datum/duration';
import { overflow, QueryError } from '@tessera/datum/eval-error';
import type { EvalType, FieldType } from '@tessera/datum/field-type';
import { FSP_MAX } from '@tessera/datum/fsp';
import { settled } from '@tessera/datum/lossy';
import { plainTextOfReal } from '@tessera/datum/real';
import type { Time } from '@tessera/datum/time';
import { timeOfText } from '@tessera/datum/time-text';
import type { Value } from '@tessera/datum/value';
import {
  type Interval,
  type IntervalUnit,
  intervalUnit,
  parseInterval,
  parseIntervalDuration,
} from '../data/interval.ts';
import { addInterval } from '../data/time-arithmetic.ts';
import { anyTimeOfDecimal, anyTimeOfInt, anyTimeOfReal } from '../data/time-number.ts';
import { bound, type FunctionCall, type FunctionDefinition, type FunctionTable } from '../expression/function.ts';
import { timeOfDuration } from './cast-to-time.ts';
import { orNull } from './time-null.ts';

/** The integer and fractional parts of a decimal are separate fields: 1.30 HOUR_MINUTE is 1:30. */
const DECIMAL_FORMS: Readonly<Record<string, (digits: string) => string>> = {
  HOUR_MINUTE: (digits) => digits.replace('.', ':'),
  MINUTE_SECOND: (digits) => digits.replace('.', ':'),
  YEAR_MONTH: (digits) => digits.replace('.', '-'),
  DAY_HOUR: (digits) => digits.replace('.', ' '),
  DAY_MINUTE: (digits) => `0 ${digits.replace('.', ':')}`,
  DAY_SECOND: (digits) => `0 00:${digits.replace('.', ':')}`,
  DAY_MICROSECOND: (digits) => `0 00:00:${digits}`,
  HOUR_MICROSECOND: (digits) => `00:00:${digits}`,
  HOUR_SECOND: (digits) => `00:${digits.replace('.', ':')}`,
  MINUTE_MICROSECOND: (digits) => `00:${digits}`,
  SECOND_MICROSECOND: (digits) => digits,
  SECOND: (digits) => digits,
};

function textOfDecimal(value: Decimal, name: string, context: EvalContext): string {
  const form = DECIMAL_FORMS[name];
  if (form === undefined)
    return String(settled(intOfDecimal(settled(roundDecimal(value, 0, 'half'), context)), context));
  const digits = String(value);
  return digits.startsWith('-') ? `-${form(digits.slice(1))}` : form(digits);
}

function textOfBytes(bytes: Uint8Array, { name, isSingle }: IntervalUnit, context: EvalContext): string {
  const text = fromUtf8(bytes);
  if (!isSingle) return text;
  if (name === 'SECOND') {
    const parsed = parseDecimal(Buffer.from(bytes).toString('latin1'));
    if (parsed === undefined) context.truncated();
    return String(parsed === undefined ? Decimal.zero : settled(parsed, context));
  }
  const found = /^[-+]?\d+/.exec(text.trim())?.[0] ?? '0';
  if (found !== text.trim()) context.truncated();
  return found;
}

/** The largest argument that `toFixed` accepts. */
const FIXED_DIGITS_MAX = 100;

function textOfInterval(value: Value, type: FieldType, unit: IntervalUnit, context: EvalContext): string {
  if (typeof value === 'bigint') return String(type.isUnsigned ? BigInt.asUintN(64, value) : value);
  if (typeof value === 'number')
    return type.decimal < 0 ? plainTextOfReal(value) : value.toFixed(Math.min(type.decimal, FIXED_DIGITS_MAX));
  if (value instanceof Decimal) return textOfDecimal(value, unit.name, context);
  return textOfBytes(value as Uint8Array, unit, context);
}

type Sign = 1 | -1;

function negated({ months, seconds, nanos, fsp }: Interval): Interval {
  return { months: -months, seconds: -seconds, nanos: -nanos, fsp };
}

interface Call {
  readonly unit: IntervalUnit;
  readonly type: FieldType;
  readonly sign: Sign;
  /** The fractional seconds precision of the result, or -1 if it is unspecified. */
  readonly fsp: number;
}

function callOf({ args, returns, constant }: FunctionCall, sign: Sign): Call {
  const unit = constant(2);
  if (!(unit instanceof Uint8Array)) throw new QueryError('unknown unit type ColumnRef');
  return { unit: intervalUnit(fromUtf8(unit)), type: args[1] as FieldType, sign, fsp: returns.decimal };
}

function moved(context: EvalContext, call: Call, time: Time, value: Value): Time | null {
  const interval = parseInterval(textOfInterval(value, call.type, call.unit, context), call.unit, context);
  if (interval === null) return null;
  return orNull(context, () => {
    const found = addInterval(time, call.sign === 1 ? interval : negated(interval), context);
    return call.fsp > FSP_MAX ? found : found.withFsp(Math.max(0, call.fsp));
  });
}

type ToTime = (value: never, context: EvalContext) => Time;

const TIMES: Readonly<Partial<Record<EvalType, ToTime>>> = {
  Bytes: (value: Uint8Array, context) =>
    timeOfText(fromUtf8(value), { type: undefined, fsp: FSP_MAX, isRounded: true }, context),
  Int: anyTimeOfInt,
  Real: anyTimeOfReal,
  Decimal: anyTimeOfDecimal,
  DateTime: (value: Time) => (value.type === 'timestamp' ? value.withType('datetime') : value),
};

type IntervalType = 'Bytes' | 'Int' | 'Real' | 'Decimal';

function timeOf(context: EvalContext, { unit }: Call, type: EvalType, value: Value): Time | null {
  const time = orNull(context, () => (TIMES[type] as ToTime)(value as never, context));
  return time !== null && unit.isClock ? time.withType('datetime') : time;
}

/** If the date is a string or a number, the result is a string. */
function ofText(from: IntervalType, interval: IntervalType, sign: Sign): FunctionDefinition {
  return bound([from, interval, 'Bytes'], 'Bytes', (definition) => {
    const call = callOf(definition, sign);
    return (context: EvalContext, value: Value, by: Value) => {
      const time = timeOf(context, call, from, value);
      const found = time && moved(context, call, time, by);
      return found && utf8(String(found.withFsp(found.micro === 0 ? 0 : FSP_MAX)));
    };
  });
}

function ofTime(interval: IntervalType, sign: Sign): FunctionDefinition {
  return bound(['DateTime', interval, 'Bytes'], 'DateTime', (definition) => {
    const call = callOf(definition, sign);
    return (context: EvalContext, value: Time, by: Value) => {
      const time = timeOf(context, call, 'DateTime', value);
      return time && moved(context, call, time, by);
    };
  });
}

/** The duration is added to the start of the current day. */
function ofDurationToTime(interval: IntervalType, sign: Sign): FunctionDefinition {
  return bound(['Duration', interval, 'Bytes'], 'DateTime', (definition) => {
    const call = callOf(definition, sign);
    return (context: EvalContext, value: Duration, by: Value) =>
      moved(context, call, timeOfDuration(value, 'datetime', context), by);
  });
}

function ofDuration(interval: IntervalType, sign: Sign): FunctionDefinition {
  return bound(['Duration', interval, 'Bytes'], 'Duration', (definition) => {
    const { unit, type } = callOf(definition, sign);
    return (context: EvalContext, value: Duration, by: Value) => {
      const text = textOfInterval(by, type, unit, context);
      const added = orNull(context, () => parseIntervalDuration(text, unit));
      if (added === null) return null;
      const sum = value.plus(sign === 1 ? added : added.negated());
      if (sum === undefined) context.invalidTime(overflow('Duration', `(${value} - ${added})`));
      return sum ?? null;
    };
  });
}

const INTERVALS: readonly (readonly [name: string, type: IntervalType])[] = [
  ['String', 'Bytes'],
  ['Int', 'Int'],
  ['Real', 'Real'],
  ['Decimal', 'Decimal'],
];

function table(): FunctionTable {
  const functions: Record<string, FunctionDefinition> = {};
  for (const [verb, sign] of [
    ['Add', 1],
    ['Sub', -1],
  ] as const) {
    for (const [name, interval] of INTERVALS) {
      for (const [source, type] of INTERVALS) functions[`${verb}Date${source}${name}`] = ofText(type, interval, sign);
      functions[`${verb}DateDatetime${name}`] = ofTime(interval, sign);
      functions[`${verb}DateDuration${name}`] = ofDuration(interval, sign);
      functions[`${verb}DateDuration${name}Datetime`] = ofDurationToTime(interval, sign);
    }
  }
  return functions;
}

export const dateIntervalFunctions: FunctionTable = table();
