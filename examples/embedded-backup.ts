/** Backs up an embedded database while it is open, and restores the backup into an empty one. */
import { backup, restore } from '@tessera/backup/program';
import { open } from '@tessera/kv';

const db = await open('./data');
await db.set(['users', 'ada'], 'London');
await backup(db, './backups/monday'); // The database remains available.
await db.close();

const copy = await open('./copy');
await restore(copy, './backups/monday');
console.log(await copy.get(['users', 'ada'])); // London
await copy.close();
