/** Starts a placement driver and a store in this process, on free ports. */
import { connect } from '@tessera/client';
import { createNodeEnv, createPd, createStore, parsePdConfig, parseStoreConfig } from '../tools/package/server.ts';

const log = { error: console.error, child: () => log };
const env = createNodeEnv({ log });
const pd = await createPd(env, parsePdConfig('', { 'data-dir': './servers/pd', 'client-urls': 'http://127.0.0.1:0' }));
const settings = {
  'server.addr': '127.0.0.1:0',
  'server.status-addr': '127.0.0.1:0',
  'storage.data-dir': './servers/store',
  'pd.endpoints': [pd.clientUrl],
};
const store = await createStore(env, parseStoreConfig('', settings));

// Any TiKV client can now connect to pd.clientUrl.
const client = await connect({ pdEndpoints: [pd.clientUrl] });
await client.raw.put('greeting', 'hello');
console.log(new TextDecoder().decode(await client.raw.get('greeting'))); // hello

await client.close();
await store.close();
await pd.close();
