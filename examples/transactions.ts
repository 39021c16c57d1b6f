/** Begins and commits transactions manually, and handles a write conflict. */
import { connect, WriteConflictError } from '@tessera/client';

const client = await connect({ pdEndpoints: [process.argv[2] ?? '127.0.0.1:2379'] });
const first = await client.begin();
const second = await client.begin();
await first.put('color/sky', 'blue');
await second.put('color/sky', 'red');
await first.commit();
try {
  await second.commit();
} catch (error) {
  if (!(error instanceof WriteConflictError)) throw error;
  console.log('conflict on', new TextDecoder().decode(error.conflict.key)); // conflict on color/sky
}
await client.close();
