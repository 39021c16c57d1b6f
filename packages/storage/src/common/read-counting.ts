/** Attributes the engine's read counters to a request, by taking their difference within one synchronous step. */
import { readCounts } from '@tessera/engine';
import type { RequestWork } from './reply.ts';

const baseline = { ...readCounts };

/** Call before a request starts reading. */
export function startCountingReads(): void {
  baseline.blocksUsed = readCounts.blocksUsed;
  baseline.blockReads = readCounts.blockReads;
  baseline.blockReadBytes = readCounts.blockReadBytes;
  baseline.keysSkipped = readCounts.keysSkipped;
  baseline.deletesSkipped = readCounts.deletesSkipped;
}

/** Adds the reads since the last call of either function to `work`. */
export function countReads(work: RequestWork): void {
  work.blocksUsed += readCounts.blocksUsed - baseline.blocksUsed;
  work.blockReads += readCounts.blockReads - baseline.blockReads;
  work.blockReadBytes += readCounts.blockReadBytes - baseline.blockReadBytes;
  work.keysSkipped += readCounts.keysSkipped - baseline.keysSkipped;
  work.deletesSkipped += readCounts.deletesSkipped - baseline.deletesSkipped;
  startCountingReads();
}
