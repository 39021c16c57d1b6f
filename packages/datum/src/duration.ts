/**
 * MySQL's TIME type: a time of day or a duration of up to 838:59:59, with a fractional seconds precision. Like a time, it is
 * changed in place by its owner.
 */
import { ByteSink } from './byte-sink.ts';
import { power } from './digits.ts';
import { truncatedWrongValue } from './eval-error.ts';
import { checkedFsp } from './fsp.ts';
import type { Int } from './int.ts';
import { writeClock } from './time.ts';

export const HOURS_MAX = 838;
export const SECONDS_MAX: number = HOURS_MAX * 3600 + 59 * 60 + 59;
/** This is below 2^53, so a duration is exact in a double. */
export const NANOS_MAX: number = SECONDS_MAX * 1e9;

function checkedNanos(nanos: Int): number {
  if (nanos > NANOS_MAX || nanos < -NANOS_MAX) throw truncatedWrongValue('NANOS', String(nanos));
  return Number(nanos);
}

export class Duration {
  nanos = 0;
  fsp = 0;

  /** Neither checks nor rounds the value. See {@link fromNanos}. */
  constructor(nanos: number, fsp: number) {
    this.set(nanos, fsp);
  }

  /** Rounds half away from zero to `fsp` digits, where -1 means 0. Throws {@link EvaluationError} if out of range. */
  static fromNanos(nanos: Int, fsp: number, out: Duration = new Duration(0, 0)): Duration {
    const digits = checkedFsp(fsp);
    const step = power(9 - digits);
    const exact = checkedNanos(nanos);
    return out.set(checkedNanos(Math.trunc((exact + (Math.sign(exact) * step) / 2) / step) * step), digits);
  }

  /** Returns the maximum duration with the given sign. */
  static longest(isNegative: boolean, fsp: number): Duration {
    return new Duration(isNegative ? -NANOS_MAX : NANOS_MAX, fsp);
  }

  set(nanos: number, fsp: number): this {
    // The addition turns -0 into 0.
    this.nanos = nanos + 0;
    this.fsp = fsp;
    return this;
  }

  /** Sets the display precision. */
  setFsp(fsp: number): this {
    return this.set(this.nanos, fsp);
  }

  round(fsp: number): Duration {
    const digits = checkedFsp(fsp);
    return digits >= this.fsp ? this.setFsp(digits) : Duration.fromNanos(this.nanos, digits, this);
  }

  /** Adds `sign * other`. It returns undefined and changes nothing if the sum is out of range. */
  add(other: Duration, sign: 1 | -1): this | undefined {
    const sum = this.nanos + sign * other.nanos;
    return Math.abs(sum) > NANOS_MAX ? undefined : this.set(sum, Math.max(this.fsp, other.fsp));
  }

  get isNegative(): boolean {
    return this.nanos < 0;
  }

  get isZero(): boolean {
    return this.nanos === 0;
  }

  /** The unsigned number of whole seconds. */
  get seconds(): number {
    return (Math.abs(this.nanos) / 1e9) | 0;
  }

  get hour(): number {
    return (this.seconds / 3600) | 0;
  }

  get minute(): number {
    return ((this.seconds / 60) | 0) % 60;
  }

  get second(): number {
    return this.seconds % 60;
  }

  /** The unsigned fractional part in microseconds. */
  get micro(): number {
    return ((Math.abs(this.nanos) - this.seconds * 1e9) / 1000) | 0;
  }

  /** The unsigned whole seconds in the numeric representation, such as 183000. */
  get number(): number {
    return this.hour * 10_000 + this.minute * 100 + this.second;
  }

  writeText(out: ByteSink): ByteSink {
    return writeClock(this.isNegative ? out.text('-') : out, this.hour, this.minute, this.second, this.micro, this.fsp);
  }

  toString(): string {
    return this.writeText(new ByteSink()).toString();
  }
}
