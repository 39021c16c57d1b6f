/**
 * The in-memory state that makes async commit and one-phase commit safe: the highest read timestamp (`maxTs`), and the
 * locks of prewrites that are still being replicated.
 *
 * A prewrite chooses a commit timestamp above `maxTs`. A read first raises `maxTs`, then checks these locks, and then
 * takes its snapshot. Either the prewrite therefore sees the read's timestamp, or the read sees the prewrite's lock. A
 * store runs on one event loop, and a prewrite publishes its locks synchronously after choosing the timestamp, so no
 * mutex is needed.
 *
 * The lock table holds only prewrites in flight, which the scheduler's limits bound. Range checks scan all of it,
 * unless many are made in a row.
 */
import { latin1, lowerBound, TransientMap } from '@tessera/base';
import { type LockRecord, TS_MAX } from '@tessera/codec';
import type { Context } from '@tessera/proto/kvrpcpb';
import type { RegionError } from '../common/raft-kv.ts';
import { keyIsLocked, type ReadView, readConflict } from '../mvcc/lock-info.ts';
import type { MvccFailure } from '../mvcc/mvcc-error.ts';
import { ExpectedLocks } from './expected-locks.ts';
import type { MaxTsLimit } from './max-ts-limit.ts';
import { ValueWrites } from './value-writes.ts';

export interface MemoryLock {
  /** The data key, as an owned copy. */
  readonly key: Uint8Array;
  /** Borrows from the request, which lives as long as the command that published the lock. */
  readonly lock: LockRecord;
  readonly useOnePc: boolean;
  /** Whether the transaction already holds a pessimistic lock on the key. */
  readonly overPessimisticLock: boolean;
  /** The key as a string, set when the lock is published. */
  id: string;
}

export class ConcurrencyManager {
  readonly valueWrites = new ValueWrites();
  readonly expectedLocks = new ExpectedLocks();
  #maxTs = 0n;
  readonly #locks = new TransientMap<string, MemoryLock>();
  /** The sorted keys, built by the second {@link oldestInRange} call after a change. */
  #ordered: 'changed' | 'asked' | readonly string[] = 'changed';

  /** The highest timestamp of any read, or of the TSO when this store became a leader. */
  get maxTs(): bigint {
    return this.#maxTs;
  }

  /**
   * Validates the timestamps of incoming requests before {@link updateMaxTs}. The code that sets it also starts and
   * closes it.
   */
  limit: MaxTsLimit | undefined;

  /**
   * Records the timestamp of a request, and returns whether `limit` must validate it before the request runs. Check
   * this before anything else.
   */
  exceedsLimit(ts: bigint, context: Context | undefined, isStrict = false): boolean {
    const { limit } = this;
    limit?.observe(ts, context);
    return limit?.exceedsLimit(ts, isStrict) === true;
  }

  /** Validates the timestamp of a backup. Returns an error if the TSO has not issued `ts` yet. */
  async refusalOf(ts: bigint): Promise<RegionError | undefined> {
    return this.exceedsLimit(ts, undefined, true) ? await this.limit?.validateWithTso(ts, true) : undefined;
  }

  /** Like {@link updateMaxTs}, for a timestamp that this store has received from the TSO. */
  updateMaxTsFromTso(ts: bigint): void {
    this.limit?.noteIssued(ts);
    this.updateMaxTs(ts);
  }

  /** The maximum timestamp means "latest" and is ignored. */
  updateMaxTs(ts: bigint): void {
    if (ts !== TS_MAX && ts > this.#maxTs) this.#maxTs = ts;
  }

  publish(locks: readonly MemoryLock[]): void {
    this.#ordered = 'changed';
    for (let i = 0; i < locks.length; i++) {
      const lock = locks[i] as MemoryLock;
      lock.id = latin1(lock.key);
      this.#locks.set(lock.id, lock);
    }
  }

  /** Call when the prewrite's write has been applied or has failed. */
  withdraw(locks: readonly MemoryLock[]): void {
    this.#ordered = 'changed';
    for (let i = 0; i < locks.length; i++) this.#locks.delete((locks[i] as MemoryLock).id);
  }

  get lockCount(): number {
    return this.#locks.size;
  }

  /** Returns the failure if an in-memory lock blocks a read of `key`. Call it after {@link updateMaxTs}. */
  checkKey(key: Uint8Array, view: ReadView): MvccFailure | undefined {
    if (this.#locks.size === 0) return undefined;
    const found = this.#locks.get(latin1(key));
    return found === undefined ? undefined : readConflict(found.lock, found.useOnePc, key, view);
  }

  /** Like {@link checkKey}, for the data key range `[lower, upper)`. Absent bounds are unbounded. */
  checkRange(lower: Uint8Array | undefined, upper: Uint8Array | undefined, view: ReadView): MvccFailure | undefined {
    return this.#firstInRange(lower, upper, ({ key, lock, useOnePc }) => readConflict(lock, useOnePc, key, view));
  }

  /**
   * Returns KeyIsLocked for any lock in the range that started at or before `maxVersion`, since ScanLock would miss it.
   */
  checkRangeForScanLock(
    lower: Uint8Array | undefined,
    upper: Uint8Array | undefined,
    maxVersion: bigint,
  ): MvccFailure | undefined {
    return this.#firstInRange(lower, upper, ({ key, lock }) =>
      lock.startTs <= maxVersion ? keyIsLocked(lock, key) : undefined,
    );
  }

  /**
   * Returns the oldest start timestamp among the locks in `[lower, upper)`, if any. A store calls this for all its
   * regions in a row.
   */
  oldestInRange(lower: Uint8Array, upper: Uint8Array): bigint | undefined {
    if (this.#locks.size === 0) return undefined;
    const [from, to] = [latin1(lower), latin1(upper)];
    let oldest: bigint | undefined;
    const look = (startTs: bigint): void => {
      if (oldest === undefined || startTs < oldest) oldest = startTs;
    };
    if (this.#ordered === 'changed') {
      this.#ordered = 'asked';
      for (const [key, { lock }] of this.#locks) if (key >= from && key < to) look(lock.startTs);
      return oldest;
    }
    if (this.#ordered === 'asked') this.#ordered = Array.from(this.#locks, ([key]) => key).sort();
    const keys = this.#ordered;
    for (let at = lowerBound(keys, from); at < keys.length && (keys[at] as string) < to; at++) {
      look((this.#locks.get(keys[at] as string) as MemoryLock).lock.startTs);
    }
    return oldest;
  }

  #firstInRange(
    lower: Uint8Array | undefined,
    upper: Uint8Array | undefined,
    check: (lock: MemoryLock) => MvccFailure | undefined,
  ): MvccFailure | undefined {
    if (this.#locks.size === 0) return undefined;
    const from = lower === undefined ? '' : latin1(lower);
    const to = upper === undefined ? undefined : latin1(upper);
    for (const [key, lock] of this.#locks) {
      if (key < from || (to !== undefined && key >= to)) continue;
      const failure = check(lock);
      if (failure !== undefined) return failure;
    }
    return undefined;
  }
}
