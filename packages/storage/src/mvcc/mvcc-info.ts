/** MvccGetByKey and MvccGetByStartTs: the lock, versions and values of one key, for debugging. */
import { copyBytes } from '@tessera/base';
import {
  decodeWriteRecord,
  isVersionOf,
  type LockRecord,
  TIMESTAMP_BYTES,
  TS_MAX,
  timestampOfKey,
  versionedKey,
  type WriteKind,
  type WriteRecord,
} from '@tessera/codec';
import { CF, type ColumnFamily } from '@tessera/engine';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import type { ResponseSize } from '../common/response-limit.ts';
import { opOfLock } from './lock-info.ts';
import type { MvccReader } from './mvcc-reader.ts';
import { txnIterator } from './txn-iterator.ts';

const OPS: Readonly<Record<WriteKind, kvrpcpb.Op>> = {
  put: kvrpcpb.Op.Put,
  delete: kvrpcpb.Op.Del,
  lock: kvrpcpb.Op.Lock,
  rollback: kvrpcpb.Op.Rollback,
};

/** Versions and values are ordered newest first. They are incomplete if `size` has an error afterwards. */
export function mvccInfo(reader: MvccReader, key: Uint8Array, size: ResponseSize): kvrpcpb.MvccInfoInit {
  const found = reader.loadLock(key);
  // The message has only one lock field, so a shared lock is represented by its oldest holder.
  const lock = found?.kind === 'shared' ? found.locks()[0] : found;
  const writes: kvrpcpb.MvccWriteInit[] = [];
  for (const [commitTs, bytes] of versions(reader, CF.write, key, size)) {
    writes.push(mvccWrite(commitTs, decodeWriteRecord(bytes)));
  }
  const values: kvrpcpb.MvccValueInit[] = [];
  for (const [startTs, value] of versions(reader, CF.default, key, size)) values.push({ startTs, value });
  return { lock: lock === undefined ? undefined : mvccLock(lock), writes, values };
}

function* versions(
  reader: MvccReader,
  cf: ColumnFamily,
  key: Uint8Array,
  size: ResponseSize,
): Generator<[bigint, Uint8Array]> {
  using cursor = reader.snapshot.iterator(cf);
  for (cursor.seek(versionedKey(key, TS_MAX)); cursor.valid && isVersionOf(cursor.key(), key); cursor.next()) {
    if (size.add(cursor.value().length) !== undefined) return;
    yield [timestampOfKey(cursor.key()), copyBytes(cursor.value())];
  }
}

/** The number of versions per step: about fifty microseconds of work. */
const STEP_VERSIONS = 256; // DRAWN: 2

/**
 * Finds the first key in `[lower, upper)` that the transaction wrote. It may have to read every version in the range.
 */
export class KeyByStartTs {
  /** The result, set when the search finds a key. */
  key: Uint8Array | undefined;
  readonly #startTs: bigint;
  readonly #upper: Uint8Array | undefined;
  #lower: Uint8Array | undefined;

  constructor(startTs: bigint, lower: Uint8Array | undefined, upper: Uint8Array | undefined) {
    this.#startTs = startTs;
    this.#lower = lower;
    this.#upper = upper;
  }

  /** Returns true when the search is complete. */
  step(reader: MvccReader, versions = STEP_VERSIONS): boolean {
    using cursor = txnIterator(reader.snapshot, CF.write, { lower: this.#lower, upper: this.#upper });
    cursor.seekToFirst();
    for (let i = 0; cursor.valid; i++, cursor.next()) {
      if (i === versions) {
        this.#lower = copyBytes(cursor.key());
        return false;
      }
      reader.stats.totalVersions++;
      if (decodeWriteRecord(cursor.value()).startTs !== this.#startTs) continue;
      const found = cursor.key();
      this.key = copyBytes(found.subarray(0, found.length - TIMESTAMP_BYTES));
      return true;
    }
    return true;
  }
}

function mvccLock(lock: LockRecord): kvrpcpb.MvccLockInit {
  return {
    type: opOfLock(lock.kind),
    startTs: lock.startTs,
    primary: lock.primary,
    shortValue: lock.shortValue,
    ttl: lock.ttlMs,
    forUpdateTs: lock.forUpdateTs,
    txnSize: lock.txnSize,
    useAsyncCommit: lock.useAsyncCommit,
    secondaries: lock.secondaries,
    rollbackTs: lock.rollbackTs,
    lastChangeTs: lock.lastChange?.ts,
    versionsToLastChange: lock.lastChange?.versions,
  };
}

function mvccWrite(commitTs: bigint, write: WriteRecord): kvrpcpb.MvccWriteInit {
  return {
    type: OPS[write.kind],
    startTs: write.startTs,
    commitTs,
    shortValue: write.shortValue,
    hasOverlappedRollback: write.hasOverlappedRollback,
    hasGcFence: write.gcFence !== undefined,
    gcFence: write.gcFence,
    lastChangeTs: write.lastChange?.ts,
    versionsToLastChange: write.lastChange?.versions,
  };
}
