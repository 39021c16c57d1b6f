/** Tables and migrations through the key-value API. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { createMemoryEnv } from '@tessera/env/memory';
import {
  type Database,
  DuplicateRowError,
  type KvMigration,
  type KvMigrator,
  type OpenOptions,
  open,
} from './index.ts';

const USERS = { name: 'users', columns: { id: 'int', mail: 'text' }, primaryKey: 'id' } as const;
const UNIQUE = { ...USERS, uniqueIndexes: { byMail: ['mail'] } } as const;

type Body = (openHandle: (options?: OpenOptions) => Promise<Database>, nowMs: () => number) => Promise<void>;

/** Runs a test on an embedded database, whose clock advances only while nothing else can run. */
function embeddedTest(title: string, body: Body): void {
  test(title, async (_: TestContext) => {
    const env = createMemoryEnv();
    const run = async (): Promise<void> => {
      await using handles = new AsyncDisposableStack();
      await body(
        async (options) => handles.use(await open('/data', { env, ...options })),
        () => env.clock.monotonicMs(),
      );
    };
    let isDone = false;
    const done = run().finally(() => (isDone = true));
    done.catch(() => {});
    for (await setImmediate(); !isDone; await setImmediate()) env.clock.advance(1);
    await done;
  });
}

embeddedTest('tables: the only handle changes the schema without waiting for leases', async (openHandle, nowMs) => {
  const db = await openHandle();
  const old = await db.table(USERS);
  await old.insert({ id: 1, mail: 'a' });
  const slow = await db.client.begin();
  await old.within(slow).insert({ id: 9, mail: 'a' });
  // The first migration and the first query load code, during which the clock runs.
  await old.count();
  await db.migrate([]);
  const startMs = nowMs();
  const users = await db.table(UNIQUE);
  await assert.rejects(users.insert({ id: 2, mail: 'a' }), DuplicateRowError);
  await users.indexBuild?.done;
  await assert.rejects(slow.commit(), { code: 'Client:TransactionAborted', retryable: true });
  await assert.rejects(old.insert({ id: 2, mail: 'a' }), DuplicateRowError);
  await db.migrate([{ name: 'age', up: (m) => m.addColumn('users', 'age', 'int', { default: 5 }) }]);
  await old.insert({ id: 3, mail: 'c' });
  await users.dropIndex('byMail');
  assert.ok(nowMs() - startMs < 2000, `${nowMs() - startMs} ms`);
  assert.equal(await (await db.table('users')).sum('age' as never), 10);
});

embeddedTest('tables: a schema change waits for the leases of a second handle', async (openHandle, nowMs) => {
  const [owner, attached] = [await openHandle(), await openHandle()];
  const old = await attached.table(USERS);
  await old.insert({ id: 2, mail: 'b' });
  const startMs = nowMs();
  const users = await owner.table(UNIQUE);
  await old.insert({ id: 1, mail: 'a' });
  await users.indexBuild?.done;
  assert.ok(nowMs() - startMs >= 8000);
  assert.equal((await users.filter({ mail: 'a' }).first())?.id, 1);
});

embeddedTest('migrate: a step writes entries and rows once, and each app has a record', async (openHandle) => {
  for (const app of ['a', 'b', 'a']) {
    await using db = await openHandle({ app });
    const seed: KvMigration = {
      name: 'seed',
      async up(m) {
        await m.createTable(USERS);
        const users = await db.table(USERS);
        await m.transaction(
          async (tx) => users.within(tx).insert({ id: Number(await tx.increment('ids')), mail: '' }),
          { id: 'step1' },
        );
        await m.updateRows('users', ({ mail }) => ({ mail: mail + app }), { id: 'step2' });
      },
    };
    await db.migrate([seed]);
    assert.deepEqual(await (await db.table(USERS)).all(), [{ id: 1, mail: app }]);
    assert.deepEqual(
      (await db.migrations()).map(({ name, state }) => [name, state]),
      [['seed', 'applied']],
    );
  }
});

embeddedTest('tables: the result of within can be passed where the table can', async (openHandle) => {
  const db = await openHandle();
  const users = await db.table(USERS);
  const add = (table: typeof users, id: number): Promise<void> => table.insert({ id, mail: '' });
  const count = (table: typeof users): Promise<number> => table.count();
  const failure = new Error('rolled back');
  await assert.rejects(
    db.transaction(async (tx) => {
      await add(users.within(tx), 1);
      await add(users.within(tx).within(tx), 2);
      assert.deepEqual([await count(users.within(tx)), await tx.outside(() => count(users))], [2, 0]);
      throw failure;
    }),
    failure,
  );
  assert.equal(await count(users), 0);
});

embeddedTest('watch: one function handles the changes of a table and those of entries', async (openHandle) => {
  const db = await openHandle();
  const users = await db.table(USERS);
  const watches = [users.watch(), db.watch()];
  for (const watch of watches) await Promise.all([watch.ready, watch.startTs]);
  const row = { id: 1, mail: 'a' };
  await db.transaction((tx) => Promise.all([users.within(tx).insert(row), tx.set([1], row)]));
  await db.transaction((tx) => Promise.all([users.within(tx).delete(1), tx.delete([1])]));
  const seen = [];
  for (const watch of watches) {
    const changes = [];
    for await (const change of watch) {
      if (change.kind !== 'gap') changes.push([change.key, change.previous, change.value, change.commitTs]);
      if (change.kind === 'delete') break;
    }
    seen.push(changes);
  }
  assert.deepEqual(seen[0], seen[1]);
  assert.deepEqual(
    seen[0]?.map((change) => change.slice(0, 3)),
    [
      [[1], undefined, row],
      [[1], row, undefined],
    ],
  );
});

embeddedTest(
  'updateEntries: entries keep their TTL, and a callback cannot make the step visit its own writes',
  async (openHandle) => {
    const db = await openHandle();
    await db.set(['n', 1], 1, { ttlMs: 3_600_000 });
    await db.set(['n', 2], 2);
    await db.set(['other'], 3);
    const before = await db.getEntry(['n', 1]);
    const run = (change: Parameters<KvMigrator['updateEntries']>[1]): Promise<string[]> =>
      db.migrate([{ name: 'n', up: (m) => m.updateEntries(['n'], change, { id: 'step3' }) }]);
    await assert.rejects(
      run(({ key }, tx) => tx.delete(key) as never),
      /must return \{ value \} or nothing, not true/,
    );
    await assert.rejects(
      run((_, tx) => tx.set(['n', 1.5], 0)),
      /the entry \[ ?'n', 1 ?\]: .* would visit later/,
    );
    await run(({ key, value }, tx) => (value === 1 ? { value: 10 } : void tx.delete(key)));
    assert.deepEqual(await db.list().toArray(), [
      { ...before, value: 10 },
      { key: ['other'], value: 3 },
    ]);
  },
);

embeddedTest(
  'updateEntries: after a failure it resumes at its batch, and changes each entry once',
  async (openHandle) => {
    const db = await openHandle();
    const ids = Array.from({ length: 300 }, (_, i) => i);
    await db.transaction((tx) => Promise.all(ids.map((id) => tx.set(['n', id], id))));
    let wrong: { result: unknown } | undefined;
    const up = (m: KvMigrator): Promise<void> =>
      m.updateEntries(
        ['n'],
        ({ key, value }) => (wrong && key[1] === 200 ? (wrong.result as never) : { value: Number(value) + 1000 }),
        { id: 'step4' },
      );
    for (const result of [null, 'value']) {
      wrong = { result };
      await assert.rejects(db.migrate([{ name: 'n', up }]), /must return \{ value \} or nothing.* after 128 entries/);
    }
    wrong = undefined;
    await db.migrate([{ name: 'n', up }]);
    assert.deepEqual(
      (await db.list().toArray()).map(({ value }) => value),
      ids.map((id) => id + 1000),
    );
  },
);
