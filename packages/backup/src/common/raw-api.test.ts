import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@tessera/base';
import { NetworkError } from '@tessera/env';
import { Debug } from '@tessera/proto/debugpb';
import type { BulkCluster } from './bulk-cluster.ts';
import { readRawApi } from './raw-api.ts';

/** A stand-in for a TiKV store, which records its requests. `config` is undefined if its status port is unreachable. */
async function detect(config: object | undefined, recordedVersion: number): Promise<[string, string[]]> {
  const requests: string[] = [];
  const request = async (url: string): Promise<object> => {
    requests.push(url);
    if (config === undefined) throw new NetworkError('connect', '127.0.0.1:20180', 'ECONNREFUSED');
    return { status: 200, body: utf8(JSON.stringify(config)) };
  };
  const unary = async ({ path }: { readonly path: string }): Promise<object> => {
    requests.push(path);
    return { storeId: 4, apiVersion: recordedVersion };
  };
  const cluster = {
    client: {
      context: { apiVersion: 0, credentials: {}, env: { network: { request } } },
      pd: { getStore: async () => ({ store: { address: 'tikv:20160', statusAddress: 'tikv:20180' } }) },
    },
    regionAt: async () => ({ leader: { storeId: 4 } }),
    store: async () => ({ unary }),
    retrying: (_: string, work: () => Promise<unknown>) => work(),
  };
  return [await readRawApi(cluster as unknown as BulkCluster), requests];
}

const CONFIG_URL = 'http://tikv:20180/config?full=true';

test("raw API: the TTL setting comes from the store's configuration, without a request for data", async () => {
  const server = { addr: '0.0.0.0:20160', 'advertise-addr': 'tikv:20160' };
  for (const [ttl, api] of [[false, 'V1'] as const, [true, 'V1ttl'] as const]) {
    assert.deepEqual(await detect({ server, storage: { 'api-version': 1, 'enable-ttl': ttl } }, 0), [
      api,
      [CONFIG_URL],
    ]);
  }
});

test('raw API: the debug service is used if the status port is unreachable or belongs to another store', async () => {
  const other = { server: { addr: 'other:20160' }, storage: { 'api-version': 1, 'enable-ttl': false } };
  for (const config of [undefined, other]) {
    assert.deepEqual(await detect(config, 1), ['V1ttl', [CONFIG_URL, Debug.GetStoreInfo.path]]);
  }
});
