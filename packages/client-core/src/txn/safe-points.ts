/**
 * The client's cached GC safe point, below which old versions may have been removed. It is refreshed from PD when a
 * read is old enough to be at risk, at most every {@link FRESH_MS}. Any client may advance the safe point to the
 * current time (`gc({ keepMs: 0 })`), so only reads younger than that interval skip the check. Stores take about as
 * long to notice a new safe point.
 */

import type { Clock } from '@tessera/env';
import { type PdClient, PdError } from '@tessera/pd-client';
import type { DatabaseClock } from '../common/database-clock.ts';
import { SnapshotTooOldError } from './txn-errors.ts';

/** The refresh interval of the official clients. */
const FRESH_MS = 10_000; // DRAWN: 500
/** If PD does not respond within this time, the read proceeds, and only the store checks it. */
const PD_TIMEOUT_MS = 3000;

export class SafePoints {
  readonly #pd: PdClient;
  readonly #clock: Clock;
  readonly #databaseClock: DatabaseClock;
  readonly #keyspaceId: number | undefined;
  #known = 0n;
  #requestedAtMs = Number.NEGATIVE_INFINITY;
  #asking: Promise<void> | undefined;

  constructor(pd: PdClient, clock: Clock, databaseClock: DatabaseClock, keyspaceId: number | undefined) {
    this.#pd = pd;
    this.#clock = clock;
    this.#databaseClock = databaseClock;
    this.#keyspaceId = keyspaceId;
  }

  /** Records a safe point, for example one that this client has just set. */
  learn(safePoint: bigint): void {
    if (safePoint > this.#known) this.#known = safePoint;
  }

  /** Marks the cached safe point as out of date. */
  expire(): void {
    this.#requestedAtMs = Number.NEGATIVE_INFINITY;
  }

  /** Whether {@link check} must be awaited, which is rare. */
  needsCheck(ts: bigint): boolean {
    return ts < this.#known || (this.#databaseClock.ageMs(ts) > FRESH_MS && this.#isDue());
  }

  #isDue(): boolean {
    return this.#clock.monotonicMs() - this.#requestedAtMs > FRESH_MS;
  }

  /** Rejects with SnapshotTooOldError if `ts` is below the safe point. If PD is unavailable, the read proceeds. */
  async check(ts: bigint): Promise<void> {
    if (ts >= this.#known && this.#isDue()) {
      this.#asking ??= this.#ask().finally(() => {
        this.#asking = undefined;
      });
      await this.#asking;
    }
    if (ts < this.#known) throw new SnapshotTooOldError(ts, this.#known);
  }

  async #ask(): Promise<void> {
    try {
      this.learn(await this.#safePoint());
    } catch (error) {
      if (!(error instanceof PdError)) throw error;
    }
    this.#requestedAtMs = this.#clock.monotonicMs();
  }

  async #safePoint(): Promise<bigint> {
    try {
      return (await this.#pd.getGcState(this.#keyspaceId, { timeoutMs: PD_TIMEOUT_MS })).txnSafePoint;
    } catch (error) {
      if (!(error instanceof PdError) || error.kind !== 'unimplemented') throw error;
      return await this.#pd.getGcSafePoint({ timeoutMs: PD_TIMEOUT_MS });
    }
  }
}
