/** Fractional seconds precision (fsp): the number of digits after the decimal point of the seconds. */
import { power } from './digits.ts';
import { invalidData } from './eval-error.ts';

/** The maximum precision is microseconds. */
export const FSP_MAX = 6;

/** Converts -1, which means unspecified, to 0. Throws {@link QueryError} if the precision is out of range. */
export function checkedFsp(fsp: number): number {
  if (fsp === -1) return 0;
  if (fsp < 0 || fsp > FSP_MAX) throw invalidData(`Invalid fsp ${fsp}`);
  return fsp;
}

export interface Fraction {
  readonly micro: number;
  /** Whether rounding carried into the next second. In that case `micro` is 0. */
  readonly carries: boolean;
}

function fractionOf(micro: number): Fraction {
  return micro >= 1_000_000 ? { micro: 0, carries: true } : { micro, carries: false };
}

/** Rounds half up. */
export function roundMicros(micro: number, fsp: number): Fraction {
  const unit = power(FSP_MAX - fsp);
  return fractionOf((((micro + unit / 2) / unit) | 0) * unit);
}

/** Parses the digits after a decimal point. */
export function parseFraction(digits: string, fsp: number, isRounded: boolean): Fraction {
  const kept = digits.slice(0, fsp + (isRounded ? 1 : 0));
  const value = kept.length > fsp ? Math.trunc((Number(kept) + 5) / 10) : Number(kept) * power(fsp - kept.length);
  return fractionOf(value * power(FSP_MAX - fsp));
}
