/** Garbage collection for one key: deletes the versions that no read at or after the safe point can see. */
import { copyBytes } from '@tessera/base';
import { isVersionOf, TIMESTAMP_BYTES, timestampOfKey } from '@tessera/codec';
import { CF } from '@tessera/engine';
import type { MvccReader, Version } from '../mvcc/mvcc-reader.ts';
import { txnIterator } from '../mvcc/txn-iterator.ts';
import type { MvccTxn } from './mvcc-txn.ts';

/** The size limit for one write. The rest of the key is collected in another write, on a new snapshot. */
const STEP_BYTES = 32 * 1024; // DRAWN: 200, 1000

export interface GcResult {
  readonly deletedVersions: number;
  /** If false, call again after this write has been applied. */
  readonly isComplete: boolean;
}

/**
 * Keeps the versions above `safePoint`, and the newest version at or below it if that is a PUT. If it is a DELETE, it
 * is deleted last, after all the versions that it hides. All locks below the safe point must have been resolved.
 */
export function gcKey(txn: MvccTxn, reader: MvccReader, key: Uint8Array, safePoint: bigint): GcResult {
  let deletedVersions = 0;
  let settled = false;
  let coveringDelete: Version | undefined;
  for (let version = reader.seekWrite(key, safePoint); version !== undefined;) {
    const { commitTs, write }: Version = version;
    if (txn.sizeBytes >= STEP_BYTES) return { deletedVersions, isComplete: false };
    if (!settled && (write.kind === 'put' || write.kind === 'delete')) {
      settled = true;
      if (write.kind === 'delete') coveringDelete = version;
    } else {
      deleteVersion(txn, key, version);
      deletedVersions++;
    }
    version = commitTs === 0n ? undefined : reader.seekWrite(key, commitTs - 1n);
  }
  if (coveringDelete !== undefined) {
    deleteVersion(txn, key, coveringDelete);
    deletedVersions++;
  }
  return { deletedVersions, isComplete: true };
}

function deleteVersion(txn: MvccTxn, key: Uint8Array, { commitTs, write }: Version): void {
  txn.deleteWrite(key, commitTs);
  if (write.kind === 'put' && write.shortValue === undefined) txn.deleteValue(key, write.startTs);
}

/** The number of versions examined per step. */
const SCAN_VERSIONS = 4096; // DRAWN: 4, 32

export interface GcCandidates {
  /** The data keys that have garbage. */
  readonly keys: readonly Uint8Array[];
  /** The data key to continue from, or undefined at the end. */
  readonly next: Uint8Array | undefined;
}

/** Returns up to `limit` keys in `[lower, upper)` that have versions which {@link gcKey} would delete. */
export function gcCandidates(
  reader: MvccReader,
  lower: Uint8Array,
  upper: Uint8Array,
  safePoint: bigint,
  limit: number,
): GcCandidates {
  using cursor = txnIterator(reader.snapshot, CF.write, { lower, upper });
  const keys: Uint8Array[] = [];
  let key: Uint8Array | undefined;
  /** Versions of `key` at or below the safe point so far. */
  let old = 0;
  let isCandidate = false;
  cursor.seekToFirst();
  for (let versions = 0; cursor.valid; versions++, cursor.next()) {
    const at = cursor.key();
    if (key === undefined || !isVersionOf(at, key)) {
      if (key !== undefined && isCandidate) keys.push(key);
      key = copyBytes(at.subarray(0, at.length - TIMESTAMP_BYTES));
      if (keys.length >= limit || versions >= SCAN_VERSIONS) return { keys, next: key };
      old = 0;
      isCandidate = false;
    }
    reader.stats.totalVersions++;
    if (isCandidate || timestampOfKey(at) > safePoint) continue;
    // A read at the safe point sees a single PUT. Anything else is garbage.
    isCandidate = ++old > 1 || cursor.value()[0] !== PUT_RECORD;
  }
  if (key !== undefined && isCandidate) keys.push(key);
  return { keys, next: undefined };
}

/** First byte of a PUT's record. */
const PUT_RECORD = 0x50;
