/**
 * Returns key ranges of a running cluster to an earlier timestamp, in place. Under a range fence, each region writes its
 * old values as new versions (`KvFlashbackToVersion`), all with the timestamp of the fence.
 *
 * The same call finishes an interrupted flashback. Until then, its ranges reject writes and current reads.
 */

import { type KeyRange, overlapOf, prefixRange } from '@tessera/base';
import type { Client } from '@tessera/client';
import { keyLayoutOf, passingFences, type RangeFence } from '@tessera/client/extension';
import { HistoryRecords } from '@tessera/history';
import { Tikv } from '@tessera/proto/tikvpb';
import { BackupError } from '../common/backup-error.ts';
import { BulkCluster, Retry, regionContextOf } from '../common/bulk-cluster.ts';
import { checkPastState, warnOfDowntime } from '../common/history-errors.ts';
import { type DataSet, readInventory } from '../common/inventory.ts';
import { findOmittedKeys, warnOfOmitted } from '../common/omitted-keys.ts';
import { SafePoint } from '../common/safe-point.ts';
import type { Progress } from '../snapshot/backup.ts';
import { rangesOfApp } from './app-ranges.ts';
import { expireLeases } from './table-leases.ts';

/** The ranges are unavailable until the last region has finished. */
const REGIONS_PER_STORE = 32; // DRAWN: 1
/** A region of 100 MiB in which every value has changed takes several seconds. */
const CALL_TIMEOUT_MS = 600_000;

const REFUSED = {
  what: 'cannot flash back to',
  advice: 'Choose a later timestamp or a prefix that is not affected, or restore a backup.',
};
const INCOMPLETE = {
  what: 'the flashback has finished, but could not return all keys to',
  advice: 'Restore this range from a backup.',
};

export interface FlashbackOptions {
  /** The timestamp to return to. */
  readonly version: bigint;
  /** Reverts only these store keys. */
  readonly range?: KeyRange | undefined;
  /** Reverts only the data of this application, instead of a range. */
  readonly app?: string | undefined;
  readonly signal?: AbortSignal | undefined;
  /** How long to wait for a store that does not respond, or for a transaction that is committing. Default: three minutes. */
  readonly waitLimitMs?: number | undefined;
  /** Reports progress in regions. */
  readonly progress?: ((done: Progress) => void) | undefined;
}

export interface FlashbackResult {
  readonly regions: number;
  /** The timestamp from which the old values are visible. */
  readonly commitTs: bigint;
  /** Present if the database has keys that were not reverted, or may have. */
  readonly warnings?: readonly string[];
}

export async function flashback(client: Client, options: FlashbackOptions): Promise<FlashbackResult> {
  const { version, range, app } = options;
  using cluster = new BulkCluster(client, options.waitLimitMs);
  const result = await run(cluster, options);
  const warnings = (await new HistoryRecords(client.pd).blindSpots(version))
    .filter(({ kind }) => kind === 'ingestion')
    .map(({ text }) => `keys that were imported after the flashback timestamp may remain, because ${text}`);
  warnings.push(...(await warnOfDowntime(client, version)));
  if (range === undefined && app === undefined) {
    // The ranges of an interrupted flashback reject reads, so the other keys can be listed only now.
    const isCovered = (set: DataSet): boolean =>
      !set.isRaw && overlapOf(set, keyLayoutOf(client).range(false)) !== undefined;
    const omitted = await findOmittedKeys(client, await readInventory(client), isCovered);
    warnings.push(...warnOfOmitted('were not reverted', omitted));
  }
  return warnings.length === 0 ? result : { ...result, warnings };
}

async function run(cluster: BulkCluster, options: FlashbackOptions): Promise<FlashbackResult> {
  const { client } = cluster;
  const { version, app, signal, range = keyLayoutOf(client).range(false) } = options;
  const now = await client.pd.getTimestamp();
  if (version >= now)
    throw new BackupError(
      'Backup:Refused',
      `flashback timestamp ${version} is in the future (the cluster is at ${now})`,
    );
  const safePoint = await SafePoint.hold(client, version, { range });
  using _ = safePoint.renewals;
  using reader = passingFences(client);
  const ranges = app === undefined ? [range] : await rangesOfApp(reader, app, version);
  const check = (texts: typeof REFUSED): Promise<unknown> =>
    Promise.all(ranges.map((one) => checkPastState(client, one, version, texts))).catch(async (error: unknown) => {
      await safePoint.release();
      throw error;
    });
  // The first check spares the writers a fence. Under it, only another tool can still delete or ingest keys.
  await check(REFUSED);
  const result = await cluster.fenced('flashback', ranges, signal, async (fence) => {
    await check(REFUSED);
    await expireLeases(reader, ranges, version, fence, signal);
    return await revert(cluster, ranges, fence, options);
  });
  await check(INCOMPLETE);
  await safePoint.release();
  return result;
}

async function revert(
  cluster: BulkCluster,
  ranges: readonly KeyRange[],
  fence: RangeFence,
  { version, signal, progress }: FlashbackOptions,
): Promise<FlashbackResult> {
  const commitTs = await fence.seal();
  const { apiVersion } = keyLayoutOf(cluster.client);
  const regionIds = new Set<number>();
  let [done, total] = [0, 0];
  const planned = ({ length }: readonly KeyRange[]): void => {
    total = length;
  };
  const what = 'failed to flash back a region';
  await cluster.visit(ranges, { what, form: 'txn', perStore: REGIONS_PER_STORE, signal, planned }, async ([found]) => {
    for (const range of found.ranges) {
      const context = { ...regionContextOf(found, fence), apiVersion };
      const request = { context, ...range, startTs: fence.ownerTs, commitTs, version };
      const { regionError, error } = await cluster.call(found.leader.storeId, (store) =>
        store.unary(Tikv.KvFlashbackToVersion, request, { timeoutMs: CALL_TIMEOUT_MS }),
      );
      if (regionError !== undefined) throw new Retry(regionError.message);
      if (error !== '') throw new BackupError('Backup:Failed', `region ${found.region.id}: ${error}`);
      fence.noteChange();
    }
    regionIds.add(found.region.id);
    done += found.ranges.length;
    progress?.({ done, total: Math.max(done, total), bytes: 0 });
    return [];
  });
  return { regions: regionIds.size, commitTs };
}

/**
 * Makes the keys with a prefix available again, in the state in which an interrupted deletion, flashback or restore has
 * left them.
 */
export async function releaseRange(client: Client, prefix: Uint8Array, waitLimitMs?: number): Promise<void> {
  using cluster = new BulkCluster(client, waitLimitMs);
  const range = prefixRange(keyLayoutOf(client).withPrefix(prefix, false));
  await cluster.fenced('flashback', [range], undefined, (fence) => fence.seal());
}
