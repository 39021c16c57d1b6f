/** After each recovery of the manual, no backup, log, flashback or watch combines the states before and after it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  backup,
  backupStatus,
  flashback,
  flushLog,
  logTasks,
  resolveSchedule,
  restoreChain,
  startLog,
} from '@tessera/backup';
import { must, prefixRange, utf8 } from '@tessera/base';
import { requestPd } from '@tessera/client/channels';
import { composeTimestamp, encodeBytes, physicalMsOf } from '@tessera/codec';
import { HistoryRecords } from '@tessera/history';
import { Keyspace } from '@tessera/proto/keyspacepb';
import { PD } from '@tessera/proto/pdpb';
import { nextChanges } from '../support/virtual-database.ts';
import { type ModelCluster, type Open, simulate } from './backup-model-cluster.ts';
import { runScheduleNow } from './backup-model-damage.ts';
import { loseAndRebuildPd, RUNBOOKS, type Runbook } from './backup-model-runbooks.ts';

const DAY_MS = 24 * 3_600_000;
const PERIODS = { everyMs: DAY_MS, keepMs: DAY_MS };

const put = (cluster: ModelCluster, key: string, value = 'yes'): Promise<unknown> =>
  cluster.client().transaction((txn) => txn.put(key, value));

async function restored(
  open: Open,
  chain: Parameters<typeof restoreChain>[1],
  sourceTs?: bigint,
): Promise<Map<string, string>> {
  const target = await open('V1');
  if (sourceTs !== undefined) await target.advanceTimestamps(sourceTs);
  await restoreChain(target.client(), await resolveSchedule(chain));
  return await target.scan(0, false);
}

for (const [name, runbook] of Object.entries<Runbook>(RUNBOOKS)) {
  test(`recoveries: ${name} begins a new timeline`, () =>
    simulate(async (simulation, open) => {
      const source = await open('V1', {}, Math.max(1, runbook.stores[0] ?? 1));
      const root = simulation.newLocation('schedule');
      await put(source, 'deleted');
      await put(source, 'kept');
      await runScheduleNow(simulation, source, { ...root, ...PERIODS });
      const since = (await backup(source.client(), simulation.newLocation('full'))).meta.endVersion as bigint;
      await runbook.run(source, simulation, async () => {
        await put(source, 'last');
        await source.client().deleteRange('d', 'e');
        // A split flushes the engine, as a range deletion does after 5 s. The loss of the raft log would then cost nothing.
        const mayFlush = !name.endsWith('raft log');
        if (mayFlush)
          await source.client().pd.call(PD.SplitRegions, { splitKeys: [encodeBytes(utf8('l'))], retryLimit: 1 });
        await flushLog(source.client());
        await simulation.sleep(mayFlush ? 10_000 : 2000);
      });
      const client = source.client();
      await put(source, 'later');
      const contents = await source.scan(0, false);
      const isIntact = [...contents.keys()].join() === 'kept,last,later';
      assert.equal(isIntact, !runbook.losesWrites, `the cluster has ${[...contents.keys()]}`);
      await assert.rejects(backup(client, { ...simulation.newLocation('incremental'), since }), runbook.cause);
      if (name === 'PD rebuilt') await runScheduleNow(simulation, source, { ...root, ...PERIODS });
      else {
        await assert.rejects(
          flashback(client, { version: composeTimestamp(physicalMsOf(since), 0), range: prefixRange(utf8('k')) }),
          runbook.cause,
        );
        const watch = client.watch({ from: since });
        while (!(await nextChanges(watch, 1))[0]?.startsWith('gap'));
        await watch.close();
      }
      await simulation.sleep(30_000);
      assert.deepEqual((await backupStatus(client)).failures, []);
      assert.deepEqual(await restored(open, { backups: [root] }, await client.pd.getTimestamp()), contents);
    }));
}

test('recoveries: an older copy that becomes the only voter while it replays its log begins a new timeline', () =>
  simulate(async (simulation, open) => {
    const source = await open('V1', {}, 3);
    await RUNBOOKS['unsafe recovery'].run(source, simulation, () => put(source, 'first'));
    const since = (await backup(source.client(), simulation.newLocation('full'))).meta.endVersion as bigint;
    await RUNBOOKS['older copy of a sole replica'].run(source, simulation, () => put(source, 'lost'));
    await put(source, 'later');
    await assert.rejects(backup(source.client(), { ...simulation.newLocation('incremental'), since }), /an older copy/);
  }));

test('recoveries: a log that runs across a lossy recovery stops before it, and names the cause', () =>
  simulate(async (simulation, open) => {
    const client = (await open('V1', {}, 3)).client();
    await startLog(client, { ...simulation.newLocation('log'), name: 'log' });
    await flushLog(client);
    await new HistoryRecords(client.pd).recordLossyRecovery('lost-blocks', 7);
    const ts = await client.pd.getTimestamp();
    await simulation.sleep(30_000);
    const task = must((await logTasks(client))[0], 'the task remains');
    assert.ok(task.hasForked && task.checkpoint < ts);
    assert.deepEqual(
      task.errors.map(({ message }) => /accepted the loss/.test(message)),
      [true, true, true],
    );
  }));

test('recoveries: a rebuilt PD repeats no ID or timestamp, and keeps the stores, keyspaces and safe point', () =>
  simulate(async (simulation, open) => {
    const source = await open('V2', {}, 3);
    const { servers } = source;
    const { pd } = source.client();
    const rebuild = (config = {}) =>
      servers.addPd({
        'data-dir': '/new',
        'rebuild-from': '127.0.0.1:20160',
        'peer-urls': 'http://127.0.0.1:2390',
        ...config,
      });
    await source.untilReplicated();
    await put(source, 'key');
    const { safePoint } = await source.client().gc({ keepMs: 0 });
    const tso = `${composeTimestamp(simulation.clock.wallMs() + 3_600_000, 0)}`;
    assert.ok(await source.post('admin/reset-ts', { tso }));
    await source.client().raw.put('raw', 'yes');
    await simulation.sleep(11_000);
    await source.client().raw.put('raw', 'later');
    await requestPd(source.client(), 'POST', '/pd/api/v2/keyspaces', { name: 'empty' });
    const forgotten = (await pd.call(Keyspace.LoadKeyspace, { name: 'empty' })).keyspace?.keyspace;
    const [id, ts] = [await pd.allocId(1), await pd.getTimestamp()];
    await assert.rejects(rebuild(), /its PD is running/);
    await servers.stores[2]?.close();
    await assert.rejects(loseAndRebuildPd(source, false, {}), /--rebuild-keyspaces NAME=1$/);
    await assert.rejects(rebuild({ 'rebuild-from': '127.0.0.1:20162' }), /the store at 127.0.0.1:20162 failed/);
    await assert.rejects(rebuild({ 'pd-server.max-gap-reset-ts': '1m' }), /in the future/);
    await assert.rejects(rebuild({ 'rebuild-keyspaces': 'shop=0' }), /name=id/);
    const rebuilt = await rebuild({ 'rebuild-keyspaces': 'shop=1' });

    assert.ok((await pd.allocId(1)) > id && (await pd.getTimestamp()) > ts);
    assert.deepEqual([(await pd.getAllStores()).length, await pd.getGcSafePoint()], [3, safePoint]);
    const shop = await source.connect({ apiVersion: 2, keyspace: 'shop' });
    await shop.transaction(async (txn) => txn.put('copy', must(await txn.get('key'), 'the key is there')));
    await requestPd(shop, 'POST', '/pd/api/v2/keyspaces', { name: 'new' });
    assert.notDeepEqual((await pd.call(Keyspace.LoadKeyspace, { name: 'new' })).keyspace?.keyspace, forgotten);
    assert.equal(await (await source.connect({ apiVersion: 2, keyspace: 'new' })).raw.get('raw'), undefined);
    await rebuilt.close();
    await assert.rejects(rebuild(), /this member has data/);
    // The stores have forgotten the timestamps of their reads, so only their keys show the lead.
    await Promise.all(servers.stores.splice(0).map((store) => store.close()));
    await servers.addStore();
    await rebuild({ 'data-dir': '/third', 'rebuild-keyspaces': 'shop=1' });
    assert.ok((await pd.getGcSafePoint()) > ts, 'no store remembers the safe point');
  }));

test('backup schedule: backups of an undone timeline with a faster clock are older than those of the next one', () =>
  simulate(async (simulation, open) => {
    const source = await open('V1', {}, 1);
    const root = simulation.newLocation('schedule');
    const fulls = async (): Promise<number> =>
      (await root.storage.list('full-')).filter(({ name }) => name.endsWith('/backupmeta')).length;
    await runScheduleNow(simulation, source, { ...root, ...PERIODS });
    const copy = source.coldCopy();
    await put(source, 'state', 'undone');
    const tso = `${composeTimestamp(simulation.clock.wallMs() + 2 * DAY_MS, 0)}`;
    assert.ok(await source.post('admin/reset-ts', { tso, 'force-use-larger': true }));
    await runScheduleNow(simulation, source, { ...root, ...PERIODS });
    assert.equal(await fulls(), 2);
    await source.putBack(copy);
    await put(source, 'state', 'last');
    await simulation.sleep(40_000);
    assert.equal(await fulls(), 3);
    assert.deepEqual(await restored(open, { backups: [root] }), new Map([['state', 'last']]));
  }));

test('log backup: nothing is written to an empty mount point, and the log continues when its storage is back', () =>
  simulate(async (simulation, open) => {
    const source = await open('V1', {}, 1);
    const [log, full] = [simulation.newLocation('log'), simulation.newLocation('full')];
    await startLog(source.client(), { ...log, name: 'log' });
    await backup(source.client(), full);
    await flushLog(source.client());
    const mountPoint = simulation.unmount();
    const ts = await source.client().pd.getTimestamp();
    await put(source, 'meanwhile');
    await simulation.sleep(30_000);
    const { log: state, failures } = await backupStatus(source.client());
    assert.ok(state !== undefined && state.checkpoint < ts);
    assert.match(failures[0]?.message ?? '', /Check that it is mounted/);
    assert.deepEqual(await mountPoint.list('/'), []);
    simulation.mount();
    await flushLog(source.client());
    assert.deepEqual(await restored(open, { backups: [full], log }), new Map([['meanwhile', 'yes']]));
  }));

test('watch: a raw write after the watch is ready is delivered, however far ahead the store allocates', () =>
  simulate(async (simulation, open) => {
    const { raw } = (await open('V2', { 'causal-ts.alloc-ahead-buffer': '1h' })).client();
    await raw.put('before', '1');
    await simulation.sleep(60_000);
    const watch = raw.watch();
    await watch.ready;
    await raw.put('first', '2');
    await simulation.sleep(5000);
    await raw.put('second', '3');
    assert.deepEqual(await nextChanges(watch, 1), ['first=2']);
    await watch.close();
  }));
