/** Background work reads few large values at once, even if they follow small ones. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Snapshot, Transaction } from '@tessera/client';
import { createMemoryEnv, withTime } from '@tessera/env/memory';
import { scopeOf } from './database.ts';
import { open } from './index.ts';

test('expiry: the values of entries and rows are read in batches of bounded size', async (t) => {
  await (await open(':memory:')).close();
  const env = createMemoryEnv();
  const run = async (): Promise<void> => {
    await using db = await open('/data', { env });
    const columns = { id: 'int', at: 'datetime', body: 'text' } as const;
    const ttl = { column: 'at' } as const;
    const table = await db.table({ name: 'pages', columns, primaryKey: 'id', indexes: { byTime: ['at'] }, ttl });
    const at = new Date(env.clock.wallMs() + 60_000);
    const rows = Array.from({ length: 80 }, (_, id) => ({ id, at, body: 'x'.repeat(id < 40 ? 1 : 100_000) }));
    await table.insert(rows);
    await db.transaction((tx) => Promise.all(rows.map(({ id, body }) => tx.set([id], body, { ttlMs: 60_000 }))));
    await db.set([79], 'no longer expires');
    const prototype: Transaction = await scopeOf(db).context.client.transaction(async (txn) =>
      Object.getPrototypeOf(txn),
    );
    const reads = t.mock.method(prototype, 'batchGet');
    env.clock.setWallMs(env.clock.wallMs() + 120_000);
    assert.deepEqual([await db.removeExpired(), await table.deleteExpired()], [79, 80]);
    assert.equal(await db.get([79]), 'no longer expires');
    assert.ok(reads.mock.callCount() > 0);
    for (const { result } of reads.mock.calls) {
      const bytes = (await result)?.reduce((sum, value) => sum + (value?.length ?? 0), 0) ?? 0;
      assert.ok(bytes < 2_000_000, `${bytes} bytes in one read`);
    }
  };
  await withTime(env.clock, run(), 1);
});

test('serializable: a commit reads large values again in batches of bounded size', async (t) => {
  await using db = await open(':memory:');
  const keys = Array.from({ length: 40 }, (_, id) => [id]);
  await db.transaction((tx) => Promise.all(keys.map((key) => tx.set(key, 'x'.repeat(100_000)))));
  const prototype: Snapshot = Object.getPrototypeOf(await scopeOf(db).context.client.snapshot());
  const txn = await db.client.begin();
  const stored = await Array.fromAsync((await db.client.snapshot()).scan());
  for (const { key } of stored) await txn.get(key);
  await txn.put('sum', '1');
  await db.client.transaction((other) => other.batchPut(stored.map(({ key, value }) => [key, value])));
  await db.client.drain();
  const reads = t.mock.method(prototype, 'getStoreKeys');
  await txn.commit();
  const sizes = reads.mock.calls.map((call) => call.arguments[0].length);
  assert.equal(Math.max(...sizes), 11);
});
