/**
 * The handles that wait for one lock, in FIFO order. A free lock can be acquired only by the first of them.
 *
 * The list is one expiring record, which exists only while the lock is contended. A waiter renews its entry while it
 * polls, so the entry of a crashed process expires. A waiter that has stalled returns to its old position. Mutual
 * exclusion does not depend on the list, so clients that do not know it can use the same locks.
 */
import { assert } from '@tessera/base';
import { decodeValue, encodeValue } from '@tessera/kv-format';
import type { Attempt } from './scope.ts';

/**
 * An entry lasts as long as the waiter's lease would, within these limits, and is renewed after a third of that. The
 * minimum leaves time for a poll. The maximum is the longest time for which a crashed waiter delays the others.
 */
const ENTRY_TTL_MS_MIN = 600;
const ENTRY_TTL_MS_MAX = 3000;

interface Entry {
  /** The start timestamp of the waiter's first transaction. It identifies the waiter, and orders the list. */
  readonly ticket: bigint;
  readonly expiresMs: number;
}

/** The list as one transaction sees it. Call at most one of the methods that write. */
export class LockWaiters {
  readonly #attempt: Attempt;
  readonly #key: Uint8Array;
  readonly #record: Uint8Array | undefined;
  readonly #entries: readonly Entry[];

  constructor(attempt: Attempt, key: Uint8Array, record: Uint8Array | undefined) {
    this.#attempt = attempt;
    this.#key = key;
    this.#record = record;
    const entries = record === undefined ? [] : decodeValue<Entry[]>(key, record);
    this.#entries = entries.filter(({ expiresMs }) => expiresMs > attempt.nowMs);
  }

  /** Returns the number of waiters that are served before `ticket`, whether or not it is in the list. */
  countBefore(ticket: bigint): number {
    return this.#entries.filter((entry) => entry.ticket < ticket).length;
  }

  /** Adds a waiter, or renews its entry if that is due. */
  keep(ticket: bigint, leaseMs: number): void {
    assert(ticket <= this.#attempt.source.startTs, 'a ticket is the timestamp of this or an earlier transaction');
    const ttlMs = Math.min(Math.max(ENTRY_TTL_MS_MIN, leaseMs), ENTRY_TTL_MS_MAX);
    const expiresMs = this.#attempt.nowMs + ttlMs;
    if (this.#entries.some((entry) => entry.ticket === ticket && entry.expiresMs > expiresMs - ttlMs / 3)) return;
    this.#write(this.#without(ticket).toSpliced(this.countBefore(ticket), 0, { ticket, expiresMs }));
  }

  remove(ticket: bigint): void {
    const others = this.#without(ticket);
    if (others.length < this.#entries.length) this.#write(others);
  }

  #without(ticket: bigint): Entry[] {
    return this.#entries.filter((entry) => entry.ticket !== ticket);
  }

  #write(entries: readonly Entry[]): void {
    const expiresMs = Math.max(...entries.map((entry) => entry.expiresMs));
    if (entries.length === 0) this.#attempt.delete(this.#key, this.#record);
    else this.#attempt.put(this.#key, encodeValue(entries), expiresMs, this.#record);
  }
}
