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
import { SelfReferences, WaitingRows } from './waiting-rows.ts';

const BATCH_ROWS = 500;
/** Rows that get a new key cannot be imported twice, so most files of them are written atomically. Nothing conflicts with them. */
const NEW_KEY_BATCH_ROWS = 20_000;
const BATCH_LENGTH = 8 * 1024 * 1024;
/** In a file of random order, each pass writes at least one level of a tree. A long chain would take quadratic time. */
const PASSES_MAX = 64;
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
    { definition, defaults, constraints }: Description,
    stored?: AnyTable,
    signal?: AbortSignal,
  ): Promise<RowSource> => {
    const withDefaults = { ...definition, defaults: { ...defaults, ...definition.defaults } } as AnyDefinition;
    const source = cleanup.use(new RowSource(withDefaults, paths, options));
    try {
      await source.survey(signal);
      await source.check(stored, constraints, signal);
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
      const existing = given !== undefined && stored === undefined ? undefined : await existingTable(client, name);
      const definition = given?.definition ?? (await (existing as AnyTable).describe()).definition;
      const source = checked ?? (await sourceOf({ ...(stored ?? given), definition }, existing, signal));
      if (options.dryRun === true) return;
      if (stored === undefined && (given?.defaults ?? given?.constraints) !== undefined)
        await createDescribed(client, { ...given, definition });
      const table = await (given === undefined ? client.table(name) : client.table(definition));
      await table.indexBuild?.done;
      const references = new SelfReferences(table, await table.describe(), source);
      using writer = new RowWriter(client, table, references, options);
      await writer.writeAll(source, signal);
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
  readonly #references: SelfReferences;
  /** Whether a record may replace an earlier one, so that none may be written before those that wait. */
  readonly #keepsOrder: boolean;
  #waiting = new WaitingRows();

  constructor(client: Client, table: AnyTable, references: SelfReferences, options: RowOptions) {
    this.#client = client;
    this.#table = table;
    this.#references = references;
    this.#options = { omitted: options.omittedColumns ?? 'keep' };
    this.#keepsOrder = options.allowDuplicates === true;
  }

  [Symbol.dispose](): void {
    this.#waiting[Symbol.dispose]();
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
        await this.#writeWaiting(signal);
      }
    } catch (error) {
      const undetermined =
        error instanceof UndeterminedError ? `, and the next ${this.#attempted.length} may have been` : '';
      const written = `${plural(this.#rows, 'row was', 'rows were')} written${undetermined}`;
      terminal.err(`The import is incomplete: ${written}. ${this.#advice(firstLines, error instanceof UsageError)}.\n`);
      throw error;
    } finally {
      bar.stop();
    }
  }

  #advice(firstLines: ReadonlyMap<number, number>, isRejected: boolean): string {
    const [last, [next]] = [this.#lastWithNewKey, this.#attempted];
    if (last === undefined || next === undefined)
      return isRejected
        ? 'Resolve the following error before you repeat the import'
        : 'Run the command again to import all of them';
    const again = 'Rows with generated keys would be added twice, so continue with';
    if (last.fileIndex !== next.fileIndex) return `${again} ${next.file.name}`;
    return `${again} ${next.file.name} and --skip-lines ${firstLines.get(next.fileIndex)}-${next.line - 1}`;
  }

  /** With `isLast`, the rows are those that have waited. They may form cycles, so they are written in one call. */
  async #write(rows: readonly SourceRow[], signal: AbortSignal, isLast = false): Promise<void> {
    if (rows.length === 0) return;
    this.#attempted = rows;
    signal.throwIfAborted();
    const mayWait = !isLast && rows[0]?.needsKey === false;
    if (mayWait && this.#keepsOrder && this.#waiting.count > 0) return this.#waiting.add(rows);
    try {
      await this.#upsert(this.#table, rows);
    } catch (error) {
      if (error instanceof TxnTooLargeError) {
        if (rows.length === 1) throw rejectionOf(rows[0] as SourceRow, error);
        if (isLast) throw tooManyWaiting(rows.length, rows[0] as SourceRow);
        for (const half of halvesOf(rows)) await this.#write(half, signal);
        return;
      }
      if (mayWait && this.#references.isViolation(error)) {
        const blocked = this.#keepsOrder ? new Set() : await this.#references.blocked(rows);
        const { ready = [], waiting = [] } = Object.groupBy(rows, (row) =>
          blocked.size === 0 || blocked.has(row) ? 'waiting' : 'ready',
        );
        this.#waiting.add(waiting);
        return await this.#write(ready, signal);
      }
      throw isFaultOfRow(error) ? await this.#blame(rows, error) : error;
    }
    this.#rows += rows.length;
    if (rows[0]?.needsKey === true) this.#lastWithNewKey = rows.at(-1);
  }

  /** Writes the rows whose parents were missing: in passes while there are many, and then all the rest together. */
  async #writeWaiting(signal: AbortSignal): Promise<void> {
    for (let pass = 0, before = Infinity; !this.#waiting.fitInOneCall; pass++) {
      using rows = this.#waiting;
      this.#waiting = new WaitingRows();
      if (this.#keepsOrder || rows.count === before || pass === PASSES_MAX)
        throw tooManyWaiting(rows.count, rows.backward().next().value[0]);
      before = rows.count;
      // A missing parent comes later in the file, so each pass reverses the direction.
      for (const batch of rows.backward()) await this.#write(batch, signal);
    }
    using rest = this.#waiting;
    this.#waiting = new WaitingRows();
    await this.#write([...rest.backward()].reverse().flat(), signal, true);
  }

  /** Returns an error with the line of the row at fault, which ends the shortest part of the batch that is rejected. */
  async #blame(rows: readonly SourceRow[], error: Error): Promise<Error> {
    const references = this.#references;
    // These constraints are judged on the whole batch, so a part of it may fail for another reason.
    const named =
      error instanceof ConstraintError && error.kind !== 'check' ? references.rowOf(error, rows) : undefined;
    if (named !== undefined) return rejectionOf(named, error);
    let [accepted, rejected, fault] = [0, rows.length, error];
    while (rejected - accepted > 1) {
      const count = (accepted + rejected) >>> 1;
      const found = await this.#faultOf(rows.slice(0, count));
      // A part of the batch can lack a parent that the whole has.
      if (found === undefined || (references.isViolation(found) && !references.isViolation(error))) accepted = count;
      else [rejected, fault] = [count, found];
    }
    return rejectionOf(rows[rejected - 1] as SourceRow, fault);
  }

  /** Returns the error with which the table rejects the rows, and writes nothing. */
  async #faultOf(rows: readonly SourceRow[]): Promise<Error | undefined> {
    const rollback = new Error('the rows are valid');
    try {
      return await this.#client.transaction(async (txn) => {
        await this.#upsert(this.#table.within(txn), rows);
        throw rollback;
      });
    } catch (error) {
      if (error === rollback) return undefined;
      if (isFaultOfRow(error)) return error;
      throw error;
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

function tooManyWaiting(count: number, { file, line }: SourceRow): Error {
  return file.error(
    line,
    `${count} rows reference rows that are missing or come later, or wait for such rows, as this one does. They are too many ` +
      'for one transaction. Add the missing rows, and sort the records so that referenced rows come first',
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
