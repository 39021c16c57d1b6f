/** The backup schedule that PD runs, on virtual time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { backupStatus, cipherOfKey, resolveSchedule, restoreChain, setSchedule, stopSchedule } from '@tessera/backup';
import { utf8 } from '@tessera/base';
import { requestPd } from '@tessera/client/channels';
import { composeTimestamp } from '@tessera/codec';
import { simulate } from './backup-model-cluster.ts';

const PERIODS = { everyMs: 30_000, keepMs: 60_000 };

test('backup schedule: a PD that was started through tessera-kv/server, without options, runs it', () =>
  simulate(async (simulation, open) => {
    const client = (await open('V1', {}, 1)).client();
    const root = simulation.newLocation('schedule');
    await setSchedule(client, { ...root, ...PERIODS });
    await simulation.sleep(15_000);
    assert.ok((await root.storage.list('full-')).some(({ name }) => name.endsWith('/backupmeta')));
    assert.notEqual((await backupStatus(client)).restorable, undefined);
  }));

test('backup schedule: the reported range is restorable after crashes, GC and retention', () =>
  simulate(async (simulation, open) => {
    const source = await open('V2', {}, 1);
    const root = simulation.newLocation('schedule', cipherOfKey(new Uint8Array(16)));
    await setSchedule(source.plainClient, { ...root, ...PERIODS });
    const folders = async (): Promise<string[]> =>
      (await root.storage.list('full-')).flatMap(({ name }) => /^([^/]+)\/backupmeta$/.exec(name)?.[1] ?? []);
    const history: bigint[] = [];
    let foreign = '';
    for (let round = 0; round < 16; round++) {
      await source.client().transaction((txn) => txn.put('round', `${round}`));
      history.push(await source.client().pd.getTimestamp());
      await simulation.sleep(10_000);
      if (round === 1) {
        foreign = `${(await folders())[0]}/notes.txt`;
        await root.storage.write(foreign, utf8('keep'));
      }
      if (round % 5 === 2) await source.crash();
      if (round % 5 === 4) await source.client().gc({ keepMs: 0 });
    }
    const { restorable, failures } = await backupStatus(source.client());
    assert.deepEqual(failures, []);
    assert.ok(restorable !== undefined && restorable.fromMs <= simulation.clock.wallMs() - PERIODS.keepMs);
    await stopSchedule(source.client());
    assert.ok((await folders()).length <= 4);
    assert.deepEqual(
      (await root.storage.list(foreign.replace('notes.txt', ''))).map(({ name }) => name),
      [foreign],
    );
    await assert.rejects(resolveSchedule({ backups: [root], to: history[1] }), /reach back/);
    for (const to of [composeTimestamp(restorable.fromMs, 0), history[12], undefined]) {
      const target = await open('V2');
      await restoreChain(target.plainClient, await resolveSchedule({ backups: [root], to }));
      assert.equal(
        (await target.scan(0, false)).get('round'),
        `${history.findLastIndex((ts) => to === undefined || ts <= to)}`,
      );
    }
    await assert.rejects(setSchedule((await open('V2', {}, 1)).client(), { ...root, ...PERIODS }), /another cluster/);
    await assert.rejects(setSchedule((await open('V1')).client(), { ...root, ...PERIODS }), /only "tessera pd"/);
  }));

test('backup schedule: failures appear in the status, the console and the metrics, and a new leader resumes', () =>
  simulate(async (simulation, open) => {
    const cluster = await open('V1', {}, 1);
    const root = simulation.newLocation('schedule');
    await cluster.client().transaction((txn) => txn.put('key', 'value'));
    const expectFailures = async (...kinds: string[]): Promise<void> => {
      await simulation.sleep(80_000);
      const client = cluster.client();
      assert.deepEqual(
        (await backupStatus(client)).failures.map(({ kind }) => kind),
        kinds,
      );
      const metrics = (await requestPd(client, 'GET', '/metrics')).text;
      assert.deepEqual(
        [...metrics.matchAll(/backup_failing\{type="(\w+)"\} 1/g)].map((match) => match[1]),
        kinds,
      );
      assert.equal(
        /storage is broken/.test((await requestPd(client, 'GET', '/dashboard/api/overview')).text),
        kinds.length > 0,
      );
    };
    simulation.isBroken = (path) => path.includes('.sst');
    await setSchedule(cluster.client(), { ...root, everyMs: 3_600_000, keepMs: 3_600_000 });
    await expectFailures('full');
    await cluster.crash();
    simulation.isBroken = () => false;
    await expectFailures();
    assert.equal((await root.storage.list('full-')).filter(({ name }) => name.endsWith('backup.lock')).length, 1);
    simulation.isBroken = (path) => path.includes('/log-');
    await expectFailures('log');
    simulation.isBroken = () => false;
    await expectFailures();
  }));
