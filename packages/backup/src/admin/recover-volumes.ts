/**
 * Makes a cluster consistent after its volumes were restored from snapshots of slightly different times. The replica
 * with the newest raft log leads each region, and the other replicas catch up. Then every store removes the versions
 * committed after `to`, a timestamp from before the first snapshot.
 */
import type { Client } from '@tessera/client';
import type { GrpcClient } from '@tessera/grpc';
import {
  RecoverData,
  type RecoverRegionRequestInit,
  type RecoverRegionResponse,
  type RegionMeta,
  type ResolveKvDataResponse,
} from '@tessera/proto/recover_data';
import { BackupError } from '../common/backup-error.ts';
import { BulkCluster } from '../common/bulk-cluster.ts';

const WAIT_TIMEOUT_MS = 3600_000;

export interface RecoveredVolumes {
  readonly regions: number;
  /** The number of newer versions that were removed, summed over all stores. */
  readonly removed: number;
}

export async function recoverVolumes(client: Client, to: bigint, waitLimitMs?: number): Promise<RecoveredVolumes> {
  using cluster = new BulkCluster(client, waitLimitMs);
  const all = await client.pd.getAllStores({ excludeTombstoneStores: true });
  const stores = await Promise.all(all.map(async ({ id }) => ({ id, store: await cluster.store(id) })));
  const known = new Map<number, readonly RegionMeta[]>();
  for (const { id, store } of stores) known.set(id, await collect<RegionMeta>(store, RecoverData.ReadRegionMeta, [{}]));
  const leaders = chooseLeaders(known);
  await Promise.all(
    stores.map(async ({ id, store }) => {
      const orders = (known.get(id) ?? []).flatMap(({ regionId, tombstone }): RecoverRegionRequestInit[] =>
        tombstone ? [] : [{ regionId, asLeader: leaders.get(regionId) === id }],
      );
      await collect<RecoverRegionResponse>(store, RecoverData.RecoverRegion, orders);
    }),
  );
  await Promise.all(stores.map(({ store }) => store.unary(RecoverData.WaitApply, {}, { timeoutMs: WAIT_TIMEOUT_MS })));
  const removed = await Promise.all(
    stores.map(async ({ store }) => {
      const answers = await collect<ResolveKvDataResponse>(store, RecoverData.ResolveKvData, [{ resolvedTs: to }]);
      return answers.reduce((sum, { resolvedKeyCount }) => sum + resolvedKeyCount, 0);
    }),
  );
  return { regions: leaders.size, removed: removed.reduce((a, b) => a + b, 0) };
}

/** Maps each region to the store with the most up-to-date raft log. */
function chooseLeaders(known: ReadonlyMap<number, readonly RegionMeta[]>): ReadonlyMap<number, number> {
  const best = new Map<number, { readonly storeId: number; readonly meta: RegionMeta }>();
  for (const [storeId, regions] of known) {
    for (const meta of regions) {
      if (meta.tombstone) continue;
      const other = best.get(meta.regionId)?.meta;
      const isNewer =
        other === undefined ||
        meta.lastLogTerm > other.lastLogTerm ||
        (meta.lastLogTerm === other.lastLogTerm && meta.lastIndex > other.lastIndex);
      if (isNewer) best.set(meta.regionId, { storeId, meta });
    }
  }
  return new Map([...best].map(([regionId, { storeId }]) => [regionId, storeId]));
}

/** Sends the requests on one stream and returns all responses. */
function collect<R>(store: GrpcClient, method: { readonly path: string }, requests: readonly object[]): Promise<R[]> {
  return new Promise((resolve, reject) => {
    const answers: R[] = [];
    const receiver = {
      message: (answer: R) => void answers.push(answer),
      end: (error: Error | undefined) => {
        if (error === undefined) resolve(answers);
        else reject(new BackupError('Backup:Failed', `a store is not in recovery: ${error.message}`, error));
      },
    };
    const stream = store.stream(method as never, receiver as never);
    for (const request of requests) stream.send(request as never);
    stream.halfClose();
  });
}
