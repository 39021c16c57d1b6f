/** Adds a region's earlier changes to its log, one page at a time, so that the caller can yield between pages. */
import { compareBytes, copyBytes, type KeyRange } from '@tessera/base';
import { DATA_END_KEY, dataEndKey, dataKey, RAW_KEY_BYTE, timestampOfKey, txnDataKey } from '@tessera/codec';
import { CF, type DataRange, runRead } from '@tessera/engine';
import type { Ingestion } from '@tessera/history';
import type { RegionSnapshot } from '@tessera/storage';
import { IncrementalScan } from '../feed/incremental-scan.ts';
import type { RegionLog } from './region-log.ts';

const PAGE_BYTES = 128 * 1024; // DRAWN: 512
const PAGE_VERSIONS = 4096; // DRAWN: 4
/** The range of raw keys in API V2. */
const RAW_FROM = dataKey(Uint8Array.of(RAW_KEY_BYTE));
const RAW_TO = dataKey(Uint8Array.of(0x73));

export interface RegionScan {
  /** Only versions after this timestamp are added. */
  readonly since: bigint;
  /** Also scan raw keys, which have versions only in API V2. */
  readonly raw: boolean;
  /** The default is the whole region. */
  readonly range?: DataRange;
  /**
   * The versions that these ingestions have imported are left out. The log has them with the time of their arrival, and
   * as ordinary changes they would appear in restores to earlier times.
   */
  readonly ingestions?: readonly Ingestion[];
}

export function dataRangeOf({ startKey, endKey }: KeyRange): DataRange {
  return { lower: txnDataKey(startKey), upper: endKey.length === 0 ? DATA_END_KEY : txnDataKey(endKey) };
}

/** Yields after each page, and returns early if the region's log has been dropped. */
export async function* scanRegion(
  snapshot: RegionSnapshot,
  log: RegionLog,
  { since, raw, range, ingestions = [] }: RegionScan,
): AsyncGenerator<void, void> {
  const { startKey, endKey } = log.region;
  const whole = within({ lower: dataKey(startKey), upper: dataEndKey(endKey) }, range);
  const imported = ingestions
    .map((one) => ({ ...within(whole, dataRangeOf(one)), oldestTs: one.oldestTs }))
    .filter(({ lower, upper }) => compareBytes(lower, upper) < 0);
  const scan = new IncrementalScan(snapshot, { ...whole, since, oldValues: false, raw: false });
  while (!scan.done) {
    const rows = await scan.next();
    if (log.isOver) return;
    for (const row of rows) {
      // No transaction commits at its start timestamp.
      const isImported = row.startTs === row.commitTs && imported.some((one) => contains(one, txnDataKey(row.key)));
      if (!isImported) log.add(row);
    }
    yield;
  }
  if (!raw) return;
  const { lower, upper } = within(whole, { lower: RAW_FROM, upper: RAW_TO });
  if (compareBytes(lower, upper) >= 0) return;
  for (let from: Uint8Array | undefined = lower; from !== undefined;) {
    const start: Uint8Array = from;
    const found: { readonly key: Uint8Array; readonly value: Uint8Array }[] = [];
    from = await runRead(snapshot.engine, snapshot.data, () => {
      found.length = 0;
      using cursor = snapshot.data.iterator(CF.default, { lower: start, upper });
      let bytes = 0;
      let seen = 0;
      for (cursor.seekToFirst(); cursor.valid; cursor.next()) {
        const key = cursor.key();
        if (bytes >= PAGE_BYTES || seen++ >= PAGE_VERSIONS) return copyBytes(key);
        const ts = timestampOfKey(key);
        // All raw keys of an import have one timestamp, which no other write has.
        if (ts <= since || imported.some((one) => one.oldestTs === ts && contains(one, key))) continue;
        found.push({ key: copyBytes(key), value: copyBytes(cursor.value()) });
        bytes += key.length + cursor.value().length;
      }
      return undefined;
    });
    if (log.isOver) return;
    for (const { key, value } of found) log.addValue(key, value);
    yield;
  }
}

function contains({ lower, upper }: DataRange, key: Uint8Array): boolean {
  return compareBytes(lower, key) <= 0 && compareBytes(key, upper) < 0;
}

function within(outer: DataRange, range: DataRange = outer): DataRange {
  return {
    lower: compareBytes(range.lower, outer.lower) > 0 ? range.lower : outer.lower,
    upper: compareBytes(range.upper, outer.upper) < 0 ? range.upper : outer.upper,
  };
}
