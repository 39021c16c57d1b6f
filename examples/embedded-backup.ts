/**
 * Backs up the database inside this program while it is open, takes it back in place, and brings the backup into an empty one.
 *
 *   npx node examples/embedded-backup.ts ./example
 */
import { backup, flashback, restore } from '@tessera/backup/program';
import type { Client } from '@tessera/client';
import { openEmbedded } from '@tessera/embedded';

async function home(db: Client): Promise<string> {
  return Buffer.from((await (await db.snapshot()).get('user/ada')) ?? []).toString();
}

export async function main([directory = './example']: readonly string[]): Promise<void> {
  await using db = await openEmbedded(`${directory}/data`);
  await db.transaction(async (txn) => await txn.put('user/ada', 'London'));

  // The database remains available during the backup.
  const { ts, pairs } = await backup(db, `${directory}/backups/monday`);
  console.log('pairs:', pairs); // 1

  await db.transaction(async (txn) => await txn.put('user/ada', 'a mistake'));
  await flashback(db, ts); // all transactional keys as they were then, in place
  console.log(await home(db)); // London

  await using copy = await openEmbedded(`${directory}/copy`);
  await restore(copy, `${directory}/backups/monday`); // into an empty database
  console.log(await home(copy)); // London
}

if (import.meta.main) await main(process.argv.slice(2));
