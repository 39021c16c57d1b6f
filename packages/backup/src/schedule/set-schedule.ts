/** Sets and stops the backup schedule of a cluster. The PD leader runs it (`run-schedule.ts`). */

import { hash } from 'node:crypto';
import { fromUtf8, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { PD_KEYS, physicalMsOf } from '@tessera/codec';
import { parentOf, storageText, subfolder } from '@tessera/external-storage';
import { SCHEDULE_TASK } from '@tessera/pd-client/log-task-keys';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import { reject } from '../common/backup-error.ts';
import type { Location } from '../format/chain.ts';
import { LOCK_FILE, META_FILE } from '../format/manifest.ts';
import { checkPermissions } from '../log/check-permissions.ts';
import { backupStatus, pauseLog, readBackupKeys, redefineLog, startLog, stopLog } from '../log/log-tasks.ts';
import { nextFolderName, OWNER_FILE } from './folders.ts';
import { type BackupSchedule, logTasksOf } from './status.ts';

export type ScheduleOptions = Location &
  Pick<BackupSchedule, 'everyMs' | 'keepMs' | 'bytesPerSec' | 'verifyBytesPerSec'>;

/** Starts a schedule, or changes the periods and credentials of the one that uses this storage. Returns warnings. */
export async function setSchedule(client: Client, options: ScheduleOptions): Promise<readonly string[]> {
  const { place, everyMs, keepMs, bytesPerSec, verifyBytesPerSec } = options;
  const keys = await readBackupKeys(client);
  if (!keys.has(PD_KEYS.backupScheduler)) {
    reject(
      `only "tessera pd" can run a backup schedule: start a log backup, and run "tessera backup" periodically instead`,
    );
  }
  const url = storageText(place);
  const [task] = logTasksOf(keys);
  if (task !== undefined && task.name !== SCHEDULE_TASK) {
    reject(`the log backup "${task.name}" is running, and a schedule has its own: run "tessera backup log stop" first`);
  }
  const running = task?.place && parentOf(task.place);
  const setMs = physicalMsOf(await client.pd.getTimestamp());
  const log = {
    ...subfolder(options, running?.folder ?? (await nextFolderName(options, 'log', setMs))),
    name: SCHEDULE_TASK,
  };
  if (running !== undefined && !(storageText(running.parent) === url && (await log.storage.exists(META_FILE)))) {
    reject(
      `the schedule writes to ${storageText(running.parent)}, and its log is not in this storage: run "tessera backup schedule stop" first`,
    );
  }
  await claimStorage(client, options);
  let warnings: readonly string[];
  if (task === undefined) {
    await client.pd.call(MetaStorage.Delete, { key: utf8(PD_KEYS.backupProgress) });
    ({ warnings } = await startLog(client, { ...log, allKeyspaces: true }));
  } else {
    await redefineLog(client, log);
    warnings = await checkPermissions(log.storage, true);
  }
  const schedule: BackupSchedule = { url, everyMs, keepMs, bytesPerSec, verifyBytesPerSec, setMs };
  await client.pd.call(MetaStorage.Put, { key: utf8(PD_KEYS.backupSchedule), value: utf8(JSON.stringify(schedule)) });
  return warnings;
}

/** Retention deletes files, so two clusters must never share a storage. */
async function claimStorage(client: Client, { storage, cipher }: Location): Promise<void> {
  const owner = JSON.stringify({
    clusterId: `${client.clusterId}`,
    keySha256: cipher?.cipherKey && hash('sha256', cipher.cipherKey),
  });
  if (await storage.exists(LOCK_FILE)) reject(`${storage.url} already contains a backup: choose another destination`);
  if (!(await storage.exists(OWNER_FILE))) await storage.write(OWNER_FILE, utf8(owner));
  else if (fromUtf8(await storage.read(OWNER_FILE)) !== owner) {
    reject(
      `${storage.url} has the scheduled backups of another cluster, or with another encryption key: choose another destination`,
    );
  }
}

/** Stops the schedule and its log, and keeps all files. Returns the timestamp at which the log ends, if it was running. */
export async function stopSchedule(client: Client): Promise<bigint | undefined> {
  const { schedule, log } = await backupStatus(client);
  const hasLog = log?.name === SCHEDULE_TASK;
  if (schedule === undefined && !hasLog) reject('no backup schedule is set');
  for (const key of [PD_KEYS.backupSchedule, PD_KEYS.backupProgress])
    await client.pd.call(MetaStorage.Delete, { key: utf8(key) });
  if (!hasLog) return undefined;
  // A log that cannot write cannot be flushed either.
  if (log.state === 'failing') await pauseLog(client, SCHEDULE_TASK);
  return (await stopLog(client, SCHEDULE_TASK)).checkpoint;
}
