/** Parses INTERVAL expressions, such as `'1:30' HOUR_MINUTE`, into months, seconds and nanoseconds. */

import type { EvalContext } from '@tessera/datum/context';
import { boundedInteger } from '@tessera/datum/digits';
import { Duration, HOURS_MAX, NANOS_MAX, SECONDS_MAX } from '@tessera/datum/duration';
import { datetimeFunctionOverflow, incorrectDatetime, QueryError } from '@tessera/datum/eval-error';
import { FSP_MAX } from '@tessera/datum/fsp';

const I64_MAX = 2n ** 63n - 1n;
const SECOND = 1_000_000_000n;
const DAY_SECONDS = 86_400n;

export interface Interval {
  readonly months: bigint;
  readonly seconds: bigint;
  readonly nanos: bigint;
  readonly fsp: number;
}

const NONE: Interval = { months: 0n, seconds: 0n, nanos: 0n, fsp: 0 };
const DAYS_MAX = Math.trunc(HOURS_MAX / 24);

interface Unit {
  readonly months?: bigint;
  readonly seconds?: bigint;
  /** The maximum count of this unit that fits into a duration. */
  readonly most: number;
}

const SINGLE: ReadonlyMap<string, Unit> = new Map([
  ['MICROSECOND', { most: SECONDS_MAX * 1000 }],
  ['SECOND', { seconds: 1n, most: SECONDS_MAX }],
  ['MINUTE', { seconds: 60n, most: HOURS_MAX * 60 + 59 }],
  ['HOUR', { seconds: 3600n, most: HOURS_MAX }],
  ['DAY', { seconds: DAY_SECONDS, most: DAYS_MAX }],
  ['WEEK', { seconds: 7n * DAY_SECONDS, most: Math.trunc(DAYS_MAX / 7) }],
  ['MONTH', { months: 1n, most: 1 }],
  ['QUARTER', { months: 3n, most: -1 }],
  ['YEAR', { months: 12n, most: -1 }],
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

/** Returns NULL on overflow, if the statement allows that. */
export function parseInterval(text: string, unit: IntervalUnit, context: EvalContext): Interval | null {
  const complain: Complain = (error) => context.invalidTime(error);
  const found = unit.isSingle ? parseSingle(text, unit.name, complain) : parseCombined(text, unit.name, complain);
  if (found !== undefined) return found;
  complain(datetimeFunctionOverflow());
  return null;
}

/** Parses an interval that is added to a duration. Throws {@link EvaluationError} if it is invalid or too long. */
export function parseIntervalDuration(text: string, { name, isSingle }: IntervalUnit): Duration {
  const found = isSingle ? parseSingle(text, name, refuse, true) : parseCombined(text, name, refuse);
  if (found === undefined) throw datetimeFunctionOverflow();
  const { months, seconds, nanos, fsp } = found;
  if (isSingle) return Duration.fromNanos((months * 30n * DAY_SECONDS + seconds) * SECOND + nanos, fsp);
  const isLong = (value: bigint, most: bigint): boolean => value > most || value < -most;
  if (months !== 0n || isLong(seconds, BigInt(SECONDS_MAX)) || isLong(nanos, NANOS_MAX)) {
    throw datetimeFunctionOverflow();
  }
  return Duration.fromNanos(seconds * SECOND + nanos, fsp);
}

/** Parses a 64-bit integer. If it is invalid, this reports an error and returns 0. */
function integer(digits: string, complain: () => void): bigint {
  const value = /^\+?\d+$/.test(digits) ? boundedInteger(digits) : undefined;
  if (value !== undefined && value <= I64_MAX) return value;
  complain();
  return 0n;
}

function parseSingle(text: string, name: string, complain: Complain, isDuration = false): Interval | undefined {
  const wrong = (): void => complain(incorrectDatetime(text));
  const [int = '', fraction] = /^([^.]*)(?:\.(.+))?/s.exec(text)?.slice(1) ?? [];
  const sign = text.startsWith('-') ? -1n : 1n;
  const whole = integer(int.replace(/^-/, ''), wrong) * sign;
  const digits = /^\d{0,6}/.exec(fraction ?? '')?.[0] ?? '';
  const micros = BigInt(digits.padEnd(FSP_MAX, '0')) * sign;
  const isSecond = name === 'SECOND';
  if (fraction !== undefined && !isSecond) wrong();
  const rounded = micros * sign >= 500_000n ? whole + sign : whole;
  const { months = 0n, seconds = 0n, most } = SINGLE.get(name) as Unit;
  const count = isSecond ? whole : rounded;
  if (isDuration && (most < 0 || count > BigInt(most) || count < -BigInt(most))) return undefined;
  if (isSecond) return { months: 0n, seconds: whole, nanos: micros * 1000n, fsp: digits.length };
  const nanos = name === 'MICROSECOND' ? count * 1000n : 0n;
  const found = {
    months: count * months,
    seconds: count * seconds,
    nanos,
    fsp: nanos === 0n && seconds + months > 0n ? 0 : FSP_MAX,
  };
  const isWithin = [found.months, found.seconds, found.nanos].every(
    (value) => value <= I64_MAX && value >= -I64_MAX - 1n,
  );
  return isWithin ? found : undefined;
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
  const [years = 0n, months = 0n, days = 0n, hours = 0n, minutes = 0n, seconds = 0n, micros = 0n] = values;
  const all = [
    years * 12n + months,
    days * DAY_SECONDS + hours * 3600n + minutes * 60n + seconds,
    micros * 1000n,
  ] as const;
  if (all.some((value) => value > I64_MAX)) return undefined;
  const sign = trimmed.startsWith('-') ? -1n : 1n;
  return {
    months: all[0] * sign,
    seconds: all[1] * sign,
    nanos: all[2] * sign,
    fsp: last === 'MICROSECOND' ? FSP_MAX : 0,
  };
}
