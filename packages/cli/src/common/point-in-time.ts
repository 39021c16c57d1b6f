/** Parses a point in time: a TSO timestamp, a date and time, or a duration before now. */
import { composeTimestamp, physicalMsOf } from '@tessera/codec/timestamp';
import { UsageError } from './failure.ts';

const TIMESTAMP = /^\d{5,20}$/;
const DAY_MS = 24 * 3600 * 1000;
const UNIT_MS: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3600_000, d: DAY_MS };

export const POINT_IN_TIME = 'a time such as 2026-01-31T14:05, "yesterday 14:05", 14:05, 30m (ago), or a timestamp';

/** Converts `text` to a TSO timestamp. A time without a zone is local time. `name` is the option, for errors. */
export function parsePointInTime(name: string, text: string, nowMs: number): bigint {
  const word = text.trim().toLowerCase();
  if (TIMESTAMP.test(word)) return BigInt(word);
  const ms = ago(word, nowMs) ?? clockTime(word, nowMs) ?? Date.parse(text);
  if (Number.isNaN(ms)) throw new UsageError(`${name} must be ${POINT_IN_TIME}, got "${text}"`);
  return composeTimestamp(ms, 0);
}

/** A timestamp trails the wall clock by less, unless the clocks differ or PD has skipped ahead in a recovery. */
export const SKEW_MS_MAX = 2000;

/**
 * Corrects `ts`, the result of parsing `text`, for a cluster whose timestamps are `leadMs` ahead of this machine's clock.
 * The lead at an earlier time of day is unknown, so such a time only gets a warning.
 */
export function onClusterClock(
  text: string,
  ts: bigint,
  leadMs: number,
): { readonly ts: bigint; readonly warnings: readonly string[] } {
  const word = text.trim().toLowerCase();
  if (Math.abs(leadMs) <= SKEW_MS_MAX || TIMESTAMP.test(word)) return { ts, warnings: [] };
  if (isDuration(text)) return { ts: composeTimestamp(physicalMsOf(ts) + leadMs, 0), warnings: [] };
  const lead = `${Math.round(Math.abs(leadMs) / 1000)} s ${leadMs > 0 ? 'ahead of' : 'behind'}`;
  const advice = 'A duration such as 30m, or a timestamp, is exact';
  return {
    ts,
    warnings: [
      `the cluster's timestamps are ${lead} this machine's clock, so ${text} may be off by that much. ${advice}`,
    ],
  };
}

export function isDuration(text: string): boolean {
  return ago(text.trim().toLowerCase(), 0) !== undefined;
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

/** Returns how far the timestamps of a cluster are ahead of this machine's clock. */
export async function leadOf(pd: { getTimestamp(): Promise<bigint> }): Promise<number> {
  // The first request may wait for a connection.
  await pd.getTimestamp();
  return physicalMsOf(await pd.getTimestamp()) - Date.now();
}

/** Formats the physical part of a TSO timestamp as an ISO 8601 time. */
export function timeText(ts: bigint): string {
  return ts === 0n ? '-' : new Date(physicalMsOf(ts)).toISOString();
}
