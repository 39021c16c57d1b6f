/** Named and fixed time zones, which give the offset from UTC at a point in time. */

import { secondsOf } from './calendar.ts';
import { ErrorNumber, type EvaluationError, evaluationError } from './eval-error.ts';

const DAY_SECONDS = 86_400;
/** The size of the offset cache, which all zones share. It is a power of two, and holds about 360 years in 2.5 MiB. */
const CACHED_DAYS = 131_072;
/** The distance between the slots of two zones for one day. The golden ratio spreads any number of zones evenly. */
const ZONE_STRIDE = Math.round(CACHED_DAYS * 0.618_034);
const SLOT_LENGTH = 5;

/**
 * Requests share their zones, because creating one takes longer than running a small plan. The keys are in lower case, so
 * there are at most as many as the time zone database has names, which is about 600.
 */
const NAMED = new Map<string, TimeZone>();
/** Each slot has the number of a zone, a day, its first and last offsets, and the second at which the last one begins. */
let offsetCache: Int32Array | undefined;

/** Returns the offset from UTC in seconds at a Unix time. */
type Offset = (unixSeconds: number) => number;

export class TimeZone {
  static readonly utc = new TimeZone(() => 0);
  readonly offsetAt: Offset;

  private constructor(offsetAt: Offset) {
    this.offsetAt = offsetAt;
  }

  static offset(seconds: number): TimeZone {
    if (Math.abs(seconds) >= DAY_SECONDS) throw unknownTimeZone(`offset ${seconds}s`);
    return seconds === 0 ? TimeZone.utc : new TimeZone(() => seconds);
  }

  /** Returns a zone by its IANA name. `system` is the time zone of this machine. */
  static named(name: string): TimeZone {
    // The first use of ICU takes about 50 ms.
    if (name === 'UTC' || name === 'Etc/UTC') return TimeZone.utc;
    const key = name.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());
    let zone = NAMED.get(key);
    if (zone === undefined) {
      const format = formatOf(name);
      const isUtc = format.resolvedOptions().timeZone === 'UTC';
      zone = isUtc ? TimeZone.utc : new TimeZone(cachedByDay(offsetsOf(format), NAMED.size + 1));
      NAMED.set(key, zone);
    }
    return zone;
  }

  toLocal(unixSeconds: number): number {
    return unixSeconds + this.offsetAt(unixSeconds);
  }

  /** Converts local time to Unix time. An ambiguous time gives the earlier one, and a skipped time gives undefined. */
  toUnix(localSeconds: number): number | undefined {
    if (this === TimeZone.utc) return localSeconds;
    const before = localSeconds - this.offsetAt(localSeconds - DAY_SECONDS);
    const after = localSeconds - this.offsetAt(localSeconds + DAY_SECONDS);
    const earlier = Math.min(before, after);
    const later = Math.max(before, after);
    if (this.toLocal(earlier) === localSeconds) return earlier;
    return this.toLocal(later) === localSeconds ? later : undefined;
  }

  /** Returns the Unix time of the transition that skips this local time. */
  skippedAt(localSeconds: number): number {
    return transitionIn(this.offsetAt, localSeconds - DAY_SECONDS, localSeconds + DAY_SECONDS);
  }
}

/** Returns the first second after `from` that has another offset, or `to`. */
function transitionIn(offsetAt: Offset, from: number, to: number): number {
  const old = offsetAt(from);
  let [before, after] = [from, to];
  while (after - before > 1) {
    const middle = Math.floor((before + after) / 2);
    if (offsetAt(middle) === old) before = middle;
    else after = middle;
  }
  return after;
}

function offsetsOf(parts: PartsFormat): Offset {
  return (unixSeconds) => {
    const found: Record<string, number> = {};
    for (const { type, value } of parts.formatToParts(unixSeconds * 1000)) found[type] = Number(value);
    const { year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0 } = found;
    return secondsOf({ year, month, day }, { hour, minute, second }) - unixSeconds;
  };
}

interface PartsFormat {
  formatToParts(unixMs: number): { readonly type: string; readonly value: string }[];
  resolvedOptions(): { readonly timeZone: string };
}

function formatOf(name: string): PartsFormat {
  // Node.js accepts offsets as zone names, but a request must send them in the offset field.
  if (/^[-+]/.test(name)) throw unknownTimeZone(name);
  const number = 'numeric';
  const fields = { year: number, month: number, day: number, hour: number, minute: number, second: number } as const;
  const timeZone = name.toLowerCase() === 'system' ? undefined : name;
  try {
    // biome-ignore lint/style/noRestrictedGlobals: this formats a given time and never reads the clock
    return new Intl.DateTimeFormat('en-US', { ...fields, hourCycle: 'h23', timeZone });
  } catch {
    throw unknownTimeZone(name);
  }
}

/** Caches offsets by day, because finding one is slow. No day has two transitions. `zone` is a unique number above 0. */
function cachedByDay(offsetAt: Offset, zone: number): Offset {
  const slots = (offsetCache ??= new Int32Array(SLOT_LENGTH * CACHED_DAYS));
  return (unixSeconds) => {
    const day = Math.floor(unixSeconds / DAY_SECONDS);
    const start = day * DAY_SECONDS;
    const slot = SLOT_LENGTH * ((day + zone * ZONE_STRIDE) & (CACHED_DAYS - 1));
    if (slots[slot] !== zone || slots[slot + 1] !== day) {
      const [first, last] = [offsetAt(start), offsetAt(start + DAY_SECONDS)];
      const change = first === last ? 0 : transitionIn(offsetAt, start, start + DAY_SECONDS) - start;
      slots.set([zone, day, first, last, change], slot);
    }
    return slots[unixSeconds - start < (slots[slot + 4] as number) ? slot + 2 : slot + 3] as number;
  };
}

function unknownTimeZone(what: string): EvaluationError {
  return evaluationError(ErrorNumber.unknownTimeZone, `unknown or incorrect time zone: ${what}`);
}
