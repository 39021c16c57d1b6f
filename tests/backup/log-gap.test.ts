/** A log backup whose hold on GC has expired, or whose database is closed, on virtual time. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  backup,
  backupStatus,
  checkLog,
  flushLog,
  pauseLog,
  readLog,
  resolveSchedule,
  restoreChain,
  resumeLog,
  startLog,
  stopLog,
  verifyChain,
} from '@tessera/backup';
import { utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { encodeBytes, physicalMsOf } from '@tessera/codec';
import { logTaskHold } from '@tessera/pd-client';
import { PD } from '@tessera/proto/pdpb';
import { type ModelCluster, simulate } from './backup-model-cluster.ts';
import { runScheduleNow } from './backup-model-damage.ts';

const put = (client: Client, key: string): Promise<unknown> => client.transaction((txn) => txn.put(key, 'v'));
const keysOf = async (cluster: ModelCluster, isRaw = false): Promise<string[]> => [
  ...(await cluster.scan(0, isRaw)).keys(),
];
const failuresOf = async (cluster: ModelCluster): Promise<string> =>
  (await backupStatus(cluster.client())).failures.map(({ message }) => message).join();

/** Deletes a key, lets the hold of the task expire, and collects the deletion. */
async function collectUnlogged(cluster: ModelCluster, task: string, key: string): Promise<void> {
  const client = cluster.client();
  await client.transaction((txn) => txn.delete(key));
  if (cluster.api === 'V2') await client.raw.delete(key);
  await logTaskHold(client.pd, task).setEverywhere(0n, 0n, true);
  await client.gc({ keepMs: 0 });
  await cluster.compact();
}

for (const [api, stores, cause] of [
  ['V1', 0, 'an outage of its storage'],
  ['V2', 0, 'a pause'],
  ['V2', 3, 'an outage of its storage'],
] as const) {
  test(`log gap: a log that GC passes during ${cause} ends there, and reports it (${api}, ${stores} stores)`, () =>
    simulate(async (simulation, open) => {
      const source = await open(api, {}, stores);
      const [log, full] = [simulation.newLocation('log'), simulation.newLocation('full')];
      await startLog(source.client(), { ...log, name: 'log', allKeyspaces: true });
      await backup(source.plainClient, full);
      await put(source.client(), 'a');
      if (api === 'V2') await source.client().raw.put('a', 'v');
      await flushLog(source.client());
      if (cause === 'a pause') await pauseLog(source.client());
      else simulation.isBroken = () => true;
      await simulation.sleep(3000);
      await collectUnlogged(source, 'log', 'a');
      assert.match(await failuresOf(source), /has a gap/);

      await source.crash();
      simulation.isBroken = () => false;
      await put(source.client(), 'b');
      await simulation.sleep(10_000);
      assert.match(await failuresOf(source), /has a gap/);
      await assert.rejects(resumeLog(source.client()), /GC has removed/);
      const { checkpoint } = await stopLog(source.client());
      assert.match((await checkLog(log.storage, await readLog(log.storage), undefined))[0]?.flaw ?? '', /has a gap/);
      const target = await open(api);
      for (const to of [undefined, checkpoint + 1n]) {
        await assert.rejects(verifyChain({ backups: [full], log, to }), /has a gap/);
        await assert.rejects(restoreChain(target.plainClient, { backups: [full], log, to }), /has a gap/);
      }
      await restoreChain(target.plainClient, { backups: [full], log, to: checkpoint });
      assert.deepEqual(await keysOf(target), ['a']);
      if (api === 'V2') assert.deepEqual(await keysOf(target, true), ['a']);
    }));
}

test('log gap: a schedule recovers with a new log and a full backup, and keeps the earlier times', () =>
  simulate(async (simulation, open) => {
    const source = await open('V1', {}, 1);
    const root = simulation.newLocation('schedule');
    await runScheduleNow(simulation, source, { ...root, everyMs: 3_600_000, keepMs: 3_600_000 });
    await put(source.client(), 'a');
    const { checkpoint: before } = await flushLog(source.client());
    simulation.isBroken = () => true;
    await simulation.sleep(3000);
    await collectUnlogged(source, 'schedule', 'a');
    const within = await source.client().pd.getTimestamp();
    simulation.isBroken = () => false;
    await simulation.sleep(80_000);
    await put(source.client(), 'b');
    await flushLog(source.client());
    const { failures, intervals } = await backupStatus(source.client());
    assert.deepEqual(failures, []);
    const isShown = (ts: bigint): boolean =>
      intervals.some(({ fromMs, toMs }) => fromMs <= physicalMsOf(ts) && physicalMsOf(ts) <= toMs);
    assert.deepEqual([isShown(before), isShown(within)], [true, false]);
    await assert.rejects(resolveSchedule({ backups: [root], to: within }), /GC has left a gap/);
    for (const [to, key] of [
      [before, 'a'],
      [undefined, 'b'],
    ] as const) {
      const target = await open('V1');
      await restoreChain(target.client(), await resolveSchedule({ backups: [root], to }));
      assert.deepEqual(await keysOf(target), [key]);
    }
  }));

test('log gap: GC does not pass a checkpoint that an idle log cannot save', () =>
  simulate(async (simulation, open) => {
    const source = await open('V1');
    await startLog(source.client(), { ...simulation.newLocation('log'), name: 'log' });
    await flushLog(source.client());
    simulation.isBroken = () => true;
    await simulation.sleep(20_000);
    await source.client().gc({ keepMs: 0 });
    assert.ok(
      (await source.client().pd.getGcSafePoint()) <= ((await backupStatus(source.client())).log?.checkpoint ?? 0n),
    );
    simulation.isBroken = () => false;
    await source.crash();
    assert.equal((await flushLog(source.client())).hasGap, false);
  }));

for (const api of ['V1', 'V2'] as const) {
  test(`log backup: closing an embedded database flushes its log, unless the storage hangs (${api})`, (t) =>
    simulate(async (simulation, open) => {
      const source = await open(api);
      const [log, full] = [simulation.newLocation('log'), simulation.newLocation('full')];
      await startLog(source.client(), { ...log, name: 'log', allKeyspaces: true });
      await backup(source.plainClient, full);
      await put(source.client(), 'a');
      const hang = t.mock.method(simulation.storageDisk, 'open', () => new Promise<never>(() => {}));
      const beganMs = simulation.clock.monotonicMs();
      await source.close();
      assert.equal(Math.floor((simulation.clock.monotonicMs() - beganMs) / 10_000), 1);
      hang.mock.restore();

      await source.open();
      if (api === 'V2') await source.client().raw.put('raw', 'v');
      else await source.client().pd.call(PD.SplitRegions, { splitKeys: [encodeBytes(utf8('c'))], retryLimit: 10 });
      // In two regions, this returns before its locks are gone.
      await source.client().transaction((txn) =>
        txn.batchWrite([
          ['b', 'v'],
          ['c', 'v'],
        ]),
      );
      await source.close();
      const target = await open(api);
      await restoreChain(target.plainClient, { backups: [full], log });
      assert.deepEqual(await keysOf(target), ['a', 'b', 'c']);
      if (api === 'V2') assert.deepEqual(await keysOf(target, true), ['raw']);
    }));
}
