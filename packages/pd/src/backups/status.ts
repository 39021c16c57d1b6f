/** The state of the cluster's backups, for the console, the metrics and the scheduler. */
import { describeError } from '@tessera/base';
import type { Clock } from '@tessera/env';
import { BACKUP_PREFIXES, type BackupStatus, backupStatusOf } from '@tessera/pd-client/backup-status';
import type { PdStorage } from '../state/pd-storage.ts';

export function backupStatus({ storage, clock }: { readonly storage: PdStorage; readonly clock: Clock }): BackupStatus {
  const pairs = BACKUP_PREFIXES.flatMap((prefix) => storage.list(prefix));
  try {
    return backupStatusOf(new Map(pairs.map(({ key, value }) => [key, value])), clock.wallMs());
  } catch (error) {
    // Clients of the etcd API can store any bytes under these keys.
    const failure = {
      kind: 'log',
      message: `The backup records in PD cannot be decoded: ${describeError(error)}`,
    } as const;
    return { log: undefined, schedule: undefined, progress: undefined, restorable: undefined, failures: [failure] };
  }
}
