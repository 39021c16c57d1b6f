/** Transfers money between two accounts in a transaction that is retried after write conflicts. */
import { connect } from '@tessera/client';

const client = await connect({ pdEndpoints: [process.argv[2] ?? '127.0.0.1:2379'] });
const utf8 = new TextDecoder();
await client.transaction((txn) => txn.put('account/ada', '100'));

const remaining = await client.transaction(async (txn) => {
  const ada = Number(utf8.decode(await txn.get('account/ada')));
  const bob = Number(utf8.decode(await txn.get('account/bob'))); // A missing key counts as 0 here.
  if (ada < 30) throw new Error('insufficient funds');
  await txn.put('account/ada', String(ada - 30));
  await txn.put('account/bob', String(bob + 30));
  return ada - 30;
});
console.log(remaining); // 70
await client.close();
