/**
 * Computes the checksums by which the replicas of a region are compared. Replicas compact at different times, so they
 * store different garbage, but at equal applied indexes they have equal *retained* data, which no compaction filter can
 * have removed:
 *
 *   lock CF      every entry
 *   write CF     every version above the safe point, the newest PUT at or below it unless it is deleted, and the values
 *                of those PUTs (`mvcc-filter.ts`)
 *   default CF   transactional values above the safe point, and raw values unless they expire, are deleted, or are
 *                replaced at or below the safe point (`raw-filter.ts`)
 *
 * Keep these rules in step with the filters. Stores of different releases compare their results, so the bytes that are
 * hashed must never change.
 */
import { copyBytes, crc32c, equalBytes, type KeyRange } from '@tessera/base';
import {
  CodecError,
  dataEndKey,
  dataKey,
  decodeWriteRecord,
  isTxnKey,
  isVisibleThroughFence,
  liveValueLength,
  type RawApi,
  TIMESTAMP_BYTES,
  writeU64Desc,
} from '@tessera/codec';
import { CF, type ColumnFamily, type EngineSnapshot, type KvEngine, runRead } from '@tessera/engine';
import type { Tasks } from '@tessera/env';
import { isRawVersion, ttlExpiryOf } from './raw-filter.ts';

/** One page takes about a millisecond. */
const PAGE_ROWS = 512; // DRAWN: 2
const PAGE_BYTES = 1024 * 1024; // DRAWN: 256

/** Upper bounds of what the filters of any replica have used. */
export interface GarbageHorizon {
  readonly api: RawApi;
  readonly safePoint: bigint;
  /** Raw values that expire at or before this Unix time count as removed. */
  readonly expirySeconds: number;
}

export interface ChecksumScan {
  readonly engine: KvEngine;
  readonly tasks: Tasks;
  readonly snapshot: EngineSnapshot;
  readonly region: KeyRange;
  /** Without a horizon, every stored entry is hashed, which is valid only if the compaction filters are disabled. */
  readonly horizon?: GarbageHorizon;
  /** Called before each page. It cancels the scan by throwing. */
  readonly checkUsable: () => void;
}

export interface FamilyChecksum {
  readonly crc: number;
  readonly entries: number;
}

/** The state of a checksum between two pages. */
interface Progress extends FamilyChecksum {
  /** The first key of the next page, or undefined at the end of the range. */
  readonly next: Uint8Array | undefined;
  /** A key, without a timestamp, whose remaining versions at or below the safe point are garbage. */
  readonly superseded?: Uint8Array | undefined;
}

/** Continues the checksum `crc` over one column family of a region. It yields to the event loop before each page. */
export async function checksumFamily(scan: ChecksumScan, cf: ColumnFamily, crc = 0): Promise<FamilyChecksum> {
  let progress: Progress = { crc, entries: 0, next: dataKey(scan.region.startKey) };
  while (progress.next !== undefined) {
    await scan.tasks.background.yield();
    scan.checkUsable();
    const [before, lower]: [Progress, Uint8Array] = [progress, progress.next];
    progress = await runRead(scan.engine, scan.snapshot, () => addPage(scan, cf, lower, before));
  }
  return { crc: progress.crc, entries: progress.entries };
}

/** It changes nothing, so it can be repeated after a cache miss. */
function addPage(scan: ChecksumScan, cf: ColumnFamily, lower: Uint8Array, before: Progress): Progress {
  const { snapshot, region, horizon } = scan;
  const page = new Page(snapshot, before);
  using iterator = snapshot.iterator(cf, { lower, upper: dataEndKey(region.endKey) });
  iterator.seekToFirst();
  for (let rows = 0; iterator.valid && rows < PAGE_ROWS && page.bytes < PAGE_BYTES; rows++, iterator.next()) {
    const [key, value] = [iterator.key(), iterator.value()];
    page.bytes += key.length + value.length;
    if (horizon === undefined) page.addUnframed(key, value);
    else if (cf === CF.write) page.addWrite(key, value, horizon);
    else if (cf === CF.lock || page.retainsDefault(key, value, horizon)) page.add(key, value);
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
  readonly #length = new DataView(new ArrayBuffer(4));

  constructor(snapshot: EngineSnapshot, { crc, entries, superseded }: Progress) {
    this.#snapshot = snapshot;
    this.crc = crc;
    this.entries = entries;
    this.superseded = superseded;
  }

  add(key: Uint8Array, value: Uint8Array): void {
    this.entries++;
    this.#hash(key);
    this.#hash(value);
  }

  /** Like {@link add}, without the lengths. */
  addUnframed(key: Uint8Array, value: Uint8Array): void {
    this.entries++;
    this.crc = crc32c(value, 0, value.length, crc32c(key, 0, key.length, this.crc));
  }

  #hash(bytes: Uint8Array): void {
    this.#length.setUint32(0, bytes.length);
    this.crc = crc32c(bytes, 0, bytes.length, crc32c(new Uint8Array(this.#length.buffer), 0, 4, this.crc));
  }

  #isSuperseded(key: Uint8Array): boolean {
    return this.superseded !== undefined && equalBytes(this.superseded, key.subarray(0, -TIMESTAMP_BYTES));
  }

  #supersede(key: Uint8Array): void {
    this.superseded = copyBytes(key.subarray(0, -TIMESTAMP_BYTES));
  }

  addWrite(key: Uint8Array, value: Uint8Array, horizon: GarbageHorizon): void {
    const record = isTxnKey(key, 0, key.length - TIMESTAMP_BYTES) ? parsed(() => decodeWriteRecord(value)) : undefined;
    if (isTxnKey(key, 0, key.length - TIMESTAMP_BYTES) && !isAboveSafePoint(key, horizon)) {
      if (record === undefined || record.kind === 'lock' || record.kind === 'rollback' || this.#isSuperseded(key))
        return;
      this.#supersede(key);
      if (record.kind === 'delete' || !isVisibleThroughFence(record, horizon.safePoint)) return;
    }
    this.add(key, value);
    // With API V1TTL, every entry of the default CF is a raw value.
    if (record?.kind !== 'put' || record.shortValue !== undefined || horizon.api === 'V1ttl') return;
    const valueKey = copyBytes(key);
    writeU64Desc(valueKey, key.length - TIMESTAMP_BYTES, record.startTs);
    const stored = this.#snapshot.get(CF.default, valueKey);
    if (stored === undefined) return;
    this.bytes += stored.length;
    this.#hash(stored);
  }

  retainsDefault(key: Uint8Array, value: Uint8Array, horizon: GarbageHorizon): boolean {
    const { api, expirySeconds } = horizon;
    if (api === 'V2' && isRawVersion(key, 0, key.length)) {
      const isNewest = !this.#isSuperseded(key);
      if (isNewest) this.#supersede(key);
      return (
        isAboveSafePoint(key, horizon) || (isNewest && parsed(() => liveValueLength(api, value, expirySeconds)) !== -1)
      );
    }
    const expiry = api === 'V1ttl' ? ttlExpiryOf(value, 0, value.length) : 0;
    if (expiry !== 0 && expiry <= expirySeconds) return false;
    // A transactional value at or below the safe point is covered through its write record, if that is retained.
    return !isTxnKey(key, 0, key.length - TIMESTAMP_BYTES) || isAboveSafePoint(key, horizon);
  }
}

function isAboveSafePoint(key: Uint8Array, { safePoint }: GarbageHorizon): boolean {
  const inverted = new DataView(key.buffer, key.byteOffset).getBigUint64(key.length - TIMESTAMP_BYTES);
  return BigInt.asUintN(64, ~inverted) > safePoint;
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
