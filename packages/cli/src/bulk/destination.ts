/** Keeps a new copy of data out of the directories with which it would be lost. */
import { resolve, sep } from 'node:path';
import type { Place } from '@tessera/backup';
import { realPathOf } from '@tessera/env/node';
import { UsageError } from '../common/failure.ts';
import { printWarnings } from '../common/terminal.ts';

/** Rejects a new database in the directory of another one, or in that of a backup from which it is restored. */
export async function checkNewDatabase(path: string, backups: readonly Place[] = []): Promise<void> {
  await (await import('@tessera/backup')).checkOutsideOfDatabases(path);
  const real = await realPathOf(resolve(path));
  for (const { backend } of backups.map(({ place }) => place)) {
    if (backend?.kind !== 'local' || !(real + sep).startsWith((await realPathOf(backend.value.path)) + sep)) continue;
    throw new UsageError(
      `the target ${path} is in the directory of the backup (${backend.value.path}), and would be removed with it: choose a directory outside of it`,
    );
  }
}

/** For an export, and for a target that already exists, which a resumed copy must be able to use. */
export async function warnIfInDatabase(path: string): Promise<void> {
  const { BackupError, checkOutsideOfDatabases } = await import('@tessera/backup');
  await checkOutsideOfDatabases(path).catch((error: unknown) => {
    if (!(error instanceof BackupError)) throw error;
    printWarnings([error.message]);
  });
}
