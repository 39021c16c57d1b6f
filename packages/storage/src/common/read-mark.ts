/** Attributes the engine's read counters to a request, by taking their difference within one synchronous step. */
import { readCounts } from '@tessera/engine';
import type { RequestWork } from './reply.ts';

const mark = { ...readCounts };

/** Call before a request starts reading. */
export function markReads(): void {
  mark.blocksUsed = readCounts.blocksUsed;
  mark.blockReads = readCounts.blockReads;
  mark.blockReadBytes = readCounts.blockReadBytes;
  mark.keysSkipped = readCounts.keysSkipped;
  mark.deletesSkipped = readCounts.deletesSkipped;
}

/** Adds the reads since the last mark to `work`. */
export function countReads(work: RequestWork): void {
  work.blocksUsed += readCounts.blocksUsed - mark.blocksUsed;
  work.blockReads += readCounts.blockReads - mark.blockReads;
  work.blockReadBytes += readCounts.blockReadBytes - mark.blockReadBytes;
  work.keysSkipped += readCounts.keysSkipped - mark.keysSkipped;
  work.deletesSkipped += readCounts.deletesSkipped - mark.deletesSkipped;
  markReads();
}
