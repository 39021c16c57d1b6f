/** Named migrations run once, so every process can call `migrate` at startup. */
import { open } from '@tessera/kv';

const db = await open(':memory:');
const applied = await db.migrate([
  {
    name: '001-products',
    async up(m) {
      await m.createTable({ name: 'products', columns: { id: 'int', name: 'text', price: 'int' }, primaryKey: 'id' });
      const products = await db.table('products');
      await m.transaction((tx) => products.within(tx).insert({ id: 1, name: 'Pen', price: 250 }), { id: 'seed' });
    },
  },
  {
    name: '002-exact-price',
    async up(m) {
      await m.changeColumn('products', 'price', 'decimal(8,2)', (cents) => (cents / 100).toFixed(2));
      await m.addColumn('products', 'slug', 'text', { default: '', backfill: (row) => row.name.toLowerCase() });
      await m.addIndex('products', 'bySlug', ['slug']);
    },
  },
]);
console.log(applied); // [ '001-products', '002-exact-price' ], and [] at the next start on a directory

const products = await db.table({
  name: 'products',
  columns: { id: 'int', name: 'text', price: 'decimal(8,2)', slug: 'text' },
  primaryKey: 'id',
});
console.log(await products.get(1)); // { id: 1, name: 'Pen', price: '2.50', slug: 'pen' }
await db.close();
