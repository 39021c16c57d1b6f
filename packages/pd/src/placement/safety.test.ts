/** Settings and commands that must not silently weaken the redundancy of a cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@tessera/base';
import * as etcd from '@tessera/proto/etcdserverpb';
import * as pdpb from '@tessera/proto/pdpb';
import { parsePdConfig } from '../config/config.ts';
import type { PdConfig } from '../config/items.ts';
import { Keys } from '../state/keys.ts';
import { Trio } from '../testing/trio.ts';

const ALONE = { 'initial-cluster': '' };
const INVALID_LEVEL = /isolation.level must be empty or one of the location labels/;

/** One PD, with stores 1 to n that have the given labels, and one region with voters on the first `voters` stores. */
class Cluster {
  readonly trio = new Trio();
  readonly #labels: readonly string[];

  constructor(labels: readonly string[]) {
    this.#labels = labels;
  }

  store(id: number) {
    const pairs = (this.#labels[id - 1] ?? '').split(',').map((pair) => pair.split('='));
    const labels = pairs.map(([key = '', value = '']) => ({ key, value }));
    return { id, address: `127.0.0.1:${20_000 + id}`, version: '8.5.0', labels };
  }

  async start(voters: number, changes: Partial<PdConfig> = {}): Promise<this> {
    const { trio } = this;
    await trio.start([0], { ...ALONE, ...changes });
    const peers = Array.from({ length: voters }, (_, i) => ({ id: 101 + i, storeId: i + 1 }));
    const first = { id: 100, regionEpoch: { confVer: 1, version: 1 }, peers: peers.slice(0, 1) };
    await trio.call(0, pdpb.PD.Bootstrap, { store: this.store(1), region: first });
    for (let id = 1; id <= this.#labels.length; id++) {
      await trio.call(0, pdpb.PD.PutStore, { store: this.store(id) });
      await trio.call(0, pdpb.PD.StoreHeartbeat, { stats: { storeId: id } });
    }
    const stream = trio.client(0).stream(pdpb.PD.RegionHeartbeat, { message: () => undefined, end: () => undefined });
    // The range holds no keyspace, so no split comes first.
    const region = { ...first, endKey: utf8('a'), regionEpoch: { confVer: 9, version: 2 }, peers };
    stream.send({ header: { clusterId: trio.running.get(0)?.clusterId ?? 0n }, region, leader: peers[0], term: 6 });
    await trio.pass(200);
    return this;
  }

  async text(path: string, method = 'GET', body?: unknown): Promise<string> {
    return JSON.stringify((await this.trio.http(0, path, method, body)).json);
  }

  async page(path: string): Promise<string> {
    const { body } = await this.trio.during(this.trio.network.request(`http://127.0.0.1:2379${path}`, {}));
    return Buffer.from(body).toString();
  }

  explain(): Promise<string> {
    return this.text('/regions/explain/100');
  }
}

const ONE_PROCESS = Array<string>(3).fill('host=h1,tessera-process=p');

test('one process: a single copy is reported, and an explicit max-replicas is honoured', async () => {
  const cluster = await new Cluster(ONE_PROCESS).start(1);
  assert.match(await cluster.explain(), /has a single copy/);
  assert.match(await cluster.page('/dashboard/api/overview'), /1 region has a single copy/);
  assert.match(await cluster.page('/metrics'), /tessera_pd_regions_at_risk\{type="single-copy"\} 1/);
  await cluster.text('/config', 'POST', { 'max-replicas': 3 });
  assert.match(await cluster.explain(), /make-up-replica/);
  await cluster.trio.close();

  const fromFile = parsePdConfig('[replication]\nmax-replicas = 3', { 'data-dir': 'pd' });
  const configured = await new Cluster(ONE_PROCESS).start(1, fromFile);
  assert.match(await configured.explain(), /make-up-replica/);
  await configured.trio.close();
});

test('one process: existing replicas are kept, and their common host is reported', async () => {
  const cluster = await new Cluster(ONE_PROCESS).start(3);
  const explanation = await cluster.explain();
  assert.doesNotMatch(explanation, /remove/);
  assert.match(explanation, /a majority of the voters is on host h1/);
  assert.match(await cluster.page('/dashboard/api/overview'), /1 region has a majority of the voters on host h1/);
  assert.match(await cluster.page('/metrics'), /tessera_pd_regions_at_risk\{type="quorum-on-one-host"\} 1/);
  await cluster.trio.close();
});

test('isolation level: a misspelt level or field is rejected in the file, online and in rules', async () => {
  assert.throws(() => parsePdConfig('[replication]\nisolation-level = "hots"'), /did you mean host/);
  const cluster = await new Cluster(['host=h1']).start(1);
  assert.match(await cluster.text('/config', 'POST', { 'isolation-level': 'zone' }), INVALID_LEVEL);
  await cluster.text('/config', 'POST', { 'isolation-level': 'host' });
  assert.match(await cluster.text('/config', 'POST', { 'location-labels': 'zone' }), INVALID_LEVEL);
  const rule = { group_id: 'g', id: 'r', role: 'voter', count: 1, location_labels: ['zone'] };
  assert.match(await cluster.text('/config/rule', 'POST', { ...rule, isolation_level: 'zoen' }), INVALID_LEVEL);
  assert.match(
    await cluster.text('/config/rule', 'POST', { ...rule, 'isolation-level': 'zone' }),
    /did you mean isolation_level/,
  );
  await cluster.trio.close();
});

test('isolation level: an invalid one that release 0.2.0 saved does not void other settings or its rule', async () => {
  const cluster = await new Cluster(['host=h1']).start(1);
  const { trio } = cluster;
  const keys = new Keys(trio.running.get(0)?.clusterId ?? 0n);
  const put = (key: string, value: unknown) =>
    trio.during(trio.client(0).unary(etcd.KV.Put, { key: utf8(key), value: utf8(JSON.stringify(value)) }));
  await put(keys.config, { 'replication.isolation-level': 'zoen', 'replication.max-replicas': 5 });
  await put(`${keys.placementRulePrefix}67-72`, {
    group_id: 'g',
    id: 'r',
    role: 'voter',
    count: 4,
    isolation_level: 'zoen',
  });
  await trio.stop(0);
  await trio.start([0], ALONE);
  await trio.pass(100);
  assert.match(await cluster.text('/config/replicate'), /"max-replicas":5/);
  assert.match(await cluster.text('/config/rule/g/r'), /"count":4/);
  await trio.close();
});

test('remove-tombstone: a removed store cannot register or report again, even after a restart of PD', async () => {
  const cluster = await new Cluster(['host=h1', 'host=h2']).start(1);
  const { trio } = cluster;
  await cluster.text('/store/2', 'DELETE');
  await cluster.text('/stores/remove-tombstone', 'DELETE');
  await trio.stop(0);
  await trio.start([0], ALONE);
  await trio.pass(100);
  const put = await trio.call(0, pdpb.PD.PutStore, { store: cluster.store(2) });
  const heartbeat = await trio.call(0, pdpb.PD.StoreHeartbeat, { stats: { storeId: 2 } });
  for (const { header } of [put, heartbeat]) assert.equal(header?.error?.type, pdpb.ErrorType.STORE_TOMBSTONE);
  const successor = await trio.call(0, pdpb.PD.PutStore, { store: { ...cluster.store(2), id: 3 } });
  assert.equal(successor.header?.error, undefined);
  await trio.close();
});

test('store delete: rejected with the rule that the other stores cannot meet', async () => {
  const cluster = await new Cluster(['zone=eu,host=a', 'zone=eu,host=b', 'zone=eu,host=c', 'zone=us,host=a']).start(3);
  const rule = { group_id: 'pd', id: 'default', role: 'voter', count: 3 };
  await cluster.text('/config/rule', 'POST', {
    ...rule,
    label_constraints: [{ key: 'zone', op: 'in', values: ['eu'] }],
  });
  assert.match(await cluster.text('/store/2', 'DELETE'), /nowhere to go: placement rule default of group pd needs 3/);
  await cluster.text('/config/rule', 'POST', { ...rule, location_labels: ['host'], isolation_level: 'host' });
  assert.match(await cluster.text('/store/2', 'DELETE'), /each in a different host/);
  assert.match(await cluster.text('/store/1', 'DELETE'), /set as Offline/);
  await cluster.trio.close();
});

test('locations: zones that differ only in case are one zone', async () => {
  for (const [second, moves] of [
    ['East', true],
    ['south', false],
  ] as const) {
    const cluster = new Cluster(['east', second, 'west', 'north'].map((zone) => `zone=${zone}`));
    await cluster.start(3, { 'replication.location-labels': ['zone'], 'replication.isolation-level': 'zone' });
    assert.equal(/better-location/.test(await cluster.explain()), moves, await cluster.explain());
    await cluster.trio.close();
  }
});
