// What an embedded database loads at its start, and that the rest is loaded when it is first used. Each scenario runs in
// a process of its own, which has imported nothing else.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { promisify } from 'node:util';

const ROOT = await mkdtemp(join(tmpdir(), 'tessera-startup-'));
after(() => rm(ROOT, { recursive: true, force: true }));

const OPTIONAL = {
  management: '/pd/src/management.ts',
  schedulers: '/pd/src/schedule/schedulers/',
  profiles: '/profiling/src/pprof.ts',
  debugService: '/proto/src/gen/debugpb.ts',
  console: '/pd/src/console/console.ts',
  dataPages: '/pd-services/src/data-pages/',
  backupRun: '/backup/src/schedule/run-schedule.ts',
  dataServices: '/store/src/data-services.ts',
  externalStorage: '/external-storage/src/',
  inspection: '/store/src/inspection.ts',
  coprocessor: '/packages/coprocessor/src/',
  users: '/access/src/access.ts',
};

/** Runs `body` with the open database `db`, and returns the optional parts that have been loaded. */
async function partsLoadedBy(name: string, body: string, options = {}): Promise<string[]> {
  const program = `
    import assert from 'node:assert/strict';
    import { registerHooks } from 'node:module';
    const urls = [];
    registerHooks({ load: (url, context, next) => (urls.push(url), next(url, context)) });
    const { openEmbedded } = await import('@tessera/embedded');
    const { PD } = await import('@tessera/proto/pdpb');
    const { MetaStorage } = await import('@tessera/proto/meta_storagepb');
    const db = await openEmbedded(${JSON.stringify(join(ROOT, name))}, ${JSON.stringify(options)});
    ${body}
    await db.close();
    console.log(JSON.stringify(urls));`;
  const args = ['--input-type=module', '--eval', program];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: import.meta.dirname });
  const urls: string[] = JSON.parse(stdout);
  return Object.entries(OPTIONAL).flatMap(([part, path]) => (urls.some((url) => url.includes(path)) ? [part] : []));
}

test('startup: transactions, raw commands and garbage collection need no optional part', async () => {
  const body = `
    await db.transaction((txn) => txn.put('a', '1'));
    await db.raw.put('b', '2');
    await db.gc({ keepMs: 600_000 });`;
  assert.deepEqual(await partsLoadedBy('core', body, { exclusive: false }), []);
});

test('startup: the first watch loads the data services, and concurrent watches share them', async () => {
  const body = `
    const watches = [db.watch({ prefix: 'a' }), db.watch({ prefix: 'ab' })];
    await Promise.all(watches.map((watch) => watch.startTs));
    await db.transaction((txn) => txn.put('abc', '1'));
    for (const watch of watches) assert.equal((await watch.next()).value.kind, 'put');`;
  assert.deepEqual(await partsLoadedBy('watch', body), ['dataServices', 'externalStorage']);
});

test('startup: a split loads the schedulers', async () => {
  const body = `
    const { finishedPercentage } = await db.pd.call(PD.SplitRegions, { splitKeys: [Buffer.from('mm')], retryLimit: 5 });
    assert.equal(finishedPercentage, 100);`;
  assert.ok((await partsLoadedBy('split', body)).includes('schedulers'));
});

test('startup: a method that no part serves is still rejected as unimplemented', async () => {
  const body = `await assert.rejects(db.pd.call({ ...PD.GetOperator, path: '/pdpb.PD/Absent' }, {}), /unknown service/);`;
  assert.ok((await partsLoadedBy('absent', body)).includes('management'));
});

test('startup: a database with a log backup starts the data services without a request', async () => {
  const put = `await db.pd.call(MetaStorage.Put, { key: Buffer.from('/tidb/br-stream/pause/task'), value: Buffer.of() });`;
  await partsLoadedBy('log', put);
  assert.ok((await partsLoadedBy('log', '')).includes('dataServices'));
});

test('startup: a database can close while a part is being loaded', async () => {
  const body = `
    db.pd.call(PD.GetOperator, { regionId: 2 }).catch(() => {});
    db.watch({ prefix: 'a' }).startTs.catch(() => {});
    while (!urls.some((url) => url.endsWith('/management.ts'))) await new Promise(setImmediate);`;
  assert.ok((await partsLoadedBy('closing', body)).includes('management'));
});
