/** The defaults that concern the whole process: its exit, the code that it loads, and fake timers. */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { promisify } from 'node:util';
import { InProcessCluster } from '../../../tests/support/in-process-cluster.ts';
import { open } from './index.ts';

const ROOT = mkdtempSync(join(tmpdir(), 'tessera-kv-'));
after(() => rmSync(ROOT, { recursive: true, force: true }));

/** Waits on unreferenced timers only, in each kind of call, and never closes the database. */
const PROGRAM = `
import { registerHooks } from 'node:module';
let loadsServer = false;
registerHooks({ load: (url, context, next) => ((loadsServer ||= /packages.(store|pd|embedded)\\b(?!-)/.test(url)), next(url, context)) });
const { open } = await import(${JSON.stringify(import.meta.resolve('./index.ts'))});
const db = await open(process.argv[1]);
const table = await db.table({ name: 't', columns: { id: 'int' }, primaryKey: ['id'] });
await table.watch().startTs;
await table.insert({ id: 1 });
for await (const row of table.filter({ id: 1 })) await db.set('row', row);
await table.groupBy('id').aggregate({ rows: 'count' });
await db.lock('l', { leaseMs: 50, autoRenew: false });
await db.lock('l');
const watch = db.watch();
await watch.ready;
await db.set('seen', true);
await watch.next();
const queue = db.queue('q');
await queue.enqueue(1, { delayMs: 50 });
const consumer = queue.consume(async () => {
  await db.set('handled', true);
  console.log(loadsServer);
  void consumer.stop();
}, { pollMs: 20 });
`;

async function runProgram(location: string): Promise<void> {
  const args = ['--input-type=module', '-e', PROGRAM, location];
  const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: 120_000 });
  assert.equal(stdout, `${!location.startsWith('http')}\n`);
  await using db = await open(location);
  assert.deepEqual(await db.getMany(['row', 'handled']), [{ id: 1 }, true]);
  assert.equal(await db.queue('q').take(), undefined);
}

test('process: it finishes pending work and then exits with an embedded database open', () =>
  runProgram(join(ROOT, 'db')));

test('process: it does the same on a cluster, without loading the server', async () => {
  await using cluster = await InProcessCluster.start();
  await runProgram(cluster.pdUrl);
});

async function expireWithFakeTime(location: string, tick: (ms: number) => void): Promise<void> {
  await using db = await open(location);
  await db.set('session', 1, { ttlMs: 3_600_000 });
  await db.queue('q').enqueue(1, { delayMs: 3_600_000 });
  const table = await db.table({
    name: 't',
    columns: { id: 'int', at: 'datetime' },
    primaryKey: 'id',
    ttl: { column: 'at', seconds: 3600 },
  });
  await table.insert({ id: 1, at: new Date() });
  // Conflicts make the client wait on its timers.
  await Promise.all([1, 2, 3].map(() => db.transaction((tx) => tx.increment('n'))));
  tick(3_599_999);
  assert.deepEqual([await db.getMany(['session', 'n']), await db.queue('q').take()], [[1, 3], undefined]);
  assert.deepEqual([await table.count(), (await table.get(1))?.id], [1, 1]);
  tick(1);
  assert.deepEqual([await table.count(), await table.get(1)], [0, undefined]);
  assert.deepEqual([await db.get('session'), (await db.queue('q').take())?.value], [undefined, 1]);
  // The tick has also ended the lease of the table's definition.
  await db.transaction((tx) => table.within(tx).insert({ id: 1, at: new Date() }), { maxAttempts: 1 });
  await using watch = db.watch();
  await watch.ready;
  await db.removeExpired();
  assert.equal((await watch.next()).value?.kind, 'expire');
}

test('fake timers: node:test', async (t) => {
  t.mock.timers.enable();
  await expireWithFakeTime(':memory:', (ms) => t.mock.timers.tick(ms));
});

test('fake timers: @sinonjs/fake-timers', async () => {
  // The test runner itself needs the real nextTick.
  const clock = createRequire(import.meta.url)('@sinonjs/fake-timers').install({ toNotFake: ['nextTick'] });
  try {
    await expireWithFakeTime(join(ROOT, 'fake'), (ms) => clock.tick(ms));
  } finally {
    clock.uninstall();
  }
});

for (const [title, now] of [
  ['zero', () => 0],
  ['the real time', () => Date.now()],
] as const) {
  test(`fake timers: the first tick counts if they are enabled after open, at ${title}`, async (t) => {
    await using db = await open(':memory:');
    await db.set('short', 1, { ttlMs: 3_600_000 });
    await db.set('long', 2, { ttlMs: 7_200_000 });
    t.mock.timers.enable({ apis: ['Date'], now: now() });
    t.mock.timers.tick(3_600_000);
    assert.deepEqual(await db.getMany(['short', 'long']), [undefined, 2]);
  });
}

test('fake timers: the first tick of @sinonjs/fake-timers counts at any date', async () => {
  await using db = await open(':memory:');
  await db.set('short', 1, { ttlMs: 3_600_000 });
  await db.set('long', 2, { ttlMs: 7_200_000 });
  const fakes = createRequire(import.meta.url)('@sinonjs/fake-timers');
  const clock = fakes.install({ toFake: ['Date'], now: Date.parse('2024-01-01') });
  try {
    clock.tick(3_600_000);
    assert.deepEqual(await db.getMany(['short', 'long']), [undefined, 2]);
  } finally {
    clock.uninstall();
  }
});

test('fake timers: every time that the API returns is on the scale of the fake date', async (t) => {
  t.mock.timers.enable({ apis: ['Date'], now: Date.parse('2024-01-01') });
  await using db = await open(':memory:');
  const queue = db.queue('q');
  await using watch = db.watch();
  await watch.ready;
  await db.set('entry', 1, { ttlMs: 60_000 });
  const id = await queue.enqueue(1, { delayMs: 60_000 });
  await queue.repeat('cron', 1, { cron: '1 0 * * *' });
  await queue.repeat('interval', 1, { everyMs: 60_000 });
  const times = [
    (await db.getEntry('entry'))?.expiresAt,
    (await db.list().toArray())[0]?.expiresAt,
    ((await watch.next()).value as { expiresAt?: Date }).expiresAt,
    (await queue.get(id))?.dueAt,
    ...(await queue.repeats()).map(({ nextAt }) => nextAt),
  ];
  assert.deepEqual(times.map(Number), Array(6).fill(Date.now() + 60_000));
});

test('process: runs that exit at once still delete the expired entries and rows of earlier runs', async () => {
  const directory = join(ROOT, 'short-runs');
  const program = `
    const db = await (await import(${JSON.stringify(import.meta.resolve('./index.ts'))})).open(process.argv[1]);
    const table = await db.table({ name: 't', columns: { id: 'text', at: 'datetime' }, primaryKey: 'id', ttl: { column: 'at' } });
    if (process.argv[2] === 'write') {
      await db.set(db.newId(), 1, { ttlMs: 1 });
      await table.insert({ id: db.newId(), at: new Date(0) });
    }`;
  for (const step of ['write', 'write', 'exit']) {
    await promisify(execFile)(process.execPath, ['--input-type=module', '-e', program, directory, step]);
  }
  // This handle has another namespace and opens the table by name, so it sweeps neither.
  await using db = await open(directory, { app: 'observer' });
  assert.equal(await (await db.client.table('t')).deleteExpired(), 0);
  for await (const _ of (await db.client.snapshot()).scan({ prefix: Uint8Array.of(0xf5) }))
    assert.fail('an entry is left');
});
