import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AlreadyExistsError } from '@tessera/client';
import { ReadValidator } from '@tessera/client-core/testing';
import { type Database, type KvTransaction, op, open, ReadConflictError } from './index.ts';
import { startScenarios } from './testing/scenarios.ts';

const { cluster, pause, scenario } = await startScenarios();
const openBookings = (db: Database) =>
  db.table({
    name: 'bookings',
    columns: { id: 'text', show: 'text', hall: 'text' },
    primaryKey: 'id',
    indexes: { byShow: ['show'] },
  });

scenario('serializable: concurrent bookings never exceed the seats, however they are counted', async (db, another) => {
  const handles = [db, db, db, await another(), await another()];
  for (const way of ['list', 'index', 'scan'] as const) {
    for (const isolation of ['snapshot', 'serializable'] as const) {
      const show = `${way} ${isolation}`;
      const allHaveRead = Promise.withResolvers<void>();
      let reads = 0;
      const booked = handles.map(async (handle, i) => {
        const table = await openBookings(handle);
        const book = async (tx: KvTransaction): Promise<boolean> => {
          const query = table.within(tx).filter(way === 'index' ? { show } : { hall: show });
          const taken = way === 'list' ? (await tx.list({ prefix: [show] }).toArray()).length : await query.count();
          if (++reads === handles.length) allHaveRead.resolve();
          await allHaveRead.promise;
          if (taken >= 2) return false;
          await Promise.all([
            tx.set([show, i], true),
            table.within(tx).insert({ id: `${show} ${i}`, show, hall: show }),
          ]);
          return true;
        };
        return await handle.transaction(book, isolation === 'snapshot' ? { isolation } : {});
      });
      assert.equal((await Promise.all(booked)).filter(Boolean).length, isolation === 'snapshot' ? 5 : 2, show);
    }
  }
});

scenario('serializable: only a change of what was read is a conflict, also by a plain write', async (db, another) => {
  const other = await another();
  const [table, otherTable] = [await openBookings(db), await openBookings(other)];
  const around = (change: () => Promise<unknown>, writes = true): Promise<void> =>
    db.transaction(
      async (tx) => {
        await Promise.all([
          tx.get('absent'),
          tx.list({ prefix: ['p'], limit: 1 }).toArray(),
          table.within(tx).filter({ hall: 'A' }).count(),
        ]);
        await change();
        if (writes) await tx.increment('commits');
      },
      { maxAttempts: 1 },
    );
  await db.set(['p', 5], 1);
  await around(() => other.set(['p', 6], 1));
  await around(() => otherTable.insert({ id: 'b', show: '', hall: 'B' }));
  await around(() => other.set(['p', 5], 2), false);
  const changes = [
    () => other.set('absent', 1),
    () => other.set(['p', 4], 1),
    () => other.delete(['p', 4]),
    () => otherTable.patch('b', { hall: 'A' }),
  ];
  for (const change of changes) await assert.rejects(around(change), ReadConflictError);
  assert.equal(await db.get('commits'), 2);
});

scenario(
  'serializable: of two that read what the other writes, one commits without a long wait',
  async ({ client }) => {
    const [a, b] = [await client.begin(), await client.begin()];
    await Promise.all([a.get('x'), b.get('y'), a.put('y', '1'), b.put('x', '1')]);
    const startMs = cluster.env.clock.monotonicMs();
    const outcomes = await Promise.allSettled([a.commit(), b.commit()]);
    assert.deepEqual(
      outcomes.flatMap((one) => (one.status === 'rejected' ? one.reason.name : [])),
      ['ReadConflictError'],
    );
    assert.ok(cluster.env.clock.monotonicMs() - startMs < 250);
  },
);

scenario('serializable: many writers of one range all commit within the default attempts', async ({ client }) => {
  const append = (_: unknown, i: number): Promise<number> =>
    client.transaction(async (txn) => {
      let length = 0;
      for await (const _ of txn.scan({ prefix: 'log/' })) length++;
      await txn.put(`log/${i}`, '');
      return length;
    });
  assert.equal(new Set(await Promise.all(Array.from({ length: 30 }, append))).size, 30);
});

scenario('serializable: a pessimistic transaction cannot mix its snapshot with newer data', async ({ client }) => {
  await client.transaction((txn) => txn.put('old', '1'));
  const txn = await client.begin({ pessimistic: true });
  await txn.get('new');
  await client.transaction((other) => other.put('new', '1'));
  await assert.rejects(txn.insert('old', '2'), AlreadyExistsError);
  await assert.rejects(txn.insert('new', '2'), ReadConflictError);
  await txn.getForUpdate('new');
  await assert.rejects(txn.commit(), ReadConflictError);
});

const openSlots = (db: Database) =>
  db.table({
    name: 'slots',
    columns: { id: 'int', room: 'int', start: 'int', end: 'int', note: 'text?' },
    primaryKey: 'id',
    indexes: { byRoom: ['room', 'end'] },
  });

for (const onePc of [true, false]) {
  scenario(
    `serializable: bookings of different hours all commit in their first attempt, onePc ${onePc}`,
    async (db) => {
      const slots = await openSlots(db);
      const book = (id: number, start: number): Promise<boolean> =>
        db.client.transaction(
          async (txn) => {
            const taken = await slots
              .within(txn)
              .filter({ room: 1, start: op.lt(start + 1), end: op.gt(start) })
              .first();
            if (taken === undefined) await slots.within(txn).insert({ id, room: 1, start, end: start + 1 });
            return taken === undefined;
          },
          { onePc, maxAttempts: id < 100 ? 1 : 10 },
        );
      const hours = Array.from({ length: 60 }, (_, i) => (i * 37) % 60);
      assert.deepEqual(new Set(await Promise.all(hours.map((hour) => book(hour, hour)))), new Set([true]));
      const rivals = await Promise.all(hours.map((hour) => book(100 + hour, 100 + (hour % 3))));
      assert.equal(rivals.filter(Boolean).length, 3);
    },
  );
}

test('serializable: a row that a repeated query has only filtered out is validated too', async (t) => {
  await using db = await open(':memory:');
  const slots = await openSlots(db);
  const txn = await db.client.begin();
  assert.equal(await slots.within(txn).filter({ room: 1, start: 0 }).first(), undefined);
  await txn.put('booked', '');
  await slots.insert({ id: 1, room: 1, start: 5, end: 6 });
  const { validate } = ReadValidator.prototype;
  const { mock: once } = t.mock.method(
    ReadValidator.prototype,
    'validate',
    async function (this: ReadValidator, ...args: Parameters<typeof validate>) {
      once.restore();
      await validate.apply(this, args);
      // The change has no effect on the index that the query scans.
      await slots.patch(1, { start: 0 });
    },
  );
  await assert.rejects(txn.commit(), ReadConflictError);
});

scenario(
  'serializable: a column that was not selected, or a value that is written again, is no conflict',
  async (db, another) => {
    const other = await another();
    const [slots, otherSlots] = [await openSlots(db), await openSlots(other)];
    await slots.insert({ id: 1, room: 1, start: 1, end: 2 });
    await db.set('setting', 'same');
    const around = (change: () => Promise<unknown>): Promise<void> =>
      db.transaction(
        async (tx) => {
          await Promise.all([slots.within(tx).filter({ room: 1 }).select('start').all(), tx.get('setting')]);
          await change();
          await tx.increment('commits');
        },
        { maxAttempts: 1 },
      );
    await around(() => otherSlots.patch(1, { note: 'changed' }));
    await around(() => other.set('setting', 'same'));
    await assert.rejects(
      around(() => otherSlots.patch(1, { start: 0 })),
      ReadConflictError,
    );
  },
);

scenario('serializable: the reads of a transaction are not limited by maxTxnBytes', async ({ client }) => {
  const keys = Array.from({ length: 300 }, (_, i) => `large/${i}/${'k'.repeat(100)}`);
  await client.transaction(
    async (txn) => {
      await txn.batchGet(keys);
      await txn.put('large', '');
    },
    { maxTxnBytes: 1000, maxAttempts: 1 },
  );
});

const WRITERS: Record<string, (db: Database, i: number) => Promise<unknown>> = {
  'new keys in its range': (db, i) => db.set(['turn', i], i),
  'plain writes of its key': (db, i) => db.set(['turn', 'key'], i),
  'pessimistic writers of its key': (db, i) =>
    db.client.transaction(
      async (txn) => {
        await txn.put('turn', `${i}`);
        await pause(20);
      },
      { pessimistic: true },
    ),
};

for (const [name, write] of Object.entries(WRITERS)) {
  scenario(`serializable: a slow callback gets its turn against ${name}`, async (db, another) => {
    let [isDone, writes] = [false, 0];
    const loop = async (writer: Database): Promise<void> => {
      for (; !isDone; await pause(5)) await write(writer, writes++);
    };
    const writers = [loop(await another()), loop(await another()), loop(await another())];
    await pause(50);
    const slow = name.startsWith('pessimistic')
      ? db.client.transaction(async (txn) => {
          await txn.get('turn');
          await pause(300);
          await txn.put('turn', 'slow');
        })
      : db.transaction(
          async (tx) => {
            const { length } = await tx.list({ prefix: ['turn'] }).all();
            await pause(300);
            await tx.set('count', length);
          },
          { maxAttempts: 10 },
        );
    await slow.finally(() => (isDone = true));
    await Promise.all(writers);
  });
}
