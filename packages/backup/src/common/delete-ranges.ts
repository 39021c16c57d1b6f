/** Deletes key ranges in the target of a restore. */

import { type KeyRange, unionOf } from '@tessera/base';
import { keyLayoutOf, type RangeFence, timeoutOf } from '@tessera/client/extension';
import { Tikv } from '@tessera/proto/tikvpb';
import { BackupError } from './backup-error.ts';
import { type BulkCluster, type ChangeOptions, type LedRegion, Retry, regionContextOf } from './bulk-cluster.ts';

const DELETE_TIMEOUT_MS = 60_000;
const REGIONS_PER_STORE = 32;

/** Deletes all versions in ranges of store keys. Raw keys must be those of API V2. */
export async function deleteRanges(
  cluster: BulkCluster,
  ranges: readonly KeyRange[],
  isRaw: boolean,
  { signal, fence }: ChangeOptions,
): Promise<void> {
  const what = 'failed to apply a range deletion';
  const options = { what, form: isRaw ? 'raw' : 'txn', perStore: REGIONS_PER_STORE, signal } as const;
  await cluster.visit(unionOf(ranges), options, async ([part]) => {
    for (const range of part.ranges) await deleteInRegion(cluster, part, range, isRaw, fence);
    return [];
  });
}

async function deleteInRegion(
  cluster: BulkCluster,
  found: LedRegion,
  range: KeyRange,
  isRaw: boolean,
  fence: RangeFence | undefined,
): Promise<void> {
  const { region, leader } = found;
  const context = { ...regionContextOf(found, fence), apiVersion: keyLayoutOf(cluster.client).apiVersion };
  const request = { context, ...range };
  const options = { timeoutMs: timeoutOf(cluster.client, DELETE_TIMEOUT_MS) };
  const { regionError, error } = await cluster.call(leader.storeId, (store) =>
    isRaw ? store.unary(Tikv.RawDeleteRange, request, options) : store.unary(Tikv.KvDeleteRange, request, options),
  );
  if (regionError !== undefined) throw new Retry(regionError.message);
  if (error !== '') throw new BackupError('Backup:Failed', `failed to delete a range in region ${region.id}: ${error}`);
  fence?.noteChange();
}
