/** No call slips out of a transaction, no failed write goes unnoticed, and no earlier write undoes a later one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Transaction } from '@tessera/client';
import { coreOf } from '@tessera/client/testing/internals';
import '@tessera/embedded';
import { sleep } from '@tessera/env';
import { createMemoryEnv, withTime } from '@tessera/env/memory';
import { type Database, type KvTransaction, op, open } from './index.ts';
import { KeyvTessera } from './keyv.ts';
import { TesseraLevel } from './level.ts';
import { VirtualCluster } from './testing/virtual-cluster.ts';

const ROWS = {
  name: 'rows',
  columns: { tenant: 'text', id: 'int', text: 'text?', n: 'int?' },
  primaryKey: ['tenant', 'id'],
  uniqueIndexes: { byText: ['text'] },
} as const;
const STRAY = { name: 'InvalidArgumentError', message: /within\(tx\).*tx\.outside/ };
const range = (count: number): number[] => Array.from({ length: count }, (_, i) => i);

type Body = (db: Database, pause: (ms: number) => Promise<void>, other: Database) => Promise<void>;

function everywhere(title: string, body: Body): void {
  test(`${title} (embedded)`, async () => {
    const env = createMemoryEnv();
    const run = async (): Promise<void> => {
      await using db = await open('/data', { env, keyspace: 'DEFAULT' });
      await using other = await open('/data', { env });
      await body(db, (ms) => sleep(env.clock, ms), other);
    };
    await withTime(env.clock, run(), 5);
  });
  test(`${title} (cluster)`, async () => {
    await using cluster = await VirtualCluster.start();
    const [db, other] = await cluster.run(Promise.all([cluster.open(), cluster.open()]));
    await cluster.run(body(db, (ms) => sleep(cluster.env.clock, ms), other));
    assert.deepEqual(cluster.errors, []);
  });
}

everywhere(
  'guard: a call of a callback is rejected unless it is in the transaction or marked as outside',
  async (db) => {
    const { client } = db;
    const [rows, queue, level, keyv] = [await db.table(ROWS), db.queue('q'), new TesseraLevel(db), new KeyvTessera(db)];
    await Promise.all([level.open(), queue.enqueue(1)]);
    const [lock, job] = [await db.lock('held'), await queue.take()];
    const calls: readonly (() => Promise<unknown> | undefined)[] = [
      () => db.get('k'),
      () => db.set('k', 1),
      () => db.list().toArray(),
      () => db.collection('c').increment('k'),
      () => db.deletePrefix(['c']),
      () => db.removeExpired(),
      () => db.transaction((inner) => inner.set('k', 2)),
      () => db.migrate([]),
      () => db.lock('free').then((own) => own.release()),
      () => lock.check(),
      () => lock.release(),
      () => queue.enqueue(2),
      () => queue.counts(),
      () => job?.ack(),
      () => rows.insert({ tenant: 'a', id: 1 }),
      () => rows.get(['a', 1]),
      () => rows.getMany([['a', 1]]),
      () => rows.patch(['a', 1], { n: 1 }),
      () => rows.sum('n'),
      () => rows.filter({ text: 'x' }).first(),
      () => Array.fromAsync(rows),
      () => rows.filter({ n: 1 }).delete(),
      () => rows.deletePrefix(['a']),
      () => rows.makeNullable('n'),
      () => keyv.setMany([{ key: 'k', value: 1 }]),
      () => keyv.clear(),
      () => level.batch([{ type: 'put', key: 'k', value: 'v' }]),
      () => level.iterator().all(),
      () => level.clear(),
      () => client.snapshot(),
      () => client.begin().then((txn) => txn.rollback()),
      () => client.transaction((txn) => txn.put('k', 'v')),
      () => client.deleteRange('y', 'z'),
      () => client.raw.put('k', 'v'),
    ];
    for (const call of calls) {
      const refuse = async (): Promise<void> => await assert.rejects(async () => await call(), STRAY, String(call));
      await client.transaction(refuse);
      await db.transaction(async (tx) => {
        await refuse();
        await tx.outside(call);
        await refuse();
      });
    }
  },
);

everywhere('guard: other work is not affected', async (db, pause, other) => {
  const queue = db.queue('q');
  await Promise.all([queue.enqueue(1), db.set('valid', true)]);
  const validate = async (value: unknown) => ((await db.get('valid')) ? { value } : { issues: [] });
  const checked = db.collection('c', { schema: { '~standard': { version: 1, validate } } });
  const ended = Promise.withResolvers<void>();
  let later: Promise<void> | undefined;
  const running = db.transaction(async (tx) => {
    const numbered = await db.table({
      name: 'n',
      columns: { id: 'int' },
      primaryKey: 'id',
      generated: { id: 'increment' },
    });
    await using _consumer = queue.consume(() => db.set('consumer', 1));
    await using watch = db.watch({ key: 'other' });
    await watch.ready;
    await using lock = await tx.outside(() => db.lock('l', { leaseMs: 900 }));
    later = ended.promise.then(() => db.set('later', 1));
    await Promise.all([other.set('other', 1), checked.within(tx).set('k', 1), watch.next(), pause(3000)]);
    // The definition's lease has expired by now.
    await numbered.within(tx).insert({});
    assert.equal(lock.signal.aborted, false);
  });
  await pause(50).then(() => db.set('unrelated', 1));
  await running;
  ended.resolve();
  await later;
  assert.deepEqual(await db.getMany(['consumer', 'other', 'later', 'unrelated', ['c', 'k']]), [1, 1, 1, 1, 1]);
  assert.ok(await db.tryLock('l'));
});

everywhere('failed write: it fails the commit unless its error is handled', async (db, pause) => {
  const rows = await db.table(ROWS);
  await Promise.all([rows.insert({ tenant: 'a', id: 1 }), db.set('taken', 1)]);
  const lost = await db.lock('l');
  await lost.release();
  const writes: readonly ((tx: KvTransaction) => Promise<unknown>)[] = [
    (tx) => tx.insert('taken', 2),
    (tx) => tx.set([], 1),
    (tx) => db.queue('q').within(tx).enqueue(Symbol()),
    (tx) => lost.within(tx).check(),
    (tx) => rows.within(tx).insert({ tenant: 'a', id: 1 }),
    (tx) => rows.within(tx).filter({ tenant: 'a' }).patch({ id: 2 }),
    () => db.set('stray', 1),
  ];
  const uses: readonly (readonly [commits: boolean, (write: () => Promise<unknown>, tx: KvTransaction) => unknown])[] =
    [
      [false, (write) => void write()],
      [false, (write) => [write(), pause(100)][1]],
      [false, (write) => [write().then(String).finally(String), pause(100)][1]],
      [false, (write) => void (async () => await write())().catch(String)],
      [false, (write, tx) => void tx.get('first').then(() => void write())],
      [true, (write) => void write().catch(() => {})],
      [true, (write) => void write().then(String).then(String, String)],
      [true, (write) => Promise.allSettled([write()])],
      [true, (write) => assert.rejects(async () => await write())],
      [true, (write) => ((failed) => pause(100).then(() => assert.rejects(failed)))(write())],
    ];
  for (const [i, write] of writes.entries()) {
    for (const [j, [commits, use]] of uses.entries()) {
      // A call on the handle after the callback has returned is an ordinary one.
      if (i === 6 && j === 4) continue;
      const outcome = db.transaction((tx) => {
        void tx.set([i, j], true);
        return use(() => write(tx), tx);
      });
      const isCommitted = await outcome.then(
        () => true,
        () => false,
      );
      assert.deepEqual([isCommitted, await db.get([i, j])], [commits, commits || undefined], `${write} in ${use}`);
    }
  }
});

everywhere('failed write: it fails the commit of the lower-level client and of a migration', async (db) => {
  const { client } = db;
  const work = async (txn: Transaction): Promise<void> => {
    await txn.put('k', 'v');
    void txn.insert('k', 'again');
  };
  for (const pessimistic of [false, true]) {
    await assert.rejects(client.transaction(work, { pessimistic }), { name: 'AlreadyExistsError' });
    const txn = await client.begin({ pessimistic });
    await txn.put('k', 'v');
    void txn.delete('');
    await assert.rejects(txn.commit(), /must not be empty/);
    assert.equal(txn.state, 'rolled back');
  }
  assert.equal(await (await client.snapshot()).get('k'), undefined);
  await db.set(['old', 1], 1);
  const copy = (tx: KvTransaction): void => void [tx.set('copy', 1), tx.insert('copy', 2)];
  await assert.rejects(
    db.migrate([{ name: 'a', up: (m) => m.transaction(async (tx) => copy(tx), { id: 'a' }) }]),
    /exists/,
  );
  await assert.rejects(
    db.migrate([{ name: 'a', up: (m) => m.updateEntries(['old'], (_, tx) => copy(tx), { id: 'b' }) }]),
    /exists/,
  );
  assert.equal(await db.get('copy'), undefined);
});

everywhere('order: a transaction takes effect after the earlier writes of its keys', async (db) => {
  const rows = await db.table(ROWS);
  const upsert = (table: Pick<typeof rows, 'upsert'>, n: number) => table.upsert({ tenant: 'a', id: 1, n });
  for (const count of [1, 2, 20]) {
    const sets = range(count).map((n) => db.set(['k', 1], n));
    await Promise.all([...sets, db.transaction((tx) => tx.set(['k', 1], 'last'))]);
    assert.equal(await db.get(['k', 1]), 'last');
    await Promise.all([db.deletePrefix(['k']), db.transaction((tx) => tx.set(['k', 1], count))]);
    assert.equal(await db.get(['k', 1]), count);
    for (const pessimistic of [false, true]) {
      const upserts = range(count).map((n) => upsert(rows, n));
      await Promise.all([...upserts, db.client.transaction((txn) => upsert(rows.within(txn), -1), { pessimistic })]);
      assert.equal((await rows.get(['a', 1]))?.n, -1);
    }
  }
});

everywhere('order: a deletion in batches precedes the later writes in its range', async (db) => {
  coreOf(db.client).limitBatchSize(2);
  const [rows, level, keyv] = [await db.table(ROWS), new TesseraLevel(db), new KeyvTessera(db)];
  await level.open();
  for (const count of [1, 9]) {
    const last = count - 1;
    const fill = range(count).flatMap((id) => [
      db.set(['k', id], 100),
      rows.upsert({ tenant: 'a', id, n: 100 }),
      level.put(`${id}`, 'old'),
      keyv.set(`${id}`, 'old'),
    ]);
    const deleted = Promise.all([db.deletePrefix(['k']), rows.deletePrefix(['a']), level.clear(), keyv.clear()]);
    const later = [db.increment(['k', last]), rows.patch(['a', last], { n: 1 }), rows.insert({ tenant: 'a', id: 0 })];
    await Promise.all([...fill, deleted, ...later, level.put(`${last}`, 'new'), keyv.set(`${last}`, 'new')]);
    assert.deepEqual(await db.list({ prefix: ['k'] }).toArray(), [{ key: ['k', last], value: 1 }]);
    assert.deepEqual(await rows.select('id', 'n').all(), [{ id: 0, n: null }]);
    assert.deepEqual(await level.iterator().all(), [[`${last}`, 'new']]);
    assert.deepEqual(await Array.fromAsync(keyv.iterator()), [[`${last}`, 'new']]);
  }
});

everywhere('order: a deletion that waits for a lock delays no unrelated call, and cannot deadlock', async (db) => {
  const rows = await db.table(ROWS);
  await rows.insert([1, 2].map((id) => ({ tenant: 'a', id })));
  let deleted: Promise<number> | undefined;
  const work = async (txn: Transaction): Promise<void> => {
    await rows.within(txn).patch(['a', 1], { n: 1 });
    await txn.outside(async () => {
      deleted = rows.deletePrefix(['a']);
      await db.transaction((tx) => rows.within(tx).insert({ tenant: 'b', id: 1 }));
      assert.equal(await rows.filter({ tenant: 'a' }).count(), 2);
      await assert.rejects(rows.insert({ tenant: 'a', id: 3 }), /waits for a lock of the transaction/);
    });
  };
  await db.client.transaction(work, { pessimistic: true });
  assert.equal(await deleted, 2);
});

everywhere(
  'order: a pessimistic transaction does not wait for a write that waits for its lock',
  async (db, pause, other) => {
    const rows = await db.table(ROWS);
    await rows.insert([1, 2].map((id) => ({ tenant: 'a', id, n: 0 })));
    const blocker = await other.client.begin({ pessimistic: true });
    await (await other.table(ROWS)).within(blocker).patch(['a', 2], {});
    const earlier = rows.patch(['a', 2], { text: 'x', n: 1 });
    const work = async (txn: Transaction): Promise<void> => {
      // The earlier write needs this entry of the unique index too.
      await rows
        .within(txn)
        .patch(['a', 1], { text: 'x' })
        .catch(() => {});
      await blocker.rollback();
      await pause(100);
      await rows.within(txn).patch(['a', 2], { n: op.increment(1) });
    };
    await Promise.all([earlier, db.client.transaction(work, { pessimistic: true, isolation: 'snapshot' })]);
    assert.deepEqual(await rows.select('text', 'n').orderBy('id').all(), [
      { text: null, n: 0 },
      { text: 'x', n: 2 },
    ]);
  },
);

everywhere('order: a write by condition is ordered with the other writes of the rows that satisfy it', async (db) => {
  const rows = await db.table(ROWS);
  const key = ['a', 1] as const;
  for (const count of [1, 3]) {
    await rows.upsert({ tenant: 'a', id: 1, n: 0 });
    const byCondition = () => range(count).map((i) => rows.filter({ n: 0 }).patch({ text: `${i}` }));
    const laterWrites = [
      () => rows.patch(key, { text: 'last' }),
      () => rows.filter({ n: op.lt(5) }).patch({ text: 'last' }),
      () => db.transaction((tx) => rows.within(tx).patch(key, { text: 'last' })),
      () => db.client.transaction((txn) => rows.within(txn).patch(key, { text: 'last' }), { pessimistic: true }),
    ];
    for (const later of laterWrites) {
      await Promise.all([...byCondition(), later()]);
      assert.equal((await rows.get(key))?.text, 'last', String(later));
    }
    const byKey = range(count).map((i) => rows.patch(key, { text: `${i}` }));
    await Promise.all([...byKey, rows.filter({ n: 0 }).patch({ text: 'last' })]);
    assert.equal((await rows.get(key))?.text, 'last');
    await Promise.all([
      ...byCondition(),
      rows.filter({ n: 0 }).delete(),
      rows.insert({ tenant: 'b', id: count, n: 0 }),
    ]);
    assert.deepEqual(await rows.select('tenant', 'id').all(), [{ tenant: 'b', id: count }]);
    await rows.deletePrefix(['b']);
  }
});
