/** The worker thread that runs one store of `tessera store --threads N`. `store-threads.ts` starts and stops it. */

import { parentPort, workerData } from 'node:worker_threads';
import { TesseraError } from '@tessera/base';
import { createNodeEnv, threadCpuSeconds } from '@tessera/env/node';
import { ConfigError, createStore, type StoreOptions } from '@tessera/store';
import { failureOf } from '../common/failure.ts';
import { createLogger, type LineWriter, slowLogOf } from './server-log.ts';
import type { FromStoreThread, StoreThreadData, ToStoreThread } from './store-threads.ts';

if (parentPort === null) throw new Error('store.worker.ts must run in a worker thread');
const parent = parentPort;
const { config, stores, options } = workerData as StoreThreadData;
const post = (message: FromStoreThread): void => parent.postMessage(message);

const stopping = new AbortController();
const stop = Promise.withResolvers<undefined>();
const saving: PromiseWithResolvers<void>[] = [];
parent.on('message', (message: ToStoreThread) => {
  if (message.kind === 'stop') {
    stopping.abort();
    stop.resolve(undefined);
  } else if (message.failure === undefined) saving.shift()?.resolve();
  else saving.shift()?.reject(new ConfigError(message.failure));
});
const saveConfig: NonNullable<StoreOptions['saveConfig']> = (values) => {
  const saved = Promise.withResolvers<void>();
  saving.push(saved);
  post({ kind: 'save', values });
  return saved.promise;
};
const writerOf = (path: string): LineWriter | undefined =>
  path === '' ? undefined : { write: (line) => post({ kind: 'log', path, line }) };
const log = createLogger(config, writerOf(config['log.file.filename']));
try {
  const store = await createStore(createNodeEnv({ log, loops: stores, profiles: true }), config, {
    signal: stopping.signal,

    ...options,
    saveConfig,
    cpuSeconds: threadCpuSeconds,
    ...slowLogOf(config, writerOf),
  });
  post({ kind: 'ready', id: store.id, address: store.address, statusAddress: store.statusAddress });
  const fault = await Promise.race([stop.promise, store.stopped]);
  await store.evictLeaders();
  await store.close();
  post(fault === undefined ? { kind: 'stopped' } : { kind: 'failed', ...failureOf(fault) });
} catch (error) {
  const isTombstone = error instanceof TesseraError && error.code === 'KV:Store:Tombstone';
  post(stopping.signal.aborted ? { kind: 'stopped' } : { kind: 'failed', ...failureOf(error), isTombstone });
}
parent.close();
