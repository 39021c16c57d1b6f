/** `tessera backup`, `restore`, `verify` and `list`. */
import type { Place } from '@tessera/backup';
import { formatSize, parseSize } from '@tessera/base';
import { Command } from 'commander';
import { UsageError } from '../failure.ts';
import { MOMENT, momentOf, timeText } from '../moment.ts';
import { json, print } from '../terminal.ts';
import { openPlace, PLACE, type PlaceOptions, placeOptions } from './backup-place.ts';
import { type DatabaseOptions, withDatabase, withDatabaseOptions } from './database.ts';
import { logCommand } from './log-backup.ts';
import { progressBar } from './progress.ts';

interface BackUpFlags extends DatabaseOptions, PlaceOptions {
  readonly raw?: boolean;
  readonly at?: string;
  readonly since?: string;
  readonly compress: boolean;
  readonly rateLimit?: string;
}

interface RestoreFlags extends DatabaseOptions, PlaceOptions {
  readonly over?: boolean;
  readonly check: boolean;
  readonly rateLimit?: string;
  readonly log?: string;
  readonly to?: string;
}

function bytesOf(name: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const bytes = parseSize(text);
  if (bytes === undefined || bytes <= 0) throw new UsageError(`${name} must be a size such as 100MB, got "${text}"`);
  return bytes;
}

function timestampOf(name: string, text: string | undefined): bigint | undefined {
  return text === undefined ? undefined : momentOf(name, text, Date.now());
}

export function backupCommand(): Command {
  const command = new Command('backup')
    .description('back up a running cluster to a directory or a bucket; the same command goes on after a crash')
    .argument('<place>', PLACE)
    .option('--raw', 'raw pairs instead of transactional ones')
    .option('--at <time>', 'the moment to back up, not collected yet (default: now)')
    .option('--since <time>', 'only what changed since: the moment of an earlier backup')
    .option('--no-compress', 'larger files, less CPU')
    .option('--rate-limit <size>', 'bytes a second of all stores together, such as 100MB');
  command.addCommand(logCommand());
  return placeOptions(withDatabaseOptions(command)).action(async (text: string, options: BackUpFlags) => {
    if (options.raw === true && (options.at ?? options.since) !== undefined) {
      throw new UsageError('--at and --since are for transactional pairs: raw ones are backed up as they are');
    }
    const opened = await openPlace(text, options);
    const { backUp } = await import('@tessera/backup');
    await withDatabase(options, async (client, signal) => {
      const bar = progressBar('backup');
      try {
        const result = await backUp(client, {
          ...{ ...opened, signal, raw: options.raw, compress: options.compress, progress: bar.update },
          ...{ ts: timestampOf('--at', options.at), since: timestampOf('--since', options.since) },
          bytesPerSec: bytesOf('--rate-limit', options.rateLimit),
        });
        const { files, pairs, bytes, resumed, meta } = result;
        const ts = meta.endVersion ?? 0n;
        bar.stop();
        if (options.json === true) print(json({ place: opened.storage.url, ts, files, pairs, bytes, resumed }));
        else {
          const moment = ts === 0n ? '' : ` as of ${timeText(ts)} (${ts})`;
          print(`${pairs} pairs${moment} in ${files} files, ${formatSize(bytes)}: ${opened.storage.url}`);
        }
      } finally {
        bar.stop();
      }
    });
  });
}

export function restoreCommand(): Command {
  const command = new Command('restore')
    .description('bring a backup into a cluster that is empty there; the same command goes on after a crash')
    .argument('<place>', PLACE)
    .option('--log <place>', 'then go on with this log backup')
    .option('--to <time>', `with --log: up to this moment (default: its end): ${MOMENT}`)
    .option('--over', 'on top of pairs that are there: of a transactional key the newer version counts')
    .option('--no-check', 'do not compare the sums of cluster and backup at the end')
    .option('--rate-limit <size>', 'bytes a second that each store reads, such as 100MB');
  return placeOptions(withDatabaseOptions(command)).action(async (text: string, options: RestoreFlags) => {
    const opened = await openPlace(text, options);
    if (options.log !== undefined) return await restoreToMoment(opened, options.log, options);
    if (options.to !== undefined) throw new UsageError('--to needs --log: a backup alone has one moment');
    const { restore } = await import('@tessera/backup');
    await withDatabase({ ...options, createIfMissing: true }, async (client, signal) => {
      const bar = progressBar('restore');
      try {
        const { files, pairs, bytes, checked, resumed } = await restore(client, {
          ...{ ...opened, signal, over: options.over, check: options.check, progress: bar.update },
          bytesPerSec: bytesOf('--rate-limit', options.rateLimit),
        });
        bar.stop();
        if (options.json === true) print(json({ files, pairs, bytes, checked, resumed }));
        else print(`${pairs} pairs from ${files} files, ${formatSize(bytes)}${checked ? ', sums compared' : ''}`);
      } finally {
        bar.stop();
      }
    });
  });
}

/** The full backup, then the log. What the log lacks is said before anything is written. */
async function restoreToMoment(full: Place, logText: string, options: RestoreFlags): Promise<void> {
  const log = await openPlace(logText, options);
  const { readLog, restoreTo } = await import('@tessera/backup');
  const to =
    options.to === undefined ? (await readLog(log.storage)).checkpoint : momentOf('--to', options.to, Date.now());
  await withDatabase({ ...options, createIfMissing: true }, async (client, signal) => {
    const bar = progressBar('restore');
    try {
      const { pairs, parts } = await restoreTo(client, {
        ...{ full, log, to, signal, over: options.over, progress: bar.update },
        bytesPerSec: bytesOf('--rate-limit', options.rateLimit),
      });
      bar.stop();
      if (options.json === true) print(json({ to, pairs, parts }));
      else print(`${pairs} pairs, then ${parts} parts of the log: as of ${timeText(to)} (${to})`);
    } finally {
      bar.stop();
    }
  });
}

export function verifyCommand(): Command {
  const command = new Command('verify')
    .description('read all files of a backup and name those that are missing or damaged; needs no cluster')
    .argument('<place>', PLACE);
  return placeOptions(command).action(async (text: string, options: PlaceOptions) => {
    const { storage, cipher } = await openPlace(text, options);
    const { BulkError, checkFiles, checkLog, isLog, readLog, readMeta } = await import('@tessera/backup');
    const bar = progressBar('verify');
    const check = async () => {
      if (await isLog(storage)) {
        const log = await readLog(storage);
        const files = log.flushes.reduce((sum, flush) => sum + flush.files.length + 1, 0);
        return { files, flaws: await checkLog(storage, log, cipher, bar.update) };
      }
      const meta = await readMeta(storage, cipher);
      return { files: meta.files.length, flaws: await checkFiles(storage, meta, bar.update) };
    };
    const { files, flaws } = await check().finally(() => bar.stop());
    if (options.json === true) print(json({ files, flaws }));
    else for (const { name, flaw } of flaws) print(`${name}: ${flaw}`);
    if (flaws.length > 0)
      throw new BulkError('Backup:Damaged', `${flaws.length} of ${files} files can not be restored`);
    if (options.json !== true) print(`${files} files are as they were written`);
  });
}

interface Row {
  readonly place: string;
  readonly kind: string;
  readonly ts?: bigint;
  readonly since?: bigint;
  readonly pairs?: number;
  readonly bytes?: number;
  readonly flaw?: string;
}

export function listCommand(): Command {
  const command = new Command('list')
    .description('the backups below a directory or a prefix of a bucket')
    .argument('<place>', PLACE);
  return placeOptions(command).action(async (text: string, options: PlaceOptions) => {
    const { storage, cipher } = await openPlace(text, options);
    const { LOCK_FILE, META_FILE, readMeta } = await import('@tessera/backup');
    const names = (await storage.list('')).map(({ name }) => name);
    const found = names.filter((name) => name.split('/').at(-1) === META_FILE);
    const rows = await Promise.all(
      found.map(async (name): Promise<Row> => {
        const place = name.slice(0, -META_FILE.length).replace(/\/$/, '') || '.';
        try {
          const { startVersion, endVersion, isRawKv, files } = await readMeta(storage, undefined, name).catch(() =>
            readMeta(storage, cipher, name),
          );
          if (endVersion === 0n && files.length === 0) return { place, kind: 'log', since: startVersion };
          const sum = (of: 'size' | 'totalKvs'): number => files.reduce((total, file) => total + file[of], 0);
          const kind = isRawKv ? 'raw' : startVersion === 0n ? 'full' : 'changes';
          return { place, kind, ts: endVersion, since: startVersion, pairs: sum('totalKvs'), bytes: sum('size') };
        } catch (error) {
          return { place, kind: 'unreadable', flaw: (error as Error).message };
        }
      }),
    );
    const locks = names
      .filter((name) => name.split('/').at(-1) === LOCK_FILE)
      .map((name) => name.slice(0, -LOCK_FILE.length));
    const unfinished = locks.filter((folder) => !found.includes(`${folder}${META_FILE}`));
    const all: Row[] = [
      ...rows,
      ...unfinished.map((folder) => ({ place: folder.replace(/\/$/, '') || '.', kind: 'unfinished' })),
    ];
    if (options.json === true) return print(json(all));
    if (all.length === 0) return print(`no backups in ${storage.url}`);
    for (const row of all) {
      const { place, kind, ts, pairs, bytes = 0, flaw } = row;
      const told = ts === undefined ? (flaw ?? '') : `${timeText(ts)}  ${pairs} pairs  ${formatSize(bytes)}`;
      print(`${place}  ${kind}  ${told}`.trimEnd());
    }
  });
}
