/** Writes and reads a key in a cluster. */
import { connect } from '@tessera/client';

const db = await connect({ pdEndpoints: [process.argv[2] ?? '127.0.0.1:2379'] });
await db.transaction(async (txn) => {
  await txn.put('greeting', 'hello');
});
const snapshot = await db.snapshot();
console.log(Buffer.from((await snapshot.get('greeting')) ?? []).toString()); // hello
await db.close();
