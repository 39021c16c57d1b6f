/** Rows and indexes must agree however calls, definitions and index builds interleave. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { TxnTooLargeError, WriteConflictError } from '@tessera/client-core/txn-errors';
import { sleep } from '@tessera/env';
import { coreOf } from '../../../tests/support/client/internals.ts';
import type { Client } from '../../../tests/support/client/test-cluster.ts';
import { TestCluster } from '../../../tests/support/client/test-cluster.ts';
import { op } from './definition/filter.ts';
import { DuplicateRowError, TableChangedError } from './definition/table-errors.ts';

const PLAIN = { name: 't', columns: { id: 'int', a: 'int?', b: 'int?', note: 'text?' }, primaryKey: 'id' } as const;
const INDEXED = { ...PLAIN, indexes: { byA: ['a'] }, uniqueIndexes: { byB: ['b'] } } as const;

interface Setup {
  readonly client: Client;
  /** Advances virtual time until the promise settles. */
  readonly run: <T>(promise: Promise<T> | undefined) => Promise<T>;
  readonly pass: (ms: number) => Promise<void>;
}

async function setUp(context: TestContext): Promise<Setup> {
  const cluster = await TestCluster.start();
  context.after(() => cluster.stop());
  const run = <T>(promise: Promise<T> | undefined): Promise<T> => cluster.until(promise ?? assert.fail('no promise'));
  const pass = (ms: number): Promise<void> => run(new Promise((resolve) => cluster.env.clock.setTimer(ms, resolve)));
  return { client: await cluster.client(), run, pass };
}

function rowsUpTo(count: number): { id: number; a: number; b: number }[] {
  return Array.from({ length: count }, (_, id) => ({ id, a: id % 10, b: id }));
}

for (const pessimistic of [false, true]) {
  test(`tables: overlapping calls take effect in call order (pessimistic: ${pessimistic})`, async (context) => {
    const { client } = await setUp(context);
    const [table, again] = [await client.table(INDEXED), await client.table(INDEXED)];
    await table.insert({ id: 1, a: 0, b: 0 });
    const txn = await client.begin({ pessimistic });
    const [one, other] = [table.within(txn), again.within(txn)];
    const results = await Promise.allSettled([
      one.filter({ a: 1 }).count(),
      one.patch(1, { a: 1 }),
      other.patch(1, { b: 1 }),
      one.filter({ a: 1, b: 1 }).count(),
      one.insert({ id: 2, b: 7 }),
      other.insert({ id: 3, b: 7 }),
      one.insert({ id: 2, b: 8 }),
    ]);
    const outcomes = results.map((result) => (result.status === 'fulfilled' ? result.value : result.reason.name));
    assert.deepEqual(outcomes, [0, true, true, 1, undefined, 'DuplicateRowError', 'DuplicateRowError']);
    const unawaited = one.insert({ id: 4, b: 8 });
    await txn.commit();
    await unawaited;
    assert.deepEqual(
      (await table.all()).map(({ id, b }) => `${id}:${b}`),
      ['1:1', '2:7', '4:8'],
    );
    assert.deepEqual((await table.check()).problems, []);
  });
}

test('tables: a write that fails leaves nothing in its transaction', async (context) => {
  const { client } = await setUp(context);
  const table = await client.table(INDEXED);
  await table.insert({ id: 1, a: 1, b: 1 });
  await client.transaction(
    (txn) => assert.rejects(table.within(txn).patch(1, { a: 2, b: 2, note: 'x'.repeat(2000) }), TxnTooLargeError),
    { maxTxnBytes: 1000 },
  );
  assert.equal(await table.filter({ a: 1 }).count(), 1);
  assert.deepEqual((await table.check()).problems, []);
});

test('tables: a pessimistic transaction finds its own row once, although another one changed it', async (context) => {
  const { client } = await setUp(context);
  const table = await client.table(INDEXED);
  await table.insert({ id: 1, a: 1 });
  await using txn = await client.begin({ pessimistic: true });
  await table.patch(1, { a: 2 });
  const inside = table.within(txn);
  await inside.patch(1, { note: 'mine' });
  assert.equal(await inside.filter({ a: 2 }).count(), 1);
  await inside.patch(1, { a: 3 });
  assert.equal(await inside.filter({ a: op.gte(0) }).count(), 1);
});

test('tables: a loop that moves rows forward in the index that it reads visits each row once', async (context) => {
  const { client } = await setUp(context);
  const table = await client.table({ ...PLAIN, indexes: { byB: ['b'] } });
  await table.insert(rowsUpTo(1030));
  await using txn = await client.begin();
  const inside = table.within(txn);
  let visits = 0;
  for await (const { id } of inside.filter({ b: op.gte(0) })) {
    if (visits++ === 0) await inside.patch(id, { b: 5000 });
  }
  assert.equal(visits, 1030);
});

test('tables: undefined leaves a column unchanged, and null clears it', async (context) => {
  const { client } = await setUp(context);
  const table = await client.table({ ...PLAIN, columns: { ...PLAIN.columns, constructor: 'text?' } });
  await table.insert({ id: 1, a: 1, b: 1, note: 'kept' } as never);
  await table.patch(1, { note: undefined, a: 2, b: null } as never);
  assert.deepEqual(await table.get(1), { id: 1, a: 2, b: null, note: 'kept', constructor: null });
});

test('tables: the previous definition opens, and its writes preserve a column that it does not have', async (context) => {
  const { client } = await setUp(context);
  const old = await client.table(PLAIN);
  const newer = await client.table({ ...PLAIN, columns: { ...PLAIN.columns, city: 'text?' } });
  await newer.insert({ id: 1, a: 1, city: 'Oslo' });
  // The cached definition of `old` does not have the column yet.
  await old.patch(1, { b: 1 });
  await old.upsert({ id: 1, note: 'old' });
  await (await client.table(PLAIN)).upsert({ id: 1, note: 'restarted' });
  assert.deepEqual(await newer.get(1), { id: 1, a: null, b: null, note: 'restarted', city: 'Oslo' });
});

test('tables: range bounds at the limits of the type find their rows', async (context) => {
  const { client } = await setUp(context);
  const table = await client.table({ name: 'limits', columns: { id: 'bigint' }, primaryKey: 'id' });
  const ids = [-(2n ** 63n), 2n ** 56n - 2n ** 63n - 1n, -1n, 255n, 2n ** 63n - 1n];
  await table.insert(ids.map((id) => ({ id })));
  for (const [i, id] of ids.entries()) {
    assert.equal(await table.filter({ id: op.lte(id) }).count(), i + 1, `<= ${id}`);
    assert.equal(await table.filter({ id: op.lt(id) }).count(), i, `< ${id}`);
    assert.equal(await table.filter({ id: op.gte(id) }).count(), ids.length - i, `>= ${id}`);
  }
});

test('index build: a build that ends during a second one does not publish the second index', async (context) => {
  const { client, run, pass } = await setUp(context);
  await (await client.table(PLAIN)).insert(rowsUpTo(30));
  const first = await client.table({ ...PLAIN, indexes: INDEXED.indexes });
  await pass(6000);
  // This lock keeps the first backfill from finishing until the second index is in the state `writing`.
  const blocker = await run(client.begin({ pessimistic: true }));
  await run(first.within(blocker).patch(29, {}));
  await pass(5000);
  const second = await run(client.table(INDEXED));
  await pass(4500);
  await run(blocker.rollback());
  await run(first.indexBuild?.done);
  assert.deepEqual((await run(first.check())).incompleteIndexes, ['byB']);
  await run(second.indexBuild?.done);
  assert.equal(await run(second.filter({ b: 3 }).count()), 1);
  assert.deepEqual((await run(second.check())).problems, []);
});

test('index build: deleting a duplicate during a unique build keeps the entry of the other row', async (context) => {
  const { client, run, pass } = await setUp(context);
  await (await client.table(PLAIN)).insert([...rowsUpTo(30), { id: 30, b: 0 }]);
  const table = await client.table(INDEXED);
  await pass(7000);
  const txn = await run(client.begin({ pessimistic: true }));
  await run(table.within(txn).patch(29, {}));
  while (table.indexBuild?.rows === 0) await pass(500);
  await run(table.within(txn).delete(30));
  await run(txn.commit());
  await run(table.indexBuild?.done);
  assert.equal((await run(table.filter({ b: 0 }).first()))?.id, 0);
  await assert.rejects(run(table.insert({ id: 31, b: 0 })), DuplicateRowError);
});

for (const kind of ['indexes', 'uniqueIndexes'] as const) {
  const definition = { ...PLAIN, [kind]: { byB: ['b'] } } as typeof PLAIN;

  test(`index build: a row that changes between the read and the commit of its batch has one entry (${kind})`, async (context) => {
    const cluster = await TestCluster.start();
    context.after(() => cluster.stop());
    const client = await cluster.client();
    await (await client.table(PLAIN)).insert(rowsUpTo(30));
    const table = await client.table(definition);
    await cluster.until(sleep(cluster.env.clock, 7000));
    const writer = await client.begin();
    await cluster.until(Promise.all([table.within(writer).patch(1, { b: 100 }), table.within(writer).delete(2)]));
    const isDelayed = Promise.withResolvers<void>();
    cluster.inject = ({ kind: sent, request }) => {
      if (sent !== 'prewrite' || (request as { startVersion: bigint }).startVersion === writer.startTs)
        return undefined;
      isDelayed.resolve();
      return writer.state === 'committed' ? undefined : { message: 'stale command', staleCommand: {} };
    };
    await cluster.until(isDelayed.promise.then(() => writer.commit()));
    await cluster.until(table.indexBuild?.done ?? assert.fail());
    assert.deepEqual((await cluster.until(table.check())).problems, []);
    assert.equal(await cluster.until(table.filter({ b: op.gte(0) }).count()), 29);
  });

  test(`index build: a deletion cannot commit after a batch that it has not seen (${kind})`, async (context) => {
    const { client, run, pass } = await setUp(context);
    await (await client.table(PLAIN)).insert([...rowsUpTo(30), { id: 30, b: 1 }]);
    const table = await client.table(definition);
    await pass(7000);
    // This lock keeps the build from finishing, which would abort every writer.
    const blocker = await run(client.begin({ pessimistic: true }));
    await run(table.within(blocker).patch(29, {}));
    // In the snapshot of the writer, a duplicate owns the unique entry. The batch no longer finds that duplicate.
    await run(table.patch(30, {}));
    const writer = await run(client.begin({ isolation: 'snapshot' }));
    await run(table.within(writer).delete(1));
    await run(table.delete(30));
    while (table.indexBuild?.rows === 0) await pass(500);
    await assert.rejects(run(writer.commit()), WriteConflictError);
    await run(blocker.rollback());
    await run(table.indexBuild?.done);
    assert.deepEqual((await run(table.check())).problems, []);
  });
}

test('index build: a failed unique index blocks neither other indexes nor the previous definition', async (context) => {
  const { client, run } = await setUp(context);
  await (await client.table(PLAIN)).insert([1, 2].map((id) => ({ id, a: id, b: 0 })));
  await assert.rejects(run((await client.table(INDEXED)).indexBuild?.done), DuplicateRowError);
  const previous = await run(client.table(PLAIN));
  assert.equal(previous.indexBuild, undefined);
  assert.deepEqual((await run(previous.check())).incompleteIndexes, ['byB']);
});

test('index build: a transaction that began before the backfill does not read the index', async (context) => {
  const { client, run } = await setUp(context);
  await (await client.table(PLAIN)).insert(rowsUpTo(30));
  const txn = await client.begin();
  const table = await client.table(INDEXED);
  await run(table.indexBuild?.done);
  assert.equal(await run(table.within(txn).filter({ a: 3 }).count()), 3);
});

test('index build: it does not publish the index of a table that was dropped and created again', async (context) => {
  const { client, run } = await setUp(context);
  await client.table(PLAIN);
  const dropped = await client.table(INDEXED);
  await run(dropped.drop());
  await run(client.table({ name: 't', columns: { id: 'text' }, primaryKey: 'id' }));
  await assert.rejects(run(dropped.indexBuild?.done), TableChangedError);
  await assert.rejects(run(dropped.insert({ id: 1 })), /dropped and created with other columns/);
});

test('dropIndex: it removes an index, failed or complete, while older snapshots still read it', async (context) => {
  const { client, run } = await setUp(context);
  await (await client.table(PLAIN)).insert([1, 2].map((id) => ({ id, a: id, b: 0 })));
  const table = await client.table(INDEXED);
  await assert.rejects(run(table.indexBuild?.done), DuplicateRowError);
  const reader = table.within(await run(client.begin()));
  assert.deepEqual(await run(Promise.all(['byA', 'byB', 'byC'].map((name) => table.dropIndex(name)))), [
    true,
    true,
    false,
  ]);
  const { entries, incompleteIndexes } = await run(table.check());
  assert.deepEqual([entries, incompleteIndexes], [0, []]);
  assert.equal(await run(reader.filter({ a: 1 }).count()), 1);
  // The name is free for an index on other columns.
  const changed = await run(client.table({ ...PLAIN, indexes: { byB: ['b', 'a'] } }));
  await run(changed.indexBuild?.done);
  assert.equal(await run(changed.filter({ b: 0 }).count()), 2);
  assert.equal((await run(changed.check())).entries, 2);
});

for (const isSameClient of [true, false]) {
  test(`index build: a commit in flight cannot bypass a build that does not wait (same client: ${isSameClient})`, async (context) => {
    const cluster = await TestCluster.start();
    context.after(() => cluster.stop());
    const writer = await cluster.client();
    const builder = isSameClient ? writer : await cluster.client();
    coreOf(builder).schemaLeases.isOnlyClient = () => true;
    const table = await writer.table(PLAIN);
    const txn = await writer.begin();
    await table.within(txn).insert({ id: 1, a: 1 });
    let isDelayed = true;
    cluster.inject = ({ kind, request }) =>
      isDelayed && kind === 'prewrite' && (request as { startVersion: bigint }).startVersion === txn.startTs
        ? { message: 'stale command', staleCommand: {} }
        : undefined;
    const commit = txn.commit();
    commit.catch(() => {});
    const pass = (ms: number): Promise<void> => cluster.until(sleep(cluster.env.clock, ms));
    await pass(10);
    // A handle does this when its owner is gone. The next owner does not know it yet.
    if (!isSameClient) void coreOf(writer).schemaLeases.revoke();
    const built = builder.table(INDEXED).then(({ indexBuild }) => indexBuild?.done);
    await pass(100);
    isDelayed = false;
    await assert.rejects(cluster.until(commit), { code: 'Client:TransactionAborted', retryable: true });
    await cluster.until(built);
    assert.deepEqual((await cluster.until(table.check())).problems, []);
  });
}

test('tables: within rejects the transaction of another client, whose database may have other tables', async (context) => {
  const [source, target] = [(await setUp(context)).client, (await setUp(context)).client];
  const other = await source.table({ ...PLAIN, name: 'other' });
  const table = await target.table(PLAIN);
  const copying = source.transaction((txn) => table.within(txn).insert({ id: 1 }));
  const error = await copying.catch((error: unknown) => error);
  assert.deepEqual([await other.count(), await table.count()], [0, 0]);
  assert.match(String(error), /InvalidArgumentError: within: the transaction belongs to another client/);
});
