/**
 * Derives the state of a cluster's backups from the keys in PD. The console, the metrics and `backup status` all use it,
 * so they cannot disagree.
 *
 *   /tidb/br-stream/...                the log backup, in BR's layout (`log-task.ts` in the store package)
 *   /tessera/backup/scheduler          present if PD can run a schedule
 *   /tessera/backup/schedule           {@link BackupSchedule} as JSON, written by the command
 *   /tessera/backup/schedule-progress  {@link ScheduleProgress} as JSON, written by the PD leader
 *   /tessera/backup/last               the Unix time in milliseconds, in decimal, at which the last backup finished
 *   /tessera/backup/uncertain/TS-END   empty; a range deletion, a difference or damage has made times after TS uncertain. The
 *                                      schedule removes the key when its progress accounts for that
 */

import { fromUtf8, isoTime } from '@tessera/base';
import { PD_KEYS, physicalMsOf } from '@tessera/codec';
import { type Verification, verifiedMsOf } from '@tessera/pd-client/copy-records';
import { checkpointsOf, LOG_FORKED, LOG_GAP, SCHEDULE_TASK } from '@tessera/pd-client/log-task-keys';
import { type StorageBackend, StreamBackupError, StreamBackupTaskInfo } from '@tessera/proto/backup';

/** The prefixes of all keys that {@link backupStatusOf} reads. */
export const BACKUP_PREFIXES = [PD_KEYS.logBackup, PD_KEYS.backup] as const;
/** This is five times the default flush interval, and longer than it takes to resolve abandoned locks. */
const STALL_MS = 15 * 60_000;

/** The schedule recovers from a difference within minutes, but the operator must learn that it occurred. */
const DIFFERENCE_REPORTED_MS = 24 * 3_600_000;

/** The values of PD's keys, by key as a latin1 string. */
export type BackupKeys = ReadonlyMap<string, Uint8Array>;

export interface LogTaskState {
  readonly name: string;
  readonly place: StorageBackend | undefined;
  readonly startTs: bigint;
  /** The log is complete up to this timestamp. */
  readonly checkpoint: bigint;
  readonly paused: boolean;
  readonly isEncrypted: boolean;
  /** Set if the log has stopped, because the cluster was put back to an earlier state. */
  readonly hasForked: boolean;
  /** Set if the log has stopped at its checkpoint, because GC has removed later changes. */
  readonly hasGap: boolean;
  /** The last error of each store, even if the log has advanced since. */
  readonly errors: readonly { readonly storeId: number; readonly message: string; readonly atMs: number }[];
}

/** The storage, its credentials and the encryption key are those of the schedule's log backup. */
export interface BackupSchedule {
  /** The storage URL for display. */
  readonly url: string;
  readonly everyMs: number;
  readonly keepMs: number;
  readonly bytesPerSec?: number | undefined;
  /** The rate of the comparison with the cluster. By default its CPU time and its reads are limited instead. */
  readonly verifyBytesPerSec?: number | undefined;
  /** When the schedule was last set. */
  readonly setMs: number;
}

/** Every time from `fromMs` to `toMs`, inclusive, can be restored. Without `toMs`, it ends at the log's checkpoint. */
export interface RestorableInterval {
  readonly fromMs: number;
  readonly toMs?: number | undefined;
}

/** What a schedule has read from its storage, and may still read. See `read-budget.ts`. */
export interface ScheduleReads {
  /** The `setMs` of the schedule when the balances were last renewed. */
  readonly setMs: number;
  /** The balances in bytes, as of `atMs`. */
  readonly comparison: number;
  readonly scrub: number;
  readonly atMs: number;
  /** The size of the newest full backup and of the log after it. */
  readonly backupBytes: number;
  readonly hours: readonly { readonly startMs: number; readonly bytes: number; readonly requests: number }[];
}

export interface ScheduleProgress {
  /** The `setMs` of the schedule that the last run used. */
  readonly setMs: number;
  readonly nextRunMs: number;
  /** The restorable times, from oldest to newest. */
  readonly restorable?: readonly RestorableInterval[] | undefined;
  /**
   * The start of the interval that grows with the log. A release before `SINCE.restorableIntervals` reads and writes
   * only this field.
   */
  readonly restorableFromMs?: number | undefined;
  /** The timestamp of the newest full backup. */
  readonly lastFullMs?: number | undefined;
  /** Names a missing or corrupt file that a restore of a kept time would need. */
  readonly corruption?: string | undefined;
  /** The files whose checksum has differed and the lost metadata files, relative to the storage. */
  readonly corruptFiles?: readonly string[] | undefined;
  /** One file of each folder in which a read has failed. Retention does not replace older backups with such a folder. */
  readonly unreadableFiles?: readonly string[] | undefined;
  /** The missing or corrupt files and folders for which `restorable` accounts. */
  readonly damaged?: readonly string[] | undefined;
  /** The newest metadata file of the log that has been seen, relative to the storage. */
  readonly lastFlush?: string | undefined;
  /** When the presence of the newest files was last checked. */
  readonly checkedMs?: number | undefined;
  /** When a run last found that restorable times had vanished with the folder of their full backup. */
  readonly lossMs?: number | undefined;
  readonly reads?: ScheduleReads | undefined;
  /** The file after which the next run continues to verify checksums. */
  readonly verifiedUpTo?: string | undefined;
  /** The progress of the comparison with the cluster, which applies to the log in the folder `log`. */
  readonly verification?: (Verification & { readonly log: string }) | undefined;
  /** Why the last round of that comparison failed. */
  readonly verificationError?: string | undefined;
  /** The last difference that the comparison has found. */
  readonly difference?: { readonly message: string; readonly atMs: number } | undefined;
  /** Why the last run failed. */
  readonly error?: string | undefined;
}

export interface BackupStatus {
  readonly log: (LogTaskState & { readonly state: 'running' | 'paused' | 'failing' }) | undefined;
  readonly schedule: BackupSchedule | undefined;
  readonly progress: ScheduleProgress | undefined;
  /** The times to which the schedule's backups can be restored, from oldest to newest. */
  readonly intervals: readonly { readonly fromMs: number; readonly toMs: number }[];
  /** The newest of the `intervals`. */
  readonly restorable: BackupStatus['intervals'][number] | undefined;
  /** The time as of which the schedule's backups were last proved equal to the cluster. */
  readonly verifiedMs: number | undefined;
  /** What the schedule has read from its storage in the last 24 hours, and the size of the backup that it compares. */
  readonly reads: { readonly bytes: number; readonly requests: number; readonly backupBytes: number } | undefined;
  /** Whether something has happened that the schedule must handle at once. */
  readonly needsRun: boolean;
  readonly failures: readonly { readonly kind: 'log' | 'full' | 'verification'; readonly message: string }[];
}

export function logTasksOf(keys: BackupKeys): LogTaskState[] {
  const under = (path: string): [string, Uint8Array][] =>
    [...keys].filter(([key]) => key.startsWith(PD_KEYS.logBackup + path));
  return under('info/').map(([key, value]) => {
    const name = key.slice(`${PD_KEYS.logBackup}info/`.length);
    const { startTs, storage: place, securityConfig } = StreamBackupTaskInfo.decode(value);
    const paths = under('').map(([path, bytes]) => [path.slice(PD_KEYS.logBackup.length), bytes] as const);
    const { flushedTs, storedTs } = checkpointsOf(paths, name, startTs);
    const reported = under(`last-error/${name}/`).map(([, bytes]) => StreamBackupError.decode(bytes));
    const errors = reported.map(({ storeId, errorMessage: message, happenAt: atMs }) => ({ storeId, message, atMs }));
    const hasForked = reported.some(({ errorCode }) => errorCode === LOG_FORKED);
    const hasGap = reported.some(({ errorCode }) => errorCode === LOG_GAP);
    const paused = keys.has(`${PD_KEYS.logBackup}pause/${name}`);
    const isEncrypted = securityConfig !== undefined;
    return { name, place, startTs, paused, isEncrypted, hasForked, hasGap, errors, checkpoint: storedTs ?? flushedTs };
  });
}

export function uncertainTimesOf(keys: BackupKeys): { readonly key: string; readonly afterTs: bigint }[] {
  return [...keys.keys()]
    .filter((key) => key.startsWith(PD_KEYS.uncertainTimes))
    .map((key) => ({ key, afterTs: BigInt(/(\d+)-\d+$/.exec(key)?.[1] ?? 0) }));
}

export function backupStatusOf(keys: BackupKeys, nowMs: number): BackupStatus {
  const read = <T>(key: string): T | undefined => {
    const value = keys.get(key);
    return value && (JSON.parse(fromUtf8(value)) as T);
  };
  const [task] = logTasksOf(keys);
  const schedule = read<BackupSchedule>(PD_KEYS.backupSchedule);
  const progress = schedule && read<ScheduleProgress>(PD_KEYS.backupProgress);
  const logFailure = task && logFailureOf(task, nowMs);
  const failures: BackupStatus['failures'][number][] = [];
  if (logFailure !== undefined) failures.push({ kind: 'log', message: logFailure });
  const hasLog = task?.name === SCHEDULE_TASK;
  if (schedule !== undefined) {
    const ageMs = nowMs - (progress?.lastFullMs ?? schedule.setMs);
    if (!hasLog)
      failures.push({
        kind: 'log',
        message: 'The log backup of the schedule has been stopped: set the schedule again',
      });
    else if (progress?.error !== undefined)
      failures.push({ kind: 'full', message: `The scheduled backup failed: ${progress.error}` });
    else if (ageMs > schedule.everyMs + Math.max(schedule.everyMs, STALL_MS)) {
      failures.push({ kind: 'full', message: `No scheduled full backup has completed for ${minutes(ageMs)}` });
    }
    if (progress?.corruption !== undefined)
      failures.push({ kind: 'full', message: `The scheduled backups are damaged: ${progress.corruption}` });
    const { difference, lossMs = 0 } = progress ?? {};
    const reportedFromMs = Math.max(schedule.setMs, nowMs - DIFFERENCE_REPORTED_MS);
    if (lossMs > reportedFromMs) {
      const message =
        'A full backup has vanished from the storage, and the times that needed it cannot be restored. Find out what has deleted it, and set the schedule again to clear this failure';
      failures.push({ kind: 'full', message });
    }
    if (difference !== undefined && difference.atMs > reportedFromMs) {
      const effect =
        'The times in doubt were withdrawn. Check the cluster for lost writes, and set the schedule again to clear this failure';
      failures.push({
        kind: 'verification',
        message: `The scheduled backups did not match the cluster: ${difference.message}. ${effect}`,
      });
    }
  }
  const uncertain = uncertainTimesOf(keys);
  // After a fork, this PD does not know what the other timeline has done to the files.
  const endMs =
    hasLog && !task.hasForked
      ? Math.min(physicalMsOf(task.checkpoint), ...uncertain.map(({ afterTs }) => physicalMsOf(afterTs)))
      : 0;
  const intervals = intervalsOf(progress)
    .map(({ fromMs, toMs = endMs }) => ({ fromMs, toMs: Math.min(toMs, endMs) }))
    .filter(({ fromMs, toMs }) => fromMs <= toMs);
  return {
    log: task && { ...task, state: task.paused ? 'paused' : logFailure === undefined ? 'running' : 'failing' },
    schedule,
    progress,
    intervals,
    restorable: intervals.at(-1),
    verifiedMs: verifiedMsOf(progress?.verification),
    reads: progress?.reads && readsOfLastDay(progress.reads, nowMs),
    needsRun: hasLog && (task.hasForked || task.hasGap || uncertain.length > 0),
    failures,
  };
}

function readsOfLastDay({ hours, backupBytes }: ScheduleReads, nowMs: number): BackupStatus['reads'] {
  const recent = hours.filter(({ startMs }) => startMs > nowMs - 24 * 3_600_000);
  const total = (field: 'bytes' | 'requests'): number => recent.reduce((sum, hour) => sum + hour[field], 0);
  return { bytes: total('bytes'), requests: total('requests'), backupBytes };
}

/**
 * A PD leader of a release before `SINCE.restorableIntervals` updates only `restorableFromMs`, and leaves the list of a
 * newer leader as it was.
 */
function intervalsOf({
  restorable = [],
  restorableFromMs: fromMs,
}: Partial<ScheduleProgress> = {}): readonly RestorableInterval[] {
  return fromMs === undefined || restorable.at(-1)?.fromMs === fromMs ? restorable : [{ fromMs }];
}

function logFailureOf(
  { name, checkpoint, errors, paused, hasForked, hasGap }: LogTaskState,
  nowMs: number,
): string | undefined {
  const checkpointMs = physicalMsOf(checkpoint);
  if (hasGap) {
    const advice =
      name === SCHEDULE_TASK
        ? 'The schedule starts a new log and takes a full backup'
        : 'Stop it, start a new log, and take a full backup';
    return `The log backup "${name}" has a gap after ${isoTime(checkpointMs)}, because GC removed later changes before they were logged. ${advice}`;
  }
  // An error is over once the checkpoint has passed it.
  const error = paused ? undefined : errors.find(({ atMs }) => hasForked || atMs >= checkpointMs);
  if (error !== undefined) return `The log backup "${name}" is failing on store ${error.storeId}: ${error.message}`;
  if (nowMs - checkpointMs <= STALL_MS) return undefined;
  return `The log backup "${name}" ${paused ? 'is paused and ' : ''}has not advanced for ${minutes(nowMs - checkpointMs)}`;
}

function minutes(durationMs: number): string {
  return `${Math.round(durationMs / 60_000)} minutes`;
}
