/** Parses the lines of Tessera's log files, in the unified log format or as JSON. */
import { LogLevel } from '@tessera/proto/diagnosticspb';

export interface LogLine {
  /** Unix time in milliseconds. */
  readonly time: number;
  readonly level: LogLevel;
  /** The rest of the line, without the time and the level. */
  readonly message: string;
}

const UNIFIED = /^\[(\d{4})\/(\d\d)\/(\d\d) (\d\d):(\d\d):(\d\d)\.(\d{3}) ([+-])(\d\d):?(\d\d)\] \[(\w+)\] (.*)$/s;
const LEVELS: Readonly<Record<string, LogLevel>> = {
  DEBUG: LogLevel.Debug,
  INFO: LogLevel.Info,
  WARN: LogLevel.Warn,
  ERROR: LogLevel.Error,
  FATAL: LogLevel.Critical,
};

/** Returns undefined for a line in neither format, such as a line of a stack trace. */
export function parseLogLine(line: string): LogLine | undefined {
  if (line.startsWith('{')) return parseJsonLine(line);
  const match = UNIFIED.exec(line);
  if (match === null) return undefined;
  const [, year, month, day, hour, minute, second, ms, sign, offsetHours, offsetMinutes, level = '', message = ''] =
    match;
  const offset = (Number(offsetHours) * 60 + Number(offsetMinutes)) * (sign === '-' ? -1 : 1);
  const utc = unixMs([year, month, day, hour, minute, second, ms].map(Number));
  return { time: utc - offset * 60_000, level: LEVELS[level] ?? LogLevel.UNKNOWN, message };
}

function parseJsonLine(line: string): LogLine | undefined {
  try {
    const { time, level, ...rest } = JSON.parse(line) as Record<string, unknown>;
    const match = UNIFIED.exec(`[${String(time)}] [${String(level)}] x`);
    if (match === null) return undefined;
    const parsed = parseLogLine(match[0]);
    return parsed && { ...parsed, message: JSON.stringify(rest) };
  } catch {
    return undefined;
  }
}

/** Converts a UTC date to Unix time (Howard Hinnant, "chrono-compatible low-level date algorithms"). */
function unixMs([
  year = 1970,
  month = 1,
  day = 1,
  hour = 0,
  minute = 0,
  second = 0,
  ms = 0,
]: readonly number[]): number {
  const y = month <= 2 ? year - 1 : year;
  const era = Math.floor(y / 400);
  const yearOfEra = y - era * 400;
  const dayOfYear = Math.floor((153 * (month + (month > 2 ? -3 : 9)) + 2) / 5) + day - 1;
  const dayOfEra = yearOfEra * 365 + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100) + dayOfYear;
  const days = era * 146_097 + dayOfEra - 719_468;
  return (((days * 24 + hour) * 60 + minute) * 60 + second) * 1000 + ms;
}
