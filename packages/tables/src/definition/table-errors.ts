/** Errors that are specific to tables. */
import { ClientError } from '@tessera/client-core/errors';
import { TransactionError } from '@tessera/client-core/txn-errors';

/** A row with the same primary key, or the same values in a unique index, already exists. Nothing was written. */
export class DuplicateRowError extends TransactionError {
  override name = 'DuplicateRowError';
  readonly table: string;
  /** The duplicate values, by column name. */
  readonly values: Readonly<Record<string, unknown>>;
  constructor(table: string, values: Readonly<Record<string, unknown>>) {
    const shown = Object.entries(values).map(([name, value]) => `${name} ${String(value)}`);
    super('Client:DuplicateRow', `table ${table} already has a row with ${shown.join(', ')}`, false);
    this.table = table;
    this.values = values;
  }
}

/** A write would violate a check, a reference or an exclusion constraint. Nothing was written. */
export class ConstraintError extends TransactionError {
  override name = 'ConstraintError';
  /** The table that has the constraint. */
  readonly table: string;
  /** The name of the constraint. */
  readonly constraint: string;
  readonly kind: 'check' | 'reference' | 'exclusion';
  /** The primary key of the offending row of `table`, by column name. For a rejected deletion, it is a referencing row. */
  readonly key: Readonly<Record<string, unknown>>;
  constructor(
    table: string,
    constraint: string,
    kind: ConstraintError['kind'],
    key: Readonly<Record<string, unknown>>,
    reason: string,
  ) {
    super('Client:Constraint', `constraint ${constraint} of table ${table} is violated: ${reason}`, false);
    this.table = table;
    this.constraint = constraint;
    this.kind = kind;
    this.key = key;
  }
}

/** A query has more groups, or more rows to sort, than fit into the process's JavaScript heap or its container. */
export class QueryTooLargeError extends ClientError {
  override name = 'QueryTooLargeError';
  /** The estimated size of the groups or rows that did fit. */
  readonly limitBytes: number;
  constructor(kind: 'groups' | 'rows', count: number, limitBytes: number) {
    const advice =
      kind === 'groups' ? 'aggregate one range of the groups at a time' : 'add a limit, or sort by an index';
    super(
      'Client:QueryTooLarge',
      `the query holds ${count} ${kind} and exceeds its memory limit of ${Math.floor(limitBytes / 2 ** 20)} MiB: ` +
        `${advice}, or raise Node's --max-old-space-size`,
    );
    this.limitBytes = limitBytes;
  }
}

/** A migration has failed, and `cause` is the reason. Its completed steps remain, and the next `migrate` resumes it. */
export class MigrationError extends ClientError {
  override name = 'MigrationError';
  /** The name of the migration. */
  readonly migration: string;
  constructor(migration: string, reason: string, cause?: unknown) {
    super('Client:Migration', `migration "${migration}" failed: ${reason}`, { cause });
    this.migration = migration;
  }
}

/** The stored table is incompatible with the application's definition, or has been dropped. */
export class TableChangedError extends ClientError {
  override name = 'TableChangedError';
  readonly table: string;
  /** One sentence for each difference. */
  readonly changes: readonly string[];
  constructor(table: string, changes: readonly string[]) {
    super('Client:TableChanged', `table ${table} is defined differently: ${changes.join('; ')}`);
    this.table = table;
    this.changes = changes;
  }
}
