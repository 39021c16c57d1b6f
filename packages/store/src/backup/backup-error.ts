/** A range was not backed up. The detail tells the client whether to reload the region, resolve a lock, or stop. */
import { describeError, TesseraError } from '@tessera/base';
import type { ErrorInit } from '@tessera/proto/backup';

export class BackupError extends TesseraError {
  override name = 'BackupError';
  readonly detail: ErrorInit['detail'];

  constructor(detail: ErrorInit['detail'], message = detail?.kind ?? '') {
    super('KV:Backup:Refused', message);
    this.detail = detail;
  }
}

export function backupErrorOf(error: unknown): ErrorInit {
  const msg = describeError(error);
  return error instanceof BackupError ? { msg, detail: error.detail } : { msg };
}
