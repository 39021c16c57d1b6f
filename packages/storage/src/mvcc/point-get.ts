/** KvGet and KvBatchGet: one key at one timestamp. */
import { TS_MAX, userKeyOfDataKey } from '@tessera/codec';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { type ReadView, readConflict, readsThrough } from './lock-info.ts';
import { fail, type MvccFailure } from './mvcc-error.ts';
import type { MvccReader } from './mvcc-reader.ts';

export interface Found {
  /** Borrowed until the snapshot is disposed. */
  readonly value: Uint8Array;
  /** 0 unless it was requested. */
  readonly commitTs: bigint;
}

/**
 * Returns the value that `view` sees, or undefined. The caller must check the in-memory locks before it takes the
 * snapshot. With `needCommitTs`, the locks of committed transactions block the read like any other lock.
 */
export function pointGet(
  reader: MvccReader,
  key: Uint8Array,
  view: ReadView,
  needCommitTs = false,
): Found | undefined | MvccFailure {
  if (view.isolation !== kvrpcpb.IsolationLevel.RC) {
    const lock = reader.loadLock(key);
    const isShared = lock?.kind === 'shared';
    const conflict = lock === undefined || isShared ? undefined : readConflict(lock, false, key, view);
    if (conflict !== undefined && lock !== undefined && !isShared) {
      if (needCommitTs || !readsThrough(reader, lock, key, view)) return conflict;
      if (lock.kind === 'delete') return undefined;
      return found(reader, key, lock.shortValue ?? reader.loadLongValue(key, lock.startTs), 0n);
    }
  }
  if (view.isolation === kvrpcpb.IsolationLevel.RCCheckTS) {
    const newer = newerThanRead(reader, key, view);
    if (newer !== undefined) return newer;
  }
  if (!needCommitTs) {
    const plain = reader.plainValue(key, view.ts);
    if (plain !== undefined) return found(reader, key, plain, 0n);
  }
  const version = reader.getWrite(key, view.ts, view.ts);
  if (version === undefined) return undefined;
  return found(reader, key, reader.loadValue(key, version.write), needCommitTs ? version.commitTs : 0n);
}

function found(reader: MvccReader, key: Uint8Array, value: Uint8Array, commitTs: bigint): Found {
  reader.stats.processedVersions++;
  // Keys are counted as encoded, without the engine's prefix.
  reader.stats.processedBytes += key.length - 1 + value.length;
  return { value, commitTs };
}

/** RCCheckTS: any record after the read timestamp is a conflict. */
export function newerThanRead(reader: MvccReader, key: Uint8Array, view: ReadView): MvccFailure | undefined {
  const newest = reader.seekWrite(key, TS_MAX);
  if (newest === undefined || newest.commitTs <= view.ts) return undefined;
  return rcCheckTsConflict(key, newest.commitTs, view);
}

export function rcCheckTsConflict(key: Uint8Array, commitTs: bigint, view: ReadView): MvccFailure {
  return fail({
    kind: 'WriteConflict',
    startTs: view.ts,
    conflictStartTs: 0n,
    conflictCommitTs: commitTs,
    key: userKeyOfDataKey(key),
    primary: new Uint8Array(0),
    reason: 'RcCheckTs',
  });
}
