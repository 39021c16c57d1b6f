import assert from 'node:assert/strict';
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
