/** `tessera import --table` upserts the records of data files as rows, in transactions that maintain the indexes. */

import { createReadStream, existsSync, readFileSync, statSync } from 'node:fs';
import { basename } from 'node:path';
import { addAbortSignal } from 'node:stream';
import { describeError, nameHint, plural } from '@tessera/base';
import {
  type AnyDefinition,
  type AnyTable,
  DuplicateRowError,
  InvalidArgumentError,
  type TableInfo,
  TxnTooLargeError,
} from '@tessera/client';
import { createWithDefaults, rowCheckOf } from '@tessera/client/extension';
import {
  type CsvLayout,
  csvRecords,
  FileNotation,
  fieldText,
  formatOfName,
  isJsonObject,
  isSameName,
  JsonParser,
  type NotationOptions,
  notationFlagIn,
  parseKeepingNumbers,
  type SourceRecord,
  shown,
  shownNames,
  TextFile,
  tidy,
  Warnings,
} from '@tessera/file-formats';
import { baseType, jsonRow, jsonValue, parseValue } from '@tessera/file-formats/table-values';
import { existingTable, tablesNear } from '../../common/existing-table.ts';
import { UsageError } from '../../common/failure.ts';
import { json, print, printWarning, terminal } from '../../common/terminal.ts';
import { type DatabaseOptions, withDatabase } from '../database.ts';
import { progressBar } from '../progress.ts';
import { DuplicateKeys } from './duplicate-keys.ts';
import { checkOptions, type SourceOptions, sizeOf } from './import-source.ts';
import { ScratchFile } from './scratch-file.ts';

const BATCH_ROWS = 500;
const PARTIAL = 'some of the rows were imported; run the command again to import all of them';

interface TableImportOptions extends DatabaseOptions, SourceOptions, NotationOptions {
  readonly definition?: string;
  readonly skipColumns?: string;
  readonly dryRun?: boolean;
  readonly json?: boolean;
}

type Description = Pick<TableInfo, 'definition' | 'defaults'>;

interface SourceRow {
  readonly row: Readonly<Record<string, unknown>>;
  readonly file: TextFile;
  readonly line: number;
}

export async function importTable(name: string, paths: readonly string[], options: TableImportOptions): Promise<void> {
  checkOptions(paths, options);
  const sizeBytes = paths.reduce((sum, path) => sum + (path === '-' ? 0 : sizeOf(path)), 0);
  const given = options.definition === undefined ? undefined : readDescription(options.definition, name);
  const flag = notationFlagIn(options);
  if (flag !== undefined && paths.every((path) => isJsonFile(path, options))) {
    throw new UsageError(`${flag} applies only to CSV and TSV files`);
  }
  if (options.lineEnding !== undefined && (options.quoting ?? 'quotes') === 'quotes') {
    throw new UsageError('--line-ending requires --quoting backslash, both or none');
  }
  using cleanup = new DisposableStack();
  const sourceOf = async ({ definition, defaults }: Description, signal?: AbortSignal): Promise<RowSource> => {
    const withDefaults = { ...definition, defaults: { ...defaults, ...definition.defaults } } as AnyDefinition;
    const source = cleanup.use(new RowSource(withDefaults, paths, options));
    await source.survey(signal);
    return source;
  };
  if (options.dryRun === true && given !== undefined) return await (await sourceOf(given)).print();
  // A file that allows two readings must not even create the database or the table.
  const isNew = given !== undefined && options.embedded !== undefined && !existsSync(options.embedded);
  const surveyed = isNew ? await sourceOf(given) : undefined;
  await withDatabase(
    { ...options, createIfMissing: given !== undefined, detectFor: 'transactional' },
    async (client, signal) => {
      const stored = (await tablesNear(client, name)).find((one) => one.name === name);
      const defaults = (stored ?? given)?.defaults;
      const definition = given?.definition ?? (await (await existingTable(client, name)).describe()).definition;
      const source = surveyed ?? (await sourceOf({ definition, ...(defaults && { defaults }) }, signal));
      if (stored === undefined && defaults !== undefined) await createWithDefaults(client, { definition, defaults });
      const table = await (given === undefined ? client.table(name) : client.table(definition));
      await table.indexBuild?.done;
      if (options.dryRun === true) return await source.print();
      const bar = progressBar('import');
      const progress = { rows: 0 };
      try {
        for await (const rows of source.read()) {
          for (let start = 0; start < rows.length; start += BATCH_ROWS) {
            signal.throwIfAborted();
            await write(table, rows.slice(start, start + BATCH_ROWS), progress);
          }
          bar.update({ done: source.readBytes, total: Math.max(source.readBytes, sizeBytes), bytes: source.readBytes });
        }
      } catch (error) {
        if (progress.rows > 0 && !signal.aborted)
          terminal.err(`The import is incomplete: ${plural(progress.rows, 'row was', 'rows were')} written.\n`);
        throw error;
      } finally {
        bar.stop();
      }
      const { duplicates, warnings } = source;
      const rows = progress.rows - duplicates;
      const replaced =
        duplicates === 0 ? '' : ` (${duplicates} more replaced by a later record with the same primary key)`;
      print(
        options.json === true
          ? json({ rows, duplicates, warnings: warnings.count })
          : `${plural(rows, 'row')}${replaced}`,
      );
    },
    PARTIAL,
  );
}

function isJsonFile(path: string, { format = formatOfName(path) }: SourceOptions): boolean {
  return format === 'jsonl' || format === 'json';
}

/** A batch that the table rejects is split until the row at fault is found, so that the error can name its line. */
async function write(table: AnyTable, rows: readonly SourceRow[], progress: { rows: number }): Promise<void> {
  try {
    await table.upsert(rows.map(({ row }) => row) as never);
    progress.rows += rows.length;
  } catch (error) {
    if (![InvalidArgumentError, DuplicateRowError, TxnTooLargeError].some((type) => error instanceof type)) throw error;
    if (rows.length === 1) throw rejectionOf(rows[0] as SourceRow, error);
    const half = rows.length >>> 1;
    await write(table, rows.slice(0, half), progress);
    await write(table, rows.slice(half), progress);
  }
}

function rejectionOf({ file, line }: SourceRow, error: unknown): Error {
  return file.error(line, `${(error as Error).message}. Correct it, or use --skip-lines ${line}`);
}

/** Accepts a definition as `client.table` takes it, or the whole output of `ctl table describe --json`. */
function readDescription(path: string, name: string): Description {
  let parsed: unknown;
  try {
    parsed = JSON.parse(new TextDecoder().decode(readFileSync(path)));
  } catch (error) {
    throw new UsageError(`cannot read the definition ${path}: ${describeError(error)}`);
  }
  const definition = isJsonObject(parsed) ? (parsed['definition'] ?? parsed) : undefined;
  if (isJsonObject(definition) && isJsonObject(definition['columns']) && definition['primaryKey'] !== undefined) {
    const { columns } = definition as unknown as AnyDefinition;
    const valuesOf = (defaults: unknown): Record<string, unknown> =>
      Object.fromEntries(
        Object.entries(defaults as object).map(([column, value]) => {
          const type = columns[column];
          if (type === undefined) {
            const hint = nameHint(column, Object.keys(columns), 'columns');
            throw new UsageError(`${path} has a default for the unknown column ${shown(column)}; ${hint}`);
          }
          const text =
            baseType(type) === 'json' ? JSON.stringify(value) : value === null ? undefined : fieldText(value);
          return [column, parseValue(column, type, text, () => {})];
        }),
      );
    const stored = definition === parsed ? undefined : (parsed as Record<string, unknown>)['defaults'];
    const own = isJsonObject(definition['defaults']) && { defaults: valuesOf(definition['defaults']) };
    return {
      definition: { ...definition, ...own, name } as never,
      ...(isJsonObject(stored) && { defaults: valuesOf(stored) }),
    };
  }
  throw new UsageError(`${path} has no columns and primaryKey: write it with tessera ctl table describe --json`);
}

/** Converts the records of files to rows. */
class RowSource {
  duplicates = 0;
  readBytes = 0;
  readonly warnings: Warnings;
  readonly #definition: AnyDefinition;
  readonly #paths: readonly string[];
  readonly #options: TableImportOptions;
  readonly #primaryKey: readonly string[];
  /** The columns that every record must have. */
  readonly #required: readonly string[];
  /** The column of each field name that has occurred, or undefined if the field is skipped. */
  readonly #columnOf = new Map<string, string | undefined>();
  /** The problems with values that were reported, each only once. */
  readonly #reported = new Set<string>();
  /** For each CSV file, by its position among the paths. */
  readonly #notations = new Map<number, FileNotation>();
  /** The temporary copies of the pipes among the paths, which can be read only once. */
  readonly #copies = new Map<number, ScratchFile>();

  constructor(definition: AnyDefinition, paths: readonly string[], options: TableImportOptions) {
    const { columns, primaryKey, generated = {}, defaults = {} } = definition;
    this.warnings = new Warnings(options.strict === true, printWarning);
    this.#definition = definition;
    this.#paths = paths;
    this.#options = options;
    this.#primaryKey = [primaryKey].flat();
    this.#required = Object.keys(columns).filter(
      (name) => !columns[name]?.endsWith('?') && !Object.hasOwn(generated, name) && !Object.hasOwn(defaults, name),
    );
    for (const name of options.skipColumns?.split(',') ?? []) this.#columnOf.set(tidy(name), undefined);
  }

  [Symbol.dispose](): void {
    for (const copy of this.#copies.values()) copy.close();
  }

  /** Reads the CSV files once to decide how their values are written. Throws one UsageError with all problems. */
  async survey(signal: AbortSignal | undefined): Promise<void> {
    const warnings = new Warnings(this.#options.strict === true, () => {});
    const problems: string[] = [];
    for (const [index, path] of this.#paths.entries()) {
      if (isJsonFile(path, this.#options)) continue;
      if (path === '-' || statSync(path).isFIFO()) await this.#copy(index, path, signal);
      const file = this.#open(index, path);
      const notation = new FileNotation(file, this.#options);
      const unknown = new Map<string, number>();
      try {
        for await (const records of this.#records(path, file, warnings, (layout) => notation.setLayout(layout))) {
          signal?.throwIfAborted();
          for (const { fields, quoted, line } of records) {
            for (const [field, text = ''] of fields) {
              const column = unknown.has(field) ? undefined : this.#column(field, () => unknown.set(field, line));
              if (column === undefined) continue;
              notation.observe(
                { column, line, text },
                this.#definition.columns[column] as string,
                quoted?.has(field) === true,
              );
            }
          }
        }
      } catch (error) {
        if (!(error instanceof UsageError)) throw error;
        // The rest of the file is unknown, but what is missing for its beginning can be named too.
        problems.push(error.message);
      }
      const [line] = unknown.values();
      if (line !== undefined) problems.push(`${file.where(line)}: ${this.#unknownFields([...unknown.keys()])}`);
      problems.push(...notation.decide((text) => this.warnings.add(text)));
      this.#notations.set(index, notation);
      const empty = problems.length === 0 ? notation.doubtfulEmpty : undefined;
      if (empty !== undefined) {
        const advice = "Use --null '' to confirm, or --quoting backslash if it is the empty string of a database";
        this.warnings.add(
          `${file.where(empty.line)}: the empty field of column ${shown(empty.column)} is read as null. ${advice}`,
        );
      }
    }
    if (problems.length > 0) throw new UsageError(problems.join('\n'));
  }

  async #copy(index: number, path: string, signal: AbortSignal | undefined): Promise<void> {
    const copy = new ScratchFile();
    this.#copies.set(index, copy);
    const input = path === '-' ? process.stdin : createReadStream(path);
    for await (const chunk of signal ? addAbortSignal(signal, input) : input) copy.append(chunk);
  }

  #open(index: number, path: string): TextFile {
    const { encoding, maxRecordSize } = this.#options;
    return new TextFile(path, { copy: this.#copies.get(index)?.chunks(), encoding, recordLengthMax: maxRecordSize });
  }

  async print(): Promise<void> {
    const check = await rowCheckOf(this.#definition);
    for await (const rows of this.read()) {
      for (const one of rows) {
        try {
          check(one.row);
        } catch (error) {
          throw error instanceof InvalidArgumentError ? rejectionOf(one, error) : error;
        }
        print(JSON.stringify(jsonRow(one.row, this.#definition.columns)));
      }
    }
  }

  async *read(): AsyncGenerator<SourceRow[]> {
    const { allowDuplicates } = this.#options;
    using keys = allowDuplicates === true ? undefined : this.#duplicateKeys();
    for (const [index, path] of this.#paths.entries()) {
      const file = this.#open(index, path);
      const finishedBytes = this.readBytes;
      let isEmpty = true;
      for await (const records of this.#records(path, file, this.warnings)) {
        this.readBytes = finishedBytes + file.readBytes;
        isEmpty &&= records.length === 0;
        yield records.map((record) => {
          const { line } = record;
          const row = this.#rowOf(file, record, this.#notations.get(index));
          const key = this.#primaryKey.map((name) => row[name]);
          if (!key.includes(undefined)) keys?.add(Buffer.from(keyText(key)), { file: index, line, sizeBytes: 0 });
          return { row, file, line };
        });
      }
      if (isEmpty) this.warnings.add(`${file.name} has no records`);
    }
    await keys?.finish();
    this.warnings.finish();
  }

  #duplicateKeys(): DuplicateKeys {
    return new DuplicateKeys((key, earlier, later) => {
      this.duplicates++;
      const where = ({ file, line }: typeof later): string => `${basename(this.#paths[file] ?? '')}, line ${line}`;
      this.warnings.add(
        `${where(later)}: duplicate primary key ${shown(key.toString())} replaces the row of ${where(earlier)}`,
      );
    });
  }

  #records(
    path: string,
    file: TextFile,
    warnings: Warnings,
    onLayout?: (layout: CsvLayout) => void,
  ): AsyncIterable<readonly SourceRecord[]> {
    const { format = formatOfName(path), skipLines = [], separator, trim, escapeFormulas } = this.#options;
    const isSkipped = (line: number): boolean => skipLines.some(([first, last]) => first <= line && line <= last);
    if (isJsonFile(path, this.#options)) return file.records(new JsonParser(file, isSkipped));
    if (format === 'pairs' || (format === undefined && !/\.txt(\.gz|\.zst)?$/i.test(path))) {
      throw new UsageError(`specify the format of ${file.name} with --format csv, tsv, jsonl or json`);
    }
    const { columns } = this.#definition;
    const isString = (name: string): boolean => /^(?:text|bytes)/.test(columns[name] ?? '');
    return csvRecords(file, {
      columns: this.#required.map(tidy),
      usesAllColumns: true,
      warnings,
      onLayout,
      names: this.#options.columns,
      quoting: this.#options.quoting,
      lineEnding: this.#options.lineEnding,
      isSkipped,
      table: {
        hasEmptyKeys: this.#primaryKey.every(isString),
        nullableStrings: Object.keys(columns)
          .filter((name) => isString(name) && columns[name]?.endsWith('?'))
          .map(tidy),
      },
      separator: separator === '\\t' || separator === 'tab' ? '\t' : separator,
      trim,
      escapeFormulas,
    });
  }

  #rowOf(file: TextFile, record: SourceRecord, notation: FileNotation | undefined): Readonly<Record<string, unknown>> {
    const { columns, generated = {} } = this.#definition;
    const warn = (problem: string): void => {
      if (this.#reported.size < this.#reported.add(problem).size)
        this.warnings.add(`${file.where(record.line)}: ${problem}`);
    };
    const row = new Map<string, unknown>();
    const problems: string[] = [];
    try {
      for (const [field, given] of record.fields) {
        const name = this.#column(field, () => {
          throw new UsageError(this.#unknownFields([field]));
        });
        if (name === undefined) continue;
        const type = columns[name] as string;
        const text =
          notation === undefined ? given : notation.plain(type, given ?? '', record.quoted?.has(field) === true);
        if (text === undefined && Object.hasOwn(generated, name) && !type.endsWith('?')) continue;
        if (row.has(name)) throw new UsageError(`two fields name the column ${shown(name)}`);
        const isJson = record.json !== undefined;
        // An empty field is the empty string in a required column, and JSON's null is a value of a json column.
        if (text === undefined && !type.endsWith('?') && (isJson ? type !== 'json' : given !== '')) {
          throw new UsageError(`column ${shown(name)} is null, but is not nullable`);
        }
        const source = isJson && baseType(type) === 'json' ? memberOf(record.json as string, field) : text;
        const note = (problem: string): void => void problems.push(problem);
        row.set(name, parseValue(name, type, source, note));
      }
      const missing = this.#required.find((name) => !row.has(name));
      if (missing !== undefined)
        throw new UsageError(`there is no field ${shown(missing)}. The record has ${shownNames(record.fields.keys())}`);
    } catch (error) {
      throw error instanceof UsageError ? file.error(record.line, error.message) : error;
    }
    problems.forEach(warn);
    return Object.fromEntries(row);
  }

  #unknownFields(fields: readonly string[]): string {
    const names = shownNames(Object.keys(this.#definition.columns));
    return `the table has no column ${shownNames(fields)}, but ${names}. Rename the field, or use --skip-columns`;
  }

  /** Matches a field to a column. Case and spacing are ignored if that leaves a single match. */
  #column(field: string, onUnknown: () => void): string | undefined {
    if (this.#columnOf.has(field)) return this.#columnOf.get(field);
    const names = Object.keys(this.#definition.columns);
    const matching = names.includes(field) ? [field] : names.filter((name) => isSameName(tidy(name), field));
    if (matching.length !== 1) {
      onUnknown();
      return undefined;
    }
    this.#columnOf.set(field, matching[0]);
    return matching[0];
  }
}

/** Returns a member of a JSON object as JSON, in which a string keeps its quotes. */
function memberOf(object: string, field: string): string {
  const members = Object.entries(parseKeepingNumbers(object, () => true) as object);
  return JSON.stringify(members.findLast(([name]) => tidy(name) === field)?.[1] ?? null);
}

function keyText(key: readonly unknown[]): string {
  const parts = key.map(jsonValue);
  return parts.length === 1 ? String(parts[0]) : JSON.stringify(parts);
}
