/**
 * An incremental backup records the checksums of the whole state of its source, and a restore compares the target with
 * them. That detects a chain that lacks a change, whatever the cause.
 */

import { compareBytes, endsNoLater, type KeyRange, plural, rangesOverlap, without } from '@tessera/base';
import type { Client } from '@tessera/client';
import { sleep } from '@tessera/env';
import { BackupError } from '../common/backup-error.ts';
import { BulkCluster } from '../common/bulk-cluster.ts';
import { describeRange } from '../common/describe.ts';
import type { ChainBackup } from '../format/chain.ts';
import type { PrefixMove } from '../restore/prefix-move.ts';
import { withRestoredSnapshot } from '../restore/restore-checksum.ts';
import type { RangeListener } from '../snapshot/range-backup.ts';
import {
  type Checksum,
  type ChecksumRead,
  isSameChecksum,
  type RangeChecksum,
  readChecksumOfEach,
  readChecksums,
  readFirstChecksum,
} from './checksums.ts';
import { unstableRanges } from './difference.ts';
import { restMsAfter } from './pass.ts';

/** After this many attempts, a part that imports or deletions keep changing gets no checksum. */
const ATTEMPTS_MAX = 3;

/**
 * Must be called after the files of the backup were written. It leaves out the ranges whose snapshot may have changed
 * since the backup began, because the files may have another version of it.
 */
export async function readStateChecksums(
  cluster: BulkCluster,
  ranges: readonly KeyRange[],
  read: ChecksumRead,
  progress: RangeListener['regions'],
  bytesPerSec = 0,
): Promise<RangeChecksum[]> {
  const stable: RangeChecksum[][] = [];
  let remaining = ranges;
  for (let attempt = 1; attempt <= ATTEMPTS_MAX && remaining.length > 0; attempt++) {
    const parts = await (bytesPerSec === 0
      ? readChecksums(cluster, remaining, read, progress)
      : readPaced(cluster, remaining, read, bytesPerSec));
    const unstable = await unstableRanges(cluster.client, read.ts, false);
    const { kept = [], spoiled = [] } = Object.groupBy(parts, (part) =>
      unstable.some((range) => rangesOverlap(range, part)) ? 'spoiled' : 'kept',
    );
    stable.push(kept);
    remaining = without(spoiled, unstable);
  }
  return stable.flat().sort((a, b) => compareBytes(a.startKey, b.startKey));
}

async function readPaced(
  cluster: BulkCluster,
  ranges: readonly KeyRange[],
  read: ChecksumRead,
  bytesPerSec: number,
): Promise<RangeChecksum[]> {
  const { clock } = cluster;
  const parts: RangeChecksum[] = [];
  for (let [range, ...rest] = ranges; range !== undefined;) {
    const beganMs = clock.monotonicMs();
    const part = await readFirstChecksum(cluster, range, read);
    parts.push(part);
    await sleep(clock, restMsAfter(clock.monotonicMs() - beganMs, part.bytes, bytesPerSec), read.signal);
    [range, ...rest] = [...without([range], [part]), ...rest];
  }
  return parts;
}

export interface StateCheck {
  /** The keys of the source that were restored, and where they went. */
  readonly ranges: readonly KeyRange[];
  readonly move: PrefixMove | undefined;
  /** Set if the target may have keys of its own wherever the source has none. */
  readonly allowsOwnKeys: boolean;
  readonly signal: AbortSignal | undefined;
}

/** Rejects unless the target has the state that the backup has recorded. Returns whether there was anything to compare. */
export async function checkRestoredState(
  client: Client,
  { meta, storage }: ChainBackup,
  { ranges, move, allowsOwnKeys, signal }: StateCheck,
): Promise<boolean> {
  const isRestored = (part: KeyRange): boolean =>
    ranges.some((range) => compareBytes(range.startKey, part.startKey) <= 0 && endsNoLater(part.endKey, range.endKey));
  const parts = meta.state.filter((part) => isRestored(part) && !(allowsOwnKeys && part.pairs === 0));
  if (parts.length === 0) return false;
  const inTarget = (range: KeyRange): KeyRange => move?.range(range) ?? range;
  using cluster = new BulkCluster(client);
  const checksums = await withRestoredSnapshot(client, meta.endVersion, ranges.map(inTarget), (ts) =>
    readChecksumOfEach(cluster, parts.map(inTarget), { raw: false, ts, signal }),
  );
  for (const [i, part] of parts.entries()) {
    const found = checksums[i] as Checksum;
    if (isSameChecksum(part, found, move !== undefined)) continue;
    const counts =
      found.pairs === part.pairs ? 'other contents' : `${plural(found.pairs, 'key')} instead of ${part.pairs}`;
    throw new BackupError(
      'Backup:Failed',
      `checksum mismatch after the restore: the range ${describeRange(part)} differs from what the source had when ` +
        `${storage.url} was taken, and has ${counts}. The chain lacks a change of the source, or a client has written ` +
        'to the target. Restore a full backup into an empty cluster, or pass --no-checksum to accept this state',
    );
  }
  return true;
}
