/** Counts its own runs in an embedded database. */
import { open } from '@tessera/kv';

const db = await open('./data');
console.log('visits:', await db.increment('visits')); // 1, and one more on each run
await db.close();
