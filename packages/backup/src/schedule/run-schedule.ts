/**
 * One run of the backup schedule: a new log if the timeline has forked or the log was withdrawn, a scrub, a full backup if one is due or
 * heals a gap, and then retention. The run derives its state from the storage, so a new PD leader continues wherever
 * the previous one stopped.
 *
 *   full backups   A        B        C        D
 *   log            -------------------------------->
 *   kept                    [    |<---- keepMs --->|     B is the newest intact one that was finished before the period began
 */

import { utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { physicalMsOf } from '@tessera/codec';
import { TRUNCATED_FILE } from '@tessera/codec/log-layout';
import type { ServiceEnv } from '@tessera/env';
import {
  ifDenied,
  openStorage,
  parentOf,
  readLogCheckpoints,
  readLogTimeline,
  subfolder,
  writeLogCheckpoint,
} from '@tessera/external-storage';
import { forkOf, HistoryRecords, logForkOf } from '@tessera/history';
import { verifiedMsOf } from '@tessera/pd-client/copy-records';
import { SCHEDULE_TASK } from '@tessera/pd-client/log-task-keys';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import { BackupError } from '../common/backup-error.ts';
import { SnapshotLostError } from '../common/history-errors.ts';
import type { Place } from '../format/backup-storage.ts';
import { positionOf } from '../format/manifest.ts';
import { readTruncation } from '../log/log-manifest.ts';
import { backupStatus, flushLog, pauseLog, readBackupKeys, readLogTask, startLog, stopLog } from '../log/log-tasks.ts';
import { truncateLog } from '../log/truncate-log.ts';
import { readWithdrawal, writeWithdrawal } from '../log/withdrawal.ts';
import { backup } from '../snapshot/backup.ts';
import { type Catalog, type FullBackup, readCatalog } from './catalog.ts';
import { DAMAGED_MAX, lacksPublishedFull, lastFlushOf, lostMetadata, unreadableFolders, wasPutBack } from './damage.ts';
import { expireFolder, folderName, listFolders, nextFolderName, OWNER_FILE, removeFolder } from './folders.ts';
import { MetadataCache, MeteredStorage } from './metered-storage.ts';
import { ReadBudget } from './read-budget.ts';
import { restorableTimes } from './restorable.ts';
import { isLeased } from './restore-lease.ts';
import { scrub } from './scrub.ts';
import { type BackupSchedule, backupStatusOf, type ScheduleProgress, uncertainTimesOf } from './status.ts';

/** The maximum time between two runs, each of which verifies files. */
const VERIFY_MS = 3_600_000;
/** An older unfinished backup is started again, so that one which keeps failing does not hold GC back indefinitely. */
const RESUME_MS_MAX = 24 * 3_600_000;

/** A full backup that a range deletion has spoiled is started again at once, up to this number of attempts. */
const ATTEMPTS_MAX = 3;

/** The number of cached metadata files that each run fetches again. */
const REFETCHED_FILES = 32;

export type Report = (progress: Partial<ScheduleProgress>) => Promise<void>;

export interface JobOptions {
  readonly signal: AbortSignal;
  /** What earlier jobs of this schedule have fetched. */
  readonly cache?: MetadataCache | undefined;
}

export interface OpenedSchedule {
  readonly task: { readonly startTs: bigint };
  readonly root: Place & { readonly storage: MeteredStorage };
  readonly logFolder: string;
}

/** The definition of the schedule's log backup has the storage, its credentials and the encryption key. */
export async function openSchedule(
  env: ServiceEnv,
  client: Client,
  cache = new MetadataCache(),
): Promise<OpenedSchedule> {
  const task = await readLogTask(client, SCHEDULE_TASK);
  if (task?.storage === undefined) throw new BackupError('Backup:Refused', 'its log backup has been stopped');
  const { parent: place, folder: logFolder } = parentOf(task.storage);
  const { encryption } = task.securityConfig ?? {};
  const cipher = encryption?.kind === 'plaintextDataKey' ? encryption.value : undefined;
  const now = (): Promise<bigint> => client.pd.getTimestamp();
  const storage = new MeteredStorage(openStorage(env, place), { cache, clock: env.clock, logFolder, now });
  return { task, root: { place, storage, cipher, random: env.random }, logFolder };
}

/** Calls `report` whenever the restorable range changes. Returns the time at which the next run is due. */
export async function runSchedule(
  env: ServiceEnv,
  client: Client,
  schedule: BackupSchedule,
  report: Report,
  { signal, cache }: JobOptions,
): Promise<number> {
  for (;;) {
    const opened = await openSchedule(env, client, cache);
    const { progress } = await backupStatus(client);
    const budget = new ReadBudget(env.clock, opened.root.storage, 'scrub', schedule.setMs, progress?.reads);
    if (budget.balanceBytes > 0) cache?.expire(REFETCHED_FILES);
    // Damage may reach further than the file that has shown it, and a repair must be noticed.
    if (progress?.corruption !== undefined) cache?.known.expire();
    else cache?.known.expireIfDue(env.clock.wallMs());
    const nextRunMs = await runOnTimeline({ ...opened, env, client, schedule, report, signal, budget }).finally(() =>
      report({ reads: budget.settle() }),
    );
    if (nextRunMs !== 'log ended') return nextRunMs;
    await report({ restorable: [], restorableFromMs: undefined });
    await startNewTimeline(client, opened.root, physicalMsOf(await client.pd.getTimestamp()));
    cache?.known.expire();
  }
}

interface Run extends OpenedSchedule {
  readonly env: ServiceEnv;
  readonly client: Client;
  readonly schedule: BackupSchedule;
  readonly report: Report;
  readonly signal: AbortSignal;
  readonly budget: ReadBudget;
}

async function runOnTimeline(run: Run): Promise<number | 'log ended'> {
  const { env, client, schedule, report, signal, budget, task, root, logFolder } = run;
  if (!(await root.storage.exists(OWNER_FILE)) && (await root.storage.list(`${logFolder}/backup`)).length === 0) {
    throw new BackupError(
      'Backup:Failed',
      `PD cannot find ${root.storage.url}/${OWNER_FILE}: every PD member must reach the storage`,
    );
  }
  const now = async (): Promise<number> => physicalMsOf(await client.pd.getTimestamp());
  const isContinued = (full: FullBackup): boolean =>
    full.endVersion >= task.startTs && forkOf(restarts, positionOf(full)) === undefined;
  const dueMs = (newest: FullBackup | undefined): number =>
    newest && isContinued(newest) ? physicalMsOf(newest.endVersion) + schedule.everyMs : 0;

  const history = new HistoryRecords(client.pd);
  const keys = await readBackupKeys(client);
  const { progress, log } = backupStatusOf(keys, await now());
  const logged = log?.checkpoint ?? task.startTs;
  // A later log is from another timeline, which ran while this one was stopped. New full backups would be paired with it.
  const isOvertaken = (await listFolders(root, 'log')).some(({ name }) => name > logFolder);
  const { storage: logStorage } = subfolder(root, logFolder);
  const isWithdrawn = (await readWithdrawal(logStorage)) !== undefined;
  if (
    isOvertaken ||
    isWithdrawn ||
    log?.hasForked === true ||
    (await logForkOf(history, logged, () => readLogTimeline(logStorage))) !== undefined
  ) {
    return 'log ended';
  }
  const restarts = await history.timelineSince(task.startTs);
  await repairLog(client, subfolder(root, logFolder), logged);
  let catalog = await readCatalog(root);
  const running = catalog.logs.find(({ name }) => name === logFolder);
  if (running !== undefined && wasPutBack(running, progress?.lastFlush)) {
    const message = `${progress?.lastFlush} has vanished, so the folder of the log was replaced by an older copy`;
    await report({ difference: { message, atMs: await now() }, verification: undefined });
    // Nothing shows up to which time that copy is complete.
    await writeWithdrawal(logStorage, { afterTs: 0n, reason: message });
    return 'log ended';
  }
  // A folder that is gone leaves no damage to report, and the next full backup would hide the loss.
  const isLost =
    lacksPublishedFull(catalog, { restorable: progress?.restorable }) &&
    !catalog.unreadable.some(({ name }) => name.startsWith('full-'));
  if (isLost) await report({ lossMs: await now() });
  const provedMs = verifiedMsOf(progress?.verification) ?? 0;
  const checkedMs = env.clock.wallMs();
  budget.measure(catalog);
  // While times are uncertain, nothing may delay their publication.
  const bytesMax = uncertainTimesOf(keys).length > 0 ? 0 : budget.balanceBytes;
  const { state, missing } = await scrub(root, catalog, progress ?? {}, {
    ...schedule,
    clock: env.clock,
    signal,
    bytesMax,
  });
  const corrupt = new Set([...missing, ...(state.corruptFiles ?? [])]);
  const publish = async (kept: Catalog): Promise<ScheduleProgress['restorable']> => {
    const found = await assess(env, kept, corrupt, logFolder);
    const isProofLost =
      (isLost || found.corruption !== undefined) && !found.restorable?.some(({ fromMs }) => fromMs <= provedMs);
    const lastFlush = running && lastFlushOf(running);
    await report({ ...state, ...found, lastFlush, checkedMs, ...(isProofLost && { verification: undefined }) });
    return found.restorable;
  };
  const newest = (await publish(catalog))?.at(-1);
  // The catalog was read after these keys, so the published times account for their deletions.
  for (const { key } of uncertainTimesOf(keys)) await client.pd.call(MetaStorage.Delete, { key: utf8(key) });
  // A gap that reaches to the present ends with the next full backup, unless the log itself cannot be read.
  const heals = (newest === undefined || newest.toMs !== undefined) && catalog.logs.at(-1)?.name === logFolder;
  const last = catalog.fulls.at(-1);
  if (heals || (await now()) >= dueMs(last) || last?.sstFiles.some(({ name }) => corrupt.has(name))) {
    await takeFull(client, root, schedule, await now(), signal);
    catalog = await readCatalog(root);
    budget.measure(catalog);
    await publish(catalog);
  }
  // The new backup becomes a starting point when the log has passed it.
  const { checkpoint } = await flushLog(client, SCHEDULE_TASK);

  const keepFromMs = Math.min((await now()) - schedule.keepMs, physicalMsOf(checkpoint));
  const oldest = catalog.fulls.findLast(
    (full) =>
      physicalMsOf(full.finishedTs) < keepFromMs &&
      !full.isExpired &&
      forkOf(restarts, positionOf(full)) === undefined &&
      !full.sstFiles.some(({ name }) => corrupt.has(name)),
  );
  if (oldest !== undefined) {
    const isKept = ({ name }: { readonly name: string }): boolean =>
      name.startsWith('full-') ? name >= oldest.name : name >= logFolder || !isContinued(oldest);
    const { fulls, logs, unreadable } = catalog;
    // The range shrinks before the files go, so that it never promises too much.
    await publish({ fulls: fulls.filter(isKept), logs: logs.filter(isKept), unreadable: unreadable.filter(isKept) });
    signal.throwIfAborted();
    const leased = await removeFullsBefore(root, oldest.name, env.clock.wallMs());
    const base = leased === undefined ? oldest : fulls.find(({ name }) => name === leased);
    if (base !== undefined && isContinued(base)) {
      for (const folder of await listFolders(root, 'log'))
        if (folder.name < logFolder) await removeFolder(root, folder);
      await truncateLog(subfolder(root, logFolder).storage, base.endVersion);
    }
  }
  return Math.min(dueMs(catalog.fulls.at(-1)), (await now()) + VERIFY_MS);
}

/** Leaves the old log as it is, so that its timeline stays restorable for as long as retention keeps it. */
async function startNewTimeline(client: Client, root: Place, nowMs: number): Promise<void> {
  const folder = await nextFolderName(root, 'log', nowMs);
  await pauseLog(client, SCHEDULE_TASK);
  await stopLog(client, SCHEDULE_TASK);
  await startLog(client, { ...subfolder(root, folder), name: SCHEDULE_TASK, allKeyspaces: true });
}

/** Returns what the status shows of a catalog. A corrupt file that no restore needs is not a failure. */
async function assess(
  { tasks }: ServiceEnv,
  catalog: Catalog,
  corrupt: ReadonlySet<string>,
  runningLog: string,
): Promise<Partial<ScheduleProgress>> {
  const { intervals, gaps } = await restorableTimes(tasks, catalog, corrupt, runningLog);
  const unreadable = unreadableFolders(catalog, runningLog);
  const damaged = [...unreadable, ...lostMetadata(catalog)].map(({ name }) => name);
  const causes = [
    ...unreadable.map(({ name, flaw }) =>
      name === runningLog
        ? `${name} is corrupt (${flaw}): stop the schedule and set it again`
        : `${name} is corrupt (${flaw})`,
    ),
    ...new Set(gaps.flatMap(({ file }) => (file === undefined ? [] : [`${file} is missing or corrupt`]))),
  ];
  const [newest, last] = [intervals.at(-1), catalog.fulls.at(-1)];
  return {
    restorable: intervals,
    restorableFromMs: newest?.toMs === undefined ? newest?.fromMs : undefined,
    lastFullMs: last && physicalMsOf(last.endVersion),
    damaged: [...damaged, ...corrupt].slice(0, DAMAGED_MAX),
    corruption: causes.length > 1 ? `${causes[0]} (and ${causes.length - 1} more)` : causes[0],
  };
}

/** Returns the name of the oldest expired backup that a restore still reads. */
async function removeFullsBefore(root: Place, oldest: string, nowMs: number): Promise<string | undefined> {
  let leased: string | undefined;
  for (const folder of (await listFolders(root, 'full')).filter(({ name }) => name < oldest)) {
    await expireFolder(root, folder);
    if (await isLeased(subfolder(root, folder.name).storage, nowMs)) leased ??= folder.name;
    else await removeFolder(root, folder);
  }
  return leased;
}

/** Rewrites the checkpoint files and the truncation file of a log, if they contradict the `checkpoint` in PD. */
async function repairLog(client: Client, { storage }: Place, checkpoint: bigint): Promise<void> {
  const found = await readLogCheckpoints(storage);
  const now = await client.pd.getTimestamp();
  const wrong = found.filter(({ ts }) => ts === undefined || ts > now).map(({ storeId }) => storeId);
  const isReached = wrong.length > 0 || found.some(({ ts = 0n }) => ts >= checkpoint);
  for (const storeId of isReached ? wrong : [0]) await writeLogCheckpoint(storage, storeId, checkpoint);
  const cutAt = await readTruncation(storage).catch((error: unknown) => {
    if (!(error instanceof BackupError)) throw error;
  });
  // Without that file, the links between the metadata files still show where the log begins.
  if (cutAt === undefined || cutAt > checkpoint) await storage.write(TRUNCATED_FILE, utf8('0'));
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
  for (let attempt = 1; ; attempt++) {
    const name = await nextFolderName(root, 'full', physicalMsOf(await client.pd.getTimestamp()));
    try {
      await run(name);
      return;
    } catch (error) {
      if (!(error instanceof SnapshotLostError) || attempt === ATTEMPTS_MAX) throw error;
      const failed = (await listFolders(root, 'full')).find((folder) => folder.name === name);
      if (failed !== undefined) await removeFolder(root, failed).catch(ifDenied);
    }
  }
}
