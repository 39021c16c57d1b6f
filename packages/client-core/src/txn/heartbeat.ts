/** Keeps the locks of a live transaction from expiring, by periodically extending the TTL of its primary lock. */
import type { Timer } from '@tessera/env';
import { MANAGED_TTL_MS } from './mutations.ts';
import type { TxnContext } from './txn-context.ts';

/** An abandoned transaction must not block other transactions forever (client-go's max-txn-ttl). */
const MAX_AGE_MS = 60 * 60_000;
/** The longest delay of heartbeats that their TTL allows for. */
const OVERDUE_MS_MAX = 30_000;

export class Heartbeat {
  /** Whether the prewrite of the primary key has begun and may not have arrived. */
  expectsLock = false;
  readonly #context: TxnContext;
  readonly #startTs: bigint;
  readonly #maxAgeMs: number;
  #primary: Uint8Array | undefined;
  #ttlMs = MANAGED_TTL_MS;
  #timer: Timer | undefined;
  /** The transaction's age when the last heartbeat that renewed the lock was sent. */
  #confirmedAgeMs = 0;
  #hasSeenLock = false;

  constructor(context: TxnContext, startTs: bigint, maxAgeMs = MAX_AGE_MS) {
    this.#maxAgeMs = maxAgeMs;
    this.#context = context;
    this.#startTs = startTs;
  }

  /** Starts the heartbeats for `primary`, which is locked or being locked with `firstTtlMs`. It is idempotent. */
  start(primary: Uint8Array, ttlMs = MANAGED_TTL_MS, firstTtlMs = ttlMs): void {
    if (this.#primary !== undefined) return;
    this.#primary = primary;
    this.#ttlMs = ttlMs;
    this.#hasSeenLock = false;
    this.#confirmedAgeMs = this.#context.core.clock.ageMs(this.#startTs);
    this.#arm(firstTtlMs);
  }

  stop(): void {
    this.#primary = undefined;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /** The interval is half of the TTL, so that one heartbeat may be lost. */
  #arm(ttlMs = this.#ttlMs): void {
    const { background, router } = this.#context;
    if (background.closed) return;
    this.#timer = router.backoffs.setTimer(ttlMs / 2, () => {
      this.#timer = undefined;
      void background.run('heartbeat', () => this.#beat());
    });
  }

  async #beat(): Promise<void> {
    const { router, keys, commands, core } = this.#context;
    const primary = this.#primary;
    const ageMs = core.clock.ageMs(this.#startTs);
    if (primary === undefined || ageMs > this.#maxAgeMs) return;
    const operation = this.#context.operation('heartbeat', { timeoutMs: this.#ttlMs / 2 });
    // An overloaded store will take as long again to apply this heartbeat.
    const overdueMs = Math.min(Math.max(0, ageMs - this.#confirmedAgeMs - this.#ttlMs), OVERDUE_MS_MAX);
    const request = {
      primaryLock: primary,
      startVersion: this.#startTs,
      adviseLockTtl: ageMs + this.#ttlMs + 2 * overdueMs,
      expectsLock: this.expectsLock,
    };
    const place = { key: keys.regionKey(primary) };
    let isAlive = true;
    try {
      const isFound = (await router.run(commands.txnHeartBeat, request, place, operation.limits)) !== undefined;
      // A heartbeat can overtake the prewrite that creates the lock.
      isAlive = isFound || !this.#hasSeenLock;
      this.#hasSeenLock ||= isFound;
      if (isFound) this.#confirmedAgeMs = ageMs;
    } finally {
      // Heartbeats stop if the lock no longer exists. The transaction's next command detects the loss.
      if (isAlive && this.#primary === primary && this.#timer === undefined) this.#arm();
    }
  }
}
