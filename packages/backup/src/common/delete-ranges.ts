/** Deletes key ranges in the target of a restore. */

import { compareBytes, earlierEnd, type KeyRange } from '@tessera/base';
import { keyLayoutOf, timeoutOf } from '@tessera/client/extension';
import { Tikv } from '@tessera/proto/tikvpb';
import { BackupError } from './backup-error.ts';
import { type BulkCluster, Retry, regionContextOf } from './bulk-cluster.ts';

const DELETE_TIMEOUT_MS = 60_000;

/** Deletes all versions in ranges of store keys, region by region. Raw keys must be those of API V2. */
export async function deleteRanges(
  cluster: BulkCluster,
  ranges: readonly KeyRange[],
  isRaw: boolean,
  signal: AbortSignal | undefined,
): Promise<void> {
  for (const range of ranges) {
    let startKey: Uint8Array | undefined = range.startKey;
    while (startKey !== undefined) {
      const rest: KeyRange = { startKey, endKey: range.endKey };
      const attempt = (): Promise<Uint8Array> => deleteInFirstRegion(cluster, rest, isRaw);
      const endKey: Uint8Array = await cluster.retrying('failed to apply a range deletion', attempt, signal);
      startKey = compareBytes(endKey, range.endKey) === 0 ? undefined : endKey;
    }
  }
}

/** Returns the key up to which the range was deleted. */
async function deleteInFirstRegion(cluster: BulkCluster, range: KeyRange, isRaw: boolean): Promise<Uint8Array> {
  const clientContext = keyLayoutOf(cluster.client);
  const found = await cluster.regionOf(range.startKey, isRaw);
  const { region, leader } = found;
  const endKey = earlierEnd(clientContext.keyOfBoundary(region.endKey, isRaw), range.endKey);
  const context = { ...regionContextOf(found), apiVersion: clientContext.apiVersion };
  const request = { context, startKey: range.startKey, endKey };
  const options = { timeoutMs: timeoutOf(cluster.client, DELETE_TIMEOUT_MS) };
  const send = async () => {
    const store = await cluster.store(leader.storeId);
    return await (isRaw
      ? store.unary(Tikv.RawDeleteRange, request, options)
      : store.unary(Tikv.KvDeleteRange, request, options));
  };
  const { regionError, error } = await send().catch((cause: unknown) => {
    cluster.suspect(leader.storeId);
    throw new Retry(cause);
  });
  if (regionError !== undefined) throw new Retry(regionError.message);
  if (error !== '') throw new BackupError('Backup:Failed', `failed to delete a range in region ${region.id}: ${error}`);
  return endKey;
}
