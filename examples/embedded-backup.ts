/** Backs up an embedded database while it is open, and restores the backup into an empty one. */
import { backup, restore } from '@tessera/backup/program';
import { openEmbedded } from '@tessera/embedded';

const db = await openEmbedded('./data');
await db.transaction((txn) => txn.put('user/ada', 'London'));
await backup(db, './backups/monday'); // The database remains available.
await db.close();

const copy = await openEmbedded('./copy');
await restore(copy, './backups/monday');
const snapshot = await copy.snapshot();
console.log(new TextDecoder().decode(await snapshot.get('user/ada'))); // London
await copy.close();
