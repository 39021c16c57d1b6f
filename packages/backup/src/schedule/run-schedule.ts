/**
 * One run of the backup schedule: a full backup if one is due, and then retention. The run derives its state from the
 * storage, so a new PD leader continues wherever the previous one stopped.
 *
 *   full backups   A        B        C        D
 *   log            -------------------------------->
 *   kept                    [    |<---- keepMs --->|     B is the newest that was finished before the period began
 */
import type { Client } from '@tessera/client';
import { physicalMsOf } from '@tessera/codec';
import type { Env } from '@tessera/env';
import { ifDenied, openStorage, parentOf, subfolder } from '@tessera/external-storage';
import { type BackupSchedule, SCHEDULE_TASK, type ScheduleProgress } from '@tessera/pd-client/backup-status';
import { backup } from '../backup.ts';
import { BackupError } from '../backup-error.ts';
import type { Place } from '../backup-storage.ts';
import { findMissingFiles, summarizeFlaws } from '../files.ts';
import { flushLog, readLogTask } from '../log/log-tasks.ts';
import { truncateLog } from '../log/truncate-log.ts';
import { type Manifest, readMeta } from '../manifest.ts';
import { readPlan } from '../restore-plan.ts';
import { type Folder, folderName, listFolders, OWNER_FILE, removeFolder } from './folders.ts';

/** An older unfinished backup is started again, so that one which keeps failing does not hold GC back indefinitely. */
const RESUME_MS_MAX = 24 * 3_600_000;

type Report = (progress: Pick<ScheduleProgress, 'restorableFromMs' | 'lastFullMs'>) => Promise<void>;
type Full = Folder & Pick<Manifest, 'endVersion' | 'finishedTs'>;

/** Calls `report` whenever the restorable range changes. Returns the time at which the next run is due. */
export async function runSchedule(
  env: Env,
  client: Client,
  schedule: BackupSchedule,
  report: Report,
  signal: AbortSignal,
): Promise<number> {
  const task = await readLogTask(client, SCHEDULE_TASK);
  if (task?.storage === undefined) throw new BackupError('Backup:Refused', 'its log backup has been stopped');
  const { parent: place, folder: logFolder } = parentOf(task.storage);
  const { encryption } = task.securityConfig ?? {};
  const cipher = encryption?.kind === 'plaintextDataKey' ? encryption.value : undefined;
  const root: Place = { place, storage: openStorage(env, place), cipher, random: env.random };
  if (!(await root.storage.exists(OWNER_FILE))) {
    throw new BackupError(
      'Backup:Failed',
      `PD cannot find ${root.storage.url}/${OWNER_FILE}: every PD member must reach the storage`,
    );
  }
  const now = async (): Promise<number> => physicalMsOf(await client.pd.getTimestamp());
  const isContinued = ({ endVersion }: Full): boolean => endVersion >= task.startTs;
  const reportKept = (kept: readonly Full[]): Promise<void> => {
    const [oldest, newest] = [kept.find(isContinued), kept.at(-1)];
    return report({
      restorableFromMs: oldest && physicalMsOf(oldest.finishedTs) + 1,
      lastFullMs: newest && physicalMsOf(newest.endVersion),
    });
  };
  const dueMs = (newest: Full | undefined): number =>
    newest && isContinued(newest) ? physicalMsOf(newest.endVersion) + schedule.everyMs : 0;

  if ((await now()) >= dueMs((await readFulls(root)).fulls.at(-1)))
    await takeFull(client, root, schedule, await now(), signal);
  const { fulls, corrupt } = await readFulls(root);
  await reportKept(fulls);
  // The new backup becomes a starting point when the log has passed it.
  const { checkpoint } = await flushLog(client, SCHEDULE_TASK);

  const keepFromMs = Math.min((await now()) - schedule.keepMs, physicalMsOf(checkpoint));
  const oldest = fulls.findLast(({ finishedTs }) => physicalMsOf(finishedTs) < keepFromMs);
  if (oldest !== undefined) {
    await checkPresent(subfolder(root, oldest.name));
    // The range shrinks before the files go, so that it never promises too much.
    await reportKept(fulls.slice(fulls.indexOf(oldest)));
    signal.throwIfAborted();
    for (const folder of await listFolders(root, 'full'))
      if (folder.name < oldest.name) await removeFolder(root, folder);
    if (isContinued(oldest)) {
      for (const folder of await listFolders(root, 'log'))
        if (folder.name < logFolder) await removeFolder(root, folder);
      await truncateLog(subfolder(root, logFolder).storage, oldest.endVersion);
    }
  }
  if (corrupt !== undefined) throw corrupt;
  return dueMs(fulls.at(-1));
}

/** A corrupt manifest is reported, but it must not prevent new backups. */
async function readFulls(root: Place): Promise<{ readonly fulls: Full[]; readonly corrupt: BackupError | undefined }> {
  const fulls: Full[] = [];
  let corrupt: BackupError | undefined;
  for (const folder of (await listFolders(root, 'full')).filter(({ isComplete }) => isComplete)) {
    try {
      const { endVersion, finishedTs } = await readMeta(subfolder(root, folder.name).storage, root.cipher);
      fulls.push({ ...folder, endVersion, finishedTs });
    } catch (error) {
      if (!(error instanceof BackupError)) throw error;
      corrupt = error;
    }
  }
  return { fulls, corrupt };
}

async function takeFull(
  client: Client,
  root: Place,
  { bytesPerSec }: BackupSchedule,
  nowMs: number,
  signal: AbortSignal,
): Promise<void> {
  const run = (name: string): Promise<unknown> => backup(client, { ...subfolder(root, name), bytesPerSec, signal });
  const last = (await listFolders(root, 'full')).at(-1);
  if (last !== undefined && !last.isComplete && last.name > folderName('full', nowMs - RESUME_MS_MAX)) {
    try {
      await run(last.name);
      return;
    } catch (error) {
      // GC or a range deletion has made its timestamp unreadable, or its files are lost.
      const isLost =
        error instanceof BackupError && (error.code !== 'Backup:Failed' || /is incomplete/.test(error.message));
      if (!isLost) throw error;
      await removeFolder(root, last).catch(ifDenied);
    }
  }
  await run(folderName('full', nowMs));
}

/** Older backups are removed only if the one that replaces them still has all its files. */
async function checkPresent(location: Place): Promise<void> {
  const backups = (await readPlan({ backups: [location] })).parts.map(({ chain }) => chain.first);
  for (const [storage, some] of Map.groupBy(backups, (one) => one.storage)) {
    const flaws = await findMissingFiles(
      storage,
      some.flatMap(({ meta }) => meta.files),
    );
    if (flaws.length > 0)
      throw new BackupError('Backup:Damaged', `older backups are kept because of ${summarizeFlaws(storage, flaws)}`);
  }
}
