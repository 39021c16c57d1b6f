/** Decides whether an error of `ImportSST/Download` or `ImportSST/Apply` is worth a retry. */
import type { DownloadResponse } from '@tessera/proto/import_sstpb';
import { BackupError } from '../common/backup-error.ts';
import { Retry } from '../common/bulk-cluster.ts';

// TiKV's protocol has only a message for these errors.
const DISK_FULL = /disk ?space|disk ?(is )?full|no space left|ENOSPC/i;
const DENIED = /returned 40[13]|NODE_EXTRA_CA_CERTS|the object is archived/;
/** The storage's own words for a request that has failed. The rest of such a message comes from the service or the OS. */
const UNREAD = / cannot be read: |: bucket "/;
const BAD_FILE = /not there|is missing|bytes, expect|corrupt|checksum|is damaged|is encrypted|not supported/i;

export function importErrorOf(
  { message, storeError }: NonNullable<DownloadResponse['error']>,
  regionId: number,
): Error {
  if (storeError?.diskFull !== undefined || DISK_FULL.test(message)) {
    const text = `the restore stopped because a store of region ${regionId} is out of disk space (${message})`;
    return new BackupError('Backup:Failed', `${text}. Free space or add stores, then run the same command to resume`);
  }
  if (DENIED.test(message)) return new BackupError('Backup:Failed', `a store cannot read the backup: ${message}`);
  return BAD_FILE.test(message) && !UNREAD.test(message)
    ? new BackupError('Backup:Damaged', message)
    : new Retry(message);
}
