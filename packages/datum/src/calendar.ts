/** The proleptic Gregorian calendar. */

const DAY_SECONDS = 86_400;
/** The days from 0000-03-01 to 1970-01-01. A year that starts in March ends with its leap day. */
const DAYS_TO_1970 = 719_468;
const DAYS_OF_400_YEARS = 146_097;

export function isLeapYear(year: number): boolean {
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
  readonly year: number;
  readonly month: number;
  readonly day: number;
}

export interface ClockParts {
  readonly hour: number;
  readonly minute: number;
  readonly second: number;
}

/** Returns the days since 1970-01-01. */
function epochDay({ year, month, day }: DateParts): number {
  const from = month <= 2 ? year - 1 : year;
  const dayOfYear = Math.floor((153 * ((month + 9) % 12) + 2) / 5) + day - 1;
  return 365 * from + Math.floor(from / 4) - Math.floor(from / 100) + Math.floor(from / 400) + dayOfYear - DAYS_TO_1970;
}

export function dateOfEpochDay(epoch: number): DateParts {
  const days = epoch + DAYS_TO_1970;
  const era = Math.floor(days / DAYS_OF_400_YEARS);
  const rest = days - era * DAYS_OF_400_YEARS;
  const years = Math.floor(
    (rest - Math.floor(rest / 1460) + Math.floor(rest / 36_524) - Math.floor(rest / (DAYS_OF_400_YEARS - 1))) / 365,
  );
  const dayOfYear = rest - (365 * years + Math.floor(years / 4) - Math.floor(years / 100));
  const place = Math.floor((5 * dayOfYear + 2) / 153);
  const month = place < 10 ? place + 3 : place - 9;
  return {
    year: years + era * 400 + (month <= 2 ? 1 : 0),
    month,
    day: dayOfYear - Math.floor((153 * place + 2) / 5) + 1,
  };
}

/** Returns the seconds since 1970-01-01 00:00:00 in the same time zone. */
export function secondsOf(date: DateParts, { hour, minute, second }: ClockParts): number {
  return epochDay(date) * DAY_SECONDS + hour * 3600 + minute * 60 + second;
}

export function partsOfSeconds(seconds: number): DateParts & ClockParts {
  const day = Math.floor(seconds / DAY_SECONDS);
  const rest = seconds - day * DAY_SECONDS;
  const date = dateOfEpochDay(day);
  return {
    year: date.year,
    month: date.month,
    day: date.day,
    hour: Math.trunc(rest / 3600),
    minute: Math.trunc(rest / 60) % 60,
    second: rest % 60,
  };
}

/** Returns 0 for Monday. Day 0 is the last day of the previous month, and month 0 is the previous December. */
export function weekdayOf({ year, month, day }: DateParts): number {
  const first = month === 0 ? { year: year - 1, month: 12, day: 1 } : { year, month, day: 1 };
  const days = epochDay(first) + day - 1;
  return (((days + 3) % 7) + 7) % 7;
}
