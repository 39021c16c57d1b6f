/** Tests the adapters. Keyv's conformance suite needs Vitest, so `npm run suite -- tools keyv` runs it. */

import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { after, test } from 'node:test';
import Keyv6 from 'keyv';
import Keyv5 from 'keyv5';
import tape from 'tape';
import { scopeOf } from './database.ts';
import { open } from './index.ts';
import { KeyvTessera } from './keyv.ts';
import { TesseraLevel } from './level.ts';

const db = await open(':memory:');
after(() => db.close());

test('keyv: version 5 stores, iterates over and clears the entries of its own namespace', async () => {
  const ours = new Keyv5({ store: new KeyvTessera(db), namespace: 'ours' });
  const theirs = new Keyv5({ store: new KeyvTessera(db), namespace: 'theirs' });
  await theirs.set('a', 'kept');
  for (const key of ['a', 'b', 'c']) await ours.set(key, { key });
  assert.deepEqual([await ours.delete('c'), await ours.delete('c'), await ours.has('c')], [true, false, false]);
  assert.deepEqual(await ours.get(['a', 'c']), [{ key: 'a' }, undefined]);
  const entries: unknown[] = [];
  for await (const entry of ours.iterator?.(undefined) ?? []) entries.push(entry);
  assert.deepEqual(entries, [
    ['a', { key: 'a' }],
    ['b', { key: 'b' }],
  ]);
  await ours.clear();
  assert.deepEqual([await ours.get('a'), await theirs.get('a')], [undefined, 'kept']);
});

test('keyv: version 6 accepts the adapter and passes its TTL on', async () => {
  const keyv = new Keyv6({ store: new KeyvTessera(db), namespace: 'six' });
  await keyv.set('a', { n: 1 }, 60_000);
  assert.deepEqual(await keyv.get('a'), { n: 1 });
  const stored = await db.list({ prefix: ['keyv'] }).toArray();
  const expiresAt = stored.find(({ key }) => key.join().includes('six'))?.expiresAt;
  assert.ok(expiresAt !== undefined && expiresAt.getTime() < Date.now() + 3_600_000);
  await keyv.clear();
  assert.equal(await keyv.get('a'), undefined);
});

test('keyv: deleteMany returns what it returns with a Map, in both versions', async () => {
  for (const keys of [['a', 'missing', 'b'], ['a', 'b'], ['a', 'a'], []]) {
    for (const Keyv of [Keyv5, Keyv6] as unknown as (typeof Keyv6)[]) {
      const results = [];
      for (const store of [new Map(), new KeyvTessera(db)]) {
        const keyv = new Keyv({ store, namespace: 'many' });
        for (const key of ['a', 'b']) await keyv.set(key, 1);
        results.push([await keyv.deleteMany(keys), await keyv.has('a')]);
      }
      assert.deepEqual(results[1], results[0]);
    }
  }
});

test('abstract-level: the adapter passes the abstract test suite', async (t) => {
  const harness = tape.createHarness();
  const results = harness.createStream({ objectMode: true });
  let names = 0;
  createRequire(import.meta.url)('abstract-level/test')({
    test: harness,
    factory: (options: object) => new TesseraLevel(db, { ...options, name: String(names++) }),
  });
  const failures: string[] = [];
  let passed = 0;
  let title = '';
  await new Promise((resolve) => {
    results.on('end', resolve).on('data', (row: { type: string; ok: boolean; name: string }) => {
      if (row.type === 'test') title = row.name;
      else if (row.type === 'assert' && row.ok) passed++;
      else if (row.type === 'assert') failures.push(`${title}: ${row.name}`);
    });
  });
  assert.deepEqual(failures, []);
  assert.ok(passed > 1000, `only ${passed} assertions ran`);
  t.diagnostic(`${passed} assertions`);
});

test('large values: a listing and a level iterator return all of them, and read few ahead', async (t) => {
  const level = new TesseraLevel<string, Uint8Array>(db, { valueEncoding: 'view' });
  const sizes = Array.from({ length: 30 }, (_, i) => (i % 10 < 7 ? 700_000 : i));
  for (const [i, size] of sizes.entries()) {
    await db.set(['large', i], new Uint8Array(size), i === 3 ? { ttlMs: 60_000 } : {});
    await level.put(`large${100 + i}`, new Uint8Array(size));
  }
  const listed = (reverse: boolean) => db.list<Uint8Array>({ prefix: ['large'], reverse }).toArray();
  assert.deepEqual(
    (await listed(false)).map(({ value }) => value.length),
    sizes,
  );
  assert.deepEqual(
    (await listed(true)).map(({ value }) => value.length),
    sizes.toReversed(),
  );
  const range = { gte: 'large', lt: 'largf' };
  assert.deepEqual(
    (await level.values(range).all()).map(({ length }) => length),
    sizes,
  );

  const rows = t.mock.method(scopeOf(db).context.layout.data, 'parts');
  await db
    .list({ prefix: ['large'] })
    [Symbol.asyncIterator]()
    .next();
  await using iterator = level.iterator(range);
  await iterator.next();
  assert.equal(rows.mock.callCount(), 4);
  await level.clear({ ...range, limit: 25 });
  assert.equal((await level.keys(range).all()).length, 5);
});
