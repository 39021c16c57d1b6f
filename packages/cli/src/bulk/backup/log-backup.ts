/** `tessera backup log`: continuous backup for point-in-time recovery. The subcommands are named as in BR. */

import { formatSize, plural } from '@tessera/base';
import type { Client } from '@tessera/client';
import { physicalMsOf } from '@tessera/codec/timestamp';
import { secretsOf, storageText } from '@tessera/external-storage';
import { Command } from 'commander';
import { UsageError } from '../../common/failure.ts';
import { POINT_IN_TIME, timeText } from '../../common/point-in-time.ts';
import { json, print, printWarnings, terminal } from '../../common/terminal.ts';
import {
  checkEncryption,
  openDestination,
  openStorageUrl,
  STORAGE_URL,
  type StorageFlags,
  withDestinationOptions,
  withStorageOptions,
} from '../backup-storage.ts';
import { type DatabaseOptions, withDatabase, withDatabaseOptions } from '../database.ts';
import { parseLogTime } from './log-time.ts';

interface TaskFlags extends DatabaseOptions, StorageFlags {
  readonly taskName?: string;
  readonly raw?: boolean;
}

type Tasks = typeof import('@tessera/backup');

/** Options of `tessera backup` that have no meaning for a log. */
const SNAPSHOT_ONLY = {
  at: '--at',
  since: '--since',
  compress: '--no-compress',
  rateLimit: '--rate-limit',
  verifyRate: '--verify-rate',
};

export const SECRETS_WARNING = `warning: the task in PD contains storage credentials or an encryption key. Without security.users, \
PD returns them to every client. Enable authentication, or keep credentials out of PD with \
--send-credentials-to-tikv=false.\n`;

/** The parent command `tessera backup` has some of the same options, and parses them wherever they appear. */
function flagsOf<T>(command: Command): T {
  for (const [name, flag] of Object.entries(SNAPSHOT_ONLY)) {
    if (command.getOptionValueSourceWithGlobals(name) !== 'cli') continue;
    throw new UsageError(`${flag} does not apply to a log backup: remove it`);
  }
  return command.optsWithGlobals() as T;
}

export function logCommand(): Command {
  return new Command('log')
    .description('continuously back up changes to a directory or cloud storage, for point-in-time recovery')
    .addCommand(startCommand())
    .addCommand(statusCommand())
    .addCommand(
      taskCommand('stop', 'flush the remaining changes and stop the log backup', async ({ stopLog }, client, name) => {
        const { name: task, checkpoint, hasGap } = await stopLog(client, name);
        if (hasGap)
          printWarnings([
            'the log ends with a gap, because GC removed later changes before they were logged: start a new log and take a full backup',
          ]);
        return {
          task,
          checkpoint,
          text: `${task} is stopped: the log is complete up to ${timeText(checkpoint)}`,
        };
      }),
    )
    .addCommand(
      taskCommand(
        'pause',
        'pause the log backup; GC waits until it is resumed or stopped',
        async ({ pauseLog }, client, name) => {
          const { name: task, checkpoint } = await pauseLog(client, name);
          return {
            task,
            checkpoint,
            text: `${task} is paused: it catches up with the missed changes when it is resumed`,
          };
        },
      ),
    )
    .addCommand(
      taskCommand('resume', 'resume a paused log backup', async ({ resumeLog }, client, name) => {
        const { name: task, checkpoint } = await resumeLog(client, name);
        return { task, checkpoint, text: `${task} resumes from ${timeText(checkpoint)}` };
      }),
    )
    .addCommand(truncateCommand());
}

function startCommand(): Command {
  const command = new Command('start')
    .description(
      'start a log backup, of the whole cluster unless --keyspace is given; then take a full backup, because a restore needs both',
    )
    .argument('<storage-url>', STORAGE_URL)
    .option('--task-name <name>', 'name of the log backup task', 'log');
  return withDestinationOptions(withDatabaseOptions(command)).action(
    async (text: string, _: TaskFlags, self: Command) => {
      const options = flagsOf<TaskFlags>(self);
      const opened = await openDestination(text, options, 'long-term');
      const { revealsLogSecrets, startLog } = await import('@tessera/backup');
      await withDatabase(options, async (client, signal) => {
        await checkEncryption(client, options, signal);
        const name = options.taskName ?? 'log';
        const { detectApiVersion } = await import('@tessera/client/api-version');
        const isV2 = (await detectApiVersion(client)) === 2;
        if (options.raw === false && isV2) throw new UsageError('--no-raw does not apply to a log backup: remove it');
        if (options.raw === true && !isV2) {
          throw new UsageError('a log backup covers raw keys only in API V2: use "tessera backup --raw" instead');
        }
        const { keyspace } = options;
        const { startTs, warnings } = await startLog(client, { ...opened, name, allKeyspaces: keyspace === undefined });
        printWarnings(warnings);
        if (options.embedded === undefined && (await revealsLogSecrets(client, name))) terminal.err(SECRETS_WARNING);
        const isCloud = opened.storage.kind !== 'local' && opened.storage.kind !== 'noop';
        if (isCloud && options.sendCredentialsToTikv !== 'false' && secretsOf(opened.place.backend).length === 0) {
          terminal.err(
            'note: the task contains no storage credentials, so each store uses its own role or environment\n',
          );
        }
        const keyspaces = keyspace === undefined ? 'all keyspaces' : `keyspace "${keyspace}" only`;
        const covers = isV2 ? keyspaces : 'transactional keys only (not raw keys)';
        if (options.json === true) print(json({ task: name, startTs, covers, warnings }));
        else {
          print(`${name}: changes after ${timeText(startTs)} to ${covers} are written to ${opened.storage.url}`);
          print(
            `Now take a full backup: tessera backup ${keyspace === undefined ? '' : `--keyspace ${keyspace} `}STORAGE_URL`,
          );
        }
      });
    },
  );
}

interface TaskOutcome {
  readonly task: string;
  readonly checkpoint: bigint;
  readonly text: string;
}

function taskCommand(
  name: string,
  description: string,
  run: (tasks: Tasks, client: Client, task: string | undefined) => Promise<TaskOutcome>,
): Command {
  const command = new Command(name)
    .description(description)
    .option('--task-name <name>', 'name of the log backup task (default: the running task)')
    .option('--json', 'print the result as JSON');
  return withDatabaseOptions(command).action(async (_: TaskFlags, self: Command) => {
    const options = flagsOf<TaskFlags>(self);
    const tasks = await import('@tessera/backup');
    await withDatabase(options, async (client) => {
      const { text, ...result } = await run(tasks, client, options.taskName);
      print(options.json === true ? json(result) : text);
    });
  });
}

function statusCommand(): Command {
  const command = new Command('status')
    .description('show the checkpoint of the log backup and the errors that block it; exits with 1 if it is failing')
    .option('--json', 'print the result as JSON');
  return withDatabaseOptions(command).action(async (_: TaskFlags, self: Command) => {
    const options = flagsOf<TaskFlags>(self);
    const { BackupError, backupStatus } = await import('@tessera/backup');
    await withDatabase(options, async (client) => {
      const { log, failures } = await backupStatus(client);
      const shown = (log === undefined ? [] : [log]).map(({ place, ...task }) => ({
        ...task,
        place: place === undefined ? '' : storageText(place),
      }));
      if (options.json === true) print(json(shown));
      else if (shown.length === 0) print('no log backup is running');
      for (const { name, place, state, checkpoint, errors } of options.json === true ? [] : shown) {
        const lagSeconds = Math.max(0, Math.round((Date.now() - physicalMsOf(checkpoint)) / 1000));
        print(`${name}  ${state}  ${place}`);
        print(`  complete up to ${timeText(checkpoint)}, ${lagSeconds} s ago`);
        for (const { storeId, message, atMs } of errors) {
          print(`  store ${storeId}, ${new Date(atMs).toISOString()}: ${message}`);
        }
      }
      const failure = failures.find(({ kind }) => kind === 'log');
      if (failure !== undefined) throw new BackupError('Backup:Failed', failure.message);
    });
  });
}

function truncateCommand(): Command {
  const command = new Command('truncate')
    .description('remove the beginning of a log; backups from before --until can no longer be combined with it')
    .argument('<storage-url>', STORAGE_URL)
    .option('--until <time>', `keep the changes after this time: ${POINT_IN_TIME}`);
  return withStorageOptions(command).action(async (text: string, _: StorageFlags, self: Command) => {
    const options = flagsOf<StorageFlags & { readonly until?: string }>(self);
    if (options.until === undefined)
      throw new UsageError('--until is required: pass the timestamp of the oldest backup that you keep');
    const log = await openStorageUrl(text, options, 'none');
    const { truncateLog } = await import('@tessera/backup');
    const { files, bytes } = await truncateLog(log.storage, await parseLogTime('--until', options.until, log));
    print(options.json === true ? json({ files, bytes }) : `${plural(files, 'file')} removed, ${formatSize(bytes)}`);
  });
}
