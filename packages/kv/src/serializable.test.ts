import assert from 'node:assert/strict';
import { AlreadyExistsError } from '@tessera/client';
import { type Database, type KvTransaction, ReadConflictError } from './index.ts';
import { startScenarios } from './testing/scenarios.ts';

const { cluster, scenario } = await startScenarios();
const SERIALIZABLE = { isolation: 'serializable' } as const;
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
        return await handle.transaction(book, { isolation });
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
      { ...SERIALIZABLE, maxAttempts: 1 },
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
    const [a, b] = [await client.begin(SERIALIZABLE), await client.begin(SERIALIZABLE)];
    await Promise.all([a.get('x'), b.get('y'), a.put('y', '1'), b.put('x', '1')]);
    const startMs = cluster.env.clock.monotonicMs();
    await Promise.all([a.commit(), assert.rejects(b.commit(), ReadConflictError)]);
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
    }, SERIALIZABLE);
  assert.equal(new Set(await Promise.all(Array.from({ length: 30 }, append))).size, 30);
});

scenario('serializable: a pessimistic transaction cannot mix its snapshot with newer data', async ({ client }) => {
  await client.transaction((txn) => txn.put('old', '1'));
  const txn = await client.begin({ ...SERIALIZABLE, pessimistic: true });
  await txn.get('new');
  await client.transaction((other) => other.put('new', '1'));
  await assert.rejects(txn.insert('old', '2'), AlreadyExistsError);
  await assert.rejects(txn.insert('new', '2'), ReadConflictError);
  await txn.getForUpdate('new');
  await assert.rejects(txn.commit(), ReadConflictError);
});
