/** Defines a table, writes rows, and runs filters and aggregates in the stores. */
import { op, open } from '@tessera/kv';

const db = await open(':memory:');
const books = await db.table({
  name: 'books',
  columns: { id: 'int', title: 'text', author: 'text', year: 'int?', price: 'decimal(8,2)' },
  primaryKey: 'id',
  indexes: { byAuthor: ['author', 'year'] },
  uniqueIndexes: { byTitle: ['title'] },
});

await books.upsert([
  { id: 1, title: 'Emma', author: 'Austen', year: 1815, price: '9.90' },
  { id: 2, title: 'Persuasion', author: 'Austen', year: 1817, price: '8.50' },
  { id: 3, title: 'Frankenstein', author: 'Shelley', year: 1818, price: '12.00' },
  { id: 4, title: 'Sanditon', author: 'Austen', price: '7.00' }, // `year` is nullable.
]);

for await (const { title, year } of books.filter({ author: 'Austen', year: op.isNotNull() }).orderBy('year')) {
  console.log(year, title); // 1815 Emma, 1817 Persuasion
}
console.log(await books.filter(op.or({ price: op.lt('8.00') }, { title: op.startsWith('F') })).count()); // 2
console.log(await books.groupBy('author').aggregate({ books: 'count', total: { sum: 'price' } }));
await db.close();
