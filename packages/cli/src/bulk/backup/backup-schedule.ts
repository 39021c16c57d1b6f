/** `tessera backup schedule` and `tessera backup status`: backups that the cluster takes, and their state. */
import { formatDurationMs, formatSize, isoTime, parseDurationMs, plural } from '@tessera/base';
import { storageText } from '@tessera/external-storage';
import { SCHEDULE_TASK } from '@tessera/pd-client/log-task-keys';
import { Command } from 'commander';
import { UsageError } from '../../common/failure.ts';
import { timeText } from '../../common/point-in-time.ts';
import { json, print, printWarnings, terminal } from '../../common/terminal.ts';
import {
  bytesOf,
  checkEncryption,
  openDestination,
  STORAGE_URL,
  type StorageFlags,
  VERIFY_RATE_HELP,
  withDestinationOptions,
} from '../backup-storage.ts';
import { type DatabaseOptions, withDatabase, withDatabaseOptions } from '../database.ts';
import { SECRETS_WARNING } from './log-backup.ts';

interface ScheduleFlags extends DatabaseOptions, StorageFlags {
  readonly every: string;
  readonly keep: string;
  readonly rateLimit?: string;
  readonly verifyRate?: string;
}

/** The parent command `tessera backup` parses these options wherever they appear. */
const NOT_APPLICABLE = {
  at: '--at',
  since: '--since',
  compress: '--no-compress',
  raw: '--raw or --no-raw',
  keyspace: '--keyspace',
};

function flagsOf(command: Command): ScheduleFlags {
  for (const [name, flag] of Object.entries(NOT_APPLICABLE)) {
    if (command.getOptionValueSourceWithGlobals(name) !== 'cli') continue;
    throw new UsageError(`${flag} does not apply to a schedule, which covers the whole cluster: remove it`);
  }
  return command.optsWithGlobals();
}

function durationOf(name: string, text: string): number {
  const durationMs = parseDurationMs(text);
  if (durationMs !== undefined && durationMs >= 1000) return durationMs;
  throw new UsageError(`${name} must be a duration of at least one second, such as 12h or 7d, got "${text}"`);
}

export function scheduleCommand(): Command {
  return new Command('schedule')
    .description('let the cluster take full backups and a log backup, and delete them when they expire')
    .addCommand(setCommand())
    .addCommand(backupStatusCommand())
    .addCommand(stopCommand());
}

function setCommand(): Command {
  const command = new Command('set')
    .description('start the schedule, or change its periods and credentials; PD must reach the storage too')
    .argument('<storage-url>', STORAGE_URL)
    .option('--every <duration>', 'time between two full backups', '1d')
    .option('--keep <duration>', 'how far back every point in time stays restorable', '7d')
    .option('--rate-limit <size>', 'maximum bytes per second of a full backup, such as 100MB')
    .option('--verify-rate <size>', VERIFY_RATE_HELP);
  return withDestinationOptions(withDatabaseOptions(command)).action(async (url: string) => {
    const flags = flagsOf(command);
    const given = {
      everyMs: durationOf('--every', flags.every),
      keepMs: durationOf('--keep', flags.keep),
      bytesPerSec: bytesOf('--rate-limit', flags.rateLimit),
      verifyBytesPerSec: bytesOf('--verify-rate', flags.verifyRate),
    };
    const location = await openDestination(url, flags, 'long-term');
    const { backupStatus, revealsLogSecrets, setSchedule } = await import('@tessera/backup');
    await withDatabase(flags, async (client, signal) => {
      await checkEncryption(client, flags, signal);
      // A default must not shorten the retention of a running schedule.
      const { schedule: before = given } = await backupStatus(client);
      const isGiven = (name: string): boolean => command.getOptionValueSource(name) === 'cli';
      const { everyMs } = isGiven('every') ? given : before;
      const { keepMs } = isGiven('keep') ? given : before;
      const warnings = await setSchedule(client, {
        ...location,
        everyMs,
        keepMs,
        bytesPerSec: given.bytesPerSec ?? before.bytesPerSec,
        verifyBytesPerSec: given.verifyBytesPerSec ?? before.verifyBytesPerSec,
      });
      printWarnings(warnings);
      if (await revealsLogSecrets(client, SCHEDULE_TASK)) terminal.err(SECRETS_WARNING);
      const schedule = { url: storageText(location.place), everyMs, keepMs };
      print(
        flags.json === true
          ? json({ ...schedule, warnings })
          : `${scheduleText(schedule)}\nTo follow it, run: tessera backup status`,
      );
    });
  });
}

function scheduleText({
  url,
  everyMs,
  keepMs,
}: {
  readonly url: string;
  readonly everyMs: number;
  readonly keepMs: number;
}): string {
  return `schedule: a full backup every ${formatDurationMs(everyMs)} and a log, restorable for ${formatDurationMs(keepMs)}, in ${url}`;
}

function stopCommand(): Command {
  const command = new Command('stop')
    .description('stop the schedule and its log backup, and keep all files')
    .option('--json', 'print the result as JSON');
  return withDatabaseOptions(command).action(async () => {
    const flags = flagsOf(command);
    const { stopSchedule } = await import('@tessera/backup');
    await withDatabase(flags, async (client) => {
      const checkpoint = await stopSchedule(client);
      const end = checkpoint === undefined ? '' : `: the log is complete up to ${timeText(checkpoint)}`;
      print(flags.json === true ? json({ checkpoint }) : `the schedule is stopped${end}`);
    });
  });
}

export function backupStatusCommand(): Command {
  const command = new Command('status')
    .description(
      'show the restorable time range and when it was last verified; exits with 1 if backups are failing, overdue or wrong, or if none are running',
    )
    .option('--json', 'print the result as JSON');
  return withDatabaseOptions(command).action(async () => {
    const flags = flagsOf(command);
    const { BackupError, backupStatus, isEncryptedAtRest } = await import('@tessera/backup');
    await withDatabase(flags, async (client) => {
      const { log, schedule, progress, restorable, intervals, verifiedMs, reads, failures } =
        await backupStatus(client);
      const { lastFullMs, checkedMs } = progress ?? {};
      if (flags.json === true) {
        print(
          json({
            schedule,
            log: log && { ...log, place: log.place && storageText(log.place) },
            lastFullMs,
            restorable,
            intervals,
            checkedMs,
            verifiedMs,
            verificationError: progress?.verificationError,
            reads,
            failures,
          }),
        );
      } else {
        if (schedule !== undefined) {
          print(scheduleText(schedule));
          print(
            `restorable: ${restorable === undefined ? 'no time range' : `from ${isoTime(restorable.fromMs)} to ${isoTime(restorable.toMs)}`}`,
          );
          for (const { fromMs, toMs } of intervals.slice(0, -1).toReversed())
            print(`  and before a gap: from ${isoTime(fromMs)} to ${isoTime(toMs)}`);
          print(`last full backup: ${lastFullMs === undefined ? 'none yet' : isoTime(lastFullMs)}`);
          print(`newest files last checked: ${checkedMs === undefined ? 'not yet' : isoTime(checkedMs)}`);
          print(
            `proved equal to the cluster: ${verifiedMs === undefined ? 'not yet' : `as of ${isoTime(verifiedMs)}`}`,
          );
          if (progress?.verificationError !== undefined)
            print(`  the last comparison failed, and will be retried: ${progress.verificationError}`);
          if (reads !== undefined) {
            const amount = `${formatSize(reads.bytes)} in ${plural(reads.requests, 'request')}`;
            print(
              `read from the storage in the last 24 hours: ${amount}, for a backup of ${formatSize(reads.backupBytes)}`,
            );
          }
        }
        if (log !== undefined) print(`log backup: ${log.state}, complete up to ${timeText(log.checkpoint)}`);
      }
      if (log?.isEncrypted === false && (await isEncryptedAtRest(client, false))) {
        printWarnings([
          'the database is encrypted at rest, but these backups are not: stop them, and start new ones with --crypter-key-file',
        ]);
      }
      if (failures.length > 0)
        throw new BackupError('Backup:Failed', failures.map(({ message }) => message).join('\n'));
      if (log === undefined)
        throw new BackupError('Backup:Failed', 'no backups are running: start them with "tessera backup schedule set"');
    });
  });
}
