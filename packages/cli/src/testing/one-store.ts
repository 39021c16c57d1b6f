/** A placement driver and a store in this process, for tests of commands that need both. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger } from '@tessera/base';
import { createNodeEnv } from '@tessera/env/node';
import { parsePdConfig } from '@tessera/pd';
import { createPd } from '@tessera/pd-services';
import { createStore, defaultStoreConfig } from '@tessera/store';

export interface OneStore {
  readonly pdUrl: string;
  readonly storeDirectory: string;
  close(): Promise<void>;
}

/** `settings` override the store's config. */
export async function startOneStore(settings: Parameters<typeof defaultStoreConfig>[0] = {}): Promise<OneStore> {
  const directory = await mkdtemp(join(tmpdir(), 'tessera-cli-'));
  const env = createNodeEnv({ log: silentLogger });
  const places = { 'data-dir': join(directory, 'pd'), 'client-urls': 'http://127.0.0.1:0' };
  const pd = await createPd(env, parsePdConfig('', places));
  const config = defaultStoreConfig({
    'server.addr': '127.0.0.1:0',
    'server.status-addr': '127.0.0.1:0',
    'storage.data-dir': join(directory, 'store'),
    'pd.endpoints': [pd.clientUrl],
    ...settings,
  });
  const store = await createStore(env, config, { processMetrics: false });
  return {
    pdUrl: pd.clientUrl,
    storeDirectory: config['storage.data-dir'],
    async close() {
      await store.close();
      await pd.close();
      await rm(directory, { recursive: true });
    },
  };
}
