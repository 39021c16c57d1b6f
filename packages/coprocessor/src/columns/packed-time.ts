/** Times as two numbers: the upper 40 and the lower 24 of their core bits (see `Time.coreBits`). */
import { DATE_KIND, Time, type TimeParts } from '@tessera/datum/time';

/** The factor of the date in the upper number. The time of day takes the 17 bits below it. */
export const DATE_UNIT: number = 2 ** 17;

type MutableTime = { -readonly [part in keyof TimeParts]: TimeParts[part] };

/** Returns the lowest four core bits. */
export function kindBitsOf({ type, fsp }: Pick<TimeParts, 'type' | 'fsp'>): number {
  return type === 'date' ? DATE_KIND : (fsp << 1) | (type === 'timestamp' ? 1 : 0);
}

export function upperBitsOf({
  year,
  month,
  day,
  hour,
  minute,
  second,
}: Omit<TimeParts, 'type' | 'fsp' | 'micro'>): number {
  return ((year << 9) | (month << 5) | day) * DATE_UNIT + ((hour << 12) | (minute << 6) | second);
}

/** Stores a time if every part fits into its bits. */
export function packTime(out: { numbers: Float64Array; extras: Int32Array }, row: number, time: Time): boolean {
  const { year, month, day, hour, minute, second, micro, fsp } = time;
  const excess = (year >> 14) | (month >> 4) | ((day | hour) >> 5) | ((minute | second) >> 6) | (micro >> 20);
  if (excess !== 0 || fsp < 0 || fsp > (time.type === 'date' ? 0 : 6)) return false;
  out.numbers[row] = upperBitsOf(time);
  out.extras[row] = (micro << 4) | kindBitsOf(time);
  return true;
}

const shared = Time.zero('datetime', 0);

/** Unpacks a time into a shared object, which is valid until the next call. */
export function borrowTime(upper: number, lower: number): Time {
  const time = shared as MutableTime;
  const date = Math.floor(upper / DATE_UNIT) | 0;
  const clock = (upper - date * DATE_UNIT) | 0;
  const kind = lower & 15;
  time.type = kind === DATE_KIND ? 'date' : (kind & 1) === 1 ? 'timestamp' : 'datetime';
  time.year = date >> 9;
  time.month = (date >> 5) & 15;
  time.day = date & 31;
  time.hour = clock >> 12;
  time.minute = (clock >> 6) & 63;
  time.second = clock & 63;
  time.micro = lower >> 4;
  time.fsp = kind === DATE_KIND ? 0 : kind >> 1;
  return shared;
}

export const timeOfPacked = (upper: number, lower: number): Time => new Time(borrowTime(upper, lower));
