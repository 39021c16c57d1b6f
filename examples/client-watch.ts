/** Keeps an in-memory cache up to date with a snapshot and a watch. */
import { connect } from '@tessera/client';

const client = await connect({ pdEndpoints: [process.argv[2] ?? '127.0.0.1:2379'] });
const utf8 = new TextDecoder();
await client.transaction((txn) => txn.put('user/ada', 'London'));

const cache = new Map();
const watch = client.watch({ prefix: 'user/' });
let snapshot = await client.snapshot(await watch.startTs);
const reload = async () => {
  cache.clear();
  const users = snapshot.scan({ prefix: 'user/' });
  for await (const { key, value } of users) cache.set(utf8.decode(key), utf8.decode(value));
};
await reload();

await client.transaction((txn) => txn.put('user/grace', 'New York'));
for await (const change of watch) {
  if (change.kind === 'put') cache.set(utf8.decode(change.key), utf8.decode(change.value));
  else if (change.kind === 'delete') cache.delete(utf8.decode(change.key));
  else {
    snapshot = await client.snapshot();
    await reload();
  }
  if (cache.has('user/grace')) break; // A real application would keep watching.
}
console.log([...cache.values()]); // [ 'London', 'New York' ]
await client.close();
