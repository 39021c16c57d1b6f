/** Times as two numbers: the upper 40 and the lower 24 of their core bits (see `Time.coreBits`). */
import { DATE_KIND, type Time } from '@tessera/datum/time';
import type { Numbers } from './scaled-decimal.ts';

/** The factor of the date in the upper number. The time of day takes the 17 bits below it. */
export const DATE_UNIT: number = 2 ** 17;

/** Returns the lowest four core bits. */
export function kindBitsOf({ type, fsp }: Time): number {
  return type === 'date' ? DATE_KIND : ((fsp & 7) << 1) | (type === 'timestamp' ? 1 : 0);
}

/** Stores a time. As in TiKV, a field of a corrupt time loses the bits that do not fit. */
// HOT
export function packTime(out: Numbers, row: number, time: Time): true {
  const date = ((time.year & 0x3fff) << 9) | ((time.month & 15) << 5) | (time.day & 31);
  out.states[row] = 0;
  out.numbers[row] = date * DATE_UNIT + (((time.hour & 31) << 12) | ((time.minute & 63) << 6) | (time.second & 63));
  out.extras[row] = ((time.micro & 0xf_ffff) << 4) | kindBitsOf(time);
  return true;
}

/** Overwrites `time`, and returns it. */
export function unpackTime({ numbers, extras }: Numbers, at: number, time: Time): Time {
  const date = ((numbers[at] as number) / DATE_UNIT) | 0;
  const clock = ((numbers[at] as number) - date * DATE_UNIT) | 0;
  const kind = (extras[at] as number) & 15;
  time.type = kind === DATE_KIND ? 'date' : (kind & 1) === 1 ? 'timestamp' : 'datetime';
  time.year = date >> 9;
  time.month = (date >> 5) & 15;
  time.day = date & 31;
  time.hour = clock >> 12;
  time.minute = (clock >> 6) & 63;
  time.second = clock & 63;
  time.micro = (extras[at] as number) >> 4;
  time.fsp = kind === DATE_KIND ? 0 : kind >> 1;
  return time;
}
