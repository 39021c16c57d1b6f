/**
 * The store's compaction policy. It collects MVCC garbage in the write CF and, depending on the API version, old raw
 * versions and expired keys in the default CF. It also records statistics for each SST file.
 *
 * Helper threads import this module and pass it the current settings.
 */

import { concatBytes } from '@tessera/base';
import {
  type GcSafePoints,
  highestSafePoint,
  isTxnKey,
  keyspaceIdAt,
  readU64,
  readU64Desc,
  safePointOf,
  V2_DELETED,
  writeU64,
} from '@tessera/codec';
import { CF, type ColumnFamily, type MergePolicy, type PolicyModule, type TableCollector } from '@tessera/engine';
import { MvccJudge, type MvccPolicySettings } from './garbage-judge.ts';
import { MvccFilter } from './mvcc-filter.ts';
import { isRawVersion, RawFilter, TtlFilter } from './raw-filter.ts';

export type { MvccPolicySettings };

/** TiKV's SST property names. The values are big-endian u64. */
const MIN_TS = 'tikv.min_ts';
const MAX_TS = 'tikv.max_ts';
const NUM_ROWS = 'tikv.num_rows';
const NUM_PUTS = 'tikv.num_puts';
const NUM_DELETES = 'tikv.num_deletes';
const NUM_VERSIONS = 'tikv.num_versions';
const MAX_ROW_VERSIONS = 'tikv.max_row_versions';
/** A Tessera property: the safe point when the SST file was written. The file can contain garbage only above it. */
const SAFE_POINT = 'tessera.gc_safe_point';
/** A Tessera property in API V2: the lowest and the highest keyspace ID in the file, each plus one, as two u64. */
const KEYSPACES = 'tessera.keyspaces';

/** The MVCC properties of an SST file in the write CF or, with API V2, of the raw versions in a default CF file. */
export interface MvccProperties {
  readonly minTs: bigint;
  readonly maxTs: bigint;
  readonly rows: number;
  readonly puts: number;
  readonly deletes: number;
  readonly versions: number;
  readonly maxRowVersions: number;
  readonly safePoint: bigint;
}

export function readMvccProperties(properties: ReadonlyMap<string, Uint8Array>): MvccProperties | undefined {
  const ts = (name: string): bigint => {
    const bytes = properties.get(name);
    return bytes?.length === 8 ? readU64(bytes, 0) : 0n;
  };
  if (!properties.has(NUM_VERSIONS)) return undefined;
  return {
    minTs: ts(MIN_TS),
    maxTs: ts(MAX_TS),
    rows: Number(ts(NUM_ROWS)),
    puts: Number(ts(NUM_PUTS)),
    deletes: Number(ts(NUM_DELETES)),
    versions: Number(ts(NUM_VERSIONS)),
    maxRowVersions: Number(ts(MAX_ROW_VERSIONS)),
    safePoint: ts(SAFE_POINT),
  };
}

const PUT = 0x50;
const DELETE = 0x44;

// HOT: called for every flushed or compacted entry of the write CF, and of the default CF with API V2.
class MvccCollector implements TableCollector {
  readonly #settings: MvccPolicySettings;
  readonly #isFiltered: boolean;
  readonly #isRaw: boolean;
  /** Eight-byte timestamps in descending encoding, so the largest bytes are the oldest. */
  readonly #oldest = new Uint8Array(8);
  readonly #newest = new Uint8Array(8).fill(0xff);
  #last = new Uint8Array(64);
  #lastLength = -1;
  #rows = 0;
  #puts = 0;
  #deletes = 0;
  #versions = 0;
  #rowVersions = 0;
  #maxRowVersions = 0;
  #keyspaceMin = Number.POSITIVE_INFINITY;
  #keyspaceMax = -1;

  constructor(settings: MvccPolicySettings, isFiltered: boolean, isRaw: boolean) {
    this.#settings = settings;
    this.#isFiltered = isFiltered;
    this.#isRaw = isRaw;
  }

  add(
    keyBytes: Uint8Array,
    keyStart: number,
    keyEnd: number,
    isPut: boolean,
    valueBytes: Uint8Array,
    valueStart: number,
    valueEnd: number,
  ): void {
    const userEnd = keyEnd - 8;
    if (!isPut || userEnd <= keyStart) return;
    if (!(this.#isRaw ? isRawVersion(keyBytes, keyStart, keyEnd) : isTxnKey(keyBytes, keyStart, userEnd))) return;
    if (compareAt(keyBytes, userEnd, this.#oldest) > 0) copyEight(keyBytes, userEnd, this.#oldest);
    if (compareAt(keyBytes, userEnd, this.#newest) < 0) copyEight(keyBytes, userEnd, this.#newest);
    if (this.#isLast(keyBytes, keyStart, userEnd)) this.#rowVersions++;
    else {
      this.#rows++;
      this.#rowVersions = 1;
      const keyspaceId = keyspaceIdAt(keyBytes, keyStart + 1);
      if (keyspaceId < this.#keyspaceMin) this.#keyspaceMin = keyspaceId;
      if (keyspaceId > this.#keyspaceMax) this.#keyspaceMax = keyspaceId;
    }
    if (this.#rowVersions > this.#maxRowVersions) this.#maxRowVersions = this.#rowVersions;
    this.#versions++;
    const kind = this.#isRaw ? rawKindOf(valueBytes, valueEnd) : valueBytes[valueStart];
    if (kind === PUT) this.#puts++;
    else if (kind === DELETE) this.#deletes++;
  }

  finish(): ReadonlyMap<string, Uint8Array> {
    if (this.#versions === 0) return new Map();
    const properties = new Map([
      [MIN_TS, eight(readU64Desc(this.#oldest, 0))],
      [MAX_TS, eight(readU64Desc(this.#newest, 0))],
      [NUM_ROWS, eight(BigInt(this.#rows))],
      [NUM_PUTS, eight(BigInt(this.#puts))],
      [NUM_DELETES, eight(BigInt(this.#deletes))],
      [NUM_VERSIONS, eight(BigInt(this.#versions))],
      [MAX_ROW_VERSIONS, eight(BigInt(this.#maxRowVersions))],
    ]);
    if (this.#settings.api === 'V2') {
      properties.set(
        KEYSPACES,
        concatBytes(eight(BigInt(this.#keyspaceMin + 1)), eight(BigInt(this.#keyspaceMax + 1))),
      );
    }
    return properties.set(SAFE_POINT, eight(this.#isFiltered ? safePointOfFile(properties, this.#settings) : 0n));
  }

  /** Returns whether the key equals the previous one, and remembers it for the next call. */
  #isLast(keyBytes: Uint8Array, start: number, end: number): boolean {
    const length = end - start;
    let same = length === this.#lastLength;
    const last = this.#last;
    for (let i = length - 1; same && i >= 0; i--) if (last[i] !== keyBytes[start + i]) same = false;
    if (same) return true;
    if (length > last.length) this.#last = new Uint8Array(length * 2);
    for (let i = 0; i < length; i++) this.#last[i] = keyBytes[start + i] as number;
    this.#lastLength = length;
    return false;
  }
}

function rawKindOf(valueBytes: Uint8Array, valueEnd: number): number {
  return ((valueBytes[valueEnd - 1] as number) & V2_DELETED) === 0 ? PUT : DELETE;
}

function compareAt(bytes: Uint8Array, at: number, other: Uint8Array): number {
  for (let i = 0; i < 8; i++) {
    const diff = (bytes[at + i] as number) - (other[i] as number);
    if (diff !== 0) return diff;
  }
  return 0;
}

function copyEight(bytes: Uint8Array, at: number, target: Uint8Array): void {
  for (let i = 0; i < 8; i++) target[i] = bytes[at + i] as number;
}

function eight(value: bigint): Uint8Array {
  const bytes = new Uint8Array(8);
  writeU64(bytes, 0, value);
  return bytes;
}

/** Returns the highest safe point that can apply to a key of the file. It only decides when the file is compacted. */
function safePointOfFile(properties: ReadonlyMap<string, Uint8Array>, safePoints: GcSafePoints): bigint {
  const bytes = properties.get(KEYSPACES);
  if (bytes?.length !== 16) return highestSafePoint(safePoints);
  const [first, last] = [Number(readU64(bytes, 0)) - 1, Number(readU64(bytes, 8)) - 1];
  if (first === last) return safePointOf(safePoints, first);
  const keyspaces = new Map([...(safePoints.keyspaces ?? [])].filter(([id]) => id >= first && id <= last));
  return highestSafePoint({ safePoint: safePoints.safePoint, keyspaces });
}

/** Estimates from its properties how many versions in an SST file a compaction could remove now. */
function garbageIn(properties: ReadonlyMap<string, Uint8Array>, safePoint: bigint): number {
  const found = readMvccProperties(properties);
  if (found === undefined || safePoint <= found.safePoint) return 0;
  // Superseded versions and deleted keys.
  return Math.floor((found.versions - found.rows + found.deletes) * shareAtOrBelow(found, safePoint));
}

/** Assumes that the versions are evenly distributed over time. */
function shareAtOrBelow({ minTs, maxTs }: MvccProperties, safePoint: bigint): number {
  if (safePoint < minTs) return 0;
  return safePoint >= maxTs ? 1 : Number(safePoint - minTs) / Number(maxTs - minTs);
}

/** Helper threads look up this export by name. */
export const policy: PolicyModule = {
  module: import.meta.url,
  create: (given): MergePolicy => {
    const settings = given as MvccPolicySettings;
    const { api, nowSeconds } = settings;
    const collects = highestSafePoint(settings) > 0n;
    const hasVersions = (cf: ColumnFamily): boolean => cf === CF.write || (cf === CF.default && api === 'V2');
    const hasTtl = (cf: ColumnFamily): boolean => cf === CF.default && api === 'V1ttl';
    return {
      filter(job) {
        if (hasTtl(job.cf)) return new TtlFilter(nowSeconds);
        if (!hasVersions(job.cf) || !collects) return undefined;
        return job.cf === CF.write ? new MvccFilter(job, settings) : new RawFilter(job, settings, nowSeconds);
      },
      collectors(cf, isFiltered) {
        return hasVersions(cf) ? [new MvccCollector(settings, isFiltered, cf === CF.default)] : [];
      },
      obsoleteVersions(cf, properties) {
        return hasVersions(cf) && collects ? garbageIn(properties, safePointOfFile(properties, settings)) : 0;
      },
      judge: () => new MvccJudge(settings),
    };
  },
  mayDelete: (compacted, target) => compacted === CF.write && target === CF.default,
};
