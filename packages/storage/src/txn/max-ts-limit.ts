/**
 * Guards maxTs against timestamps that the TSO cannot have issued. Such a request would permanently push maxTs, and
 * with it all later commit timestamps, into the future. The limit is the last timestamp from the TSO, plus the time
 * since then, plus `maxDriftMs`.
 *
 * Nearly all requests pass immediately. A request beyond the limit waits for a new TSO query and is rejected only if it
 * still exceeds the limit, because clients treat the rejection as their own error and do not retry. If the TSO does not
 * respond, the request passes, so that a PD outage does not stop reads.
 */

import { describeError, type Logger } from '@tessera/base';
import { composeTimestamp, TS_MAX } from '@tessera/codec';
import { type Clock, nextTick } from '@tessera/env';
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
  /** Changes take effect at runtime. */
  readonly config: MaxTsConfig;
}

const LOG_INTERVAL_MS = 1000;

export class MaxTsLimit {
  readonly #options: MaxTsLimitOptions;
  readonly #stop = new AbortController();
  /** The last timestamp from the TSO. While it is zero, nothing is rejected. */
  #known = 0n;
  #atMs = 0;
  /** An earlier value of {@link limit}, and the drift that it allowed. The limit only grows until the next response. */
  #lastLimit = 0n;
  #lastDriftMs = 0;
  /** The TSO query in flight. */
  #asking: Promise<boolean> | undefined;
  #loggedMs = Number.NEGATIVE_INFINITY;
  /** The number of timestamps that exceeded the limit. */
  invalid = 0;

  constructor(options: MaxTsLimitOptions) {
    this.#options = options;
  }

  /** The highest timestamp that is accepted as coming from the TSO, or 0 if unknown. */
  get limit(): bigint {
    if (this.#known === 0n) return 0n;
    const { clock, config } = this.#options;
    const aheadMs = Math.max(0, clock.monotonicMs() - this.#atMs) + config.maxDriftMs;
    return this.#known + composeTimestamp(Math.ceil(aheadMs), 0);
  }

  /** Polls the TSO until {@link close}. */
  start(): void {
    void this.#run();
  }

  close(): void {
    this.#stop.abort();
  }

  // HOT: every transactional read passes here.
  /**
   * Returns whether {@link validateWithTso} must validate `ts` before it raises maxTs. The maximum timestamp means
   * "latest" and is exempt.
   */
  exceedsLimit(ts: bigint): boolean {
    // Nearly all timestamps are in the past, so that is tested first.
    if (ts <= this.#known || this.#known === 0n || ts === TS_MAX) return false;
    const { maxDriftMs } = this.#options.config;
    if (ts <= this.#lastLimit && maxDriftMs === this.#lastDriftMs) return false;
    this.#lastLimit = this.limit;
    this.#lastDriftMs = maxDriftMs;
    return ts > this.#lastLimit;
  }

  /** Queries the TSO and returns an error if `ts` must not raise maxTs. Never rejects. */
  async validateWithTso(ts: bigint): Promise<RegionError | undefined> {
    const isAnswered = await (this.#asking ??= this.#ask());
    const { limit } = this;
    if (ts <= limit) return undefined;
    this.invalid++;
    const message = `invalid max_ts update: ${ts} exceeds the limit ${limit}`;
    this.#complain(message);
    return isAnswered && this.#options.config.refuses ? { message } : undefined;
  }

  async #run(): Promise<void> {
    const { clock, config } = this.#options;
    while (!this.#stop.signal.aborted) {
      await (this.#asking ??= this.#ask());
      // `sleep` rejects only when it is aborted.
      await nextTick(clock, config.syncIntervalMs, this.#stop.signal).catch(() => {});
    }
  }

  /** All waiting requests share one query. Returns false if the query failed. */
  async #ask(): Promise<boolean> {
    const { clock, log, timestamp } = this.#options;
    // Use the time of the request, so that the response latency does not tighten the limit.
    const atMs = clock.monotonicMs();
    try {
      const ts = await timestamp();
      if (ts > this.#known) {
        this.#known = ts;
        this.#atMs = atMs;
        this.#lastLimit = 0n;
      }
      return true;
    } catch (error) {
      if (!this.#stop.signal.aborted)
        log.warn?.('failed to get a timestamp from PD to validate request timestamps', { error: describeError(error) });
      return false;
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
