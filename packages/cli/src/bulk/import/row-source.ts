/**
 * Converts the records of files to the rows of a table. The files are read several times: `survey` decides their notation,
 * `check` finds all that is wrong without writing, and `read` yields the rows.
 */
import { createReadStream, statSync } from 'node:fs';
import { addAbortSignal } from 'node:stream';
import { nameHint } from '@tessera/base';
import {
  type AnyDefinition,
  type AnyTable,
  ConstraintError,
  InvalidArgumentError,
  type TableInfo,
} from '@tessera/client';
import { rowCheckOf } from '@tessera/client/extension';
import {
  type CsvLayout,
  csvRecords,
  FileNotation,
  formatOfName,
  isSameName,
  JsonParser,
  type NotationOptions,
  parseKeepingNumbers,
  type SourceRecord,
  shown,
  shownNames,
  TextFile,
  tidy,
  Warnings,
} from '@tessera/file-formats';
import { baseType, isoOfUnixTime, jsonRow, parseValue, type TimeUnit } from '@tessera/file-formats/table-values';
import type { CheckedRow } from '@tessera/tables/stored-defaults';
import { UsageError } from '../../common/failure.ts';
import { print, printWarning } from '../../common/terminal.ts';
import { DuplicateKeys, reportDuplicate } from './duplicate-keys.ts';
import type { SourceOptions } from './import-source.ts';
import { ScratchFile } from './scratch-file.ts';

/** A JSON number that JavaScript would print in another way, such as `1.10` or `1e3`. */
const RESPELLED_NUMBER = /\.\d*0\s*[,}]|\d[eE][+-]?\d+\s*[,}]|\.0{6}/;

const UNKNOWN = Symbol('no column has this name');

export interface RowOptions extends SourceOptions, NotationOptions {
  readonly skipColumns?: string;
  readonly rename?: readonly (readonly [field: string, column: string])[];
  readonly omittedColumns?: 'keep' | 'reset';
  readonly unixTime?: TimeUnit;
  readonly dryRun?: boolean;
}

export interface SourceRow {
  readonly row: Readonly<Record<string, unknown>>;
  /** Whether the row has no primary key yet, so that each import of it adds another row. */
  readonly needsKey: boolean;
  /** The number of characters in its fields. */
  readonly length: number;
  readonly file: TextFile;
  readonly fileIndex: number;
  readonly line: number;
}

type RowCheck = (row: SourceRow['row'], keeps: boolean) => CheckedRow;

export function isJsonFile(path: string, { format = formatOfName(path) }: SourceOptions): boolean {
  return format === 'jsonl' || format === 'json';
}

export function rejectionOf({ file, line }: SourceRow, error: Error): Error {
  const isOrphan = error instanceof ConstraintError && error.kind === 'reference';
  const remedy = isOrphan ? 'Import the referenced row, correct the record' : 'Correct it';
  return file.error(line, `${error.message}. ${remedy}, or use --skip-lines ${line} to leave it out`);
}

export class RowSource {
  /** What `check` has counted: the records with and without a primary key, and those that repeat an earlier one. */
  readonly counts = { withKey: 0, needingKey: 0, duplicates: 0 };
  readonly warnings: Warnings;
  readonly #definition: AnyDefinition;
  readonly #paths: readonly string[];
  readonly #options: RowOptions;
  readonly #primaryKey: readonly string[];
  /** The columns that a new row must have. */
  readonly #required: readonly string[];
  /** The column of each field name that has occurred, or undefined if the field is skipped. */
  readonly #columnOf = new Map<string, string | undefined>();
  /** What the options say about a field: its column, or undefined if it is skipped. */
  readonly #mappings: readonly (readonly [field: string, column: string | undefined])[];
  /** The problems with values that were reported, each only once. */
  readonly #reported = new Set<string>();
  /** For each CSV file, by its position among the paths. */
  readonly #notations = new Map<number, FileNotation>();
  /** The temporary copies of the pipes among the paths, which can be read only once. */
  readonly #copies = new Map<number, ScratchFile>();
  #rowCheck: RowCheck | undefined;

  constructor(definition: AnyDefinition, paths: readonly string[], options: RowOptions) {
    const { columns, primaryKey, generated = {}, defaults = {} } = definition;
    this.warnings = new Warnings(options.strict === true, printWarning);
    this.#definition = definition;
    this.#paths = paths;
    this.#options = options;
    this.#primaryKey = [primaryKey].flat();
    this.#required = Object.keys(columns).filter(
      (name) => !columns[name]?.endsWith('?') && !Object.hasOwn(generated, name) && !Object.hasOwn(defaults, name),
    );
    this.#mappings = [
      ...(options.skipColumns?.split(',') ?? []).map((field) => [tidy(field), undefined] as const),
      ...(options.rename ?? []).map(([field, column]) => {
        if (Object.hasOwn(columns, column)) return [tidy(field), column] as const;
        throw new UsageError(
          `--rename: the table has no column ${shown(column)}; ${nameHint(column, Object.keys(columns), 'columns')}`,
        );
      }),
    ];
    const twice = this.#mappings.find(([field, column]) =>
      this.#mappings.some(([other, its]) => other === field && its !== column),
    );
    if (twice !== undefined)
      throw new UsageError(`--rename and --skip-columns name the field ${shown(twice[0])} twice`);
  }

  [Symbol.dispose](): void {
    for (const copy of this.#copies.values()) copy.close();
  }

  /** Reads the CSV files once to decide how their values are written. Throws one UsageError with all problems. */
  async survey(signal: AbortSignal | undefined): Promise<void> {
    const warnings = new Warnings(this.#options.strict === true, () => {});
    const problems: string[] = [];
    for (const [index, path] of this.#paths.entries()) {
      if (path === '-' || !statSync(path).isFile()) await this.#copy(index, path, signal);
      if (isJsonFile(path, this.#options)) continue;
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
              const type = this.#definition.columns[column] as string;
              if (this.#unixTime(type, text) === undefined)
                notation.observe({ column, line, text }, type, quoted?.has(field) === true);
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
    try {
      for await (const chunk of signal ? addAbortSignal(signal, input) : input) copy.append(chunk);
    } catch (error) {
      signal?.throwIfAborted();
      throw new UsageError(`cannot read ${path}: ${(error as Error).message}`);
    }
  }

  #open(index: number, path: string): TextFile {
    const { encoding, maxRecordSize } = this.#options;
    return new TextFile(path, { copy: this.#copies.get(index)?.chunks(), encoding, recordLengthMax: maxRecordSize });
  }

  /**
   * Throws UsageError for the first record that would not be stored as it is written, and prints the rows of a dry run.
   * `table` is undefined if there are no stored rows.
   */
  async check(
    table: AnyTable | undefined,
    constraints: TableInfo['constraints'],
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const { allowDuplicates, omittedColumns, dryRun } = this.#options;
    const { counts, warnings } = this;
    const check = (await rowCheckOf(this.#definition, constraints)) as RowCheck;
    this.#rowCheck = check;
    using keys =
      allowDuplicates === true
        ? undefined
        : new DuplicateKeys((_, earlier, later) => {
            counts.duplicates++;
            reportDuplicate(this.#paths, warnings, {
              earlier,
              later,
              what: 'primary key',
              remedy: 'Correct one of them',
            });
          });
    for await (const rows of this.read(warnings)) {
      signal?.throwIfAborted();
      const partial: (readonly [SourceRow, string])[] = [];
      for (const one of rows) {
        let checked: CheckedRow;
        try {
          checked = check(one.row, omittedColumns !== 'reset');
        } catch (error) {
          throw error instanceof InvalidArgumentError || error instanceof ConstraintError
            ? rejectionOf(one, error)
            : error;
        }
        const { key, checksum, missing } = checked;
        if (missing !== undefined && (key === undefined || omittedColumns === 'reset')) throw missingIn(one, missing);
        // With duplicates, an earlier record may add the row.
        if (missing !== undefined && allowDuplicates !== true) partial.push([one, missing]);
        counts[key === undefined ? 'needingKey' : 'withKey']++;
        if (key !== undefined) keys?.add(key, { file: one.fileIndex, line: one.line, sizeBytes: 0, checksum });
      }
      await this.#checkStored(table, partial);
      if (dryRun === true) for (const { row } of rows) print(JSON.stringify(jsonRow(row, this.#definition.columns)));
    }
    await keys?.finish(signal);
    for (const [field] of this.#mappings) {
      if (!this.#columnOf.keys().some((found) => isSameName(found, field)))
        warnings.add(`no record has the field ${shown(field)}, which --rename or --skip-columns names`);
    }
    warnings.finish();
  }

  /** The stored form of a row's primary key, or undefined if it is generated. Call {@link check} first. */
  keyOf(row: SourceRow['row']): Uint8Array | undefined {
    return (this.#rowCheck as RowCheck)(row, true).key;
  }

  /** A record that lacks a required column can only update a stored row. */
  async #checkStored(table: AnyTable | undefined, partial: readonly (readonly [SourceRow, string])[]): Promise<void> {
    if (partial.length === 0) return;
    const { defaults } = this.#definition;
    const keys = partial.map(([{ row }]) => this.#primaryKey.map((name) => row[name] ?? defaults?.[name]));
    const stored = await table?.getMany(keys as never);
    const absent = partial.find((_, i) => stored?.[i] === undefined);
    if (absent !== undefined) throw missingIn(...absent);
  }

  async *read(warnings = new Warnings(false, () => {})): AsyncGenerator<SourceRow[]> {
    const { generated = {} } = this.#definition;
    const generatedKeys = this.#primaryKey.filter((name) => Object.hasOwn(generated, name));
    for (const [fileIndex, path] of this.#paths.entries()) {
      const file = this.#open(fileIndex, path);
      let isEmpty = true;
      for await (const records of this.#records(path, file, warnings)) {
        isEmpty &&= records.length === 0;
        yield records.map((record) => {
          const row = this.#rowOf(file, record, this.#notations.get(fileIndex));
          const needsKey = generatedKeys.some((name) => !Object.hasOwn(row, name));
          let length = 0;
          for (const text of record.fields.values()) length += text?.length ?? 0;
          return { row, needsKey, length, file, fileIndex, line: record.line };
        });
      }
      if (isEmpty) warnings.add(`${file.name} has no records`);
    }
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
      columns: this.#required.map((name) => this.#mappings.find(([, column]) => column === name)?.[0] ?? tidy(name)),
      isPartialHeader: (fields) => this.#isPartialHeader(fields),
      skipsUnnamedColumns: this.#options.skipUnnamedColumns === true || this.#options.columns !== undefined,
      allowsSummaryRows: this.#options.allowSummaryRows === true,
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

  /** A file that updates rows needs only their keys, and another column. */
  #isPartialHeader(fields: readonly string[]): boolean {
    const names = fields.map((field) => this.#match(field));
    return (
      this.#primaryKey.every((name) => names.includes(name)) && names.filter((name) => name !== UNKNOWN).length > 1
    );
  }

  #unixTime(type: string, text: string | undefined): string | undefined {
    const { unixTime } = this.#options;
    return unixTime === undefined || text === undefined || !type.startsWith('datetime')
      ? undefined
      : isoOfUnixTime(text, unixTime);
  }

  #rowOf(file: TextFile, record: SourceRecord, notation: FileNotation | undefined): Readonly<Record<string, unknown>> {
    const { columns, generated = {} } = this.#definition;
    const warn = (problem: string): void => {
      if (this.#reported.size < this.#reported.add(problem).size)
        this.warnings.add(`${file.where(record.line)}: ${problem}`);
    };
    const row = new Map<string, unknown>();
    const problems: string[] = [];
    const note = (problem: string, isRounded = false): void => {
      if (!isRounded) problems.push(problem);
      else if (this.#options.allowRounding !== true) throw new UsageError(`${problem}, or use --allow-rounding`);
    };
    try {
      for (const [field, given] of record.fields) {
        const name = this.#column(field, () => {
          throw new UsageError(this.#unknownFields([field]));
        });
        if (name === undefined) continue;
        const type = columns[name] as string;
        const text =
          (given === this.#options.null ? undefined : this.#unixTime(type, given)) ??
          (notation === undefined ? given : notation.plain(type, given ?? '', record.quoted?.has(field) === true));
        if (text === undefined && Object.hasOwn(generated, name) && !type.endsWith('?')) continue;
        if (row.has(name)) throw new UsageError(`two fields name the column ${shown(name)}`);
        const isJson = record.json !== undefined;
        // An empty field is the empty string in a required column, and JSON's null is a value of a json column.
        if (text === undefined && !type.endsWith('?') && (isJson ? type !== 'json' : given !== '')) {
          throw new UsageError(`column ${shown(name)} is null, but is not nullable`);
        }
        row.set(name, parseValue(name, type, isJson ? sourceOf(record.json as string, field, type, text) : text, note));
      }
      const missing = this.#required.find((name) => !row.has(name) && this.#primaryKey.includes(name));
      if (missing !== undefined)
        throw new UsageError(
          `the column ${shown(missing)} is missing. The record has ${shownNames(record.fields.keys())}`,
        );
    } catch (error) {
      throw error instanceof UsageError ? file.error(record.line, error.message) : error;
    }
    problems.forEach(warn);
    return Object.fromEntries(row);
  }

  #unknownFields(fields: readonly string[]): string {
    const names = shownNames(Object.keys(this.#definition.columns));
    return `the table has no column ${shownNames(fields)}, but ${names}. Use --rename FIELD=COLUMN, or --skip-columns`;
  }

  #column(field: string, onUnknown: () => void): string | undefined {
    if (this.#columnOf.has(field)) return this.#columnOf.get(field);
    const column = this.#match(field);
    if (column === UNKNOWN) {
      onUnknown();
      return undefined;
    }
    this.#columnOf.set(field, column);
    return column;
  }

  /** Returns the column of a field, or undefined if it is skipped. Case and spacing are ignored if that leaves a single match. */
  #match(field: string): string | undefined | typeof UNKNOWN {
    const names = Object.keys(this.#definition.columns);
    const isOwnColumn = (name: string): boolean => names.includes(name) && names.includes(field);
    const mapping =
      this.#mappings.find(([name]) => name === field) ??
      this.#mappings.find(([name]) => isSameName(name, field) && !isOwnColumn(name));
    if (mapping !== undefined) return mapping[1];
    const matching = names.includes(field) ? [field] : names.filter((name) => isSameName(tidy(name), field));
    return matching.length === 1 ? matching[0] : UNKNOWN;
  }
}

function missingIn({ file, line }: SourceRow, column: string): Error {
  return file.error(
    line,
    `the column ${shown(column)} is missing, and a new row requires it. Add it, or map a field to it with --rename`,
  );
}

/** Returns the text of a member of a JSON object. It is JSON for a json column, and a text column gets a number as it is written. */
function sourceOf(object: string, field: string, type: string, text: string | undefined): string | undefined {
  const isRespelled = baseType(type) === 'text' && /^-?\d/.test(text ?? '') && RESPELLED_NUMBER.test(object);
  if (baseType(type) !== 'json' && !isRespelled) return text;
  const members = Object.entries(parseKeepingNumbers(object, () => true) as object);
  const member = members.find(([name]) => tidy(name) === field)?.[1] ?? null;
  return isRespelled && typeof member === 'string' ? member : JSON.stringify(member);
}
