/** Parses a point in time: a TSO timestamp, a date and time, or a duration before now. */
import { composeTimestamp, physicalMsOf } from '@tessera/codec/timestamp';
import { UsageError } from './failure.ts';

const DAY_MS = 24 * 3600 * 1000;
const UNIT_MS: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3600_000, d: DAY_MS };

export const POINT_IN_TIME = 'a time such as 2026-01-31T14:05, "yesterday 14:05", 14:05, 30m (ago), or a timestamp';

/** Converts `text` to a TSO timestamp. A time without a zone is local time. `name` is the option, for errors. */
export function parsePointInTime(name: string, text: string, nowMs: number): bigint {
  const word = text.trim().toLowerCase();
  if (/^\d{5,20}$/.test(word)) return BigInt(word);
  const ms = ago(word, nowMs) ?? clockTime(word, nowMs) ?? Date.parse(text);
  if (Number.isNaN(ms)) throw new UsageError(`${name} must be ${POINT_IN_TIME}, got "${text}"`);
  return composeTimestamp(ms, 0);
}

function ago(word: string, nowMs: number): number | undefined {
  const [, count, unit] = /^(\d{1,4})\s*([smhd])(?:\s+ago)?$/.exec(word) ?? [];
  return count === undefined || unit === undefined ? undefined : nowMs - Number(count) * (UNIT_MS[unit] ?? 0);
}

function clockTime(word: string, nowMs: number): number | undefined {
  const [, day, hour, minute, second = '0'] =
    /^(?:(today|yesterday)\s+)?(\d{1,2}):(\d\d)(?::(\d\d))?$/.exec(word) ?? [];
  if (hour === undefined || minute === undefined) return undefined;
  const date = new Date(nowMs);
  if (day === 'yesterday') date.setDate(date.getDate() - 1);
  return Number(hour) < 24 && Number(minute) < 60
    ? date.setHours(Number(hour), Number(minute), Number(second), 0)
    : Number.NaN;
}

/** Formats the physical part of a TSO timestamp as an ISO 8601 time. */
export function timeText(ts: bigint): string {
  return ts === 0n ? '-' : new Date(physicalMsOf(ts)).toISOString();
}
