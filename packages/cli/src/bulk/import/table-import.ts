/**
 * `tessera import --table` upserts the records of data files as rows, in transactions that maintain the indexes. It checks
 * all records before it writes the first.
 */

import { existsSync, readFileSync } from 'node:fs';
import { describeError, nameHint, plural } from '@tessera/base';
import {
  type AnyDefinition,
  type AnyTable,
  type Client,
  ConstraintError,
  DuplicateRowError,
  InvalidArgumentError,
  type TableInfo,
  TxnTooLargeError,
  UndeterminedError,
} from '@tessera/client';
import { createDescribed } from '@tessera/client/extension';
import { fieldText, isJsonObject, notationFlagIn, shown } from '@tessera/file-formats';
import { baseType, parseValue } from '@tessera/file-formats/table-values';
import { existingTable, tablesNear } from '../../common/existing-table.ts';
import { UsageError } from '../../common/failure.ts';
import { json, print, terminal } from '../../common/terminal.ts';
import { type DatabaseOptions, withDatabase } from '../database.ts';
import { progressBar } from '../progress.ts';
import { checkOptions, sizeOf } from './import-source.ts';
import { isJsonFile, type RowOptions, RowSource, rejectionOf, type SourceRow } from './row-source.ts';

const BATCH_ROWS = 500;
/** Rows that get a new key cannot be imported twice, so most files of them are written atomically. Nothing conflicts with them. */
const NEW_KEY_BATCH_ROWS = 20_000;
const BATCH_LENGTH = 8 * 1024 * 1024;
const PARTIAL = 'the import did not finish';

interface TableImportOptions extends DatabaseOptions, RowOptions {
  readonly definition?: string;
  readonly json?: boolean;
}

type Description = Pick<TableInfo, 'definition' | 'defaults' | 'constraints'>;

export async function importTable(name: string, paths: readonly string[], options: TableImportOptions): Promise<void> {
  checkOptions(paths, options);
  for (const path of paths) if (path !== '-') sizeOf(path);
  const given = options.definition === undefined ? undefined : readDescription(options.definition, name);
  const flag = notationFlagIn(options);
  if (flag !== undefined && paths.every((path) => isJsonFile(path, options))) {
    throw new UsageError(`${flag} applies only to CSV and TSV files`);
  }
  if (options.lineEnding !== undefined && (options.quoting ?? 'quotes') === 'quotes') {
    throw new UsageError('--line-ending requires --quoting backslash, both or none');
  }
  using cleanup = new DisposableStack();
  const sourceOf = async (
    { definition, defaults }: Description,
    stored?: AnyTable,
    signal?: AbortSignal,
  ): Promise<RowSource> => {
    const withDefaults = { ...definition, defaults: { ...defaults, ...definition.defaults } } as AnyDefinition;
    const source = cleanup.use(new RowSource(withDefaults, paths, options));
    try {
      await source.survey(signal);
      await source.check(stored, signal);
    } catch (error) {
      if (options.dryRun !== true) terminal.err('The import is incomplete: 0 rows were written.\n');
      throw error;
    }
    return source;
  };
  if (options.dryRun === true && given !== undefined) return void (await sourceOf(given));
  // A file that is rejected must not even create the database or the table.
  const isNew = given !== undefined && options.embedded !== undefined && !existsSync(options.embedded);
  const checked = isNew ? await sourceOf(given) : undefined;
  await withDatabase(
    { ...options, createIfMissing: given !== undefined, detectFor: 'transactional' },
    async (client, signal) => {
      const stored = (await tablesNear(client, name)).find((one) => one.name === name);
      const defaults = (stored ?? given)?.defaults;
      const existing = given !== undefined && stored === undefined ? undefined : await existingTable(client, name);
      const definition = given?.definition ?? (await (existing as AnyTable).describe()).definition;
      const source = checked ?? (await sourceOf({ definition, ...(defaults && { defaults }) }, existing, signal));
      if (options.dryRun === true) return;
      if (stored === undefined && (given?.defaults ?? given?.constraints) !== undefined)
        await createDescribed(client, { ...given, definition });
      const table = await (given === undefined ? client.table(name) : client.table(definition));
      await table.indexBuild?.done;
      await new RowWriter(client, table, options).writeAll(source, signal);
      const { withKey, needingKey, duplicates } = source.counts;
      const rows = withKey + needingKey - duplicates;
      const repeated = duplicates === 0 ? '' : ` (${duplicates} more repeated an earlier record)`;
      print(
        options.json === true
          ? json({ rows, duplicates, warnings: source.warnings.count })
          : `${plural(rows, 'row')}${repeated}`,
      );
    },
    PARTIAL,
  );
}

/** Writes batches of rows, each completely or not at all, and reports how far it got. */
class RowWriter {
  readonly #client: Client;
  readonly #table: AnyTable;
  readonly #options: { readonly omitted: 'keep' | 'reset' };
  #rows = 0;
  /** The latest row that was written with a new key. */
  #lastWithNewKey: SourceRow | undefined;
  /** The rows of the latest transaction that was attempted. */
  #attempted: readonly SourceRow[] = [];

  constructor(client: Client, table: AnyTable, { omittedColumns = 'keep' }: RowOptions) {
    this.#client = client;
    this.#table = table;
    this.#options = { omitted: omittedColumns };
  }

  async writeAll(source: RowSource, signal: AbortSignal): Promise<void> {
    const { withKey, needingKey } = source.counts;
    const bar = progressBar('import');
    /** The line of the first record of each file. */
    const firstLines = new Map<number, number>();
    let bytes = 0;
    try {
      // Rows with a key go first, so that none of them replaces a row whose id the sequence has chosen.
      for (const needsKey of [false, true]) {
        if ((needsKey ? needingKey : withKey) === 0) continue;
        const batch: SourceRow[] = [];
        let length = 0;
        const flush = async (): Promise<void> => {
          await this.#write(batch.splice(0), signal);
          bytes += length;
          length = 0;
          bar.update({ done: this.#rows, total: withKey + needingKey, bytes });
        };
        for await (const rows of source.read()) {
          for (const row of rows) {
            if (!firstLines.has(row.fileIndex)) firstLines.set(row.fileIndex, row.line);
            if (row.needsKey !== needsKey) continue;
            length += row.length;
            if (batch.push(row) === (needsKey ? NEW_KEY_BATCH_ROWS : BATCH_ROWS) || length >= BATCH_LENGTH)
              await flush();
          }
        }
        if (batch.length > 0) await flush();
      }
    } catch (error) {
      const undetermined =
        error instanceof UndeterminedError ? `, and the next ${this.#attempted.length} may have been` : '';
      const written = `${plural(this.#rows, 'row was', 'rows were')} written${undetermined}`;
      terminal.err(`The import is incomplete: ${written}. ${this.#advice(firstLines)}.\n`);
      throw error;
    } finally {
      bar.stop();
    }
  }

  #advice(firstLines: ReadonlyMap<number, number>): string {
    const [last, [next]] = [this.#lastWithNewKey, this.#attempted];
    if (last === undefined || next === undefined) return 'Run the command again to import all of them';
    const again = 'Rows with generated keys would be added twice, so continue with';
    if (last.fileIndex !== next.fileIndex) return `${again} ${next.file.name}`;
    return `${again} ${next.file.name} and --skip-lines ${firstLines.get(next.fileIndex)}-${next.line - 1}`;
  }

  async #write(rows: readonly SourceRow[], signal: AbortSignal): Promise<void> {
    this.#attempted = rows;
    signal.throwIfAborted();
    try {
      await this.#upsert(this.#table, rows);
    } catch (error) {
      if (error instanceof TxnTooLargeError) {
        if (rows.length === 1) throw rejectionOf(rows[0] as SourceRow, error.message);
        for (const half of halvesOf(rows)) await this.#write(half, signal);
        return;
      }
      if (!isFaultOfRow(error)) throw error;
      // This transaction always throws, so it writes nothing.
      await this.#client.transaction(async (txn) => {
        await this.#blame(this.#table.within(txn), rows);
        throw error;
      });
    }
    this.#rows += rows.length;
    if (rows[0]?.needsKey === true) this.#lastWithNewKey = rows.at(-1);
  }

  /** Splits a batch that the table rejects until the row at fault is found, and throws an error with its line. */
  async #blame(table: AnyTable, rows: readonly SourceRow[]): Promise<void> {
    for (const half of rows.length === 1 ? [rows] : halvesOf(rows)) {
      try {
        await this.#upsert(table, half);
      } catch (error) {
        if (!isFaultOfRow(error)) throw error;
        if (half.length === 1) throw rejectionOf(half[0] as SourceRow, error.message);
        await this.#blame(table, half);
      }
    }
  }

  #upsert(table: AnyTable, rows: readonly SourceRow[]): Promise<unknown> {
    return table.upsert(rows.map(({ row }) => row) as never, this.#options);
  }
}

function isFaultOfRow(error: unknown): error is Error {
  return (
    error instanceof InvalidArgumentError || error instanceof DuplicateRowError || error instanceof ConstraintError
  );
}

function halvesOf(rows: readonly SourceRow[]): (readonly SourceRow[])[] {
  return [rows.slice(0, rows.length >>> 1), rows.slice(rows.length >>> 1)];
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
    const { defaults: stored, constraints } = (definition === parsed ? {} : parsed) as Record<string, unknown>;
    const own = isJsonObject(definition['defaults']) && { defaults: valuesOf(definition['defaults']) };
    return {
      definition: { ...definition, ...own, name } as never,
      ...(isJsonObject(stored) && { defaults: valuesOf(stored) }),
      ...(Array.isArray(constraints) && { constraints }),
    };
  }
  throw new UsageError(`${path} has no columns and primaryKey: write it with tessera ctl table describe --json`);
}
