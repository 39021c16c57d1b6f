/**
 * What the history records mean for a reader of the past:
 *
 *                                        snapshot or flashback before it   incremental backup across it
 *   a range deletion                     fails, if the range had data      has the range in full
 *   an ingestion with old timestamps     fails, unless it is running       has the range in full
 *   a restore or a copy                  fails                             has the range in full
 *   a fork                               fails, if it was undone           fails, or its restore does
 *   a recovery that began a timeline     fails                             fails
 */
import { clip, type KeyRange, rangesOverlap, unionOf } from '@tessera/base';
import { laterTs } from '@tessera/codec/timestamp';
import { forkOf, type Restart } from './forks.ts';
import type { HistoryRecords } from './history-records.ts';
import { type Ingestion, type RangeDeletion, takesFromSnapshot } from './range-records.ts';

/** The reason why a timestamp cannot be used. */
export type Obstacle =
  | { readonly kind: 'missing-history'; readonly startTs: bigint }
  | { readonly kind: 'deletion'; readonly last: RangeDeletion; readonly count: number }
  | { readonly kind: 'fork'; readonly restart: Restart }
  | { readonly kind: 'ingestion'; readonly last: Ingestion };

/** Returns the earliest timestamp at which all transactional keys of the range have a history. */
export async function historyStart(history: HistoryRecords, range: KeyRange): Promise<bigint> {
  const restores = clip(await history.restoresSince(0n, false), range);
  return restores.reduce((ts, { historyTs }) => laterTs(ts, historyTs), 0n);
}

/** Returns why a read of `range` at `ts` would omit keys, if it would. */
export async function obstacleToSnapshot(
  history: HistoryRecords,
  range: KeyRange,
  ts: bigint,
): Promise<Obstacle | undefined> {
  const startTs = await historyStart(history, range);
  if (ts < startTs) return { kind: 'missing-history', startTs };
  const deletions = clip(await history.deletions.since(ts), range).filter((one) => takesFromSnapshot(one, ts));
  const last = deletions.at(-1);
  return last && { kind: 'deletion', last, count: deletions.length };
}

/** Like {@link obstacleToSnapshot}, but also reports if the snapshot differs from what the database had at the time. */
export async function obstacleToPastState(
  history: HistoryRecords,
  range: KeyRange,
  ts: bigint,
): Promise<Obstacle | undefined> {
  const obstacle = await obstacleToSnapshot(history, range, ts);
  if (obstacle !== undefined) return obstacle;
  const restart = forkOf(await history.restartsSince(ts), { ts });
  if (restart !== undefined) return { kind: 'fork', restart };
  const last = await lateIngestion(history, range, ts);
  return last && { kind: 'ingestion', last };
}

/** Returns the last ingestion that added versions up to `ts` after `ts`, and so has changed the snapshot at that time. */
export async function lateIngestion(
  history: HistoryRecords,
  range: KeyRange,
  ts: bigint,
): Promise<Ingestion | undefined> {
  return (await history.ingestions.since(ts)).findLast((one) => one.oldestTs <= ts && rangesOverlap(one, range));
}

/** The ranges in which a scan for recent commits would not find all changes. Each list is sorted and disjoint. */
export interface RewrittenRanges {
  /** Keys have disappeared without a trace, so a restore must clear these ranges first. */
  readonly deleted: readonly KeyRange[];
  /** Versions have arrived with old timestamps. */
  readonly ingested: readonly KeyRange[];
}

export async function rangesRewrittenSince(
  history: HistoryRecords,
  range: KeyRange,
  isRaw: boolean,
  since: bigint,
): Promise<RewrittenRanges> {
  const [deletions, ingestions, restores] = await Promise.all([
    history.deletions.since(since),
    history.ingestions.since(since),
    history.restoresSince(since, isRaw),
  ]);
  const late = ingestions.filter(({ oldestTs }) => oldestTs <= since);
  return {
    deleted: unionOf(clip([...deletions, ...late.filter(({ hasDeletes }) => hasDeletes)], range)),
    ingested: unionOf(clip([...late, ...restores], range)),
  };
}
