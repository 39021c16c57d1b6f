/**
 * The memory that a compaction needs for its inputs. It holds two chunks of every sorted run, which the fixed overhead
 * of a helper thread covers. A block is larger than a chunk if it has a large value that is not in a blob file, and
 * each file of level 0 is a run of its own. A compaction of level 0 is therefore split if its blocks exceed a limit.
 */
import { ignoreFault } from '@tessera/base';
import type { TableFile } from '../version/version.ts';
import type { Compaction } from './compaction-picker.ts';
import { READ_CHUNK_BYTES } from './table-writer.ts';

const CHUNKS_PER_RUN = 2;

/** Returns the memory that a sorted run needs beyond its usual chunks. A merge reports the files that cannot be read. */
async function runBytes(run: readonly TableFile[]): Promise<number> {
  let largestBytes = 0;
  for (const { table, sizeBytes, entries } of run) {
    // Loading the index of every file would cost more than the estimate is worth.
    const mayBeLarge =
      sizeBytes > READ_CHUNK_BYTES && (run.length === 1 || sizeBytes / entries > READ_CHUNK_BYTES / 16);
    if (mayBeLarge && table.blockCount === 0) await table.loadMeta(false).catch(ignoreFault);
    largestBytes = Math.max(largestBytes, table.largestBlockBytes());
  }
  return CHUNKS_PER_RUN * Math.max(0, largestBytes - READ_CHUNK_BYTES);
}

export function runsOf({ level, inputs, overlapped }: Compaction): (readonly TableFile[])[] {
  const runs = level === 0 ? inputs.map((file) => [file]) : [inputs];
  return overlapped.length > 0 ? [...runs, overlapped] : runs;
}

export async function inputBytes(compaction: Compaction): Promise<number> {
  let bytes = 0;
  for (const run of runsOf(compaction)) bytes += await runBytes(run);
  return bytes;
}

/** Splits files of level 0 into groups that each need at most `bytesMax` or have one file. The oldest group is first. */
export async function groupsWithin(newestFirst: readonly TableFile[], bytesMax: number): Promise<TableFile[][]> {
  const groups: TableFile[][] = [];
  let bytes = 0;
  for (const file of newestFirst.toReversed()) {
    const fileBytes = await runBytes([file]);
    if (groups.length === 0 || (fileBytes > 0 && bytes > 0 && bytes + fileBytes > bytesMax)) {
      groups.push([]);
      bytes = 0;
    }
    groups.at(-1)?.unshift(file);
    bytes += fileBytes;
  }
  return groups;
}
