import assert from 'node:assert/strict';
import { test } from 'node:test';
import { open } from '@tessera/kv';
import { mvcc } from '@tessera/storage';
import { eventually } from '../support/eventually.ts';

test('counts: a repeated count of jobs or rows reads only the keys near those that have changed', async (t) => {
  let keys = 0;
  const { nextRows } = mvcc.MvccRows.prototype;
  t.mock.method(mvcc.MvccRows.prototype, 'nextRows', function (this: mvcc.MvccRows, most: number, withKeys: boolean) {
    const block = nextRows.call(this, most, withKeys);
    keys += block?.count ?? 0;
    return block;
  });
  const keysOf = async (count: () => Promise<unknown>, expected: unknown): Promise<number> => {
    keys = 0;
    assert.deepEqual(await count(), expected);
    return keys;
  };
  await using db = await open(':memory:');
  const queue = db.queue('q', { leaseMs: 1e9 });
  const table = await db.table({ name: 't', columns: { id: 'int' }, primaryKey: 'id' });
  await db.transaction(async (tx) => {
    for (let i = 0; i < 8000; i++) await queue.within(tx).enqueue(i, { delayMs: i % 2 === 0 ? 0 : 2e9 + i });
    await table.within(tx).insert(Array.from({ length: 8000 }, (_, id) => ({ id })));
  });
  // The transaction commits most of its keys in the background, and a piece with a lock is read again.
  await eventually(async () => {
    const jobKeys = await keysOf(() => queue.counts(), { waiting: 4000, delayed: 4000, active: 0, dead: 0 });
    assert.ok(jobKeys + (await keysOf(() => table.count(), 8000)) < 1024);
  });

  await queue.take();
  await queue.enqueue('another');
  await table.delete(5000);
  const jobKeys = await keysOf(() => queue.counts(), { waiting: 4000, delayed: 4000, active: 1, dead: 0 });
  const rowKeys = await keysOf(() => table.count(), 7999);
  assert.ok(jobKeys > 0 && jobKeys <= 3 * 1024, `${jobKeys} keys of jobs`);
  assert.ok(rowKeys > 0 && rowKeys <= 2 * 1024, `${rowKeys} keys of rows`);
});
