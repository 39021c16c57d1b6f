/**
 * The time of the database, which decides all expiry. The clock of the client's machine plays no part in it.
 *
 * Durations (entry TTLs, leases and delays) are measured in the physical part of timestamps, which never goes back.
 * Dates (row TTLs and cron schedules) are compared with the calendar time of PD. The two are equal, except that
 * timestamps lead for a few seconds after a restart of PD, and for long after its clock was set back.
 */
import { physicalMsOf } from '@tessera/codec';
import type { Clock } from '@tessera/env';
import { warnProgram } from '@tessera/env/node';
import type { PdClient } from '@tessera/pd-client';

/** A restart of PD explains a smaller lead. */
const WARNED_LEAD_MS = 10_000;
const CHECK_INTERVAL_MS = 1000;

export class DatabaseClock {
  readonly #pd: Pick<PdClient, 'tsoLead'>;
  readonly #local: Clock;
  #latestTs = 0n;
  /** The monotonic time at which `#latestTs` arrived. */
  #latestAtMs = Number.NEGATIVE_INFINITY;
  #nextCheckMs = Number.NEGATIVE_INFINITY;

  constructor(pd: Pick<PdClient, 'tsoLead'>, local: Clock) {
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

  /** Estimates the time that has passed since `ts`. It is infinite until a timestamp has been observed. */
  ageMs(ts: bigint): number {
    const sinceLatestMs = Math.ceil(this.#local.monotonicMs() - this.#latestAtMs);
    if (ts === this.#latestTs) return sinceLatestMs;
    return Math.max(0, physicalMsOf(this.#latestTs) - physicalMsOf(ts) + sinceLatestMs);
  }

  /** Returns PD's calendar time at the recent timestamp `ts`, in Unix milliseconds. */
  calendarMs(ts: bigint): number {
    return physicalMsOf(ts) - (this.#pd.tsoLead?.leadMs ?? this.#localLeadMs());
  }

  /** A PD in this process reads the same clock as the client. */
  #localLeadMs(): number {
    const calendarMs = this.#local.calendarMs?.();
    const wallMs = Math.floor(this.#local.wallMs());
    return Math.max(physicalMsOf(this.#latestTs), wallMs) - Math.floor(calendarMs ?? wallMs);
  }

  #checkLead(): void {
    this.#nextCheckMs = this.#latestAtMs + CHECK_INTERVAL_MS;
    const reported = this.#pd.tsoLead;
    const leadMs = reported?.leadMs ?? physicalMsOf(this.#latestTs) - this.#local.wallMs();
    if (reported?.isClockBehind === false || leadMs < WARNED_LEAD_MS) return;
    this.#nextCheckMs = Number.POSITIVE_INFINITY;
    warnProgram(
      `the database's timestamps are ${Math.round(leadMs / 1000)} s ahead of its clock, which was set back ` +
        'or is behind that of a database that was copied here; TTLs, leases and delays keep elapsing, but take 1% longer until the clock has caught up',
    );
  }
}
