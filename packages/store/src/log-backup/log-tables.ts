/**
 * What tables hold that were ingested, for the log backup: BR leaves this to whoever loads them, and refuses where a log runs. Here the leader reads the range
 * of the tables from the region, with versions of any age, and writes them as one unit that carries the moment of the ingestion. Whoever loads them is
 * told of success only when the log has them; until then a crash leaves tables that nobody was promised.
 */
import { compareBytes } from '@tessera/base';
import { DATA_END_KEY, txnDataKey } from '@tessera/codec';
import type { Tasks } from '@tessera/env';
import type { PdClient } from '@tessera/pd-client';
import type { SSTMeta } from '@tessera/proto/import_sstpb';
import type { RaftStore, RegionKv } from '@tessera/raftstore';
import { type KeyRange, laterEnd, rangeOfTable } from '../feed/loaded-ranges.ts';
import type { LogFiles } from './log-files.ts';
import type { RawClock } from './raw-clock.ts';
import { RegionLog } from './region-log.ts';
import { scanRegion } from './region-scan.ts';

/** In memory at a time, packed beside it. */
const FLUSH_BYTES = 16 * 1024 * 1024;

export interface TableWorld {
  readonly tasks: Tasks;
  readonly pd: PdClient;
  readonly kv: RegionKv;
  readonly rawClock: RawClock | undefined;
}

/** Rejects when the place can not be written. `resolvedTs`: everything up to it is in the log already. */
export async function logTables(
  { tasks, pd, kv, rawClock }: TableWorld,
  files: LogFiles,
  peer: NonNullable<ReturnType<RaftStore['peers']['get']>>,
  tables: readonly SSTMeta[],
  resolvedTs: bigint,
): Promise<undefined> {
  const snapshot = kv.localSnapshot(peer);
  if (snapshot.kind === 'refused') throw new Error(snapshot.error.message);
  snapshot.retain();
  try {
    const ingestedTs = await pd.getTimestamp();
    const log = new RegionLog(peer.region, { hasRawVersions: rawClock !== undefined });
    const write = (): Promise<void> =>
      files.write({ changes: [log.take()], flushTs: ingestedTs, resolvedTs, ingestedTs });
    for (const { start, end } of joined(tables.map(rangeOfTable))) {
      const range = { lower: txnDataKey(start), upper: end.length === 0 ? DATA_END_KEY : txnDataKey(end) };
      for await (const _ of scanRegion(snapshot, log, { since: 0n, raw: rawClock !== undefined, range })) {
        if (log.sizeBytes >= FLUSH_BYTES) await write();
        await new Promise<void>((resolve) => tasks.defer(resolve));
      }
    }
    await write();
  } finally {
    snapshot.release();
  }
}

/** Those of different column families are the same. */
function joined(ranges: readonly KeyRange[]): KeyRange[] {
  const all: KeyRange[] = [];
  for (const range of ranges.toSorted((a, b) => compareBytes(a.start, b.start))) {
    const last = all.at(-1);
    const isApart = last === undefined || (last.end.length > 0 && compareBytes(range.start, last.end) > 0);
    if (isApart) all.push(range);
    else all[all.length - 1] = { start: last.start, end: laterEnd(last.end, range.end) };
  }
  return all;
}
