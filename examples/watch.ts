/** Watches a key prefix, and resumes from a token. */
import { open } from '@tessera/kv';

const db = await open(':memory:');
const watch = db.watch({ prefix: ['jobs'] });
await watch.ready;
await db.set(['jobs', 1], 'print');
await db.set(['jobs', 2], 'mail');

for await (const change of watch) {
  if (change.kind === 'set') console.log(change.key, change.value); // [ 'jobs', 1 ] print
  break; // Leaving the loop closes the watch.
}

// Resume after the last change that was read.
for await (const change of db.watch({ prefix: ['jobs'], from: watch.token })) {
  if (change.kind === 'set') console.log(change.key, change.value); // [ 'jobs', 2 ] mail
  break;
}
await db.close();
