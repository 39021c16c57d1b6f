/** The state of the cluster's backups and of a copy into it, for the console, the metrics and the scheduler. */
import { describeError } from '@tessera/base';
import type { Clock } from '@tessera/env';
import { BACKUP_PREFIXES, type BackupStatus, backupStatusOf } from '@tessera/pd-client/backup-status';
import { type CopyStatus, copyStatusOf } from '@tessera/pd-client/copy-status';
import type { Tso } from '../cluster/tso.ts';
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
    return {
      log: undefined,
      schedule: undefined,
      progress: undefined,
      intervals: [],
      restorable: undefined,
      needsRun: false,
      failures: [failure],
    };
  }
}

export function copyStatus({ storage, tso }: { readonly storage: PdStorage; readonly tso: Tso }): CopyStatus {
  try {
    return copyStatusOf((key) => storage.get(key), tso.nowMs);
  } catch (error) {
    const failure = `The copy records in PD cannot be decoded: ${describeError(error)}`;
    return { incoming: undefined, outgoing: undefined, lagMs: undefined, failure };
  }
}
