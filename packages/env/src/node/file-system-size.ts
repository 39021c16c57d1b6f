/**
 * The size of a file system. Its blocks are counted in `f_frsize`. `f_bsize` is only the preferred size of a transfer, and is
 * 256 times as large on a bind mount of Docker Desktop (virtiofs).
 */
import type { StatsFs } from 'node:fs';

/** An `f_bsize` up to this size is also the unit of the counts. */
const USUAL_BLOCK_BYTES = 4096;
/** The results of `stat`, by file system type and `f_bsize`. */
const blockSizes = new Map<string, number>();

/** `found` is the result of `statfs` for `path`. */
export function fileSystemSize(
  path: string,
  found: Pick<StatsFs, 'type' | 'bsize' | 'blocks' | 'bavail'> & { readonly frsize?: number },
): { readonly totalBytes: number; readonly freeBytes: number } {
  const blockBytes = found.frsize || blockBytesOf(path, found);
  return { totalBytes: blockBytes * found.blocks, freeBytes: blockBytes * found.bavail };
}

/** Older versions of Node.js do not report `f_frsize`, so the program `stat` is run once if the two may differ. */
function blockBytesOf(path: string, { type, bsize }: Pick<StatsFs, 'type' | 'bsize'>): number {
  if (bsize <= USUAL_BLOCK_BYTES || process.platform !== 'linux') return bsize;
  const key = `${type} ${bsize}`;
  if (!blockSizes.has(key)) {
    const { spawnSync } = process.getBuiltinModule('node:child_process');
    const { stdout } = spawnSync('stat', ['-f', '-c', '%S', '--', path], { encoding: 'utf8', timeout: 1000 });
    blockSizes.set(key, Number(stdout) || bsize);
  }
  return blockSizes.get(key) ?? bsize;
}
