/** Samples the entries of SST files in proportion to their disk space, from which an owner can estimate its garbage. */
import { EMPTY_BYTES, fromLatin1 } from '@tessera/base';
import { COLUMN_FAMILIES, type ColumnFamily } from '../../kv-engine.ts';
import type { SizeSample } from '../../table-summary.ts';
import { KIND_BLOB, SEQUENCE_MAX, sameBytes } from '../common/coding.ts';
import { allSamples } from '../read/estimates.ts';
import { LookupKey } from '../read/lookup-key.ts';
import { decodeBlobIndex } from '../table/blob-format.ts';
import { BlockCursor } from '../table/block-cursor.ts';
import type { DataBlock, Table, TableMeta } from '../table/table.ts';
import type { TableFile, Version } from '../version/version.ts';
import { bytesWithBlobs } from './compaction-picker.ts';

export interface StoredSample {
  readonly cf: ColumnFamily;
  readonly key: Uint8Array;
  /** Whether a newer SST file has an entry for the same key. */
  readonly isShadowed: boolean;
}

/** Multiples of this number are spread evenly over [0, 1), without falling in step with files of equal size. */
const GOLDEN_RATIO = (Math.sqrt(5) - 1) / 2;

/** The files of each column family are ordered from newest to oldest. */
function filesOf(version: Version): TableFile[] {
  return COLUMN_FAMILIES.flatMap((cf) => version.levels[cf]?.flat() ?? []);
}

/** Returns the size of all SST files and of the blob values that they reference. */
export function storedBytes(version: Version): number {
  return bytesWithBlobs(filesOf(version));
}

/** Each sample stands for one `count`th of {@link storedBytes}. The caller must retain `version`. */
export async function sampleStored(version: Version, count: number): Promise<StoredSample[]> {
  const files = filesOf(version);
  const sizes = files.map((file) => bytesWithBlobs([file]));
  const samples: StoredSample[] = [];
  for (let i = 1; i <= count && files.length > 0; i++) {
    const { index, within } = locate(sizes, (i * GOLDEN_RATIO) % 1);
    const file = files[index] as TableFile;
    const key = await keyAt(file, within);
    if (key === undefined) continue;
    let isShadowed = false;
    for (const newer of files.slice(0, index)) isShadowed ||= newer.cf === file.cf && (await hasKey(newer, key));
    samples.push({ cf: file.cf, key, isShadowed });
  }
  return samples;
}

/** Finds the item at a fraction of the total size, and the fraction within that item. */
function locate(sizes: readonly number[], fraction: number): { index: number; within: number } {
  let left = fraction * sizes.reduce((sum, size) => sum + size, 0);
  for (const [index, size] of sizes.entries()) {
    if (left < size) return { index, within: left / size };
    left -= size;
  }
  return { index: sizes.length - 1, within: 0 };
}

/** The blocks from `first` to `last`, and a fraction of their size. */
interface Blocks {
  readonly first: number;
  readonly last: number;
  readonly within: number;
}

function blockAt(table: Table, fraction: number): Blocks {
  const sizes = Array.from({ length: table.blockCount }, (_, i) => table.storedBytes(i));
  const { index, within } = locate(sizes, fraction);
  return { first: index, last: index, within };
}

/** The manifest's samples divide a file into sections whose sizes include blob values. */
function sectionAt(file: TableFile, meta: TableMeta, fraction: number): Blocks {
  const samples = allSamples(file);
  const sizes = samples.map(({ sizeBytes }, i) => sizeBytes - (samples[i - 1]?.sizeBytes ?? 0));
  const { index, within } = locate(sizes, fraction);
  const [before, after] = [samples[index - 1], samples[index] as SizeSample];
  const last = Math.min(file.table.blockCount - 1, meta.find(fromLatin1(after.key)));
  return { first: before === undefined ? 0 : Math.min(last, meta.find(fromLatin1(before.key)) + 1), last, within };
}

/** Returns undefined for a file that has only range deletions. */
async function keyAt(file: TableFile, fraction: number): Promise<Uint8Array | undefined> {
  const { table } = file;
  const meta = await table.loadMeta();
  if (table.blockCount === 0) return undefined;
  const { first, last, within } = file.blobs.length === 0 ? blockAt(table, fraction) : sectionAt(file, meta, fraction);
  const keys: Uint8Array[] = [];
  const sizes: number[] = [];
  const cursor = new BlockCursor();
  for (const block of (await table.loadRun(first, last, EMPTY_BYTES)).blocks) {
    cursor.enter(block);
    for (let isValid = cursor.firstInBlock(); isValid; isValid = cursor.nextInBlock()) {
      const { keyBytes, keyStart, keyEnd, valueBytes, valueStart, valueEnd } = cursor;
      const blob =
        cursor.kind === KIND_BLOB ? decodeBlobIndex(valueBytes, valueStart, valueEnd, table.path) : undefined;
      keys.push(keyBytes.slice(keyStart, keyEnd));
      sizes.push(keyEnd - keyStart + (blob?.size ?? valueEnd - valueStart));
    }
  }
  return keys[locate(sizes, within).index];
}

async function hasKey(file: TableFile, key: Uint8Array): Promise<boolean> {
  const sought = new LookupKey();
  sought.set(key, 0, key.length);
  if (sought.isAfter(file) || sought.prefixIsBefore(file, key.length)) return false;
  const meta = await file.table.loadMeta();
  const ordinal = meta.find(key);
  if (ordinal >= file.table.blockCount || !meta.mayContain(sought)) return false;
  const cursor = new BlockCursor();
  cursor.enter((await file.table.loadRun(ordinal, ordinal, EMPTY_BYTES)).blocks[0] as DataBlock);
  return (
    cursor.seekInBlock(key, SEQUENCE_MAX) &&
    cursor.keyEnd - cursor.keyStart === key.length &&
    sameBytes(key, 0, key.length, cursor.keyBytes, cursor.keyStart)
  );
}
