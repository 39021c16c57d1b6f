/**
 * Decides whether different checksums prove that a replica of the data, such as a standby or a backup, differs from its
 * source at a timestamp. The snapshot of a source is immutable, except that a later range deletion, an ingestion or GC
 * can change it. Each of those is recorded in PD before it takes effect, so PD is consulted after the checksums were read.
 *
 * The history records can only excuse a difference, and only one that is recent. An event that they lack is therefore
 * reported.
 */
import { type KeyRange, without } from '@tessera/base';
import type { Client } from '@tessera/client';
import { highestSafePoint, laterTs } from '@tessera/codec';
import { HistoryRecords, OUTCOME_WINDOW } from '@tessera/history';
import { gcSafePoints } from '@tessera/pd-client';
import { BackupError } from '../common/backup-error.ts';
import { rangesText } from '../common/describe.ts';
import { type Checksum, isSameChecksum } from './checksums.ts';

/** TiDB destroys a dropped table on each store separately, and retries a store every ten minutes. This is an hour. */
const GARBAGE_WINDOW = 120n * OUTCOME_WINDOW;
/** Each attempt leaves out more ranges. Only a stream of deletions or ingestions all over the range needs more. */
const ATTEMPTS_MAX = 4;

/** The comparison says nothing about the data, and must be repeated at a later timestamp. */
export class InconclusiveError extends BackupError {
  constructor(message: string) {
    super('Backup:Failed', message);
  }
}

/** Returns the ranges in which two reads of the snapshot at `ts` may give different results. */
export async function unstableRanges({ pd }: Client, ts: bigint, isRaw: boolean): Promise<KeyRange[]> {
  const history = new HistoryRecords(pd);
  const [deletions, ingestions, restores] = await Promise.all([
    history.deletions.since(laterTs(0n, ts - GARBAGE_WINDOW)),
    history.ingestions.since(ts),
    history.restoresSince(ts, isRaw),
  ]);
  return [...deletions.filter(({ endTs, isGarbage }) => endTs > ts || isGarbage), ...ingestions, ...restores];
}

/** Rejects if GC may have removed versions that a read at `ts` needed. */
export async function checkNotCollected({ pd }: Client, ts: bigint): Promise<void> {
  if (highestSafePoint(await gcSafePoints(pd, true)) > ts)
    throw new InconclusiveError(`garbage collection has passed timestamp ${ts} during the comparison`);
}

export interface Sides {
  readonly source: Client;
  /** The timestamp of the source's snapshot. */
  readonly ts: bigint;
  readonly isRaw: boolean;
  /** Further ranges in which a difference proves nothing. */
  readonly ignored?: readonly KeyRange[];
  /** Returns the checksums that the source and the replica have of sorted, disjoint ranges. */
  read(ranges: readonly KeyRange[]): Promise<readonly [Checksum, Checksum]>;
}

/**
 * Returns the parts of the range of which at least one differs, or undefined if the range is equal wherever it is stable.
 * `first` is the result of `read` for the whole range.
 */
export async function findDifference(
  { source, ts, isRaw, ignored = [], read }: Sides,
  range: KeyRange,
  first: readonly [Checksum, Checksum],
): Promise<readonly KeyRange[] | undefined> {
  let [ranges, checksums] = [[range], first];
  for (let attempt = 1; !isSameChecksum(...checksums); attempt++) {
    // A replica may learn of an event a little later than its record says.
    const unstable = await unstableRanges(source, laterTs(0n, ts - OUTCOME_WINDOW), isRaw);
    const stable = without(ranges, [...unstable, ...ignored]);
    if (rangesText(stable) === rangesText(ranges)) {
      await checkNotCollected(source, ts);
      return ranges;
    }
    if (stable.length === 0) break;
    if (attempt === ATTEMPTS_MAX) throw new InconclusiveError('range deletions or imports keep changing the source');
    [ranges, checksums] = [stable, await read(stable)];
  }
  return undefined;
}
