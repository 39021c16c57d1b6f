/** Has a running store rewrite all its tables, by the call that `tikv-ctl compact` makes. */
import type { Client } from '@tessera/client';
import { DB, Debug } from '@tessera/proto/debugpb';
import { BulkCluster } from './bulk-cluster.ts';
import { BackupError } from './bulk-error.ts';

/** Resolves when the family is done, however long that takes. The store goes on with it when the caller goes away. */
export async function compactStore(client: Client, storeId: number, family: string): Promise<void> {
  const cluster = new BulkCluster(client);
  try {
    await (await cluster.store(storeId)).unary(Debug.Compact, { db: DB.KV, cf: family });
  } catch (error) {
    throw new BackupError('Backup:Failed', `store ${storeId} has not compacted ${family}`, error);
  } finally {
    cluster.close();
  }
}
