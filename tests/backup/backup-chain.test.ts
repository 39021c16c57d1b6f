/** Specific ways in which a backup or a restore must fail, or must not. They run on virtual time. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import {
  backup,
  checkLog,
  flushLog,
  PairLoader,
  type Place,
  readLog,
  restore,
  restoreChain,
  startLog,
  stopLog,
  verifyChain,
} from '@tessera/backup';
import { utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { physicalMsOf } from '@tessera/codec';
import { GrpcClient, GrpcError, Status } from '@tessera/grpc';
import { BackupRequest } from '@tessera/proto/backup';
import { ImportSST } from '@tessera/proto/import_sstpb';
import { type ModelCluster, simulate } from './backup-model-cluster.ts';

const LONG = 'long'.repeat(100);

function put(client: Client, pairs: Record<string, string>): Promise<void> {
  return client.transaction((txn) => txn.batchPut(Object.entries(pairs)));
}

async function contentsOf(cluster: ModelCluster, isRaw = false, keyspace = 0): Promise<Record<string, string>> {
  return Object.fromEntries(await cluster.scan(keyspace, isRaw));
}

for (const release of ['0.2.0', '0.3.0']) {
  test(`backups and logs that release ${release} wrote still restore, and wrong chains of them are rejected`, () =>
    simulate(async (simulation, open) => {
      // Each source wrote a=1 b=LONG c=1, took the full backup, wrote a=2 and deleted c, took the incremental backup,
      // wrote d=LONG and deleted b. The log of API V2 was started for one keyspace.
      const text = readFileSync(new URL(`backup-${release}.json`, import.meta.url), 'utf8');
      const samples = new Map<string, Place>();
      for (const [sample, files] of Object.entries(JSON.parse(text) as Record<string, Record<string, string>>)) {
        const location = simulation.newLocation(sample);
        for (const [name, bytes] of Object.entries(files))
          await location.storage.write(name, Buffer.from(bytes, 'base64'));
        samples.set(sample, location);
      }
      const sample = (name: string): Place => samples.get(name) as Place;
      const log = await readLog(sample('v2-log').storage);
      assert.deepEqual(await checkLog(sample('v2-log').storage, log, undefined), []);
      simulation.clock.setWallMs(physicalMsOf(log.checkpoint) + 86_400_000);

      const v1 = await open('V1');
      await assert.rejects(restore(v1.client(), sample('v1-incremental')), /Restore the base backup first/);
      await assert.rejects(restore(v1.client(), sample('v1-log')), /contains a log backup/);
      await assert.rejects(verifyChain({ backups: [sample('v1-full')], log: sample('v2-log') }), /different cluster/);
      assert.equal((await restore(v1.client(), sample('v1-full'))).checked, true);
      assert.deepEqual(await contentsOf(v1), { a: '1', b: LONG, c: '1' });
      await restoreChain(v1.client(), { backups: [sample('v1-incremental')], log: sample('v1-log') });
      assert.deepEqual(await contentsOf(v1), { a: '2', d: LONG });

      const v2 = await open('V2');
      const uncovered = { backups: [sample('v2-other-keyspace')], log: sample('v2-log') };
      await assert.rejects(restoreChain(v2.client(1), uncovered), /does not cover/);
      await restoreChain(v2.client(1), { backups: [sample('v2-full')], log: sample('v2-log') });
      assert.deepEqual(await contentsOf(v2, false, 1), { a: '2', d: LONG });
      assert.equal((await restore(v2.client(), sample('v2-raw'))).checked, true);
      assert.deepEqual(await contentsOf(v2, true), { stays: '1' });
    }));
}

test('an incremental backup holds the GC safe point at its start, and fails if GC passes it nevertheless', () =>
  simulate(async (simulation, open) => {
    const client = (await open('V1')).client();
    await put(client, { a: '1' });
    const since = (await backup(client, simulation.newLocation('full'))).meta.endVersion as bigint;
    await client.transaction((txn) => txn.delete('a'));
    const collect = async (): Promise<bigint> =>
      (await client.gc({ safePoint: await client.pd.getTimestamp() })).safePoint;
    /** Runs `action` when the backup has started and no store has read anything yet. */
    const during = (action: () => Promise<unknown>): Promise<unknown> => {
      const location = simulation.newLocation('incremental');
      const write = location.storage.write.bind(location.storage);
      location.storage.write = async (name, bytes) => {
        if (name === 'backup.lock') await action();
        await write(name, bytes);
      };
      return backup(client, { ...location, since });
    };

    // The safe point is exactly at the start, which is still allowed.
    await client.gc({ safePoint: since });
    await during(async () => assert.equal(await collect(), since));
    const expire = async (): Promise<void> => {
      // PD takes one large step of its clock for a suspension, which does not count against a TTL.
      for (let passedMs = 0; passedMs < 3_700_000; passedMs += 50_000) {
        simulation.clock.setWallMs(simulation.clock.wallMs() + 50_000);
        await client.pd.updateGcSafePoint(0n);
      }
      assert.ok((await collect()) > since);
    };
    await assert.rejects(during(expire), /the start of the incremental backup, .* is too old: the GC safe point/);
    await assert.rejects(
      during(() => assert.fail('the backup has started')),
      /Take a full backup/,
    );
  }));

test('an incremental backup has the versions that a restore has added, although they are older than its start', () =>
  simulate(async (simulation, open) => {
    const [old, client] = [(await open('V1')).client(), (await open('V1')).client()];
    await put(old, { a: '1' });
    const archive = simulation.newLocation('archive');
    await backup(old, archive);
    await simulation.sleep(1000);
    const [full, incremental] = [simulation.newLocation('full'), simulation.newLocation('incremental')];
    const since = (await backup(client, full)).meta.endVersion;
    await restore(client, archive);
    await backup(client, { ...incremental, since });
    const target = await open('V1');
    await restoreChain(target.client(), { backups: [full, incremental] });
    assert.deepEqual(await target.scan(0, false), new Map([['a', '1']]));
  }));

test('a backup reports the kind of keys that it omits, and fails if its files are not where the client looks', () =>
  simulate(async (simulation, open) => {
    for (const api of ['V1', 'V2'] as const) {
      const client = (await open(api)).client();
      const omitted = async (raw: boolean) => (await backup(client, { ...simulation.newLocation('b'), raw })).omitted;
      assert.equal(await omitted(true), undefined);
      await put(client, { long: LONG });
      assert.deepEqual([await omitted(false), await omitted(true)], [undefined, 'transactional']);
      await client.raw.put('raw', '1');
      assert.equal(await omitted(false), 'raw');
      const unshared = { ...simulation.newLocation('client'), place: simulation.newLocation('store').place };
      await assert.rejects(backup(client, unshared), /the file is missing.* must see the same directory/);
    }
  }));

test('a log that has lost the value of a commit is rejected by verify and by restore', () =>
  simulate(async (simulation, open) => {
    const [client, target] = [(await open('V1')).client(), await open('V1')];
    const [log, full] = [simulation.newLocation('log'), simulation.newLocation('full')];
    await startLog(client, { ...log, name: 'log' });
    await put(client, { a: '1' });
    await backup(client, full);
    await flushLog(client);
    await put(client, { b: LONG });
    await stopLog(client);
    const manifest = await readLog(log.storage);
    assert.deepEqual(await checkLog(log.storage, manifest, undefined), []);
    // This is what remains if the flush with the value is removed and a later flush has the commit.
    const flushes = manifest.flushes.map((one) => ({
      ...one,
      cachedParts: one.cachedParts?.filter(({ info }) => info.cf === 'write'),
    }));
    const [flaw] = await checkLog(log.storage, { ...manifest, flushes }, undefined);
    assert.match(flaw?.flaw ?? '', /the value of key 62 \(hex\), committed at \d+, is missing from the log/);

    const [file] = manifest.flushes.at(-1)?.files ?? [];
    await log.storage.remove(file?.path ?? '');
    for (const checksum of [true, false]) {
      await assert.rejects(restoreChain(target.client(), { backups: [full], log, checksum }), /corrupt backup/);
    }
    assert.deepEqual(await contentsOf(target), {});
  }));

test('a raw restore accepts keys that have expired, but not keys that are lost', (t) =>
  simulate(async (simulation, open) => {
    const client = (await open('V1ttl')).client();
    await client.raw.put('expires', '1', { ttlSeconds: 5 });
    await client.raw.put('stays', '1', { ttlSeconds: 1000 });
    const location = simulation.newLocation('raw');
    await backup(client, { ...location, raw: true });
    await simulation.sleep(7000);
    const target = await open('V1ttl');
    assert.equal((await restore(target.client(), location)).checked, true);
    assert.deepEqual(await contentsOf(target, true), { stays: '1' });

    // This store acknowledges the ingestion without performing it.
    const faulty = await open('V1ttl');
    const { unary } = GrpcClient.prototype;
    t.mock.method(GrpcClient.prototype, 'unary', function (this: GrpcClient, ...args: Parameters<typeof unary>) {
      return args[0].path === ImportSST.MultiIngest.path ? Promise.resolve({}) : unary.apply(this, args);
    });
    await assert.rejects(restore(faulty.client(), location), /checksum mismatch .* key 7374617973 \(hex\) is missing/);
  }));

test("a raw backup names the format with TTL if a store requires that, as TiKV's do", (t) =>
  simulate(async (simulation, open) => {
    const { decode } = BackupRequest;
    t.mock.method(BackupRequest, 'decode', (bytes: Uint8Array) => {
      const request = decode(bytes);
      if (request.isRawKv && request.dstApiVersion === 0)
        throw new Error('Other("invalid backup version, cur: V1ttl, dst: V1")');
      return request;
    });
    const client = (await open('V1ttl')).client();
    await client.raw.put('stays', '1', { ttlSeconds: 1000 });
    const location = simulation.newLocation('raw');
    await backup(client, { ...location, raw: true });
    const target = await open('V1ttl');
    await restore(target.client(), location);
    assert.deepEqual(await contentsOf(target, true), { stays: '1' });
  }));

test('in API V2, a raw write directly after an import or a restore of its key is visible', () =>
  simulate(async (simulation, open) => {
    const cluster = await open('V2');
    const [first, second] = [cluster.client(0), cluster.client(1)];
    // The store now has prefetched timestamps, which are older than the import.
    await first.raw.put('key', 'before');
    const loader = new PairLoader(first, { raw: true });
    await loader.load([{ key: utf8('key'), value: utf8('imported') }]);
    loader.close();
    await first.raw.put('key', 'after');
    assert.deepEqual(await contentsOf(cluster, true), { key: 'after' });

    const location = simulation.newLocation('raw');
    await backup(first, { ...location, raw: true });
    await restore(second, location);
    await second.raw.delete('key');
    assert.deepEqual(await contentsOf(cluster, true, 1), {});
  }));

test('a restore onto a full store fails after one download request, and resumes when there is space', (t) =>
  simulate(async (simulation, open) => {
    const client = (await open('V1')).client();
    await put(client, { a: '1' });
    const location = simulation.newLocation('full');
    await backup(client, location);
    const target = await open('V1', { 'raftstore.capacity': '1KiB' });
    await simulation.sleep(30_000);
    const unary = t.mock.method(GrpcClient.prototype, 'unary');
    await assert.rejects(restore(target.client(), location), /out of disk space.* run the same command to resume/);
    assert.equal(unary.mock.calls.filter((call) => call.arguments[0]?.path === ImportSST.Download.path).length, 1);

    // Without the checkpoint, as on read-only storage, the record in PD identifies the interrupted restore.
    for (const { name } of await location.storage.list('restore/')) await location.storage.remove(name);
    await target.close();
    await target.open();
    assert.equal((await restore(target.client(), location)).resumed, true);
    assert.deepEqual(await contentsOf(target), { a: '1' });
  }));

test('a restore continues if a store is unreachable when it switches the import mode', (t) =>
  simulate(async (simulation, open) => {
    const [client, target] = [(await open('V1')).client(), await open('V1')];
    await put(client, { a: '1' });
    const location = simulation.newLocation('full');
    await backup(client, location);
    const { unary } = GrpcClient.prototype;
    let switches = 0;
    t.mock.method(GrpcClient.prototype, 'unary', async function (this: GrpcClient, ...args: Parameters<typeof unary>) {
      if (args[0].path !== ImportSST.SwitchMode.path) return await unary.apply(this, args);
      switches++;
      throw new GrpcError(Status.UNAVAILABLE, 'connection refused');
    });
    await restore(target.client(), location);
    assert.ok(switches >= 2);
    assert.deepEqual(await contentsOf(target), { a: '1' });
  }));

test('keys that are imported while a backup starts are in that backup or in the next increment', (t) =>
  simulate(async (simulation, open) => {
    const [client, target] = [(await open('V1')).client(), await open('V1')];
    const backups = [simulation.newLocation('full'), simulation.newLocation('incremental')] as const;
    // The full backup runs between the timestamp and the ingestion of an import without a fence, like TiDB Lightning's.
    let since: bigint | undefined;
    const { unary } = GrpcClient.prototype;
    t.mock.method(GrpcClient.prototype, 'unary', async function (this: GrpcClient, ...args: Parameters<typeof unary>) {
      if (args[0].path === ImportSST.MultiIngest.path) since ??= (await backup(client, backups[0])).meta.endVersion;
      return await unary.apply(this, args);
    });
    const loader = new PairLoader(client);
    await loader.loadAt([{ key: utf8('key'), value: utf8('imported') }], await client.pd.getTimestamp());
    loader.close();
    await backup(client, { ...backups[1], since });
    await restoreChain(target.client(), { backups });
    assert.deepEqual(await contentsOf(target), { key: 'imported' });
  }));

test('an increment with a range deletion that is restored a second time and interrupted is completed on resume', () =>
  simulate(async (simulation, open) => {
    const [client, target] = [(await open('V1')).client(), await open('V1')];
    const [full, incremental] = [simulation.newLocation('full'), simulation.newLocation('incremental')];
    await put(client, { a: '1', b: '1' });
    const since = (await backup(client, full)).meta.endVersion;
    await client.deleteRange('a', 'z');
    await put(client, { b: '2' });
    await backup(client, { ...incremental, since });
    await restoreChain(target.client(), { backups: [full, incremental] });

    const progress = (): void => assert.fail('interrupted');
    await assert.rejects(restore(target.client(), { ...incremental, checksum: false, progress }), /interrupted/);
    await assert.rejects(contentsOf(target), /Repeat the restore/);
    await assert.rejects(backup(target.client(), simulation.newLocation('half')), /Repeat the restore/);
    await restore(target.client(), incremental);
    assert.deepEqual(await contentsOf(target), { b: '2' });
  }));

test('an import does not use the next timestamp, which a finished async commit may have as its commit timestamp', () =>
  simulate(async (_, open) => {
    const client = (await open('V1')).client();
    const latest = await client.pd.getTimestamp();
    const loader = new PairLoader(client);
    await loader.load([{ key: utf8('key'), value: utf8('imported') }]);
    loader.close();
    assert.equal(await (await client.snapshot(latest + 1n)).get('key'), undefined);
    assert.notEqual(await (await client.snapshot()).get('key'), undefined);
  }));
