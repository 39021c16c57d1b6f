/** Turns the files of an import into key-value pairs, and counts what the database will hold afterwards. */
import { statSync } from 'node:fs';
import { crc32 } from 'node:zlib';
import type { Pair } from '@tessera/backup';
import { fromHex, offHeap } from '@tessera/base';
import {
  csvRecords,
  FORMATS,
  type Format,
  fieldName,
  formatOfName,
  HexParser,
  JsonParser,
  looksLikeHexPairs,
  type NotationOptions,
  type SourceRecord,
  shown,
  shownNames,
  Template,
  TextFile,
  Warnings,
} from '@tessera/file-formats';
import { UsageError } from '../../common/failure.ts';
import { printWarning, terminal } from '../../common/terminal.ts';
import { DuplicateKeys, reportDuplicate } from './duplicate-keys.ts';

const MIB = 2 ** 20;
const [KEY, VALUE] = [new Template('{key}'), new Template('{value}')];

export interface SourceOptions extends Pick<NotationOptions, 'quoting'> {
  readonly format?: Format;
  readonly key?: string;
  readonly value?: string;
  readonly hex?: boolean;
  readonly encoding?: string;
  readonly separator?: string;
  readonly trim?: boolean;
  readonly escapeFormulas?: boolean;
  /** Inclusive ranges of line numbers. */
  readonly skipLines?: readonly (readonly [first: number, last: number])[];
  readonly maxRecordSize?: number;
  readonly allowDuplicates?: boolean;
  readonly allowRounding?: boolean;
  readonly allowSummaryRows?: boolean;
  readonly skipUnnamedColumns?: boolean;
  readonly strict?: boolean;
}

export class ImportSource {
  /** The number and size of the key-value pairs read so far, without repeated ones. */
  pairs = 0;
  bytes = 0;
  /** The number of records that repeat an earlier one. */
  duplicates = 0;
  readonly warnings: Warnings;
  readonly #paths: readonly string[];
  readonly #options: SourceOptions;
  readonly #key: Template;
  readonly #value: Template | undefined;
  readonly #sizeBytes: number;
  #finishedBytes = 0;
  #file: TextFile | undefined;

  constructor(paths: readonly string[], options: SourceOptions) {
    this.#paths = paths;
    this.#options = options;
    this.#key = options.key === undefined ? KEY : new Template(options.key);
    this.#value = options.value === undefined ? undefined : new Template(options.value);
    this.warnings = new Warnings(options.strict === true, printWarning);
    this.#sizeBytes = paths.reduce((sum, path) => sum + (path === '-' ? 0 : sizeOf(path)), 0);
    checkOptions(paths, options);
  }

  /** The progress in MiB. The size of standard input is unknown. */
  get progress(): { readonly done: number; readonly total: number } {
    const done = Math.ceil((this.#finishedBytes + (this.#file?.readBytes ?? 0)) / MIB);
    return { done, total: Math.max(done, Math.ceil(this.#sizeBytes / MIB)) };
  }

  /** Yields the pairs of all files in batches, in their original order and including duplicates. */
  async *read(signal?: AbortSignal): AsyncGenerator<readonly Pair[]> {
    const { encoding, maxRecordSize, allowDuplicates, hex } = this.#options;
    using keys = allowDuplicates === true ? undefined : this.#duplicateKeys();
    for (const [index, path] of this.#paths.entries()) {
      const file = new TextFile(path, { encoding, recordLengthMax: maxRecordSize });
      this.#finishedBytes += this.#file?.readBytes ?? 0;
      this.#file = file;
      const format = await this.#formatOf(path, file);
      for await (const records of this.#records(file, format)) {
        signal?.throwIfAborted();
        if (this.pairs === 0 && this.#key === KEY && records[0]?.json?.startsWith('{"key":[')) {
          terminal.err(
            `warning: ${file.name} looks like exported entries, which open() finds only if you import them with --app or --namespace\n`,
          );
        }
        yield records.map((record) => {
          const pair =
            format === 'pairs'
              ? this.#pair(file, record, KEY, VALUE, true)
              : this.#pair(file, record, this.#key, this.#value, hex === true);
          const sizeBytes = pair.key.length + pair.value.length;
          this.pairs++;
          this.bytes += sizeBytes;
          keys?.add(pair.key, { file: index, line: record.line, sizeBytes, checksum: crc32(offHeap(pair.value)) });
          return pair;
        });
      }
    }
    await keys?.finish(signal);
    this.warnings.finish();
  }

  #duplicateKeys(): DuplicateKeys {
    return new DuplicateKeys((key, earlier, later) => {
      this.pairs--;
      this.bytes -= earlier.sizeBytes;
      this.duplicates++;
      const what = `key ${shown(key.toString())}`;
      reportDuplicate(this.#paths, this.warnings, { earlier, later, what, remedy: 'Add a column to --key' });
    });
  }

  async #formatOf(path: string, file: TextFile): Promise<Format> {
    const { format = formatOfName(path), key, value } = this.#options;
    if (format !== undefined) return format;
    // `tessera export` writes hexadecimal pairs to a file with any other name.
    if (key === undefined && value === undefined && looksLikeHexPairs(await file.head())) return 'pairs';
    if (/\.txt(\.gz|\.zst)?$/i.test(path)) return 'csv';
    throw new UsageError(`the format of ${file.name} is unknown: specify --format ${FORMATS.join(', ')}`);
  }

  #records(file: TextFile, format: Format): AsyncIterable<readonly SourceRecord[]> {
    const { skipLines = [], separator, trim, escapeFormulas } = this.#options;
    const isSkipped = (line: number): boolean => skipLines.some(([first, last]) => first <= line && line <= last);
    if (format === 'pairs') return file.records(new HexParser(file, isSkipped));
    if (format === 'jsonl' || format === 'json') return file.records(new JsonParser(file, isSkipped));
    return csvRecords(file, {
      columns: [...this.#key.columns, ...(this.#value?.columns ?? [])],
      // A value template selects its columns.
      skipsUnnamedColumns: this.#value !== undefined || this.#options.skipUnnamedColumns === true,
      allowsSummaryRows: this.#options.allowSummaryRows === true,
      quoting: this.#options.quoting,
      warnings: this.warnings,
      isSkipped,
      separator: separator === '\\t' || separator === 'tab' ? '\t' : separator,
      trim,
      escapeFormulas,
    });
  }

  #pair(file: TextFile, record: SourceRecord, key: Template, value: Template | undefined, isHex: boolean): Pair {
    const { line, fields } = record;
    const parts = valuesOf(file, record, key);
    const empty = parts.indexOf('');
    if (empty !== -1) {
      const problem = `the key column ${shown(key.columns[empty] ?? '')} is empty`;
      if (parts.join('') === '') throw file.error(line, `${problem}. Fill it in, or use --skip-lines ${line}`);
      this.warnings.add(`${file.where(line)}: ${problem}`);
    }
    // A record that has exactly the fields "key" and "value" is the key-value pair itself.
    const isPair = fields.size === 2 && ['key', 'value'].every((name) => fieldName(record, name) !== undefined);
    const template = value ?? (isPair ? VALUE : undefined);
    const text = template?.fill(valuesOf(file, record, template)) ?? record.json;
    return {
      key: bytesOf(file, line, key.fill(parts), isHex),
      value: bytesOf(file, line, text ?? JSON.stringify(Object.fromEntries(fields)), isHex),
    };
  }
}

function valuesOf(file: TextFile, record: SourceRecord, { columns }: Template): string[] {
  return columns.map((column) => {
    const name = fieldName(record, column);
    const value = name === undefined ? undefined : record.fields.get(name);
    if (value !== undefined) return value;
    if (name !== undefined) throw file.error(record.line, `the field ${shown(name)} is null`);
    throw file.error(
      record.line,
      `there is no field ${shown(column)}. The record has ${shownNames(record.fields.keys())}`,
    );
  });
}

function bytesOf(file: TextFile, line: number, text: string, isHex: boolean): Uint8Array {
  if (!text.isWellFormed())
    throw file.error(line, `${shown(text)} has an unpaired surrogate, which UTF-8 cannot encode`);
  const bytes = isHex ? fromHex(text) : pooledUtf8(text);
  if (bytes === undefined) throw file.error(line, `${shown(text)} is not hexadecimal`);
  return bytes;
}

/** Encodes into Node's buffer pool. `TextEncoder` allocates memory for each string, which would dominate an import. */
function pooledUtf8(text: string): Uint8Array {
  const { buffer, byteOffset, length } = Buffer.from(text);
  return new Uint8Array(buffer, byteOffset, length);
}

/** Also reports a missing file before anything is imported. */
export function sizeOf(path: string): number {
  try {
    return statSync(path).size;
  } catch (error) {
    throw new UsageError(`cannot read ${path}: ${(error as Error).message}`);
  }
}

/** Rejects the options that would have no effect on any of the files. */
export function checkOptions(paths: readonly string[], options: SourceOptions): void {
  const formats = paths.map((path) => options.format ?? formatOfName(path) ?? 'csv');
  const hasCsv = formats.includes('csv') || formats.includes('tsv');
  if (!hasCsv && (options.separator ?? options.trim ?? options.escapeFormulas) !== undefined) {
    throw new UsageError('--separator, --trim and --escape-formulas apply only to CSV and TSV files');
  }
  if (!hasCsv && (options.quoting ?? options.allowSummaryRows ?? options.skipUnnamedColumns) !== undefined) {
    throw new UsageError('--quoting, --allow-summary-rows and --skip-unnamed-columns apply only to CSV and TSV files');
  }
  if (formats.every((format) => format === 'pairs') && (options.key ?? options.value) !== undefined) {
    throw new UsageError('--key and --value do not apply to the pairs format, which has no columns');
  }
  if (options.key === '') throw new UsageError('--key must not be empty');
  if (options.separator !== undefined && !/^[^"\r\n]+$/.test(options.separator)) {
    throw new UsageError('--separator must not be empty or contain a quote or a line break');
  }
  if (options.skipLines !== undefined && paths.length > 1) {
    throw new UsageError('--skip-lines applies to a single file: import the files one at a time');
  }
}
