/** Uses one database through Keyv and abstract-level. */
import { open } from '@tessera/kv';
import { KeyvTessera } from '@tessera/kv/keyv';
import { TesseraLevel } from '@tessera/kv/level';
import { Keyv } from 'keyv';

const db = await open(':memory:');
const cache = new Keyv({ store: new KeyvTessera(db), ttl: 60_000 });
await cache.set('greeting', 'hello');
const level = new TesseraLevel(db, { valueEncoding: 'json' });
await level.put('planet', 'Mars');
console.log(await cache.get('greeting'), await level.get('planet')); // hello Mars
await db.close();
