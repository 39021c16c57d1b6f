/**
 * Keeps GC from passing the open transactions, listings and queries of one client in one keyspace, as TiDB does for its
 * sessions. Work is only counted in memory. Once some of it has lasted for {@link LONG_MS}, the client maintains one GC
 * barrier in PD for the oldest, so short work costs no request.
 *
 * Correctness does not depend on a hold. If it lapses, the stores reject the work below their GC threshold.
 */
import { describeError, reportUnexpected } from '@tessera/base';
import { CLIENT_HOLD_PREFIX, CLIENT_HOLD_TTL_SECONDS, earlierTs, laterTs, TS_MAX } from '@tessera/codec';
import { type Env, endsWithin, stopwatch, type Timer } from '@tessera/env';
import { GcHold, ifUnimplemented, type PdClient, PdError } from '@tessera/pd-client';

/** This is far below the shortest GC life time, which is ten minutes. */
const LONG_MS = 5000; // DRAWN: 500
const TICK_MS = 2000; // DRAWN: 200
/** The interval of renewals, and of attempts after a failure. */
const RENEW_MS = 20_000; // DRAWN: 1000
/** The default of `tidb_gc_max_wait_time`. It applies if neither PD nor the application states a limit. */
const DEFAULT_LIMIT_MS = 86_400_000;
const PD_CALL = { timeoutMs: 3000 };
/** A barrier that cannot be removed within this time is left to expire. */
const CLOSE_MS_MAX = 1000;
/** Timestamps that differ only in these bits, about a second, share a counter. Forgotten work so takes bounded memory. */
const GROUP_BITS = 28n;
/** With four bytes for each character, the ID of the barrier stays within PD's limit. */
const NAME_LENGTH_MAX = 100;

/** Work with similar timestamps. */
interface Group {
  count: number;
  oldestTs: bigint;
  newestTs: bigint;
  /** The value of `#elapsedMs` at the first tick that saw the group. */
  seenAtMs: number | undefined;
  /** Whether the barrier must cover the group. */
  isHeld: boolean;
}

type HoldEnv = Pick<Env, 'clock' | 'random' | 'log' | 'describeProcess'>;

interface GcHoldOptions {
  readonly name: string;
  readonly maxGcHoldMs?: number | undefined;
}

/** One unit of work in progress. It may be disposed more than once. */
class Hold implements Disposable {
  #group: Group | undefined;

  constructor(group: Group) {
    this.#group = group;
    group.count++;
  }

  [Symbol.dispose](): void {
    if (this.#group !== undefined) this.#group.count--;
    this.#group = undefined;
  }
}

export class GcHolds {
  readonly #env: HoldEnv;
  readonly #pd: PdClient;
  readonly #keyspaceId: number | undefined;
  readonly #options: GcHoldOptions;
  readonly #groups = new Map<number, Group>();
  readonly #hold: GcHold;
  #timer: Timer | undefined;
  #isClosed = false;
  /** The time that has passed while the timer was running, including suspensions of the machine. */
  #elapsedMs = 0;
  #pdLimitMs: number | undefined;
  /** The last attempt to set the barrier. It is undefined if PD has no barrier of this client. */
  #attempt: { readonly ts: bigint; readonly atMs: number } | undefined;

  constructor(env: HoldEnv, pd: PdClient, keyspaceId: number | undefined, options: GcHoldOptions) {
    this.#env = env;
    this.#pd = pd;
    this.#keyspaceId = keyspaceId;
    this.#options = options;
    this.#hold = new GcHold(pd, () => this.#newId(), PD_CALL);
  }

  /** HOT: keeps the history from `ts` on until the result is disposed. */
  hold(ts: bigint): Disposable {
    const key = Number(ts >> GROUP_BITS);
    let group = this.#groups.get(key);
    if (group === undefined || group.count === 0) {
      group = { count: 0, oldestTs: ts, newestTs: ts, seenAtMs: undefined, isHeld: false };
      this.#groups.set(key, group);
      if (this.#timer === undefined) this.#arm();
    } else if (ts > group.newestTs) group.newestTs = ts;
    else if (ts < group.oldestTs) group.oldestTs = ts;
    return new Hold(group);
  }

  /** Brings the barrier up to date before this client advances the safe point to `target`. Never rejects. */
  protect(target: bigint): Promise<void> {
    for (const group of this.#groups.values()) group.isHeld ||= group.oldestTs <= target;
    return this.#enqueue(true);
  }

  /** Returns undefined if there is no barrier to remove. */
  close(): Promise<unknown> | undefined {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#groups.clear();
    return this.#attempt && endsWithin(this.#env.clock, CLOSE_MS_MAX, this.#enqueue(true));
  }

  #arm(): void {
    if (this.#isClosed) return;
    const { clock } = this.#env;
    const passedMs = stopwatch(clock);
    this.#timer = clock.setTimer(TICK_MS, () => void this.#tick(Math.max(TICK_MS, passedMs())));
  }

  async #tick(passedMs: number): Promise<void> {
    this.#elapsedMs += passedMs;
    const limitMs = this.#options.maxGcHoldMs ?? this.#pdLimitMs ?? DEFAULT_LIMIT_MS;
    for (const [key, group] of this.#groups) {
      group.seenAtMs ??= this.#elapsedMs;
      const ageMs = this.#elapsedMs - group.seenAtMs;
      if (group.count === 0 || ageMs >= limitMs) this.#groups.delete(key);
      // After a suspension, even work that no tick has seen may be old.
      else group.isHeld ||= Math.max(ageMs + TICK_MS, passedMs) >= LONG_MS;
    }
    await this.#enqueue(false);
    this.#timer = undefined;
    if (this.#groups.size > 0 || this.#attempt !== undefined) this.#arm();
  }

  #enqueue(isUrgent: boolean): Promise<void> {
    return this.#hold
      .update(() => this.#update(isUrgent))
      .catch((error: unknown) => {
        const { log } = this.#env;
        reportUnexpected(log, error, PdError);
        if (!this.#isClosed) log.warn?.('failed to update the GC hold', { error: describeError(error) });
      });
  }

  async #update(isUrgent: boolean): Promise<void> {
    const ts = this.#barrierTs(0n);
    const last = this.#attempt;
    if (ts !== undefined) {
      if (!isUrgent && last !== undefined && last.ts <= ts && this.#elapsedMs - last.atMs < RENEW_MS) return;
      this.#attempt = { ts, atMs: this.#elapsedMs };
      if (await this.#publish()) return;
    }
    try {
      await this.#hold.remove();
    } finally {
      this.#attempt = undefined;
    }
  }

  /**
   * Forgets the work that `safePoint` has passed, and returns where the barrier belongs. That is just below the oldest
   * work, because GC removes a rollback record at the safe point itself.
   */
  #barrierTs(safePoint: bigint): bigint | undefined {
    let oldestTs = TS_MAX;
    for (const [key, group] of this.#groups) {
      if (group.newestTs < safePoint) this.#groups.delete(key);
      else if (group.isHeld && group.count > 0) oldestTs = earlierTs(oldestTs, group.oldestTs);
    }
    return oldestTs === TS_MAX ? undefined : laterTs(oldestTs - 1n, safePoint);
  }

  /** Returns false if no work is left to protect. */
  async #publish(): Promise<boolean> {
    const state = await this.#pd.getGcState(this.#keyspaceId, PD_CALL).catch(ifUnimplemented);
    if (state === undefined) return await this.#publishAsService();
    const barrierTs = this.#barrierTs(state.txnSafePoint);
    if (barrierTs === undefined) return false;
    const limitSeconds = await this.#hold.setBarrier(state.keyspaceScope, barrierTs, CLIENT_HOLD_TTL_SECONDS);
    this.#pdLimitMs = 1000 * limitSeconds || undefined;
    return true;
  }

  /** TiKV's PD 8.5 has no barriers. It ignores a service safe point below the current minimum, and returns that. */
  async #publishAsService(): Promise<boolean> {
    for (let ts = this.#barrierTs(0n); ts !== undefined;) {
      const minSafePoint = await this.#hold.setServiceSafePoint(ts, CLIENT_HOLD_TTL_SECONDS);
      if (minSafePoint <= ts) return true;
      ts = this.#barrierTs(minSafePoint);
    }
    return false;
  }

  /** The ID shows an operator which process holds GC. TiKV's PD uses it as a segment of a path. */
  #newId(): string {
    const { describeProcess, random } = this.#env;
    const holder = describeProcess ? `${this.#options.name}-${describeProcess()}` : this.#options.name;
    const name = holder.replace(/[^\p{L}\p{N}.@_-]/gu, '_').slice(0, NAME_LENGTH_MAX);
    return `${CLIENT_HOLD_PREFIX}${name}-${random.u32().toString(16)}`;
  }
}
