/** Triggers a manual compaction of a running store, with the request that `tikv-ctl compact` sends. */
import type { Client } from '@tessera/client';
import { DB, Debug } from '@tessera/proto/debugpb';
import { BackupError } from '../common/backup-error.ts';
import { BulkCluster } from '../common/bulk-cluster.ts';

/** Resolves when the column family has been compacted. The compaction continues if the caller disconnects. */
export async function compactStore(client: Client, storeId: number, family: string): Promise<void> {
  using cluster = new BulkCluster(client);
  try {
    await (await cluster.store(storeId)).unary(Debug.Compact, { db: DB.KV, cf: family });
  } catch (error) {
    throw new BackupError('Backup:Failed', `store ${storeId} has not compacted ${family}`, error);
  }
}
