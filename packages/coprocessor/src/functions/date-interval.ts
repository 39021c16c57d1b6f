/** DATE_ADD and DATE_SUB. There is one signature for each combination of date type, interval type and result type. */
import { fromUtf8 } from '@tessera/base';
import type { EvalContext } from '@tessera/datum/context';
import { Decimal, DecimalResult } from '@tessera/datum/decimal';
import { intOfDecimal, parseDecimal } from '@tessera/datum/decimal-conversion';
import { roundDecimal } from '@tessera/datum/decimal-rounding';
import type { Duration } from '@tessera/datum/duration';
import { overflow, QueryError } from '@tessera/datum/eval-error';
import type { FieldType } from '@tessera/datum/field-type';
import { FSP_MAX } from '@tessera/datum/fsp';
import { asUnsigned, type Int } from '@tessera/datum/int';
import { settled } from '@tessera/datum/lossy';
import { plainTextOfReal } from '@tessera/datum/real';
import { Span } from '@tessera/datum/span';
import type { Time } from '@tessera/datum/time';
import { timeOfSpan, type WantedTime } from '@tessera/datum/time-text';
import {
  type Interval,
  type IntervalUnit,
  intervalUnit,
  negated,
  parseInterval,
  parseIntervalDuration,
  singleOf,
} from '../data/interval.ts';
import { addInterval } from '../data/time-arithmetic.ts';
import { anyTimeOfDecimal, anyTimeOfInt, anyTimeOfReal } from '../data/time-number.ts';
import {
  type Argument,
  bound,
  type FunctionCall,
  type FunctionDefinition,
  type FunctionTable,
} from '../expression/function.ts';
import { timeOfDuration } from './cast-to-time.ts';
import { nullFor, orNull } from './time-null.ts';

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

const ROUNDED = new DecimalResult();

function sourceOfDecimal(value: Decimal, name: string, context: EvalContext): string | number {
  const form = DECIMAL_FORMS[name];
  if (form === undefined) {
    const count = settled(intOfDecimal(settled(roundDecimal(value, 0, 'half', ROUNDED), context)), context);
    return typeof count === 'number' ? count : String(count);
  }
  const digits = String(value);
  return digits.startsWith('-') ? `-${form(digits.slice(1))}` : form(digits);
}

function textOfBytes(bytes: Span, { name, isSingle }: IntervalUnit, context: EvalContext): string {
  const text = bytes.toString();
  if (!isSingle) return text;
  if (name === 'SECOND') {
    const parsed = parseDecimal(bytes.toLatin1());
    if (parsed === undefined) context.truncated();
    return String(parsed === undefined ? Decimal.zero : settled(parsed, context));
  }
  const found = /^[-+]?\d+/.exec(text.trim())?.[0] ?? '0';
  if (found !== text.trim()) context.truncated();
  return found;
}

/** The largest argument that `toFixed` accepts. */
const FIXED_DIGITS_MAX = 100;
/** This many of any unit are exact in a double. */
const COUNT_MAX = 2 ** 31 - 1;

type IntervalType = 'Bytes' | 'Int' | 'Real' | 'Decimal';
type Sign = 1 | -1;

/** The arguments of a call are a date, an interval and a constant unit. */
class DateAdder {
  readonly #unit: IntervalUnit;
  readonly #kind: IntervalType;
  readonly #type: FieldType;
  readonly #sign: Sign;
  /** The fractional seconds precision of the result, or -1 if it is unspecified. */
  readonly #fsp: number;
  readonly #isConstant: boolean;
  /** A constant interval, once it has been parsed without a warning. */
  #known: Interval | null = null;
  /** The interval for a count of 1, if the intervals are counts of a single unit. */
  readonly #one: Interval | null;
  readonly #countMin: number;

  constructor({ args, returns, constant }: FunctionCall, kind: IntervalType, sign: Sign) {
    const unit = constant(2);
    if (!(unit instanceof Uint8Array)) throw new QueryError('unknown unit type ColumnRef');
    this.#unit = intervalUnit(fromUtf8(unit));
    this.#kind = kind;
    this.#type = args[1] as FieldType;
    this.#sign = sign;
    this.#fsp = returns.decimal;
    this.#isConstant = constant(1) !== undefined;
    this.#one = kind === 'Int' && this.#unit.isSingle ? (singleOf(sign, this.#unit.name, false) as Interval) : null;
    this.#countMin = this.#type.isUnsigned ? 0 : -COUNT_MAX;
  }

  /** Returns the interval as text, or as a number if it is a small integer. */
  #sourceOf(value: Argument, context: EvalContext): string | number {
    if (value instanceof Span) return textOfBytes(value, this.#unit, context);
    if (value instanceof Decimal) return sourceOfDecimal(value, this.#unit.name, context);
    const { decimal, isUnsigned } = this.#type;
    if (this.#kind === 'Real')
      return decimal < 0
        ? plainTextOfReal(value as number)
        : (value as number).toFixed(Math.min(decimal, FIXED_DIGITS_MAX));
    const count = isUnsigned ? asUnsigned(value as Int) : (value as Int);
    return typeof count === 'number' ? count : String(count);
  }

  #intervalOf(value: Argument, context: EvalContext): Interval | null {
    const { warningCount } = context;
    const parsed = parseInterval(this.#sourceOf(value, context), this.#unit, context);
    const interval = parsed !== null && this.#sign < 0 ? negated(parsed) : parsed;
    if (this.#isConstant && context.warningCount === warningCount) this.#known = interval;
    return interval;
  }

  /** Changes `time`. */
  addToTime(context: EvalContext, time: Time, by: Argument): Time | null {
    const isCount = typeof by === 'number' && this.#one !== null && by >= this.#countMin && by <= COUNT_MAX;
    const interval = isCount ? this.#one : (this.#known ?? this.#intervalOf(by, context));
    if (interval === null) return null;
    if (this.#unit.isClock || time.type === 'timestamp') time.convertTo('datetime');
    try {
      addInterval(time, interval, isCount ? by : 1, context);
      return this.#fsp > FSP_MAX ? time : time.setFsp(Math.max(0, this.#fsp));
    } catch (error) {
      return nullFor(error, context);
    }
  }

  addToDuration(context: EvalContext, value: Duration, by: Argument): Duration | null {
    const source = this.#sourceOf(by, context);
    const added = orNull(context, parseIntervalDuration, source, this.#unit);
    if (added === null) return null;
    const sum = value.add(added, this.#sign);
    if (sum === undefined) context.invalidTime(overflow('Duration', `(${value} - ${added})`));
    return sum ?? null;
  }
}

const ANY_TIME = { type: undefined, fsp: FSP_MAX, isRounded: true };
const TIMES: Readonly<Record<IntervalType, (value: never, wanted: WantedTime, context: EvalContext) => Time>> = {
  Bytes: timeOfSpan,
  Int: (value, _, context) => anyTimeOfInt(value, context),
  Real: (value, _, context) => anyTimeOfReal(value, context),
  Decimal: (value, _, context) => anyTimeOfDecimal(value, context),
};

/** If the date is a string or a number, the result is a string. */
function ofText(from: IntervalType, interval: IntervalType, sign: Sign): FunctionDefinition {
  return bound([from, interval, 'Bytes'], 'Bytes', (call) => {
    const adder = new DateAdder(call, interval, sign);
    const timeOf = TIMES[from];
    return (context, value, by) => {
      const time = orNull(context, timeOf, value as never, ANY_TIME);
      const found = time && adder.addToTime(context, time, by);
      return found?.setFsp(found.micro === 0 ? 0 : FSP_MAX).writeText(context.newValue()) ?? null;
    };
  });
}

function ofTime(interval: IntervalType, sign: Sign): FunctionDefinition {
  return bound(['DateTime', interval, 'Bytes'], 'DateTime', (call) => {
    const adder = new DateAdder(call, interval, sign);
    return (context, time, by) => adder.addToTime(context, time, by);
  });
}

/** The duration is added to the start of the current day. */
function ofDurationToTime(interval: IntervalType, sign: Sign): FunctionDefinition {
  return bound(['Duration', interval, 'Bytes'], 'DateTime', (call) => {
    const adder = new DateAdder(call, interval, sign);
    return (context, value, by) => adder.addToTime(context, timeOfDuration(value, 'datetime', context), by);
  });
}

function ofDuration(interval: IntervalType, sign: Sign): FunctionDefinition {
  return bound(['Duration', interval, 'Bytes'], 'Duration', (call) => {
    const adder = new DateAdder(call, interval, sign);
    return (context, value, by) => adder.addToDuration(context, value, by);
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
