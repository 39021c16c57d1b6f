/** GC, backup and restore cover everything that a cluster holds, under every PD. The tests run on virtual time. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { backup, flashback, flushLog, restore, restoreChain, startLog, stopLog } from '@tessera/backup';
import { readClusterMetadata } from '@tessera/backup/inventory';
import { concatBytes, fromUtf8, toHex, utf8 } from '@tessera/base';
import { type Client, SnapshotTooOldError } from '@tessera/client';
import { requestPd } from '@tessera/client/channels';
import { keyLayoutOf, portsOf } from '@tessera/client/extension';
import { definitionsPrefix, encodeBytes } from '@tessera/codec';
import { GrpcClient } from '@tessera/grpc';
import { ImportSST } from '@tessera/proto/import_sstpb';
import { ScanRequest } from '@tessera/proto/kvrpcpb';
import { PD } from '@tessera/proto/pdpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { StoreSwitchover } from '@tessera/switchover';
import { commit, prewrite } from '../support/manual-transaction.ts';
import { MISSING_METHODS, type ModelCluster, simulate, V1_CLIENT, withoutMethods } from './backup-model-cluster.ts';

const LONG = 'long'.repeat(100);
const OWN_GC = { gc_management_type: 'keyspace_level' };

function put(client: Client, key: string, value: string): Promise<void> {
  return client.transaction((txn) => txn.put(key, value));
}

async function get(client: Client, key: string, ts?: bigint): Promise<string | undefined> {
  const value = await (await client.snapshot(ts)).get(key);
  return value && fromUtf8(value);
}

async function createKeyspace(cluster: ModelCluster, name: string, config = {}): Promise<Client> {
  assert.equal((await requestPd(cluster.client(), 'POST', '/pd/api/v2/keyspaces', { name, config })).status, 200);
  return await cluster.connect({ apiVersion: 2, keyspace: name });
}

async function collect(client: Client, keyspaceId?: number): Promise<bigint> {
  const safePoint = await client.pd.getTimestamp();
  return (await client.gc({ safePoint, ...(keyspaceId !== undefined && { keyspaceId }) })).safePoint;
}

async function countVersions({ pd, context: clientContext }: Client, userKey: string): Promise<number | undefined> {
  const key = clientContext.withPrefix(utf8(userKey), false);
  const { region, leader } = (await pd.getRegion(encodeBytes(key))) ?? {};
  const context = { regionId: region?.id, regionEpoch: region?.regionEpoch, peer: leader, apiVersion: 2 };
  const store = new GrpcClient({ ...clientContext.env, host: '127.0.0.1', port: 20160 });
  return (await store.unary(Tikv.MvccGetByKey, { context, key }).finally(() => store.close())).info?.writes.length;
}

test('gc: an API V2 client resolves the locks of API V1 keys', () =>
  simulate(async (_, open) => {
    const cluster = await open('V2');
    const v1 = cluster.plainClient;
    const startTs = await v1.pd.getTimestamp();
    for (const key of ['m1', 't2']) await prewrite(v1, startTs, 'm1', key, 'committed', 100);
    await commit(v1, startTs, 'm1');
    await put(v1, 'm1', 'later');
    await collect(cluster.client());
    await cluster.compact();
    assert.equal(await get(v1, 't2'), 'committed');
  }));

for (const hasFilter of [true, false]) {
  test(`gc: each keyspace has its own safe point ${hasFilter ? 'in compactions' : 'without the compaction filter'}`, () =>
    simulate(async (simulation, open) => {
      const cluster = await open('V2', { 'gc.enable-compaction-filter': hasFilter });
      const [slow, fast, shared] = [
        await createKeyspace(cluster, 'slow', OWN_GC),
        await createKeyspace(cluster, 'fast', OWN_GC),
        cluster.client(),
      ];
      const all = [slow, fast, shared];
      for (const client of all) await put(client, 'k', 'old');
      const ts = await shared.pd.getTimestamp();
      for (const client of all) await put(client, 'k', 'new');
      const versions = (): Promise<unknown> =>
        cluster.compact().then(() => Promise.all(all.map((one) => countVersions(one, 'k'))));
      await collect(fast, keyLayoutOf(fast).keyspaceId);
      assert.deepEqual(await versions(), [2, 1, 2]);
      await assert.rejects(get(fast, 'k', ts), SnapshotTooOldError);
      await assert.rejects(backup(cluster.plainClient, { ...simulation.newLocation('b'), ts }), /too old/);
      await collect(slow);
      assert.deepEqual(await versions(), [2, 1, 1]);
      assert.equal(await get(slow, 'k', ts), 'old');
      assert.match((await requestPd(shared, 'GET', '/dashboard/api/overview')).text, /in 1 keyspace .*“slow”/);

      // A keyspace that gets its own safe point starts from the cluster's.
      await requestPd(shared, 'PATCH', '/pd/api/v2/keyspaces/shop/config', { config: OWN_GC });
      await assert.rejects(get(shared, 'k', ts), SnapshotTooOldError);
      const { startTs } = await startLog(cluster.plainClient, { ...simulation.newLocation('log'), name: 'log' });
      assert.equal(await collect(fast, keyLayoutOf(fast).keyspaceId), startTs);
    }));
}

test('gc: a store rejects reads below its safe point if the client cannot learn it from PD', () =>
  simulate(async (_, open) => {
    const cluster = await open('V2');
    const reader = cluster.client(1);
    await put(reader, 'k', 'old');
    const snapshot = await reader.snapshot();
    await put(reader, 'k', 'new');
    await collect(cluster.client());
    await cluster.compact();
    using _methods = withoutMethods('GetGCState|GetGCSafePoint');
    for (const read of [() => snapshot.get('k'), () => snapshot.batchGet(['k']), () => snapshot.scan().next()]) {
      await assert.rejects(read, SnapshotTooOldError);
    }
  }));

test('gc: a PD without GC states rejects the GC of one keyspace, and its safe point stays', () =>
  simulate(async (_, open) => {
    using _methods = withoutMethods(MISSING_METHODS['8.5']);
    const own = await createKeyspace(await open('V2'), 'own', OWN_GC);
    await assert.rejects(collect(own, keyLayoutOf(own).keyspaceId), /PD lacks the method GetGCState/);
    assert.equal(await own.pd.getGcSafePoint(), 0n);
  }));

test('UnsafeDestroyRange: a deletion that cannot be recorded fails in the field that clients read', () =>
  simulate(async (_, open) => {
    const client = (await open('V1')).client();
    await put(client, 'k', 'stays');
    using _methods = withoutMethods('/Put');
    const store = new GrpcClient({ ...portsOf(client), host: '127.0.0.1', port: 20160 });
    const { error } = await store
      .unary(Tikv.UnsafeDestroyRange, { startKey: utf8('a'), endKey: utf8('z') })
      .finally(() => store.close());
    assert.match(error, /failed to record/);
    assert.equal(await get(client, 'k'), 'stays');
  }));

test('restore: keyspaces, users and placement rules are recreated, also keyspaces that only the log has', () =>
  simulate(async (simulation, open) => {
    const source = await open('V2');
    const [log, full] = [simulation.newLocation('log'), simulation.newLocation('full')];
    await put(await createKeyspace(source, 'early', OWN_GC), 'k', 'early');
    await put(source.plainClient, 'm', 'v1');
    assert.ok(await source.post('users', { name: 'ada', grants: [{ role: 'read', prefix: '6D' }] }));
    const range = { start_key: toHex(encodeBytes(utf8('m'))), end_key: toHex(encodeBytes(utf8('n'))) };
    assert.ok(await source.post('config/rule', { group_id: 'app', id: 'hot', role: 'voter', count: 1, ...range }));
    const { warnings } = await backup(source.client(), simulation.newLocation('partial'));
    assert.match(warnings.join(), /keyspace "early", API V1 keys that begin with "m", users, placement rules/);
    await startLog(source.plainClient, { ...log, name: 'log' });
    await backup(source.plainClient, full);
    await put(await createKeyspace(source, 'late'), 'k', 'late');
    await stopLog(source.plainClient);

    for (const hasOtherIds of [false, true]) {
      const target = await open('V2');
      if (hasOtherIds) await put(await createKeyspace(target, 'resident'), 'k', 'resident');
      const result = await restoreChain(target.plainClient, { backups: [full], log });
      for (const keyspace of ['early', 'late', ...(hasOtherIds ? ['resident'] : [])]) {
        assert.equal(await get(await target.connect({ apiVersion: 2, keyspace }), 'k'), keyspace);
      }
      assert.equal(await get(target.client(V1_CLIENT), 'm'), 'v1');
      const { users, placementGroups } = await readClusterMetadata(target.client());
      assert.deepEqual(
        [users[0]?.name, placementGroups[0]?.rules[0]?.id],
        hasOtherIds ? [undefined, undefined] : ['ada', 'hot'],
      );
      assert.match(result.warnings.join(), hasOtherIds ? /were not restored/ : /no tokens.* ada/);

      const one = await restoreChain(target.client(), { backups: [full], fromKeyspace: 'early' });
      assert.equal(await get(target.client(), 'k'), 'early');
      assert.match(one.warnings.join(), /only keyspace "early" is restored/);
    }
  }));

test('restore: a backup without options and a raw backup restore in either order, but never over later writes', () =>
  simulate(async (simulation, open) => {
    for (const api of ['V1', 'V2'] as const) {
      const keyspace = api === 'V2' ? 1 : 0;
      const source = (await open(api)).client(keyspace);
      const [whole, raw] = [simulation.newLocation('whole'), simulation.newLocation('raw')];
      await put(source, 'txn', LONG);
      await source.raw.put('gone', '1');
      await backup(source, whole);
      await source.raw.delete('gone');
      await source.raw.put('raw', '2');
      await backup(source, { ...raw, raw: true });
      for (const order of [
        [whole, raw],
        [raw, whole],
      ]) {
        const target = (await open(api)).client(keyspace);
        for (const location of order) await restore(target, location);
        assert.deepEqual(
          [await get(target, 'txn'), await target.raw.get('gone'), await target.raw.get('raw')],
          [LONG, undefined, utf8('2')],
        );
      }
      const used = (await open(api)).client(keyspace);
      await restore(used, whole);
      await used.raw.put('mine', '3');
      await assert.rejects(restore(used, raw), /not empty/);
    }
  }));

test('restore: below the GC safe point, a deletion that arrives before the older value still hides it', (t) =>
  simulate(async (simulation, open) => {
    const [source, target] = [(await open('V2')).client(1), await open('V2')];
    const [log, full] = [simulation.newLocation('log'), simulation.newLocation('full')];
    await startLog(source, { ...log, name: 'log' });
    await backup(source, full);
    await flushLog(source);
    for (const key of ['deleted', 'kept']) await put(source, key, '1');
    for (const key of ['deleted', 'expired', 'kept']) await source.raw.put(key, '1');
    await flushLog(source);
    const valueFiles = (await log.storage.list('')).map(({ name }) => name);
    await source.transaction((txn) => txn.delete('deleted'));
    await source.raw.delete('deleted');
    await source.raw.put('expired', '2', { ttlSeconds: 1 });
    await stopLog(source);
    await collect(target.client());
    {
      using _ = withoutMethods('ApplyDeletions');
      await assert.rejects(restoreChain(target.plainClient, { backups: [full], log }), /use stores of Tessera/);
    }
    const { unary } = GrpcClient.prototype;
    t.mock.method(GrpcClient.prototype, 'unary', async function (this: GrpcClient, ...args: Parameters<typeof unary>) {
      const { metas } = args[1] as { metas: { name: string }[] };
      if (args[0].path === ImportSST.Apply.path && valueFiles.includes(metas[0]?.name ?? '')) await target.compact();
      return await unary.apply(this, args);
    });
    await restoreChain(target.plainClient, { backups: [full], log });
    for (const isRaw of [false, true]) assert.deepEqual([...(await target.scan(1, isRaw)).keys()], ['kept']);
  }));

test('restore: a definition with the ID of a table of another namespace does not receive its rows', () =>
  simulate(async (simulation, open) => {
    const [source, target] = [(await open('V1')).client(), (await open('V1')).client()];
    const table = (client: Client, name: string) => client.table({ name, columns: { id: 'int' }, primaryKey: 'id' });
    await (await table(source, 'bank/users')).insert({ id: 1 });
    const keyOf = (app: string): Uint8Array => concatBytes(definitionsPrefix(app), utf8('users'));
    await source.transaction(async (txn) => txn.put(keyOf('trial'), (await txn.get(keyOf('bank'))) ?? ''));
    const full = simulation.newLocation('full');
    await backup(source, full);
    await table(target, 'other');
    await restore(target, { ...full, allowNonEmpty: true });
    assert.deepEqual(
      (await target.tables()).map(({ name }) => name),
      ['bank/users', 'other'],
    );
    assert.deepEqual(await (await target.table('bank/users')).all(), [{ id: 1 }]);
  }));

for (const api of ['V1', 'V2'] as const) {
  test(`restore: tables get new IDs in a target that has its own, and equal names are rejected (${api})`, () =>
    simulate(async (simulation, open) => {
      const [source, target] = [(await open(api)).client(), (await open(api)).client(api === 'V2' ? 1 : 0)];
      const table = (client: Client, name: string) =>
        client.table({ name, columns: { id: 'int', text: 'text' }, primaryKey: 'id', indexes: { byText: ['text'] } });
      const fill = async (client: Client, name: string, id = 1): Promise<unknown> =>
        (await table(client, name)).insert({ id, text: name + LONG });
      const [log, full, changes] = [
        simulation.newLocation('log'),
        simulation.newLocation('full'),
        simulation.newLocation('changes'),
      ];
      await startLog(source, { ...log, name: 'log' });
      for (const name of ['posts', 'drafts']) await fill(source, name);
      for (const key of ['a', 'z']) await put(source, key, key);
      const since = (await backup(source, full)).meta.endVersion;
      await (await table(source, 'drafts')).drop();
      await fill(source, 'tags');
      await backup(source, { ...changes, since });
      await fill(source, 'likes');
      await fill(source, 'posts', 2);
      await stopLog(source);

      for (const name of ['users', 'posts']) await fill(target, name);
      await assert.rejects(restore(target, { ...full, allowNonEmpty: true }), /already has tables .* "posts"/);
      assert.equal(await get(target, 'a'), undefined);
      await (await table(target, 'posts')).drop();
      const progress = ({ done }: { readonly done: number }): void => assert.equal(done, 0, 'interrupted');
      await assert.rejects(restore(target, { ...full, allowNonEmpty: true, progress }), /interrupted/);
      await restore(target, { ...full, allowNonEmpty: true });
      await fill(target, 'orders');
      await restoreChain(target, { backups: [changes], log });
      const names = (await target.tables()).map(({ name }) => name);
      assert.deepEqual(names, ['likes', 'orders', 'posts', 'tags', 'users']);
      for (const name of names) {
        const opened = await table(target, name);
        assert.deepEqual(
          await opened.all(),
          (name === 'posts' ? [1, 2] : [1]).map((id) => ({ id, text: name + LONG })),
        );
        assert.deepEqual((await opened.check()).problems, []);
      }
      assert.deepEqual([await get(target, 'a'), await get(target, 'z')], ['a', 'z']);
    }));
}

test('a raw API V1 cluster after splits: no command sends a scan whose encoded end exceeds its region', (t) =>
  simulate(async (simulation, open) => {
    const [source, target] = [(await open('V1', {}, 1)).client(), (await open('V1', {}, 1)).client()];
    for (const { pd } of [source, target]) await pd.call(PD.SplitRegions, { splitKeys: [utf8('k5')], retryLimit: 5 });
    for (const key of ['k1', 'k9']) await source.raw.put(key, '1');
    // TiKV rejects such a scan with InvalidReqRange, whereas Tessera's stores tolerate it.
    const exceeding: string[] = [];
    const { write } = ScanRequest;
    const scans = t.mock.method(ScanRequest, 'write', (...args: Parameters<typeof write>) => {
      const [start, end] = [args[0].startKey, args[0].endKey].map((key) => fromUtf8(key ?? utf8(''))) as [
        string,
        string,
      ];
      if (start < 'k5' && end >= 'k5') exceeding.push(end);
      write(...args);
    });
    const whole = simulation.newLocation('whole');
    assert.equal((await backup(source, { ...simulation.newLocation('raw'), raw: true })).pairs, 2);
    assert.equal((await backup(source, whole)).pairs, 2);
    assert.equal((await restore(target, whole)).checked, true);
    assert.equal((await (await source.snapshot()).scan().next()).done, true);
    assert.match(
      (await flashback(source, { version: await source.pd.getTimestamp() })).warnings?.join() ?? '',
      /raw keys/,
    );
    await collect(source);
    assert.ok(scans.mock.callCount() > 0);
    assert.deepEqual(exceeding, []);
  }));

test('migrate check: it names the methods that each release of PD lacks', () =>
  simulate(async (_, open) => {
    const client = (await open('V1', {}, 1)).client();
    for (const [release, count] of [
      ['current', 0],
      ['8.5', 2],
      ['7.5', 3],
      ['6.5', 5],
    ] as const) {
      using _methods = withoutMethods(MISSING_METHODS[release]);
      using migration = new StoreSwitchover(client, { identify: () => 'tikv' });
      assert.equal((await migration.check('tessera')).filter(({ check }) => check === 'pd-methods').length, count);
    }
  }));

test('backup: raw keys outside the default column family are named in a warning, and locks are not', () =>
  simulate(async (simulation, open) => {
    const client = (await open('V1', {}, 1)).client();
    let count = 0;
    const named = async (options = {}): Promise<string[]> => {
      const { warnings } = await backup(client, { ...simulation.newLocation(`b${count++}`), ...options });
      return warnings.flatMap((text) => /column family "(\w+)"/.exec(text)?.[1] ?? []);
    };
    await put(client, 'key', LONG);
    await using pending = await client.begin({ pessimistic: true });
    await pending.put('locked', 'value');
    assert.deepEqual(await named(), []);
    await pending.rollback();
    await client.raw.put('raw', 'value', { cf: 'write' });
    assert.deepEqual(await named({ raw: true }), ['write']);
    await client.raw.put('raw', 'value', { cf: 'lock' });
    assert.deepEqual(await named({ raw: true }), ['lock', 'write']);
    assert.deepEqual(await named(), ['lock', 'write']);
  }));
