/** The ledger on `open`. */
import { op, open } from '@tessera/kv';
import { ACCOUNTS, CALLERS, earlierTransfers, OPENING_CENTS, type Service } from './service.ts';

const idsOf = (rows: readonly { readonly id: number }[]): number[] => rows.map(({ id }) => id);

export async function onTessera(location: string, serverCpuUs: () => number): Promise<Service> {
  const db = await open(location);
  const accounts = await db.table({ name: 'accounts', columns: { id: 'int', cents: 'int' }, primaryKey: 'id' });
  const transfers = await db.table({
    name: 'transfers',
    columns: { id: 'int', payer: 'int', payee: 'int', cents: 'int' },
    primaryKey: 'id',
    indexes: { byPayer: ['payer'], byPayee: ['payee'] },
  });
  const bookings = await db.table({
    name: 'bookings',
    columns: { id: 'int', room: 'int', start: 'int', stop: 'int' },
    primaryKey: 'id',
    indexes: { byRoom: ['room', 'stop'] },
  });
  await accounts.insert(Array.from({ length: ACCOUNTS }, (_, id) => ({ id, cents: OPENING_CENTS })));
  for (const rows = earlierTransfers(); rows.length > 0;) await transfers.insert(rows.splice(0, 2000));
  const jobs = db.queue<{ id: number }>('jobs');
  return {
    serverCpuUs,
    async statement(account) {
      const involved = transfers.filter(op.or({ payer: account }, { payee: account }));
      return idsOf(await involved.orderBy('id', 'desc').limit(20).all());
    },
    byIds: async (ids) =>
      idsOf(
        await transfers
          .filter({ id: op.in(ids) })
          .orderBy('id')
          .all(),
      ),
    async topPayers() {
      const top = await transfers
        .groupBy('payer')
        .aggregate({ paid: { sum: 'cents' } }, { orderBy: { paid: 'desc' }, limit: 10 });
      return top.map(({ payer }) => payer);
    },
    transfer: (id, payer, payee, isolation) =>
      db.transaction(
        async (tx) => {
          if (((await accounts.within(tx).get(payer))?.cents ?? 0) < 1) throw new Error(`account ${payer} is empty`);
          await accounts.within(tx).patch(payer, { cents: op.increment(-1) });
          await accounts.within(tx).patch(payee, { cents: op.increment(1) });
          await transfers.within(tx).insert({ id, payer, payee, cents: 1 });
        },
        { isolation },
      ),
    book: (id, room, isolation) =>
      db.transaction(
        async (tx) => {
          const overlapping = bookings.within(tx).filter({ room, start: op.lt(id + 1), stop: op.gt(id) });
          if (await overlapping.first()) throw new Error(`room ${room} is taken`);
          await bookings.within(tx).insert({ id, room, start: id, stop: id + 1 });
        },
        { isolation },
      ),
    enqueue: (id) => jobs.enqueue({ id }),
    consume: (handler) => void jobs.consume(handler, { concurrency: CALLERS }),
    [Symbol.asyncDispose]: () => db.close(),
  };
}
