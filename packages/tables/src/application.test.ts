/** The table features that applications use beyond plain reads and writes. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Snapshot } from '@tessera/client-core';
import { AbortedError, DeadlineExceededError, InvalidArgumentError } from '@tessera/client-core/errors';
import { tablePrefix } from '@tessera/codec';
import { sleep } from '@tessera/env';
import type { Client } from '../../../tests/support/client/test-cluster.ts';
import { TestCluster } from '../../../tests/support/client/test-cluster.ts';
import { jsonColumn } from './definition/definition.ts';
import { op } from './definition/filter.ts';
import { Layout } from './definition/layout.ts';
import { DuplicateRowError, TableChangedError } from './definition/table-errors.ts';
import type { Query } from './query/query.ts';

/** Runs a test while virtual time advances. */
function tableTest(title: string, body: (client: Client, cluster: TestCluster, t: TestContext) => Promise<void>): void {
  test(title, async (t) => {
    const cluster = await TestCluster.start();
    await cluster.until(body(await cluster.client(), cluster, t), 600_000);
    await cluster.stop();
  });
}

const openIssues = (client: Client) =>
  client.table({
    name: 'issues',
    columns: { id: 'int', status: 'text', at: 'int?', views: 'int', tags: jsonColumn<string[]>(), authorId: 'int?' },
    primaryKey: 'id',
    generated: { id: 'increment' },
    defaults: { status: 'open', views: 0, tags: () => [] },
    indexes: { byStatus: ['status', 'at'], byAuthor: ['authorId'] },
  });

const range = (count: number): number[] => Array.from({ length: count }, (_, i) => i);
const idsOf = (rows: readonly { readonly id: number }[]): number[] => rows.map(({ id }) => id);

async function pagesOf<R>(query: Pick<Query<never, R>, 'page'>, limit: number): Promise<R[]> {
  const rows: R[] = [];
  let cursor: string | undefined;
  do {
    const page = await query.page({ limit, cursor });
    assert.ok(page.rows.length === limit || (page.cursor === undefined && page.rows.length > 0));
    rows.push(...page.rows);
    cursor = page.cursor;
  } while (cursor !== undefined);
  return rows;
}

tableTest('query: an index serves orderBy, limit and cursors without reading other rows', async (client, _, t) => {
  const issues = await openIssues(client);
  await issues.insert(range(300).map((i) => ({ at: Math.floor(i / 100), status: i % 2 === 0 ? 'open' : 'done' })));
  const decoded = t.mock.method(Layout.prototype, 'readRow');
  const planned = t.mock.method(Snapshot.prototype, 'runPlan');
  const newest = issues.filter({ status: 'open' }).orderBy('at', 'desc');
  assert.deepEqual(idsOf(await newest.limit(3).all()), [299, 297, 295]);
  assert.equal(decoded.mock.callCount(), 3);
  const { cursor } = await newest.page({ limit: 40 });
  decoded.mock.resetCalls();
  assert.deepEqual(idsOf((await newest.page({ limit: 2, cursor })).rows), [219, 217]);
  assert.ok(decoded.mock.callCount() < 20, 'the scan starts at the cursor, although the rows before it are tied');
  const merged = issues.filter({ status: op.in(['open', 'done']) }).orderBy('at', 'desc');
  assert.deepEqual(idsOf((await merged.page({ limit: 3 })).rows), [300, 299, 298]);
  assert.equal(planned.mock.callCount(), 0);

  const planOf = async (query: Pick<typeof newest, 'explain'>) => {
    const { access, index, restricted, ranges, sort, keysRead, rowsReturned } = await query.explain({ analyze: true });
    return { access, index, restricted, ranges, sort, keysRead, rowsReturned };
  };
  const plan = {
    access: 'index',
    index: 'byStatus',
    restricted: ['status'],
    ranges: 1,
    sort: 'none',
    keysRead: 6,
    rowsReturned: 3,
  };
  assert.deepEqual(await planOf(newest.limit(3)), plan);
  assert.deepEqual(await planOf(merged.limit(3)), { ...plan, ranges: 2, sort: 'merge', keysRead: 9 });
  assert.equal((await issues.filter({ id: 3, status: 'open' }).explain()).access, 'primary key');
  const scan = {
    access: 'full scan',
    index: undefined,
    restricted: [],
    ranges: 1,
    sort: 'top-n',
    keysRead: 300,
    rowsReturned: 1,
  };
  assert.deepEqual(await planOf(issues.orderBy('views').limit(1)), scan);
});

tableTest('page: cursors visit every row once in any order, and foreign cursors are rejected', async (client) => {
  const issues = await openIssues(client);
  await issues.insert(range(14).map((i) => ({ at: i % 3 || null, authorId: i % 4 || null, views: i % 2 })));
  for (const direction of ['asc', 'desc'] as const) {
    for (const column of ['id', 'at', 'authorId', 'views'] as const) {
      const query = issues
        .filter(column === 'at' ? { status: 'open' } : {})
        .orderBy(column, direction)
        .select('id');
      assert.deepEqual(await pagesOf(query, 3), await query.orderBy('id', direction).all());
    }
  }
  const { cursor = '' } = await issues.page({ limit: 2 });
  await issues.delete(2);
  assert.deepEqual(
    await issues
      .select('id')
      .page({ limit: 1, cursor })
      .then(({ rows }) => rows),
    [{ id: 3 }],
  );
  await assert.rejects(issues.orderBy('at').page({ cursor }), /invalid cursor/);
  for (const bad of ['x', cursor.slice(0, -2), 7])
    await assert.rejects(issues.page({ cursor: bad as string }), /invalid cursor/);
  await assert.rejects(issues.page({ limt: 3 } as never), /did you mean "limit"/);
});

tableTest('insert: ids are generated once across clients, and skip explicit ones', async (client, cluster) => {
  const [issues, other] = [await openIssues(client), await openIssues(await cluster.client())];
  const first = await issues.insert({}, { returning: true });
  assert.deepEqual(first, { id: 1, status: 'open', at: null, views: 0, tags: [], authorId: null });
  first.tags satisfies string[];
  // @ts-expect-error the type of a JSON column is checked
  void (() => issues.insert({ tags: [1] }));
  await issues.insert({});
  // The first client has reserved id 3.
  await other.insert({ id: 3, status: 'explicit' });
  assert.ok((await issues.upsert({}, { returning: ['id'] })).id > 3);
  assert.equal((await issues.get(3))?.status, 'explicit');
  await other.insert({ id: 1000 });
  await Promise.all(range(40).map((i) => (i % 2 === 0 ? issues : other).insert([{}, {}])));
  assert.equal(await issues.count(), 85);

  const notes = await client.table({
    name: 'notes',
    columns: { id: 'text' },
    primaryKey: 'id',
    generated: { id: 'uuid' },
  });
  const ids = (await notes.insert([{}, {}, {}], { returning: true })).map(({ id }) => id);
  assert.deepEqual(ids, [...new Set(ids)].sort());
  assert.match(ids[0] as string, /^[\da-f]{8}-[\da-f]{4}-7[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/);
  await assert.rejects(
    client.table({ name: 'x', columns: { id: 'text' }, primaryKey: 'id', generated: { id: 'increment' } }),
    /requires a primary key/,
  );
});

tableTest('update and delete: by condition, with increments and returning', async (client) => {
  const issues = await openIssues(client);
  await issues.insert(range(6).map((at) => ({ at })));
  await Promise.all(range(20).map(() => issues.patch(1, { views: op.increment(2), authorId: op.increment(-1) })));
  assert.deepEqual(await issues.patch(1, {}, { returning: ['views', 'authorId'] }), { views: 40, authorId: -20 });
  await assert.rejects(issues.patch(1, { views: op.increment(Number.MAX_SAFE_INTEGER) }), /not a valid int/);
  await assert.rejects(issues.patch(1, { views: { decrement: 1 } } as never), /is not a valid int/);
  assert.equal(await issues.filter({ status: 'open', at: op.gte(3) }).patch({ at: op.increment(10) }), 3);
  const closed = await issues
    .orderBy('at', 'desc')
    .limit(2)
    .patch({ status: 'done' }, { returning: ['id', 'at'] });
  assert.deepEqual(closed, [
    { id: 6, at: 15 },
    { id: 5, at: 14 },
  ]);
  await assert.rejects(issues.filter({}).delete(1 as never), /takes no key/);
  assert.deepEqual(idsOf(await issues.filter({ status: 'done' }).delete({ returning: true })), [5, 6]);
  assert.equal((await issues.delete(4, { returning: true }))?.at, 13);
  assert.equal(await issues.delete(4, { returning: true }), undefined);

  // A pessimistic transaction does not change a row that has stopped to satisfy the condition.
  for (const [id, status] of [
    [1, 'open'],
    [2, op.like('op%')],
  ] as const) {
    const txn = await client.begin({ pessimistic: true, isolation: 'snapshot' });
    await issues.patch(id, { status: 'done' });
    assert.equal(await issues.within(txn).filter({ status }).patch({ views: 7 }), 3 - id);
    await txn.commit();
  }
  assert.equal((await issues.check()).ok, true);
});

tableTest('include: related rows are read in one batch, also within a transaction', async (client, _, t) => {
  const issues = await openIssues(client);
  const users = await client.table({
    name: 'users',
    columns: { id: 'bigint', no: 'int', name: 'text' },
    primaryKey: 'no',
  });
  await users.insert(range(3).map((no) => ({ id: BigInt(no), no, name: `user ${no}` })));
  await issues.insert([{ authorId: 1 }, { authorId: 2 }, {}, { authorId: 1 }, { authorId: 9 }]);
  const batches = t.mock.method(Snapshot.prototype, 'batchGet');
  const rows = await issues.select('id').include('author', users.select('name'), { authorId: 'no' }).all();
  assert.deepEqual(
    rows.map(({ author }) => author?.name),
    ['user 1', 'user 2', undefined, 'user 1', undefined],
  );
  assert.equal(batches.mock.callCount(), 1);
  await client.transaction(async (txn) => {
    await issues.within(txn).insert({ id: 50, authorId: 1 });
    const latest = issues.orderBy('id', 'desc').limit(2);
    const authors = await users.within(txn).includeMany('issues', latest, { no: 'authorId' }).all();
    assert.deepEqual(
      authors.map((author) => idsOf(author.issues)),
      [[], [50, 4], [2]],
    );
  });
  assert.deepEqual(
    (await users.getMany([2, 7, 2])).map((user) => user?.name),
    ['user 2', undefined, 'user 2'],
  );
  await assert.rejects(issues.include('author', users, { authorId: 'id' }).all(), /not a valid bigint/);
  assert.throws(() => issues.include('status', users, { authorId: 'no' }), /already have a property/);
});

tableTest('ttl: an expired row is never returned, frees its unique values, and is deleted', async (client, cluster) => {
  const { clock } = cluster.env;
  const definition = {
    name: 'sessions',
    columns: { id: 'int', token: 'text', at: 'datetime?' },
    primaryKey: 'id',
    uniqueIndexes: { byToken: ['token'] },
  } as const;
  const sessions = await client.table({ ...definition, ttl: { column: 'at', seconds: 5 } });
  const earlierRelease = await client.table(definition);
  const at = new Date(clock.wallMs());
  await sessions.insert([...range(4).map((id) => ({ id, token: `t${id}`, at })), { id: 9, token: 'forever' }]);
  assert.equal(await sessions.count(), 5);
  await sleep(clock, 5000);
  for (const table of [sessions, earlierRelease]) {
    assert.deepEqual(await table.getMany([0]), [undefined]);
    assert.equal(await table.filter({ token: 't0' }).first(), undefined);
    assert.deepEqual(idsOf(await table.all()), [9]);
    assert.equal(await table.count(), 1);
  }
  assert.equal(await sessions.patch(0, { at: null }), false);
  await sessions.insert([
    { id: 1, token: 'new' },
    { id: 7, token: 't2' },
  ]);
  await assert.rejects(sessions.insert({ id: 8, token: 't2' }), DuplicateRowError);
  assert.deepEqual(await sessions.check().then(({ ok, rows }) => [ok, rows]), [true, 4]);
  await sleep(clock, 30_000);
  const { id } = await sessions.describe();
  let keys = 0;
  for await (const _ of (await client.snapshot()).scan({ prefix: tablePrefix(id) })) keys++;
  assert.equal(keys, 6);
  await assert.rejects(client.table({ ...definition, ttl: 5 } as never), /invalid ttl 5/);
  await assert.rejects(client.table({ ...definition, ttl: { column: 'id' } }), /must be a datetime/);
});

tableTest('options: signal and timeoutMs end a call, which then has no effect', async (client) => {
  const issues = await openIssues(client);
  await issues.insert({});
  const signal = AbortSignal.abort();
  await assert.rejects(issues.insert({}, { signal }), AbortedError);
  await assert.rejects(issues.get(1, { signal }), AbortedError);
  await assert.rejects(issues.count({ signal }), AbortedError);
  await assert.rejects(issues.pages({ signal }).next(), AbortedError);
  await assert.rejects(issues.all({ timeoutMs: 0 }), InvalidArgumentError);
  const holder = await client.begin({ pessimistic: true });
  await issues.within(holder).patch(1, { views: 1 });
  const waiter = await client.begin({ pessimistic: true });
  const isTimeout = (error: unknown): boolean => error instanceof DeadlineExceededError || /lock/i.test(String(error));
  await assert.rejects(issues.within(waiter).patch(1, { views: 2 }, { timeoutMs: 300 }), isTimeout);
  await assert.rejects(issues.filter({}).delete({ timeoutMs: 300 }), isTimeout);
  await Promise.all([holder.commit(), waiter.commit()]);
  assert.deepEqual(await issues.select('views').all(), [{ views: 1 }]);
});

tableTest(
  'migrations: the previous definition works after a rename, and a dropped column stays gone',
  async (client, cluster) => {
    const v1 = {
      name: 'people',
      columns: { id: 'int', mail: 'text', age: 'int' },
      primaryKey: 'id',
      uniqueIndexes: { byMail: ['mail'] },
    } as const;
    const running = await (await cluster.client()).table(v1);
    await running.insert({ id: 1, mail: 'a', age: 30 });
    const admin = await client.table('people');
    assert.deepEqual(
      [await admin.renameColumn('mail', 'email'), await admin.renameColumn('mail', 'email')],
      [true, false],
    );
    await admin.renameColumn('id', 'no');
    await admin.renameIndex('byMail', 'byEmail');
    await admin.makeNullable('age');
    const v2 = {
      name: 'people',
      columns: { no: 'int', email: 'text' },
      primaryKey: 'no',
      uniqueIndexes: { byEmail: ['email'] },
    } as const;
    const current = await client.table(v2);
    assert.equal(current.indexBuild, undefined);
    await sleep(cluster.env.clock, 3000);
    for (const table of [running, await client.table(v1)]) {
      assert.deepEqual(await table.filter({ mail: 'a' }).all(), [{ id: 1, mail: 'a', age: 30 }]);
      await assert.rejects(table.insert({ id: 2, mail: 'a', age: 1 }), /with mail a/);
    }
    await assert.rejects(client.table({ ...v2, columns: { ...v2.columns, mail: 'text?' } }), /names of one column/);
    await assert.rejects(admin.dropColumn('email'), /the index byEmail uses it/);
    await assert.rejects(admin.renameColumn('age', 'mail'), /is a former name of email/);

    assert.deepEqual([await admin.dropColumn('age'), await admin.dropColumn('age')], [true, false]);
    await current.describe();
    const v3 = await client.table({ ...v2, columns: { ...v2.columns, age: 'text?' } });
    assert.deepEqual(await v3.get(1), { no: 1, email: 'a', age: null });
    await v3.patch(1, { age: 'thirty' });
    await current.patch(1, { email: 'b' });
    assert.deepEqual(await v3.get(1), { no: 1, email: 'b', age: 'thirty' });
    await sleep(cluster.env.clock, 3000);
    await assert.rejects(running.get(1), TableChangedError);
    const [info] = await client.tables();
    assert.deepEqual(info?.definition, { ...v2, columns: { ...v2.columns, age: 'text?' }, indexes: {} });
    await assert.rejects(client.table('peple'), /does not exist/);
  },
);

tableTest('index build: a failure is stored, and an interrupted backfill resumes', async (client, cluster) => {
  const definition = { name: 'rows', columns: { id: 'int', n: 'int' }, primaryKey: 'id' } as const;
  const rows = await client.table(definition);
  await rows.insert(range(1400).map((id) => ({ id, n: id % 1399 })));
  const indexed = { ...definition, uniqueIndexes: { byN: ['n'] } } as const;
  const crashing = await cluster.client();
  const { indexBuild } = await crashing.table(indexed);
  await (async () => {
    while ((indexBuild?.rows ?? 0) < 1020) await sleep(cluster.env.clock, 1);
  })();
  await crashing.close();
  const resumed = (await client.table(indexed)).indexBuild;
  await assert.rejects(resumed?.done as Promise<void>, DuplicateRowError);
  assert.ok((resumed?.rows as number) < 500, `${resumed?.rows} rows were processed again`);
  const failed = {
    name: 'byN',
    columns: ['n'],
    unique: true,
    state: 'failed',
    error: 'table rows already has a row with n 0',
  };
  assert.deepEqual((await rows.describe()).indexes, [failed]);
  await rows.dropIndex('byN');
  assert.deepEqual((await rows.describe()).indexes, []);
});
