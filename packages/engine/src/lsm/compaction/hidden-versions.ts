/**
 * Estimates how many MVCC versions in older SST files are shadowed by a newer file. Properties cannot reveal this,
 * because each file may hold only one version of a key. Sampled keys of the newer file are therefore tested against the
 * bloom filters of the older files, or looked up in their blocks if the filter includes timestamps.
 */
import { EMPTY_BYTES } from '@tessera/base';
import { SEQUENCE_MAX, sameBytes } from '../common/coding.ts';
import { VERSION_BYTES } from '../common/key-schema.ts';
import { LookupKey } from '../read/lookup-key.ts';
import { BlockCursor } from '../table/block-cursor.ts';
import type { DataBlock } from '../table/table.ts';
import { fileAtOrAfter, filesOverlap, LEVELS, type TableFile, type Version } from '../version/version.ts';

/** This samples about 150 keys per file, which gives the fraction to within 0.1 if it is uniform across the file. */
const SAMPLED_BLOCKS = 8;
const SAMPLED_EVERY = 16;

/** Returns the older files, in the same level or deeper, that overlap `file`. */
export function olderTables(version: Version, level: number, file: TableFile): TableFile[] {
  const beside = level === 0 ? version.level(file.cf, 0) : [];
  const older = beside.slice(beside.indexOf(file) + 1).filter((other) => filesOverlap(other, file));
  for (let below = level + 1; below < LEVELS; below++) {
    const files = version.level(file.cf, below);
    for (let i = fileAtOrAfter(files, file.smallest); i < files.length; i++) {
      const other = files[i] as TableFile;
      if (!filesOverlap(other, file)) break;
      older.push(other);
    }
  }
  return older;
}

/** Estimates the fraction of keys in `file` that have a version in `older`. The caller must retain all of the files. */
export async function shareWithOlderVersions(file: TableFile, older: readonly TableFile[]): Promise<number> {
  const keys = await sampleKeys(file);
  let unmatched = keys;
  for (const other of older) unmatched = await withoutVersionIn(other, unmatched);
  return keys.length === 0 ? 0 : 1 - unmatched.length / keys.length;
}

/** Returns those of the sorted `keys` that have no older version in `file`. */
async function withoutVersionIn(file: TableFile, keys: readonly Uint8Array[]): Promise<Uint8Array[]> {
  const meta = await file.table.loadMeta();
  const sought = new LookupKey();
  const cursor = new BlockCursor();
  let block: DataBlock | undefined;
  const isInBlock = async (key: Uint8Array, length: number): Promise<boolean> => {
    const ordinal = meta.find(key);
    if (ordinal >= file.table.blockCount) return false;
    if (block?.ordinal !== ordinal) [block] = (await file.table.loadRun(ordinal, ordinal, EMPTY_BYTES)).blocks;
    cursor.enter(block as DataBlock);
    return (
      cursor.seekInBlock(key, SEQUENCE_MAX) &&
      cursor.keyEnd - cursor.keyStart === key.length &&
      sameBytes(key, 0, length, cursor.keyBytes, cursor.keyStart)
    );
  };
  const without: Uint8Array[] = [];
  for (const key of keys) {
    sought.set(key, 0, key.length);
    const length = key.length - VERSION_BYTES;
    // Every filter adds false positives, so only test the files whose bounds include the key.
    const isAround = !sought.isAfter(file) && !sought.prefixIsBefore(file, length);
    const hasFilter = meta.isVersioned && meta.filter !== undefined;
    if (!isAround || !(hasFilter ? meta.mayContain(sought) : await isInBlock(key, length))) without.push(key);
  }
  return without;
}

async function sampleKeys({ table }: TableFile): Promise<Uint8Array[]> {
  await table.loadMeta();
  const keys: Uint8Array[] = [];
  const cursor = new BlockCursor();
  let buffer: Uint8Array = new Uint8Array(0);
  const step = Math.ceil(table.blockCount / SAMPLED_BLOCKS);
  for (let ordinal = 0; ordinal < table.blockCount; ordinal += step) {
    const run = await table.loadRun(ordinal, ordinal, buffer);
    for (const block of run.blocks) {
      cursor.enter(block);
      for (let at = cursor.firstInBlock(), i = 0; at; at = cursor.nextInBlock(), i++) {
        if (i % SAMPLED_EVERY === 0) keys.push(cursor.keyBytes.slice(cursor.keyStart, cursor.keyEnd));
      }
    }
    buffer = run.buffer;
  }
  return keys;
}
