/** A write that is meant to survive the rollback of the transaction whose callback makes it. */
import { open } from '@tessera/kv';

const db = await open(':memory:');
const payment = db.transaction(async (tx) => {
  await tx.outside(() => db.increment('attempts'));
  await tx.set('paid', true);
  throw new Error('the card was declined');
});
await payment.catch(() => {});
console.log(await db.getMany(['attempts', 'paid'])); // [ 1, undefined ]
await db.close();
