/**
 * A date, datetime or timestamp, in the time zone of the request. Operations change a time in place, so that nothing is
 * allocated. Only its owner may change a time.
 */

import { ByteSink } from './byte-sink.ts';
import { type ClockParts, type DateParts, partsOfSeconds } from './calendar.ts';
import { QueryError } from './eval-error.ts';
import { ColumnType, type FieldType } from './field-type.ts';
import { FSP_MAX } from './fsp.ts';

export type TimeType = 'date' | 'datetime' | 'timestamp';

export interface TimeParts extends DateParts, ClockParts {
  type: TimeType;
  micro: number;
  /** The fractional seconds precision. */
  fsp: number;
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

// HOT
export class Time implements TimeParts {
  type: TimeType = 'date';
  year = 0;
  month = 0;
  day = 0;
  hour = 0;
  minute = 0;
  second = 0;
  micro = 0;
  fsp = 0;

  /** Does not validate the fields. See `checkedTime`. */
  constructor(type: TimeType, fsp: number, year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0, micro = 0) {
    this.setKind(type, fsp).setDate(year, month, day).setClock(hour, minute, second, micro);
  }

  static zero(type: TimeType, fsp: number): Time {
    return new Time(type, fsp);
  }

  static ofSeconds(type: TimeType, fsp: number, seconds: number, micro: number): Time {
    return new Time(type, fsp).setSeconds(seconds, micro);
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

  /** Returns a copy with some other fields. */
  with(parts: Partial<TimeParts>): Time {
    return Object.assign(new Time('date', 0).copy(this), parts);
  }

  copy(other: Time): this {
    const { type, fsp, year, month, day, hour, minute, second, micro } = other;
    return this.setKind(type, fsp).setDate(year, month, day).setClock(hour, minute, second, micro);
  }

  /** Sets the type and the precision, without adjusting any field. */
  setKind(type: TimeType, fsp: number): this {
    this.type = type;
    this.fsp = fsp;
    return this;
  }

  setDate(year: number, month: number, day: number): this {
    this.year = year;
    this.month = month;
    this.day = day;
    return this;
  }

  setClock(hour: number, minute: number, second: number, micro: number): this {
    this.hour = hour;
    this.minute = minute;
    this.second = second;
    this.micro = micro;
    return this;
  }

  /** `seconds` counts from 1970-01-01 00:00:00 in the same time zone. */
  setSeconds(seconds: number, micro: number): this {
    this.micro = micro;
    return partsOfSeconds(seconds, this);
  }

  /** Sets the display precision. A date has no fractional seconds. */
  setFsp(fsp: number): this {
    return this.type === 'date' ? this : this.setKind(this.type, Math.min(fsp, FSP_MAX));
  }

  /** Converts to a datetime, or to a date by dropping the time of day. */
  convertTo(type: TimeType): this {
    if (type === this.type) return this;
    if (type === 'timestamp') throw new QueryError('can not convert datetime/date to timestamp');
    return type === 'datetime' ? this.setKind(type, this.fsp) : this.setKind(type, 0).setClock(0, 0, 0, 0);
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
