/** The commands of a copy that need only one database: its status, the promotion of a target, and reopening a source. */

import { latin1, prefixEnd, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { inKeyspace, replicationOf } from '@tessera/client/extension';
import { composeTimestamp, PD_KEYS, physicalMsOf } from '@tessera/codec';
import type { OutgoingCopy } from '@tessera/pd-client/copy-records';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import { BackupError } from '../common/backup-error.ts';
import { BulkCluster } from '../common/bulk-cluster.ts';
import { readInventory } from '../common/inventory.ts';
import { TIMESTAMP_SLACK_MS } from './copy-attempt.ts';
import { outgoingRecord } from './copy-records.ts';
import { canHoldTransactions } from './copy-scope.ts';
import { type CopyStatus, copyStatusOf } from './copy-status.ts';
import { refreshFences } from './fence.ts';
import { newCommandId, TargetLease } from './target-lease.ts';

/**
 * Stands for the timestamp window of a source in a record that does not have it, such as one of a release before
 * `SINCE.timestampWindows`.
 */
const UNKNOWN_WINDOW_MS = 5000;
/** No table generates IDs faster than this. */
const IDS_PER_MS = 1000;

export async function copyStatus({ pd }: Client): Promise<CopyStatus> {
  const key = utf8(PD_KEYS.copy);
  const { kvs } = await pd.call(MetaStorage.Get, { key, rangeEnd: prefixEnd(key) });
  const values = new Map(kvs.map((pair) => [latin1(pair.key), pair.value.slice()]));
  return copyStatusOf((name) => values.get(name), physicalMsOf(await pd.getTimestamp()));
}

export interface PromoteOptions {
  /** Opens the target even if the initial copy has not been completed and verified. */
  readonly allowIncomplete?: boolean | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface PromoteResult {
  /** The target has every transaction of the source up to this timestamp, unless `isComplete` is false. */
  readonly ts: bigint;
  readonly isComplete: boolean;
}

/**
 * Opens a target whose source is lost. The source may have issued timestamps and generated IDs that the target never
 * received, so both skip ahead.
 */
export async function promote(
  client: Client,
  { allowIncomplete, signal }: PromoteOptions = {},
): Promise<PromoteResult> {
  using lease = new TargetLease(inKeyspace(client, undefined), newCommandId(client), signal);
  await lease.acquire(async (found) => {
    if (found === undefined) throw new BackupError('Backup:Refused', 'this database is not the target of a copy');
    if (found.phase === 'done')
      throw new BackupError('Backup:Refused', `this database is already open: its copy of ${found.source} has ended`);
    if (found.phase === 'following' || allowIncomplete === true) return found;
    const text = `the initial copy of ${found.source} is not complete, so keys may be missing`;
    throw new BackupError(
      'Backup:Refused',
      `${text}. Resume it, or pass --allow-incomplete to open the target as it is`,
    );
  });
  const { phase, appliedTs, pendingTs, sourceWindowMs = UNKNOWN_WINDOW_MS } = lease.record;
  // The source's PD may have restarted since the last batch, and has then skipped to the end of its window.
  const marginMs = TIMESTAMP_SLACK_MS + sourceWindowMs;
  const target = lease.cluster.client;
  if (phase === 'following' && (await canHoldTransactions(lease.cluster))) {
    const { keyspaces } = await readInventory(target);
    const count = BigInt((lease.lagMs + marginMs) * IDS_PER_MS);
    for (const id of [undefined, ...keyspaces.map((keyspace) => keyspace.id)])
      await (await replicationOf(lease.clientOf(id))).skipGeneratedIds(count, lease.signal);
  }
  const nowMs = Math.max(physicalMsOf(await target.pd.getTimestamp()), physicalMsOf(BigInt(pendingTs)));
  await lease.advanceTimestamps(composeTimestamp(nowMs + marginMs, 0));
  await lease.release({ outcome: 'promotion' });
  return { ts: BigInt(appliedTs), isComplete: phase === 'following' };
}

/** Lets the source of a cutover accept writes again. Returns where it had moved to. */
export async function reopen(client: Client, signal?: AbortSignal): Promise<OutgoingCopy> {
  using source = new BulkCluster(client);
  const record = outgoingRecord(source, signal);
  const outgoing = await record.load();
  if (outgoing === undefined) {
    const text =
      'this database is not the source of a cutover. To open the target of a copy, run "tessera copy promote"';
    throw new BackupError('Backup:Refused', text);
  }
  await record.save(undefined);
  await refreshFences(source, 'source');
  return outgoing;
}
