/** Combines several table calls in one transaction. */
import { connect } from '@tessera/client';

const client = await connect({ pdEndpoints: [process.argv[2] ?? '127.0.0.1:2379'] });
const stock = await client.table({ name: 'stock', columns: { item: 'text', count: 'int' }, primaryKey: 'item' });
await stock.upsert({ item: 'pen', count: 3 });

await client.transaction(async (txn) => {
  const rows = stock.within(txn);
  const pen = await rows.get('pen');
  if (pen !== undefined) await rows.update('pen', { count: pen.count - 1 });
});
console.log(await stock.get('pen')); // { item: 'pen', count: 2 }
await client.close();
