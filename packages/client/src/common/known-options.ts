/** The options of each kind of call, and the names from other databases that must not be silently ignored. */

import type { PutOptions, RangeOptions, RawOptions, ScanOptions, WriteOptions } from '../routing/key-arguments.ts';
import type { CallOptions } from '../routing/router.ts';
import type { GcOptions, ResolveLocksOptions } from '../txn/gc.ts';
import type {
  BeginOptions,
  LockKeysOptions,
  LockOptions,
  SnapshotOptions,
  TxnScanOptions,
} from '../txn/txn-options.ts';
import type { WatchOptions } from '../watch/watch.ts';
import { advise, CALL_RULES, OptionCheck, type Rule } from './option-check.ts';

const CALL = CALL_RULES;
const RAW = { ...CALL, cf: true } as const;
const LOCK = { ...CALL, lockWaitMs: true } as const;
const RANGE = { prefix: true, start: true, end: true } as const;
const SCAN = { ...RANGE, limit: true, reverse: true, keyOnly: true, pageSize: true } as const;
const READ = { replicaRead: true, staleRead: true, priority: true, isolation: true, notFillCache: true } as const;

const TTL_NAMES =
  'ttl ttlSeconds ttlSecs ttlMs ex px expire expires expiry expireIn expiresIn expireAt expiresAt expirationTtl';
const CONDITION_NAMES = 'nx xx ifNotExists ifAbsent ifExists';
const BOUNDS = advise(
  'startKey endKey gt gte lt lte to key keyPrefix startsWith range',
  'use prefix, or start and end',
);
const SCAN_ADVICE = {
  ...BOUNDS,
  ...advise('from after before cursor offset skip', 'use start (inclusive) and end (exclusive)'),
  ...advise('desc descending direction order', 'use reverse: true'),
  ...advise('where filter match', 'a scan returns every key of its range'),
};

const USE_ISOLATION: Rule = (value) => (value ? "written as isolation: 'serializable'" : undefined);

export const CALL_OPTIONS = new OptionCheck<CallOptions>(CALL);
export const RAW_OPTIONS = new OptionCheck<RawOptions>(RAW);
export const RAW_WRITE_OPTIONS = new OptionCheck<WriteOptions>({ ...RAW, atomic: true });
export const RAW_PUT_OPTIONS = new OptionCheck<PutOptions>(
  { ...RAW, atomic: true, ttlSeconds: true },
  { ...advise(TTL_NAMES, 'use ttlSeconds'), ...advise(CONDITION_NAMES, 'use compareAndSwap') },
);
export const RAW_ATOMIC_OPTIONS = new OptionCheck<RawOptions>(RAW, advise(TTL_NAMES, 'pass ttlSeconds to each put'));
export const RAW_RANGE_OPTIONS = new OptionCheck<RangeOptions>({ ...RAW, ...RANGE }, BOUNDS);
export const RAW_SCAN_OPTIONS = new OptionCheck<ScanOptions>({ ...RAW, ...SCAN }, SCAN_ADVICE);

export const TXN_SCAN_OPTIONS = new OptionCheck<TxnScanOptions>({ ...CALL, ...SCAN }, SCAN_ADVICE);
export const LOCK_OPTIONS = new OptionCheck<LockOptions>(LOCK);
export const LOCK_KEYS_OPTIONS = new OptionCheck<LockKeysOptions>({ ...LOCK, shared: true });
export const TXN_PUT_OPTIONS = new OptionCheck<LockOptions>(LOCK, {
  ...advise(TTL_NAMES, 'keys of transactions cannot expire; only client.raw.put has ttlSeconds'),
  ...advise(CONDITION_NAMES, 'use insert, or read the key in the same transaction'),
});
export const SNAPSHOT_OPTIONS = new OptionCheck<SnapshotOptions & CallOptions>({ ...CALL, ...READ });
export const BEGIN_OPTIONS = new OptionCheck<
  BeginOptions & Omit<SnapshotOptions, 'isolation'> & { maxAttempts?: number; serializable?: never }
>({
  ...LOCK,
  ...READ,
  pessimistic: true,
  asyncCommit: true,
  onePc: true,
  causalConsistency: true,
  maxTxnBytes: true,
  maxAttempts: true,
  serializable: USE_ISOLATION,
});
export const GC_OPTIONS = new OptionCheck<GcOptions>(
  { ...CALL, safePoint: true, keepMs: true, keyspaceId: true },
  advise(
    'keep keepMs keepSeconds keepVersionsMs lifeTime lifeTimeMs safePoint olderThan before',
    'use keepMs or safePoint',
  ),
);
export const RESOLVE_LOCKS_OPTIONS = new OptionCheck<ResolveLocksOptions>({ ...CALL, allKeyspaces: true });
export const WATCH_OPTIONS = new OptionCheck<WatchOptions>(
  { ...RANGE, from: true, order: true, previous: true, maxBufferBytes: true, signal: CALL.signal },
  { ...BOUNDS, ...advise('since startTs token revision', 'use from') },
);
