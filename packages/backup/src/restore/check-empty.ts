/** Checks that a cluster has neither keys nor deletion records that would hide the restored keys. */

import { equalBytes, type KeyRange, quoteKey } from '@tessera/base';
import type { Client } from '@tessera/client';
import { keyLayoutOf } from '@tessera/client/extension';
import { BackupError } from '../common/backup-error.ts';
import { BulkCluster, type ChangeOptions } from '../common/bulk-cluster.ts';
import { deleteRanges } from '../common/delete-ranges.ts';
import { isVersionedKey, scanEndOf } from '../common/inventory.ts';
import { dryRun } from '../snapshot/range-backup.ts';

/** Rejects with the reason if any of the ranges is not empty. */
export async function checkEmpty(client: Client, isRaw: boolean, ranges: readonly KeyRange[]): Promise<void> {
  for (const range of ranges) {
    const key = await firstKey(client, range, isRaw);
    if (key !== undefined) {
      const text = `the target is not empty: it has keys in the range of the backup, such as ${quoteKey(key)}`;
      throw new BackupError('Backup:Refused', `${text}. Restore into an empty cluster, or pass --allow-non-empty`);
    }
    // Restored keys keep their commit timestamps, so a newer deletion would hide them.
    if (await hasDeletions(client, range, isRaw)) {
      const text =
        'keys in the range of the backup were deleted in the target, and these deletions would hide restored keys';
      throw new BackupError('Backup:Refused', `${text}. Restore into a new cluster, or pass --allow-non-empty`);
    }
  }
}

/** Whether the ranges show no trace of any write. */
export async function isPristine(client: Client, isRaw: boolean, ranges: readonly KeyRange[]): Promise<boolean> {
  for (const range of ranges) {
    if ((await firstKey(client, range, isRaw)) !== undefined || (await hasDeletions(client, range, isRaw)))
      return false;
  }
  return true;
}

/** The range must have no live keys, so that everything an incremental backup finds in it is a deletion. */
async function hasDeletions(client: Client, range: KeyRange, raw: boolean): Promise<boolean> {
  // Deleting a raw key in API V1 leaves no record.
  if (raw && keyLayoutOf(client).apiVersion !== 2) return false;
  return (await dryRun(client, range, { raw, since: 1n, ts: await client.pd.getTimestamp() })).length > 0;
}

async function firstKey(client: Client, range: KeyRange, isRaw: boolean): Promise<Uint8Array | undefined> {
  const bounds = { ...scanBoundsOf(client, range, isRaw), keyOnly: true };
  if (isRaw) {
    for await (const { key } of client.raw.scan(bounds))
      if (keyLayoutOf(client).apiVersion === 2 || !isVersionedKey(key)) return key;
    return undefined;
  }
  for await (const { key } of (await client.snapshot()).scan({ ...bounds, limit: 1 })) return key;
  return undefined;
}

/** Converts a range of stored keys into the bounds of a scan by `client`, which adds the keyspace prefix itself. */
export function scanBoundsOf(
  client: Client,
  { startKey, endKey }: KeyRange,
  isRaw: boolean,
): { readonly start: Uint8Array; readonly end?: Uint8Array } {
  const prefixBytes = keyLayoutOf(client).prefix(isRaw).length;
  const start = startKey.subarray(prefixBytes);
  const isOpen = endKey.length === 0 || equalBytes(endKey, keyLayoutOf(client).range(isRaw).endKey);
  return isOpen ? { start } : { start, end: scanEndOf({ startKey, endKey }).subarray(prefixBytes) };
}

/** Deletes all keys of one kind in the ranges. */
export async function clearRanges(
  client: Client,
  isRaw: boolean,
  ranges: readonly KeyRange[],
  options: ChangeOptions,
): Promise<void> {
  const { signal } = options;
  if (!isRaw || keyLayoutOf(client).apiVersion === 2) {
    using cluster = new BulkCluster(client);
    return await deleteRanges(cluster, ranges, isRaw, options);
  }
  // In API V1, a range deletion would also destroy the long values of transactions.
  for (const range of ranges) {
    for await (const page of client.raw.scanPages({ ...scanBoundsOf(client, range, true), keyOnly: true, signal })) {
      await client.raw.batchDelete(page.map(({ key }) => key).filter((key) => !isVersionedKey(key)));
    }
  }
}
