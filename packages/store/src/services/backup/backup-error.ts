/** A range was not backed up. The detail tells the client whether to reload the region, resolve a lock, or stop. */
import { describeError, TesseraError } from '@tessera/base';
import type { ErrorInit } from '@tessera/proto/backup';
import { unavailableReplica } from '@tessera/storage';

export class BackupError extends TesseraError {
  override name = 'BackupError';
  readonly detail: ErrorInit['detail'];

  constructor(detail: ErrorInit['detail'], message = detail?.kind ?? '') {
    super('KV:Backup:Refused', message);
    this.detail = detail;
  }
}

export function backupErrorOf(error: unknown, regionId = 0): ErrorInit {
  const msg = describeError(error);
  const value = unavailableReplica(error, regionId);
  if (value !== undefined) return { msg, detail: { kind: 'regionError', value } };
  return error instanceof BackupError ? { msg, detail: error.detail } : { msg };
}
