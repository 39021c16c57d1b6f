/** The rows of an import that reference rows of their own table which have not been written yet. They wait in a temporary file. */
import { deserialize, serialize } from 'node:v8';
import { latin1 } from '@tessera/base';
import { type AnyTable, ConstraintError, InvalidArgumentError, type TableInfo } from '@tessera/client';
import type { TextFile } from '@tessera/file-formats';
import type { RowSource, SourceRow } from './row-source.ts';
import { ScratchFile } from './scratch-file.ts';

/** The most rows, and characters in their fields, that are loaded to be written in one call. */
export const WAITING_LIMITS = { rows: 50_000, length: 16 * 1024 * 1024 };

export class WaitingRows {
  count = 0;
  #length = 0;
  #scratch: ScratchFile | undefined;
  readonly #batches: { readonly position: number; readonly sizeBytes: number }[] = [];
  readonly #files = new Map<number, TextFile>();

  [Symbol.dispose](): void {
    this.#scratch?.close();
  }

  get fitInOneCall(): boolean {
    return this.count <= WAITING_LIMITS.rows && this.#length <= WAITING_LIMITS.length;
  }

  add(rows: readonly SourceRow[]): void {
    const bytes = serialize(rows.map((row) => ({ ...row, file: undefined })));
    this.#scratch ??= new ScratchFile();
    this.#batches.push({ position: this.#scratch.sizeBytes, sizeBytes: bytes.length });
    this.#scratch.append(bytes);
    this.count += rows.length;
    for (const { file, fileIndex, length } of rows) {
      this.#files.set(fileIndex, file);
      this.#length += length;
    }
  }

  /** Yields the batches that were added, the last one first. */
  *backward(): Generator<SourceRow[]> {
    for (const { position, sizeBytes } of this.#batches.toReversed()) {
      const rows: SourceRow[] = deserialize((this.#scratch as ScratchFile).read(position, sizeBytes));
      yield rows.map((row) => ({ ...row, file: this.#files.get(row.fileIndex) as TextFile }));
    }
  }
}

/** The references of a table to itself. */
export class SelfReferences {
  readonly #table: AnyTable;
  readonly #source: RowSource;
  readonly #primaryKey: readonly string[];
  /** The columns of each reference, by its name. */
  readonly #columns = new Map<string, readonly string[]>();

  constructor(table: AnyTable, { name: own, definition, constraints = [] }: TableInfo, source: RowSource) {
    this.#table = table;
    this.#source = source;
    this.#primaryKey = [definition.primaryKey].flat();
    // A rule names its table without the app.
    for (const { name, rule } of constraints)
      if (rule.kind === 'reference' && `/${own}`.endsWith(`/${rule.table}`)) this.#columns.set(name, rule.columns);
  }

  isViolation(error: unknown): error is ConstraintError {
    return error instanceof ConstraintError && this.#columns.has(error.constraint);
  }

  /** Returns the row that the error names, unless its key was generated. */
  rowOf({ key }: ConstraintError, rows: readonly SourceRow[]): SourceRow | undefined {
    const name = this.#nameOf(key);
    return rows.findLast(({ row }) => this.#nameOf(row) === name);
  }

  /** Returns the rows with an ancestor that is neither stored nor among `rows`, as far as their own values show. */
  async blocked(rows: readonly SourceRow[]): Promise<Set<SourceRow>> {
    const parents = new Map<string | undefined, { readonly key: unknown[]; readonly children: SourceRow[] }>();
    for (const one of rows) {
      for (const columns of this.#columns.values()) {
        const key = columns.map((column) => one.row[column] ?? null);
        if (key.includes(null)) continue;
        const name = this.#nameOf(Object.fromEntries(this.#primaryKey.map((column, i) => [column, key[i]])));
        if (name !== undefined) parents.getOrInsertComputed(name, () => ({ key, children: [] })).children.push(one);
      }
    }
    const stored = await this.#table.getMany(Array.from(parents.values(), ({ key }) => key) as never);
    const absent = new Map([...parents].filter((_, i) => stored[i] === undefined));
    const own = new Set(rows.map(({ row }) => this.#nameOf(row)));
    const blocked = new Set([...absent].flatMap(([name, { children }]) => (own.has(name) ? [] : children)));
    // The loop also visits the rows that it adds.
    for (const { row } of blocked)
      for (const child of absent.get(this.#nameOf(row))?.children ?? []) blocked.add(child);
    return blocked;
  }

  /** The stored form of a row's primary key, which is equal for all spellings of it. */
  #nameOf(row: SourceRow['row']): string | undefined {
    try {
      const key = this.#source.keyOf(Object.fromEntries(this.#primaryKey.map((column) => [column, row[column]])));
      return key && latin1(key);
    } catch (error) {
      // A reference can hold a value that no key can have.
      if (error instanceof InvalidArgumentError || error instanceof ConstraintError) return undefined;
      throw error;
    }
  }
}
