/** Summarizes the versions that an import brings, for its history record. */
import { copyBytes, type KeyRange, successor } from '@tessera/base';
import { decodeBytes, decodeRawValue, RAW_KEY_BYTE, readU64Desc, TIMESTAMP_BYTES } from '@tessera/codec';
import { CF, type ColumnFamily, compareRanges } from '@tessera/engine';
import type { StorageApi } from '@tessera/storage';

/** The first byte of a commit record that deletes its key. */
const DELETE = 0x44;

export interface VersionSummary {
  readonly oldestTs: bigint;
  readonly newestTs: bigint;
  readonly hasDeletes: boolean;
}

/** Only commit records and raw keys of API V2 count. Long values have no effect without their commit records. */
export class ArrivingVersions {
  readonly #hasRawVersions: boolean;
  /** Timestamps are compared in their stored form, in which the newest is the smallest. */
  #oldest: Uint8Array | undefined;
  #newest: Uint8Array | undefined;
  #hasDeletes = false;

  constructor(api: StorageApi) {
    this.#hasRawVersions = api === 'V2';
  }

  // HOT: every imported record passes here, after it has been validated.
  add(
    cf: ColumnFamily,
    key: Uint8Array,
    keyLength: number,
    isPut: boolean,
    value: Uint8Array,
    start: number,
    end: number,
  ): void {
    if (cf === CF.write) this.#hasDeletes ||= !isPut || value[start] === DELETE;
    else if (!this.#hasRawVersions || key[1] !== RAW_KEY_BYTE) return;
    else this.#hasDeletes ||= !isPut || decodeRawValue('V2', value.subarray(start, end)).deleted;
    const at = keyLength - TIMESTAMP_BYTES;
    if (this.#oldest === undefined || compareRanges(key, at, keyLength, this.#oldest, 0, TIMESTAMP_BYTES) > 0)
      this.#oldest = copyBytes(key.subarray(at, keyLength));
    if (this.#newest === undefined || compareRanges(key, at, keyLength, this.#newest, 0, TIMESTAMP_BYTES) < 0)
      this.#newest = copyBytes(key.subarray(at, keyLength));
  }

  /** Undefined if there are no versions. */
  get summary(): VersionSummary | undefined {
    if (this.#oldest === undefined || this.#newest === undefined) return undefined;
    const [oldestTs, newestTs] = [readU64Desc(this.#oldest, 0), readU64Desc(this.#newest, 0)];
    return { oldestTs, newestTs, hasDeletes: this.#hasDeletes };
  }
}

/** Returns the user keys from one versioned key to another, inclusive. */
export function rangeOfVersions(first: Uint8Array, last: Uint8Array): KeyRange {
  return { startKey: decodeBytes(first), endKey: successor(decodeBytes(last)) };
}
