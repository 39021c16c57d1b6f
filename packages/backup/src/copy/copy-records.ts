/** Opens the records of a copy in PD, which `copy-records.ts` in pd-client describes. */
import { PD_KEYS } from '@tessera/codec';
import type { IncomingCopy, OutgoingCopy } from '@tessera/pd-client/copy-records';
import { BackupError } from '../common/backup-error.ts';
import type { BulkCluster } from '../common/bulk-cluster.ts';
import { PdRecord } from '../common/pd-record.ts';

/** Another command has changed a record since this one read it. */
export class Superseded extends BackupError {
  constructor() {
    super('Backup:Failed', 'another "tessera copy" command has taken over the copy');
  }
}

export function incomingRecord(target: BulkCluster, signal?: AbortSignal): PdRecord<IncomingCopy> {
  return open(target, PD_KEYS.incomingCopy, signal);
}

export function outgoingRecord(source: BulkCluster, signal?: AbortSignal): PdRecord<OutgoingCopy> {
  return open(source, PD_KEYS.outgoingCopy, signal);
}

function open<T extends object>(cluster: BulkCluster, key: string, signal: AbortSignal | undefined): PdRecord<T> {
  const invalid = (text: string, format: number): BackupError =>
    new BackupError(
      'Backup:Refused',
      `PD's key ${key} is not a copy record of format ${format}: ${text}. Use the release that started the copy`,
    );
  return new PdRecord(cluster, { key, invalid, superseded: () => new Superseded(), signal });
}
