/**
 * What a flashback writes in one region: every key that was changed after `version` gets one more version, which equals the one at `version`.
 * Nothing is taken away, so reads of older moments stay as they were, and the flashback can itself be taken back.
 *
 * The first changed key is locked before and committed last (TiKV's `actions/flashback_to_version.rs`): its lock keeps the region's resolved timestamp
 * below the commit, and its record says that the region is done.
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

/** A proposal is cut here, so that raft entries stay small. */
const STEP_BYTES = 32 * 1024;

export interface Flashback {
  readonly version: bigint;
  readonly startTs: bigint;
  readonly commitTs: bigint;
}

/** Keys that are looked at in one turn: a few milliseconds. */
const LOOKS_OF_TURN = 2048;

export interface ChangedKeys {
  readonly keys: readonly Uint8Array[];
  /** Data key to go on from, after all of `keys`; undefined at the end. */
  readonly next: Uint8Array | undefined;
}

/** Up to `limit` data keys in `[from, upper)` whose newest PUT or DELETE is above `version` and not at `doneTs`; perhaps none before `next`. */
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
    // A key that has more rollbacks than that is passed in one go, or there would be no progress.
    if (keys.length >= limit || (looks >= LOOKS_OF_TURN && !isVersionOf(at, from))) {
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

/** Locks `key`, the first that was changed. Nothing to do when an earlier try has. */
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

/** 'done': an earlier try has committed it. 'unprepared': somebody else's lock or record is there. */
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

/** Writes `keys` as they were. Returns the key to go on from when the write is full. */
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
    // A flashback that was begun again has written most of them already.
    if (old === undefined ? now === undefined : isSameValue(old, now)) continue;
    if (old !== undefined && old.shortValue === undefined) txn.putValue(key, reader.loadValue(key, old));
    txn.putWrite(key, commitTs, {
      kind: old === undefined ? 'delete' : 'put',
      startTs,
      shortValue: old?.shortValue,
      ...{ hasOverlappedRollback: false, gcFence: undefined, lastChange: undefined, txnSource: old?.txnSource ?? 0 },
    });
  }
  return undefined;
}

/** Certain only for short values: to compare others costs as much as to write them. */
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
