/**
 * One run of the backup schedule: a new log if the old one has ended, a full backup if one is due, a scrub, a full backup
 * if it heals a gap, and then retention. A step that fails does not stop the others. The run derives its state from the
 * storage, so a new PD leader continues wherever the previous one stopped.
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
  writeLogGap,
} from '@tessera/external-storage';
import { forkOf, HistoryRecords, logForkOf, type Restart } from '@tessera/history';
import { verifiedMsOf } from '@tessera/pd-client/copy-records';
import { SCHEDULE_TASK } from '@tessera/pd-client/log-task-keys';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import { BackupError, BackupIncompleteError } from '../common/backup-error.ts';
import { SnapshotLostError } from '../common/history-errors.ts';
import type { Place } from '../format/backup-storage.ts';
import { findMissingFiles } from '../format/files.ts';
import { positionOf } from '../format/manifest.ts';
import { readTruncation } from '../log/log-manifest.ts';
import { backupStatus, flushLog, pauseLog, readBackupKeys, readLogTask, startLog, stopLog } from '../log/log-tasks.ts';
import { truncateLog } from '../log/truncate-log.ts';
import { readWithdrawal, writeWithdrawal } from '../log/withdrawal.ts';
import { backup } from '../snapshot/backup.ts';
import { type Catalog, type FullBackup, readCatalog, type Survey, surveyLogs } from './catalog.ts';
import {
  DAMAGED_MAX,
  lacksPublishedFull,
  lastFlushOf,
  lostMetadata,
  suspectsOf,
  unreadableFolders,
  wasPutBack,
} from './damage.ts';
import { expireFolder, folderName, listFolders, nextFolderName, OWNER_FILE, removeFolder } from './folders.ts';
import { MetadataCache, MeteredStorage } from './metered-storage.ts';
import { ReadBudget } from './read-budget.ts';
import { restorableTimes } from './restorable.ts';
import { isLeased } from './restore-lease.ts';
import { type Scrubbed, scrub } from './scrub.ts';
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
  const { client, task, root, logFolder } = run;
  if (!(await root.storage.exists(OWNER_FILE)) && (await root.storage.list(`${logFolder}/backup`)).length === 0) {
    throw new BackupError(
      'Backup:Failed',
      `PD cannot find ${root.storage.url}/${OWNER_FILE}: every PD member must reach the storage`,
    );
  }
  const history = new HistoryRecords(client.pd);
  const keys = await readBackupKeys(client);
  const { progress, log } = backupStatusOf(keys, physicalMsOf(await client.pd.getTimestamp()));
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
  if (log?.hasGap === true) {
    // The stores may not have reached the storage yet. If PD cannot write to it either, a new log would fail to start.
    await writeLogGap(logStorage, 0);
    return 'log ended';
  }
  const restarts = await history.timelineSince(task.startTs);
  const uncertainKeys = uncertainTimesOf(keys).map(({ key }) => key);
  return await new RunSteps({ ...run, restarts, logged, uncertainKeys, progress: progress ?? {} }).run();
}

/** A run whose log continues, with the state of PD at its beginning. */
interface ContinuedRun extends Run {
  readonly restarts: readonly Restart[];
  /** The checkpoint of the log. */
  readonly logged: bigint;
  readonly uncertainKeys: readonly string[];
  readonly progress: Partial<ScheduleProgress>;
}

class RunSteps {
  readonly #run: ContinuedRun;
  readonly #errors: unknown[] = [];
  #catalog: Catalog = { fulls: [], logs: [], unreadable: [] };
  /** Undefined until the logs of `#catalog` have been surveyed. */
  #survey: Survey | undefined;
  /** The findings of the last scrub that has finished, which may be that of an earlier run. */
  #scrubbed: Scrubbed & { readonly checkedMs: number | undefined };
  #restorable: ScheduleProgress['restorable'];
  #hasLostFull = false;

  constructor(run: ContinuedRun) {
    const { corruptFiles, unreadableFiles, damaged = [], checkedMs, restorable } = run.progress;
    this.#run = run;
    this.#scrubbed = { state: { corruptFiles, unreadableFiles }, missing: damaged, checkedMs };
    this.#restorable = restorable;
  }

  /** Rejects with the first failure, after all steps have been tried. */
  async run(): Promise<number | 'log ended'> {
    const { client, root, logFolder, logged, uncertainKeys } = this.#run;
    await this.#attempt(() => repairLog(client, subfolder(root, logFolder), logged));
    this.#catalog = await readCatalog(root);
    await this.#reportLostFull();
    // The backup needs no log metadata, and must not wait for it. Only the publication of uncertain times is more urgent.
    const isFullFirst = uncertainKeys.length === 0 && (await this.#nowMs()) >= this.#dueMs();
    if (isFullFirst) await this.#attempt(() => this.#takeFull());
    if (await this.#attempt(() => this.#withdrawIfPutBack())) return 'log ended';
    await this.#attempt(() => this.#scrub());
    const hasOpenGap = await this.#attempt(() => this.#publishAll());
    const last = this.#catalog.fulls.at(-1);
    if (!isFullFirst && (hasOpenGap || (await this.#nowMs()) >= this.#dueMs() || (last && !this.#isIntact(last))))
      await this.#attempt(() => this.#takeFull().then(() => this.#publishAll()));
    // The new backup becomes a starting point when the log has passed it.
    const flushed = await this.#attempt(() => flushLog(client, SCHEDULE_TASK));
    await this.#attempt(() => this.#applyRetention(flushed?.checkpoint ?? logged));
    if (this.#errors.length > 0) throw this.#errors[0];
    return Math.min(this.#dueMs(), (await this.#nowMs()) + VERIFY_MS);
  }

  async #attempt<T>(step: () => Promise<T>): Promise<T | undefined> {
    this.#run.signal.throwIfAborted();
    try {
      return await step();
    } catch (error) {
      this.#errors.push(error);
      return undefined;
    }
  }

  async #nowMs(): Promise<number> {
    return physicalMsOf(await this.#run.client.pd.getTimestamp());
  }

  #isContinued(full: FullBackup): boolean {
    return full.endVersion >= this.#run.task.startTs && forkOf(this.#run.restarts, positionOf(full)) === undefined;
  }

  #dueMs(): number {
    const newest = this.#catalog.fulls.at(-1);
    return newest && this.#isContinued(newest) ? physicalMsOf(newest.endVersion) + this.#run.schedule.everyMs : 0;
  }

  #corruptFiles(): Set<string> {
    return new Set([...this.#scrubbed.missing, ...(this.#scrubbed.state.corruptFiles ?? [])]);
  }

  #isIntact({ sstFiles }: FullBackup): boolean {
    const corrupt = this.#corruptFiles();
    return !sstFiles.some(({ name }) => corrupt.has(name));
  }

  async #surveyed(): Promise<Survey> {
    const { progress, budget } = this.#run;
    this.#survey ??= await surveyLogs(this.#catalog, [...suspectsOf(progress), ...this.#corruptFiles()]);
    budget.measure(this.#survey);
    return this.#survey;
  }

  /** A folder that is gone leaves no damage to report, and the next full backup would hide the loss. */
  async #reportLostFull(): Promise<void> {
    this.#hasLostFull =
      lacksPublishedFull(this.#catalog, { restorable: this.#restorable }) &&
      !this.#catalog.unreadable.some(({ name }) => name.startsWith('full-'));
    if (this.#hasLostFull) await this.#run.report({ lossMs: await this.#nowMs() });
  }

  async #takeFull(): Promise<void> {
    const { client, root, schedule, signal } = this.#run;
    await takeFull(client, root, schedule, await this.#nowMs(), signal);
    this.#survey = undefined;
    this.#catalog = await readCatalog(root);
  }

  async #withdrawIfPutBack(): Promise<boolean> {
    const { logFolder, progress, report } = this.#run;
    const running = (await this.#surveyed()).logs.find(({ name }) => name === logFolder);
    if (running === undefined || !wasPutBack(running, progress.lastFlush)) return false;
    const message = `${progress.lastFlush} has vanished, so the folder of the log was replaced by an older copy`;
    await report({ difference: { message, atMs: await this.#nowMs() }, verification: undefined });
    // Nothing shows up to which time that copy is complete.
    await writeWithdrawal(running.storage, { afterTs: 0n, reason: message });
    return true;
  }

  async #scrub(): Promise<void> {
    const { env, root, schedule, signal, budget, progress, uncertainKeys } = this.#run;
    const { clock } = env;
    const checkedMs = clock.wallMs();
    const survey = await this.#surveyed();
    // While times are uncertain, nothing may delay their publication.
    const bytesMax = uncertainKeys.length > 0 ? 0 : budget.balanceBytes;
    const before = this.#corruptFiles();
    this.#scrubbed = { ...(await scrub(root, survey, progress, { ...schedule, clock, signal, bytesMax })), checkedMs };
    // The next survey reads the metadata around the new damage.
    if ([...this.#corruptFiles()].some((name) => !before.has(name))) this.#survey = undefined;
    const { failure } = survey.unreadable.find((folder) => folder.failure !== undefined) ?? this.#scrubbed;
    if (failure !== undefined) throw failure;
  }

  /** Returns whether a gap reaches to the present. The next full backup ends it, unless the log itself cannot be read. */
  async #publishAll(): Promise<boolean> {
    const { client, logFolder, uncertainKeys } = this.#run;
    const survey = await this.#surveyed();
    await this.#publish(survey);
    // The logs were read after these keys, so the published times account for their deletions.
    for (const key of uncertainKeys) await client.pd.call(MetaStorage.Delete, { key: utf8(key) });
    // A new backup would not repair a read that has failed.
    if (survey.unreadable.some(({ failure }) => failure !== undefined)) return false;
    const newest = this.#restorable?.at(-1);
    return (newest === undefined || newest.toMs !== undefined) && survey.logs.at(-1)?.name === logFolder;
  }

  async #publish(kept: Survey): Promise<void> {
    const { env, logFolder, progress, report } = this.#run;
    const { state, checkedMs } = this.#scrubbed;
    const found = await assess(env, kept, this.#corruptFiles(), logFolder);
    const provedMs = verifiedMsOf(progress.verification) ?? 0;
    const isProofLost =
      (this.#hasLostFull || found.corruption !== undefined) &&
      !found.restorable?.some(({ fromMs }) => fromMs <= provedMs);
    const running = kept.logs.find(({ name }) => name === logFolder);
    // The name is the only evidence of a folder that was put back, until the log has been withdrawn.
    const lastFlush = running && (wasPutBack(running, progress.lastFlush) ? progress.lastFlush : lastFlushOf(running));
    // A survey finds damage in old metadata only if it gets the names.
    const corruptFiles = [...new Set([...(state.corruptFiles ?? []), ...lostMetadata(kept).map(({ name }) => name)])];
    await report({
      ...state,
      ...found,
      corruptFiles,
      lastFlush,
      checkedMs,
      ...(isProofLost && { verification: undefined }),
    });
    this.#restorable = found.restorable;
  }

  async #applyRetention(checkpoint: bigint): Promise<void> {
    const { env, root, schedule, restarts, logFolder, signal } = this.#run;
    const { fulls, logs } = this.#catalog;
    const keepFromMs = Math.min((await this.#nowMs()) - schedule.keepMs, physicalMsOf(checkpoint));
    const old = fulls.filter(
      (full) =>
        physicalMsOf(full.finishedTs) < keepFromMs &&
        !full.isExpired &&
        forkOf(restarts, positionOf(full)) === undefined,
    );
    const { unreadableFiles = [] } = this.#scrubbed.state;
    const oldest = old.findLast(
      (full) => this.#isIntact(full) && !unreadableFiles.some((name) => name.startsWith(`${full.name}/`)),
    );
    // If the scrub has failed, it has not checked that this backup can replace the older ones.
    if (
      oldest === undefined ||
      (this.#errors.length > 0 && (await findMissingFiles(root.storage, oldest.sstFiles)).length > 0)
    )
      return;
    await this.#publishFrom(oldest);
    signal.throwIfAborted();
    /** The oldest expired backup that a restore still reads. */
    let leased: string | undefined;
    for (const folder of (await listFolders(root, 'full')).filter(({ name }) => name < oldest.name)) {
      await expireFolder(root, folder);
      if (await isLeased(subfolder(root, folder.name).storage, env.clock.wallMs())) leased ??= folder.name;
      else await this.#attempt(() => removeFolder(root, folder));
    }
    const base = leased === undefined ? oldest : fulls.find(({ name }) => name === leased);
    if (base === undefined || !this.#isContinued(base)) return;
    for (const folder of await listFolders(root, 'log'))
      if (folder.name < logFolder) await this.#attempt(() => removeFolder(root, folder));
    const listing = logs.find(({ name }) => name === logFolder)?.files;
    await truncateLog(subfolder(root, logFolder).storage, base.endVersion, listing);
  }

  /** The restorable range shrinks before the files go, so that it never promises too much. */
  async #publishFrom(oldest: FullBackup): Promise<void> {
    const { logFolder, report } = this.#run;
    const isKept = ({ name }: { readonly name: string }): boolean =>
      name.startsWith('full-') ? name >= oldest.name : name >= logFolder || !this.#isContinued(oldest);
    if (this.#survey !== undefined) {
      const { fulls, logs, unreadable } = this.#survey;
      return await this.#publish({
        fulls: fulls.filter(isKept),
        logs: logs.filter(isKept),
        unreadable: unreadable.filter(isKept),
      });
    }
    const restorable = (this.#restorable ?? [])
      .map(({ fromMs, toMs }) => ({ fromMs: Math.max(fromMs, physicalMsOf(oldest.finishedTs) + 1), toMs }))
      .filter(({ fromMs, toMs = fromMs }) => fromMs <= toMs);
    await report({ restorable, restorableFromMs: restorable.find(({ toMs }) => toMs === undefined)?.fromMs });
  }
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
  catalog: Survey,
  corrupt: ReadonlySet<string>,
  runningLog: string,
): Promise<Partial<ScheduleProgress>> {
  const { intervals, gaps } = await restorableTimes(tasks, catalog, corrupt, runningLog);
  // A read that has failed is reported as the error of the run.
  const unreadable = unreadableFolders(catalog, runningLog).filter(({ failure }) => failure === undefined);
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
        error instanceof BackupIncompleteError || (error instanceof BackupError && error.code !== 'Backup:Failed');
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
