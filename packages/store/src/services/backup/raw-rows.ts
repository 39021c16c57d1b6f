/**
 * Selects the rows of a raw backup: the live keys in their stored format, or converted to API V2 if the backup is meant
 * for such a cluster. See `KeyValueCodec` in TiKV's `components/backup/src/utils.rs`.
 */
import { concatBytes, EMPTY_BYTES, equalBytes, successor } from '@tessera/base';
import {
  decodeBytes,
  decodeRawValue,
  encodeBytes,
  encodeRawValue,
  isTxnKey,
  keyModeOf,
  keyspacePrefix,
  timestampOfKey,
  txnDataKey,
  versionedKey,
} from '@tessera/codec';
import type { ColumnFamily, EngineSnapshot, RowBatch } from '@tessera/engine';
import { mvcc, type StorageApi } from '@tessera/storage';

/** The size of one page. Reading it takes less than a millisecond, after which the backup yields to the event loop. */
const PAGE_ROWS = 1024;
const PAGE_BYTES = 128 * 1024;
const VERSION_BYTES = 8;
/** The version of keys that are converted from API V1. It is older than any other. */
const FIRST_VERSION = 1n;

export interface RawForms {
  /** The API version of this store, and that of the backup. */
  readonly from: StorageApi;
  readonly to: StorageApi;
  /** In API V2, only keys written or deleted after this timestamp are included. With 0, all live keys are included. */
  readonly after: bigint;
  /** In API V2, later versions are ignored. The default is to read the newest ones. */
  readonly ts?: bigint | undefined;
  /** In API V1, whether the long values of transactions are omitted. */
  readonly hidesTxnRows?: boolean;
}

/** The only conversion is from API V1 to API V2. */
export function canConvert({ from, to }: Pick<RawForms, 'from' | 'to'>): boolean {
  return from === to || (from !== 'V2' && to === 'V2');
}

/** Converts a range of user keys to the form in which they are stored. Empty bounds are unbounded. */
export function rawBounds(startKey: Uint8Array, endKey: Uint8Array, api: StorageApi): [Uint8Array, Uint8Array] {
  const bound = (key: Uint8Array): Uint8Array => (api === 'V2' && key.length > 0 ? encodeBytes(key) : key);
  return [bound(startKey), bound(endKey)];
}

/** Returns the user key of a region boundary. */
export function rawKeyOfBoundary(border: Uint8Array, api: StorageApi): Uint8Array {
  return api === 'V2' && border.length > 0 ? decodeBytes(border) : border;
}

/** Converts a range boundary to the API version of the backup. */
export function boundaryFor(key: Uint8Array, isEnd: boolean, { from, to }: Pick<RawForms, 'from' | 'to'>): Uint8Array {
  if (from === to) return key;
  return isEnd && key.length === 0 ? keyspacePrefix('raw', 1) : concatBytes(keyspacePrefix('raw', 0), key);
}

/** Receives live keys in key order. All buffers are borrowed for the call. */
export interface RawSink {
  /** Adds an entry in the stored format of the backup's API version. */
  add(keyBytes: Uint8Array, keyStart: number, keyEnd: number, value: Uint8Array, from: number, to: number): void;
  /** Adds the user key and value of the same entry to the checksum. */
  count(keyBytes: Uint8Array, keyStart: number, keyEnd: number, value: Uint8Array, from: number, to: number): void;
}

/** HOT: Iterates over a snapshot, one page at a time. */
export class RawScanner {
  /** The data key at which the next page starts, or undefined at the end of the range. */
  next: Uint8Array | undefined;
  /** The number of keys that were omitted because they had expired. */
  expired = 0;
  readonly #snapshot: EngineSnapshot;
  readonly #cf: ColumnFamily;
  readonly #upper: Uint8Array;
  readonly #forms: RawForms;
  readonly #sink: RawSink;
  /** The size of the current page. A block cache miss does not end the page. */
  #rows = 0;
  #bytes = 0;
  /** In API V2, the key whose newest version was the last row. */
  #user = EMPTY_BYTES;
  /** Whether the last row was too new, so that an older version of its key may follow. A page must not end there. */
  #isWithinKey = false;

  constructor(
    snapshot: EngineSnapshot,
    cf: ColumnFamily,
    [lower, upper]: readonly [Uint8Array, Uint8Array],
    forms: RawForms,
    sink: RawSink,
  ) {
    this.#snapshot = snapshot;
    this.#cf = cf;
    this.next = lower;
    this.#upper = upper;
    this.#forms = forms;
    this.#sink = sink;
  }

  /** May throw BlockMiss. The next call then continues after the last row that was delivered. */
  read(nowSeconds: number): void {
    if (this.next === undefined) return;
    using cursor = this.#snapshot.iterator(this.#cf, { lower: this.next, upper: this.#upper });
    cursor.seekToFirst();
    while (cursor.valid) {
      if ((this.#rows >= PAGE_ROWS || this.#bytes >= PAGE_BYTES) && !this.#isWithinKey) {
        this.#rows = 0;
        this.#bytes = 0;
        return;
      }
      const rows = cursor.rows(PAGE_ROWS);
      const { keyBytes, valueSources, places, begin, end } = rows;
      // This can throw, so it precedes the delivery of the first row.
      const hidden = this.#forms.hidesTxnRows === true ? this.#txnRowsOf(rows) : undefined;
      for (let at = begin * 4; at < end * 4; at += 4) {
        const keyStart = places[at] as number;
        const keyEnd = places[at + 1] as number;
        const valueBytes = valueSources[at >> 2] as Uint8Array;
        const valueStart = places[at + 2] as number;
        const valueEnd = places[at + 3] as number;
        this.#bytes += valueEnd - valueStart + keyEnd - keyStart;
        if (hidden?.has(at) === true) continue;
        if (this.#forms.to === 'V1') {
          this.#sink.add(keyBytes, keyStart, keyEnd, valueBytes, valueStart, valueEnd);
          this.#sink.count(keyBytes, keyStart + 1, keyEnd, valueBytes, valueStart, valueEnd);
        } else {
          this.#give(keyBytes.subarray(keyStart, keyEnd), valueBytes.subarray(valueStart, valueEnd), nowSeconds);
        }
      }
      this.#rows += end - begin;
      const last = (end - 1) * 4;
      const lastKey = keyBytes.subarray(places[last], places[last + 1]);
      const isV2 = this.#forms.from === 'V2';
      this.#isWithinKey = isV2 && !equalBytes(lastKey.subarray(0, -VERSION_BYTES), this.#user);
      this.next = isV2 && !this.#isWithinKey ? txnDataKey(successor(decodeBytes(lastKey, 1))) : successor(lastKey);
      cursor.nextRows();
    }
    this.next = undefined;
  }

  /** Returns the offsets in `places` of the long values of transactions. */
  #txnRowsOf({ keyBytes, places, begin, end }: RowBatch): Set<number> {
    const found = new Set<number>();
    for (let at = begin * 4; at < end * 4; at += 4) {
      const [start, keyEnd] = [places[at] as number, places[at + 1] as number];
      if (!isTxnKey(keyBytes, start, keyEnd - VERSION_BYTES)) continue;
      if (mvcc.isTxnRow(this.#snapshot, this.#cf, keyBytes.subarray(start + 1, keyEnd))) found.add(at);
    }
    return found;
  }

  #give(key: Uint8Array, stored: Uint8Array, nowSeconds: number): void {
    const { from, to, after, ts } = this.#forms;
    if (from === 'V2') {
      const user = key.subarray(0, -VERSION_BYTES);
      // Only the newest version of a key is used. TiDB's keys share this column family and are skipped.
      if (equalBytes(user, this.#user) || (ts !== undefined && timestampOfKey(key) > ts)) return;
      this.#user = user.slice();
      if (keyModeOf(key.subarray(1)) !== 'raw' || (after > 0n && timestampOfKey(key) <= after)) return;
    }
    const { deleted, expirySeconds, value } = decodeRawValue(from, stored);
    const isExpired = expirySeconds > 0 && expirySeconds <= nowSeconds;
    if (isExpired) this.expired++;
    if (isExpired || (deleted && after === 0n)) return;
    if (from === to) {
      this.#sink.add(key, 0, key.length, stored, 0, stored.length);
      const user = from === 'V2' ? decodeBytes(key, 1) : key.subarray(1);
      this.#sink.count(user, 0, user.length, value, 0, value.length);
      return;
    }
    const user = concatBytes(keyspacePrefix('raw', 0), key.subarray(1));
    const [moved, kept] = [versionedKey(txnDataKey(user), FIRST_VERSION), encodeRawValue('V2', value, expirySeconds)];
    this.#sink.add(moved, 0, moved.length, kept, 0, kept.length);
    this.#sink.count(user, 0, user.length, value, 0, value.length);
  }
}
