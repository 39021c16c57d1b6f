/** Stores and reads an object in an embedded database, in the directory `data`. */
import { open } from '@tessera/kv';

const db = await open('./data');
await db.set(['users', 'ada'], { name: 'Ada', born: 1815 });
console.log(await db.get(['users', 'ada'])); // { name: 'Ada', born: 1815 }
