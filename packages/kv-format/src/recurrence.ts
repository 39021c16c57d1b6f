// biome-ignore-all lint/style/noRestrictedGlobals: a Date is an argument of the cron library here, not the clock
/** Computes when a repeating job is due. The cron library is loaded on first use. */
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { show } from '@tessera/client-core/option-check';

export type Recurrence = { readonly cron: string; readonly timezone: string } | { readonly everyMs: number };

/** One point in time on both scales of `database-clock.ts`. */
export interface Instant {
  readonly timestampMs: number;
  readonly calendarMs: number;
}

/** The two scales drift apart by a few seconds when PD restarts. More than this means that its clock was set back. */
const DRIFT_MS_MAX = 60_000;

/** Returns the first occurrence after both `now` and `last`, or undefined if there is none. */
export async function nextOccurrence(recurrence: Recurrence, now: Instant, last = now): Promise<Instant | undefined> {
  const after = (ms: number): Instant => ({ timestampMs: now.timestampMs + ms, calendarMs: now.calendarMs + ms });
  const untilLastMs = last.timestampMs - now.timestampMs;
  if ('everyMs' in recurrence) {
    return after(recurrence.everyMs + (untilLastMs > 0 ? untilLastMs : untilLastMs % recurrence.everyMs));
  }
  const wasSetBack = last.calendarMs - now.calendarMs > untilLastMs + DRIFT_MS_MAX;
  const from = new Date(wasSetBack ? now.calendarMs : Math.max(now.calendarMs, last.calendarMs));
  const { cron, timezone } = recurrence;
  const { Cron } = await import('croner');
  try {
    const next = new Cron(cron, { timezone }).nextRun(from);
    return next === null ? undefined : after(next.getTime() - now.calendarMs);
  } catch (cause) {
    // The library throws for a malformed pattern and for an unknown time zone.
    const text = `invalid cron pattern ${show(cron)} or time zone ${show(timezone)}: ${(cause as Error).message}`;
    throw new InvalidArgumentError(text, { cause });
  }
}
