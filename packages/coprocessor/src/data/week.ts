/** Implements WEEK and YEARWEEK for MySQL's eight week modes. */
import { type DateParts, dayNumber } from '@tessera/datum/calendar';

const WeekMode = {
  mondayFirst: 1,
  /** Weeks are numbered 1 to 53 within the year they belong to. Without this flag there is a week 0. */
  ofYear: 2,
  /**
   * Week 1 is the first week that starts in this year. Without this flag it is the first with four days in this year.
   */
  fromFirstWeekday: 4,
} as const;

export interface YearWeek {
  readonly year: number;
  readonly week: number;
}

/** MySQL does not treat year 0 as a leap year here. */
function daysInYear(year: number): number {
  return year % 4 === 0 && (year % 100 !== 0 || (year % 400 === 0 && year !== 0)) ? 366 : 365;
}

const FOUND = { year: 0, week: 0 };

function found(year: number, week: number): YearWeek {
  FOUND.year = year;
  FOUND.week = week;
  return FOUND;
}

/** Returns whether week 1 begins after the first day of a year, which has this weekday. */
const beginsLater = (weekday: number, isFromWeekday: boolean): boolean =>
  isFromWeekday ? weekday !== 0 : weekday >= 4;

function yearWeek({ year, month, day }: DateParts, mode: number): YearWeek {
  const isMondayFirst = (mode & WeekMode.mondayFirst) !== 0;
  // In the modes where Sunday is the first day, the last flag has the opposite meaning.
  const isFromWeekday = ((mode & WeekMode.fromFirstWeekday) !== 0) === isMondayFirst;
  let isOfYear = (mode & WeekMode.ofYear) !== 0;
  let first = dayNumber(year, 1, 1);
  let weekday = (first + 5 + (isMondayFirst ? 0 : 1)) % 7;
  let counted = year;
  if (month === 1 && day <= 7 - weekday) {
    if (!isOfYear && beginsLater(weekday, isFromWeekday)) return found(year, 0);
    isOfYear = true;
    counted--;
    const days = daysInYear(counted);
    first -= days;
    weekday = (weekday + 53 * 7 - days) % 7;
  }
  const days =
    dayNumber(year, month, day) - (beginsLater(weekday, isFromWeekday) ? first + 7 - weekday : first - weekday);
  if (isOfYear && days >= 52 * 7) {
    weekday = (weekday + daysInYear(counted)) % 7;
    if (!beginsLater(weekday, isFromWeekday)) return found(counted + 1, 1);
  }
  return found(counted, Math.trunc(days / 7) + 1);
}

export function weekOf(date: DateParts, mode: number): number {
  return date.month === 0 || date.day === 0 ? 0 : yearWeek(date, mode).week;
}

/** The returned year is the one that the week belongs to. The result is valid until the next call. */
export function yearWeekOf(date: DateParts, mode: number): YearWeek {
  return yearWeek(date, mode | WeekMode.ofYear);
}
