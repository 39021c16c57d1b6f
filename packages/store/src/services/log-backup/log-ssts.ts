/**
 * Adds the contents of ingested SST files to the log backup. (BR instead rejects ingestion while a log is running.) The
 * leader reads the files' range from the region, with versions of any age, and writes it as a unit that carries the
 * ingestion timestamp. The ingestion is acknowledged only after that, and after a crash the next leader repeats it.
 */
import type { KeyRange } from '@tessera/base';
import { type MemoryShare, Reservation, type Tasks } from '@tessera/env';
import type { PdClient } from '@tessera/pd-client';
import type { RegionKv, Replica } from '@tessera/raftstore';
import type { LogFiles } from './log-files.ts';
import type { RawClock } from './raw-clock.ts';
import { RegionLog } from './region-log.ts';
import { dataRangeOf, scanRegion } from './region-scan.ts';

/** The maximum size of buffered changes. Their compressed copy needs additional memory. */
const FLUSH_BYTES = 8 * 1024 * 1024;
/** The size at which they are written while the store has no free memory. */
const FLUSH_BYTES_MIN = 512 * 1024;

export interface IngestionContext {
  readonly memory: MemoryShare;
  readonly tasks: Tasks;
  readonly pd: PdClient;
  readonly kv: RegionKv;
  readonly rawClock: RawClock | undefined;
}

/** Rejects if the log storage cannot be written. The log already holds every change up to `resolvedTs`. */
export async function logIngestion(
  { memory, tasks, pd, kv, rawClock }: IngestionContext,
  files: LogFiles,
  peer: Replica,
  ingested: KeyRange,
  resolvedTs: bigint,
): Promise<void> {
  const snapshot = kv.localSnapshot(peer.region.id);
  if (snapshot.kind === 'refused') throw new Error(snapshot.error.message);
  snapshot.retain();
  try {
    using buffered = new Reservation(memory);
    const ingestedTs = await pd.getTimestamp();
    const log = new RegionLog(peer.region, { hasRawVersions: rawClock !== undefined });
    const write = (): Promise<void> =>
      files.write({ changes: [log.take()], flushTs: ingestedTs, resolvedTs, ingestedTs });
    const range = dataRangeOf(ingested);
    for await (const _ of scanRegion(snapshot, log, { since: 0n, raw: rawClock !== undefined, range })) {
      buffered.resize(2 * log.sizeBytes);
      if (log.sizeBytes >= (memory.budget.freeBytes > 0 ? FLUSH_BYTES : FLUSH_BYTES_MIN)) await write();
      await tasks.background.yield();
    }
    await write();
  } finally {
    snapshot.release();
  }
}
