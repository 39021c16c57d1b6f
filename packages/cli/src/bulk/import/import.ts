/**
 * `tessera import` loads the records of data files as key-value pairs: by SST ingestion, or by ordinary writes if few.
 */

import { formatSize, parseSize, plural } from '@tessera/base';
import type { Client } from '@tessera/client';
import { inKeyspace, keyLayoutOf } from '@tessera/client/extension';
import {
  DASH_MEANINGS,
  DATE_ORDERS,
  DECIMAL_SEPARATORS,
  FORMATS,
  LINE_ENDINGS,
  Locale,
  notationFlagIn,
  QUOTINGS,
  RECORD_LENGTH_MAX,
  TRAILING_MINUS_MEANINGS,
} from '@tessera/file-formats';
import { TIME_UNITS } from '@tessera/file-formats/table-values';
import { Command, Option } from 'commander';
import { type AppFlags, appOption, namespaceOption, tableNameOf } from '../../common/app-options.ts';
import { isV1KeyInV2, needsKeyspace } from '../../common/connect-detecting.ts';
import { UsageError } from '../../common/failure.ts';
import { parsePositive } from '../../common/options.ts';
import { json, print, terminal } from '../../common/terminal.ts';
import { type DatabaseOptions, withDatabase, withDatabaseOptions } from '../database.ts';
import { entryNamespaceOf } from '../entry-options.ts';
import { progressBar } from '../progress.ts';
import { ImportSource } from './import-source.ts';
import { PairSorter } from './pair-sorter.ts';
import { PairWriter } from './pair-writer.ts';
import type { RowOptions } from './row-source.ts';

const MIB = 1024 * 1024;
/** A record must fit in a string, and V8 limits strings to just under twice this length. */
const RECORD_SIZE_OPTION_MAX = 256 * MIB;

const ENTRY_FLAGS = [
  'format',
  'encoding',
  'skipLines',
  'strict',
  'maxRecordSize',
  'allowDuplicates',
  'allowRounding',
  'dryRun',
  'json',
];
const TABLE_FLAGS = ['definition', 'skipColumns', 'rename', 'omittedColumns', 'unixTime', 'allowRounding'] as const;

interface ImportFlags extends DatabaseOptions, RowOptions, AppFlags {
  readonly table?: string;
  readonly definition?: string;
  readonly raw?: boolean;
  readonly ttl?: string;
  readonly dryRun?: boolean;
  readonly json?: boolean;
}

export function importCommand(): Command {
  const command = new Command('import')
    .description(
      'load the entries of an application, the rows of a table or key-value pairs from CSV, TSV, JSON or files written by tessera export',
    )
    .argument('<files...>', 'data files, optionally compressed with gzip or Zstandard; - is standard input')
    .addOption(
      new Option('--table <name>', 'upsert the records as rows of this table').conflicts([
        'raw',
        'key',
        'value',
        'hex',
        'ttl',
      ]),
    )
    .option('--definition <file>', 'create the --table from this output of tessera ctl table describe --json')
    .option('--skip-columns <names>', 'fields that are not imported into the --table, separated by commas')
    .option(
      '--rename <field=column>',
      'import a field into a column of the --table that has another name (repeatable)',
      parseRenaming,
    )
    .addOption(
      new Option(
        '--omitted-columns <rule>',
        'whether an existing row of the --table keeps the columns that its record lacks, or gets their defaults (default: keep)',
      ).choices(['keep', 'reset']),
    )
    .addOption(
      new Option('--unix-time <unit>', 'read numbers in the datetime columns of a --table as Unix timestamps').choices(
        TIME_UNITS,
      ),
    )
    .option(
      '--columns <names>',
      'the fields of a CSV file for a --table that has no header, separated by commas',
      (text) => text.split(','),
    )
    .option('--null <text>', "null marker in the CSV file of a --table, such as '\\N', NULL or '' (default: detected)")
    .addOption(
      new Option(
        '--quoting <style>',
        'how a CSV file protects separators and line breaks in a field (default: quotes)',
      ).choices(QUOTINGS),
    )
    .addOption(
      new Option(
        '--line-ending <ending>',
        'how the lines of a file with --quoting end; with lf, a carriage return is data (default: detected)',
      ).choices(LINE_ENDINGS),
    )
    .addOption(
      new Option('--dash <meaning>', 'what a lone dash means in a number column of the CSV file of a --table').choices(
        DASH_MEANINGS,
      ),
    )
    .addOption(
      new Option(
        '--decimal-separator <name>',
        'decimal separator in the CSV file of a --table (default: detected)',
      ).choices(DECIMAL_SEPARATORS),
    )
    .addOption(
      new Option(
        '--trailing-minus <meaning>',
        'whether 500- in the CSV file of a --table is a negative or a whole amount',
      ).choices(TRAILING_MINUS_MEANINGS),
    )
    .addOption(
      new Option(
        '--date-order <order>',
        'order of day, month and year in the CSV file of a --table (default: detected)',
      ).choices(DATE_ORDERS),
    )
    .option(
      '--century-start <year>',
      'earliest year that a two-digit year in the CSV file of a --table can mean',
      parseYear,
    )
    .option(
      '--locale <tag>',
      'locale of the numbers, currencies and dates in the CSV file of a --table, such as de-CH',
      (tag) => new Locale(tag),
    )
    .option('--raw', 'write with the raw KV API instead of transactions')
    .addOption(new Option('--format <format>', 'file format (default: from the file name)').choices(FORMATS))
    .option('--key <template>', 'key template with column names in braces, such as "user/{id}" (default: {key})')
    .option('--value <template>', 'value template (default: {value}, or the whole record as JSON)')
    .option('--hex', 'decode keys and values from hexadecimal')
    .option('--encoding <name>', 'text encoding, such as windows-1252 (default: UTF-8 or UTF-16, detected)')
    .option('--separator <character>', 'CSV field separator (default: detected from the header)')
    .option('--trim', 'remove spaces around unquoted CSV fields (default: only if the header has them)')
    .option('--no-trim', 'keep spaces around CSV fields')
    .option('--escape-formulas', "read the CSV field '=x as =x (default: only if the first column is named key)")
    .option('--no-escape-formulas', 'keep leading apostrophes in CSV fields')
    .option('--skip-lines <lines>', 'lines that are not records, such as 2,40-42', parseLines)
    .option('--allow-duplicates', 'skip the duplicate check: the last record of a key wins, and all are counted')
    .option(
      '--allow-rounding',
      'round the numbers and truncate the times that are too precise for a column or an entry',
    )
    .option('--allow-summary-rows', 'import the CSV rows that look like totals or units as records')
    .option('--skip-unnamed-columns', 'ignore the CSV columns that have no name in the header')
    .option('--strict', 'fail on the first warning, such as a repeated record or a time without a time zone')
    .option(
      '--max-record-size <size>',
      `maximum length of a row or JSON object (default: ${formatSize(RECORD_LENGTH_MAX)})`,
      parseRecordSize,
    )
    .option('--ttl <seconds>', 'time to live of the imported keys; requires --raw')
    .option('--dry-run', 'print the key-value pairs, entries or rows as JSON Lines and write nothing')
    .option('--json', 'print the result as JSON')
    .addOption(appOption('entries, or the --table,'))
    .addOption(namespaceOption());
  return withDatabaseOptions(command).action(async (paths: readonly string[], options: ImportFlags) => {
    const { table } = options;
    if (table !== undefined)
      return await (await import('./table-import.ts')).importTable(tableNameOf(options, table), paths, options);
    const namespace = entryNamespaceOf(command, ENTRY_FLAGS);
    if (namespace !== undefined)
      return await (await import('./entry-import.ts')).importEntries(namespace, paths, options);
    const { quoting: _, ...others } = options;
    const flag =
      TABLE_FLAGS.find((name) => options[name] !== undefined)
        ?.replace(/[A-Z]/g, '-$&')
        .toLowerCase()
        .replace(/^/, '--') ?? notationFlagIn(others);
    if (flag !== undefined) throw new UsageError(`${flag} requires --table`);
    const ttlSeconds = options.ttl === undefined ? undefined : parsePositive('--ttl', options.ttl);
    if (ttlSeconds !== undefined && options.raw !== true) throw new UsageError('--ttl requires --raw');
    const source = new ImportSource(paths, options);
    if (options.dryRun === true) await printPairs(source);
    else await load(source, options, ttlSeconds);
  });
}

async function printPairs(source: ImportSource): Promise<void> {
  const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
  for await (const pairs of source.read()) {
    for (const { key, value } of pairs)
      print(JSON.stringify({ key: decoder.decode(key), value: decoder.decode(value) }));
  }
}

async function load(source: ImportSource, options: ImportFlags, ttlSeconds: number | undefined): Promise<void> {
  const partial = 'some of the records may have been imported; run the command again to import all of them';
  await withDatabase(
    { ...options, createIfMissing: true, detectFor: options.raw === true ? 'raw' : undefined },
    async (client, signal) => {
      let bar = progressBar('read');
      const slower = (why: string): void =>
        terminal.err(`${why}\nContinuing with ordinary writes, which are slower.\n`);
      const onNoSpace = (why: string): void =>
        terminal.err(
          `Sorting in parts, which costs the stores more: ${why}. Set TMPDIR to a writable directory with more space.\n`,
        );
      using sorter = new PairSorter({ onNoSpace });
      let writer: PairWriter | undefined;
      try {
        for await (const pairs of source.read(signal)) {
          if (pairs.length === 0) continue;
          const settings = { raw: options.raw, ttlSeconds, signal, slower };
          writer ??= await PairWriter.open(await clientFor(client, options, pairs), settings);
          for (const pair of pairs) {
            if (sorter.add(pair)) await writer.addAll(sorter.drain());
          }
          bar.update({ ...source.progress, bytes: source.bytes });
        }
        bar.stop();
        bar = progressBar('import');
        const total = Math.ceil(source.bytes / MIB);
        await writer?.addAll(sorter.drain(), (bytes) =>
          bar.update({ done: Math.min(total, Math.floor(bytes / MIB)), total, bytes }),
        );
        await writer?.finish();
      } catch (error) {
        // A batch that has failed may be written in part.
        const written = writer?.pairs ? `up to ${plural(writer.pairs, 'pair was', 'pairs were')}` : '0 pairs were';
        terminal.err(`The import is incomplete: ${written} written.\n`);
        throw error;
      } finally {
        bar.stop();
        writer?.close();
      }
      const { pairs, bytes, duplicates } = source;
      const replaced = duplicates === 0 ? '' : ` (${duplicates} more repeated an earlier record)`;
      if (options.json !== true) print(`${plural(pairs, 'pair')}, ${formatSize(bytes)}${replaced}`);
      else print(json({ pairs, bytes, duplicates, warnings: source.warnings.count }));
    },
    partial,
  );
}

/** In API V2, transactional keys go to the default keyspace, unless the first ones are all valid keys of API V1. */
async function clientFor(client: Client, flags: ImportFlags, first: readonly { key: Uint8Array }[]): Promise<Client> {
  if (flags.raw === true || flags.apiVersion !== undefined || keyLayoutOf(client).apiVersion === 2) return client;
  if (flags.embedded !== undefined || !(await needsKeyspace(client, 'raw'))) return client;
  if (!first.every(({ key }) => isV1KeyInV2(key))) return inKeyspace(client, 0);
  terminal.err('The keys begin with "m" or "t" and are imported as API V1 keys. To use a keyspace, add --keyspace.\n');
  return client;
}

function parseLines(text: string): [first: number, last: number][] {
  return text.split(',').map((part) => {
    const [, first, last = first] = /^\s*([1-9]\d*)(?:-(\d+))?\s*$/.exec(part) ?? [];
    if (!(Number(first) <= Number(last))) {
      throw new UsageError(`--skip-lines expects line numbers or ranges such as 2,40-42, got "${text}"`);
    }
    return [Number(first), Number(last)];
  });
}

function parseRenaming(text: string, earlier: RowOptions['rename'] = []): NonNullable<RowOptions['rename']> {
  const [, field, column] = /^(.+)=([^=]+)$/s.exec(text) ?? [];
  if (field !== undefined && column !== undefined) return [...earlier, [field, column]];
  throw new UsageError(`--rename expects a field and a column, such as "Customer No=id", got "${text}"`);
}

function parseYear(text: string): number {
  if (/^[1-8]\d{3}$/.test(text)) return Number(text);
  throw new UsageError(`--century-start expects a year such as 1950, got "${text}"`);
}

function parseRecordSize(text: string): number {
  const size = parseSize(text) ?? 0;
  if (size >= 1024 && size <= RECORD_SIZE_OPTION_MAX) return size;
  throw new UsageError(
    `--max-record-size expects a size from 1KiB to ${formatSize(RECORD_SIZE_OPTION_MAX)}, got "${text}"`,
  );
}
