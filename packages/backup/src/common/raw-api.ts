/**
 * Determines how the stores encode raw values. In API V1 with `storage.enable-ttl`, every value ends with an expiry
 * time that clients never see.
 *
 * The setting is read from a store's configuration. It must not be probed with RawGetKeyTTL, because a TiKV without TTL
 * panics on that request.
 */

import { TesseraError } from '@tessera/base';
import { type Client, DeadlineExceededError, RegionUnavailableError } from '@tessera/client';
import type { RawApi } from '@tessera/codec';
import { requestHttp } from '@tessera/pd-client/http';
import { Debug, type GetStoreInfoResponse } from '@tessera/proto/debugpb';
import type { Store } from '@tessera/proto/metapb';
import { BackupError } from './backup-error.ts';
import { BulkCluster, Retry } from './bulk-cluster.ts';
import { detectApiVersion } from './inventory.ts';

/** Indexed by `kvrpcpb.APIVersion`. */
const RAW_APIS: readonly RawApi[] = ['V1', 'V1ttl', 'V2'];
const TIMEOUT_MS = 5000;

/** The part of the response to `GET /config` that is used here. */
interface StoreConfig {
  readonly server?: { readonly addr?: string; readonly 'advertise-addr'?: string };
  readonly storage?: { readonly 'api-version'?: number; readonly 'enable-ttl'?: boolean };
}

export async function rawApiOf(client: Client): Promise<RawApi> {
  const cluster = new BulkCluster(client);
  return await readRawApi(cluster).finally(() => cluster.close());
}

/** Like {@link rawApiOf}, with the connections of an existing `cluster`. */
export async function readRawApi(cluster: BulkCluster): Promise<RawApi> {
  if (cluster.client.context.apiVersion === 2) return 'V2';
  return await cluster.retrying('failed to read the storage.enable-ttl setting of the stores', async () => {
    // A store that leads a region is running, and is not a TiFlash node.
    const storeId = (await cluster.regionAt(new Uint8Array(0)))?.leader.storeId;
    if (storeId === undefined) throw new Retry('PD knows no leader of the first region');
    const { store } = await cluster.client.pd.getStore(storeId);
    return (await fromConfig(cluster.client, store)) ?? (await fromStoreInfo(cluster, storeId));
  });
}

/** Returns undefined if the store has no status port, or if that port is not reachable from here. */
async function fromConfig({ context }: Client, store: Store): Promise<RawApi | undefined> {
  if (store.statusAddress === '') return undefined;
  const options = { tls: context.credentials.tls, timeoutMs: TIMEOUT_MS };
  try {
    const { text } = await requestHttp(context.env.network, store.statusAddress, '/config?full=true', options);
    const { server, storage }: StoreConfig = JSON.parse(text) ?? {};
    // The default status address is a loopback address, at which another store may be listening on this machine.
    if ((server?.['advertise-addr'] || server?.addr || store.address) !== store.address) return undefined;
    if (storage?.['enable-ttl'] === undefined) return undefined;
    if (storage['api-version'] === 2) return 'V2';
    return storage['enable-ttl'] ? 'V1ttl' : 'V1';
  } catch (error) {
    if (!(error instanceof TesseraError || error instanceof SyntaxError)) throw error;
    return undefined;
  }
}

/** The second choice, because TiKV returns the version that is recorded in its data, not its configuration. */
async function fromStoreInfo(cluster: BulkCluster, storeId: number): Promise<RawApi> {
  try {
    const store = await cluster.store(storeId);
    const info: GetStoreInfoResponse = await store.unary(Debug.GetStoreInfo, {}, { timeoutMs: TIMEOUT_MS });
    const api = RAW_APIS[info.apiVersion];
    if (api === undefined || info.storeId !== storeId)
      throw new BackupError('Backup:Failed', `store ${storeId} did not report its API version`);
    return api;
  } catch (error) {
    cluster.suspect(storeId);
    throw new Retry(error);
  }
}

/**
 * Rejects a raw backup whose values are encoded differently from the cluster's. They would gain or lose eight bytes.
 */
export async function checkRawApi(client: Client, apiVersion: number): Promise<void> {
  const [source, target] = [RAW_APIS[apiVersion], await rawApiOf(client)];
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
  const cluster = new BulkCluster(client);
  const retryIfUnavailable = (error: unknown): never => {
    throw error instanceof RegionUnavailableError || error instanceof DeadlineExceededError ? new Retry(error) : error;
  };
  const detect = (): Promise<1 | 2> => detectApiVersion(client).catch(retryIfUnavailable);
  const apiVersion = await cluster.retrying('failed to detect the API version of the stores', detect);
  if (apiVersion === 2 || client.context.apiVersion !== 2) return apiVersion;
  throw new BackupError(
    'Backup:Refused',
    'the stores use API V1, which has no keyspaces: omit the API version and the keyspace',
  );
}
