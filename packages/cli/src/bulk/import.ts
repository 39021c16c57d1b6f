/** `tessera import`: records of data files become pairs. Large files are loaded by tables, small ones by ordinary writes. */
import { statSync } from 'node:fs';
import type { Pair } from '@tessera/backup';
import { formatSize, fromHex, utf8 } from '@tessera/base';
import { Command, Option } from 'commander';
import { UsageError } from '../failure.ts';
import { parsePositive } from '../options.ts';
import { json, print, terminal } from '../terminal.ts';
import { type DatabaseOptions, withDatabase, withDatabaseOptions } from './database.ts';
import { PairWriter } from './pair-writer.ts';
import { progressBar } from './progress.ts';
import { csvRecords, FORMATS, type Format, jsonRecords, pairRecords, type Record } from './records.ts';
import { Template } from './template.ts';
import { openText, type TextFile } from './text-lines.ts';

interface ImportFlags extends DatabaseOptions {
  readonly raw?: boolean;
  readonly format?: Format;
  readonly key?: string;
  readonly value?: string;
  readonly hex?: boolean;
  readonly encoding?: string;
  readonly separator?: string;
  readonly ttl?: string;
  readonly dryRun?: boolean;
  readonly json?: boolean;
}

export function importCommand(): Command {
  const command = new Command('import')
    .description('load pairs from CSV, JSON lines or the files of tessera export')
    .argument('<files...>', 'data files, also .gz and .zst; - is standard input')
    .option('--raw', 'raw pairs instead of transactional ones')
    .addOption(new Option('--format <format>', 'default: by the name of the file').choices(FORMATS))
    .option('--key <template>', 'what keys are made of, such as "user/{id}" (default: {key})')
    .option('--value <template>', 'what values are made of (default: {value}, or the whole record as JSON)')
    .option('--hex', 'keys and values are hex')
    .option('--encoding <name>', 'such as windows-1252 (default: what the file says, or UTF-8)')
    .option('--separator <character>', 'between fields of CSV (default: what the header shows)')
    .option('--ttl <seconds>', 'raw pairs expire after so long')
    .option('--dry-run', 'print the pairs, as JSON lines, and write nothing')
    .option('--json', 'print the result as JSON');
  return withDatabaseOptions(command).action(async (paths: readonly string[], options: ImportFlags) => {
    const ttlSeconds = options.ttl === undefined ? undefined : parsePositive('--ttl', options.ttl);
    if (ttlSeconds !== undefined && options.raw !== true) throw new UsageError('--ttl is for raw pairs: add --raw');
    if (options.dryRun === true) {
      const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
      for await (const pairs of pairsOf(paths, options)) {
        for (const { key, value } of pairs) {
          print(JSON.stringify({ key: decoder.decode(key), value: decoder.decode(value) }));
        }
      }
      return;
    }
    await withDatabase(
      { ...options, createIfMissing: true },
      async (client, signal) => {
        const bar = progressBar('import');
        const slower = (why: string): void => terminal.err(`${why}\nOrdinary writes go on, which takes longer.\n`);
        const writer = await PairWriter.open(client, { raw: options.raw, ttlSeconds, signal, slower });
        const reading = new Reading(paths);
        try {
          for await (const pairs of pairsOf(paths, options, reading)) {
            for (const pair of pairs) {
              if (writer.add(pair)) await writer.load();
            }
            bar.update({ ...reading.step, bytes: writer.bytes });
            signal.throwIfAborted();
          }
          await writer.finish();
        } finally {
          bar.stop();
          writer.close();
        }
        const { pairs, bytes } = writer;
        print(options.json === true ? json({ pairs, bytes }) : `${pairs} pairs, ${formatSize(bytes)}`);
      },
      'a part of the pairs is there; the same command writes them over',
    );
  });
}

/** How much of the files was read. */
class Reading {
  #sizeBytes = 0;
  #readBytes = 0;
  #file: TextFile | undefined;

  constructor(paths: readonly string[]) {
    for (const path of paths)
      this.#sizeBytes += path === '-' ? 0 : (statSync(path, { throwIfNoEntry: false })?.size ?? 0);
  }

  begin(file: TextFile): void {
    this.#readBytes += this.#file?.readBytes() ?? 0;
    this.#file = file;
  }

  /** In MiB. Of standard input nobody knows how much there is. */
  get step(): { readonly done: number; readonly total: number } {
    const done = Math.ceil((this.#readBytes + (this.#file?.readBytes() ?? 0)) / 2 ** 20);
    return { done, total: Math.max(done, Math.ceil(this.#sizeBytes / 2 ** 20)) };
  }
}

/** As many at a time as a piece of a file has. */
async function* pairsOf(
  paths: readonly string[],
  options: ImportFlags,
  reading = new Reading(paths),
): AsyncGenerator<readonly Pair[]> {
  const bytesOf = (text: string, where: string): Uint8Array => {
    const bytes = options.hex === true ? fromHex(text) : utf8(text);
    if (bytes === undefined) throw new UsageError(`${where}: "${text.slice(0, 40)}" is not hex`);
    return bytes;
  };
  const key = new Template(options.key ?? '{key}');
  const value = options.value === undefined ? undefined : new Template(options.value);
  const pairOf = (record: Record): Pair => ({
    key: bytesOf(key.fill(record.fields, record.where), record.where),
    value: bytesOf(valueOfRecord(record, value), record.where),
  });
  for (const path of paths) {
    const format = options.format ?? formatOf(path);
    const file = openText(path, options.encoding);
    reading.begin(file);
    const toPair = format === 'pairs' ? hexPair : pairOf;
    for await (const records of recordsOf(file, format, [...key.columns, ...(value?.columns ?? [])], options)) {
      yield records.map((record) => {
        const pair = toPair(record);
        if (pair.key.length === 0) throw new UsageError(`${record.where}: the key is empty`);
        return pair;
      });
    }
  }
}

function valueOfRecord({ fields, text, where }: Record, value: Template | undefined): string {
  if (value !== undefined) return value.fill(fields, where);
  // Two columns that say so are the pair itself.
  if (fields.size === 2 && fields.has('key') && fields.has('value')) return fields.get('value') ?? '';
  return text ?? JSON.stringify(Object.fromEntries(fields));
}

function hexPair({ fields, where }: Record): Pair {
  const [key, value] = [fromHex(fields.get('key') ?? ''), fromHex(fields.get('value') ?? '')];
  if (key === undefined || value === undefined)
    throw new UsageError(`${where}: a line has a key and a value, both in hex`);
  return { key, value };
}

function recordsOf(
  file: TextFile,
  format: Format,
  columns: readonly string[],
  { separator }: ImportFlags,
): AsyncGenerator<readonly Record[]> {
  if (format === 'pairs') return pairRecords(file);
  if (format === 'jsonl') return jsonRecords(file);
  const character = separator === '\\t' || separator === 'tab' ? '\t' : separator;
  return csvRecords(file, { separator: character, columns });
}

function formatOf(path: string): Format {
  const name = path.toLowerCase().replace(/\.(gz|zst)$/, '');
  if (/\.(csv|tsv|tab|txt)$/.test(name)) return 'csv';
  if (/\.(jsonl|ndjson|json)$/.test(name)) return 'jsonl';
  if (/\.pairs$/.test(name)) return 'pairs';
  throw new UsageError(`${path}: say what it holds by --format ${FORMATS.join(', ')}`);
}
