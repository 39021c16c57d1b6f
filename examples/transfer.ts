/** Moves an amount between two balances atomically, in the directory `data`. */
import { open } from '@tessera/kv';

const db = await open('./data'); // On a cluster: open('tessera://pd1:2379')
await db.transaction(async (tx) => {
  await tx.increment(['balance', 'ada'], -30);
  await tx.increment(['balance', 'grace'], 30);
});
console.log(await db.get(['balance', 'grace'])); // 30
await db.close();
