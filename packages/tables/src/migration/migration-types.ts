/** The public types of named migrations. */
import type { Transaction } from '@tessera/client-core';
import type {
  ColumnName,
  Columns,
  ColumnType,
  Generator,
  InputOf,
  PrimaryKey,
  TableDefinition,
  TableExclusion,
  TableReference,
  TableTtl,
} from '../definition/definition.ts';
import type { Check } from '../definition/filter.ts';

/** A row as a migration sees it. Its columns change from step to step, so annotate a callback to give them types. */
// biome-ignore lint/suspicious/noExplicitAny: only `any` lets a callback declare the row type that it expects
export type MigrationRow = any;

/** A named change of tables and rows, which a database applies once. `Tx` is the type of its transactions. */
export interface Migration<Tx = Transaction, M = Migrator<Tx>> {
  /** Identifies the migration in the database. It must not change once the migration has been applied anywhere. */
  readonly name: string;
  /**
   * Calls the steps. After an interruption it runs again, and completed steps are skipped, so it must change data
   * only in steps. If the steps differ from those that were recorded, `migrate` rejects before it writes.
   */
  up(m: M): unknown;
  /**
   * Makes this migration a baseline for the migrations with these names, which are no longer in the list. A new database
   * runs it in their place. A database that has applied all of them skips it, and one that has applied some rejects it.
   */
  readonly replaces?: readonly string[];
  /**
   * Allows the migration to run after those that follow it in the list, even if they have touched the same data.
   * Default: false, which rejects such a step before it writes.
   */
  readonly outOfOrder?: boolean;
}

/** Options of the steps that change data: `updateRows`, `updateEntries` and `transaction`. */
export interface StepOptions {
  /** Identifies the step within its migration, so that it runs exactly once. Each call in a loop needs its own. */
  readonly id: string;
}

/** Options of {@link Migrator.changeColumn}. */
export interface ChangeColumnOptions<V = unknown> extends Partial<StepOptions> {
  /** Replaces the stored default, or removes it if it is null. Default: the stored default, converted. */
  readonly default?: V | null;
}

/** Options of {@link Migrator.addIndex}. */
export interface AddIndexOptions {
  /** Whether the index is a unique constraint. Default: false. */
  readonly unique?: boolean;
}

/** Where a new or required column gets its values. */
export interface BackfillOptions<V = unknown> extends Partial<StepOptions> {
  /**
   * The value for inserts that omit the column, such as those of an earlier release of the application. It is stored
   * with the table. Without `backfill`, existing rows get it too.
   */
  readonly default?: V;
  /** Computes the value of an existing row. It may be called several times for one row. */
  readonly backfill?: (row: MigrationRow) => V | Promise<V>;
}

/** Options of {@link Migrator.updateRows}. */
export interface UpdateRowsOptions extends StepOptions {
  /**
   * Whether a row is changed again if another client updates it during the step. Set it if the callback is idempotent.
   * Default: false, which changes each row exactly once.
   */
  readonly revisit?: boolean;
}

/**
 * The steps of a migration. Each is recorded in the same transaction as its effect, so it applies exactly once. Steps
 * run in the order of the calls. Those that rewrite rows work in batches, while other clients use the table.
 */
export interface Migrator<Tx = Transaction> {
  /** Creates a table with its constraints and constant defaults. One that a definition has created gets what it lacks. */
  createTable<const C extends Columns, const P extends PrimaryKey<C>, O extends ColumnName<C> = never>(
    definition: TableDefinition<C, P, O>,
  ): Promise<void>;
  /** Deletes a table with its rows, if it exists. A definition can no longer create it. */
  dropTable(table: string): Promise<void>;
  /** Renames a table. Definitions with the former name fail with {@link TableChangedError}. */
  renameTable(table: string, to: string): Promise<void>;
  /**
   * Adds a column. A required one needs `default`, `backfill` or both. Definitions without it keep working. If a
   * definition has already added the column, it keeps its values, and only its nulls are filled.
   */
  addColumn<const T extends ColumnType>(
    table: string,
    column: string,
    type: T,
    options?: BackfillOptions<InputOf<T>>,
  ): Promise<void>;
  /** Fills the nulls of a column, and rejects null from then on. */
  makeRequired(table: string, column: string, options?: BackfillOptions): Promise<void>;
  /**
   * Changes the type of a column, and rebuilds its indexes. `convert` returns the new value; it is not called for null
   * if the new type is nullable. Without it, the new type must be able to represent each value exactly, and text
   * must hold JSON to become `json`. Definitions with the former type fail with {@link TableChangedError} from the end of the step.
   */
  changeColumn<const T extends ColumnType>(
    table: string,
    column: string,
    type: T,
    convert?: (value: MigrationRow, row: MigrationRow) => InputOf<T> | Promise<InputOf<T>>,
    options?: ChangeColumnOptions<InputOf<T>>,
  ): Promise<void>;
  /**
   * Updates every row, including those that are inserted before the step's last wait. `change` returns the changes as for
   * `table.patch`, or undefined. It is called again if its batch is retried, so it must have no side effects.
   */
  updateRows(
    table: string,
    change: (row: MigrationRow) => object | undefined | Promise<object | undefined>,
    options: UpdateRowsOptions,
  ): Promise<void>;
  /** Renames a column. Definitions with the former name keep working. */
  renameColumn(table: string, from: string, to: string): Promise<void>;
  /** Builds an index, or adopts an equal one. If the rows violate a unique index, the step fails and removes it. */
  addIndex(table: string, index: string, columns: readonly string[], options?: AddIndexOptions): Promise<void>;
  /** Sets how the values of a column are generated in a table that is opened by name. Null removes the generator. */
  setGenerated(table: string, column: string, generator: Generator | null): Promise<void>;
  /** Renames an index, if the table has it. Definitions with the former name keep working. */
  renameIndex(table: string, from: string, to: string): Promise<void>;
  /** Allows null in a column, after which definitions may omit it. */
  makeNullable(table: string, column: string): Promise<void>;
  /** Drops a column, whose values can never be read again. */
  dropColumn(table: string, column: string): Promise<void>;
  /** Drops a secondary index or a unique constraint, if the table has it. */
  dropIndex(table: string, index: string): Promise<void>;
  /** Adds a check constraint. If a row violates it, the step fails and removes it. */
  addCheck(table: string, name: string, condition: Check): Promise<void>;
  /** Adds a foreign key, and an index for it unless there is one. If a row violates it, the step fails and removes both. */
  addReference(table: string, name: string, reference: TableReference): Promise<void>;
  /** Adds an exclusion constraint, and an index for it unless there is one. If rows overlap, the step fails and removes both. */
  addExclusion(table: string, name: string, exclusion: TableExclusion): Promise<void>;
  /** Drops a check, a reference or an exclusion constraint. Its index remains. */
  dropConstraint(table: string, name: string): Promise<void>;
  /** Replaces the TTL of a table, also by a shorter one. */
  setTtl(table: string, ttl: TableTtl): Promise<void>;
  /** Stops the rows of a table from expiring. */
  dropTtl(table: string): Promise<void>;
  /** Commits the writes of `work` exactly once, in one transaction. `work` runs again after a conflict. */
  transaction(work: (tx: Tx) => unknown, options: StepOptions): Promise<void>;
  /**
   * Takes the place of the step with this id, which an error message has named. A database that has begun the step
   * cancels it, and keeps the rows and entries that it has changed. On any other database it does nothing.
   */
  abandon(id: string): Promise<void>;
}

/** Options of `migrate`. */
export interface MigrateOptions {
  /** Stops the call before its next step or batch. A later call resumes there. */
  readonly signal?: AbortSignal | undefined;
}

/** A migration that a database has begun or applied. */
export interface MigrationInfo {
  readonly name: string;
  /** An `unfinished` migration is running, or was interrupted. */
  readonly state: 'applied' | 'unfinished' | 'failed';
  // biome-ignore lint/style/noRestrictedGlobals: a value, not the clock
  readonly startedAt: Date;
  // biome-ignore lint/style/noRestrictedGlobals: a value, not the clock
  readonly finishedAt: Date | null;
  /** The completed steps, such as `addColumn(issues, priority, int)`. */
  readonly steps: readonly string[];
  /** The step that is in progress, and the number of rows that it has visited. */
  readonly current: { readonly step: string; readonly rows: number } | null;
  /** Why a `failed` migration failed. */
  readonly error: string | null;
}
