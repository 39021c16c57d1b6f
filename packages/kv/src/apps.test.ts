/** The separation of applications and tenants. */

import assert from 'node:assert/strict';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import process from 'node:process';
import { type TestContext, test } from 'node:test';
import { concatBytes, fromUtf8, utf8 } from '@tessera/base';
import { connect, loadProfile } from '@tessera/client';
import { tablePrefix } from '@tessera/codec';
import { commitPrimaryOnly } from '../../../tests/support/manual-transaction.ts';
import { scopeOf } from './database.ts';
import { type Database, defineTable, type KvMigration, open } from './index.ts';
import { VirtualCluster } from './testing/virtual-cluster.ts';

const USERS = defineTable({ name: 'users', columns: { mail: 'text' }, primaryKey: 'mail' });
const ORDERS = defineTable({
  name: 'orders',
  columns: { tenant: 'text', id: 'int', code: 'text' },
  primaryKey: ['tenant', 'id'],
  uniqueIndexes: { byCode: ['code'] },
});
const MIGRATIONS: KvMigration[] = [
  {
    name: '001',
    async up(m) {
      await m.createTable(USERS);
      await m.transaction((tx) => tx.set('plan', 'free'), { id: 'seed' });
    },
  },
];

function clusterTest(title: string, body: (cluster: VirtualCluster, warnings: string[]) => Promise<void>): void {
  test(title, async (t: TestContext) => {
    const warnings: string[] = [];
    t.mock.method(process, 'emitWarning', (text: string) => warnings.push(text));
    await using cluster = await VirtualCluster.start(1, 3);
    await cluster.run(body(cluster, warnings), 1);
    assert.deepEqual(cluster.errors, []);
  });
}

const namesOf = async (db: Database): Promise<string[]> => (await db.tables()).map(({ name }) => name);

clusterTest('app: an option, a URL and a profile select the same separate data', async (cluster, warnings) => {
  using directory = mkdtempDisposableSync(`${tmpdir()}/tessera-`);
  const profile = `${directory.path}/profile.toml`;
  writeFileSync(profile, 'pd = ["127.0.0.1:2379"]\napp = "shop"\n');
  const { env } = cluster;
  const [shop, blog] = [await cluster.open({ app: 'shop' }), await cluster.open({ app: 'blog' })];
  for (const db of [shop, blog]) assert.deepEqual(await db.migrate(MIGRATIONS), ['001']);
  await (await shop.table(USERS)).insert({ mail: 'ada' });
  await shop.set('plan', 'paid');
  const stateOf = async (db: Database): Promise<unknown[]> => [
    await db.get('plan'),
    await (await db.table(USERS)).count(),
    await db.migrate(MIGRATIONS),
  ];
  assert.deepEqual(await stateOf(blog), ['free', 0, []]);
  await using byUrl = await open('tessera://127.0.0.1:2379?app=shop', { env });
  await using byProfile = await open({ env, profile });
  await using overridden = await open({ env, profile, app: 'blog' });
  for (const db of [byUrl, byProfile]) assert.deepEqual(await stateOf(db), ['paid', 1, []]);
  assert.deepEqual(await stateOf(overridden), ['free', 0, []]);
  for (const call of [() => connect({ env, profile }), () => loadProfile(profile)])
    await assert.rejects(call, /is only for the app "shop"/);
  assert.deepEqual(await namesOf(shop), ['tessera_migrations', 'users']);
  assert.deepEqual(warnings, []);

  for (const app of ['a/b', '']) await assert.rejects(cluster.open({ app }), /app/);
  for (const name of ['namespace', 'tableNamespace'])
    await assert.rejects(cluster.open({ [name]: 'a' }), /adoptTables/);
  await assert.rejects(open('tessera://127.0.0.1?namespace=a', { env }), /adoptTables/);
  await assert.rejects(open('tessera://127.0.0.1?app=a/b', { env }), /without "\/"/);
});

clusterTest('adoptTables: it moves all or nothing, and no migration runs twice', async (cluster) => {
  const [before, db] = [await cluster.open(), await cluster.open({ app: 'default', sharesEntries: true })];
  await before.migrate(MIGRATIONS);
  await before.set('plan', 'paid');
  await (await before.table(USERS)).insert({ mail: 'ada' });
  const order = { tenant: 't', id: 1, code: 'a' };
  await (await before.table(ORDERS)).insert(order);
  await assert.rejects(db.migrate(MIGRATIONS), /"default" has run migration "001".*adoptTables/);
  await assert.rejects(before.adoptTables([]), /without the option app/);
  await assert.rejects(db.adoptTables(['users', 'ordres']), /"ordres" does not exist; did you mean "orders"/);
  await assert.rejects(db.adoptTables(['users', 'blog/posts']), /from one namespace/);
  // A table with rows is never replaced, but an unused one is.
  await (await db.table(ORDERS)).insert({ ...order, id: 2 });
  await db.table(USERS);
  await assert.rejects(db.adoptTables(['users', 'orders']), /default\/orders exists/);
  assert.deepEqual([await (await before.table('users')).count(), await db.migrations()], [1, []]);

  for (const _ of [1, 2]) assert.deepEqual(await db.adoptTables(['users']), ['orders']);
  assert.deepEqual([await db.migrate(MIGRATIONS), await db.get('plan')], [[], 'paid']);
  await (await db.table(ORDERS)).drop();
  assert.deepEqual(await db.adoptTables(['orders']), []);
  const orders = await db.table(ORDERS);
  assert.deepEqual([await (await db.table(USERS)).all(), await orders.all()], [[{ mail: 'ada' }], [order]]);
  await assert.rejects(orders.insert({ ...order, id: 3 }), { name: 'DuplicateRowError' });
  await db.deleteApp();
  assert.deepEqual(await db.migrate(MIGRATIONS), ['001']);
});

clusterTest(
  'adoptTables: after a crash before or after any commit, a second call completes the move',
  async (cluster) => {
    const outcomes: string[] = [];
    for (let crashAt = 0; !outcomes.includes('finished'); crashAt++) {
      const [from, to] = [await cluster.open({ app: `from${crashAt}` }), await cluster.open({ app: `to${crashAt}` })];
      await from.migrate(MIGRATIONS);
      await (await from.table(USERS)).insert({ mail: 'ada' });
      const names = [`from${crashAt}/users`];
      const client = scopeOf(to).context.internal;
      const transaction = client.transaction.bind(client);
      let events = 0;
      const pass = <T>(value: T): T => {
        if (events++ === crashAt) cluster.crash(to);
        return value;
      };
      client.transaction = (work, options) => transaction(async (txn) => pass(await work(txn)), options).then(pass);
      const outcome = to.adoptTables(names).then(
        () => 'finished',
        () => 'crashed',
      );
      outcomes.push(await outcome);
      const again = await cluster.open({ app: `to${crashAt}` });
      assert.deepEqual([await again.adoptTables(names), await again.migrate(MIGRATIONS)], [[], []]);
      assert.deepEqual(await (await again.table(USERS)).all(), [{ mail: 'ada' }]);
      await Promise.all([from, to, again].map((db) => db.close()));
    }
    assert.ok(outcomes.length > 5, `${outcomes}`);
  },
);

clusterTest('app: of two names with one block of table IDs, the second uses the shared counter', async (cluster) => {
  // These words have the same CRC-32.
  const apps = ['plumless', 'buckeroo'];
  const ids: number[] = [];
  for (const app of apps) ids.push((await (await (await cluster.open({ app })).table(USERS)).describe()).id);
  // Grants depend on the first number, so it must never change.
  assert.deepEqual(ids, [1280104005633, 2 ** 40 + 1]);
});

clusterTest('deletePrefix: entries go in batches with their expiry keys, and their neighbors stay', async (cluster) => {
  const db = await cluster.open();
  const kept = [['a'], ['a\0', 1], ['ab', 1]];
  for (const key of kept) await db.set(key, 0);
  for (let i = 0; i < 9; i++) await db.set(['a', i], i, i % 2 === 0 ? { ttlMs: 3_600_000 } : {});
  const undone = db.transaction(async (tx) => assert.fail(`${await tx.deletePrefix(['a'])} deleted`));
  await assert.rejects(undone, /9 deleted/);
  const [, deleted] = await Promise.all([db.set(['a', 'late'], 1), db.deletePrefix(['a'])]);
  assert.equal(deleted, 10);
  assert.deepEqual(
    (await db.list().all()).map(({ key }) => key),
    kept,
  );
  assert.equal(await cluster.storedSections(db), 'ddd');
  assert.equal(await db.collection('ab').deletePrefix([]), 1);
  for (const prefix of [[], 'a', [undefined], [null], [{}], [[]], undefined]) {
    await assert.rejects(db.deletePrefix(prefix as never), { name: 'InvalidArgumentError' });
  }
});

clusterTest('tables: a prefix of the primary key limits a watch and a deletion to one tenant', async (cluster) => {
  const db = await cluster.open({ app: 'shop' });
  const orders = await db.table(ORDERS);
  await using watch = orders.watch({ prefix: ['acme'] });
  await watch.ready;
  const tenants = ['acm', 'acme\0', 'acme-long-name', 'acme'];
  for (const tenant of tenants) {
    await orders.insert(Array.from({ length: 7 }, (_, id) => ({ tenant, id, code: `${tenant}/${id}` })));
  }
  assert.equal(await orders.deletePrefix(['acme']), 7);
  assert.equal(await db.transaction((tx) => orders.within(tx).deletePrefix(['acm', 3])), 1);
  const seen: string[] = [];
  for await (const { kind, value, previous } of watch) {
    if (seen.push(`${kind} ${(value ?? previous)?.tenant}`) === 14) break;
  }
  assert.deepEqual(seen, [...Array(7).fill('insert acme'), ...Array(7).fill('delete acme')]);
  assert.equal(await orders.count(), 20);
  assert.ok((await orders.check()).ok);
  for (const prefix of ['acme', [undefined], [null], [{ '<>': '' }], [['acm']], ['a', 1, 2], null]) {
    await assert.rejects(orders.deletePrefix(prefix as never), { name: 'InvalidArgumentError' });
    assert.throws(() => orders.watch({ prefix: prefix as never }), { name: 'InvalidArgumentError' });
  }
  await assert.rejects(orders.deletePrefix([] as never), /every row/);
});

clusterTest('deleteApp: it removes all that one application has stored, and nothing else', async (cluster) => {
  const [shop, neighbor] = [await cluster.open({ app: 'shop' }), await cluster.open({ app: 'shop\0' })];
  for (const db of [shop, neighbor]) {
    await db.migrate(MIGRATIONS);
    await (await db.table(USERS)).insert({ mail: 'ada' });
    await db.queue('mail').enqueue('hello');
  }
  await shop.deleteApp();
  const stateOf = async (db: Database) => [await db.get('plan'), await db.queues(), await namesOf(db)];
  assert.deepEqual(await stateOf(shop), [undefined, [], []]);
  assert.deepEqual(await stateOf(neighbor), ['free', ['mail'], ['tessera_migrations', 'users']]);
  assert.deepEqual(await shop.migrate(MIGRATIONS), ['001']);
  assert.equal(await (await shop.table(USERS)).count(), 0);
  await assert.rejects((await cluster.open()).deleteApp(), /without the option app/);
});

for (const app of ['shop', 'sh\0op', undefined]) {
  clusterTest(
    `drop: a crashed client's committed writes outside the table remain (app: ${JSON.stringify(app)})`,
    async (cluster) => {
      const db = await cluster.open(app === undefined ? {} : { app });
      const { client, layout } = scopeOf(db).context;
      const dropping: KvMigration = { name: '002', up: (m) => m.dropTable('users') };
      const notes = { ...USERS, name: 'notes' };
      const drops = [
        [USERS, () => db.migrate([...MIGRATIONS, dropping])],
        [notes, async () => (await db.table(notes)).drop()],
      ] as const;
      await db.migrate(MIGRATIONS);
      const keyIn = async (table: { describe(): Promise<{ id: number }> }) =>
        concatBytes(tablePrefix((await table.describe()).id), utf8('~'));
      for (const [table, drop] of drops) {
        const others = [concatBytes(layout.range.start, utf8('~')), await keyIn(await db.table(ORDERS))];
        const value = `committed in ${table.name}`;
        await commitPrimaryOnly(
          client,
          await keyIn(await db.table(table)),
          others.map((key) => [key, value]),
        );
        await drop();
        const found = await (await client.snapshot()).batchGet(others);
        assert.deepEqual(
          found.map((bytes) => bytes && fromUtf8(bytes)),
          [value, value],
        );
      }
    },
  );
}

clusterTest('migrate: a callback that reads a column which does not exist fails', async (cluster) => {
  const db = await cluster.open();
  await (await db.table(USERS)).insert({ mail: 'ada' });
  const copy = (row: { mail: string }): string => JSON.parse(JSON.stringify(row)).mail + structuredClone(row).mail;
  await db.migrate([{ name: '1', up: (m) => m.addColumn('users', 'copy', 'text', { backfill: copy }) }]);
  await db.migrate([
    { name: '1', up() {} },
    { name: '2', up: (m) => m.updateRows('users', async (row) => row, { id: 'same' }) },
  ]);
  const misspelled = db.migrate([
    ...['1', '2'].map((name) => ({ name, up() {} })),
    { name: '3', up: (m) => m.addColumn('users', 'name', 'text?', { backfill: (row) => row.mial }) },
  ]);
  await assert.rejects(misspelled, /table users has no column "mial".*"mail"/);
});
