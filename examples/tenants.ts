/** One application with two tenants, whose keys begin with the name of the tenant. */
import { defineTable, op, open } from '@tessera/kv';

const ORDERS = defineTable({
  name: 'orders',
  columns: { tenant: 'text', id: 'text', status: 'text', cents: 'int' },
  primaryKey: ['tenant', 'id'],
  indexes: { byStatus: ['tenant', 'status'] },
  generated: { id: 'uuid' },
  defaults: { status: 'new' },
});

const db = await open(':memory:', { app: 'shop' });
await db.migrate([{ name: '001-orders', up: (m) => m.createTable(ORDERS) }]);
const orders = await db.table(ORDERS);

const watch = orders.watch({ prefix: ['acme'] });
await watch.ready;

for (const tenant of ['globex', 'acme']) {
  await db.transaction(async (tx) => {
    await tx.increment(['tenants', tenant, 'orders']);
    await orders.within(tx).insert({ tenant, cents: 250 });
  });
}
for await (const change of watch) {
  console.log(change.kind, change.value?.tenant); // insert acme
  break;
}

console.log(await orders.filter({ tenant: 'acme', cents: op.gte(100) }).patch({ status: 'paid' })); // 1
console.log(await orders.deletePrefix(['acme']), await db.deletePrefix(['tenants', 'acme'])); // 1 1
await db.close();
