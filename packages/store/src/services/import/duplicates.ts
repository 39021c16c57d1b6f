/**
 * ImportSST/DuplicateDetect finds keys that an import wrote twice, or that existed before it. For such a key it returns
 * all versions above `minCommitTs` and the newest version below. This corresponds to TiKV's
 * `src/import/duplicate_detect.rs`.
 */
import { compareBytes, concatBytes, EMPTY_BYTES } from '@tessera/base';
import {
  DATA_END_KEY,
  dataKey,
  decodeWriteRecord,
  encodeBytes,
  isVisibleThroughFence,
  TIMESTAMP_BYTES,
  timestampOfKey,
  userKeyOfDataKey,
  versionedKey,
  type WriteRecord,
} from '@tessera/codec';
import { CF, type EngineIterator, type EngineSnapshot } from '@tessera/engine';
import type { DuplicateDetectRequest, KvPairInit } from '@tessera/proto/import_sstpb';
import { mvcc } from '@tessera/storage';
import { ImportError } from './import-error.ts';

const PAGE_PAIRS = 256;
/** A page also ends at this size, because its snapshot pins the values that it has loaded. */
const PAGE_BYTES = 1024 * 1024;
/** A suffix that sorts after every version of a key. */
const AFTER_VERSIONS = new Uint8Array(9).fill(0xff);

export interface DuplicatePage {
  readonly pairs: readonly KvPairInit[];
  /** The key at which the next page starts, or undefined after the last page. */
  readonly next: Uint8Array | undefined;
}

/** Returns the data key at which the scan starts. */
export function duplicatesFrom({ startKey }: DuplicateDetectRequest): Uint8Array {
  return startKey.length === 0 ? dataKey(EMPTY_BYTES) : dataKey(encodeBytes(startKey));
}

/** Reads one page. It may throw BlockMiss, and can then be called again. */
export function findDuplicates(
  snapshot: EngineSnapshot,
  { endKey, keyOnly, minCommitTs }: DuplicateDetectRequest,
  from: Uint8Array,
): DuplicatePage {
  const upper = endKey.length === 0 ? DATA_END_KEY : dataKey(encodeBytes(endKey));
  using records = mvcc.txnIterator(snapshot, CF.write, { lower: from, upper });
  const pairs: KvPairInit[] = [];
  let bytes = 0;
  records.seekToFirst();
  for (let passed = 0; records.valid; passed++) {
    const key = new Uint8Array(records.key().subarray(0, -TIMESTAMP_BYTES));
    if (pairs.length >= PAGE_PAIRS || passed >= PAGE_PAIRS * 16 || bytes >= PAGE_BYTES) return { pairs, next: key };
    const versions = versionsOf(records, key, minCommitTs);
    if (versions.length < 2) continue;
    // In key-only mode TiKV omits the newest version, and clients rely on that.
    for (const { commitTs, write } of keyOnly ? versions.slice(1) : versions) {
      const value = keyOnly ? EMPTY_BYTES : storedValue(snapshot, key, write);
      pairs.push({ key: userKeyOfDataKey(key), value, commitTs });
      bytes += value.length;
    }
  }
  return { pairs, next: undefined };
}

/** Returns the relevant puts of the key, newest first, and leaves the iterator at the next key. */
function versionsOf(records: EngineIterator, key: Uint8Array, minCommitTs: bigint): mvcc.Version[] {
  const found: mvcc.Version[] = [];
  for (let isFirst = true; records.valid && isVersion(records.key(), key); isFirst = false) {
    const commitTs = timestampOfKey(records.key());
    const write = decodeWriteRecord(records.value().slice());
    const isOld = commitTs <= minCommitTs;
    if (isFirst && isOld) break;
    if (isFirst && write.kind !== 'put') {
      throw new ImportError(
        `found a ${write.kind} key with commits ts ${commitTs} larger than min_commit_ts of importer ${minCommitTs}`,
      );
    }
    if (write.kind === 'delete' || (isOld && !isVisibleThroughFence(write, minCommitTs))) break;
    if (write.kind === 'put') found.push({ commitTs, write });
    if (isOld && write.kind === 'put') break;
    records.next();
  }
  if (records.valid && isVersion(records.key(), key)) records.seek(concatBytes(key, AFTER_VERSIONS));
  return found;
}

function isVersion(record: Uint8Array, key: Uint8Array): boolean {
  return record.length === key.length + TIMESTAMP_BYTES && compareBytes(record.subarray(0, key.length), key) === 0;
}

function storedValue(snapshot: EngineSnapshot, key: Uint8Array, { shortValue, startTs }: WriteRecord): Uint8Array {
  const value = shortValue ?? snapshot.get(CF.default, versionedKey(key, startTs));
  if (value === undefined) throw new ImportError('RocksDB Not found defaultcf value');
  return new Uint8Array(value);
}
