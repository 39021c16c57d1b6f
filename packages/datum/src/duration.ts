/** MySQL's TIME type: a time of day or a duration of up to 838:59:59, with a fractional seconds precision. */
import { truncatedWrongValue } from './eval-error.ts';
import { checkedFsp } from './fsp.ts';
import { pad } from './time.ts';

const SECOND = 1_000_000_000n;
export const HOURS_MAX = 838;
export const SECONDS_MAX = HOURS_MAX * 3600 + 59 * 60 + 59;
export const NANOS_MAX = BigInt(SECONDS_MAX) * SECOND;

function checkedNanos(nanos: bigint): bigint {
  if (nanos > NANOS_MAX || nanos < -NANOS_MAX) throw truncatedWrongValue('NANOS', String(nanos));
  return nanos;
}

function magnitude(nanos: bigint): bigint {
  return nanos < 0n ? -nanos : nanos;
}

export class Duration {
  static readonly zero = new Duration(0n, 0);
  readonly nanos: bigint;
  readonly fsp: number;

  private constructor(nanos: bigint, fsp: number) {
    this.nanos = nanos;
    this.fsp = fsp;
  }

  /** Rounds half away from zero to `fsp` digits, where -1 means 0. Throws {@link EvaluationError} if out of range. */
  static fromNanos(nanos: bigint, fsp: number): Duration {
    const digits = checkedFsp(fsp);
    checkedNanos(nanos);
    const step = 10n ** BigInt(9 - digits);
    const rest = nanos % step;
    const up = magnitude(rest) * 2n < step ? 0n : nanos < 0n ? -step : step;
    return new Duration(checkedNanos(nanos - rest + up), digits);
  }

  /** Returns the maximum duration with the given sign. */
  static longest(isNegative: boolean, fsp: number): Duration {
    return new Duration(isNegative ? -NANOS_MAX : NANOS_MAX, fsp);
  }

  /** Returns the same duration with another display precision. */
  withFsp(fsp: number): Duration {
    return new Duration(this.nanos, fsp);
  }

  rounded(fsp: number): Duration {
    const digits = checkedFsp(fsp);
    return digits >= this.fsp ? this.withFsp(digits) : Duration.fromNanos(this.nanos, digits);
  }

  /** Returns undefined if the sum is out of range. */
  plus(other: Duration): Duration | undefined {
    const sum = this.nanos + other.nanos;
    return magnitude(sum) > NANOS_MAX ? undefined : new Duration(sum, Math.max(this.fsp, other.fsp));
  }

  negated(): Duration {
    return new Duration(-this.nanos, this.fsp);
  }

  get isNegative(): boolean {
    return this.nanos < 0n;
  }

  get isZero(): boolean {
    return this.nanos === 0n;
  }

  /** The signed number of whole seconds. */
  get seconds(): number {
    return Number(this.nanos / SECOND);
  }

  /** The unsigned fractional part in microseconds. */
  get micros(): number {
    return Number((magnitude(this.nanos) % SECOND) / 1000n);
  }

  /** The unsigned hours, minutes and seconds. */
  get clock(): readonly [number, number, number] {
    const seconds = Math.abs(this.seconds);
    return [Math.trunc(seconds / 3600), Math.trunc(seconds / 60) % 60, seconds % 60];
  }

  #format(separator: string): string {
    const clock = this.clock.map((part) => pad(part, 2)).join(separator);
    const fraction = this.fsp === 0 ? '' : `.${pad(this.micros, 6).slice(0, this.fsp)}`;
    return `${this.isNegative ? '-' : ''}${clock}${fraction}`;
  }

  toString(): string {
    return this.#format(':');
  }

  /** The numeric representation, such as 183000.5. */
  get digits(): string {
    return this.#format('');
  }
}
