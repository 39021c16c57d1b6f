/** Decides whether an error of `ImportSST/Download` or `ImportSST/Apply` is worth a retry. */
import { isBadBackupFile, isStorageDenied, mentionsFullDisk } from '@tessera/codec/error-texts';
import type { DownloadResponse } from '@tessera/proto/import_sstpb';
import { BackupError } from '../common/backup-error.ts';
import { Retry } from '../common/bulk-cluster.ts';

export function importErrorOf(
  { message, storeError }: NonNullable<DownloadResponse['error']>,
  regionId: number,
): Error {
  if (storeError?.diskFull !== undefined || mentionsFullDisk(message)) {
    const text = `the restore stopped because a store of region ${regionId} is out of disk space (${message})`;
    return new BackupError('Backup:Failed', `${text}. Free space or add stores, then run the same command to resume`);
  }
  if (isStorageDenied(message)) return new BackupError('Backup:Failed', `a store cannot read the backup: ${message}`);
  return isBadBackupFile(message) ? new BackupError('Backup:Damaged', message) : new Retry(message);
}
