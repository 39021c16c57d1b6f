/**
 * The writes of a flashback in one region. Every key that changed after `version` gets a new version with the value
 * that it had at `version`. Nothing is deleted, so reads at earlier timestamps are unaffected and the flashback itself
 * can be undone.
 *
 * The first changed key is locked first and committed last (TiKV's `actions/flashback_to_version.rs`). Its lock keeps
 * the region's resolved timestamp below the commit, and its commit record marks the region as done.
 */
import { copyBytes, equalBytes } from '@tessera/base';
import {
  decodeWriteRecord,
  isVersionOf,
  LOCK_DEFAULTS,
  type LockRecord,
  TIMESTAMP_BYTES,
  TS_MAX,
  timestampOfKey,
  userKeyOfDataKey,
  versionedKey,
  type WriteRecord,
} from '@tessera/codec';
import { CF } from '@tessera/engine';
import type { MvccReader } from '../mvcc/mvcc-reader.ts';
import { txnIterator } from '../mvcc/txn-iterator.ts';
import { commitRecordOf, type MvccTxn } from './mvcc-txn.ts';

/** The size limit for one proposal, which keeps Raft entries small. */
const STEP_BYTES = 32 * 1024; // DRAWN: 200

export interface Flashback {
  readonly version: bigint;
  readonly startTs: bigint;
  readonly commitTs: bigint;
}

/** The number of keys examined per event-loop iteration: a few milliseconds of work. */
const LOCKS_PER_ITERATION = 2048; // DRAWN: 2

export interface ChangedKeys {
  readonly keys: readonly Uint8Array[];
  /** The data key to continue from, which is after all of `keys`, or undefined at the end. */
  readonly next: Uint8Array | undefined;
}

/**
 * Returns up to `limit` data keys in `[from, upper)` whose newest PUT or DELETE is above `version` and not at `doneTs`.
 * There may be none before `next`.
 */
export function keysChangedSince(
  reader: MvccReader,
  from: Uint8Array,
  upper: Uint8Array,
  version: bigint,
  limit: number,
  doneTs = 0n,
): ChangedKeys {
  using records = txnIterator(reader.snapshot, CF.write, { lower: from, upper });
  const keys: Uint8Array[] = [];
  records.seekToFirst();
  for (let looks = 0; records.valid; looks++) {
    const at = records.key();
    // The first key is always finished, however many rollback records it has. Otherwise there would be no progress.
    if (keys.length >= limit || (looks >= LOCKS_PER_ITERATION && !isVersionOf(at, from))) {
      return { keys, next: copyBytes(at.subarray(0, at.length - TIMESTAMP_BYTES)) };
    }
    reader.stats.totalVersions++;
    const { kind } = decodeWriteRecord(records.value());
    if (kind === 'lock' || kind === 'rollback') {
      records.next();
      continue;
    }
    const commitTs = timestampOfKey(at);
    const key = copyBytes(at.subarray(0, at.length - TIMESTAMP_BYTES));
    if (commitTs > version && commitTs !== doneTs) keys.push(key);
    // Most keys have one version.
    records.next();
    if (records.valid && isVersionOf(records.key(), key)) {
      records.seek(versionedKey(key, 0n));
      if (records.valid && isVersionOf(records.key(), key)) records.next();
    }
  }
  return { keys, next: undefined };
}

/** Locks `key`, the first changed key. Does nothing if an earlier attempt has locked it. */
export function lockForFlashback(reader: MvccReader, txn: MvccTxn, key: Uint8Array, version: bigint): void {
  if (reader.loadLock(key) !== undefined) return;
  const old = reader.getWrite(key, version, undefined)?.write;
  if (old !== undefined && old.shortValue === undefined) txn.putValue(key, reader.loadValue(key, old));
  const lock: LockRecord = {
    ...LOCK_DEFAULTS,
    kind: old === undefined ? 'delete' : 'put',
    primary: userKeyOfDataKey(key),
    startTs: txn.startTs,
    shortValue: old?.shortValue,
    txnSize: 1,
  };
  txn.putLock(key, lock, true);
}

/**
 * Returns 'done' if an earlier attempt committed the key, and 'unprepared' if it has no lock or record of this
 * flashback.
 */
export function flashbackState(
  reader: MvccReader,
  key: Uint8Array,
  { startTs, commitTs }: Flashback,
): 'locked' | 'done' | 'unprepared' {
  const lock = reader.loadLock(key);
  if (lock !== undefined) return lock.kind !== 'shared' && lock.startTs === startTs ? 'locked' : 'unprepared';
  const last = reader.seekWrite(key, commitTs);
  return last?.commitTs === commitTs && last.write.startTs === startTs ? 'done' : 'unprepared';
}

/** Rewrites `keys` with their old values. If the write batch fills up, returns the key to continue from. */
export function writeOldVersions(
  reader: MvccReader,
  txn: MvccTxn,
  keys: readonly Uint8Array[],
  { version, startTs, commitTs }: Flashback,
): Uint8Array | undefined {
  for (const key of keys) {
    if (txn.sizeBytes >= STEP_BYTES) return key;
    const old = reader.getWrite(key, version, undefined)?.write;
    const now = reader.getWrite(key, TS_MAX, undefined)?.write;
    // Skip keys that already have the old value, as most do in a retried flashback.
    if (old === undefined ? now === undefined : isSameValue(old, now)) continue;
    if (old !== undefined && old.shortValue === undefined) txn.putValue(key, reader.loadValue(key, old));
    txn.putWrite(key, commitTs, {
      kind: old === undefined ? 'delete' : 'put',
      startTs,
      shortValue: old?.shortValue,
      hasOverlappedRollback: false,
      gcFence: undefined,
      lastChange: undefined,
      txnSource: old?.txnSource ?? 0,
    });
  }
  return undefined;
}

/** May return false for equal long values, because comparing them costs as much as rewriting them. */
function isSameValue(old: WriteRecord, now: WriteRecord | undefined): boolean {
  if (now === undefined) return false;
  if (old.startTs === now.startTs) return true;
  return old.shortValue !== undefined && now.shortValue !== undefined && equalBytes(old.shortValue, now.shortValue);
}

export function commitFlashback(reader: MvccReader, txn: MvccTxn, key: Uint8Array, commitTs: bigint): void {
  const lock = reader.loadLock(key);
  if (lock === undefined || lock.kind === 'shared' || lock.startTs !== txn.startTs) return;
  txn.putWrite(key, commitTs, commitRecordOf(lock, false));
  txn.unlock(key, false, commitTs);
}
