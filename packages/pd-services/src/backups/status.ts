/** Shows the state of the cluster's backups, and of a copy into or out of it, in the console and the metrics. */
import { type CopyStatus, copyStatusOf } from '@tessera/backup/copy-status';
import { BACKUP_PREFIXES, type BackupStatus, backupStatusOf } from '@tessera/backup/status';
import { describeError, EMPTY_BYTES, fromUtf8 } from '@tessera/base';
import { PD_KEYS, physicalMsOf } from '@tessera/codec';
import type { Problem } from '@tessera/dashboard/api';
import { type PdServiceHost, span } from '@tessera/pd/service-host';

/** A daily backup may be late once. */
const OLD_BACKUP_MS = 2 * 86_400_000;
/** At the default rate, a pass of the comparison covers several hundred gigabytes in this time. */
const UNVERIFIED_MS = 3 * 86_400_000;

export function backupStatus({ storage, clock }: PdServiceHost): BackupStatus {
  const pairs = BACKUP_PREFIXES.flatMap((prefix) => storage.list(prefix));
  try {
    return backupStatusOf(new Map(pairs.map(({ key, value }) => [key, value])), clock.wallMs());
  } catch (error) {
    // Clients of the etcd API can store any bytes under these keys.
    const failure = {
      kind: 'log',
      message: `The backup records in PD cannot be decoded: ${describeError(error)}`,
    } as const;
    return {
      log: undefined,
      schedule: undefined,
      progress: undefined,
      intervals: [],
      restorable: undefined,
      verifiedMs: undefined,
      reads: undefined,
      needsRun: false,
      failures: [failure],
    };
  }
}

export function backupReports(host: PdServiceHost): void {
  host.addGauge({
    name: 'tessera_pd_backup_failing',
    help: '1 if the log backup or the scheduled full backups are failing or overdue, or if they did not match the cluster',
    label: 'type',
    values() {
      const kinds = backupStatus(host).failures.map(({ kind }) => kind);
      const isFailing = (kind: (typeof kinds)[number]): number => Number(kinds.includes(kind));
      return { log: isFailing('log'), full: isFailing('full'), verification: isFailing('verification') };
    },
  });
  host.addGauge({
    name: 'tessera_pd_backup_timestamp_seconds',
    help: 'Unix time of the log checkpoint, the last scheduled full backup, both ends of the restorable range, and the last proof that the backups equal the cluster (0 before the first one)',
    label: 'type',
    values() {
      const { log, schedule, progress, restorable, verifiedMs = 0 } = backupStatus(host);
      const seconds = (ms: number | undefined) => ms && ms / 1000;
      return {
        'log-checkpoint': seconds(log && physicalMsOf(log.checkpoint)),
        'last-full': seconds(progress?.lastFullMs),
        'restorable-from': seconds(restorable?.fromMs),
        'restorable-to': seconds(restorable?.toMs),
        verified: schedule && verifiedMs / 1000,
      };
    },
  });
  host.extendConsole({
    problems(isEmbedded) {
      const status = backupStatus(host);
      const todo = 'Recent changes may not be restorable. For details, run: tessera backup status';
      const failures = status.failures.map(({ message }): Problem => ({ level: 'bad', what: `${message}.`, todo }));
      // The application of an embedded database decides about its backups.
      return isEmbedded ? failures : [...failures, ...missingBackupProblems(host, status)];
    },
    overview() {
      const { log, restorable, verifiedMs, progress } = backupStatus(host);
      const { fromMs: restorableFromMs, toMs: restorableToMs } = restorable ?? {};
      return {
        lastBackupMs: Math.max(lastBackupMs(host) ?? 0, progress?.lastFullMs ?? 0) || undefined,
        backups: log && { logUpToMs: physicalMsOf(log.checkpoint), restorableFromMs, restorableToMs, verifiedMs },
      };
    },
  });
}

function lastBackupMs({ storage }: PdServiceHost): number | undefined {
  return Number(fromUtf8(storage.get(PD_KEYS.lastBackup) ?? EMPTY_BYTES)) || undefined;
}

/** A schedule reports its own failures. A log backup is restorable only with a backup that was taken after its start. */
function missingBackupProblems(host: PdServiceHost, { schedule, log, verifiedMs }: BackupStatus): Problem[] {
  const { clock } = host;
  if (schedule !== undefined)
    return unverifiedProblems('The scheduled backups have', clock.wallMs() - (verifiedMs ?? schedule.setMs), 'backup');
  const todo =
    'Backups by BR are not recorded. To take backups regularly, run: tessera backup schedule set STORAGE_URL';
  const lastMs = lastBackupMs(host);
  if (lastMs === undefined) return [{ level: 'warn', what: 'No backup of the cluster has been recorded.', todo }];
  const ageMs = clock.wallMs() - lastMs;
  if (ageMs < OLD_BACKUP_MS || (log !== undefined && lastMs >= physicalMsOf(log.startTs))) return [];
  return [{ level: 'warn', what: `The last backup is ${span(ageMs)} old.`, todo }];
}

function unverifiedProblems(subject: string, ageMs: number, command: 'backup' | 'copy'): Problem[] {
  if (ageMs < UNVERIFIED_MS) return [];
  const todo = `Raise --verify-rate if the comparison is too slow. For details, run: tessera ${command} status`;
  return [{ level: 'warn', what: `${subject} not been proved equal to the source for ${span(ageMs)}.`, todo }];
}

function copyStatus({ storage, tso }: PdServiceHost): CopyStatus {
  try {
    return copyStatusOf((key) => storage.get(key), tso.nowMs);
  } catch (error) {
    const failure = `The copy records in PD cannot be decoded: ${describeError(error)}`;
    return { incoming: undefined, outgoing: undefined, lagMs: undefined, verifiedMs: undefined, failure };
  }
}

export function copyReports(host: PdServiceHost): void {
  const inProgress = () => {
    const { incoming, lagMs, verifiedMs, failure } = copyStatus(host);
    return incoming && lagMs !== undefined ? { ...incoming, lagMs, verifiedMs, failure } : undefined;
  };
  host.addGauge({
    name: 'tessera_pd_copy_lag_seconds',
    help: 'How far this database is behind the source of its copy',
    label: 'source',
    values: (copy = inProgress()) => (copy ? { [copy.source]: copy.lagMs / 1000 } : {}),
  });
  host.addGauge({
    name: 'tessera_pd_copy_verified_timestamp_seconds',
    help: 'Unix time as of which this database was last proved equal to the source of its copy',
    label: 'source',
    values: (copy = inProgress()) => (copy?.verifiedMs === undefined ? {} : { [copy.source]: copy.verifiedMs / 1000 }),
  });
  host.addGauge({
    name: 'tessera_pd_copy_failing',
    help: '1 if the copy into this database is stopped, failing, over a minute behind or different from its source, or if its source has moved',
    label: 'source',
    values: (copy = inProgress()) => (copy ? { [copy.source]: Number(copy.failure !== undefined) } : {}),
  });
  host.extendConsole({
    problems() {
      const { outgoing, verifiedMs, failure } = copyStatus(host);
      const todo = 'This database lacks recent changes. For details, run: tessera copy status';
      if (failure !== undefined) return [{ level: 'bad', what: `${failure}.`, todo }];
      if (outgoing === undefined)
        return verifiedMs === undefined ? [] : unverifiedProblems('This copy has', host.tso.nowMs - verifiedMs, 'copy');
      const what = `This database is read-only, because it has moved to ${outgoing.target}.`;
      return [{ level: 'warn', what, todo: 'Point the applications at that database.' }];
    },
    overview() {
      const copy = inProgress();
      return {
        copy: copy && {
          source: copy.source,
          isLoading: copy.phase !== 'following',
          lagMs: copy.lagMs,
          verifiedMs: copy.verifiedMs,
        },
      };
    },
    conditions() {
      const { incoming, outgoing } = copyStatus(host);
      const moved = outgoing && `The database became read-only for a cutover to ${outgoing.target}.`;
      const copied =
        incoming?.outcome === undefined
          ? incoming && `The database became a read-only copy of ${incoming.source}.`
          : `The copy of ${incoming.source} ended with a ${incoming.outcome}, and the database accepts writes.`;
      return [
        { name: 'copy/incoming', began: copied },
        { name: 'copy/outgoing', began: moved, ended: 'The database was reopened for writes.' },
      ];
    },
  });
}
