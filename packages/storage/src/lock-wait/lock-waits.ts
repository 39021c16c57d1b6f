/**
 * Per-key queues of requests that wait for other transactions' pessimistic locks. The oldest transaction is woken
 * first. It receives a write conflict and retries or, with fair locking, acquires the lock directly.
 *
 * The key is free during the round trip to the client. A new request could take it ahead of the waiters, most likely
 * one from the client that has just released it. The key is therefore reserved for the woken transaction for up to
 * `wakeUpDelayMs`, and new requests queue behind it. If the retry does not arrive in time, the next waiter is woken.
 *
 * A wait ends with a lock release, a timeout, a deadlock or a region change. Each waiter is completed exactly once.
 */
import { assert, copyBytes, Hook, latin1, sameItems, TransientMap } from '@tessera/base';
import { fingerprint64, txnDataKey, userKeyOfDataKey } from '@tessera/codec';
import { type Clock, DeadlineWheel, type WorkClass } from '@tessera/env';
import * as deadlock from '@tessera/proto/deadlock';
import type { kvrpcpb } from '../common/messages.ts';
import type { RegionError } from '../common/raft-kv.ts';
import { holdersOf, lockInfo } from '../mvcc/lock-info.ts';
import type { LockedKey } from '../mvcc/lock-scan.ts';
import { fail, keyErrorOf } from '../mvcc/mvcc-error.ts';
import type { GivenUpLock, ReleasedLock } from '../txn/mvcc-txn.ts';
import type { DeadlockDetector } from './deadlock-detector.ts';
import { LockQueue, Waiter, type WaitingRequest } from './lock-queue.ts';

export interface LockWaitOptions {
  readonly clock: Clock;
  readonly work: WorkClass;
  readonly detector: DeadlockDetector;
  readonly pessimistic: { readonly wakeUpDelayMs: number };
}

/**
 * Each waiter retains its request, which adds up to 64 MiB for small ones. Further requests get KeyIsLocked
 * immediately.
 */
const WAITERS_MAX = 65_536;
/** Maximum number of transactions that are tracked in order to notify the deadlock detector when they finish. */
const DETECTED_MAX = 65_536; // DRAWN: 16
/** This many waiters get their responses in a few milliseconds. */
const FEW_WAITERS = 32; // DRAWN: 1

export class LockWaits {
  /** Called with the duration of each wait, whatever its outcome. */
  readonly onEnd = new Hook<(waitedMs: number) => void>();
  readonly counts = { wait_for: 0, wake_up: 0, detect: 0, deadlock: 0, timeout: 0 };
  readonly #options: LockWaitOptions;
  readonly #wheel: DeadlineWheel;
  readonly #queues = new TransientMap<string, LockQueue>();
  readonly #detected = new Set<bigint>();
  /** The waiters of each region and of each transaction, so that an event does not visit all waiters. */
  readonly #byRegion = new Map<number, Set<Waiter>>();
  readonly #byTxn = new Map<bigint, Set<Waiter>>();
  #waiting = 0;
  #closed = false;

  constructor(options: LockWaitOptions) {
    this.#options = options;
    this.#wheel = new DeadlineWheel(options.clock);
    options.detector.found = (response) => this.#deadlockFound(response);
  }

  get waiting(): number {
    return this.#waiting;
  }

  get queues(): number {
    return this.#queues.size;
  }

  /**
   * Queues a request that is blocked by `lock` on `dataKey`. The lock's bytes are borrowed. The caller must hold the
   * key's latch.
   */
  park(request: WaitingRequest, dataKey: Uint8Array, lock: kvrpcpb.LockInfoInit): void {
    if (!this.#mayWait(request)) {
      request.fail({ locked: lock });
      return;
    }
    const queue = this.#queueOf(dataKey);
    queue.lock = ownedLock(lock);
    this.#detect(this.#add(request, queue, dataKey));
  }

  /**
   * Returns the data key of the first of `userKeys` that is free but reserved for another transaction, if the request
   * can wait.
   */
  keptKey(request: WaitingRequest, userKeys: readonly Uint8Array[]): Uint8Array | undefined {
    if (this.#queues.size === 0 || !this.#mayWait(request)) return undefined;
    for (let i = 0; i < userKeys.length; i++) {
      const key = txnDataKey(userKeys[i] as Uint8Array);
      const reservedFor = this.#queues.get(latin1(key))?.reservedFor ?? [];
      if (reservedFor.length > 0 && !reservedFor.includes(request.startTs)) return key;
    }
    return undefined;
  }

  /**
   * Queues a request on the key that {@link keptKey} returned. This adds no wait-for edge, because a reservation
   * expires.
   */
  parkBehindReservation(request: WaitingRequest, dataKey: Uint8Array): void {
    this.#add(request, this.#queueOf(dataKey), dataKey).isBehindReservation = true;
  }

  /** Called with the length of a key's queue, including the waiter that was just added. */
  readonly onQueued = new Hook<(length: number) => void>();

  #mayWait({ deadlineMs }: WaitingRequest): boolean {
    return !this.#closed && this.#waiting < WAITERS_MAX && deadlineMs > this.#options.clock.monotonicMs();
  }

  #queueOf(dataKey: Uint8Array): LockQueue {
    const id = latin1(dataKey);
    let queue = this.#queues.get(id);
    if (queue === undefined) {
      queue = new LockQueue(id);
      this.#queues.set(id, queue);
    }
    return queue;
  }

  #add(request: WaitingRequest, queue: LockQueue, dataKey: Uint8Array): Waiter {
    const userKey = userKeyOfDataKey(dataKey);
    const nowMs = this.#options.clock.monotonicMs();
    const waiter = new Waiter(request, queue, userKey, fingerprint64(userKey), nowMs, this.#expired);
    queue.push(waiter);
    addTo(this.#byRegion, request.context.regionId, waiter);
    addTo(this.#byTxn, request.startTs, waiter);
    this.onQueued.current?.(queue.size);
    this.#waiting++;
    this.counts.wait_for++;
    this.#wheel.add(waiter);
    return waiter;
  }

  #detect(waiter: Waiter): void {
    const { request, queue } = waiter;
    waiter.waitFor = holdersOf(queue.lock);
    if (request.isFirstLock) return;
    if (this.#detected.size < DETECTED_MAX) this.#detected.add(request.startTs);
    waiter.isDetected = true;
    this.counts.detect++;
    for (const entry of entriesOf(waiter, 0)) {
      // The previous edge closed a cycle.
      if (waiter.left) return;
      // A transaction that upgrades its shared lock also waits for itself. That is not reported as a cycle, so the wait
      // can only time out.
      if (entry.waitForTxn !== request.startTs) this.#options.detector.detect(entry);
    }
  }

  /** Removes the waiter's wait-for edges. */
  #forget(waiter: Waiter): void {
    if (waiter.isDetected) {
      for (const entry of entriesOf(waiter, 0)) this.#options.detector.cleanUpWaitFor(entry);
    }
    waiter.isDetected = false;
    waiter.waitFor = [];
  }

  /** Removes the waiter from all data structures. The caller must complete its request. */
  #remove(waiter: Waiter): void {
    assert(!waiter.left, 'a waiter is completed once');
    const { queue } = waiter;
    waiter.left = true;
    queue.remove(waiter);
    removeFrom(this.#byRegion, waiter.request.context.regionId, waiter);
    removeFrom(this.#byTxn, waiter.request.startTs, waiter);
    this.#wheel.remove(waiter);
    this.#waiting--;
    this.onEnd.current?.(this.#options.clock.monotonicMs() - waiter.sinceMs);
    this.#forget(waiter);
    this.#dropIdle(queue);
  }

  #dropIdle(queue: LockQueue): void {
    if (queue.size === 0 && queue.reservedFor.length === 0) this.#queues.delete(queue.id);
  }

  /** One event can end thousands of waits, whose responses must not delay other requests. */
  #whenScheduled(step: () => void): void {
    const { work } = this.#options;
    if (this.#waiting <= FEW_WAITERS || work.mayRun()) step();
    else work.enqueue(step);
  }

  readonly #expired = (waiter: Waiter): void => {
    this.#whenScheduled(() => {
      if (!waiter.left) this.#timedOut(waiter);
    });
  };

  #timedOut(waiter: Waiter): void {
    const { updatedMs, queue } = waiter;
    // The key is free, so there is no lock to report to the client.
    if (queue.reservedFor.length > 0 && !this.#closed) {
      this.#wake(waiter);
      return;
    }
    this.counts.timeout++;
    const nowMs = this.#options.clock.monotonicMs();
    // Clients assume that a holder which locked recently is alive. 0 means that no update was seen, so report at least
    // 1.
    const durationToLastUpdateMs = updatedMs === undefined ? 0 : Math.max(1, Math.floor(nowMs - updatedMs));
    this.#remove(waiter);
    waiter.request.fail({ locked: { ...queue.lock, durationToLastUpdateMs } });
  }

  /** Returns the number of requests that wait for a user key. */
  waitersFor(userKey: Uint8Array | undefined): number {
    if (this.#waiting === 0 || userKey === undefined) return 0;
    return this.#queues.get(latin1(txnDataKey(userKey)))?.size ?? 0;
  }

  /** Whether no request waits for a key, and no key is reserved. */
  get isIdle(): boolean {
    return this.#queues.size === 0;
  }

  /** Called when locks have been released. */
  released(locks: readonly ReleasedLock[]): void {
    for (const { key, startTs, commitTs, pessimistic, isShared } of locks) {
      if (pessimistic && this.#detected.size > 0 && this.#detected.delete(startTs)) {
        this.#options.detector.cleanUp(startTs);
      }
      if (this.#waiting > 0 && !isShared) this.release(key, startTs, commitTs);
    }
  }

  /**
   * Called when transactions have abandoned their locks. Fails their requests that are still waiting for those keys.
   * Otherwise a fair-locking request would acquire the lock later, with no client left to release it.
   */
  givenUp(locks: readonly GivenUpLock[]): void {
    if (this.#waiting === 0) return;
    for (const { key, startTs, forUpdateTs } of locks) {
      const queue = this.#queues.get(latin1(key));
      if (queue === undefined) continue;
      for (const waiter of [...(this.#byTxn.get(startTs) ?? [])]) {
        if (waiter.queue !== queue || waiter.request.forUpdateTs > forUpdateTs) continue;
        this.#remove(waiter);
        waiter.request.fail({ locked: queue.lock });
      }
    }
  }

  /** Wakes the next waiter, because the woken one did not acquire the lock. */
  releaseAgain(dataKey: Uint8Array): void {
    const queue = this.#queues.get(latin1(dataKey));
    if (queue !== undefined) this.#wakeNext(queue);
  }

  /** A `commitTs` of 0 means that the lock was rolled back. */
  release(dataKey: Uint8Array, startTs: bigint, commitTs: bigint): void {
    const queue = this.#queues.get(latin1(dataKey));
    if (queue === undefined) return;
    queue.release = { startTs, commitTs };
    this.#wakeNext(queue);
  }

  /**
   * Wakes the oldest waiter for a free key. If it wants a shared lock, also wakes the shared waiters directly after it.
   */
  #wakeNext(queue: LockQueue): void {
    const [oldest, ...others] = queue.waiters();
    this.#endReservation(queue);
    if (oldest === undefined) return;
    const woken = [oldest];
    if (oldest.request.shared) {
      for (let i = 0; others[i]?.request.shared === true; i++) woken.push(others[i] as Waiter);
    }
    for (const waiter of others) this.#forget(waiter);
    queue.reservedFor = woken.map(({ request }) => request.startTs);
    queue.timer = this.#options.clock.setTimer(this.#options.pessimistic.wakeUpDelayMs, () => this.#wakeNext(queue));
    for (const waiter of woken) this.#wake(waiter);
  }

  #endReservation(queue: LockQueue): void {
    queue.timer?.cancel();
    queue.timer = undefined;
    queue.reservedFor = [];
    this.#dropIdle(queue);
  }

  #wake(waiter: Waiter): void {
    const { request, queue, userKey } = waiter;
    this.counts.wake_up++;
    this.#remove(waiter);
    if (request.resumable || waiter.isBehindReservation) {
      request.resume();
      return;
    }
    const { startTs: conflictStartTs, commitTs: conflictCommitTs } = queue.release;
    const { startTs, primary } = request;
    const reason = 'PessimisticRetry';
    const conflict = { startTs, conflictStartTs, conflictCommitTs, key: userKey, primary, reason } as const;
    request.fail(keyErrorOf(fail({ kind: 'WriteConflict', ...conflict })));
  }

  /** Called when keys have been locked. Their waiters now wait for the new holders. */
  locked(locks: readonly LockedKey[]): void {
    if (this.#queues.size === 0) return;
    const nowMs = this.#options.clock.monotonicMs();
    for (const { key, lock } of locks) {
      const queue = this.#queues.get(latin1(key));
      if (queue === undefined) continue;
      this.#endReservation(queue);
      if (queue.size === 0) continue;
      queue.lock = ownedLock(lockInfo(lock, userKeyOfDataKey(key)));
      const holders = holdersOf(queue.lock);
      for (const waiter of queue.waiters()) {
        waiter.updatedMs = nowMs;
        waiter.isBehindReservation = false;
        if (waiter.left || sameItems(waiter.waitFor, holders)) continue;
        this.#forget(waiter);
        this.#detect(waiter);
      }
    }
  }

  #deadlockFound({ entry, deadlockKeyHash, deadlockKey, waitChain }: deadlock.DeadlockResponseInit): void {
    for (const waiter of this.#byTxn.get(entry?.txn ?? 0n) ?? []) {
      const { request, keyHash } = waiter;
      if (keyHash !== entry?.keyHash) continue;
      const { waitForTxn = 0n } = entry;
      if (!waiter.waitFor.includes(waitForTxn)) continue;
      // The detector does not keep the edge that closed the cycle, but it may have other edges of this wait.
      waiter.waitFor = waiter.waitFor.filter((txn) => txn !== waitForTxn);
      this.counts.deadlock++;
      this.#remove(waiter);
      const lock = { lockTs: waitForTxn, lockKey: waiter.userKey };
      request.fail({ deadlock: { ...lock, deadlockKeyHash, deadlockKey, waitChain } });
      return;
    }
  }

  /** Fails the region's waiters whose context is no longer valid. */
  recheck(regionId: number, check: (context: kvrpcpb.Context) => RegionError | undefined): void {
    for (const waiter of [...(this.#byRegion.get(regionId) ?? [])]) {
      if (waiter.left) continue;
      const error = check(waiter.request.context);
      if (error === undefined) continue;
      this.#remove(waiter);
      this.#whenScheduled(() => waiter.request.refuse(error));
    }
  }

  /** For GetLockWaitInfo. */
  entries(): deadlock.WaitForEntryInit[] {
    const nowMs = this.#options.clock.monotonicMs();
    return [...this.#queues].flatMap(([, queue]) => queue.waiters().flatMap((waiter) => entriesOf(waiter, nowMs)));
  }

  /** Fails all waiters with KeyIsLocked and rejects further waits. */
  close(): void {
    this.#closed = true;
    for (const [, queue] of [...this.#queues]) {
      for (const waiter of queue.waiters()) this.#timedOut(waiter);
      this.#endReservation(queue);
    }
    this.#wheel.close();
  }
}

function addTo<K>(index: Map<K, Set<Waiter>>, key: K, waiter: Waiter): void {
  index.set(key, (index.get(key) ?? new Set<Waiter>()).add(waiter));
}

function removeFrom<K>(index: Map<K, Set<Waiter>>, key: K, waiter: Waiter): void {
  const waiters = index.get(key);
  if (waiters?.delete(waiter) === true && waiters.size === 0) index.delete(key);
}

/** Returns one wait-for entry for each transaction that holds the lock. */
function entriesOf(waiter: Waiter, nowMs: number): deadlock.WaitForEntry[] {
  return waiter.waitFor.map((waitForTxn) =>
    Object.assign(new deadlock.WaitForEntry(), {
      txn: waiter.request.startTs,
      waitForTxn,
      keyHash: waiter.keyHash,
      key: waiter.userKey,
      resourceGroupTag: waiter.request.context.resourceGroupTag,
      waitTime: Math.max(0, Math.round(nowMs - waiter.sinceMs)),
    }),
  );
}

function ownedLock(lock: kvrpcpb.LockInfoInit): kvrpcpb.LockInfoInit {
  return {
    ...lock,
    key: copyBytes(lock.key ?? NO_BYTES),
    primaryLock: copyBytes(lock.primaryLock ?? NO_BYTES),
    secondaries: (lock.secondaries ?? []).map(copyBytes),
    sharedLockInfos: (lock.sharedLockInfos ?? []).map(ownedLock),
  };
}

const NO_BYTES = new Uint8Array(0);
