/** A date, datetime or timestamp, in the time zone of the request. */

import { ByteSink } from './byte-sink.ts';
import { type ClockParts, type DateParts, partsOfSeconds } from './calendar.ts';
import { QueryError } from './eval-error.ts';
import { ColumnType, type FieldType } from './field-type.ts';
import { FSP_MAX } from './fsp.ts';

export type TimeType = 'date' | 'datetime' | 'timestamp';

export interface TimeParts extends DateParts, ClockParts {
  readonly type: TimeType;
  readonly micro: number;
  /** The fractional seconds precision. */
  readonly fsp: number;
}

const TYPES = new Map<number, TimeType>([
  [ColumnType.Date, 'date'],
  [ColumnType.DateTime, 'datetime'],
  [ColumnType.Timestamp, 'timestamp'],
  [ColumnType.Unspecified, 'datetime'],
]);

export function timeTypeOf({ type, typeName }: FieldType): TimeType {
  const found = TYPES.get(type);
  if (found === undefined) throw new QueryError(`Time does not support field type ${typeName}`);
  return found;
}

/** The value of the lowest four core bits for a date. */
export const DATE_KIND = 0b1110;

export class Time implements TimeParts {
  readonly type: TimeType;
  readonly year: number;
  readonly month: number;
  readonly day: number;
  readonly hour: number;
  readonly minute: number;
  readonly second: number;
  readonly micro: number;
  readonly fsp: number;

  /** Does not validate the fields. See `checkedTime`. */
  constructor(type: TimeType, fsp: number, year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0, micro = 0) {
    this.type = type;
    this.year = year;
    this.month = month;
    this.day = day;
    this.hour = hour;
    this.minute = minute;
    this.second = second;
    this.micro = micro;
    this.fsp = fsp;
  }

  static zero(type: TimeType, fsp: number): Time {
    return new Time(type, fsp);
  }

  /** `seconds` counts from 1970-01-01 00:00:00 in the same time zone. */
  static ofSeconds(type: TimeType, fsp: number, seconds: number, micro: number): Time {
    const { year, month, day, hour, minute, second } = partsOfSeconds(seconds);
    return new Time(type, fsp, year, month, day, hour, minute, second, micro);
  }

  /**
   * The chunk encoding: year (14 bits), month (4), day (5), hour (5), minute (6), second (6), microsecond (20), fsp (3)
   * and type (1).
   */
  get coreBits(): bigint {
    const date = (this.year << 9) | (this.month << 5) | this.day;
    const seconds = (this.hour << 12) | (this.minute << 6) | this.second;
    const kind = this.type === 'date' ? DATE_KIND : (this.fsp << 1) | (this.type === 'timestamp' ? 1 : 0);
    return (BigInt(date) << 41n) | (BigInt(seconds) << 24n) | (BigInt(this.micro) << 4n) | BigInt(kind);
  }

  static fromCoreBits(bits: bigint): Time {
    const date = Number(bits >> 41n);
    const seconds = Number((bits >> 24n) & 0x1_ffffn);
    const kind = Number(bits & 15n);
    const type = kind === DATE_KIND ? 'date' : (kind & 1) === 1 ? 'timestamp' : 'datetime';
    const fsp = kind === DATE_KIND ? 0 : kind >>> 1;
    const [hour, minute, micro] = [seconds >>> 12, (seconds >>> 6) & 63, Number((bits >> 4n) & 0xf_ffffn)];
    return new Time(type, fsp, date >>> 9, (date >>> 5) & 15, date & 31, hour, minute, seconds & 63, micro);
  }

  with(parts: Partial<TimeParts>): Time {
    const { type = this.type, fsp = this.fsp, year = this.year, month = this.month, day = this.day } = parts;
    const { hour = this.hour, minute = this.minute, second = this.second, micro = this.micro } = parts;
    return new Time(type, fsp, year, month, day, hour, minute, second, micro);
  }

  /** Returns the same fields with another type and precision, without adjusting either. */
  as(type: TimeType, fsp: number): Time {
    if (type === this.type && fsp === this.fsp) return this;
    return new Time(type, fsp, this.year, this.month, this.day, this.hour, this.minute, this.second, this.micro);
  }

  withDate(year: number, month: number, day: number): Time {
    return new Time(this.type, this.fsp, year, month, day, this.hour, this.minute, this.second, this.micro);
  }

  /** Returns the same time with another display precision. A date has no fractional seconds. */
  withFsp(fsp: number): Time {
    return this.type === 'date' ? this : this.as(this.type, Math.min(fsp, FSP_MAX));
  }

  withType(type: TimeType): Time {
    if (type === this.type) return this;
    if (type === 'timestamp') throw new QueryError('can not convert datetime/date to timestamp');
    return type === 'datetime' ? this.as(type, this.fsp) : new Time(type, 0, this.year, this.month, this.day);
  }

  writeText(out: ByteSink): ByteSink {
    out.digits(this.year, 4).text('-').digits(this.month, 2).text('-').digits(this.day, 2);
    if (this.type === 'date') return out;
    return writeClock(out.text(' '), this.hour, this.minute, this.second, this.micro, this.fsp);
  }

  toString(): string {
    return this.writeText(new ByteSink()).toString();
  }

  /** The whole seconds in the numeric representation, such as 20221224180000. */
  get number(): number {
    const date = this.year * 10_000 + this.month * 100 + this.day;
    return this.type === 'date' ? date : date * 1e6 + this.hour * 10_000 + this.minute * 100 + this.second;
  }

  get isZero(): boolean {
    return this.year + this.month + this.day + this.hour + this.minute + this.second + this.micro === 0;
  }

  /** Whether the month or the day is zero. Most functions reject such a date. */
  get isIncomplete(): boolean {
    return this.month === 0 || this.day === 0;
  }
}

/** Writes hh:mm:ss, and the first `fsp` digits of the microseconds. */
export function writeClock(out: ByteSink, hour: number, minute: number, second: number, micro = 0, fsp = 0): ByteSink {
  out.digits(hour, 2).text(':').digits(minute, 2).text(':').digits(second, 2);
  if (fsp <= 0) return out;
  const start = out.text('.').length;
  out.digits(micro, FSP_MAX).length = Math.min(out.length, start + fsp);
  return out;
}
