/**
 * Reads all changes of a range since a timestamp from one snapshot, in pages. The locks come first, as PREWRITE rows.
 * The versions follow as COMMITTED rows, newest first for each key.
 *
 * A page is restarted when it has to read from disk, so the position advances only when a page is complete.
 */

import { compareBytes, copyBytes, latin1, must } from '@tessera/base';
import {
  dataEndKey,
  dataKey,
  decodeLock,
  decodeWriteRecord,
  isTxnKey,
  isVisibleThroughFence,
  TIMESTAMP_BYTES,
  timestampOfKey,
  userKeyOfDataKey,
  writeU64Desc,
} from '@tessera/codec';
import type { DataRange } from '@tessera/engine';
import { CF, runRead } from '@tessera/engine';
import { mvcc, type RegionSnapshot } from '@tessera/storage';
import { ChangeRow, COMMITTED, DELETE, PREWRITE, PUT } from './change-row.ts';
import { rawVersion } from './raw-changes.ts';
import { lockedSince } from './txn-changes.ts';

/** A page ends at this size or after this many versions, which takes about a millisecond. */
const PAGE_BYTES = 128 * 1024; // DRAWN: 512
const PAGE_VERSIONS = 4096; // DRAWN: 4

interface Page {
  readonly rows: readonly ChangeRow[];
  /** The key at which the next page starts, or undefined after the last page. */
  readonly next: Uint8Array | undefined;
}

export interface LockPage {
  /** The data key and the start timestamp of each lock. */
  readonly locks: readonly (readonly [string, bigint])[];
  readonly isLast: boolean;
}

/** Yields the locks of the region that will write data. */
export async function* scanLocks({ engine, data, region }: RegionSnapshot): AsyncGenerator<LockPage, void> {
  const upper = dataEndKey(region.endKey);
  for (let from: Uint8Array | undefined = dataKey(region.startKey); from !== undefined;) {
    const lower: Uint8Array = from;
    const found: [string, bigint][] = [];
    from = await runRead(engine, data, () => {
      found.length = 0;
      using cursor = data.iterator(CF.lock, { lower, upper });
      let bytes = 0;
      let seen = 0;
      for (cursor.seekToFirst(); cursor.valid; cursor.next()) {
        const key = cursor.key();
        if (bytes >= PAGE_BYTES || seen++ >= PAGE_VERSIONS) return copyBytes(key);
        bytes += key.length;
        if (!isTxnKey(key, 0, key.length)) continue;
        const lock = decodeLock(cursor.value());
        if (lock.kind === 'put' || lock.kind === 'delete') found.push([latin1(key), lock.startTs]);
      }
      return undefined;
    });
    yield { locks: found, isLast: from === undefined };
  }
}

export interface ScanOptions extends DataRange {
  readonly since: bigint;
  readonly oldValues: boolean;
  /** Scan the versions of raw keys (API V2) instead of transactions. */
  readonly raw: boolean;
}

export class IncrementalScan {
  readonly #region: RegionSnapshot;
  readonly #options: ScanOptions;
  /** `since`, encoded like the suffix of a key, so that versions can be compared as bytes. */
  readonly #since = new Uint8Array(TIMESTAMP_BYTES);
  #phase: 'locks' | 'versions' | 'done';
  #from: Uint8Array;

  constructor(region: RegionSnapshot, options: ScanOptions) {
    this.#region = region;
    this.#options = options;
    this.#from = options.lower;
    this.#phase = options.raw ? 'versions' : 'locks';
    writeU64Desc(this.#since, 0, options.since);
  }

  get done(): boolean {
    return this.#phase === 'done';
  }

  /** Returns the next rows, possibly none. Their values are valid as long as the snapshot. */
  async next(): Promise<readonly ChangeRow[]> {
    const { engine, data } = this.#region;
    const page = await runRead(engine, data, () => {
      if (this.#options.raw) return this.#rawVersions();
      using reader = new mvcc.MvccReader(data);
      return this.#phase === 'locks' ? this.#locks(reader) : this.#versions(reader);
    });
    if (page.next !== undefined) this.#from = page.next;
    else if (this.#phase === 'locks') {
      this.#phase = 'versions';
      this.#from = this.#options.lower;
    } else this.#phase = 'done';
    return page.rows;
  }

  #locks(reader: mvcc.MvccReader): Page {
    const { upper, oldValues } = this.#options;
    using cursor = this.#region.data.iterator(CF.lock, { lower: this.#from, upper });
    const rows: ChangeRow[] = [];
    let bytes = 0;
    let seen = 0;
    for (cursor.seekToFirst(); cursor.valid; cursor.next()) {
      if (bytes >= PAGE_BYTES || seen++ >= PAGE_VERSIONS) return { rows, next: copyBytes(cursor.key()) };
      if (!isTxnKey(cursor.key(), 0, cursor.key().length)) continue;
      const lock = decodeLock(cursor.value());
      if (lock.kind !== 'put' && lock.kind !== 'delete') continue;
      const lockKey = copyBytes(cursor.key());
      const { startTs, txnSource, generation } = lock;
      const isPut = lock.kind === 'put';
      const value = isPut ? (lock.shortValue ?? reader.loadLongValue(lockKey, startTs)) : undefined;
      const key = userKeyOfDataKey(lockKey);
      const row = new ChangeRow(PREWRITE, isPut ? PUT : DELETE, key, startTs, 0n, value, txnSource, generation);
      const ts = lockedSince(lock);
      if (oldValues) row.oldValue = reader.get(lockKey, ts, ts);
      rows.push(row);
      bytes += row.sizeBytes;
    }
    return { rows, next: undefined };
  }

  #versions(reader: mvcc.MvccReader): Page {
    const { upper, oldValues } = this.#options;
    using walk = new mvcc.RowScanner(this.#region.data.iterator(CF.write, { lower: this.#from, upper }));
    const rows: ChangeRow[] = [];
    let userKey: Uint8Array | undefined;
    /** The last row and its key, while its previous value has not been found. */
    let open: { readonly row: ChangeRow; readonly at: Uint8Array } | undefined;
    let bytes = 0;
    let seen = 0;
    for (walk.seekToFirst(); walk.valid; walk.step()) {
      const { keyBytes, keyStart, keyEnd } = walk;
      const userEnd = keyEnd - TIMESTAMP_BYTES;
      if (userKey === undefined || !isSame(userKey, keyBytes, keyStart, userEnd)) {
        userKey = isTxnKey(keyBytes, keyStart, userEnd) ? keyBytes.slice(keyStart, userEnd) : undefined;
        open = undefined;
      }
      if (bytes >= PAGE_BYTES || seen++ >= PAGE_VERSIONS) {
        if (open === undefined) return { rows, next: keyBytes.slice(keyStart, keyEnd) };
        // The next page produces this row again, and then finds its previous value.
        if (rows.length > 1) return { rows: rows.slice(0, -1), next: open.at };
      }
      if (userKey === undefined) continue;
      const isNew = this.#isNew(keyBytes, keyEnd);
      if (!isNew && open === undefined) continue;
      const write = decodeWriteRecord(walk.value());
      if (write.kind !== 'put' && write.kind !== 'delete') continue;
      if (open !== undefined) {
        const isThere = write.kind === 'put' && isVisibleThroughFence(write, open.row.commitTs - 1n);
        if (isThere) open.row.oldValue = reader.loadValue(userKey, write);
        bytes += open.row.oldValue?.length ?? 0;
        open = undefined;
      }
      if (!isNew) continue;
      const commitTs = timestampOfKey(keyBytes, keyEnd);
      const isPut = write.kind === 'put';
      const value = isPut ? reader.loadValue(userKey, write) : undefined;
      const key = userKeyOfDataKey(userKey);
      const row = new ChangeRow(COMMITTED, isPut ? PUT : DELETE, key, write.startTs, commitTs, value, write.txnSource);
      rows.push(row);
      bytes += row.sizeBytes;
      if (oldValues) open = { row, at: keyBytes.slice(keyStart, keyEnd) };
    }
    return { rows, next: undefined };
  }

  #rawVersions(): Page {
    const { upper } = this.#options;
    using cursor = this.#region.data.iterator(CF.default, { lower: this.#from, upper });
    const rows: ChangeRow[] = [];
    let bytes = 0;
    let seen = 0;
    for (cursor.seekToFirst(); cursor.valid; cursor.next()) {
      const key = cursor.key();
      if (bytes >= PAGE_BYTES || seen++ >= PAGE_VERSIONS) return { rows, next: copyBytes(key) };
      if (!this.#isNew(key, key.length)) continue;
      const row = must(rawVersion(0, key, cursor.value()), 'the scanned range contains only versions of raw keys');
      rows.push(row);
      bytes += row.sizeBytes;
    }
    return { rows, next: undefined };
  }

  /** Whether the version whose key ends at `end` is newer than `since`. */
  #isNew(key: Uint8Array, end: number): boolean {
    for (let i = 0; i < TIMESTAMP_BYTES; i++) {
      const difference = (key[end - TIMESTAMP_BYTES + i] as number) - (this.#since[i] as number);
      if (difference !== 0) return difference < 0;
    }
    return false;
  }
}

function isSame(key: Uint8Array, bytes: Uint8Array, start: number, end: number): boolean {
  return key.length === end - start && compareBytes(key, bytes.subarray(start, end)) === 0;
}
