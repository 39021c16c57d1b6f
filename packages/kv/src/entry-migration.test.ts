import assert from 'node:assert/strict';
import { AsyncResource } from 'node:async_hooks';
import { test } from 'node:test';
import { labelOf } from './entry-migration.ts';
import { type KvMigration, open } from './index.ts';

test('updateEntries: the name of a step is the one that earlier releases have stored', () => {
  const strings = ['a', "it's", `'"`, '\'"`', 'a\\\n\0\x7f', 'é'];
  assert.equal(labelOf(strings), String.raw`[ 'a', "it's", ${'`\'"`'}, '\'"${'`'}', 'a\\\n\x00\x7F', 'é' ]`);
  assert.equal(
    labelOf([1.5, 2n, true, Uint8Array.of(1, 2), new Date(0)]),
    '[ 1.5, 2n, true, Uint8Array(2) [ 1, 2 ], 1970-01-01T00:00:00.000Z ]',
  );
});

test('migrate: a late step is refused only for the entries that a later migration has touched', async (t) => {
  t.mock.method(process, 'emitWarning', () => {});
  await using db = await open(':memory:');
  await db.set(['prices', 1], 20);
  const deployed: KvMigration = {
    name: 'deployed',
    async up(m) {
      await m.updateEntries(['prices'], ({ value }) => ({ value: Number(value) * 100 }), { id: 'step1' });
      await m.transaction((tx) => void tx.set(['settings', 'currency'], 'cents', { ttlMs: 1e9 }), { id: 'step2' });
    },
  };
  await db.migrate([deployed]);
  const merge = (up: KvMigration['up']): Promise<string[]> => db.migrate([{ name: 'late', up }, deployed]);
  await assert.rejects(
    merge((m) => m.transaction((tx) => void tx.increment(['prices', 1], 5), { id: 'step3' })),
    /the same keys/,
  );
  await assert.rejects(
    merge((m) => m.updateEntries(['settings'], () => {}, { id: 'step4' })),
    /the same keys/,
  );
  await merge(async (m) => {
    await m.transaction((tx) => tx.set(['settings', 'language'], 'en', { ttlMs: 1e9 }), { id: 'step5' });
    await m.updateEntries(['users'], () => {}, { id: 'step6' });
  });
  assert.equal(await db.get(['prices', 1]), 2000);
});

test('updateEntries: visits once every entry that is created while it runs, also after an interruption', async () => {
  for (const failsAt of [-1, 400]) {
    await using db = await open(':memory:');
    await db.transaction((tx) => {
      for (let i = 0; i < 600; i++) tx.set(['prices', 2 * i], 1);
    });
    const created = new Map([
      [1000, [1, 1101]],
      [1198, [5000]],
      [1, [-1]],
    ]);
    let calls = 0;
    const migration: KvMigration = {
      name: 'cents',
      up: (m) =>
        m.updateEntries(
          ['prices'],
          async ({ key, value }, tx) => {
            if (calls++ === failsAt) throw new Error('interrupted');
            const id = key[1] as number;
            const ids = created.get(id) ?? [];
            created.delete(id);
            for (const other of ids) await writer(other);
            if (id === 800) tx.set(['prices', 3], 100);
            return { value: Number(value) * 100 };
          },
          { id: 'cents' },
        ),
    };
    const writer = AsyncResource.bind((id: number) => db.set(['prices', id], 1));
    if (failsAt > 0) await assert.rejects(db.migrate([migration]), /interrupted/);
    await db.migrate([migration]);
    const entries = await db.list({ prefix: ['prices'] }).all();
    assert.deepEqual([entries.length, new Set(entries.map(({ value }) => value))], [605, new Set([100])]);
    const keys = await Array.fromAsync((await db.client.snapshot()).scan({ keyOnly: true }));
    assert.ok(keys.length < 650, 'the markers are deleted');
  }
});
