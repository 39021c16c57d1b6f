/**
 * Keeps retention from removing a scheduled full backup, and the log after it, while a restore reads them. The two may
 * run in different clusters, so they coordinate through the backup's folder. Each writes its file before it checks for
 * the other's, so at least one of them yields:
 *
 *   restore     write restore/lease-CLUSTER  ->  stop if `expired` exists
 *   retention   write expired                ->  keep the backup if a lease is valid
 */

import { fromUtf8, ignoreFault, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { clockOf } from '@tessera/client/extension';

import type { Timer } from '@tessera/env';
import type { ExternalStorage } from '@tessera/external-storage';
import { BackupError } from '../common/backup-error.ts';
import { LOCK_FILE } from '../format/manifest.ts';
import { EXPIRED_FILE, isFullFolder } from './folders.ts';

const PREFIX = 'restore/lease-';
/** An interrupted restore can be resumed for this long. It also covers the clock difference between the machines. */
const LEASE_MS = 3_600_000;
const RENEW_MS = 5 * 60_000;

export async function isLeased(storage: ExternalStorage, nowMs: number): Promise<boolean> {
  for (const { name } of await storage.list(PREFIX)) {
    // A restore that has just finished has removed its lease.
    const bytes = await storage.read(name).catch(async (error: unknown) => {
      if (await storage.exists(name)) throw error;
    });
    if (bytes !== undefined && Math.abs(nowMs - Number(fromUtf8(bytes))) < LEASE_MS) return true;
  }
  return false;
}

/**
 * Runs `work` under a lease, if `storage` is a full backup of a schedule. `work` calls `keep` before its first write to
 * the target. From then on a failure leaves the lease in place, so that the restore can be resumed.
 */
export async function withLease<T>(
  client: Client,
  storage: ExternalStorage | undefined,
  work: (keep: () => void) => Promise<T>,
): Promise<T> {
  if (storage === undefined || !isFullFolder(storage.url)) return await work(() => {});
  const clock = clockOf(client);
  const name = `${PREFIX}${client.clusterId}`;
  const renew = (): Promise<boolean | undefined> =>
    storage.write(name, utf8(`${Math.floor(clock.wallMs())}`)).then(() => true, ignoreFault);
  const hasExpired = async (): Promise<boolean> => (await storage.exists(EXPIRED_FILE).catch(ignoreFault)) === true;
  let isKept = (await storage.exists(name).catch(ignoreFault)) === true;
  const isProtected = await renew();
  let renewing: Promise<unknown> | undefined;
  const renewLater = (): Timer =>
    clock.setTimer(RENEW_MS, () => {
      renewing = renew();
      timer = renewLater();
    });
  let timer = renewLater();
  try {
    if (!isKept && (await hasExpired())) {
      throw new BackupError('Backup:Refused', `${storage.url} has expired and is being removed: choose a later time`);
    }
    const result = await work(() => {
      isKept = true;
    });
    isKept = false;
    return result;
  } catch (error) {
    if (isProtected || !(error instanceof BackupError)) throw error;
    if (!(await hasExpired()) && (await storage.exists(LOCK_FILE).catch(ignoreFault)) !== false) throw error;
    const text = `the schedule's retention has removed ${storage.url}, because this restore could not write a lease there`;
    const advice = 'Restore a later time into an empty cluster, with write access to the storage or a longer --keep';
    throw new BackupError('Backup:Failed', `${text}. ${advice}`, error);
  } finally {
    timer.cancel();
    await renewing;
    if (!isKept) await storage.remove(name).catch(() => storage.write(name, utf8('0')).catch(ignoreFault));
  }
}
