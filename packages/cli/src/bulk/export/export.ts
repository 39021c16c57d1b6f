/** `tessera export` writes the key-value pairs of a snapshot to a CSV, TSV, JSON or hexadecimal file. */
import { formatSize, plural, prefixEnd, utf8 } from '@tessera/base';
import type { Client } from '@tessera/client';
import { Command, Option } from 'commander';
import { UsageError } from '../../common/failure.ts';
import { terminal } from '../../common/terminal.ts';
import { type DatabaseOptions, withDatabase, withDatabaseOptions } from '../database.ts';
import { warnIfInDatabase } from '../destination.ts';
import { FORMATS, type Format, formatOfName } from '../formats/formats.ts';
import { progressBar } from '../progress.ts';
import { createEncoder, type Encoder, type EncoderOptions } from './export-encoder.ts';
import { OutputFile } from './output-file.ts';

const PAGE_PAIRS = 2000;
/** Encoded records are written in chunks of about this many characters. */
const WRITE_LENGTH = 256 * 1024;

interface ExportFlags extends DatabaseOptions, EncoderOptions {
  readonly table?: string;
  readonly raw?: boolean;
  readonly format?: Format;
  readonly prefix?: string;
  readonly start?: string;
  readonly end?: string;
}

type Pairs = AsyncIterable<{ readonly key: Uint8Array; readonly value: Uint8Array }>;

export function exportCommand(): Command {
  const formatHelp = 'file format (default: from the file name, otherwise pairs, which is hexadecimal)';
  const command = new Command('export')
    .description('write the key-value pairs or the table rows of a consistent snapshot to a file')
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
    .addOption(new Option('--format <format>', formatHelp).choices(FORMATS))
    .option('--prefix <key>', 'export only the keys with this prefix')
    .option('--start <key>', 'first key of the range (inclusive)')
    .option('--end <key>', 'end of the range (exclusive)')
    .option(
      '--columns <names>',
      'write these fields of JSON values as CSV columns, or these columns of a --table; separated by commas',
      parseColumns,
    )
    .option('--no-escape-formulas', 'do not put an apostrophe before CSV fields that start with =, +, - or @')
    .option('--bom', 'start a CSV file with a byte order mark, by which Excel recognizes UTF-8');
  return withDatabaseOptions(command).action(async (path: string, options: ExportFlags) => {
    const { table } = options;
    if (path !== '-') await warnIfInDatabase(path);
    if (table !== undefined) return await (await import('./table-export.ts')).exportTable(table, path, options);
    if (options.prefix !== undefined && (options.start ?? options.end) !== undefined) {
      throw new UsageError('--prefix cannot be combined with --start or --end');
    }
    const encoder = createEncoder(options.format ?? formatOfName(path) ?? 'pairs', options);
    await withDatabase(
      { ...options, detectFor: options.raw === true ? 'raw' : 'transactional' },
      async (client, signal) => await writeFile(path, await scan(client, options), encoder, signal),
      'nothing was exported',
    );
  });
}

async function writeFile(path: string, source: Pairs, encoder: Encoder, signal: AbortSignal): Promise<void> {
  const file = new OutputFile(path);
  const bar = progressBar('export');
  let [pairs, bytes] = [0, 0];
  const write = async (text: string): Promise<void> => {
    signal.throwIfAborted();
    bytes += Buffer.byteLength(text);
    await file.write(text);
    bar.update({ done: pairs, total: pairs, bytes });
  };
  try {
    let chunk = encoder.header;
    for await (const { key, value } of source) {
      pairs++;
      chunk += encoder.encode(key, value);
      if (chunk.length < WRITE_LENGTH) continue;
      await write(chunk);
      chunk = '';
    }
    await write(chunk + encoder.finish((message) => terminal.err(`warning: ${message}\n`)));
    await file.finish();
  } finally {
    bar.stop();
    file.discard();
  }
  terminal.err(`${plural(pairs, 'pair')}, ${formatSize(bytes)}\n`);
}

async function scan(client: Client, { raw, prefix, start, end }: ExportFlags): Promise<Pairs> {
  const after = prefix === undefined ? new Uint8Array(0) : prefixEnd(utf8(prefix));
  const [first, last] = [prefix ?? start, after.length > 0 ? after : end];
  const range = {
    ...(first !== undefined && { start: first }),
    ...(last !== undefined && { end: last }),
    pageSize: PAGE_PAIRS,
  };
  if (raw === true) return client.raw.scan(range);
  return (await client.snapshot(undefined, { notFillCache: true, priority: 'low' })).scan(range);
}

function parseColumns(text: string): string[] {
  const columns = text.split(',').map((name) => name.trim());
  if (columns.includes('')) throw new UsageError(`--columns has an empty name: "${text}"`);
  return columns;
}
