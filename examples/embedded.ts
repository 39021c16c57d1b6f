/** Counts its own runs in an embedded database. */
import { openEmbedded } from '@tessera/embedded';

const db = await openEmbedded('./data');
const visits = await db.transaction(async (txn) => {
  const count = Number(new TextDecoder().decode(await txn.get('visits'))) + 1;
  await txn.put('visits', String(count));
  return count;
});
console.log('visits:', visits); // 1, and one more on each run
await db.close();
