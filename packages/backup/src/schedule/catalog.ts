/**
 * Reads what the storage of a schedule holds, and selects the full backups and the log that can restore a time. A file
 * that cannot be read is recorded as a flaw, so that it affects only the restores that need it.
 */
import { ifDenied, isFailureOfFile, isIoFailure, StorageError, subfolder } from '@tessera/external-storage';
import { startOf } from '@tessera/history';
import { BackupError } from '../common/backup-error.ts';
import { timestampText } from '../common/describe.ts';
import type { ChainOptions, Location } from '../format/chain.ts';
import type { CheckedFile, FileFlaw } from '../format/files.ts';
import { type Manifest, META_FILE } from '../format/manifest.ts';
import { type LogHeader, type LogManifest, readLog, readLogHeader } from '../log/log-manifest.ts';
import { readPlan } from '../restore/restore-plan.ts';
import { type Folder, folderTimeMs, listFolders, OWNER_FILE } from './folders.ts';

/**
 * A survey reads this much of the newest metadata of the last log, and of each earlier one. The former is what 2,000 busy
 * regions write between two hourly runs. The scrub reads the rest in rotation.
 */
const [SURVEY_BYTES, ENDED_SURVEY_BYTES] = [16 * 1024 * 1024, 1024 * 1024];

export interface FullBackup
  extends Omit<Folder, 'files'>,
    Pick<Manifest, 'endVersion' | 'markTs' | 'startId' | 'finishedTs' | 'apiVersion'> {
  readonly location: Location;
  /** The SST files that a restore reads, named relative to the schedule's storage. */
  readonly sstFiles: readonly CheckedFile[];
}

export interface ScheduledLog<M extends LogHeader = LogHeader> extends Location, Pick<Folder, 'name' | 'files'> {
  readonly manifest: M;
}

export interface FolderFlaw extends FileFlaw {
  /** Set if a read has failed, in which case the folder may well be intact. */
  readonly failure?: StorageError | undefined;
}

/** Backups and logs are sorted by timeline, and within a timeline from oldest to newest. */
export interface Catalog<M extends LogHeader = LogHeader> {
  readonly fulls: readonly FullBackup[];
  readonly logs: readonly ScheduledLog<M>[];
  /** The folders whose manifest is missing, is corrupt or cannot be read. */
  readonly unreadable: readonly FolderFlaw[];
}

export type SurveyedLog = ScheduledLog<LogManifest>;
/** A catalog with the range deletions of its logs, and with their damage as far as it is known. */
export type Survey = Catalog<LogManifest>;

/** `suspects` are the files that were damaged before, relative to the storage. */
export async function surveyLogs(catalog: Catalog, suspects: readonly string[]): Promise<Survey> {
  const logs: SurveyedLog[] = [];
  const unreadable = [...catalog.unreadable];
  for (const log of catalog.logs) {
    const own = suspects.flatMap((name) => (name.startsWith(`${log.name}/`) ? name.slice(log.name.length + 1) : []));
    const newestBytes = log === catalog.logs.at(-1) ? SURVEY_BYTES : ENDED_SURVEY_BYTES;
    const scope = { kind: 'survey', newestBytes, suspects: own, listing: log.files } as const;
    try {
      logs.push({ ...log, manifest: await readLog(log.storage, scope, log.manifest) });
    } catch (error) {
      unreadable.push({ name: log.name, ...(await flawOf(log, error)) });
    }
  }
  return { ...catalog, logs, unreadable };
}

/** Throws the error again unless it is confined to the folder. */
async function flawOf({ storage }: Location, error: unknown): Promise<Omit<FolderFlaw, 'name'>> {
  if (error instanceof BackupError) return { flaw: error.message };
  if (!(error instanceof StorageError)) throw error;
  const { message: flaw } = error;
  const failure = isIoFailure(error) ? error : undefined;
  if (failure !== undefined && !isFailureOfFile(storage, failure)) throw failure;
  // This rejects if the whole folder has become unreachable since it was listed.
  await storage.list(META_FILE);
  return { flaw, failure };
}

/** Reads the manifests, and no metadata of the logs' flushes. */
export async function readCatalog(root: Location): Promise<Catalog> {
  const fulls: FullBackup[] = [];
  const logs: ScheduledLog[] = [];
  const unreadable: FolderFlaw[] = [];
  for (const folder of [...(await listFolders(root, 'full')), ...(await listFolders(root, 'log'))]) {
    const { name, isComplete, isExpired, files } = folder;
    const location = subfolder(root, name);
    if (!isComplete) {
      // An unfinished backup has checkpoints, and a log that has not started has no data files.
      const hasData = files.some(({ name: file }) => /\.(sst|log)$/.test(file) || file.endsWith(META_FILE));
      if (hasData && !isExpired && !files.some(({ name: file }) => file.startsWith('checkpoint/')))
        unreadable.push({ name, flaw: `${META_FILE} is missing` });
      continue;
    }
    try {
      if (name.startsWith('log-'))
        logs.push({ ...location, name, files, manifest: await readLogHeader(location.storage) });
      else fulls.push(await readFull(root, folder));
    } catch (error) {
      const flaw = await flawOf(location, error);
      if (!isExpired) unreadable.push({ name, ...flaw });
    }
  }
  // A release before `SINCE.timelineOrder` named a folder after the clock alone, so a backup of an undone timeline can
  // have the latest name.
  const timelines = new Map(fulls.map((full) => [full, logs.indexOf(logOf(logs, full) as ScheduledLog)]));
  fulls.sort((a, b) => (timelines.get(a) ?? 0) - (timelines.get(b) ?? 0));
  return { fulls, logs, unreadable };
}

async function readFull(root: Location, { files: _, ...folder }: Folder): Promise<FullBackup> {
  const location = subfolder(root, folder.name);
  const { parts } = await readPlan({ backups: [location] });
  const sstFiles = parts.flatMap(({ chain: { first } }) => {
    const path = `${folder.name}${first.storage.url.slice(location.storage.url.length)}`;
    return first.meta.files.map(({ name, size, sha256 }) => ({ name: `${path}/${name}`, size, sha256 }));
  });
  const { endVersion, markTs, startId, finishedTs, apiVersion } = parts[0].chain.first.meta;
  return { ...folder, location, endVersion, markTs, startId, finishedTs, apiVersion, sstFiles };
}

/** Returns the log that was running when a full backup began. */
function logOf<L extends ScheduledLog>(logs: readonly L[], { name, startId }: FullBackup): L | undefined {
  const earlier = logs.filter((log) => folderTimeMs(log.name) <= folderTimeMs(name));
  const hasStart = ({ manifest }: ScheduledLog): boolean => manifest.restarts.some((one) => one.startId === startId);
  // A log lists a start of PD only when its checkpoint has passed it.
  const last = earlier.at(-1);
  return last?.manifest.restarts.length === 0 ? last : (earlier.findLast(hasStart) ?? last);
}

/** Returns the log that was running when a full backup began, if it still has all changes since then. */
export function logAfter<M extends LogHeader>({ logs }: Catalog<M>, full: FullBackup): ScheduledLog<M> | undefined {
  const log = logOf(logs, full);
  return log !== undefined && log.manifest.startTs <= full.endVersion ? log : undefined;
}

/**
 * If the only location is the storage of a schedule, selects the newest full backup and the log for the target time.
 * The older full backups that lead to the same time become the `fallbacks`.
 */
export async function resolveSchedule<T extends ChainOptions>(options: T): Promise<T> {
  const [root, ...others] = options.backups;
  if (root === undefined || others.length > 0 || options.log !== undefined) return options;
  const { storage } = root;
  if ((await storage.exists(OWNER_FILE).catch(ifDenied)) !== true) {
    // A restore does not need that file, so it may be lost.
    const mayBeSchedule = (await storage.exists(META_FILE).catch(ifDenied)) === false;
    if (!mayBeSchedule || !(await listFolders(root, 'full').catch(ifDenied))?.length) return options;
  }
  const catalog = await readCatalog(root);
  const { to } = options;
  const newestLog = catalog.logs.at(-1)?.name ?? '';
  const lostLog = catalog.unreadable.find(({ name }) => name.startsWith('log-') && name > newestLog);
  const chains: Pick<ChainOptions, 'backups' | 'log' | 'to'>[] = [];
  let ended: ScheduledLog | undefined;
  for (const full of catalog.fulls.toReversed()) {
    const { endVersion, finishedTs, location } = full;
    if (to !== undefined && to !== endVersion && to < finishedTs) continue;
    const log = logAfter(catalog, full);
    const isAlone = to === undefined ? log === undefined || log.manifest.checkpoint < finishedTs : to === endVersion;
    // Without a target time, a fallback must not quietly lose the changes of a whole log.
    if (to === undefined && chains.length > 0 && (isAlone || log !== catalog.logs.at(-1))) break;
    if (isAlone) chains.push({ backups: [location], log: undefined, to: undefined });
    else if (log !== undefined && to !== undefined && hasEndedBefore(catalog, log, to)) ended ??= log;
    else if (log !== undefined) chains.push({ backups: [location], log, to });
  }
  const cause = lostLog ?? catalog.unreadable.at(-1);
  const [first, ...fallbacks] = chains;
  if (cause !== undefined && (first === undefined || (to === undefined && cause === lostLog))) {
    if (cause.failure !== undefined) throw cause.failure;
    const advice = '"tessera list" shows the full backups, each of which can be restored from its folder';
    throw new BackupError('Backup:Damaged', `${storage.url}/${cause.name} is corrupt: ${cause.flaw}. ${advice}`);
  }
  if (first === undefined && ended !== undefined && to !== undefined) {
    const next = catalog.fulls.find(({ finishedTs }) => finishedTs > to);
    const why = ended.manifest.hasGap
      ? 'GC has left a gap in it'
      : 'the schedule was stopped or the cluster was put back';
    const end = `its log ends at ${timestampText(ended.manifest.checkpoint)}, where ${why}`;
    const later = next === undefined ? '' : `. The next restorable time is ${timestampText(next.finishedTs)}`;
    throw new BackupError('Backup:Refused', `${storage.url} cannot restore ${timestampText(to)}: ${end}${later}`);
  }
  if (first === undefined) {
    const text =
      to === undefined
        ? 'has no complete full backup yet'
        : `has no full backup and log that reach back to ${timestampText(to)}`;
    throw new BackupError('Backup:Refused', `${storage.url} ${text}: "tessera list" shows its backups`);
  }
  const warnings = catalog.unreadable.map(({ name, flaw }) => `${storage.url}/${name} was not used: ${flaw}`);
  const timelines = to === undefined ? [] : timelinesAt(catalog, to);
  if (timelines.length > 1) {
    const text = `the timelines of ${timelines.join(' and ')} both have this time, because the earlier one had a faster clock`;
    const advice = 'To choose one, name a full backup and pass its log with --log';
    warnings.push(`${text}. This is the state of ${(first.log ?? first.backups[0])?.storage.url}. ${advice}`);
  }
  return { ...options, ...first, fallbacks, warnings, schedule: root };
}

/** Returns a log of each timeline that had begun at the timestamp, and that is not known to have ended before it. */
function timelinesAt(catalog: Catalog, ts: bigint): string[] {
  const byStart = new Map<number, string>();
  for (const log of catalog.logs) {
    const start = startOf(log.manifest.restarts, ts);
    if (start !== undefined && !hasEndedBefore(catalog, log, ts)) byStart.set(start.startId, log.name);
  }
  return [...byStart.values()];
}

/** Whether the log will never reach a timestamp, because another one has replaced it. */
function hasEndedBefore({ logs }: Catalog, log: ScheduledLog, ts: bigint): boolean {
  return log !== logs.at(-1) && ts > log.manifest.checkpoint && log.manifest.checkpointFlaws.length === 0;
}
