/**
 * Causal timestamps for API V2 raw writes. They are prefetched from the TSO in batches and handed out in order.
 *
 * The versions of a key must never go backward, even when another store writes them. A store that becomes the leader of
 * a region therefore calls {@link CausalTs.flush} before it writes there. That discards the cached timestamps, so all
 * later ones were allocated after the leader change and exceed any that the previous leader can have used.
 *
 *   take -> a timestamp is cached: return it
 *        -> the cache is empty or stale: wait -> renew -> retry
 *
 * Only one renewal runs at a time: on demand, and every `renewIntervalMs` while timestamps are being used.
 */
import { describeError, type Logger } from '@tessera/base';
import { TIMESTAMP_BYTES, writeU64DescHalves } from '@tessera/codec';
import type { Clock, Timer } from '@tessera/env';

export interface CausalTsConfig {
  renewIntervalMs: number;
  batchMin: number;
  batchMax: number;
  /**
   * The cache is sized to last this long at the recent rate. Older timestamps are used only while the TSO is
   * unreachable.
   */
  aheadMs: number;
}

export interface CausalTsOptions {
  readonly clock: Clock;
  readonly log: Logger;
  /**
   * Allocates `count` consecutive timestamps with the same physical part and returns the first. Rejects if the TSO is
   * unreachable.
   */
  allocate(count: number): Promise<bigint>;
  /** Changes take effect at runtime. */
  readonly config: CausalTsConfig;
  /** Called after each renewal with the number of timestamps requested and the number that were left before it. */
  readonly renewed?: (renewal: CausalTsRenewal) => void;
}

export interface CausalTsRenewal {
  readonly count: number;
  readonly left: number;
  readonly durationMs: number;
  readonly isOk: boolean;
}

/** Maximum number of commands waiting for a renewal: 256 MiB of requests at 64 KiB each. */
const WAITING_MAX = 4096; // DRAWN: 4
const BATCHES_MAX = 1024; // DRAWN: 2
const LOG_INTERVAL_MS = 5000;

interface Batch {
  readonly high: number;
  low: number;
  left: number;
  /** The allocation time on the monotonic clock. */
  readonly atMs: number;
}

/** Called when timestamps are available again, or with an error message if none could be obtained. */
export type CausalTsWaiter = (failure: string | undefined) => void;

interface Flush {
  readonly resolve: (first: bigint) => void;
  readonly reject: (error: unknown) => void;
}

export class CausalTs {
  readonly #options: CausalTsOptions;
  readonly #stamp = new Uint8Array(TIMESTAMP_BYTES);
  #batches: Batch[] = [];
  /** Timestamps handed out since the last renewal. */
  #used = 0;
  #waiters: CausalTsWaiter[] = [];
  /** Flushes whose renewal has not started yet. */
  #flushes: Flush[] = [];
  #renewing = false;
  /** The last renewal failed, so stale timestamps are used rather than none. */
  #failed = false;
  #timer: Timer | undefined;
  #loggedMs = Number.NEGATIVE_INFINITY;
  #closed = false;

  constructor(options: CausalTsOptions) {
    this.#options = options;
  }

  /** The number of cached timestamps. */
  get remain(): number {
    return this.#batches.reduce((sum, { left }) => sum + left, 0);
  }

  // HOT: every raw write of API V2 takes one.
  /**
   * Returns the next timestamp as eight bytes in descending encoding, valid until the next call. If it returns
   * undefined, call {@link wait}.
   */
  take(): Uint8Array | undefined {
    const batch = this.#batches[0];
    if (batch === undefined || this.#isStale(batch)) return undefined;
    writeU64DescHalves(this.#stamp, 0, batch.high, batch.low);
    batch.low++;
    this.#used++;
    if (--batch.left === 0) this.#batches.shift();
    if (this.#timer === undefined) this.#arm();
    return this.#stamp;
  }

  #isStale({ atMs }: Batch): boolean {
    return !this.#failed && this.#options.clock.monotonicMs() - atMs > this.#options.config.aheadMs;
  }

  /** Calls `waiter` once, asynchronously. Returns false if too many callers are waiting. */
  wait(waiter: CausalTsWaiter): boolean {
    if (this.#waiters.length >= WAITING_MAX) return false;
    this.#waiters.push(waiter);
    this.#renew();
    return true;
  }

  /**
   * Resolves with a timestamp that is at least as high as every timestamp allocated before this call. From then on,
   * {@link take} returns only higher ones.
   */
  flush(): Promise<bigint> {
    return new Promise((resolve, reject) => {
      this.#flushes.push({ resolve, reject });
      this.#renew();
    });
  }

  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const waiter of waiters) waiter('Fail to get ts: the store is closing');
  }

  /** Renews periodically only while timestamps are being used, so that an idle store sends no TSO requests. */
  #arm(): void {
    this.#timer = this.#options.clock.setTimer(this.#options.config.renewIntervalMs, () => {
      this.#timer = undefined;
      if (this.#closed || this.#used === 0) return;
      this.#renew();
      this.#arm();
    });
  }

  #renew(): void {
    if (this.#renewing || this.#closed) return;
    this.#renewing = true;
    void this.#renewAll();
  }

  /** Renews repeatedly while flushes are pending. Never rejects. */
  async #renewAll(): Promise<void> {
    do await this.#renewOnce();
    while (!this.#closed && this.#flushes.length > 0);
    this.#renewing = false;
    // Waiters may have arrived during the last renewal, or may need more timestamps than it fetched.
    if (this.#waiters.length > 0) this.#renew();
  }

  async #renewOnce(): Promise<void> {
    const flushes = this.#flushes;
    this.#flushes = [];
    const count = this.#wanted(flushes.length > 0);
    const { clock, renewed } = this.#options;
    const [left, beganMs] = [this.remain, clock.monotonicMs()];
    let failure: string | undefined;
    try {
      const first = await this.#options.allocate(count);
      this.#add(first, count, flushes.length > 0);
      // `take` returns `first` next, so a caller that treats the result as resolved must not cover `first`.
      for (const { resolve } of flushes) resolve(first - 1n);
    } catch (error) {
      this.#failed = true;
      failure = `Fail to get ts: ${describeError(error)}`;
      this.#complain(failure);
      for (const { reject } of flushes) reject(error);
    }
    renewed?.({ count, left, durationMs: clock.monotonicMs() - beganMs, isOk: failure === undefined });
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const waiter of waiters) waiter(this.#batches.length > 0 ? undefined : failure);
  }

  #wanted(isFlush: boolean): number {
    const { aheadMs, renewIntervalMs, batchMin, batchMax } = this.#options.config;
    const expected = this.#used * Math.ceil(aheadMs / renewIntervalMs) - (isFlush ? 0 : this.remain);
    return Math.min(Math.max(expected, batchMin, this.#waiters.length), batchMax);
  }

  #add(first: bigint, count: number, isFlush: boolean): void {
    const nowMs = this.#options.clock.monotonicMs();
    const { aheadMs } = this.#options.config;
    this.#failed = false;
    this.#used = 0;
    this.#batches = isFlush ? [] : this.#batches.filter(({ atMs }) => nowMs - atMs <= aheadMs);
    this.#batches.push({
      high: Number(first >> 32n),
      low: Number(BigInt.asUintN(32, first)),
      left: count,
      atMs: nowMs,
    });
    if (this.#batches.length > BATCHES_MAX) this.#batches.shift();
  }

  #complain(text: string): void {
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs - this.#loggedMs < LOG_INTERVAL_MS) return;
    this.#loggedMs = nowMs;
    this.#options.log.warn?.('failed to get timestamps for raw writes from PD', { error: text });
  }
}
