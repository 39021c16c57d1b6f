/** The TypeScript types of entries, jobs and table rows. */
import { type Database, defineTable, type KvTable, open, type Row, textColumn } from '@tessera/kv';

interface User {
  name: string;
  joined: Date;
}

const ORDERS = defineTable({
  name: 'orders',
  columns: { id: 'int', status: textColumn<'new' | 'paid'>(), note: 'text?' },
  primaryKey: 'id',
});
type Order = Row<typeof ORDERS>; // { id: number; status: 'new' | 'paid'; note: string | null }

async function pay(orders: KvTable<typeof ORDERS>, id: number): Promise<Order | undefined> {
  await orders.patch(id, { status: 'paid' });
  return await orders.get(id);
}

const db: Database = await open(':memory:');
const users = db.collection<User>('users');
const mails = db.queue<{ to: string }>('mails');
const orders = await db.table(ORDERS);

await users.set('ada', { name: 'Ada', joined: new Date() });
await mails.enqueue({ to: 'ada@example.com' });
await orders.insert({ id: 1, status: 'new' });

const user = await users.get('ada'); // User | undefined
const order = await db.transaction((tx) => pay(orders.within(tx), 1));
console.log(user?.name, order?.status); // Ada paid
await db.close();
