import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, toHex, utf8 } from '@tessera/base';
import * as keyspacepb from '@tessera/proto/keyspacepb';
import type * as metapb from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';
import { Fixture, REGION } from '../testing/fixture.ts';

const { Keyspace, KeyspaceState } = keyspacepb;
const { PD, ErrorType } = pdpb;

test('keyspaces: DEFAULT with ID 0 always exists, and unknown keyspaces are ENTRY_NOT_FOUND', async () => {
  const f = await Fixture.start();
  const { keyspace } = await f.call(Keyspace.LoadKeyspace, { name: 'DEFAULT' });
  assert.deepEqual([keyspace?.keyspace, keyspace?.state], [{ kind: 'id', value: 0 }, KeyspaceState.ENABLED]);
  for (const name of ['nobody', '', 'no/such']) {
    const { header } = await f.call(Keyspace.LoadKeyspace, { name });
    assert.equal(header?.error?.type, ErrorType.ENTRY_NOT_FOUND);
  }
  await f.close();
});

test('keyspaces: created over HTTP, pre-allocated, listed, watched, kept', async () => {
  const f = await Fixture.start({ 'keyspace.pre-alloc': ['first'] });
  const watch = f.stream(Keyspace.WatchKeyspaces);
  watch.send({ header: f.header });
  assert.deepEqual(
    (await watch.next()).keyspaces.map(({ name }) => name),
    ['DEFAULT', 'first'],
  );
  const created = await f.http('/pd/api/v2/keyspaces', 'POST', { name: 'second', config: { user_kind: 'basic' } });
  assert.equal((created.json as { id: number }).id, 2);
  assert.deepEqual(
    (await watch.next()).keyspaces.map(({ name }) => name),
    ['second'],
  );
  for (const name of ['second', 'has space', 'x'.repeat(21)]) {
    assert.equal((await f.http('/pd/api/v2/keyspaces', 'POST', { name })).status, 400, name);
  }
  await f.restart();
  const list = await f.call(Keyspace.GetAllKeyspaces, { startKeyspace: { kind: 'startId', value: 1 }, limit: 1 });
  assert.deepEqual(
    list.keyspaces.map(({ name }) => name),
    ['first'],
  );
  const byId = await f.call(Keyspace.LoadKeyspaceByID, { keyspace: { kind: 'id', value: 2 } });
  assert.equal(byId.keyspace?.config.get('user_kind'), 'basic');
  const page = (await f.http('/pd/api/v2/keyspaces?limit=2')).json as { next_page_token: string };
  assert.equal(page.next_page_token, '2');
  await f.close();
});

/** Simulates a store that leads all regions and executes split commands. Returns the keys of each command. */
function splitter(f: Fixture) {
  const beats = f.stream(PD.RegionHeartbeat);
  const peer = { id: 3, storeId: 1 };
  const beat = (region: metapb.RegionInit) => beats.send({ header: f.header, region, leader: peer, term: 6 });
  let nextId = 100;
  return {
    beat,
    async split(): Promise<string[]> {
      const { regionId, regionEpoch, splitRegion } = await beats.next();
      assert.equal(splitRegion?.policy, pdpb.CheckPolicy.USEKEY);
      const { region } = await f.call(PD.GetRegionByID, { regionId });
      const keys = splitRegion?.keys ?? [];
      const version = (regionEpoch?.version ?? 0) + keys.length;
      const parts = [region?.startKey, ...keys].map((startKey, i) => {
        const end = i === keys.length;
        const id = end ? regionId : nextId++;
        return { id, startKey, endKey: keys[i] ?? region?.endKey, regionEpoch: { version, confVer: 1 }, peers: [peer] };
      });
      await f.call(PD.ReportBatchSplit, { regions: parts });
      for (const part of parts) beat(part);
      await f.raw(PD.GetMembers, {});
      return keys.map(toHex);
    },
  };
}

test('keyspaces: regions are split at keyspace boundaries, starting with those of DEFAULT', async () => {
  const f = await Fixture.splitting();
  await f.call(PD.StoreHeartbeat, { stats: { storeId: 1 } });
  const store = splitter(f);
  store.beat(REGION);
  await f.raw(PD.GetMembers, {});
  f.env.clock.advance(10);
  const borders = ['7200000000000000FB', '7200000100000000FB', '7800000000000000FB', '7800000100000000FB'];
  assert.deepEqual(await store.split(), borders);

  let done = false;
  const create = f.http('/pd/api/v2/keyspaces', 'POST', { name: 'one' }).finally(() => {
    done = true;
  });
  await f.raw(PD.GetMembers, {});
  // The keyspace must not be usable while a region crosses its boundaries.
  const state = async () => (await f.call(Keyspace.LoadKeyspace, { name: 'one' })).keyspace?.state;
  while ((await state()) === undefined);
  assert.equal(await state(), KeyspaceState.DISABLED);
  f.env.clock.advance(50);
  assert.deepEqual(await store.split(), ['7200000200000000FB']);
  f.env.clock.advance(50);
  assert.deepEqual(await store.split(), ['7800000200000000FB']);
  assert.equal(done, false);
  f.env.clock.advance(50);
  const made = await create;
  assert.deepEqual([made.status, (made.json as { state: string }).state], [200, 'ENABLED']);

  // If the stores do not split, the keyspace is not created and its name is free again.
  const late = f.http('/pd/api/v2/keyspaces', 'POST', { name: 'two' });
  while ((await f.call(Keyspace.LoadKeyspace, { name: 'two' })).keyspace === undefined);
  for (let i = 0; i < 700; i++) {
    f.env.clock.advance(50);
    await Promise.resolve();
  }
  const { status, json } = await late;
  assert.deepEqual([status, json], [500, 'region split timeout']);
  assert.equal((await f.call(Keyspace.LoadKeyspace, { name: 'two' })).keyspace, undefined);
  await f.close();
});

test('keyspaces: states change step by step, DEFAULT never', async () => {
  const f = await Fixture.start({ 'keyspace.pre-alloc': ['ks'] });
  const set = async (id: number, state: number) => {
    const { header, keyspace } = await f.call(Keyspace.UpdateKeyspaceState, {
      keyspace: { kind: 'id', value: id },
      state,
    });
    return header?.error?.message ?? keyspace?.state;
  };
  assert.match(String(await set(0, KeyspaceState.DISABLED)), /default keyspace/);
  assert.match(String(await set(1, KeyspaceState.TOMBSTONE)), /from ENABLED to TOMBSTONE/);
  assert.equal(await set(1, KeyspaceState.DISABLED), KeyspaceState.DISABLED);
  assert.equal(await set(1, KeyspaceState.ARCHIVED), KeyspaceState.ARCHIVED);
  assert.match(String(await set(1, KeyspaceState.ENABLED)), /from ARCHIVED to ENABLED/);
  assert.match(String(await set(9, KeyspaceState.ENABLED)), /does not exist/);
  await f.close();
});

test('global config: stored, loaded by name and by path, watched', async () => {
  const f = await Fixture.start();
  const watch = f.stream(PD.WatchGlobalConfig);
  watch.send({ configPath: '/global/config/sql' });
  await f.raw(PD.StoreGlobalConfig, {
    configPath: '/global/config/sql',
    changes: [
      { name: 'a', value: '1' },
      { name: 'b', payload: utf8('raw') },
    ],
  });
  const events = (await watch.next()).changes;
  assert.deepEqual(
    events.map(({ name, value }) => [name, value]),
    [
      ['/global/config/sql/a', '1'],
      ['/global/config/sql/b', 'raw'],
    ],
  );
  const byName = await f.raw(PD.LoadGlobalConfig, { configPath: '/global/config/sql/', names: ['b', 'c'] });
  assert.deepEqual(
    byName.items.map((item) => [item.name, fromUtf8(item.payload), item.error?.type]),
    [
      ['b', 'raw', undefined],
      ['c', '', ErrorType.GLOBAL_CONFIG_NOT_FOUND],
    ],
  );
  await f.raw(PD.StoreGlobalConfig, {
    configPath: '/global/config/sql',
    changes: [{ name: 'a', kind: pdpb.EventType.DELETE }],
  });
  const all = await f.raw(PD.LoadGlobalConfig, { configPath: '/global/config/sql' });
  assert.deepEqual(
    all.items.map(({ name }) => name),
    ['/global/config/sql/b'],
  );
  assert.equal((await watch.next()).changes[0]?.kind, pdpb.EventType.DELETE);
  await f.close();
});
