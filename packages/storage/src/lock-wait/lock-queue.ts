/** The waiters for one key, oldest transaction first, and the lock that they are waiting for. */
import type { Timer, WheelEntry } from '@tessera/env';
import type { kvrpcpb } from '../common/messages.ts';
import type { RegionError } from '../common/raft-kv.ts';

/** A request that is about to wait for a lock. */
export interface WaitingRequest {
  readonly context: kvrpcpb.Context;
  readonly startTs: bigint;
  readonly forUpdateTs: bigint;
  /** The primary key as a user key, not encoded. */
  readonly primary: Uint8Array;
  /** When woken, the request acquires the lock directly. Otherwise the client is told to retry. */
  readonly resumable: boolean;
  /** The request is for a shared lock. */
  readonly shared: boolean;
  /** The first lock of a transaction cannot close a cycle. */
  readonly isFirstLock: boolean;
  /** On the monotonic clock. */
  readonly deadlineMs: number;
  fail(error: kvrpcpb.KeyErrorInit): void;
  refuse(error: RegionError): void;
  resume(): void;
}

export class Waiter implements WheelEntry {
  readonly request: WaitingRequest;
  readonly queue: LockQueue;
  readonly userKey: Uint8Array;
  readonly keyHash: bigint;
  readonly sinceMs: number;
  /** The waiter is not blocked by a lock: the key is free, but reserved for an earlier waiter. */
  isBehindReservation = false;
  /** Transactions that hold the lock. */
  waitFor: readonly bigint[] = [];
  /** This wait has been reported to the deadlock detector. */
  isDetected = false;
  /** The monotonic time at which the lock was last acquired during this wait, or undefined if it was not. */
  updatedMs: number | undefined;
  /** The waiter was removed from the queue and has been, or is about to be, completed. */
  left = false;
  wheelNext: WheelEntry | undefined;
  wheelPrevious: WheelEntry | undefined;
  readonly #expired: (waiter: Waiter) => void;

  constructor(
    request: WaitingRequest,
    queue: LockQueue,
    userKey: Uint8Array,
    keyHash: bigint,
    sinceMs: number,
    expired: (waiter: Waiter) => void,
  ) {
    this.request = request;
    this.queue = queue;
    this.userKey = userKey;
    this.keyHash = keyHash;
    this.sinceMs = sinceMs;
    this.#expired = expired;
  }

  get deadlineMs(): number {
    return this.request.deadlineMs;
  }

  expired(): void {
    this.#expired(this);
  }
}

export class LockQueue {
  /** The key. */
  readonly id: string;
  lock: kvrpcpb.LockInfoInit = {};
  /** The timestamps of the last lock release. */
  release = { startTs: 0n, commitTs: 0n };
  /** The transactions that were woken last. The key is reserved for them until they lock it or the timer fires. */
  reservedFor: readonly bigint[] = [];
  timer: Timer | undefined;
  readonly #waiters: Waiter[] = [];

  constructor(id: string) {
    this.id = id;
  }

  get size(): number {
    return this.#waiters.length;
  }

  /** Returns a copy, because waiters may be removed during the iteration. */
  waiters(): Waiter[] {
    return [...this.#waiters];
  }

  push(waiter: Waiter): void {
    const list = this.#waiters;
    let [low, high] = [0, list.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      // Requests of the same transaction stay in arrival order.
      if ((list[middle] as Waiter).request.startTs <= waiter.request.startTs) low = middle + 1;
      else high = middle;
    }
    list.splice(low, 0, waiter);
  }

  remove(waiter: Waiter): void {
    const at = this.#waiters.indexOf(waiter);
    if (at >= 0) this.#waiters.splice(at, 1);
  }
}
