/** `tessera backup`, `restore`, `verify` and `list`. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { ChainOptions, FileFlaw, Place, Progress } from '@tessera/backup';
import { formatSize, plural } from '@tessera/base';
import { Command } from 'commander';
import { UsageError } from '../../common/failure.ts';
import { leadOf, onClusterClock, POINT_IN_TIME, parsePointInTime, timeText } from '../../common/point-in-time.ts';
import { json, print, printWarnings } from '../../common/terminal.ts';
import {
  bytesOf,
  checkEncryption,
  openDestination,
  openStorageUrl,
  STORAGE_URL,
  type StorageFlags,
  withDestinationOptions,
  withSharedStorageOptions,
  withStorageOptions,
} from '../backup-storage.ts';
import { type DatabaseOptions, withDatabase, withDatabaseOptions } from '../database.ts';
import { checkNewDatabase } from '../destination.ts';
import { progressBar } from '../progress.ts';
import { backupStatusCommand, scheduleCommand } from './backup-schedule.ts';
import { logCommand } from './log-backup.ts';
import { parseLogTime } from './log-time.ts';

interface BackupFlags extends DatabaseOptions, StorageFlags {
  readonly raw?: boolean;
  readonly at?: string;
  readonly since?: string;
  readonly compress: boolean;
  readonly verifyRate?: string;
  readonly rateLimit?: string;
}

interface ChainFlags extends StorageFlags {
  readonly log?: string;
  readonly to?: string;
  readonly fromKeyspace?: string;
}

interface RestoreFlags extends DatabaseOptions, ChainFlags {
  readonly allowNonEmpty?: boolean;
  readonly allowStaleRaw?: boolean;
  /** Only a connection profile sets it. */
  readonly app?: string;
  readonly checksum: boolean;
  readonly rateLimit?: string;
}

const CHAIN = `the storage of a schedule, or a full backup and then its incremental backups from oldest to newest; each is ${STORAGE_URL}`;

function timestampOf(name: string, text: string | undefined): bigint | undefined {
  return text === undefined ? undefined : parsePointInTime(name, text, Date.now());
}

function onClock(text: string | undefined, ts: bigint | undefined, leadMs: number): bigint | undefined {
  const corrected = ts === undefined ? undefined : onClusterClock(text ?? '', ts, leadMs);
  printWarnings(corrected?.warnings ?? []);
  return corrected?.ts;
}

async function withProgress<T>(name: string, work: (progress: (done: Progress) => void) => Promise<T>): Promise<T> {
  const bar = progressBar(name);
  return await work(bar.update).finally(() => bar.stop());
}

export function backupCommand(): Command {
  const command = new Command('backup')
    .description(
      'back up everything in a running cluster to a directory or cloud storage; run the command again to resume an interrupted backup',
    )
    .argument('<storage-url>', STORAGE_URL)
    .option('--raw', 'back up only the raw keys, in API V2 those of one keyspace')
    .option('--no-raw', 'back up only the transactional keys, in API V2 those of one keyspace')
    .option('--at <time>', 'snapshot timestamp, which must not be before the GC safe point (default: now)')
    .option('--since <time>', 'take an incremental backup of the changes since the timestamp of an earlier backup')
    .option('--no-compress', 'write uncompressed files, which uses less CPU')
    .option('--rate-limit <size>', 'maximum bytes per second for all stores together, such as 100MB')
    .option(
      '--verify-rate <size>',
      'with --since, maximum bytes per second that are read for the checksums of all keys',
    );
  command.addCommand(logCommand()).addCommand(scheduleCommand()).addCommand(backupStatusCommand());
  return withDestinationOptions(withDatabaseOptions(command)).action(async (url: string, flags: BackupFlags) => {
    const { raw = flags.keyspace === undefined ? undefined : false, compress } = flags;
    if (raw === true && (flags.at ?? flags.since) !== undefined) {
      throw new UsageError('--at and --since cannot be combined with --raw: a raw backup copies the current values');
    }
    if (flags.verifyRate !== undefined && flags.since === undefined)
      throw new UsageError('--verify-rate applies only to an incremental backup: add --since, or remove it');
    const options = {
      ...(await openDestination(url, flags, 'all')),
      raw,
      compress,
      ts: timestampOf('--at', flags.at),
      since: timestampOf('--since', flags.since),
      verifyBytesPerSec: bytesOf('--verify-rate', flags.verifyRate),
      bytesPerSec: bytesOf('--rate-limit', flags.rateLimit),
    };
    const { backup } = await import('@tessera/backup');
    await withDatabase(flags, async (client, signal) => {
      await checkEncryption(client, flags, signal);
      const leadMs = (options.ts ?? options.since) === undefined ? 0 : await leadOf(client.pd);
      const [at, since] = [onClock(flags.at, options.ts, leadMs), onClock(flags.since, options.since, leadMs)];
      const result = await withProgress('backup', (progress) =>
        backup(client, { ...options, ts: at, since, signal, progress }),
      );
      const { files, pairs, bytes, resumed, omitted, warnings, meta } = result;
      const ts = meta.endVersion ?? 0n;
      const place = options.storage.url;
      if (flags.json === true) print(json({ place, ts, files, pairs, bytes, resumed, omitted, warnings }));
      else
        print(
          `${plural(pairs, 'pair')} as of ${timeText(ts)} (${ts}) in ${plural(files, 'file')}, ${formatSize(bytes)}: ${place}`,
        );
      printWarnings(warnings);
    });
  });
}

function withChainOptions(command: Command): Command {
  return command
    .argument('<storage-url...>', CHAIN)
    .option('--from-keyspace <name>', 'use only this keyspace of a backup of a whole cluster')
    .option('--log <storage-url>', 'log backup that continues the last backup, for point-in-time recovery')
    .option('--to <time>', `target time for --log or a schedule (default: the end of the log): ${POINT_IN_TIME}`);
}

async function openChain(urls: readonly string[], flags: ChainFlags, target?: DatabaseOptions): Promise<ChainOptions> {
  const { resolveSchedule } = await import('@tessera/backup');
  const send = target === undefined ? 'none' : 'all';
  // A mistake in the time is reported before the storage is opened.
  timestampOf('--to', flags.to);
  const backups = await Promise.all(urls.map((url) => openStorageUrl(url, flags, send)));
  const log = flags.log === undefined ? undefined : await openStorageUrl(flags.log, flags, send);
  const cluster = target?.embedded === undefined ? target : undefined;
  const to =
    flags.to === undefined ? undefined : await parseLogTime('--to', flags.to, log ?? (backups[0] as Place), cluster);
  const chain = await resolveSchedule({ backups, log, fromKeyspace: flags.fromKeyspace, to });
  if (chain.to !== undefined && chain.log === undefined) {
    throw new UsageError('--to needs --log: without a log, a backup restores only its own timestamp');
  }
  return chain;
}

export function restoreCommand(): Command {
  const command = withChainOptions(new Command('restore'))
    .description('restore a backup into an empty key range; run the command again to resume an interrupted restore')
    .option('--allow-non-empty', 'restore even if the target has keys or lacks the base backup; newer versions win')
    .option(
      '--allow-stale-raw',
      'with a log, restore the raw keys of API V1, which it does not cover, as of the backup',
    )
    .option('--no-checksum', 'do not read the files before the restore, and do not compare checksums after it')
    .option('--rate-limit <size>', 'maximum bytes per second that each store downloads, such as 100MB');
  return withSharedStorageOptions(withDatabaseOptions(command)).action(async (urls: string[], flags: RestoreFlags) => {
    if (flags.app !== undefined) {
      const text = `a backup has the data of all apps, but the profile is only for the app "${flags.app}"`;
      throw new UsageError(`${text}; use a profile without an app to restore the whole database`);
    }
    const options = {
      ...(await openChain(urls, flags, flags)),
      allowNonEmpty: flags.allowNonEmpty,
      allowStaleRaw: flags.allowStaleRaw,
      intoKeyspace: flags.keyspace !== undefined,
      checksum: flags.checksum,
      bytesPerSec: bytesOf('--rate-limit', flags.rateLimit),
    };
    const { BackupError, readPlan, restoreChain, withFallbacks } = await import('@tessera/backup');
    if (flags.embedded !== undefined && !existsSync(join(flags.embedded, 'store'))) {
      const texts = flags.log === undefined ? urls : [...urls, flags.log];
      await checkNewDatabase(flags.embedded, await Promise.all(texts.map((url) => openStorageUrl(url, flags, 'none'))));
    }
    // An invalid chain must not leave a new, empty database behind.
    const plan =
      flags.embedded === undefined
        ? undefined
        : await withFallbacks(options, (chain) => readPlan(chain, flags.keyspace));
    const hasTtl = plan?.parts.some(({ chain }) => chain.first.meta.apiVersion === 1);
    // A backup of one keyspace keeps its name, unless a flag selects the target.
    const keyspace =
      plan?.metadata === undefined && flags.apiVersion === undefined ? plan?.keyspaces[0]?.name : undefined;
    const ifNew = plan && {
      ...(keyspace !== undefined && { keyspace }),
      apiVersion: plan.apiVersion,
      ...(hasTtl === true && { enableTtl: true }),
    };
    await withDatabase({ ...flags, createIfMissing: true, ifNew }, async (client, signal) => {
      const result = await withProgress('restore', (progress) =>
        restoreChain(client, { ...options, signal, progress }),
      ).catch((error: unknown) => {
        if (error instanceof BackupError)
          error.message = error.message.replace('"tessera ctl ', () => `"${ctlOf(flags)} `);
        throw error;
      });
      const { ts, files, pairs, bytes, parts, checked, resumed, warnings } = result;
      printWarnings(warnings);
      const hasLog = options.log !== undefined || ts !== result.meta.endVersion;
      if (flags.json === true)
        print(json({ files, pairs, bytes, checked, resumed, warnings, ...(hasLog && { to: ts, parts }) }));
      else if (hasLog)
        print(`${plural(pairs, 'pair')}, then ${plural(parts, 'part')} of the log: as of ${timeText(ts)} (${ts})`);
      else
        print(
          `${plural(pairs, 'pair')} from ${plural(files, 'file')}, ${formatSize(bytes)}${checked ? ', checksums match' : ''}`,
        );
    });
  });
}

/** Returns the `ctl` command that reaches an embedded target, for the advice in an error. */
function ctlOf({ embedded, storeConfig }: DatabaseOptions): string {
  const flag = (name: string, path: string | undefined): string =>
    path === undefined ? '' : ` ${name} ${/^[\w./:-]+$/.test(path) ? path : `'${path}'`}`;
  return `tessera ctl${flag('--embedded', embedded)}${flag('--store-config', storeConfig)}`;
}

export function verifyCommand(): Command {
  const command = withChainOptions(new Command('verify')).description(
    'check a backup, a log backup or a whole chain for missing or corrupt files; no cluster is needed',
  );
  return withStorageOptions(command).action(async (urls: string[], flags: ChainFlags) => {
    const options = await openChain(urls, flags);
    const { BackupError, checkLog, findScheduleFlaws, isLog, readLog, verifyChain } = await import('@tessera/backup');
    const { storage, cipher } = options.backups[0] as Place;
    const {
      files,
      flaws,
      warnings: ofChain,
    } = await withProgress('verify', async (progress) => {
      const isLogAlone = urls.length === 1 && options.log === undefined && (await isLog(storage));
      if (!isLogAlone) return await verifyChain({ ...options, progress });
      const log = await readLog(storage);
      const found: readonly FileFlaw[] = await checkLog(storage, log, cipher, progress);
      return { files: log.flushes.reduce((sum, flush) => sum + flush.files.length + 1, 0), flaws: found, warnings: [] };
    });
    // The result for a schedule is that of its latest time. Its other files matter only to earlier times.
    const others =
      options.schedule !== undefined && options.to === undefined ? await findScheduleFlaws(options.schedule) : [];
    const warnings = [
      ...ofChain,
      ...others.map(({ name, flaw }) => `some times may not be restorable: ${name}: ${flaw}`),
    ];
    printWarnings(warnings);
    if (flags.json === true) print(json({ files, flaws, ...(warnings.length > 0 && { warnings }) }));
    else for (const { name, flaw } of flaws) print(`${name}: ${flaw}`);
    if (flaws.length > 0)
      throw new BackupError('Backup:Damaged', `${flaws.length} of ${plural(files, 'file')} cannot be restored`);
    if (flags.json !== true) print(`${plural(files, 'file is', 'files are')} intact`);
  });
}

interface Row {
  readonly place: string;
  /** `changes` is an incremental backup. */
  readonly kind: 'full' | 'changes' | 'raw' | 'log' | 'unfinished' | 'unreadable';
  readonly clusterId?: bigint;
  readonly apiVersion?: number;
  readonly covers?: string;
  readonly ts?: bigint;
  readonly since?: bigint;
  readonly pairs?: number;
  readonly bytes?: number;
  readonly flaw?: string;
}

export function listCommand(): Command {
  const command = new Command('list')
    .description('list the backups under a directory or a prefix in cloud storage')
    .argument('<storage-url>', STORAGE_URL);
  return withStorageOptions(command).action(async (url: string, flags: StorageFlags) => {
    const location = await openStorageUrl(url, flags, 'none');
    const { LOCK_FILE, META_FILE, RAW_FOLDER } = await import('@tessera/backup');
    const names = (await location.storage.list('')).map(({ name }) => name);
    const foldersWith = (file: string): string[] =>
      names.filter((name) => name.split('/').at(-1) === file).map((name) => name.slice(0, -file.length));
    // The raw keys of a whole cluster are a part of its backup.
    const nested = new Set(foldersWith(LOCK_FILE).map((folder) => `${folder}${RAW_FOLDER}/`));
    const complete = foldersWith(META_FILE).filter((folder) => !nested.has(folder));
    const rows = await Promise.all(complete.map((folder) => readRow(location, folder)));
    for (const folder of foldersWith(LOCK_FILE)) {
      if (!complete.includes(folder) && !nested.has(folder))
        rows.push({ place: folderText(folder), kind: 'unfinished' });
    }
    if (flags.json === true) return print(json(rows));
    if (rows.length === 0) return print(`no backups in ${location.storage.url}`);
    for (const row of rows) print(rowText(row));
  });
}

function folderText(folder: string): string {
  return folder.replace(/\/$/, '') || '.';
}

async function readRow({ storage, cipher }: Place, folder: string): Promise<Row> {
  const { coverageText, isLogManifest, META_FILE, RAW_FOLDER, readMeta, totalsOf } = await import('@tessera/backup');
  const place = folderText(folder);
  const read = (name: string): ReturnType<typeof readMeta> =>
    readMeta(storage, undefined, folder + name).catch(() => readMeta(storage, cipher, folder + name));
  try {
    const meta = await read(META_FILE);
    const { clusterId, startVersion: since, endVersion: ts } = meta;
    const covers = coverageText(meta.apiVersion, meta.rawRanges);
    const source = { clusterId, apiVersion: meta.apiVersion === 2 ? 2 : 1, covers };
    if (isLogManifest(meta)) {
      // A log that does not record its key ranges does not record its API version either.
      return { place, kind: 'log', since, ...(meta.rawRanges.length > 0 ? source : { clusterId }) };
    }
    const hasRaw = meta.contents?.cluster?.raw === 'included';
    const raw = hasRaw ? await read(`${RAW_FOLDER}/${META_FILE}`) : undefined;
    const { pairs, bytes } = totalsOf([...meta.files, ...(raw?.files ?? [])]);
    const kind = meta.isRawKv ? 'raw' : since === 0n ? 'full' : 'changes';
    return { place, kind, ts, since, pairs, bytes, ...source };
  } catch (error) {
    return { place, kind: 'unreadable', flaw: (error as Error).message };
  }
}

function rowText({ place, kind, ts, since = 0n, pairs = 0, bytes = 0, clusterId, covers, flaw }: Row): string {
  const columns = [place, kind, flaw];
  if (ts !== undefined) columns.push(timeText(ts), plural(pairs, 'pair'), formatSize(bytes));
  if (since > 0n) columns.push(`since ${timeText(since)}`);
  if (clusterId !== undefined) columns.push(`cluster ${clusterId}`, covers);
  return columns.filter((column) => column !== undefined).join('  ');
}
