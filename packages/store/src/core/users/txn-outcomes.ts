/**
 * Determines the outcome of a transaction from its primary key, as a well-behaved client would, but without trusting
 * any client: the primary comes from a stored lock and the time comes from PD.
 *
 * Like a client, this rolls back a transaction whose TTL has expired. It never changes a live transaction.
 */
import { compareBytes, equalBytes, isBeforeEnd } from '@tessera/base';
import { encodeBytes, physicalMsOf } from '@tessera/codec';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { holdersOf, type StoreCalls, unverifiable } from './store-calls.ts';

type Lock = kvrpcpb.LockInfo;

/** The commit timestamp, 0 for a transaction that was rolled back, or `alive`. */
export type Outcome = bigint | 'alive';

/** What a transaction has left on one key: its lock, a commit or rollback record, or nothing. */
export type Trace = Lock | 'record' | 'nothing';

export function isPessimistic(lock: Lock): boolean {
  return lock.lockType === kvrpcpb.Op.PessimisticLock || lock.lockType === kvrpcpb.Op.SharedPessimisticLock;
}

export class TxnOutcomes {
  readonly #stores: StoreCalls;
  readonly #context: kvrpcpb.ContextInit;
  readonly #now: bigint;

  /** An instance serves one request. `context` is that request's, and `now` is a fresh timestamp from PD. */
  constructor(stores: StoreCalls, context: kvrpcpb.ContextInit, now: bigint) {
    this.#stores = stores;
    this.#context = context;
    this.#now = now;
  }

  /** Official clients consider a lock expired in the millisecond in which its TTL ends. */
  isExpired(lock: Lock): boolean {
    return physicalMsOf(lock.lockVersion) + lock.lockTtl <= physicalMsOf(this.#now);
  }

  /**
   * Inspects a key in the region of `context`. Without timestamps, KvCheckTxnStatus neither expires nor pushes a lock.
   */
  async traceOn(key: Uint8Array, startTs: bigint, context = this.#context): Promise<Trace> {
    const { error, lockInfo } = await this.#stores.send(Tikv.KvCheckTxnStatus, {
      context,
      primaryKey: key,
      lockTs: startTs,
      verifyIsPrimary: true,
      resolvingPessimisticLock: true,
    });
    if (error?.txnNotFound !== undefined) return 'nothing';
    const lock = lockInfo ?? error?.primaryMismatch?.lockInfo;
    if (lock !== undefined) return holdersOf(lock).find(({ lockVersion }) => lockVersion === startTs) ?? 'nothing';
    if (error !== undefined) throw unverifiable(`cannot inspect a key of transaction ${startTs}: ${error.abort}`);
    return 'record';
  }

  /** What the transaction of `lock` has left on its primary key. */
  primaryOf({ primaryLock, lockVersion }: Lock): Promise<Trace> {
    return this.#stores.atLeader(encodeBytes(primaryLock), this.#context, (context) =>
      this.traceOn(primaryLock, lockVersion, context),
    );
  }

  /** For a pessimistic lock, 0 only means that the lock may be released: its transaction may have another primary. */
  async of(lock: Lock, forceSyncCommit = false): Promise<Outcome> {
    const { primaryLock: primaryKey, lockVersion: lockTs } = lock;
    const isExpired = this.isExpired(lock);
    const { error, commitVersion, lockInfo } = await this.#stores.atLeader(
      encodeBytes(primaryKey),
      this.#context,
      (context) =>
        this.#stores.send(Tikv.KvCheckTxnStatus, {
          context,
          primaryKey,
          lockTs,
          currentTs: this.#now,
          // The primary's prewrite may still be in flight until the lock expires.
          rollbackIfNotExist: isExpired,
          forceSyncCommit,
          resolvingPessimisticLock: isPessimistic(lock),
          verifyIsPrimary: true,
        }),
    );
    if (error?.txnNotFound !== undefined) return 'alive';
    if (error?.primaryMismatch !== undefined) return isPessimistic(lock) && isExpired ? 0n : 'alive';
    if (error !== undefined) throw unverifiable(`cannot check the status of transaction ${lockTs}: ${error.abort}`);
    if (lockInfo === undefined) return commitVersion;
    if (!lockInfo.useAsyncCommit || forceSyncCommit || !this.isExpired(lockInfo)) return 'alive';
    const outcome = await this.ofAsyncCommit(lockInfo);
    return outcome === 'fell back' ? await this.of(lock, true) : outcome;
  }

  /**
   * Decides an async commit whose primary lock has expired. It is committed if all its keys were prewritten. If one of
   * them was prewritten without async commit, the transaction fell back to two-phase commit and its primary decides.
   */
  async ofAsyncCommit(primary: Lock): Promise<bigint | 'fell back'> {
    const startVersion = primary.lockVersion;
    let commitTs = primary.minCommitTs;
    let rest = primary.secondaries.filter((key) => !equalBytes(key, primary.key)).sort(compareBytes);
    for (let first = rest[0]; first !== undefined; first = rest[0]) {
      const { count, response } = await this.#stores.atLeader(
        encodeBytes(first),
        this.#context,
        async (context, { endKey }) => {
          const keys = rest.filter((key) => isBeforeEnd(encodeBytes(key), endKey));
          const request = { context, keys, startVersion };
          return { count: keys.length, response: await this.#stores.send(Tikv.KvCheckSecondaryLocks, request) };
        },
      );
      const { error, locks } = response;
      if (error !== undefined)
        throw unverifiable(`cannot check the locks of transaction ${startVersion}: ${error.abort}`);
      if (locks.length < count) return response.commitTs;
      if (locks.some((lock) => !lock.useAsyncCommit)) return 'fell back';
      for (const { minCommitTs } of locks) if (minCommitTs > commitTs) commitTs = minCommitTs;
      rest = rest.slice(count);
    }
    return commitTs;
  }
}
