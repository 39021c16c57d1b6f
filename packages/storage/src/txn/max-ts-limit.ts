/**
 * Knows how far the TSO has come, so that a timestamp from the future cannot hide a commit. One-phase and async commits
 * take their timestamp from maxTs, which any read raises, and later reads miss a commit that is ahead of the TSO.
 *
 *   issued           estimate               estimate + TOLERANCE_MS         estimate + maxDriftMs
 *   ---|----------------|------------------------------|------------------------------|--------->
 *      a commit is acknowledged once the TSO has       | commits use two phases, and  | reads are
 *      confirmed its timestamp                         | strict requests are rejected | rejected
 *
 * The estimate is the last timestamp from the TSO plus the time since then. It only selects the cheapest safe path.
 * TiDB and Tessera's client check their timestamps against PD, so one of theirs within the estimate counts as issued,
 * and their commits need no query. For other commits, the query runs while the write is replicated.
 *
 * A request beyond its limit waits for a new query and is rejected only if it still exceeds the limit, because clients
 * do not retry. If the TSO does not respond, the estimate stands in for it, so that a PD outage stops no request.
 */

import { describeError, type Logger } from '@tessera/base';
import { composeTimestamp, physicalMsOf, TS_MAX } from '@tessera/codec';
import { type Clock, nextTick, sleep } from '@tessera/env';
import { type Context, RequestOrigin } from '@tessera/proto/kvrpcpb';
import type { RegionError } from '../common/raft-kv.ts';

export interface MaxTsConfig {
  maxDriftMs: number;
  /** The interval between TSO queries. 0 disables the guard. */
  syncIntervalMs: number;
  /** Whether an invalid timestamp is rejected or only logged. */
  refuses: boolean;
}

export interface MaxTsLimitOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly timestamp: () => Promise<bigint>;
  /** Returns for how long after the last timestamp the TSO's physical time stands still, as it does after a restart. */
  readonly pauseMs?: () => number;
  /** Changes take effect at runtime. */
  readonly config: MaxTsConfig;
}

const LOG_INTERVAL_MS = 1000;
/** Twice the interval at which TiKV's PD advances its physical time. A commit may wait this long for the TSO. */
const TOLERANCE_MS = 100;
const TOLERANCE = composeTimestamp(TOLERANCE_MS, 0);

export class MaxTsLimit {
  readonly #options: MaxTsLimitOptions;
  readonly #stop = new AbortController();
  /** The last timestamp from the TSO. While it is zero, nothing is rejected. */
  #known = 0n;
  #atMs = 0;
  #pauseMs = 0;
  /** The highest timestamp that the TSO has issued, according to the TSO or to a client that checks. */
  #issued = 0n;
  /** An earlier estimate, which saves reading the clock. The estimate only grows until the next response. */
  #lastEstimate = 0n;
  #hasFailed = false;
  /** The TSO query in flight. */
  #asking: Promise<void> | undefined;
  #loggedMs = Number.NEGATIVE_INFINITY;
  /** The number of timestamps that exceeded the limit. */
  invalid = 0;

  constructor(options: MaxTsLimitOptions) {
    this.#options = options;
  }

  /** The highest timestamp that is accepted as coming from the TSO, or 0 if unknown. */
  get limit(): bigint {
    return this.#known === 0n ? 0n : this.#estimate() + composeTimestamp(this.#options.config.maxDriftMs, 0);
  }

  /** Polls the TSO until {@link close}. */
  start(): void {
    void this.#run();
  }

  close(): void {
    this.#stop.abort();
  }

  /** Records a timestamp that this store has received from the TSO. */
  noteIssued(ts: bigint): void {
    if (ts > this.#issued) this.#issued = ts;
    if (this.#known === 0n) this.#learn(ts, this.#options.clock.monotonicMs());
  }

  // HOT: every transactional request passes here.
  /** Records the timestamp of a request. The maximum timestamp means "latest" and is exempt here and below. */
  observe(ts: bigint, context: Context | undefined): void {
    if (ts <= this.#issued || ts === TS_MAX) return;
    if (!this.#isEstimated(ts)) void this.#query();
    else if (context !== undefined && checksTimestamps(context)) this.#issued = ts;
  }

  /** Returns whether {@link validateWithTso} must validate `ts` first. A strict request is allowed no drift. */
  exceedsLimit(ts: bigint, isStrict = false): boolean {
    if (ts === TS_MAX || this.#known === 0n || this.isPlausible(ts)) return false;
    return (isStrict && !this.#hasFailed) || ts > this.limit;
  }

  /** Returns whether the TSO has issued `ts`, or will have passed it in a moment. */
  isPlausible(ts: bigint): boolean {
    return ts <= this.#issued || this.#isEstimated(ts) || ts <= this.#lastEstimate + TOLERANCE;
  }

  /** Queries the TSO and returns an error if the request must not run. Never rejects. */
  async validateWithTso(ts: bigint, isStrict = false): Promise<RegionError | undefined> {
    // A query that is already in flight may have been answered before `ts` was issued.
    if (this.#asking !== undefined) await this.#asking;
    if (this.exceedsLimit(ts, isStrict)) await this.#query();
    if (!this.exceedsLimit(ts, isStrict)) return undefined;
    this.invalid++;
    const limit = isStrict ? this.#lastEstimate + TOLERANCE : this.limit;
    const message = `invalid max_ts update: ${ts} exceeds the limit ${limit}`;
    this.#complain(message);
    return !this.#hasFailed && this.#options.config.refuses ? { message } : undefined;
  }

  /** Returns whether a store may choose `commitTs`. If so, it starts the query that {@link untilVisible} would need. */
  admitsCommit(commitTs: bigint, ownTs: bigint): boolean {
    if (this.isVisible(commitTs, ownTs)) return true;
    if (!this.isPlausible(commitTs)) return false;
    void this.#query();
    return true;
  }

  /**
   * Returns whether every timestamp that the TSO issues from now on is at least `commitTs`. `ownTs` is the highest one
   * that the transaction itself has sent, which concerns only its own writes and is believed within the estimate.
   */
  isVisible(commitTs: bigint, ownTs: bigint): boolean {
    const before = commitTs - 1n;
    return before <= this.#issued || (before <= ownTs && this.#isEstimated(before));
  }

  /** Waits until the TSO has reached `commitTs`, the caller has given up, or the store closes. Never rejects. */
  async untilVisible(commitTs: bigint, caller: { readonly isAbandoned?: boolean | undefined }): Promise<boolean> {
    const { signal } = this.#stop;
    for (let attempt = 0; !signal.aborted && caller.isAbandoned !== true; attempt++) {
      const query = this.#query();
      if (!this.#hasFailed) await query;
      const reached = this.#hasFailed ? this.#estimate() - TOLERANCE : this.#issued + 1n;
      if (commitTs <= reached || this.isVisible(commitTs, 0n)) return true;
      // The first query may be older than the timestamp. `sleep` rejects only when it is aborted.
      const waitMs = Math.min(TOLERANCE_MS, physicalMsOf(commitTs) - physicalMsOf(reached) + 1);
      if (attempt > 0) await sleep(this.#options.clock, waitMs, signal).catch(() => {});
    }
    return false;
  }

  #isEstimated(ts: bigint): boolean {
    return ts <= this.#lastEstimate || ts <= this.#estimate();
  }

  /** Returns the end of the TSO's current millisecond, if its clock runs like that of this store. */
  #estimate(): bigint {
    if (this.#known === 0n) return 0n;
    const elapsedMs = Math.max(0, this.#options.clock.monotonicMs() - this.#atMs - this.#pauseMs);
    this.#lastEstimate = composeTimestamp(physicalMsOf(this.#known) + Math.ceil(elapsedMs) + 1, 0);
    return this.#lastEstimate;
  }

  #learn(ts: bigint, atMs: number): void {
    this.#known = ts;
    this.#atMs = atMs;
    this.#pauseMs = this.#options.pauseMs?.() ?? 0;
    this.#lastEstimate = 0n;
  }

  /** All waiting requests share one query. */
  #query(): Promise<void> {
    return (this.#asking ??= this.#ask());
  }

  async #run(): Promise<void> {
    const { clock, config } = this.#options;
    while (!this.#stop.signal.aborted) {
      await this.#query();
      // `sleep` rejects only when it is aborted.
      await nextTick(clock, config.syncIntervalMs, this.#stop.signal).catch(() => {});
    }
  }

  async #ask(): Promise<void> {
    const { clock, log, timestamp } = this.#options;
    // Use the time of the request, so that the response latency does not tighten the limit.
    const atMs = clock.monotonicMs();
    try {
      const ts = await timestamp();
      if (ts > this.#known) this.#learn(ts, atMs);
      this.noteIssued(ts);
      this.#hasFailed = false;
    } catch (error) {
      if (!this.#stop.signal.aborted && !this.#hasFailed)
        log.warn?.('failed to get a timestamp from PD to validate request timestamps', { error: describeError(error) });
      this.#hasFailed = true;
    } finally {
      this.#asking = undefined;
    }
  }

  #complain(message: string): void {
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs - this.#loggedMs < LOG_INTERVAL_MS) return;
    this.#loggedMs = nowMs;
    this.#options.log.error?.(message, { all: this.invalid });
  }
}

/** TiDB names itself since 8.5.7. Before that, its statements are known by their source, such as `leader_external_Select`. */
function checksTimestamps({ requestOrigin, requestSource }: Context): boolean {
  return (
    requestOrigin === RequestOrigin.RequestOriginTessera ||
    requestOrigin === RequestOrigin.RequestOriginTiDB ||
    requestSource.includes('external_')
  );
}

/** As in TiKV, only TiDB is allowed any drift in lock scans, status checks and backups. */
export function isStrictFor(context: Context | undefined): boolean {
  return context?.requestOrigin !== RequestOrigin.RequestOriginTiDB;
}
