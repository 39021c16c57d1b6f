/** Writes and reads a key in an embedded database, in the directory `data`. */
import { openEmbedded } from '@tessera/embedded';

const db = await openEmbedded('./data');
await db.transaction(async (txn) => {
  await txn.put('greeting', 'hello');
});
const snapshot = await db.snapshot();
console.log(Buffer.from((await snapshot.get('greeting')) ?? []).toString()); // hello
await db.close();
