/** The proleptic Gregorian calendar. */

const DAY_SECONDS = 86_400;
/** The days from 0000-03-01 to 1970-01-01. A year that starts in March ends with its leap day. */
const DAYS_TO_1970 = 719_468;
const DAYS_OF_400_YEARS = 146_097;
const SHIFTED_ERAS = 1000;

function isLeapYear(year: number): boolean {
  return year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0);
}

/** Month 0, which occurs in incomplete dates, has 31 days. */
export function daysInMonth(year: number, month: number): number {
  if (month === 2) return isLeapYear(year) ? 29 : 28;
  return month === 4 || month === 6 || month === 9 || month === 11 ? 30 : 31;
}

/** TO_DAYS: returns the days since year 0, as MySQL counts them. A day past the month's end is in the next month. */
export function dayNumber(year: number, month: number, day: number): number {
  if (year === 0 && month === 0) return 0;
  const before = month <= 2 ? year - 1 : year;
  const missing = month <= 2 ? 0 : Math.trunc((month * 4 + 23) / 10);
  const skipped = Math.trunc(((Math.trunc(before / 100) + 1) * 3) / 4);
  return 365 * year + 31 * (month - 1) + day - missing + Math.trunc(before / 4) - skipped;
}

export interface DateParts {
  year: number;
  month: number;
  day: number;
}

export interface ClockParts {
  hour: number;
  minute: number;
  second: number;
}

/** Returns the days since 1970-01-01. */
function epochDay(year: number, month: number, day: number): number {
  // The year is shifted so that it is positive, which allows integer division.
  const from = (year - Number(month <= 2) + 400 * SHIFTED_ERAS) | 0;
  const centuries = (from / 100) | 0;
  const dayOfYear = (((153 * ((month + 9) % 12) + 2) / 5) | 0) + day - 1;
  const days = 365 * from + (from >> 2) - centuries + (centuries >> 2) + dayOfYear;
  return days - SHIFTED_ERAS * DAYS_OF_400_YEARS - DAYS_TO_1970;
}

function setEpochDay(epoch: number, out: DateParts): void {
  const days = epoch + DAYS_TO_1970;
  const era = Math.floor(days / DAYS_OF_400_YEARS);
  // The remaining numbers are small and not negative, so they use the faster integer division.
  const rest = (days - era * DAYS_OF_400_YEARS) | 0;
  const leapDays = ((rest / 1460) | 0) - ((rest / 36_524) | 0) + ((rest / (DAYS_OF_400_YEARS - 1)) | 0);
  const years = ((rest - leapDays) / 365) | 0;
  const dayOfYear = rest - (365 * years + (years >> 2) - ((years / 100) | 0));
  const place = ((5 * dayOfYear + 2) / 153) | 0;
  const month = place < 10 ? place + 3 : place - 9;
  out.year = (years + era * 400 + (month <= 2 ? 1 : 0)) | 0;
  out.month = month;
  out.day = dayOfYear - (((153 * place + 2) / 5) | 0) + 1;
}

/** Returns the seconds since 1970-01-01 00:00:00 in the same time zone. */
export function secondsOf(date: DateParts, { hour, minute, second }: ClockParts): number {
  return epochDay(date.year, date.month, date.day) * DAY_SECONDS + hour * 3600 + minute * 60 + second;
}

/** The inverse of {@link secondsOf}. It overwrites `out`, and returns it. */
export function partsOfSeconds<T extends DateParts & ClockParts>(seconds: number, out: T): T {
  const day = Math.floor(seconds / DAY_SECONDS);
  const rest = (seconds - day * DAY_SECONDS) | 0;
  setEpochDay(day, out);
  out.hour = (rest / 3600) | 0;
  out.minute = ((rest / 60) | 0) % 60;
  out.second = rest % 60;
  return out;
}

/** Returns 0 for Monday. Day 0 is the last day of the previous month, and month 0 is the previous December. */
export function weekdayOf({ year, month, day }: DateParts): number {
  const days = (month === 0 ? epochDay(year - 1, 12, day) : epochDay(year, month, day)) | 0;
  return (((days + 3) % 7) + 7) % 7;
}
