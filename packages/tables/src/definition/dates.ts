// biome-ignore-all lint/style/noRestrictedGlobals: a Date is a value of the user here, not the clock
/** Converts dates and datetimes between JavaScript and storage. */

import { dateOfInstant, isDate, isInstant, isPlainDate, TOO_PRECISE } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { Time } from '@tessera/datum';

/** The number of fractional digits of a second. */
export const MILLIS = 3;
const DATE = /^(\d{4})-(\d{2})-(\d{2})$/;

/** Returns undefined unless `value` is a `Temporal.PlainDate`, or a valid date in the form YYYY-MM-DD. */
export function dateOfText(value: unknown): Time | undefined {
  const text = isPlainDate(value) ? value.toString({ calendarName: 'never' }) : value;
  if (typeof text !== 'string') return undefined;
  const [, year, month, day] = (DATE.exec(text) ?? []).map(Number);
  if (year === undefined || month === undefined || day === undefined) return undefined;
  const date = new Date(0);
  date.setUTCFullYear(year, month - 1, day);
  if (year === 0 || date.getUTCMonth() !== month - 1 || date.getUTCDate() !== day) return undefined;
  return new Time('date', 0, year, month, day);
}

/** Returns undefined unless `value` is a Date or an instant in the years 1 to 9999. Throws if it is too precise. */
export function timeOfValue(value: unknown, column: string): Time | undefined {
  if (!isInstant(value)) return isDate(value) ? timeOfDate(value) : undefined;
  const date = dateOfInstant(value);
  if (date === undefined) throw new InvalidArgumentError(`column ${column}: ${String(value)} ${TOO_PRECISE}`);
  return timeOfDate(date);
}

function timeOfDate(value: Date): Time | undefined {
  const year = value.getUTCFullYear();
  if (!(year >= 1 && year <= 9999)) return undefined;
  const clock = [value.getUTCHours(), value.getUTCMinutes(), value.getUTCSeconds(), value.getUTCMilliseconds() * 1000];
  return new Time('datetime', MILLIS, year, value.getUTCMonth() + 1, value.getUTCDate(), ...clock);
}

/** Converts Unix milliseconds, clamped to the years 1 to 9999. */
export function timeOfMs(ms: number): Time {
  return timeOfDate(new Date(Math.min(Math.max(ms, -62_135_596_800_000), 253_402_300_799_999))) as Time;
}

export function dateOfTime({ year, month, day, hour, minute, second, micro }: Time): Date {
  const date = new Date(0);
  date.setUTCFullYear(year, month - 1, day);
  date.setUTCHours(hour, minute, second, micro / 1000);
  return date;
}
