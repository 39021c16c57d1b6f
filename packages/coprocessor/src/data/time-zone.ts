/** Time zones: the difference of local time to UTC at a moment, by name or fixed. */
import { ErrorNumber, EvaluationError } from '../eval-error.ts';
import { secondsOf } from './calendar.ts';

const DAY_SECONDS = 86_400;
/** Bounds the offset cache of one request. This is about 45 years of days. */
const CACHED_DAYS_MAX = 16_384;

/** Seconds that a place is ahead of UTC, at a moment of Unix time. */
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

  /** By its name in the IANA database; `system`: the one of this machine. */
  static named(name: string): TimeZone {
    return new TimeZone(cachedByDay(offsetsOf(name)));
  }

  toLocal(unixSeconds: number): number {
    return unixSeconds + this.offsetAt(unixSeconds);
  }

  /** Unix time of a local time; the earlier one when there are two. Undefined when clocks skip it. */
  toUnix(localSeconds: number): number | undefined {
    const offsets = [this.offsetAt(localSeconds - DAY_SECONDS), this.offsetAt(localSeconds + DAY_SECONDS)];
    const found = offsets
      .map((offset) => localSeconds - offset)
      .filter((unixSeconds) => this.toLocal(unixSeconds) === localSeconds);
    return found.length === 0 ? undefined : Math.min(...found);
  }

  /** The moment at which clocks skip this local time. */
  skippedAt(localSeconds: number): number {
    let before = localSeconds - DAY_SECONDS;
    let after = localSeconds + DAY_SECONDS;
    const old = this.offsetAt(before);
    while (after - before > 1) {
      const middle = Math.floor((before + after) / 2);
      if (this.offsetAt(middle) === old) before = middle;
      else after = middle;
    }
    return after;
  }
}

function offsetsOf(name: string): Offset {
  const parts = formatOf(name);
  return (unixSeconds) => {
    const found: Record<string, number> = {};
    for (const { type, value } of parts.formatToParts(unixSeconds * 1000)) found[type] = Number(value);
    const { year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0 } = found;
    return secondsOf({ year, month, day }, { hour, minute, second }) - unixSeconds;
  };
}

interface PartsFormat {
  formatToParts(unixMs: number): { readonly type: string; readonly value: string }[];
}

function formatOf(name: string): PartsFormat {
  // Node knows some offsets by name, too; here they are no names.
  if (/^[-+]/.test(name)) throw unknownTimeZone(name);
  const number = 'numeric';
  const fields = { year: number, month: number, day: number, hour: number, minute: number, second: number } as const;
  const timeZone = name.toLowerCase() === 'system' ? undefined : name;
  try {
    // biome-ignore lint/style/noRestrictedGlobals: the zones of Node, asked for a given moment and never for now
    return new Intl.DateTimeFormat('en-US', { ...fields, hourCycle: 'h23', timeZone });
  } catch {
    throw unknownTimeZone(name);
  }
}

/** Offsets are slow to find: most days have a single one. */
function cachedByDay(offsetAt: Offset): Offset {
  const days = new Map<number, number | undefined>();
  return (unixSeconds) => {
    const day = Math.floor(unixSeconds / DAY_SECONDS);
    let offset = days.get(day);
    if (offset === undefined && !days.has(day)) {
      const first = offsetAt(day * DAY_SECONDS);
      offset = first === offsetAt((day + 1) * DAY_SECONDS) ? first : undefined;
      if (days.size >= CACHED_DAYS_MAX) days.clear();
      days.set(day, offset);
    }
    return offset ?? offsetAt(unixSeconds);
  };
}

function unknownTimeZone(what: string): EvaluationError {
  return new EvaluationError(ErrorNumber.unknownTimeZone, `unknown or incorrect time zone: ${what}`);
}
