/**
 * The size of a file system. Its blocks are counted in `f_frsize`. `f_bsize` is only the preferred size of a transfer, and is
 * 256 times as large on a bind mount of Docker Desktop (virtiofs).
 */
import type { StatsFs } from 'node:fs';

/** `found` is the result of `statfs`. Bun and Deno may report no `frsize`. */
export function fileSystemSize(found: Pick<StatsFs, 'bsize' | 'blocks' | 'bavail'> & { readonly frsize?: number }): {
  readonly totalBytes: number;
  readonly freeBytes: number;
} {
  const blockBytes = found.frsize || found.bsize;
  return { totalBytes: blockBytes * found.blocks, freeBytes: blockBytes * found.bavail };
}
