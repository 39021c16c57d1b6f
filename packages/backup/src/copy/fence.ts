/** Makes the stores of a database apply the write fence that its copy records describe. */
import { describeError } from '@tessera/base';
import { GrpcError, Status } from '@tessera/grpc';
import { Tessera } from '@tessera/proto/tesserapb';
import { BackupError } from '../common/backup-error.ts';
import type { BulkCluster } from '../common/bulk-cluster.ts';

/** A store reads one key from PD, syncs a small file, and waits for its writes in flight. */
const TIMEOUT_MS = 4000;

/**
 * Returns a description of each store that did not confirm. A store that confirms has applied the current fence, and
 * has finished every write that it admitted earlier. `side` names the database in an error.
 */
export async function refreshFences(cluster: BulkCluster, side: 'source' | 'target'): Promise<string[]> {
  const stores = await cluster.client.pd.getAllStores({ excludeTombstoneStores: true });
  const refresh = async ({ id, address }: (typeof stores)[number]): Promise<string[]> => {
    try {
      await (await cluster.store(id)).unary(Tessera.RefreshWriteFence, {}, { timeoutMs: TIMEOUT_MS });
      return [];
    } catch (error) {
      const store = `store ${id} (${address}) of the ${side}`;
      if (error instanceof GrpcError && error.status === Status.UNIMPLEMENTED) {
        const text = `${store} cannot reject writes, which needs Tessera. Replace it`;
        const alternative = ', or stop the applications, wait for the copy to catch up, and run "tessera copy promote"';
        throw new BackupError('Backup:Refused', side === 'source' ? text + alternative : text, error);
      }
      cluster.suspect(id);
      return [`${store}: ${describeError(error)}`];
    }
  };
  return (await Promise.all(stores.map(refresh))).flat();
}

/** Like {@link refreshFences}, but rejects unless every store confirms. */
export async function requireFences(cluster: BulkCluster, side: 'source' | 'target'): Promise<void> {
  const failures = await refreshFences(cluster, side);
  if (failures.length === 0) return;
  const text = `every store must confirm that it rejects writes, but there was no confirmation from ${failures.join('; ')}`;
  throw new BackupError('Backup:Failed', `${text}. Start or remove these stores`);
}
