/** The error of all operations of this package. */
import { TesseraError } from '@tessera/base';

/**
 * A backup, restore, flashback or bulk load failed. The `code` is one of:
 *
 * - `Backup:Refused`: the request cannot be carried out as given. The message says what to change.
 * - `Backup:Damaged`: files of a backup are missing or corrupt.
 * - `Backup:Failed`: the cluster did not complete its part of the work.
 */
export class BackupError extends TesseraError {
  override name = 'BackupError';

  constructor(code: 'Backup:Refused' | 'Backup:Damaged' | 'Backup:Failed', message: string, cause?: unknown) {
    super(code, message, { cause });
  }
}

/** Files that the stores have reported as written are not in the storage. */
export class BackupIncompleteError extends BackupError {
  constructor(detail: string) {
    super('Backup:Failed', `the backup is incomplete: ${detail}`);
  }
}

export function reject(message: string): never {
  throw new BackupError('Backup:Refused', message);
}
