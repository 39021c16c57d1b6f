/**
 * Computes checksums of the data that no compaction filter can have removed. Replicas compact at different times, so
 * they store different garbage, but at equal applied indexes they have equal retained data:
 *
 *   lock CF      every entry
 *   write CF     every version above the safe point, the newest PUT at or below it unless it is deleted, and the values
 *                of those PUTs (`mvcc-filter.ts`)
 *   default CF   transactional values above the safe point, and raw values unless they expire, are deleted, or are
 *                replaced at or below the safe point (`raw-filter.ts`)
 *
 * Keep these rules in step with the filters.
 */
import { copyBytes, crc32c, equalBytes } from '@tessera/base';
import {
  CodecError,
  decodeWriteRecord,
  isTxnKey,
  isVisibleThroughFence,
  liveValueLength,
  type RawApi,
  TIMESTAMP_BYTES,
  writeU64Desc,
} from '@tessera/codec';
import { CF, type ColumnFamily, type EngineSnapshot } from '@tessera/engine';
import { isRawVersion, ttlExpiryOf } from './raw-filter.ts';

/** One page takes about a millisecond. */
const PAGE_ROWS = 512;
const PAGE_BYTES = 1024 * 1024;

/** Upper bounds of what the filters of any replica have used. */
export interface GarbageHorizon {
  readonly api: RawApi;
  readonly safePoint: bigint;
  /** Raw values that expire at or before this Unix time count as removed. */
  readonly expirySeconds: number;
}

/** The state of a checksum between two pages. */
export interface RetainedChecksum {
  readonly crc: number;
  readonly entries: number;
  /** The first key of the next page, or undefined at the end of the range. */
  readonly next: Uint8Array | undefined;
  /** A key, without a timestamp, whose remaining versions at or below the safe point are garbage. */
  readonly superseded?: Uint8Array | undefined;
}

/** Adds one page to a checksum. It changes nothing, so it can be repeated after a cache miss. */
export function checksumRetained(
  snapshot: EngineSnapshot,
  cf: ColumnFamily,
  upper: Uint8Array,
  horizon: GarbageHorizon,
  before: RetainedChecksum,
): RetainedChecksum {
  if (before.next === undefined) return before;
  const page = new Page(snapshot, horizon, before);
  using iterator = snapshot.iterator(cf, { lower: before.next, upper });
  iterator.seekToFirst();
  for (let rows = 0; iterator.valid && rows < PAGE_ROWS && page.bytes < PAGE_BYTES; rows++, iterator.next()) {
    const [key, value] = [iterator.key(), iterator.value()];
    page.bytes += key.length + value.length;
    if (cf === CF.write) page.addWrite(key, value);
    else if (cf === CF.lock || page.retainsDefault(key, value)) page.add(key, value);
  }
  const { crc, entries, superseded } = page;
  return { crc, entries, superseded, next: iterator.valid ? copyBytes(iterator.key()) : undefined };
}

class Page {
  crc: number;
  entries: number;
  superseded: Uint8Array | undefined;
  bytes = 0;
  readonly #snapshot: EngineSnapshot;
  readonly #horizon: GarbageHorizon;
  readonly #length = new DataView(new ArrayBuffer(4));

  constructor(snapshot: EngineSnapshot, horizon: GarbageHorizon, { crc, entries, superseded }: RetainedChecksum) {
    this.#snapshot = snapshot;
    this.#horizon = horizon;
    this.crc = crc;
    this.entries = entries;
    this.superseded = superseded;
  }

  add(key: Uint8Array, value: Uint8Array): void {
    this.entries++;
    this.#hash(key);
    this.#hash(value);
  }

  #hash(bytes: Uint8Array): void {
    this.#length.setUint32(0, bytes.length);
    this.crc = crc32c(bytes, 0, bytes.length, crc32c(new Uint8Array(this.#length.buffer), 0, 4, this.crc));
  }

  #isAboveSafePoint(key: Uint8Array): boolean {
    const inverted = new DataView(key.buffer, key.byteOffset).getBigUint64(key.length - TIMESTAMP_BYTES);
    return BigInt.asUintN(64, ~inverted) > this.#horizon.safePoint;
  }

  #isSuperseded(key: Uint8Array): boolean {
    return this.superseded !== undefined && equalBytes(this.superseded, key.subarray(0, -TIMESTAMP_BYTES));
  }

  #supersede(key: Uint8Array): void {
    this.superseded = copyBytes(key.subarray(0, -TIMESTAMP_BYTES));
  }

  addWrite(key: Uint8Array, value: Uint8Array): void {
    const record = isTxnKey(key, 0, key.length - TIMESTAMP_BYTES) ? parsed(() => decodeWriteRecord(value)) : undefined;
    if (isTxnKey(key, 0, key.length - TIMESTAMP_BYTES) && !this.#isAboveSafePoint(key)) {
      if (record === undefined || record.kind === 'lock' || record.kind === 'rollback' || this.#isSuperseded(key))
        return;
      this.#supersede(key);
      if (record.kind === 'delete' || !isVisibleThroughFence(record, this.#horizon.safePoint)) return;
    }
    this.add(key, value);
    // With API V1TTL, every entry of the default CF is a raw value.
    if (record?.kind !== 'put' || record.shortValue !== undefined || this.#horizon.api === 'V1ttl') return;
    const valueKey = copyBytes(key);
    writeU64Desc(valueKey, key.length - TIMESTAMP_BYTES, record.startTs);
    const stored = this.#snapshot.get(CF.default, valueKey);
    if (stored === undefined) return;
    this.bytes += stored.length;
    this.#hash(stored);
  }

  retainsDefault(key: Uint8Array, value: Uint8Array): boolean {
    const { api, expirySeconds } = this.#horizon;
    if (api === 'V2' && isRawVersion(key, 0, key.length)) {
      const isNewest = !this.#isSuperseded(key);
      if (isNewest) this.#supersede(key);
      return (
        this.#isAboveSafePoint(key) || (isNewest && parsed(() => liveValueLength(api, value, expirySeconds)) !== -1)
      );
    }
    const expiry = api === 'V1ttl' ? ttlExpiryOf(value, 0, value.length) : 0;
    if (expiry !== 0 && expiry <= expirySeconds) return false;
    // A transactional value at or below the safe point is covered through its write record, if that is retained.
    return !isTxnKey(key, 0, key.length - TIMESTAMP_BYTES) || this.#isAboveSafePoint(key);
  }
}

/** Raw clients can store arbitrary bytes in any column family. */
function parsed<T>(parse: () => T): T | undefined {
  try {
    return parse();
  } catch (error) {
    if (error instanceof CodecError) return undefined;
    throw error;
  }
}
