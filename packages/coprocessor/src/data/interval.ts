/** Parses INTERVAL expressions, such as `'1:30' HOUR_MINUTE`, into months, seconds and nanoseconds. */

import type { EvalContext } from '@tessera/datum/context';
import { boundedInteger } from '@tessera/datum/digits';
import { Duration, HOURS_MAX, NANOS_MAX, SECONDS_MAX } from '@tessera/datum/duration';
import { datetimeFunctionOverflow, incorrectDatetime, QueryError } from '@tessera/datum/eval-error';
import { FSP_MAX } from '@tessera/datum/fsp';
import { addInts, I64_MAX, I64_MIN, type Int, multiplyInts } from '@tessera/datum/int';

const SECOND = 1_000_000_000;
const DAY_SECONDS = 86_400;

export interface Interval {
  readonly months: Int;
  readonly seconds: Int;
  readonly nanos: Int;
  readonly fsp: number;
}

const NONE: Interval = { months: 0, seconds: 0, nanos: 0, fsp: 0 };
const DAYS_MAX = Math.trunc(HOURS_MAX / 24);

interface Unit {
  readonly months?: number;
  readonly seconds?: number;
  /** The maximum count of this unit that fits into a duration. */
  readonly most: number;
}

const SINGLE: ReadonlyMap<string, Unit> = new Map([
  ['MICROSECOND', { most: SECONDS_MAX * 1000 }],
  ['SECOND', { seconds: 1, most: SECONDS_MAX }],
  ['MINUTE', { seconds: 60, most: HOURS_MAX * 60 + 59 }],
  ['HOUR', { seconds: 3600, most: HOURS_MAX }],
  ['DAY', { seconds: DAY_SECONDS, most: DAYS_MAX }],
  ['WEEK', { seconds: 7 * DAY_SECONDS, most: Math.trunc(DAYS_MAX / 7) }],
  ['MONTH', { months: 1, most: 1 }],
  ['QUARTER', { months: 3, most: -1 }],
  ['YEAR', { months: 12, most: -1 }],
]);

/** The index of each field in an interval that has all fields. */
const PLACES = { YEAR: 0, MONTH: 1, DAY: 2, HOUR: 3, MINUTE: 4, SECOND: 5, MICROSECOND: 6 } as const;
type Place = keyof typeof PLACES;

const COMBINED = new Set(
  (
    'SECOND_MICROSECOND MINUTE_MICROSECOND MINUTE_SECOND HOUR_MICROSECOND HOUR_SECOND HOUR_MINUTE ' +
    'DAY_MICROSECOND DAY_SECOND DAY_MINUTE DAY_HOUR YEAR_MONTH'
  ).split(' '),
);

export interface IntervalUnit {
  readonly name: string;
  /** Whether adding this unit turns a date into a datetime. */
  readonly isClock: boolean;
  readonly isSingle: boolean;
}

/** Throws {@link QueryError} if the unit is unknown. */
export function intervalUnit(text: string): IntervalUnit {
  const name = text.toUpperCase();
  const isSingle = SINGLE.has(name);
  if (!isSingle && !COMBINED.has(name)) throw new QueryError(`unknown unit str ${text}`);
  return { name, isSingle, isClock: /MICROSECOND|SECOND|MINUTE|HOUR/.test(name) };
}

/** Reports an error. It may either throw the error or return. */
type Complain = (error: QueryError) => void;

function refuse(error: QueryError): never {
  throw error;
}

/** An integer needs no parsing if its unit has only one field. */
function parse(
  value: string | number,
  unit: IntervalUnit,
  complain: Complain,
  isDuration: boolean,
): Interval | undefined {
  if (!unit.isSingle) return parseCombined(String(value), unit.name, complain);
  return typeof value === 'number'
    ? singleOf(value, unit.name, isDuration)
    : parseSingle(value, unit.name, complain, isDuration);
}

/** Returns NULL on overflow, if the statement allows that. */
export function parseInterval(value: string | number, unit: IntervalUnit, context: EvalContext): Interval | null {
  const found = parse(value, unit, (error) => context.invalidTime(error), false);
  if (found === undefined) context.invalidTime(datetimeFunctionOverflow());
  return found ?? null;
}

/** Parses an interval that is added to a duration. Throws {@link EvaluationError} if it is invalid or too long. */
export function parseIntervalDuration(value: string | number, unit: IntervalUnit): Duration {
  const found = parse(value, unit, refuse, true);
  if (found === undefined) throw datetimeFunctionOverflow();
  const { months, seconds, nanos, fsp } = found;
  const isLong = months !== 0 || Math.abs(Number(seconds)) > SECONDS_MAX || Math.abs(Number(nanos)) > NANOS_MAX;
  if (isLong && !unit.isSingle) throw datetimeFunctionOverflow();
  return Duration.fromNanos((Number(months) * 30 * DAY_SECONDS + Number(seconds)) * SECOND + Number(nanos), fsp);
}

/** Parses a 64-bit integer. If it is invalid, this reports an error and returns 0. */
function integer(digits: string, complain: () => void): Int {
  const value = /^\+?\d+$/.test(digits) ? boundedInteger(digits) : undefined;
  if (value !== undefined && value <= I64_MAX) return value;
  complain();
  return 0;
}

const fits = (value: Int): boolean => typeof value === 'number' || (value >= I64_MIN && value <= I64_MAX);

/** Returns `count` of a unit that has one field, or undefined if that is too many. */
export function singleOf(count: Int, name: string, isDuration: boolean): Interval | undefined {
  const unit = SINGLE.get(name) as Unit;
  if (isDuration && (count > unit.most || count < -unit.most)) return undefined;
  const months = multiplyInts(count, unit.months ?? 0);
  const seconds = multiplyInts(count, unit.seconds ?? 0);
  const nanos = multiplyInts(count, name === 'MICROSECOND' ? 1000 : 0);
  if (!fits(months) || !fits(seconds) || !fits(nanos)) return undefined;
  return { months, seconds, nanos, fsp: name === 'MICROSECOND' ? FSP_MAX : 0 };
}

function parseSingle(text: string, name: string, complain: Complain, isDuration: boolean): Interval | undefined {
  const wrong = (): void => complain(incorrectDatetime(text));
  const [, int = '', fraction] = /^([^.]*)(?:\.(.+))?/s.exec(text) ?? [];
  const sign = text.startsWith('-') ? -1 : 1;
  const whole = multiplyInts(integer(sign < 0 ? int.slice(1) : int, wrong), sign);
  if (fraction === undefined) return singleOf(whole, name, isDuration);
  const digits = /^\d{0,6}/.exec(fraction)?.[0] ?? '';
  const micros = Number(digits.padEnd(FSP_MAX, '0'));
  if (name === 'SECOND') {
    const found = singleOf(whole, name, isDuration);
    return found && { months: 0, seconds: found.seconds, nanos: micros * 1000 * sign + 0, fsp: digits.length };
  }
  wrong();
  return singleOf(addInts(whole, micros >= 500_000 ? sign : 0), name, isDuration);
}

function parseCombined(text: string, name: string, complain: Complain): Interval | undefined {
  const wrong = (): void => complain(incorrectDatetime(text));
  const [first, last] = name.split('_') as [Place, Place];
  const trimmed = text.trim();
  const numbers = trimmed.split(/\D+/, Object.keys(PLACES).length + 2).filter((digits) => digits !== '');
  if (numbers.length > PLACES[last] - PLACES[first] + 1) {
    wrong();
    return NONE;
  }
  const fields = Array.from({ length: 7 }, () => '0');
  for (const [i, number] of numbers.entries()) fields[PLACES[last] - numbers.length + 1 + i] = number;
  fields[PLACES.MICROSECOND] = (fields[PLACES.MICROSECOND] as string).padEnd(FSP_MAX, '0');
  const values = fields.map((field) => integer(field, wrong));
  const [years = 0, months = 0, days = 0, hours = 0, minutes = 0, seconds = 0, micros = 0] = values;
  const allMonths = addInts(multiplyInts(years, 12), months);
  const allMinutes = addInts(multiplyInts(addInts(multiplyInts(days, 24), hours), 60), minutes);
  const allSeconds = addInts(multiplyInts(allMinutes, 60), seconds);
  const nanos = multiplyInts(micros, 1000);
  if (!fits(allMonths) || !fits(allSeconds) || !fits(nanos)) return undefined;
  const found = { months: allMonths, seconds: allSeconds, nanos, fsp: last === 'MICROSECOND' ? FSP_MAX : 0 };
  return trimmed.startsWith('-') ? negated(found) : found;
}

export function negated({ months, seconds, nanos, fsp }: Interval): Interval {
  return { months: multiplyInts(months, -1), seconds: multiplyInts(seconds, -1), nanos: multiplyInts(nanos, -1), fsp };
}
