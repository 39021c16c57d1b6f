/**
 * The time of the database, which decides all expiry. The clock of the client's machine plays no part in it.
 *
 * Durations (entry TTLs, leases and delays) are measured in PD's steady time. That is the physical part of timestamps,
 * without the step of a few seconds that they take when PD restarts. Dates (row TTLs, cron schedules and every `Date`
 * that the API returns) are on PD's calendar. The two scales are equal unless PD's clock was set back or is faked.
 */
import { physicalMsOf } from '@tessera/codec';
import type { Clock } from '@tessera/env';
import { warnProgram } from '@tessera/env/node';
import type { PdClient } from '@tessera/pd-client';

/** A restart of PD explains a smaller lead. */
const WARNED_LEAD_MS = 10_000;
const CHECK_INTERVAL_MS = 1000;

export class DatabaseClock {
  readonly #pd: Pick<PdClient, 'tsoTime'>;
  readonly #local: Clock;
  #latestTs = 0n;
  /** The monotonic time at which `#latestTs` arrived. */
  #latestAtMs = Number.NEGATIVE_INFINITY;
  #nextCheckMs = Number.NEGATIVE_INFINITY;

  constructor(pd: Pick<PdClient, 'tsoTime'>, local: Clock) {
    this.#pd = pd;
    this.#local = local;
  }

  /** HOT: records a timestamp that PD has just granted, and returns it. */
  observe(ts: bigint): bigint {
    this.#latestTs = ts;
    this.#latestAtMs = this.#local.monotonicMs();
    if (this.#latestAtMs >= this.#nextCheckMs) this.#checkLead();
    return ts;
  }

  /** Returns whether PD has granted `ts` or a later timestamp to this client. */
  hasReached(ts: bigint): boolean {
    return ts <= this.#latestTs;
  }

  /** Estimates the time that has passed since `ts`. It is infinite until a timestamp has been observed. */
  ageMs(ts: bigint): number {
    const sinceLatestMs = Math.ceil(this.#local.monotonicMs() - this.#latestAtMs);
    if (ts === this.#latestTs) return sinceLatestMs;
    return Math.max(0, physicalMsOf(this.#latestTs) - physicalMsOf(ts) + sinceLatestMs);
  }

  /** HOT: returns the steady time at `ts`, which must not be later than the latest timestamp that PD has granted. */
  steadyMs(ts: bigint): number {
    return this.#steadyMs(ts, 0);
  }

  /** Like {@link steadyMs}, for a timestamp that another client may have obtained since. */
  estimateSteadyMs(ts: bigint): number {
    return this.#steadyMs(ts, this.#local.monotonicMs() - this.#latestAtMs);
  }

  #steadyMs(ts: bigint, sinceLatestMs: number): number {
    const time = this.#pd.tsoTime;
    const isAhead = time !== undefined && time.steadyMs < time.physicalMs;
    return isAhead ? Math.min(physicalMsOf(ts), time.steadyMs + sinceLatestMs) : physicalMsOf(ts);
  }

  /** Returns PD's calendar time at the recent timestamp `ts`, in Unix milliseconds. */
  calendarMs(ts: bigint): number {
    return this.toCalendarMs(this.steadyMs(ts));
  }

  /** Converts a steady time, such as a stored expiry, to the calendar. */
  toCalendarMs(steadyMs: number): number {
    const time = this.#pd.tsoTime;
    return time === undefined ? steadyMs : steadyMs + time.calendarMs - time.steadyMs;
  }

  #checkLead(): void {
    this.#nextCheckMs = this.#latestAtMs + CHECK_INTERVAL_MS;
    const time = this.#pd.tsoTime;
    if (time?.isClockBehind !== true) return;
    // A fake date of the application is no reason for a warning.
    const leadMs = time.physicalMs - time.calendarMs + (this.#local.calendarOffsetMs?.() ?? 0);
    if (leadMs < WARNED_LEAD_MS) return;
    this.#nextCheckMs = Number.POSITIVE_INFINITY;
    warnProgram(
      `the database's timestamps are ${Math.round(leadMs / 1000)} s ahead of its clock, which was set back ` +
        'or is behind that of a database that was copied here; TTLs, leases and delays keep elapsing, but take 1% longer until the clock has caught up',
    );
  }
}
