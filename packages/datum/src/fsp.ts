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

/** A fraction that was rounded up to the next second has this many microseconds. */
export const SECOND_MICROS = 1_000_000;

/** Rounds half up. */
export function roundMicros(micro: number, fsp: number): number {
  const unit = power(FSP_MAX - fsp);
  return (((micro + unit / 2) / unit) | 0) * unit;
}

/** Returns the microseconds for the digits after a decimal point. */
export function parseFraction(digits: string, fsp: number, isRounded: boolean): number {
  const kept = digits.slice(0, fsp + (isRounded ? 1 : 0));
  const value = kept.length > fsp ? Math.trunc((Number(kept) + 5) / 10) : Number(kept) * power(fsp - kept.length);
  return (value * power(FSP_MAX - fsp)) | 0;
}
