/** The client's quota, against the real PD and store on virtual time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@tessera/base';
import { connect } from '@tessera/client';
import { createMemoryEnv, withTime } from '@tessera/env/memory';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import { ResourceManager } from '@tessera/proto/resource_manager';
import { InProcessCluster } from '../support/in-process-cluster.ts';

test('request units: the clients of a group share its rate, no call fails for it, and an unknown group has no limit', async (t) => {
  const env = createMemoryEnv();
  const run = <T>(work: Promise<T>) => withTime(env.clock, work, 5);
  const cluster = await run(InProcessCluster.start({ env }));
  const pdEndpoints = ['127.0.0.1:2379'];
  const open = (resourceGroup: string) => run(connect({ env, pdEndpoints, resourceGroup }));
  const [first, second, unknown] = [await open('report'), await open('report'), await open('other')];
  t.after(() => run(Promise.all([first, second, unknown].map((client) => client.close())).then(() => cluster.close())));
  const group = { name: 'report', mode: 1, rUSettings: { rU: { settings: { fillRate: 100, burstLimit: 100 } } } };
  await run(first.pd.callWithoutHeader(ResourceManager.AddResourceGroup, { group }));

  /** Returns the seconds in which each client makes this many writes of ten units. */
  const secondsFor = async (clients: (typeof first)[], writes: number, timeoutMs = 60_000): Promise<number> => {
    const startMs = env.clock.monotonicMs();
    const value = new Uint8Array(8500);
    const puts = clients.flatMap(({ raw }) => Array.from({ length: writes }, () => raw.put('k', value, { timeoutMs })));
    await run(Promise.all(puts));
    return (env.clock.monotonicMs() - startMs) / 1000;
  };
  assert.ok((await secondsFor([unknown], 100)) < 1);
  const shared = await secondsFor([first, second], 50);
  assert.ok(shared > 8 && shared < 11, `1,000 units took ${shared} s`);
  const overdue = await secondsFor([first], 200, 4000);
  assert.ok(overdue >= 2 && overdue < 3, `${overdue} s`);
});

test('request units: every call is charged at the published prices, and a closed client returns its share', async (t) => {
  const env = createMemoryEnv();
  const run = <T>(work: Promise<T>) => withTime(env.clock, work, 5);
  const cluster = await run(InProcessCluster.start({ env }));
  const open = () => run(connect({ env, pdEndpoints: ['127.0.0.1:2379'], resourceGroup: 'report' }));
  const last = await open();
  t.after(() => run(last.close().then(() => cluster.close())));
  const group = { name: 'report', mode: 1, rUSettings: { rU: { settings: { fillRate: 100, burstLimit: 100 } } } };
  await run(last.pd.callWithoutHeader(ResourceManager.AddResourceGroup, { group }));
  const prices = { 'write-base-cost': 4.3, 'write-cost-per-byte': 0, 'read-cost-per-byte': 0 };
  const value = utf8(JSON.stringify({ 'request-unit': prices }));
  await run(last.pd.call(MetaStorage.Put, { key: utf8('resource_group/controller'), value }));

  // The calls on one key are combined, and most of the others are sent when half of their timeout has passed.
  for (const keys of [1, 40, 40, 40]) {
    const client = await open();
    const options = { timeoutMs: 400 };
    const calls = Array.from({ length: 40 }, (_, i) => [
      client.raw.put(`${i % keys}`, 'v', options),
      client.raw.get(`${i % keys}`, options),
    ]);
    await run(Promise.all(calls.flat()).then(() => client.close()));
  }
  const request = { resourceGroupName: 'report', withRuStats: true };
  const stats = (await run(last.pd.callWithoutHeader(ResourceManager.GetResourceGroup, request))).group?.rUStats;
  assert.deepEqual(
    [stats?.rRU, stats?.wRU].map((units) => Math.round(units ?? 0)),
    [160 * 0.475, 160 * 5],
  );

  const startMs = env.clock.monotonicMs();
  await run(Promise.all(Array.from({ length: 40 }, (_, i) => last.raw.put(`${i}`, 'v'))));
  assert.ok(env.clock.monotonicMs() - startMs < 2500);
});
