/**
 * Keeps the data of a database with encryption at rest from leaving it in plaintext. The commands that begin a backup or a
 * copy check this. A schedule, log or standby that is already running continues, because a gap would lose data.
 */
import type { Client } from '@tessera/client';
import { decodeStoreReport } from '@tessera/codec/store-report';
import { reject } from './backup-error.ts';
import { BulkCluster, Retry } from './bulk-cluster.ts';

/**
 * Whether any store encrypts its files, according to the last heartbeats. TiKV's stores do not report that. Before the
 * first heartbeat, it waits, or returns false if `waits` is false.
 */
export async function isEncryptedAtRest(client: Client, waits: boolean, signal?: AbortSignal): Promise<boolean> {
  const { pd } = client;
  const read = async (): Promise<boolean> => {
    const stores = await pd.getAllStores({ excludeTombstoneStores: true });
    const all = await Promise.all(stores.map(async ({ id }) => (await pd.getStore(id)).stats));
    // A new PD leader knows nothing about a store before its first heartbeat.
    if (waits && !all.some((stats) => Number(stats?.capacity ?? 0) > 0))
      throw new Retry('no store has sent a heartbeat');
    return all.some((stats) => decodeStoreReport(stats?.opLatencies).notices?.encryption?.isEnabled === true);
  };
  using cluster = new BulkCluster(client);
  return await cluster.retrying('cannot determine whether the database is encrypted', read, signal);
}

/** Rejects if the database is encrypted at rest. `advice` names the options that encrypt the data or allow plaintext. */
export async function checkPlaintextAllowed(client: Client, advice: string, signal?: AbortSignal): Promise<void> {
  if (await isEncryptedAtRest(client, true, signal))
    reject(`the database is encrypted at rest, but its data would be written in plaintext: ${advice}`);
}
