/** The options of transactions and snapshots, and their validation. */

import type * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { CommandPri, IsolationLevel } from '@tessera/proto/kvrpcpb';
import { InvalidArgumentError } from '../common/errors.ts';
import { CONDITION_NAMES, SCAN, SCAN_ADVICE, TTL_NAMES } from '../common/known-options.ts';
import type { WaitObserver } from '../common/latches.ts';
import { advise, CALL_RULES, checkChoice, OptionCheck, type Rule } from '../common/option-check.ts';
import type { ContextExtra, ReplicaChoice } from '../routing/call.ts';
import type { Bytes } from '../routing/key-arguments.ts';
import type { CallOptions } from '../routing/router.ts';

/** Options of reads in a transaction or snapshot. */
export type ReadOptions = CallOptions;

/** Options of scans in a transaction or snapshot. */
export interface TxnScanOptions extends ReadOptions {
  /** Only the keys that start with this prefix. With `start` or `end`, only those that are also in that range. */
  readonly prefix?: Bytes;
  /** The start of the range, inclusive. Default: the first key. */
  readonly start?: Bytes;
  /** The end of the range, exclusive. Default: unbounded. */
  readonly end?: Bytes;
  /** The maximum number of entries to return. Default: no limit. */
  readonly limit?: number;
  /** Scans in descending key order. */
  readonly reverse?: boolean;
  /** Returns only keys, with empty values. */
  readonly keyOnly?: boolean;
  /** The number of entries per request, from 1 to 10,240. `timeoutMs` applies to each page. Default: 256. */
  readonly pageSize?: number;
}

/** The scheduling priority of requests in the stores. */
export type Priority = 'low' | 'normal' | 'high';

/** Options that control how a snapshot is read. */
export interface SnapshotOptions {
  /**
   * The replicas that serve reads. Follower reads are as up to date as leader reads. 'closest' selects the replicas on
   * stores that have the client's `labels`, or the leader if there is none. Default: 'leader'.
   */
  readonly replicaRead?: 'leader' | 'follower' | 'any' | 'closest';
  /**
   * Lets any replica serve the read without contacting the leader, if its resolved timestamp has passed the snapshot's
   * timestamp. Otherwise the leader serves it. The snapshot must be some seconds old for this, up to the stores'
   * `resolved-ts.advance-ts-interval`.
   */
  readonly staleRead?: boolean;
  /** The scheduling priority of the requests. Default: 'normal'. */
  readonly priority?: Priority;
  /** The isolation level: snapshot isolation ('SI'), or read committed ('RC'), which ignores locks. Default: 'SI'. */
  readonly isolation?: 'SI' | 'RC';
  /** Does not add the blocks that are read to the stores' block cache. Use it for full scans. */
  readonly notFillCache?: boolean;
}

/** Options of a transaction. `timeoutMs` and `signal` apply to each of its calls that does not specify its own. */
export interface BeginOptions extends Omit<SnapshotOptions, 'staleRead' | 'isolation'>, CallOptions {
  /**
   * With 'serializable', the commit rejects with {@link ReadConflictError} if a key, range or query result that the
   * transaction read has changed. With 'snapshot', only the keys that it writes or locks are checked, which allows write
   * skew. Default: 'serializable'.
   */
  readonly isolation?: 'snapshot' | 'serializable';
  /** Locks keys when they are written, so that transactions wait instead of conflicting at commit. Default: false. */
  readonly pessimistic?: boolean;
  /** Uses async commit, which takes one round trip instead of two, where the stores allow it. Default: true. */
  readonly asyncCommit?: boolean;
  /**
   * Uses one-phase commit, which writes no locks, if the transaction fits in one request to one region. Default: true.
   */
  readonly onePc?: boolean;
  /**
   * Saves one PD request in async and one-phase commits. The commit is then ordered only relative to transactions that
   * read or wrote the same keys, not after every earlier commit in the cluster. Default: false.
   */
  readonly causalConsistency?: boolean;
  /** How long to wait for another transaction's lock. 0 fails immediately. Default: until the call's deadline. */
  readonly lockWaitMs?: number;
  /** @internal How long pessimistic locks outlive their process. Default: 20 seconds. */
  readonly lockTtlMs?: number;
  /** The maximum total size of the keys and values written. Default: 100 MiB. */
  readonly maxTxnBytes?: number;
}

/** Options of `client.transaction`. */
export interface RunOptions extends BeginOptions {
  /** The maximum number of attempts, after which the last error is thrown. Default: 10. */
  readonly maxAttempts?: number;
  /** @internal A key that the transaction will involve. If it is contended, even the first attempt waits. */
  readonly expectedKey?: Uint8Array | undefined;
  /** @internal Whether the transaction can avoid its rivals, and may thus run concurrently with them (`work-spreader.ts`). */
  readonly canSpread?: boolean;
  /** @internal The ordered call that the transaction belongs to. It is notified when the transaction has to wait. */
  readonly call?: WaitObserver | undefined;
}

/** Options of calls that may wait for a lock. */
export interface LockOptions extends CallOptions {
  /** Overrides the transaction's `lockWaitMs` for this call. */
  readonly lockWaitMs?: number;
}

/** Options of `Transaction.lockKeys`. */
export interface LockKeysOptions extends LockOptions {
  /**
   * Takes shared locks. Other transactions may also lock these keys in share mode, but no transaction may write them,
   * including this one. A pessimistic transaction must have written or locked another key first. An optimistic
   * transaction treats a shared lock as an ordinary one. Default: false.
   */
  readonly shared?: boolean;
}

const PRIORITIES: Readonly<Record<Priority, kvrpcpb.CommandPri>> = {
  low: CommandPri.Low,
  normal: CommandPri.Normal,
  high: CommandPri.High,
};

/** Returns the additional request context, or undefined if requests can share the context of their region. */
export function extraOf({ priority = 'normal', isolation = 'SI', notFillCache = false }: SnapshotOptions) {
  if (PRIORITIES[priority] === undefined)
    throw new InvalidArgumentError(`priority must be one of low, normal, high, not "${priority}"`);
  if (isolation !== 'SI') checkChoice('isolation', isolation, ['SI', 'RC']);
  if (priority === 'normal' && isolation === 'SI' && !notFillCache) return undefined;
  const isolationLevel = isolation === 'RC' ? IsolationLevel.RC : IsolationLevel.SI;
  return { priority: PRIORITIES[priority], isolationLevel, notFillCache } satisfies ContextExtra;
}

/** Like {@link extraOf} for a transaction, which also accepts the isolation levels of a snapshot. */
export function transactionExtraOf(options: BeginOptions): ContextExtra | undefined {
  const isolation: string | undefined = options.isolation;
  if (isolation === undefined || isolation === 'SI' || isolation === 'RC')
    return extraOf(options as Omit<BeginOptions, 'isolation'>);
  checkChoice('isolation', isolation, ['snapshot', 'serializable']);
  return extraOf({ ...options, isolation: 'SI' });
}

export function readingOf({
  replicaRead,
  staleRead = false,
}: Omit<SnapshotOptions, 'isolation'>): ReplicaChoice | undefined {
  if (replicaRead !== undefined) checkChoice('replicaRead', replicaRead, ['leader', 'follower', 'any', 'closest']);
  if (staleRead) return { replica: replicaRead ?? 'any', stale: true };
  return replicaRead === undefined || replicaRead === 'leader' ? undefined : { replica: replicaRead, stale: false };
}

const LOCK = { ...CALL_RULES, lockWaitMs: true } as const;
const READ = { replicaRead: true, staleRead: true, priority: true, isolation: true, notFillCache: true } as const;
const USE_ISOLATION: Rule = (value) => (value ? "written as isolation: 'serializable'" : undefined);
export const CALL_OPTIONS = new OptionCheck<CallOptions>(CALL_RULES);
export const TXN_SCAN_OPTIONS = new OptionCheck<TxnScanOptions>({ ...CALL_RULES, ...SCAN }, SCAN_ADVICE);
export const LOCK_OPTIONS = new OptionCheck<LockOptions>(LOCK);
export const LOCK_KEYS_OPTIONS = new OptionCheck<LockKeysOptions>({ ...LOCK, shared: true });
export const TXN_PUT_OPTIONS = new OptionCheck<LockOptions>(LOCK, {
  ...advise(TTL_NAMES, 'keys of transactions cannot expire; only client.raw.put has ttlSeconds'),
  ...advise(CONDITION_NAMES, 'use insert, or read the key in the same transaction'),
});
export const SNAPSHOT_OPTIONS = new OptionCheck<SnapshotOptions & CallOptions>({ ...CALL_RULES, ...READ });
export const BEGIN_OPTIONS = new OptionCheck<
  RunOptions & Omit<SnapshotOptions, 'isolation'> & { serializable?: never }
>({
  ...LOCK,
  ...READ,
  pessimistic: true,
  asyncCommit: true,
  onePc: true,
  causalConsistency: true,
  maxTxnBytes: true,
  lockTtlMs: true,
  maxAttempts: true,
  expectedKey: true,
  canSpread: true,
  call: true,
  serializable: USE_ISOLATION,
});
