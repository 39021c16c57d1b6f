/** `tessera export` writes key-value pairs, entries or rows of a snapshot to a CSV, TSV, JSON or hexadecimal file. */

import { formatSize, fromUtf8, plural, prefixEnd, utf8 } from '@tessera/base';
import type { Client, ScanOptions } from '@tessera/client';
import { detectStorageApi } from '@tessera/client/api-version';
import { createEncoder, type EncoderOptions, FORMATS, type Format, formatOfName } from '@tessera/file-formats';
import { Command, Option } from 'commander';
import { type AppFlags, appOption, namespaceOption, tableNameOf } from '../../common/app-options.ts';
import { UsageError } from '../../common/failure.ts';
import { terminal } from '../../common/terminal.ts';
import { type DatabaseOptions, withDatabase, withDatabaseOptions } from '../database.ts';
import { warnIfInDatabase } from '../destination.ts';
import { entryNamespaceOf } from '../entry-options.ts';
import { progressBar } from '../progress.ts';
import { OutputFile } from './output-file.ts';

const PAGE_PAIRS = 2000;
/** Encoded records are written in chunks of about this many characters. */
const WRITE_LENGTH = 256 * 1024;

interface ExportFlags extends DatabaseOptions, EncoderOptions, AppFlags {
  readonly table?: string;
  readonly raw?: boolean;
  readonly ttl: boolean;
  readonly format?: Format;
  readonly prefix?: string;
  readonly start?: string;
  readonly end?: string;
}

interface Pair {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

interface Text<T> {
  readonly header: string;
  encode(item: T): string;
  finish(): string;
}

export function exportCommand(): Command {
  const formatHelp = 'file format (default: from the file name, otherwise pairs, which is hexadecimal)';
  const command = new Command('export')
    .description(
      'write the entries of an application, the rows of a table or the key-value pairs of a consistent snapshot to a file',
    )
    .argument('<file>', 'a new file, compressed if its name ends in .gz or .zst; - is standard output')
    .addOption(
      new Option('--table <name>', 'export the rows of this table (default format: jsonl)').conflicts([
        'raw',
        'prefix',
        'start',
        'end',
      ]),
    )
    .option('--raw', 'export keys of the raw KV API, which has no snapshots')
    .option('--no-ttl', 'export raw keys that have a time to live as keys that never expire')
    .addOption(new Option('--format <format>', formatHelp).choices(FORMATS))
    .option(
      '--prefix <key>',
      'export only the keys with this prefix, which for entries is a JSON array such as ["users"]',
    )
    .option('--start <key>', 'first key of the range (inclusive)')
    .option('--end <key>', 'end of the range (exclusive)')
    .option(
      '--columns <names>',
      'write these fields of JSON values as CSV columns, or these columns of a --table; separated by commas',
      parseColumns,
    )
    .option('--no-escape-formulas', 'do not put an apostrophe before CSV fields that start with =, +, - or @')
    .option('--bom', 'start a CSV file with a byte order mark, by which Excel recognizes UTF-8')
    .addOption(appOption('entries, or the --table,'))
    .addOption(namespaceOption());
  return withDatabaseOptions(command).action(async (path: string, options: ExportFlags) => {
    const { table } = options;
    if (path !== '-') await warnIfInDatabase(path);
    if (table !== undefined)
      return await (await import('./table-export.ts')).exportTable(tableNameOf(options, table), path, options);
    const namespace = entryNamespaceOf(command, ['prefix', 'format'], formatOfName(path));
    if (namespace !== undefined) return await exportEntries(namespace, path, options);
    if (options.prefix !== undefined && (options.start ?? options.end) !== undefined) {
      throw new UsageError('--prefix cannot be combined with --start or --end');
    }
    const encoder = createEncoder(options.format ?? formatOfName(path) ?? 'pairs', options);
    await withDatabase(
      { ...options, detectFor: options.raw === true ? 'raw' : 'transactional' },
      async (client, signal) => {
        const finish = (): string => encoder.finish();
        const encode = ({ key, value }: Pair): string => encoder.encode(key, value);
        const source = await scan(client, options);
        const { count, bytes } = await writeFile(path, source, { header: encoder.header, encode, finish }, signal);
        terminal.err(`${plural(count, 'pair')}, ${formatSize(bytes)}\n`);
        if (count > 0) return;
        const advice = options.raw === true ? '' : '; for the entries of open(), add --app NAME or --namespace default';
        terminal.err(`warning: no key was found, so nothing was exported${advice}\n`);
      },
      'nothing was exported',
    );
  });
}

async function exportEntries(namespace: string, path: string, options: ExportFlags): Promise<void> {
  const { parsePrefix } = await import('@tessera/file-formats/entry-lines');
  const { entryLines } = await import('./entry-export.ts');
  const prefix = options.prefix === undefined ? [] : parsePrefix(options.prefix);
  await withDatabase(
    // In API V2, entries are always in a keyspace, as raw keys are.
    { ...options, detectFor: 'raw' },
    async (client, signal) => {
      const lines = { header: '', encode: (line: string) => line, finish: () => '' };
      const { count, bytes } = await writeFile(path, entryLines(client, namespace, prefix), lines, signal);
      terminal.err(`${plural(count, 'entry', 'entries')}, ${formatSize(bytes)}\n`);
      if (count > 0) return;
      const where = options.prefix === undefined ? '' : ` whose keys continue after the whole parts ${options.prefix}`;
      terminal.err(`warning: the namespace "${namespace}" has no entries${where}, so nothing was exported\n`);
    },
    'nothing was exported',
  );
}

async function writeFile<T>(
  path: string,
  source: AsyncIterable<T>,
  encoder: Text<T>,
  signal: AbortSignal,
): Promise<{ count: number; bytes: number }> {
  const file = new OutputFile(path);
  const bar = progressBar('export');
  let [count, bytes] = [0, 0];
  const write = async (text: string): Promise<void> => {
    signal.throwIfAborted();
    bytes += Buffer.byteLength(text);
    await file.write(text);
    bar.update({ done: count, total: count, bytes });
  };
  try {
    let chunk = encoder.header;
    for await (const item of source) {
      count++;
      chunk += encoder.encode(item);
      if (chunk.length < WRITE_LENGTH) continue;
      await write(chunk);
      chunk = '';
    }
    await write(chunk + encoder.finish());
    await file.finish();
  } finally {
    bar.stop();
    file.discard();
  }
  return { count, bytes };
}

async function scan(client: Client, { raw, ttl, prefix, start, end }: ExportFlags): Promise<AsyncIterable<Pair>> {
  const after = prefix === undefined ? new Uint8Array(0) : prefixEnd(utf8(prefix));
  const [first, last] = [prefix ?? start, after.length > 0 ? after : end];
  const range = {
    ...(first !== undefined && { start: first }),
    ...(last !== undefined && { end: last }),
    pageSize: PAGE_PAIRS,
  };
  if (raw === true) return ttl ? scanWithoutTtls(client, range) : client.raw.scan(range);
  return (await client.snapshot(undefined, { notFillCache: true, priority: 'low' })).scan(range);
}

/** No file format has TTLs, so a key that expires would be imported as one that never does. */
async function* scanWithoutTtls(client: Client, range: ScanOptions): AsyncIterable<Pair> {
  // A user whose role is limited to a prefix may not read the key of the probe.
  const hasTtls = (await detectStorageApi(client).catch(() => undefined)) !== 'V1';
  const ttlOf = ({ key }: Pair): Promise<number | undefined> =>
    client.raw
      .getTtl(key)
      .catch((error: Error) => (error.message.includes('ttl is not enabled') ? 0 : Promise.reject(error)));
  for await (const page of client.raw.scanPages(range)) {
    const ttls = hasTtls ? await Promise.all(page.map(ttlOf)) : page.map(() => 0);
    const expiring = page.find((_, i) => (ttls[i] ?? 0) > 0);
    if (expiring !== undefined) {
      throw new UsageError(
        `key ${JSON.stringify(fromUtf8(expiring.key))} has a time to live, which the file cannot hold; use "tessera backup --raw" or "tessera copy", or add --no-ttl`,
      );
    }
    // A key without a result has expired or was deleted since the scan.
    yield* page.filter((_, i) => ttls[i] !== undefined);
  }
}

function parseColumns(text: string): string[] {
  const columns = text.split(',').map((name) => name.trim());
  if (columns.includes('')) throw new UsageError(`--columns has an empty name: "${text}"`);
  return columns;
}
