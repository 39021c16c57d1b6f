/**
 * A schedule whose log is old, with generated metadata and on virtual time. `npm run suite -- old-log` runs it with 30
 * days of 2,000 regions, within the heap limit of the schedule's thread.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { backupStatus, flushLog, resolveSchedule, restoreChain, setSchedule, verifyChain } from '@tessera/backup';
import { must } from '@tessera/base';
import { composeTimestamp, physicalMsOf } from '@tessera/codec';
import { openStorage, subfolder } from '@tessera/external-storage';
import { GeneratedLog } from '../support/generated-log.ts';
import { ModelCluster, Simulation, simulate } from './backup-model-cluster.ts';
import { runScheduleNow } from './backup-model-damage.ts';

const [HOUR_MS, DAY_MS] = [3_600_000, 86_400_000];
const IS_FULL_SIZE = process.argv.includes('--full-size');
const [DAYS, REGIONS] = IS_FULL_SIZE ? [30, 2000] : [3, 6];

test(`old log: with ${DAYS} days of ${REGIONS} regions, each step reads only the metadata of its period`, async (t) => {
  const simulation = new Simulation(1);
  const { clock, storageDisk: disk } = simulation;
  const [source, target] = [new ModelCluster(simulation, 'V1', 1), new ModelCluster(simulation, 'V1')];
  const root = simulation.newLocation('schedule');
  const run = (keepMs: number): Promise<void> =>
    runScheduleNow(simulation, source, { ...root, everyMs: DAY_MS, keepMs });
  await simulation.run(source.open().then(() => run(100 * DAY_MS)));
  await simulation.run(source.client().transaction((txn) => txn.put('key', 'value')));
  await simulation.run(flushLog(source.client()).then(() => source.close()));
  const folder = must((await root.storage.list('log-'))[0]?.name.split('/')[0], 'there is a log');
  using log = new GeneratedLog(openStorage({ disk, clock }, subfolder(root, folder).place), REGIONS);
  const beganMs = clock.wallMs();
  clock.advance(DAYS * DAY_MS);
  await log.fill(beganMs, clock.wallMs());
  t.diagnostic(`${log.files.size / 2} flushes, ${Math.round(log.metadataBytes / 2 ** 20)} MiB of metadata`);
  const measure = async (step: string, filesMax: number, work: () => Promise<unknown>): Promise<void> => {
    log.reads.clear();
    await simulation.run(work());
    const files = [...log.reads.keys()].filter((name) => name.endsWith('.meta')).length;
    t.diagnostic(`${step}: ${files} metadata files read, peak RSS so far ${process.resourceUsage().maxRSS >> 10} MiB`);
    assert.ok(files <= filesMax, `${step} has read ${files} metadata files`);
  };
  const chainTo = (ms: number) => resolveSchedule({ backups: [root], to: composeTimestamp(beganMs + ms, 0) });
  /** The newest metadata, and the share of the scrub. */
  const runFilesMax = IS_FULL_SIZE ? 150 : 2100;

  await measure('a run with a full backup', runFilesMax, async () => {
    await source.open();
    await run(100 * DAY_MS);
    const { failures, intervals, progress } = await backupStatus(source.client());
    assert.deepEqual([failures, intervals.length], [[], 1]);
    assert.ok(Number(intervals[0]?.fromMs) <= beganMs && Number(progress?.lastFullMs) >= beganMs + DAYS * DAY_MS);
    await source.close();
  });
  await measure('a restore of the first hour', 60 + 30, async () => {
    await target.open();
    await restoreChain(target.client(), await chainTo(HOUR_MS));
    assert.deepEqual([...(await target.scan(0, false))], [['key', 'value']]);
    await target.close();
    for (const [name, requests] of log.reads)
      assert.ok(requests <= 3 + REGIONS / 150, `${requests} requests for ${name}`);
  });
  const hours = IS_FULL_SIZE ? 24 : 2;
  await measure(`verify of ${hours} hours`, 60 * hours + 30, async () =>
    assert.deepEqual((await verifyChain(await chainTo(hours * HOUR_MS))).flaws, []),
  );
  await measure('a run after the loss of an old file', runFilesMax, async () => {
    const [name, { flush }] = must([...log.files][100], 'the log is long');
    log.files.delete(name);
    await source.open();
    await run(100 * DAY_MS);
    const { failures, intervals } = await backupStatus(source.client());
    assert.match(failures[0]?.message ?? '', new RegExp(name.slice(-100)));
    assert.equal(intervals[0]?.toMs, physicalMsOf(flush.minTs - 1n));
    await source.close();
  });
  await measure('a run that truncates the log', runFilesMax, async () => {
    await source.open();
    await run(1000);
    assert.ok(log.files.size <= 12, `${log.files.size} files are left`);
    await source.close();
  });
});

for (const [step, broken] of [
  ['its full backup', /\.sst/],
  ['the flush of its log', /\.log/],
] as const) {
  test(`backup schedule: retention runs although ${step} fails`, () =>
    simulate(async (simulation, open) => {
      const source = await open('V1', {}, 1);
      const root = simulation.newLocation('schedule');
      await runScheduleNow(simulation, source, { ...root, everyMs: 10_000, keepMs: HOUR_MS });
      const [first] = await root.storage.list('full-');
      await simulation.sleep(20_000);
      simulation.isBroken = (path) => broken.test(path);
      await source.client().transaction((txn) => txn.put('key', 'value'));
      await setSchedule(source.client(), { ...root, everyMs: 1000, keepMs: 1000 });
      while ((await backupStatus(source.client())).progress?.error === undefined) await simulation.sleep(5000);
      assert.equal(await root.storage.exists(must(first, 'there was a backup').name), false);
    }));
}
