/** A process of the previous release shares a directory and a queue with this one, as during a rolling deployment. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { type Database, open, PermanentJobError } from '@tessera/kv';
import { hasRelease, PREVIOUS_RELEASE, RELEASES, unpackRelease } from '../support/release.ts';

const ROOT = mkdtempSync(join(tmpdir(), 'tessera-shared-upgrade-'));
after(() => rmSync(ROOT, { recursive: true, force: true }));
const skip = !hasRelease(RELEASES[PREVIOUS_RELEASE]) && 'the checkout has no history';
if (!skip) unpackRelease(RELEASES[PREVIOUS_RELEASE], join(ROOT, 'old'));

async function openOld(directory: string): Promise<Database> {
  return await (await import(pathToFileURL(join(ROOT, 'old/packages/kv/src/index.ts')).href)).open(directory);
}

for (const owner of ['old', 'new']) {
  test(`shared upgrade: both releases use one queue and one counter, with the ${owner} one as owner`, {
    skip,
  }, async () => {
    const directory = join(ROOT, `${owner}-owner`);
    await using first = await (owner === 'old' ? openOld : open)(directory);
    await using second = await (owner === 'old' ? open : openOld)(directory);
    await using third = await open(directory);
    const [oldDb, newDb] = owner === 'old' ? [first, second] : [second, first];
    const [older, newer] = [oldDb.queue('q', { maxAttempts: 1 }), newDb.queue('q', { maxAttempts: 1 })];
    const take = async (queue: typeof newer) => (await queue.take()) ?? assert.fail('no job');

    const dead = await older.enqueue('dead', { dedupeKey: 'k' });
    await (await take(older)).fail(new Error('old failure'));
    assert.partialDeepStrictEqual(await newer.dead(), [
      { id: dead, value: 'dead', attempts: 1, error: 'Error: old failure' },
    ]);
    assert.ok(await newer.revive(dead));
    await (await take(newer)).fail(new PermanentJobError('new failure'));
    assert.equal((await older.dead())[0]?.error, 'PermanentJobError: new failure');
    assert.ok(await older.discard(dead));

    const [acknowledged, leased] = [await newer.enqueue(1, { priority: 1 }), await newer.enqueue(2, { priority: 1 })];
    const jobs = [await take(older), await take(older)];
    assert.deepEqual(
      jobs.map(({ id }) => id),
      [acknowledged, leased],
    );
    await jobs[0]?.ack();
    assert.equal(await newer.take(), undefined);
    await jobs[1]?.ack();
    assert.deepEqual(await newDb.queues(), []);

    const count = async (db: Database): Promise<void> => {
      for (let i = 0; i < 50; i++) await db.increment('n');
    };
    await Promise.all([first, second, third].map(count));
    assert.equal(await newDb.get('n'), 150);

    const lock = await oldDb.lock('lock', { leaseMs: 60_000 });
    await first.close();
    assert.equal(await third.tryLock('lock'), undefined, `the lock with the token ${lock.token} is still held`);
    assert.equal(await second.increment('n'), 151);
  });
}

test('shared upgrade: a migration also covers the rows that the previous release writes meanwhile', {
  skip,
}, async () => {
  const directory = join(ROOT, 'migrated');
  await using newDb = await open(directory);
  await using oldDb = await openOld(directory);
  const older = await oldDb.table({ name: 'rows', columns: { id: 'int', n: 'int' }, primaryKey: ['id'] });
  await older.insert({ id: 1, n: 1 });
  let duringRewrite: Promise<unknown> | undefined;
  const backfill = async (row: { n: number }): Promise<number> => {
    await (duringRewrite ??= older.insert({ id: 2, n: 2 }));
    return 2 * row.n;
  };

  await newDb.migrate([{ name: 'twice', up: (m) => m.addColumn('rows', 'twice', 'int', { default: 0, backfill }) }]);

  assert.deepEqual(await (await newDb.table('rows')).all(), [
    { id: 1, n: 1, twice: 2 },
    { id: 2, n: 2, twice: 4 },
  ]);
});
