/** Scripted losses of a store's data in a whole cluster, and stores that start while PD is down. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8 } from '@tessera/base';
import type { StoreConfig, StoreOptions } from '@tessera/store';
import { CalmCluster } from '../clusters/calm-cluster.ts';
import { type ProductStore, StoreRegistry } from '../clusters/product-nodes.ts';
import { readFiles, writeFiles } from '../faults/log-faults.ts';

const SMALL = { 'storage.reserve-space': 0 } as const;

interface RegionList {
  readonly regions: readonly { readonly peers: readonly { readonly role_name: string }[] }[];
}

async function threeReplicas(): Promise<{ cluster: CalmCluster; stores: [ProductStore, ProductStore, ProductStore] }> {
  const cluster = await CalmCluster.start({ seed: 1, stores: [SMALL, SMALL, SMALL] });
  for (;;) {
    const { regions } = await cluster.http<RegionList>('/regions');
    if (regions[0]?.peers.filter((peer) => peer.role_name === 'Voter').length === 3) break;
    await cluster.pass(500);
  }
  await put(cluster, 'old');
  await cluster.pass(1000);
  return { cluster, stores: [cluster.store(1), cluster.store(2), cluster.store(3)] };
}

function start(cluster: CalmCluster, store: ProductStore, options: StoreOptions = {}): Promise<void> {
  return cluster.wait(store.start(new StoreRegistry(), options));
}

function put(cluster: CalmCluster, value: string): Promise<void> {
  return cluster.wait(cluster.client.raw.put('k', value));
}

function get(cluster: CalmCluster): Promise<string> {
  const read = cluster.client.raw.get('k', { timeoutMs: 6000 }).then((value) => fromUtf8(value ?? new Uint8Array(0)));
  return cluster.wait(read.catch(() => 'unavailable'));
}

/** Flips a bit in the last occurrence of `text` in the files whose path contains `part`. */
async function corrupt({ disk }: ProductStore, part: string, text: string): Promise<void> {
  const files = [...(await readFiles(disk))].filter(([path]) => path.includes(part));
  const [path, bytes] = files.findLast(([, one]) => Buffer.from(one).includes(text)) ?? [];
  assert.ok(path !== undefined && bytes !== undefined, `no file has "${text}"`);
  disk.flipBit(path, Buffer.from(bytes).lastIndexOf(text));
}

test('older copy: with PD as the only witness, the store does not serve an overwritten value', async () => {
  const { cluster, stores } = await threeReplicas();
  const [a, b, c] = stores;
  b.kill();
  c.kill();
  const copy = await readFiles(b.disk);
  await start(cluster, b);
  await put(cluster, 'acknowledged');
  a.kill();
  b.kill();
  // A restart makes PD forget the heartbeats, so only the stored start time remains as evidence.
  cluster.pdGoes();
  await cluster.pdComesBack();
  await writeFiles(b.disk, copy);
  await start(cluster, b);
  await start(cluster, c);
  assert.equal(await get(cluster), 'unavailable');
  // The evidence is gone after the registration, but the store remembers the loss.
  b.crash();
  await start(cluster, b);
  assert.equal(await get(cluster), 'unavailable');
  await start(cluster, a);
  assert.equal(await get(cluster), 'acknowledged');
  await cluster.pass(2000);
  a.kill();
  assert.equal(await get(cluster), 'acknowledged');
  await cluster.close();
});

test('start without PD: stores that all restart serve again, and register when PD returns', async () => {
  const { cluster, stores } = await threeReplicas();
  const startedAt = async (): Promise<string[]> =>
    (await cluster.http<{ stores: { store: { start_timestamp: number } }[] }>('/stores')).stores.map(
      ({ store }) => `${store.start_timestamp}`,
    );
  const before = await startedAt();
  // The client learns the addresses of all stores.
  for (const store of stores) {
    store.kill();
    assert.equal(await get(cluster), 'old');
    await start(cluster, store);
    await cluster.pass(1500);
  }
  const registered = await startedAt();
  cluster.pdGoes();
  for (const store of stores) store.crash();
  for (const store of stores) await start(cluster, store);
  await put(cluster, 'without PD');
  assert.equal(await get(cluster), 'without PD');
  await cluster.pdComesBack();
  await cluster.pass(5000);
  for (const time of await startedAt()) assert.ok(![...before, ...registered].includes(time));
  await cluster.close();
});

test('start without PD: a store that was removed meanwhile stops when PD returns, and then waits for PD', async () => {
  const cluster = await CalmCluster.start({ seed: 1, pd: { 'replication.max-replicas': 1 }, stores: [SMALL, SMALL] });
  const store = cluster.store(2);
  const ids = (await cluster.http<{ stores: { store: { id: number } }[] }>('/stores')).stores.map(
    (one) => one.store.id,
  );
  store.kill();
  await cluster.http(`/store/${Math.max(...ids)}?force=true`, undefined, 'DELETE');
  await cluster.pass(40_000);
  cluster.pdGoes();
  await start(cluster, store);
  await assert.rejects(
    cluster.pdComesBack().then(() => cluster.pass(5000)),
    /was removed from the cluster/,
  );
  const state = (await readFiles(store.disk)).get('/store/cluster-state.json');
  assert.match(fromUtf8(state ?? new Uint8Array(0)), /"needsPd":"store \d+ was removed/);
});

test('replace: a store with a corrupt manifest gets its data from the others, and only when asked to', async () => {
  const { cluster, stores } = await threeReplicas();
  const [a, b, c] = stores;
  b.kill();
  await corrupt(b, '/db/CURRENT', 'MANIFEST');
  await assert.rejects(start(cluster, b), { code: 'KV:Engine:Corruption' });
  b.kill();
  await start(cluster, b, { replace: true });
  await cluster.pass(5000);
  // The option changes nothing on a store that is intact.
  c.kill();
  await start(cluster, c, { replace: true });
  const isReplaced = ({ disk }: ProductStore): boolean => disk.paths().some((path) => path.includes('db.replaced-'));
  assert.deepEqual([isReplaced(b), isReplaced(c)], [true, false]);
  a.kill();
  assert.equal(await get(cluster), 'old');
  await put(cluster, 'new');
  await cluster.close();
});

test('corrupt raft log: the first store of a new cluster recovers its last batch from the others', async () => {
  const { cluster, stores } = await threeReplicas();
  const [a, b] = stores;
  await put(cluster, 'corrupted');
  // The quorum that acknowledged the write need not include this store.
  await cluster.pass(20);
  a.kill();
  await corrupt(a, '.raftlog', 'corrupted');
  await start(cluster, a);
  await cluster.pass(3000);
  b.kill();
  assert.equal(await get(cluster), 'corrupted');
  await cluster.close();
});

test('single replica: a corrupt last batch stops the start until the operator accepts the loss', async () => {
  const config: { -readonly [K in keyof StoreConfig]?: StoreConfig[K] } = { ...SMALL };
  const cluster = await CalmCluster.start({ seed: 1, stores: [config] });
  const store = cluster.store(1);
  await put(cluster, 'first');
  await put(cluster, 'corrupted');
  store.kill();
  await corrupt(store, '.raftlog', 'corrupted');
  await assert.rejects(start(cluster, store), /raftlog.* at offset \d+.*no other replica.*tolerate-any-corruption/);
  store.kill();
  await assert.rejects(start(cluster, store, { replace: true }), /cannot be replaced.*no other voter/);
  store.kill();
  config['raft-engine.recovery-mode'] = 'tolerate-any-corruption';
  await start(cluster, store);
  assert.equal(await get(cluster), 'first');
  store.kill();
  delete config['raft-engine.recovery-mode'];
  await start(cluster, store);
  await put(cluster, 'next');
  await cluster.close();
});
