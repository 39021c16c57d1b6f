/** Compares the transactional keys of the two databases by the checksums that their stores compute. */
import { type KeyRange, must, overlapOf, settleAll } from '@tessera/base';
import type { Client } from '@tessera/client';
import { keyLayoutOf } from '@tessera/client/extension';
import type { DataSet } from '../common/inventory.ts';
import { SafePoint } from '../common/safe-point.ts';
import { scanBoundsOf } from '../restore/check-empty.ts';
import {
  type Checksum,
  type ChecksumRead,
  isSameChecksum,
  readChecksum,
  readChecksumOfEach,
  readFirstChecksum,
} from '../verify/checksums.ts';
import { checkNotCollected, findDifference } from '../verify/difference.ts';
import type { CopyContext } from './copy-context.ts';
import { differences, scanPages } from './scan-pages.ts';

/** The target must have at `targetTs` what the source has at `sourceTs`. */
export interface Snapshots {
  readonly sourceTs: bigint;
  readonly targetTs: bigint;
}

export interface Comparison {
  readonly mismatches: readonly KeyRange[];
  /** The number and the size of the keys in the ranges that are equal. */
  readonly pairs: number;
  readonly bytes: number;
}

export interface Difference {
  readonly set: DataSet;
  readonly range: KeyRange;
  /** The first key that differs, with its keyspace prefix. */
  readonly firstKey: Uint8Array;
}

/** The result of comparing the start of a range. */
export interface PartComparison {
  readonly endKey: Uint8Array;
  readonly bytes: number;
  readonly difference?: Difference | undefined;
}

/** Divides the transactional keys at the source's region boundaries, so that a mismatch concerns a small range. */
export async function comparedRanges({ scope, source }: CopyContext): Promise<KeyRange[]> {
  return await source.partsOf(scope.transactional);
}

/** Compares at full speed. The caller holds the source's GC. */
export async function compareChecksums(
  context: CopyContext,
  ranges: readonly KeyRange[],
  snapshots: Snapshots,
): Promise<Comparison> {
  const { lease } = context;
  const result = { mismatches: [] as KeyRange[], pairs: 0, bytes: 0 };
  await using _ = await SafePoint.hold(lease.cluster.client, snapshots.targetTs, {
    id: 'copy-target',
    superseded: lease.signal,
  });
  const [ofSource, ofTarget] = await settleAll([
    readChecksumOfEach(context.source, ranges, readAt(context, snapshots.sourceTs)),
    readChecksumOfEach(lease.cluster, ranges, readAt(context, snapshots.targetTs)),
  ]);
  for (const [i, range] of ranges.entries()) {
    const [wanted, found] = [ofSource[i] as Checksum, ofTarget[i] as Checksum];
    if (!isSameChecksum(wanted, found)) result.mismatches.push(range);
    else [result.pairs, result.bytes] = [result.pairs + found.pairs, result.bytes + found.bytes];
  }
  return result;
}

/** Compares as much as one request to the source covers. It holds no GC, and rejects if GC has interfered. */
export async function compareFirstPart(
  context: CopyContext,
  rest: KeyRange,
  snapshots: Snapshots,
): Promise<PartComparison> {
  const { source, lease } = context;
  const wanted = await readFirstChecksum(source, rest, readAt(context, snapshots.sourceTs));
  const found = await readChecksum(lease.cluster, [wanted], readAt(context, snapshots.targetTs));
  const { startKey, endKey, bytes } = wanted;
  return { endKey, bytes, difference: await differenceIn(context, { startKey, endKey }, snapshots, [wanted, found]) };
}

/** Returns undefined if the range is equal, except where an import or a range deletion has just changed the source. */
export async function differenceIn(
  context: CopyContext,
  range: KeyRange,
  snapshots: Snapshots,
  known?: readonly [Checksum, Checksum],
): Promise<Difference | undefined> {
  const { source, lease, scope } = context;
  const { sourceTs, targetTs } = snapshots;
  const read = (ranges: readonly KeyRange[]) => readBoth(context, ranges, snapshots);
  const sides = { source: source.client, ts: sourceTs, isRaw: false, read };
  const parts = await findDifference(sides, range, known ?? (await read([range])));
  if (parts === undefined) return undefined;
  const set = must(
    scope.transactional.find((one) => overlapOf(one, range)),
    'a compared range is within a data set',
  );
  const [from, to] = [context.sourceClientOf(set.keyspace?.id), lease.clientOf(set.keyspace?.id)];
  let firstKey: Uint8Array | undefined;
  for (const part of parts) firstKey ??= await firstDifferingKey(context, [from, to], part, snapshots);
  await checkNotCollected(lease.cluster.client, targetTs);
  return { set, range, firstKey: firstKey ?? range.startKey };
}

async function firstDifferingKey(
  { lease }: CopyContext,
  [source, target]: readonly [Client, Client],
  range: KeyRange,
  { sourceTs, targetTs }: Snapshots,
): Promise<Uint8Array | undefined> {
  const bounds = scanBoundsOf(source, range, false);
  const pagesOf = async (client: Client, ts: bigint) => {
    const snapshot = await client.snapshot(ts);
    return scanPages((options) => snapshot.scan(options), bounds, lease.signal);
  };
  for await (const [write] of differences(await pagesOf(source, sourceTs), await pagesOf(target, targetTs)))
    if (write !== undefined) return keyLayoutOf(source).withPrefix(write.key, false);
  return undefined;
}

function readBoth(
  context: CopyContext,
  ranges: readonly KeyRange[],
  { sourceTs, targetTs }: Snapshots,
): Promise<[Checksum, Checksum]> {
  return Promise.all([
    readChecksum(context.source, ranges, readAt(context, sourceTs)),
    readChecksum(context.lease.cluster, ranges, readAt(context, targetTs)),
  ]);
}

export function readAt({ scope, lease }: CopyContext, ts: bigint): ChecksumRead {
  return { raw: false, ts, apiVersion: scope.api === 'V2' ? 2 : 0, signal: lease.signal };
}
