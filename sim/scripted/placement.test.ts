/** Where a placement driver and real stores put data together: on virtual time, with nothing that breaks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import * as pdpb from '@tessera/proto/pdpb';
import { CalmCluster } from '../clusters/calm-cluster.ts';

interface RegionJson {
  readonly id: number;
  readonly leader: { readonly store_id?: number };
  readonly peers: readonly { readonly store_id: number; readonly role_name: string }[];
}

interface StoreJson {
  readonly store: { readonly id: number; readonly labels: readonly { readonly key: string; readonly value: string }[] };
}

const storesOf = ({ peers }: RegionJson): number[] => peers.map(({ store_id: id }) => id).sort();
const regionOf = (cluster: CalmCluster, key: string) =>
  cluster.http<RegionJson>(`/region/key/${encodeURIComponent(key)}`);

test('placement: a rule pins one range to one zone, and the remaining data may be anywhere', async () => {
  const store = (zone: string, host: string) => ({ 'server.labels': { zone, host } });
  const cluster = await CalmCluster.start({
    seed: 1,
    pd: { 'pd-server.key-type': 'raw' },
    stores: [store('us', 'a'), store('us', 'b'), store('eu', 'c'), store('eu', 'd'), store('eu', 'e')],
  });
  await cluster.wait(cluster.client.raw.put('eu:1', 'here'));
  await cluster.http('/config/rule_group', { id: 'eu', index: 1, override: true });
  await cluster.http('/config/rule', {
    group_id: 'eu',
    id: 'data',
    start_key: '65753a',
    end_key: '65753b',
    role: 'voter',
    count: 3,
    label_constraints: [{ key: 'zone', op: 'in', values: ['eu'] }],
  });
  const { stores } = await cluster.http<{ stores: StoreJson[] }>('/stores');
  const inEu = stores.filter(({ store: { labels } }) => labels.some(({ value }) => value === 'eu'));
  const wanted = inEu.map(({ store: { id } }) => id).sort();
  let places: number[] = [];
  for (let second = 0; second < 60 && places.join() !== wanted.join(); second++) {
    await cluster.pass(1000);
    places = storesOf(await regionOf(cluster, 'eu:1'));
  }
  assert.deepEqual(places, wanted);
  assert.notEqual((await regionOf(cluster, 'eu:1')).id, (await regionOf(cluster, 'us:1')).id);
  assert.equal(Buffer.from((await cluster.wait(cluster.client.raw.get('eu:1'))) ?? []).toString(), 'here');
  await cluster.close();
});

test('placement: a read-hot region is split, and its parts are read from different stores', async () => {
  const cluster = await CalmCluster.start({
    seed: 2,
    pd: { 'schedule.hot-region-cache-hits-threshold': 2 },
    stores: ['a', 'b', 'c'].map((host) => ({
      'server.labels': { host },
      'split.qps-threshold': 250,
      'split.detect-times': 5,
      'raftstore.pd-store-heartbeat-tick-interval': 3000,
    })),
  });
  const { client, prng } = cluster;
  const keyOf = (i: number): string => `k${String(i).padStart(3, '0')}`;
  await cluster.wait(client.raw.batchPut(new Map(Array.from({ length: 100 }, (_, i) => [keyOf(i), 'v']))));
  const before = (await regionOf(cluster, keyOf(0))).id;
  assert.equal((await regionOf(cluster, keyOf(99))).id, before);
  let wrong = 0;
  cluster.every(10, () => {
    for (let i = 0; i < 4; i++) {
      client.raw.get(keyOf(prng.int(0, 99))).then(
        (value) => {
          if (value === undefined) wrong++;
        },
        () => wrong++,
      );
    }
  });
  const leaders = async (): Promise<(number | undefined)[]> => {
    const [first, last] = [await regionOf(cluster, keyOf(0)), await regionOf(cluster, keyOf(99))];
    return first.id === last.id ? [] : [first.leader.store_id, last.leader.store_id];
  };
  let found = await leaders();
  for (let second = 0; second < 60 && (found.length === 0 || found[0] === found[1]); second++) {
    await cluster.pass(1000);
    found = await leaders();
  }
  assert.equal(new Set(found).size, 2, `led by ${found}`);
  assert.equal(wrong, 0);
  await cluster.close();
});

test('placement: while PD is down, the stores of a granted range balance its leaders, and other leaders stay', async () => {
  const cluster = await CalmCluster.start({
    seed: 3,
    // Only the stores move leaders.
    pd: { 'schedule.leader-schedule-limit': 0, 'schedule.merge-schedule-limit': 0, 'pd-server.key-type': 'raw' },
    stores: ['a', 'b', 'c'].map((host) => ({ 'server.labels': { host } })),
  });
  const { client } = cluster;
  const splitKeys = [...'abcdefghijkl'].map((key) => Buffer.from(key));
  await cluster.wait(client.pd.call(pdpb.PD.SplitRegions, { splitKeys, retryLimit: 3 }));
  const grant = { start_key: '61', end_key: '6a', moves_per_minute: 20, lease_seconds: 600 };
  const [key, value] = [Buffer.from('tessera/balance/a-to-j'), Buffer.from(JSON.stringify(grant))];
  await cluster.wait(client.pd.call(MetaStorage.Put, { key, value }));
  const leaders = async (from: string, to: string): Promise<number[]> => {
    const found = await cluster.http<{ regions: (RegionJson & { readonly start_key: string })[] }>('/regions');
    const within = found.regions.filter(({ start_key: start }) => start >= from && start < to);
    return within.map(({ leader }) => leader.store_id ?? 0);
  };
  await cluster.pass(30_000);
  const before = await leaders('61', '7');
  assert.equal(before.length, 12);
  assert.equal(new Set(before).size, 1, 'one store leads all');
  cluster.pdGoes();
  await cluster.pass(60_000);
  await cluster.pdComesBack();
  await cluster.pass(5000);
  const granted = await leaders('61', '6A');
  const counts = [...Map.groupBy(granted, (store) => store).values()].map(({ length }) => length);
  assert.deepEqual(counts, [3, 3, 3]);
  assert.deepEqual(await leaders('6A', '7'), before.slice(9));
  await cluster.close();
});

test('placement: scattered regions move into store groups with their data, and the groups survive a restart of PD', async () => {
  const cluster = await CalmCluster.start({
    seed: 3,
    pd: { 'pd-server.key-type': 'raw', 'schedule.max-store-group-size': 0 },
    stores: [...'abcdefgh'].map((host) => ({ 'server.labels': { host } })),
  });
  const keys = Array.from({ length: 12 }, (_, i) => `k${String(i).padStart(2, '0')}`);
  await cluster.wait(cluster.client.raw.batchPut(new Map(keys.map((key) => [key, key]))));
  await cluster.pass(3000);
  await cluster.http('/regions/split', { split_keys: keys.map((key) => Buffer.from(key).toString('hex')) });
  await cluster.pass(3000);
  await cluster.http('/regions/scatter', { start_key: '', end_key: '' });
  await cluster.pass(10_000);
  const placed = async (): Promise<number[][]> =>
    (await cluster.http<{ regions: RegionJson[] }>('/regions')).regions.map(storesOf);
  const scattered = await placed();
  const groups = async (): Promise<Map<number, string | undefined>> => {
    const { stores } = await cluster.http<{ stores: StoreJson[] }>('/stores');
    return new Map(
      stores.map(({ store }) => [store.id, store.labels.find(({ key }) => key === 'tessera-group')?.value]),
    );
  };

  await cluster.http('/config', { 'max-store-group-size': 4 });
  await cluster.pass(30_000);
  const assigned = await groups();
  assert.deepEqual([...assigned.values()].sort(), [...'11112222']);
  const spans = (stores: readonly number[]): boolean => new Set(stores.map((id) => assigned.get(id))).size > 1;
  assert.ok(scattered.some(spans));
  assert.deepEqual(
    (await placed()).filter((stores) => spans(stores) || stores.length !== 3),
    [],
  );
  for (const key of keys)
    assert.equal(Buffer.from((await cluster.wait(cluster.client.raw.get(key))) ?? []).toString(), key);

  await cluster.http(`/store/${[...assigned.keys()][0]}/label?force=true`, { host: 'renamed' });
  cluster.pdGoes();
  await cluster.pdComesBack();
  assert.deepEqual(await groups(), assigned);
  await cluster.close();
});

test('placement: a scatter directly after a split waits for pending peers', async () => {
  const cluster = await CalmCluster.start({
    seed: 4,
    stores: [...'abc'].map((host) => ({ 'server.labels': { host } })),
  });
  await cluster.pass(5000);
  await cluster.http('/config', { 'leader-schedule-limit': 0 });
  const { leader } = await regionOf(cluster, 'a');
  // One follower learns of the split late.
  cluster.deafen(leader.store_id === 1 ? 2 : 1, [1, 2, 3], 2500);
  const splitKeys = [...'abc'].map((key) => Buffer.from(key));
  const { regionsId } = await cluster.wait(cluster.client.pd.call(pdpb.PD.SplitRegions, { splitKeys, retryLimit: 3 }));
  await cluster.pass(300);
  assert.ok((await cluster.http<{ count: number }>('/regions/check/pending-peer')).count > 0);
  const scattered = await cluster.wait(cluster.client.pd.call(pdpb.PD.ScatterRegion, { regionsId, retryLimit: 1 }));
  assert.deepEqual([scattered.finishedPercentage, scattered.failedRegionsId], [100, []]);
  await cluster.close();
});
