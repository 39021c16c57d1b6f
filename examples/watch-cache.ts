/** Keeps a cache in memory up to date with a watch. */
import { open } from '@tessera/kv';

const db = await open(':memory:');
await db.set(['users', 'ada'], 'London');

const cache = new Map();
const reload = async () => {
  cache.clear();
  for await (const { key, value } of db.list({ prefix: ['users'] })) cache.set(key[1], value);
};
const watch = db.watch({ prefix: ['users'] });
await watch.ready;
await reload();

await db.set(['users', 'grace'], 'New York');
for await (const change of watch) {
  if (change.kind === 'set') cache.set(change.key[1], change.value);
  else if (change.kind === 'gap') await reload();
  else cache.delete(change.key[1]);
  if (cache.has('grace')) break; // A real application would keep watching.
}
console.log([...cache.values()]); // [ 'London', 'New York' ]
await db.close();
