/** The workload that `bench -- engine-background` writes to both engines. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

export const MIB = 1024 * 1024;
export const FILL_KEY_BYTES = 28;
export const FILL_VALUE = Buffer.alloc(100, 'v');
export const FILL_BATCH = 100;
/** The expected fraction of distinct keys after n random draws from n keys. */
export const DRAWN = 1 - Math.exp(-1);

export const FILL = {
  memtableBytes: 16 * MIB,
  levelBaseBytes: 64 * MIB,
  blockCacheBytes: 4096 * MIB,
};

/** Returns the size of the user data in `rows` rows. */
export function rowsBytes(rows: number): number {
  return rows * (FILL_KEY_BYTES + FILL_VALUE.length);
}

const KEY = new Uint8Array(FILL_KEY_BYTES).fill(0x30);
const KEY_VIEW = new DataView(KEY.buffer);
KEY_VIEW.setUint32(0, 0);

/** Returns a key in a reused buffer, with the number in the first eight bytes as in db_bench. */
export function fillKey(number: number): Uint8Array {
  KEY_VIEW.setUint32(4, number);
  return KEY;
}

export function directoryBytes(directory: string): number {
  let bytes = 0;
  for (const name of readdirSync(directory, { recursive: true })) {
    // An SST file that a compaction replaced may be deleted at any time.
    const stat = statSync(join(directory, String(name)), { throwIfNoEntry: false });
    // Count allocated blocks, because LMDB's file is sparse.
    if (stat?.isFile()) bytes += Math.min(stat.size, stat.blocks * 512);
  }
  return bytes;
}
