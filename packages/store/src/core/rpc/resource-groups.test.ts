import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger, utf8 } from '@tessera/base';
import type { Env } from '@tessera/env';
import { createMemoryEnv } from '@tessera/env/memory';
import { ResourceGroup } from '@tessera/proto/resource_manager';
import { Tikv } from '@tessera/proto/tikvpb';
import { settle, TestBatch, TestCluster } from '../../testing/test-cluster.ts';
import { openResourceControl } from './resource-groups.ts';

const group = (name: string, fillRate: number) => ({
  key: utf8(`resource_group/settings/${name}`),
  value: ResourceGroup.encode({ name, mode: 1, priority: 8, rUSettings: { rU: { settings: { fillRate } } } }),
});

test('resource groups: a flood in one group does not delay another once PD has the groups, and a commit is never queued', async () => {
  const cluster = new TestCluster();
  try {
    await cluster.startPd();
    await cluster.startStore();
    const client = cluster.client();
    const flood = new TestBatch(client);
    const steady = new TestBatch(cluster.client());
    const get = (resourceGroupName: string) => {
      const context = cluster.context({ resourceControlContext: { resourceGroupName } });
      return { kind: 'rawGet', value: { context, key: utf8('k') } } as const;
    };
    // Every request would overtake one large message while its elements are being counted.
    const sendFlood = (firstId: number): void => {
      for (let from = firstId; from < firstId + 5000; from += 250) {
        const requestIds = Array.from({ length: 250 }, (_, i) => from + i);
        flood.stream.send({ requestIds, requests: requestIds.map(() => ({ cmd: get('greedy') })) });
      }
    };
    const answeredBefore = async (name: string): Promise<number> => {
      const before = flood.answers.size;
      sendFlood(before);
      steady.stream.send({ requests: [{ cmd: get(name) }], requestIds: [steady.answers.size] });
      const wanted = steady.answers.size + 1;
      while (steady.answers.size < wanted) await undefined;
      const first = flood.answers.size - before;
      while (flood.answers.size < before + 5000) await settle();
      return first;
    };
    assert.ok((await answeredBefore('greedy')) <= 1500, 'without groups, the clients share the store');

    cluster.pd.putMetadata([group('greedy', 100), group('steady', 1000)]);
    await settle();
    assert.ok((await answeredBefore('steady')) <= 1500);
    assert.ok((await answeredBefore('greedy')) >= 4000);

    const context = cluster.context({ resourceControlContext: { resourceGroupName: 'greedy' } });
    sendFlood(20_000);
    const before = flood.answers.size;
    await client.unary(Tikv.KvCommit, { context, startVersion: 1n, commitVersion: 2n, keys: [] });
    assert.ok(flood.answers.size - before < 5000);
    await settle();
  } finally {
    await cluster.close();
  }
});

test('resource groups: without groups, a flood of unary calls does not delay those of another connection', async () => {
  const cluster = new TestCluster();
  try {
    await cluster.startPd();
    await cluster.startStore();
    const [flood, steady] = [cluster.client(), cluster.client()];
    const get = (client: typeof flood) => client.unary(Tikv.RawGet, { context: cluster.context(), key: utf8('k') });
    await Promise.all([get(flood), get(steady)]);
    let answered = 0;
    const calls = Array.from({ length: 5000 }, () => get(flood).then(() => answered++));
    await get(steady);
    assert.ok(answered < 1000, `${answered} calls went first`);
    await Promise.all(calls);
  } finally {
    await cluster.close();
  }
});

test('resource groups: a keyspace has its own groups in addition to those of the cluster', () => {
  const { clock, tasks } = createMemoryEnv({});
  const takers = new Map<string, (pairs: readonly unknown[]) => void>();
  const pd = { follow: async (prefix: string, take: never) => void takers.set(prefix, take) };
  const online = { subscribe: (apply: (config: object) => void) => apply({ 'resource-control.enabled': true }) };
  const parts = { online, pd, log: silentLogger } as unknown as Parameters<typeof openResourceControl>[1];
  const control = openResourceControl({ clock, tasks } as unknown as Env, parts, new AsyncDisposableStack());
  const { key, value } = group('report', 100);
  takers.get('resource_group/settings/')?.([{ key, value }, group('mail', 100)]);
  takers.get('resource_group/keyspace/settings/')?.([
    { ...group('report', 5), key: utf8('resource_group/keyspace/settings/7/report') },
  ]);
  const groupOf = (keyspace: number, resourceGroupName: string): string | undefined =>
    control.laneOf({
      keyspace: { kind: 'keyspaceId', value: keyspace },
      requestSource: '',
      resourceControlContext: { resourceGroupName, overridePriority: 0 },
    })?.group.name;
  assert.deepEqual(
    [groupOf(7, 'report'), groupOf(8, 'report'), groupOf(7, 'mail'), groupOf(7, 'other')],
    ['7/report', 'report', 'mail', 'default'],
  );
  takers.get('resource_group/keyspace/settings/')?.([]);
  assert.equal(groupOf(7, 'report'), 'report');
  control.close();
});

test('batch stream: a message that is decoded in steps is not overtaken by the next one', async (t) => {
  const cluster = new TestCluster();
  t.after(() => cluster.close());
  await cluster.startPd();
  await cluster.startStore();
  const client = cluster.client();
  const batch = new TestBatch(client);
  const [context, key] = [cluster.context(), utf8('k')];
  const put = (id: number) =>
    ({ cmd: { kind: 'rawPut', value: { context, key, value: utf8(`${id}`.padEnd(300)) } } }) as const;
  for (const requestIds of [[...Array(2000).keys()], [2000]])
    batch.stream.send({ requestIds, requests: requestIds.map(put) });
  while (batch.answers.size <= 2000) await cluster.advance(10);
  assert.deepEqual((await client.unary(Tikv.RawGet, { context, key })).value, put(2000).cmd.value.value);
});
