/** A small shop, from opening its database to backing it up. */
import { backup } from '@tessera/backup/program';
import { defineTable, open } from '@tessera/kv';

// 1. Open the database.
const db = await open('./shop-data', { app: 'shop' });

// 2. Store entries.
await db.set(['prices', 'pen'], 250);
console.log('a pen costs', await db.get(['prices', 'pen']));

// 3. Create a table.
const ORDERS = defineTable({
  name: 'orders',
  columns: { id: 'int', customer: 'text', item: 'text' },
  primaryKey: 'id',
  indexes: { byCustomer: ['customer'] },
});
await db.migrate([{ name: '001-orders', up: (m) => m.createTable(ORDERS) }]);
const orders = await db.table(ORDERS);

// 4. Change a counter, a table and a queue in one transaction.
const receipts = db.queue('receipts');
const orderId = await db.transaction(async (tx) => {
  const id = await tx.increment('orderCount');
  await orders.within(tx).insert({ id, customer: 'ada', item: 'pen' });
  await receipts.within(tx).enqueue(id);
  return id;
});

// 5. Query the table.
console.log(await orders.filter({ customer: 'ada' }).orderBy('id', 'desc').first());

// 6. Run a job.
const job = await receipts.take();
console.log('receipt for order', job?.value);
await job?.ack();

// 7. Take a backup.
await backup(db, `./backups/${orderId}`);
await db.close();
