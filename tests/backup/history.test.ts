/** Where a cluster's history is irregular, every reader of it gives a state that the database had, or refuses. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  backup,
  backupStatus,
  flashback,
  flushLog,
  logTasks,
  type Place,
  pauseLog,
  resolveSchedule,
  restore,
  restoreChain,
  resumeLog,
  startLog,
  stopLog,
} from '@tessera/backup';
import { concatBytes, fromUtf8, must, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import {
  composeTimestamp,
  encodeWriteRecord,
  physicalMsOf,
  tablePrefix,
  txnDataKey,
  versionedKey,
  WRITE_DEFAULTS,
} from '@tessera/codec';
import { GrpcClient } from '@tessera/grpc';
import { HistoryRecords, OUTCOME_WINDOW } from '@tessera/history';
import { LogBackup } from '@tessera/proto/logbackup';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import { Tikv } from '@tessera/proto/tikvpb';
import { destroyRange, importAt } from '../support/irregular-history.ts';
import { prewrite } from '../support/manual-transaction.ts';
import { nextChanges } from '../support/virtual-database.ts';
import { type Api, type ModelCluster, type Open, type Simulation, simulate } from './backup-model-cluster.ts';
import { runScheduleNow } from './backup-model-damage.ts';

const HOUR_MS = 3_600_000;
const PERIODS = { everyMs: HOUR_MS, keepMs: HOUR_MS };

function put(cluster: ModelCluster, pairs: Record<string, string>): Promise<unknown> {
  return cluster.client().transaction((txn) => txn.batchPut(Object.entries(pairs)));
}

const contents = async (cluster: ModelCluster) => Object.fromEntries(await cluster.scan(0, false));
const now = (cluster: ModelCluster): Promise<bigint> => cluster.client().pd.getTimestamp();

async function restored(open: Open, chain: Parameters<typeof restoreChain>[1], api: Api = 'V1') {
  const target = await open(api);
  await restoreChain(target.plainClient, await resolveSchedule(chain));
  return await contents(target);
}

/** Begins a backup, runs `meanwhile` before it has read anything, and resumes it. */
async function backUpBeside(simulation: Simulation, client: Client, meanwhile: () => Promise<unknown>) {
  const location = simulation.newLocation('full');
  await assert.rejects(backup(client, { ...location, signal: AbortSignal.abort(new Error('paused')) }), /paused/);
  await meanwhile();
  return { ...location, ...(await backup(client, location)) };
}

async function atStore<T>({ context }: Client, call: (store: GrpcClient) => Promise<T>): Promise<T> {
  const store = new GrpcClient({ ...context.env, host: '127.0.0.1', port: 20_160 });
  return await call(store).finally(() => store.close());
}

// ---- old timestamps

for (const api of ['V1', 'V2'] as const) {
  test(`history: an incremental backup and a log have keys that arrive with an old timestamp in API ${api}`, () =>
    simulate(async (simulation, open) => {
      const source = await open(api);
      const client = source.plainClient;
      const [log, full, next] = [
        simulation.newLocation('log'),
        simulation.newLocation('full'),
        simulation.newLocation('next'),
      ];
      await startLog(client, { ...log, name: 'log', allKeyspaces: true });
      await put(source, { a: '1', k2: 'kept', 'k2-gone': 'v' });
      const jobTs = await now(source);
      const since = (await backup(client, full)).meta.endVersion ?? 0n;
      await source.client().transaction((txn) => txn.delete('k2-gone'));
      await importAt(source.client(), jobTs, [
        ['k1', 'x'],
        ['k3', 'y'.repeat(400)],
      ]);
      const { pairs, warnings } = await backup(client, { ...next, since });
      assert.deepEqual([pairs, warnings], [4, []], 'only the imported range is backed up again');
      await flushLog(client);
      const expected = await contents(source);
      assert.deepEqual(await restored(open, { backups: [full, next] }, api), expected);
      assert.deepEqual(await restored(open, { backups: [full], log }, api), expected);
      const merged = await open(api);
      await put(merged, { 'k2-own': 'v' });
      await restoreChain(merged.plainClient, { backups: [full, next], allowNonEmpty: true });
      assert.deepEqual(await contents(merged), { ...expected, 'k2-own': 'v' });
      await assert.rejects(flashback(source.client(), { version: since }), /an import or a restore has since added/);
      await assert.rejects(
        backup(client, { ...simulation.newLocation('past'), ts: since }),
        /most recently in \[".*k1/,
      );
    }));
}

test('history: an incremental backup has the deletions that a restore has brought, even after GC', () =>
  simulate(async (simulation, open) => {
    const [origin, source] = [await open('V1'), await open('V1')];
    const [base, changes, full, next] = [1, 2, 3, 4].map(() => simulation.newLocation('backup')) as [
      Place,
      Place,
      Place,
      Place,
    ];
    await put(origin, { a: '1', b: '2' });
    const baseTs = (await backup(origin.client(), base)).meta.endVersion;
    await origin.client().transaction((txn) => txn.delete('a'));
    await backup(origin.client(), { ...changes, since: baseTs });
    await simulation.sleep(1000);
    await restore(source.client(), base);
    const since = (await backup(source.client(), full)).meta.endVersion ?? 0n;
    await restore(source.client(), changes);
    await source.client().gc({ safePoint: since });
    await source.compact();
    await backup(source.client(), { ...next, since });
    assert.deepEqual(await restored(open, { backups: [full, next] }), { b: '2' });
  }));

test("history: an incremental backup has the schema records that BR's log restore writes as raw keys", () =>
  simulate(async (simulation, open) => {
    const source = await open('V1', {}, 1);
    const client = source.client();
    const [full, next] = [simulation.newLocation('full'), simulation.newLocation('next')];
    const startTs = await now(source);
    const since = (await backup(client, full)).meta.endVersion;
    const { region, leader: peer } = must(await client.pd.getRegion(utf8('')), 'a region');
    const key = versionedKey(txnDataKey(utf8('mDB:1')), startTs).subarray(1);
    const value = encodeWriteRecord({ ...WRITE_DEFAULTS, kind: 'put', startTs, shortValue: utf8('table') });
    const request = {
      context: { regionId: region.id, regionEpoch: region.regionEpoch, peer },
      cf: 'write',
      pairs: [{ key, value }],
    };
    await atStore(client, (store) => store.unary(Tikv.RawBatchPut, request));
    await backup(client, { ...next, since });
    assert.deepEqual(await restored(open, { backups: [full, next] }), { 'mDB:1': 'table' });
  }));

test('history: the log gets an ingestion whose leader crashed before it was logged', () =>
  simulate(async (simulation, open) => {
    const source = await open('V1', {}, 1);
    const [log, full] = [simulation.newLocation('log'), simulation.newLocation('full')];
    const jobTs = await now(source);
    await startLog(source.client(), { ...log, name: 'log' });
    await backup(source.client(), full);
    simulation.isBroken = (path) => path.endsWith('.log') || path.includes('.log.');
    await assert.rejects(importAt(source.client(), jobTs, [['k', 'v']]), /could not be added to the log backup/);
    await source.crash();
    simulation.isBroken = () => false;
    await flushLog(source.client());
    assert.deepEqual(await restored(open, { backups: [full], log }), { k: 'v' });
  }));

test('history: readers say what they cannot know under a PD or a store that records nothing', () =>
  simulate(async (simulation, open) => {
    const client = (await open('V1', {}, 1)).client();
    const since = (await backup(client, simulation.newLocation('full'))).meta.endVersion ?? 0n;
    await client.pd.call(MetaStorage.Delete, { key: utf8('/tessera/history/start') });
    const [store] = await client.pd.getAllStores();
    await client.pd.putStore({ ...store, gitHash: 'tessera' });
    const { warnings } = await backup(client, { ...simulation.newLocation('next'), since });
    assert.match(warnings.join('\n'), /put back from a cold copy\n.*store \d+ does not record imports$/);
    await assert.rejects(flashback(client, { version: since }), /needs Tessera 0.11.0 or later on all stores/);
    const started = await startLog(client, { ...simulation.newLocation('log'), name: 'log' });
    assert.match(started.warnings.join(), /stop this log before you restore a cold copy/);
  }));

// ---- missing history

for (const stores of [0, 1]) {
  test(`history: reads and flashback before a restore are refused by ${stores ? 'a cluster' : 'an embedded database'}`, () =>
    simulate(async (simulation, open) => {
      const [source, target] = [await open('V1'), await open('V1', {}, stores)];
      await put(source, { a: 'old', b: 'old' });
      const earlier = await now(source);
      await put(source, { a: 'new' });
      const full = simulation.newLocation('full');
      const ts = (await backup(source.client(), full)).meta.endVersion ?? 0n;
      await restore(target.client(), full);
      for (const isRestarted of [false, true]) {
        if (isRestarted) await target.crash();
        const client = target.client();
        const past = await client.snapshot(earlier);
        for (const read of [() => past.get('b'), () => past.batchGet(['a', 'b']), () => past.scan().next()])
          await assert.rejects(read, { name: 'SnapshotTooOldError', message: /restored or copied/ });
        assert.equal(fromUtf8(must(await (await client.snapshot(ts)).get('a'), 'a value')), 'new');
        await assert.rejects(flashback(client, { version: earlier }), /without its history before/);
        await assert.rejects(backup(client, { ...simulation.newLocation('past'), ts: earlier }), /without its history/);
      }
      if (stores > 0) {
        // TiDB's FLASHBACK CLUSTER calls the stores directly.
        const { region, leader: peer } = must(await target.client().pd.getRegion(utf8('')), 'a region');
        const context = { regionId: region.id, regionEpoch: region.regionEpoch, peer };
        const request = { context, version: earlier, startTs: await now(target) };
        const { error } = await atStore(target.client(), (store) =>
          store.unary(Tikv.KvPrepareFlashbackToVersion, request),
        );
        assert.match(error, /restored or copied/);
      }
      assert.deepEqual(await contents(target), { a: 'new', b: 'old' });
    }));
}

test('history: the stores record the missing history of a restore that leaves no record itself', () =>
  simulate(async (simulation, open) => {
    const [source, target] = [await open('V2'), await open('V2', {}, 1)];
    await put(source, { a: 'old', b: 'old' });
    const earlier = await now(source);
    await put(source, { a: 'new' });
    const full = simulation.newLocation('full');
    await backup(source.client(), { ...full, raw: false });
    const { pd } = target.client();
    const call = pd.call.bind(pd);
    pd.call = (method, request, options) =>
      method === (MetaStorage.Put as unknown) ? Promise.resolve({} as never) : call(method, request, options);
    await restore(target.client(), full);
    await assert.rejects((await target.client().snapshot(earlier)).get('a'), { name: 'SnapshotTooOldError' });
    assert.equal(
      await (await target.client(1).snapshot(earlier)).get('a'),
      undefined,
      'other keyspaces are unaffected',
    );
  }));

// ---- forks

/** Without a pause, the old timeline lies wholly within the timestamp window that the copy has saved. */
for (const pauseMs of [0, 10_000]) {
  test(`history: nothing joins two timelines if the old one lasted ${pauseMs} ms`, () =>
    simulate(async (simulation, open) => {
      const source = await open('V1', {}, 1);
      const [log, common, undone] = [
        simulation.newLocation('log'),
        simulation.newLocation('common'),
        simulation.newLocation('undone'),
      ];
      await startLog(source.client(), { ...log, name: 'log' });
      await put(source, { a: '100' });
      const commonTs = (await backup(source.client(), common)).meta.endVersion ?? 0n;
      const copy = source.coldCopy();
      await simulation.sleep(pauseMs);
      const watch = source.client().watch({ from: commonTs });
      await put(source, { a: '30', b: '70' });
      await nextChanges(watch, 2);
      const { token = '' } = watch;
      const undoneTs = (await backup(source.client(), undone)).meta.endVersion;
      await flushLog(source.client());
      await source.putBack(copy);
      await put(source, { a: '90', c: '10' });

      const client = source.client();
      assert.equal((await flushLog(client)).hasForked, true);
      assert.match((await backupStatus(client)).failures[0]?.message ?? '', /put back to an earlier state/);
      await assert.rejects(resumeLog(client), /put back to an earlier state/);
      await stopLog(client);
      assert.deepEqual(await restored(open, { backups: [common], log }), { a: '30', b: '70' });

      const [next, mixed] = [simulation.newLocation('next'), simulation.newLocation('mixed')];
      await backup(client, { ...next, since: commonTs });
      assert.deepEqual(await restored(open, { backups: [common, next] }), { a: '90', c: '10' });
      await assert.rejects(restored(open, { backups: [undone, next] }), /another timeline/);
      const target = (await open('V1')).client();
      await restore(target, undone);
      await assert.rejects(restore(target, next), /another timeline/);
      const joined = backup(client, { ...mixed, since: undoneTs }).then(() =>
        restored(open, { backups: [undone, mixed] }),
      );
      await assert.rejects(joined, /another timeline/);
      if (pauseMs > 0) {
        await assert.rejects(
          flashback(client, { version: must(undoneTs, 'the backup has a timestamp') }),
          /another timeline/,
        );
        const time = composeTimestamp(physicalMsOf(undoneTs ?? 0n), 0);
        const { warnings } = await backup(client, { ...simulation.newLocation('time'), ts: time });
        assert.match(warnings.join(), /has since been put back/);
      }
      if (pauseMs > 0) assert.match((await nextChanges(client.watch({ from: token }), 1)).join(), /^gap \.\./);
    }));
}

test('history: a restart is not a fork', () =>
  simulate(async (simulation, open) => {
    const source = await open('V1', {}, 1);
    const [log, full, next] = [
      simulation.newLocation('log'),
      simulation.newLocation('full'),
      simulation.newLocation('next'),
    ];
    await startLog(source.client(), { ...log, name: 'log' });
    const since = (await backup(source.client(), full)).meta.endVersion;
    await put(source, { a: '1' });
    await flushLog(source.client());
    await source.close();
    await simulation.sleep(30_000);
    const stoppedAt = new Date(simulation.clock.wallMs() - 10_000);
    await source.open();
    await put(source, { b: '2' });
    assert.deepEqual(await nextChanges(source.client().watch({ from: stoppedAt }), 1), ['b=2']);
    await backup(source.client(), { ...next, since });
    assert.equal((await flushLog(source.client())).hasForked, false);
    assert.deepEqual(await restored(open, { backups: [full, next], log }), { a: '1', b: '2' });
  }));

test('history: a log that an undone timeline never wrote to is not combined with a backup of that timeline', () =>
  simulate(async (simulation, open) => {
    const source = await open('V1', {}, 1);
    const [log, undone] = [simulation.newLocation('log'), simulation.newLocation('undone')];
    await startLog(source.client(), { ...log, name: 'log' });
    const copy = source.coldCopy();
    await put(source, { a: 'undone' });
    await backup(source.client(), undone);
    await source.putBack(copy);
    await put(source, { b: 'new' });
    assert.equal((await flushLog(source.client())).hasForked, false);
    await assert.rejects(restored(open, { backups: [undone], log }), /another timeline/);
  }));

test('history: after a fork a schedule starts a new timeline, and both remain restorable', () =>
  simulate(async (simulation, open) => {
    const source = await open('V1', {}, 1);
    const root = simulation.newLocation('schedule');
    await put(source, { a: '100' });
    await runScheduleNow(simulation, source, { ...root, ...PERIODS });
    const copy = source.coldCopy();
    await put(source, { a: '30', b: '70' });
    await simulation.sleep(10);
    const { checkpoint } = await flushLog(source.client());
    await source.putBack(copy);
    await put(source, { a: '90', c: '10' });
    await simulation.sleep(20_000);
    const { failures, intervals } = await backupStatus(source.client());
    assert.deepEqual([failures, intervals.length, intervals[0]?.toMs], [[], 2, physicalMsOf(checkpoint)]);
    assert.deepEqual(await restored(open, { backups: [root] }), { a: '90', c: '10' });
    assert.deepEqual(await restored(open, { backups: [root], to: checkpoint }), { a: '30', b: '70' });
    await assert.rejects(restored(open, { backups: [root], to: checkpoint + 1n }), /The next restorable time is/);
  }));

test('history: a restore from a schedule warns of a time that two timelines have', () =>
  simulate(async (simulation, open) => {
    const source = await open('V1', {}, 1);
    const root = simulation.newLocation('schedule');
    await runScheduleNow(simulation, source, { ...root, ...PERIODS });
    const { checkpoint: sharedTs } = await flushLog(source.client());
    const copy = source.coldCopy();
    const ahead = composeTimestamp(physicalMsOf(sharedTs) + 15_000, 0);
    assert.ok(await source.post('admin/reset-ts', { tso: `${ahead}` }));
    await put(source, { a: 'old' });
    await flushLog(source.client());
    await source.putBack(copy);
    await put(source, { a: 'new' });
    const overlapTs = await now(source);
    await simulation.sleep(40_000);
    const { checkpoint: laterTs } = await flushLog(source.client());
    const warningsAt = async (to: bigint): Promise<string> =>
      `${(await resolveSchedule<Parameters<typeof restoreChain>[1]>({ backups: [root], to })).warnings}`;
    assert.match(await warningsAt(overlapTs), /both have this time/);
    assert.deepEqual([await warningsAt(sharedTs), await warningsAt(laterTs)], ['', '']);
    assert.deepEqual(await restored(open, { backups: [root] }), { a: 'new' });
  }));

test('history: a schedule starts a third log if the cluster returns to the timeline that was undone', () =>
  simulate(async (simulation, open) => {
    const source = await open('V1', {}, 1);
    const root = simulation.newLocation('schedule');
    const logged = async (pairs: Record<string, string>): Promise<bigint> => {
      await simulation.sleep(20_000);
      await put(source, pairs);
      await simulation.sleep(10);
      return (await flushLog(source.client())).checkpoint;
    };
    await runScheduleNow(simulation, source, { ...root, ...PERIODS });
    const cold = source.coldCopy();
    const first = await logged({ a: '1' });
    const original = source.coldCopy();
    await source.putBack(cold);
    const second = await logged({ b: '2' });
    await source.putBack(original);
    await logged({ c: '3' });

    assert.deepEqual(await restored(open, { backups: [root] }), { a: '1', c: '3' });
    assert.deepEqual(await restored(open, { backups: [root], to: first }), { a: '1' });
    assert.deepEqual(await restored(open, { backups: [root], to: second }), { b: '2' });
    const { failures, intervals } = await backupStatus(source.client());
    assert.deepEqual(failures, []);
    for (const { fromMs, toMs } of intervals)
      for (const ms of [fromMs, toMs]) await restored(open, { backups: [root], to: composeTimestamp(ms, 0) });
  }));

// ---- the identity of a task

test('history: of several concurrent starts of a log backup, one wins and the others write nothing', () =>
  simulate(async (simulation, open) => {
    const client = (await open('V1', {}, 1)).client();
    const logs = [1, 2, 3].map(() => simulation.newLocation('log'));
    const results = await Promise.allSettled(logs.map((log, i) => startLog(client, { ...log, name: `log-${i % 2}` })));
    const written = await Promise.all(logs.map(async ({ storage }) => (await storage.list('')).length > 0));
    assert.deepEqual(
      written,
      results.map(({ status }) => status === 'fulfilled'),
    );
    assert.deepEqual([written.filter(Boolean).length, (await logTasks(client)).length], [1, 1]);
  }));

test('history: a store that has not heard of a new task reports no checkpoint for it', () =>
  simulate(async (simulation, open) => {
    const source = await open('V1', {}, 1);
    const client = source.client();
    const [old, log, full] = [
      simulation.newLocation('old'),
      simulation.newLocation('log'),
      simulation.newLocation('full'),
    ];
    await startLog(client, { ...old, name: 'log' });
    await flushLog(client);
    const { region } = must(await client.pd.getRegion(utf8('')), 'a region');
    const regions = [{ id: region.id, epochVersion: region.regionEpoch?.version }];
    const reports = async (taskId = 0): Promise<boolean> => {
      const { checkpoints } = await atStore(client, (store) =>
        store.unary(LogBackup.GetLastFlushTSOfRegion, { regions, taskId }),
      );
      return checkpoints[0]?.err === undefined;
    };
    assert.deepEqual([await reports(), await reports(999_999)], [true, false]);
    const deliver = source.delayNotifications();
    await stopLog(client);
    const { startTs } = await startLog(client, { ...log, name: 'log' });
    await backup(client, full);
    await put(source, { n: '1' });
    await simulation.sleep(30_000);
    assert.deepEqual([await reports(), (await logTasks(client))[0]?.checkpoint], [false, startTs]);
    deliver();
    await stopLog(client);
    assert.deepEqual(await restored(open, { backups: [full], log }), { n: '1' });
  }));

test('history: an import waits for a store that has not heard that a paused log was stopped', () =>
  simulate(async (simulation, open) => {
    const source = await open('V1', {}, 1);
    const client = source.client();
    await startLog(client, { ...simulation.newLocation('log'), name: 'log' });
    await pauseLog(client);
    await simulation.sleep(100);
    await assert.rejects(importAt(client, await client.pd.getTimestamp(), [['k', 'v']]), /is paused/);
    const deliver = source.delayNotifications();
    await stopLog(client);
    await Promise.all([
      importAt(client, await client.pd.getTimestamp(), [['k', 'v']]),
      simulation.sleep(1000).then(deliver),
    ]);
    assert.deepEqual(await contents(source), { k: 'v' });
  }));

test('history: the stores release the safe point of a task that BR has stopped', () =>
  simulate(async (simulation, open) => {
    const client = (await open('V1', {}, 1)).client();
    await startLog(client, { ...simulation.newLocation('log'), name: 'log' });
    await flushLog(client);
    await client.pd.call(MetaStorage.Delete, { key: utf8('/tidb/br-stream/info/log') });
    await simulation.sleep(1000);
    const wanted = await client.pd.getTimestamp();
    assert.equal((await client.gc({ safePoint: wanted })).safePoint, wanted);
  }));

// ---- destroyed ranges

for (const stores of [1, 3]) {
  test(`history: only a deletion that takes data from its snapshot fails a backup, with ${stores} stores`, () =>
    simulate(async (simulation, open) => {
      const source = await open('V1', {}, stores);
      const client = source.client();
      await put(source, { kept: '1' });
      await client.transaction((txn) => txn.put(concatBytes(tablePrefix(7), utf8('_r1')), 'a dropped table'));
      const full = await backUpBeside(simulation, client, async () => {
        await put(source, { 'new/1': 'v', 'other/1': 'v' });
        await client.deleteRange('new/', 'new0');
        await destroyRange(client, utf8('other/'), utf8('other0'));
        await destroyRange(client, tablePrefix(7), tablePrefix(8));
      });
      assert.deepEqual(await restored(open, { backups: [full] }), { kept: '1' });
      await assert.rejects(
        backUpBeside(simulation, client, () => destroyRange(client, utf8('k'), utf8('l'))),
        /destroyed all earlier versions/,
      );
      // The transaction of this lock may have committed before the snapshot.
      assert.ok(await prewrite(client, await now(source), 'locked', 'locked', 'v', 60_000));
      await assert.rejects(
        backUpBeside(simulation, client, () => destroyRange(client, utf8('l'), utf8('m'))),
        /destroyed all earlier versions/,
      );
    }));
}

test('history: a schedule takes a full backup again at once if a deletion spoils it', () =>
  simulate(async (simulation, open) => {
    const source = await open('V1', {}, 1);
    await put(source, { dropped: '1', kept: '1' });
    let dropping: Promise<unknown> | undefined;
    simulation.isBroken = (path) => {
      if (path.includes('.sst')) dropping ??= source.client().deleteRange('d', 'e');
      return false;
    };
    const root = simulation.newLocation('schedule');
    await runScheduleNow(simulation, source, { ...root, ...PERIODS, bytesPerSec: 500 });
    await must(dropping, 'the first attempt has written a file');
    assert.deepEqual(await restored(open, { backups: [root] }), { kept: '1' });
  }));

test('history: the status promises every time around a deletion that can be restored, and no other', () =>
  simulate(async (simulation, open) => {
    const source = await open('V1', {}, 3);
    const client = source.client();
    const root = simulation.newLocation('schedule');
    await runScheduleNow(simulation, source, { ...root, ...PERIODS });
    const isPromised = async (ts: bigint): Promise<boolean> =>
      (await backupStatus(client)).intervals.some(
        ({ fromMs, toMs }) => fromMs <= physicalMsOf(ts) && physicalMsOf(ts) <= toMs,
      );
    const later = async (): Promise<bigint> => {
      await simulation.sleep(20);
      const ts = composeTimestamp(physicalMsOf(await now(source)), 0);
      await simulation.sleep(20);
      return ts;
    };
    // Neither TiDB's GC nor a deletion beside an unrelated transaction leaves a gap.
    await put(source, { a: '1' });
    assert.ok(await prewrite(client, await now(source), 'z', 'z', 'v', 100));
    const ordinary = await later();
    await destroyRange(client, tablePrefix(7), tablePrefix(8));
    await client.deleteRange('a', 'b');
    await flushLog(client);
    assert.deepEqual([await isPromised(ordinary), (await backupStatus(client)).intervals.length], [true, 1]);
    assert.deepEqual(await restored(open, { backups: [root], to: ordinary }), { a: '1' });

    await pauseLog(client);
    await simulation.sleep(500);
    await put(source, { b: '2' });
    const unlogged = await later();
    await client.deleteRange('b', 'c');
    await resumeLog(client);
    const afterwards = await later();
    await flushLog(client);
    assert.equal(await isPromised(unlogged), false);
    await simulation.sleep(10_000);
    assert.deepEqual([await isPromised(unlogged), await isPromised(afterwards)], [false, true]);

    // This is the intent that a store leaves behind if it crashes during a deletion. A new full backup ends the gap.
    const ts = await now(source);
    const window = { ts, endTs: ts + OUTCOME_WINDOW, loggedTs: ts, emptyUntilTs: 0n };
    const range = { startKey: utf8('x'), endKey: utf8('y') };
    await new HistoryRecords(client.pd).deletions.put({ ...range, ...window, isGarbage: false, completed: false });
    const unknown = await later();
    await simulation.sleep(60_000);
    const healed = await later();
    await flushLog(client);
    assert.deepEqual([await isPromised(unknown), await isPromised(healed)], [false, true]);
    assert.deepEqual(await restored(open, { backups: [root], to: healed }), {});
  }));

test('log backup: a flush passes the transaction of a crashed client, whose lock no reader meets', () =>
  simulate(async (simulation, open) => {
    const source = await open('V1');
    await startLog(source.client(), { ...simulation.newLocation('log'), name: 'log' });
    assert.ok(await prewrite(source.client(), await now(source), 'key', 'key', 'value', 1000));
    const ts = await now(source);
    assert.ok((await flushLog(source.client())).checkpoint >= ts);
  }));

test('history: a log has a range deletion although TiDB has advanced its checkpoint past it first', () =>
  simulate(async (simulation, open) => {
    const source = await open('V1');
    const client = source.plainClient;
    const [log, full] = [simulation.newLocation('log'), simulation.newLocation('full')];
    await startLog(client, { ...log, name: 'log' });
    await put(source, { a: '1', b: '2' });
    await backup(client, full);
    await flushLog(client);
    await client.deleteRange('a', 'b');
    const ts = await now(source);
    const value = Buffer.alloc(8);
    value.writeBigUInt64BE(ts);
    await client.pd.call(MetaStorage.Put, { key: utf8('/tidb/br-stream/checkpoint/log/central_global'), value });
    assert.ok(must((await logTasks(client))[0], 'the log runs').checkpoint < ts, 'the storage has not reached it');
    await stopLog(client);
    assert.deepEqual(await restored(open, { backups: [full], log, to: ts }), { b: '2' });
  }));
