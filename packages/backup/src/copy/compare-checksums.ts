/** Compares the transactional keys of the two databases by the checksums that their stores compute. */
import type { KeyRange } from '@tessera/base';
import type { BulkCluster } from '../common/bulk-cluster.ts';
import { runConcurrently } from '../common/run-concurrently.ts';
import { SafePoint } from '../common/safe-point.ts';
import { type Sums, sumsOf } from '../restore/restore-checksum.ts';
import { dryRunOn } from '../snapshot/range-backup.ts';
import type { CopyContext } from './copy-context.ts';

/** The number of regions that a backup of three stores reads at a time. */
const RANGES_AT_ONCE = 6;

export interface Comparison {
  readonly mismatches: readonly KeyRange[];
  /** The number and the size of the keys in the ranges that are equal. */
  readonly pairs: number;
  readonly bytes: number;
}

/** Divides the transactional keys at the source's region boundaries, so that a mismatch concerns a small range. */
export async function comparedRanges({ scope, source }: CopyContext): Promise<KeyRange[]> {
  const ranges: KeyRange[][] = [];
  for (const set of scope.transactional) ranges.push(await source.partsOf(set, false));
  return ranges.flat();
}

/** The caller holds the source's GC at `sourceTs`. */
export async function compareChecksums(
  context: CopyContext,
  ranges: readonly KeyRange[],
  [sourceTs, targetTs]: readonly [bigint, bigint],
): Promise<Comparison> {
  const { source, lease } = context;
  const result = { mismatches: [] as KeyRange[], pairs: 0, bytes: 0 };
  const hold = await SafePoint.hold(lease.cluster.client, targetTs, { id: 'copy-target' });
  try {
    await runConcurrently(ranges, RANGES_AT_ONCE, async (range) => {
      const [wanted, found] = await Promise.all([
        checksumOf(context, source, range, sourceTs),
        checksumOf(context, lease.cluster, range, targetTs),
      ]);
      if (wanted.crc !== found.crc || wanted.pairs !== found.pairs) result.mismatches.push(range);
      else [result.pairs, result.bytes] = [result.pairs + found.pairs, result.bytes + found.bytes];
    });
  } finally {
    await hold.end(lease.signal.aborted);
  }
  return result;
}

export async function checksumOf(
  { scope, lease }: CopyContext,
  cluster: BulkCluster,
  range: KeyRange,
  ts: bigint,
): Promise<Sums> {
  const apiVersion = scope.api === 'V2' ? 2 : 0;
  return sumsOf(
    await dryRunOn(cluster, range, { raw: false, ts, since: 0n, apiVersion, compress: false, signal: lease.signal }),
  );
}
