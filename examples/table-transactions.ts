/** Combines several table calls in one transaction. */
import { open } from '@tessera/kv';

const db = await open(':memory:');
const stock = await db.table({ name: 'stock', columns: { item: 'text', count: 'int' }, primaryKey: 'item' });
await stock.upsert({ item: 'pen', count: 3 });

await db.transaction(async (tx) => {
  const rows = stock.within(tx);
  const pen = await rows.get('pen');
  if (pen !== undefined) await rows.patch('pen', { count: pen.count - 1 });
});
console.log(await stock.get('pen')); // { item: 'pen', count: 2 }
await db.close();
