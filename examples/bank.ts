/** Transfers money between two accounts in a transaction that is retried after write conflicts. */
import { open } from '@tessera/kv';

const db = await open(':memory:');
await db.set(['accounts', 'ada'], 100);

const remaining = await db.transaction(async (tx) => {
  const balance = (await tx.get<number>(['accounts', 'ada'])) ?? 0;
  if (balance < 30) throw new Error('insufficient funds');
  await tx.set(['accounts', 'ada'], balance - 30);
  await tx.increment(['accounts', 'bob'], 30);
  return balance - 30;
});
console.log(remaining); // 70
await db.close();
