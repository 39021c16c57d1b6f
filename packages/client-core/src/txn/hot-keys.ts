/**
 * Tracks the keys for which other clients contend. While a key is hot, each transaction that involves it runs under the
 * key's advisory lock (`advisory-lock.ts`). The client that is nearest to the store would otherwise win every conflict.
 *
 *   - A client requests its next lock as soon as it has one, and holds that briefly for its next transaction. Otherwise a
 *     near client would commit many times during each round trip of a far one.
 *   - When no other client has waited for a while, the key stops being hot.
 *   - Claims of jobs need not conflict, because they can take different jobs (`work-spreader.ts`). They run without the lock
 *     while it is held by a *peer*, whose attempts take about as long. The TTL of the lock reveals that duration.
 */

import { BoundedMap, compareBytes, equalBytes, reportUnexpected, TesseraError } from '@tessera/base';
import { orAborted, sleep } from '@tessera/env';
import { Latches } from '../common/latches.ts';
import type { CallOptions } from '../routing/router.ts';
import { type AdvisoryContext, AdvisoryLock, holderOf, isOverdue } from './advisory-lock.ts';
import { WorkSpreader } from './work-spreader.ts';

/** An attempt may hold the lock for this long. */
const leaseMsOf = (attemptMs: number): number => Math.min(Math.max(250, 4 * attemptMs), 10_000);
/** An unused lock is held for this long, which covers a first attempt and one unrelated transaction. */
const idleMsOf = (attemptMs: number): number => Math.min(5 + 3 * attemptMs, 1000);
/** Clients of all releases must compute the TTL alike, because they recognize their peers by it. */
const ttlMsOf = (attemptMs: number): number => idleMsOf(attemptMs) + leaseMsOf(attemptMs);
/** A client can be skipped while it repeats its request, so each request waits for many attempts. */
const waitMsOf = (attemptMs: number): number => Math.max(100, 20 * attemptMs);

/** After this many consecutive locks that came too early, the client stops requesting them in advance. */
const MISSES_MAX = 2; // DRAWN: 1
/** A key cools down when the client has seen no other one for this long, and in this many grants. */
const ALONE_MS = 250;
const ALONE_GRANTS = 8; // DRAWN: 1
/** An unused hot key is forgotten after this time. */
const UNUSED_MS = 2000;
/** Sampling at this interval costs a lone client less than 1%. */
const SAMPLE_INTERVAL_MS = 10;
/** The attempts of peers differ by at most this factor, so the slower one still commits half as often. */
const PEER_FACTOR = 2;
/** Each commit is compared with all hot keys. Beyond these limits, conflicts are handled by backing off. */
const HOT_KEYS_MAX = 64; // DRAWN: 1
const INTENT_KEYS_MAX = 16; // DRAWN: 1
/** Several times the number of keys for which a client can wait at once. */
const HOLDERS_MAX = 256; // DRAWN: 16
/** A winner that has been forgotten is mistaken for another client, which costs only a few needless locks. */
const REMEMBERED_COMMITS = 256; // DRAWN: 2

export class HotKey {
  readonly key: Uint8Array;
  /** The key, and the other keys on which intent locks of its advisory lock were found. */
  readonly keys: Uint8Array[];
  readonly #context: AdvisoryContext;
  readonly #spreader: WorkSpreader;
  /** The number of this client's transactions that are waiting or running. */
  #users = 0;
  /** The latest lock of this client, whose release may still be in flight, and the one that it has requested in advance. */
  #last: AdvisoryLock | undefined;
  #next: AdvisoryLock | undefined;
  /** Aborted when a transaction arrives for the lock that is being held. */
  #holding: AbortController | undefined;
  #isHeldByPeer = false;
  #isHot = true;
  #misses = 0;
  #grantsAlone = 0;
  /** The expected duration of an attempt. It follows increases at once, and decreases slowly. */
  #attemptMs = 0;
  #contendedAtMs: number;
  #leftAtMs: number;

  constructor(context: AdvisoryContext, key: Uint8Array) {
    this.#context = context;
    this.key = key;
    this.keys = [key];
    this.#spreader = new WorkSpreader(context.env.random);
    this.#contendedAtMs = this.#leftAtMs = this.#nowMs;
  }

  get #nowMs(): number {
    return this.#context.env.clock.monotonicMs();
  }

  get leaseMs(): number {
    return leaseMsOf(this.#attemptMs);
  }

  get isUnused(): boolean {
    const idleMs = this.#nowMs - Math.max(this.#leftAtMs, this.#contendedAtMs);
    return this.#users === 0 && (!this.#isHot || idleMs > UNUSED_MS);
  }

  /** Records evidence that another client contends for the key. */
  noteContention(): void {
    this.#contendedAtMs = this.#nowMs;
    this.#grantsAlone = 0;
    this.#isHot = true;
  }

  /** Records the duration of an attempt. Only one that ran under the lock can lower the estimate. */
  noteAttempt(ms: number, hadLock = false): void {
    this.#attemptMs = Math.max(ms, hadLock ? 0.75 * this.#attemptMs + 0.25 * ms : this.#attemptMs);
  }

  /** Registers a transaction that will call {@link lock}, and returns the function that ends its registration. */
  enter(): () => void {
    if (this.#users++ === 0) {
      this.#holding?.abort();
      this.#misses = this.#nowMs - this.#leftAtMs > idleMsOf(this.#attemptMs) ? this.#misses + 1 : 0;
    }
    return () => {
      this.#leftAtMs = this.#nowMs;
      if (--this.#users === 0 && this.#next !== undefined) this.#holdNext();
    };
  }

  /**
   * Returns the granted lock, or the spreader if a peer holds it. The result is undefined if the key has cooled down or the
   * wait has timed out. The caller must hold the key's latch. Rejects only with the reason of the signal.
   */
  async lock(options: CallOptions, canSpread: boolean): Promise<AdvisoryLock | WorkSpreader | undefined> {
    if (!this.#isHot) return undefined;
    if (canSpread && this.#spreader.admit() && (await orAborted(this.#joinPeer(options), options.signal)))
      return this.#spreader;
    const lock = (this.#last = this.#next ?? this.#request());
    this.#next = undefined;
    this.#isHeldByPeer = false;
    const waiters = await lock.granted(options);
    const isAlone = ++this.#grantsAlone > ALONE_GRANTS && this.#nowMs - this.#contendedAtMs > ALONE_MS;
    if (waiters !== undefined && waiters > 0) this.noteContention();
    else if (waiters === undefined || isAlone) this.#isHot = false;
    if (this.#isHot && (this.#users > 1 || this.#misses < MISSES_MAX)) this.#next = this.#request();
    return waiters === undefined ? undefined : lock;
  }

  #request(): AdvisoryLock {
    return new AdvisoryLock(this.#context, this.key, ttlMsOf(this.#attemptMs), waitMsOf(this.#attemptMs));
  }

  /** Returns whether a peer holds the lock. Otherwise the client has requested it. */
  async #joinPeer(options: CallOptions): Promise<boolean> {
    if (this.#isHeldByPeer) {
      // The result is for the next attempt.
      void this.#context.background.run('sample an advisory lock', () => this.#checkHolder({}));
      return true;
    }
    this.#next ??= this.#request();
    if (!this.#next.isGranted) await this.#checkHolder(options);
    if (!this.#isHeldByPeer) return false;
    this.#releaseNext();
    return true;
  }

  async #checkHolder(options: CallOptions): Promise<void> {
    const context = this.#context;
    try {
      const ts = await context.timestamp(context.operation('advisory lock', options));
      const holder = await holderOf(context, this.key, ts);
      this.#isHeldByPeer =
        holder !== undefined &&
        // A holder that has crashed no longer takes the oldest work, and only a waiter removes its lock.
        !isOverdue(context, holder) &&
        holder.startTs !== this.#next?.startTs &&
        holder.startTs !== this.#last?.startTs &&
        holder.ttlMs >= ttlMsOf(this.#attemptMs / PEER_FACTOR) &&
        holder.ttlMs <= Math.ceil(ttlMsOf(this.#attemptMs * PEER_FACTOR));
      if (this.#isHeldByPeer) this.noteContention();
    } catch (error) {
      reportUnexpected(context.env.log, error, TesseraError);
      this.#isHeldByPeer = false;
    }
  }

  /** It is background work, so that a client which drains before it exits leaves no lock behind. */
  #holdNext(): void {
    const { background, router } = this.#context;
    const { signal } = (this.#holding = new AbortController());
    void background.run('hold an advisory lock', async () => {
      await sleep(router.backoffs, idleMsOf(this.#attemptMs), signal).catch(() => {});
      if (!signal.aborted) this.#releaseNext();
    });
  }

  #releaseNext(): void {
    this.#next?.release();
    this.#next = undefined;
  }
}

/** The contention state that all transactions of a client share. */
export class Contention {
  /** The queues of the retries, in the order of their first attempts. */
  readonly latches: Latches;
  /** The queues of the serializable commits that write into a range which they have scanned. */
  readonly commits: Latches;
  lastPosition = 0;
  /** When this client first saw each holder of an advisory lock, by its start timestamp. */
  readonly holdersSeenMs = new BoundedMap<bigint, number>(HOLDERS_MAX);
  readonly #context: AdvisoryContext;
  /** A ring of the start timestamps of this client's latest commits. */
  readonly #committed = new BigUint64Array(REMEMBERED_COMMITS);
  #commits = 0;
  /** Sorted by key. */
  #hotKeys: HotKey[] = [];
  #nextSampleMs = 0;
  #samples = 0;

  constructor(context: AdvisoryContext) {
    this.#context = context;
    this.latches = new Latches(context.env.clock, Number.POSITIVE_INFINITY);
    this.commits = new Latches(context.env.clock, context.router.limits({}).timeoutMs, true);
  }

  get hasHotKeys(): boolean {
    return this.#hotKeys.length > 0;
  }

  /** HOT: records that a transaction of this client is about to commit. */
  noteCommit(startTs: bigint): void {
    this.#committed[this.#commits++ % REMEMBERED_COMMITS] = startTs;
  }

  /** Whether the winner of a conflict is known to be a transaction of this client. */
  isOwn(startTs: bigint): boolean {
    return startTs > 0n && this.#committed.includes(startTs);
  }

  /** Records that another client contends for a store key. `intentKey` is a further key that belongs to it. */
  markHot(key: Uint8Array, intentKey = key): HotKey | undefined {
    this.#hotKeys = this.#hotKeys.filter(({ isUnused }) => !isUnused);
    let hot = this.#hotKeys.find((one) => equalBytes(one.key, key));
    if (hot === undefined) {
      if (this.#hotKeys.length >= HOT_KEYS_MAX) return undefined;
      hot = new HotKey(this.#context, key);
      this.#hotKeys = [...this.#hotKeys, hot].sort((a, b) => compareBytes(a.key, b.key));
    }
    hot.noteContention();
    const { keys } = hot;
    if (!keys.some((one) => equalBytes(one, intentKey)) && keys.push(intentKey) > INTENT_KEYS_MAX) keys.splice(1, 1);
    return hot;
  }

  /** Returns the smallest hot key that a transaction involves. It locks only that one, so there is no deadlock. */
  findHot(involves: (key: Uint8Array) => boolean): HotKey | undefined {
    this.#hotKeys = this.#hotKeys.filter(({ isUnused }) => !isUnused);
    return this.#hotKeys.find(({ keys }) => keys.some(involves));
  }

  /** Checks from time to time, in the background, whether another client holds the advisory lock of one of `keys`. */
  sample(keys: readonly Uint8Array[], ts: bigint, attemptMs: number): void {
    const context = this.#context;
    const nowMs = context.env.clock.monotonicMs();
    if (nowMs < this.#nextSampleMs || keys.length === 0) return;
    const key = keys[this.#samples++ % keys.length] as Uint8Array;
    this.#nextSampleMs = nowMs + SAMPLE_INTERVAL_MS;
    void context.background.run('sample an advisory lock', async () => {
      if (await holderOf(context, key, ts)) this.markHot(key)?.noteAttempt(attemptMs);
    });
  }
}
