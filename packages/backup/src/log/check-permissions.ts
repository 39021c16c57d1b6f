/** Tries the requests that a log backup or a schedule needs only later, when no operator is watching. */
import { type ExternalStorage, isIoFailure } from '@tessera/external-storage';
import { LOCK_FILE, LOCK_TEXT } from '../format/manifest.ts';

/** The storage has no file of this name. The services check the permission before they look for the object. */
const ABSENT_FILE = 'permission-check';

/**
 * Returns a warning for each request that fails. The task starts anyway, and recovers when the permission is granted.
 * `storage` is that of the log, and must already have its lock file.
 */
export async function checkPermissions(storage: ExternalStorage, hasRetention: boolean): Promise<string[]> {
  const warnings: string[] = [];
  const attempt = async (consequence: string, request: Promise<unknown>): Promise<void> => {
    await request.catch((error: unknown) => {
      if (!isIoFailure(error)) throw error;
      warnings.push(`${consequence} (${error.message})`);
    });
  };
  if (storage.kind === 'local' || storage.kind === 'noop') return warnings;
  const needs = storage.kind === 'gcs' ? ', which needs storage.objects.delete' : '';
  await attempt(
    `the checkpoint of the log will not advance unless the stores may overwrite objects${needs}`,
    storage.write(LOCK_FILE, LOCK_TEXT),
  );
  await attempt('a log backup needs the permission to read objects', storage.read(LOCK_FILE));
  await attempt('a log backup needs the permission to list objects', storage.list(LOCK_FILE));
  if (hasRetention)
    await attempt('retention will remove no backups unless PD may delete objects', storage.remove(ABSENT_FILE));
  return warnings;
}
