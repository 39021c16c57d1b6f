/**
 * Buffers the writes of one region for the log backup while this store leads it. As in a change feed, a scan provides
 * the versions since the task's checkpoint, and applied entries provide all later ones. A change may be logged twice,
 * for example by the scan of a new leader, which is harmless because it is the same version of the same key.
 *
 * Only versions and long values reach the log, so a restored cluster has no rollback records.
 */
import {
  encodeWriteRecord,
  isTxnKey,
  LogEvents,
  RAW_KEY_BYTE,
  SHORT_VALUE_BYTES_MAX,
  TIMESTAMP_BYTES,
  timestampOfKey,
  txnDataKey,
  versionedKey,
  WRITE_DEFAULTS,
} from '@tessera/codec';
import { BATCH_PUT, BatchCursor, CF } from '@tessera/engine';
import type { Region } from '@tessera/proto/metapb';
import type { ChangeListener } from '@tessera/raftstore';
import { type ChangeRow, COMMITTED, PUT } from '../feed/change-row.ts';

/** The changes of one region since the last `take`. */
export interface LoggedChanges {
  readonly region: Region;
  readonly writes: LogEvents;
  readonly values: LogEvents;
}

export interface RegionLogOwner {
  /** Whether raw keys have versions, as in API V2. In API V1 they are arbitrary bytes and are not logged. */
  readonly hasRawVersions: boolean;
  /** Called with the number of bytes that were added to the buffer. */
  grown?(bytes: number): void;
  /** Called if an applied entry could not be logged. */
  failed?(error: unknown): void;
}

export class RegionLog implements ChangeListener {
  readonly region: Region;
  /** Whether the scan from the task's checkpoint is complete. */
  isScanned = false;
  isOver = false;
  /** Every commit up to this timestamp is in the task's storage. It is 0 before this leader's first flush. */
  checkpoint = 0n;
  /** The number of bytes that scans have added. */
  scannedBytes = 0;
  /** The timestamp of the newest applied version of a raw key (API V2), or 0 if there is none. */
  newestRaw = 0n;
  #writes = new LogEvents();
  #values = new LogEvents();
  readonly #owner: RegionLogOwner;

  constructor(region: Region, owner: RegionLogOwner) {
    this.region = region;
    this.#owner = owner;
  }

  abort(error: unknown): void {
    this.#owner.failed?.(error);
  }

  // HOT: every entry of the region passes here.
  applied(_index: number, operations: Uint8Array): void {
    const before = this.sizeBytes;
    const cursor = new BatchCursor(operations);
    while (cursor.next()) {
      if (cursor.kind !== BATCH_PUT) continue;
      const { bytes, keyStart, keyEnd, valueStart, valueEnd } = cursor;
      if (!isTxnKey(bytes, keyStart, keyEnd - TIMESTAMP_BYTES)) continue;
      if (cursor.cf === CF.write) this.#writes.add(bytes, keyStart + 1, keyEnd, valueStart, valueEnd);
      else if (cursor.cf === CF.default) {
        this.#values.add(bytes, keyStart + 1, keyEnd, valueStart, valueEnd);
        const isRaw = this.#owner.hasRawVersions && bytes[keyStart + 1] === RAW_KEY_BYTE;
        if (isRaw) this.newestRaw = timestampOfKey(bytes, keyEnd);
      }
    }
    if (this.sizeBytes > before) this.#owner.grown?.(this.sizeBytes - before);
  }

  get sizeBytes(): number {
    return this.#writes.length + this.#values.length;
  }

  /** Adds a scanned row of a transaction that has committed or may still commit. */
  add({ type, opType, key, startTs, commitTs, value, txnSource }: ChangeRow): void {
    const before = this.sizeBytes;
    const dataKey = txnDataKey(key);
    const isLong = value !== undefined && value.length > SHORT_VALUE_BYTES_MAX;
    if (isLong) this.#values.push(versionedKey(dataKey, startTs).subarray(1), value);
    if (type === COMMITTED) {
      const kind = opType === PUT ? 'put' : 'delete';
      const shortValue = isLong ? undefined : value;
      const record = encodeWriteRecord({ ...WRITE_DEFAULTS, kind, startTs, shortValue, txnSource });
      this.#writes.push(versionedKey(dataKey, commitTs).subarray(1), record);
    }
    this.#scanned(this.sizeBytes - before);
  }

  /** Adds an entry of the default CF: a long value, or a version of a raw key. */
  addValue(dataKey: Uint8Array, value: Uint8Array): void {
    const before = this.sizeBytes;
    this.#values.push(dataKey.subarray(1), value);
    this.#scanned(this.sizeBytes - before);
  }

  #scanned(bytes: number): void {
    this.scannedBytes += bytes;
    this.#owner.grown?.(bytes);
  }

  take(): LoggedChanges {
    const taken = { region: this.region, writes: this.#writes, values: this.#values };
    this.#writes = new LogEvents();
    this.#values = new LogEvents();
    return taken;
  }
}
