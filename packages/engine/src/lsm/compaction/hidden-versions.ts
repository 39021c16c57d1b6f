/**
 * Old versions that a table hides in older tables. No table's properties show them: each may hold a key only once. So some keys of the
 * newer table are tried on the filters of the older ones.
 */
import { latin1 } from '@tessera/base';
import { BlockCursor } from '../table/block-cursor.ts';
import { VERSION_BYTES } from '../table/newest-version.ts';
import type { DataBlock } from '../table/table.ts';
import { endsBefore, fileAtOrAfter, filesOverlap, LEVELS, type TableFile, type Version } from '../version/version.ts';

/** Some 150 keys of a table, which tell a share to within a tenth where it is alike all over. */
const SAMPLED_BLOCKS = 8;
const SAMPLED_EVERY = 16;

class SampleCursor extends BlockCursor {
  sample(block: DataBlock, keys: Uint8Array[]): void {
    this.enter(block);
    for (let at = this.firstInBlock(), i = 0; at; at = this.nextInBlock(), i++) {
      if (i % SAMPLED_EVERY === 0) keys.push(this.keyBytes.slice(this.keyStart, this.keyEnd));
    }
  }
}

/** Tables behind `file` in its level, and in those below, that it overlaps. */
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

/** About which share of the keys of `file` has a version in one of `older`. The caller holds a version with all of them. */
export async function shareWithOlderVersions(file: TableFile, older: readonly TableFile[]): Promise<number> {
  const keys = await sampleKeys(file);
  let unmatched = keys;
  for (const other of older) {
    const meta = await other.table.loadMeta();
    unmatched = unmatched.filter((key) => !(mayLieIn(other, key) && meta.mayContain(key)));
  }
  return keys.length === 0 ? 0 : 1 - unmatched.length / keys.length;
}

/** Each filter that is asked errs now and then, so only those of tables around the key are. */
function mayLieIn(file: TableFile, key: Uint8Array): boolean {
  const text = latin1(key);
  return !endsBefore(file, text) && file.smallest.slice(0, -VERSION_BYTES) <= text;
}

async function sampleKeys({ table }: TableFile): Promise<Uint8Array[]> {
  await table.loadMeta();
  const keys: Uint8Array[] = [];
  const cursor = new SampleCursor();
  let room: Uint8Array = new Uint8Array(0);
  const step = Math.ceil(table.blockCount / SAMPLED_BLOCKS);
  for (let ordinal = 0; ordinal < table.blockCount; ordinal += step) {
    const run = await table.loadRun(ordinal, ordinal, room);
    for (const block of run.blocks) cursor.sample(block, keys);
    room = run.room;
  }
  return keys;
}
