import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '@tessera/base';
import { Keys } from '../state/keys.ts';
import type { PdStorage } from '../state/pd-storage.ts';
import { ModelCluster } from '../testing/model-cluster.ts';
import { SchedulerStore } from './scheduler-store.ts';

test('scheduler store: a change has no effect while it is being written, or if the write fails', async () => {
  const { schedulers } = new ModelCluster({ seed: 1, stores: ['a'], regions: 1 }).coordinator;
  let write = Promise.withResolvers<void>();
  const storage = {
    list: () => [],
    get: () => undefined,
    change: (body: () => unknown) => body(),
    write: () => write.promise,
  };
  const store = new SchedulerStore(
    storage as unknown as PdStorage,
    new Keys(1n),
    schedulers,
    silentLogger,
    () => undefined,
  );
  const evict = (): Promise<void> => store.update('evict-leader-scheduler', () => ({ stores: [1] }));
  const failing = evict();
  assert.equal(schedulers.evicted().size, 0);
  write.reject(new Error('not leader'));
  await assert.rejects(failing, /not leader/);
  assert.equal(schedulers.evicted().size, 0);
  write = Promise.withResolvers<void>();
  write.resolve();
  await evict();
  assert.deepEqual([...schedulers.evicted()], [1]);
});
