/** The oracle: the same table in SQLite. It has no secondary index, so its results do not depend on one. */
// biome-ignore lint/style/noRestrictedImports: an in-memory database that is used only after a run has ended
import { DatabaseSync } from 'node:sqlite';
import type { Key, Read, Write } from './calls.ts';
import type { PlainRow, Schema, SqlValue } from './schema.ts';

export type SqlRow = Readonly<Record<string, SqlValue>>;

/** The state of one row after a write; `row` is undefined if it was deleted. */
export interface RowImage {
  readonly key: readonly SqlValue[];
  readonly row: SqlRow | undefined;
}

export interface WriteResult {
  /** What the call returns. */
  readonly value: boolean | undefined | readonly SqlRow[];
  readonly images: readonly RowImage[];
  /** The constraints that the write violates, by their first column: `id`, `u` or `v`. */
  readonly violations: ReadonlySet<string>;
}

export class SqliteTable {
  readonly #db = new DatabaseSync(':memory:');
  readonly #schema: Schema;
  readonly #byKey: string;

  constructor(schema: Schema) {
    this.#schema = schema;
    this.#byKey = schema.primaryKey.map((name) => `${name} = ?`).join(' AND ');
    const columns = [...schema.kinds].map(([name, { sqlCollation }]) => `${name} COLLATE ${sqlCollation ?? 'BINARY'}`);
    this.#db.exec(`PRAGMA case_sensitive_like = ON; CREATE TABLE t (${columns}, PRIMARY KEY (${schema.primaryKey}))`);
  }

  [Symbol.dispose](): void {
    this.#db.close();
  }

  /** Runs `work` and undoes its changes. */
  tentatively<T>(work: () => T): T {
    this.#db.exec('SAVEPOINT tentative');
    try {
      return work();
    } finally {
      this.#db.exec('ROLLBACK TO tentative; RELEASE tentative');
    }
  }

  apply(images: readonly RowImage[]): void {
    for (const { key, row } of images) {
      this.#query(`DELETE FROM t WHERE ${this.#byKey}`, key);
      if (row === undefined) continue;
      const names = Object.keys(row);
      this.#query(`INSERT INTO t (${names}) VALUES (${names.map(() => '?')})`, Object.values(row));
    }
  }

  /**
   * Computes the effect of a write by a client whose definition has `columns`, without applying it. A write by condition
   * changes the rows in `selected`, if they are given, instead of those that satisfy the condition now.
   */
  evaluate(write: Write, columns: readonly string[], selected?: readonly PlainRow[]): WriteResult {
    const images: RowImage[] = [];
    const violations = new Set<string>();
    const put = (key: readonly SqlValue[], row: SqlRow | undefined): void => {
      images.push({ key, row });
      this.apply([{ key, row }]);
      for (const name of ['u', 'v']) {
        if (this.#query(`SELECT 1 FROM t WHERE ${name} = ?`, [row?.[name] ?? null]).length > 1) violations.add(name);
      }
      // An expired row is the same as none, once the call that writes it has ended.
      if (row?.['expiry'] === 0n) images.push({ key, row: undefined });
    };
    return this.tentatively(() => {
      if ('rows' in write) {
        for (const row of write.rows) {
          const key = this.#keyOf(row);
          const stored = this.#row(key);
          const before = stored?.['expiry'] === 0n ? undefined : stored;
          if (write.kind === 'insert' && before !== undefined) violations.add('id');
          put(key, { ...before, ...this.toSql(row, columns) });
        }
        return { value: undefined, images, violations };
      }
      if (write.kind === 'change') {
        const { changes } = write;
        const targets =
          selected?.flatMap<SqlRow>((row) => this.#row(this.#keyOf(row)) ?? []) ??
          (this.read(write.select, ['*']) as SqlRow[]);
        const rows = targets.map((before) => {
          const after = changes && this.#changed(before, changes);
          put(
            this.#schema.primaryKey.map((name) => before[name] as SqlValue),
            after,
          );
          return Object.fromEntries(columns.map((name) => [name, (after ?? before)[name] as SqlValue]));
        });
        return { value: rows, images, violations };
      }
      const key = this.#key(write.key);
      const before = this.#row(key);
      if (write.kind === 'delete' || before === undefined) put(key, undefined);
      else put(key, this.#changed(before, write.changes));
      return { value: before !== undefined, images, violations };
    });
  }

  #changed(before: SqlRow, changes: PlainRow): SqlRow {
    const after = { ...before };
    for (const [name, change] of Object.entries(changes)) {
      if (change?.constructor === Object) {
        const parameters = [before[name] ?? null, BigInt((change as { increment: number }).increment)];
        after[name] = this.#query('SELECT coalesce(?, 0) + ? AS sum', parameters)[0]?.['sum'] as SqlValue;
      } else if (change !== undefined) after[name] = this.#schema.toSql(name, change);
    }
    return after;
  }

  /** The rows of a `get` or `select`, or the number of a `count`. */
  read(read: Read, columns: readonly string[]): SqlRow[] | number {
    if (read.kind === 'get') return this.#query(`SELECT ${columns} FROM t WHERE ${this.#byKey}`, this.#key(read.key));
    if (read.kind === 'getMany')
      return read.keys.flatMap((key) => this.read({ kind: 'get', key }, columns) as SqlRow[]);
    const parameters: SqlValue[] = [];
    const select = `SELECT ${columns} FROM t WHERE ${this.#condition(read.where, parameters)}`;
    if (read.kind === 'count') return this.#query(select, parameters).length;
    const order = read.order.map(([name, direction]) => `${name} ${direction === 'ascending' ? 'ASC' : 'DESC'}`);
    return this.#query(
      `${select} ${order.length > 0 ? `ORDER BY ${order}` : ''} LIMIT ${read.limit ?? -1}`,
      parameters,
    );
  }

  /** Whether the image would give its row a new value in `column` that another row has. */
  takesValue({ key, row }: RowImage, column: string): boolean {
    const sql = `SELECT ${this.#byKey} AS own FROM t WHERE ${column} = ?`;
    const owners = this.#query(sql, [...key, row?.[column] ?? null]);
    return owners.length > 0 && owners.every(({ own }) => own === 0n);
  }

  hasDuplicates(column: string): boolean {
    const sql = `SELECT 1 FROM t WHERE ${column} IS NOT NULL GROUP BY ${column} HAVING count(*) > 1`;
    return this.#query(sql, []).length > 0;
  }

  toSql(row: PlainRow, columns: readonly string[]): SqlRow {
    return Object.fromEntries(columns.map((name) => [name, this.#schema.toSql(name, row[name])]));
  }

  #key(key: Key): SqlValue[] {
    return this.#schema.primaryKey.map((name, i) => this.#schema.toSql(name, key[i]));
  }

  #keyOf(row: PlainRow): SqlValue[] {
    return this.#key(this.#schema.primaryKey.map((name) => row[name]));
  }

  #row(key: readonly SqlValue[]): SqlRow | undefined {
    return this.#query(`SELECT * FROM t WHERE ${this.#byKey}`, key)[0];
  }

  #condition(condition: PlainRow, parameters: SqlValue[]): string {
    const terms = Object.entries(condition).map(([name, wanted]) => {
      if (name === 'not') return `NOT ${this.#condition(wanted as PlainRow, parameters)}`;
      if (name !== 'and' && name !== 'or') return this.#test(name, wanted, parameters);
      return `(${(wanted as PlainRow[]).map((part) => this.#condition(part, parameters)).join(` ${name} `)})`;
    });
    return `(${terms.join(' AND ') || 'TRUE'})`;
  }

  #test(column: string, wanted: unknown, parameters: SqlValue[]): string {
    const hasOperator = wanted?.constructor === Object;
    const [operator, value] = hasOperator ? (Object.entries(wanted as PlainRow)[0] ?? []) : ['=', wanted];
    if (value === null) return `${column} IS ${operator === '=' ? '' : 'NOT'} NULL`;
    const values = Array.isArray(value) ? value : [value];
    parameters.push(...values.map((one) => this.#schema.toSql(column, one)));
    if (operator === 'between') return `${column} BETWEEN ? AND ?`;
    if (operator === 'in') return `${column} IN (${values.map(() => '?')})`;
    return operator === 'like' ? `${column} LIKE ? ESCAPE '\\'` : `${column} ${operator} ?`;
  }

  #query(sql: string, parameters: readonly SqlValue[]): SqlRow[] {
    const statement = this.#db.prepare(sql);
    statement.setReadBigInts(true);
    return statement.all(...parameters) as SqlRow[];
  }
}
