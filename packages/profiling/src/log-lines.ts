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
  // biome-ignore lint/style/noRestrictedGlobals: this converts a given time and does not read the clock
  const utc = Date.UTC(Number(year), Number(month) - 1, ...[day, hour, minute, second, ms].map(Number));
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
