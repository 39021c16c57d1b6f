/** A date, datetime or timestamp, in the time zone of the request. */

import type { ClockParts, DateParts } from './calendar.ts';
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
  constructor(parts: TimeParts) {
    this.type = parts.type;
    this.year = parts.year;
    this.month = parts.month;
    this.day = parts.day;
    this.hour = parts.hour;
    this.minute = parts.minute;
    this.second = parts.second;
    this.micro = parts.micro;
    this.fsp = parts.fsp;
  }

  static zero(type: TimeType, fsp: number): Time {
    return new Time({ type, year: 0, month: 0, day: 0, hour: 0, minute: 0, second: 0, micro: 0, fsp });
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
    return new Time({
      type: kind === DATE_KIND ? 'date' : (kind & 1) === 1 ? 'timestamp' : 'datetime',
      year: date >>> 9,
      month: (date >>> 5) & 15,
      day: date & 31,
      hour: seconds >>> 12,
      minute: (seconds >>> 6) & 63,
      second: seconds & 63,
      micro: Number((bits >> 4n) & 0xf_ffffn),
      fsp: kind === DATE_KIND ? 0 : kind >>> 1,
    });
  }

  with(parts: Partial<TimeParts>): Time {
    return new Time({ ...this, ...parts });
  }

  /** Returns the same time with another display precision. A date has no fractional seconds. */
  withFsp(fsp: number): Time {
    return this.type === 'date' ? this : this.with({ fsp: Math.min(fsp, FSP_MAX) });
  }

  withType(type: TimeType): Time {
    if (type === this.type) return this;
    if (type === 'timestamp') throw new QueryError('can not convert datetime/date to timestamp');
    if (type === 'datetime') return this.with({ type });
    return this.with({ type, hour: 0, minute: 0, second: 0, micro: 0, fsp: 0 });
  }

  toString(): string {
    const date = `${pad(this.year, 4)}-${pad(this.month, 2)}-${pad(this.day, 2)}`;
    if (this.type === 'date') return date;
    return `${date} ${pad(this.hour, 2)}:${pad(this.minute, 2)}:${pad(this.second, 2)}${this.#fraction}`;
  }

  /** The numeric representation, such as 20221224180000.5. */
  get digits(): string {
    if (this.isZero) return '0';
    const date = pad(this.year, 4) + pad(this.month, 2) + pad(this.day, 2);
    if (this.type === 'date') return date;
    return date + pad(this.hour, 2) + pad(this.minute, 2) + pad(this.second, 2) + this.#fraction;
  }

  get #fraction(): string {
    return this.fsp === 0 ? '' : `.${pad(this.micro, FSP_MAX).slice(0, this.fsp)}`;
  }

  get isZero(): boolean {
    return this.year + this.month + this.day + this.hour + this.minute + this.second + this.micro === 0;
  }

  /** Whether the month or the day is zero. Most functions reject such a date. */
  get isIncomplete(): boolean {
    return this.month === 0 || this.day === 0;
  }
}

export function pad(value: number, digits: number): string {
  return String(value).padStart(digits, '0');
}
