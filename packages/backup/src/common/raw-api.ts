/**
 * Checks the API version of the stores. It determines how they encode raw values: in API V1 with `storage.enable-ttl`,
 * every value ends with an expiry time that clients never see.
 */

import { type Client, DeadlineExceededError, RegionUnavailableError, RequestRejectedError } from '@tessera/client';
import { detectStorageApi } from '@tessera/client/api-version';
import { keyLayoutOf } from '@tessera/client/extension';
import type { RawApi } from '@tessera/codec';
import { BackupError } from './backup-error.ts';
import { BulkCluster, Retry } from './bulk-cluster.ts';

/** Indexed by `kvrpcpb.APIVersion`. */
const RAW_APIS: readonly RawApi[] = ['V1', 'V1ttl', 'V2'];
const DETECTION_FAILED = 'failed to detect the API version of the stores';

/** Waits for stores that are unavailable. */
async function awaitStorageApi(cluster: BulkCluster): Promise<RawApi> {
  const retryIfUnavailable = (error: unknown): never => {
    throw error instanceof RegionUnavailableError || error instanceof DeadlineExceededError ? new Retry(error) : error;
  };
  return await cluster.retrying(DETECTION_FAILED, () => detectStorageApi(cluster.client).catch(retryIfUnavailable));
}

/** Returns the encoding of the raw values that the cluster's client writes. */
export async function readRawApi(cluster: BulkCluster): Promise<RawApi> {
  if (keyLayoutOf(cluster.client).apiVersion === 2) return 'V2';
  return await awaitStorageApi(cluster).catch((error: unknown) => {
    // A user whose role is limited to a prefix may not read the key of the probe.
    if (!(error instanceof RequestRejectedError)) throw error;
    throw new BackupError('Backup:Refused', `${DETECTION_FAILED}: ${error.message}`, error);
  });
}

/**
 * Rejects a raw backup whose values are encoded differently from the cluster's. They would gain or lose eight bytes.
 */
export async function checkRawApi(client: Client, apiVersion: number): Promise<void> {
  const [source, target] = [RAW_APIS[apiVersion], await readRawApi(new BulkCluster(client))];
  if (source === target) return;
  const difference =
    source === 'V2' || target === 'V2'
      ? `in API ${source}, and the cluster runs in API ${target}`
      : source === 'V1ttl'
        ? 'with storage.enable-ttl, and the cluster runs without it'
        : 'without storage.enable-ttl, and the cluster runs with it';
  throw new BackupError(
    'Backup:Refused',
    `the backup was taken ${difference}: copy the data with export and import instead`,
  );
}

/** Returns the API version of the stores. Rejects if the client names a keyspace and the cluster has none. */
export async function checkApiVersion(client: Client): Promise<1 | 2> {
  const apiVersion = (await awaitStorageApi(new BulkCluster(client))) === 'V2' ? 2 : 1;
  if (apiVersion === 2 || keyLayoutOf(client).apiVersion !== 2) return apiVersion;
  throw new BackupError(
    'Backup:Refused',
    'the stores use API V1, which has no keyspaces: omit the API version and the keyspace',
  );
}
