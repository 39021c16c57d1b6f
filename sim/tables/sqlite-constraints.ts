/**
 * The oracle for constraints: the drawn tables in SQLite, with its own CHECK and REFERENCES. It has no EXCLUDE, so a
 * self-join looks for overlaps after each statement. Its NO ACTION is our `restrict`, which is judged after the cascades.
 */
// biome-ignore lint/style/noRestrictedImports: an in-memory database that never sees the simulated world
import { DatabaseSync } from 'node:sqlite';
import {
  COUNTER,
  type Condition,
  type ConstrainedSchema,
  type ConstrainedWrite,
  type DrawnTable,
} from './constrained-schema.ts';
import type { PlainRow, SqlValue } from './schema.ts';

const OPERATORS = { ne: '<>', lt: '<', lte: '<=', gt: '>', gte: '>=' } as const;
const SQLITE_CONSTRAINT = 19;

export class SqliteConstraints {
  readonly #db = new DatabaseSync(':memory:');
  readonly #schema: ConstrainedSchema;
  /** A check has no parameters, and a literal might not be exact, so it reads its values with a function. */
  readonly #constants: SqlValue[] = [];
  readonly #overlaps: string[] = [];

  constructor(schema: ConstrainedSchema) {
    this.#schema = schema;
    this.#db.function('constant', { deterministic: true }, (i) => this.#constants[i as number] as SqlValue);
    this.#db.exec('PRAGMA case_sensitive_like = ON; PRAGMA foreign_keys = ON');
    for (const table of schema.tables) this.#create(table);
  }

  [Symbol.dispose](): void {
    this.#db.close();
  }

  #create(table: DrawnTable): void {
    const { name, columns, primaryKey, checks, references, exclusion } = table;
    const parts = [
      ...Array.from(columns, ([column, { kind }]) => `${column} COLLATE ${kind.sqlCollation ?? 'BINARY'}`),
      `PRIMARY KEY (${primaryKey})`,
      ...checks.map((check) => `CHECK ${this.#sql(table, check)}`),
      ...references.map(
        (one) =>
          `FOREIGN KEY (${one.columns}) REFERENCES ${one.table} ON DELETE ${one.onDelete === 'restrict' ? 'NO ACTION' : one.onDelete}`,
      ),
    ];
    if (exclusion !== undefined) {
      const where = exclusion.where === undefined ? 'TRUE' : this.#sql(table, exclusion.where);
      const selected = [`${where} IS TRUE`, ...exclusion.equal.map((one) => `${one} IS NOT NULL`)].join(' AND ');
      parts.push(`CHECK (NOT (${selected} AND lo > hi))`);
      const rows = `(SELECT rowid AS row, * FROM ${name} WHERE ${selected} AND (lo < hi) IS NOT FALSE)`;
      const conflicts = [
        'a.row < b.row',
        '(a.lo < b.hi) IS NOT FALSE',
        '(b.lo < a.hi) IS NOT FALSE',
        ...exclusion.equal.map((one) => `a.${one} = b.${one}`),
      ];
      this.#overlaps.push(`SELECT 1 FROM ${rows} a, ${rows} b WHERE ${conflicts.join(' AND ')}`);
    }
    this.#db.exec(`CREATE TABLE ${name} (${parts})`);
  }

  #sql(table: DrawnTable, condition: Condition): string {
    if ('parts' in condition)
      return `(${condition.parts.map((part) => this.#sql(table, part)).join(` ${condition.kind} `)})`;
    if (condition.kind === 'not') return `(NOT ${this.#sql(table, condition.part)})`;
    const { column } = condition;
    const constant = (value: unknown): string => `constant(${this.#constants.push(toSql(table, column, value)) - 1})`;
    switch (condition.kind) {
      case 'null':
        return `(${column} IS NULL)`;
      case 'equals':
        return `(${column} = ${constant(condition.value)})`;
      case 'in':
        return `(${column} IN (${condition.values.map(constant)}))`;
      case 'like':
        return `(${column} LIKE ${constant(condition.pattern)} ESCAPE '\\')`;
      case 'value':
        return `(${column} ${OPERATORS[condition.operator]} ${constant(condition.value)})`;
      case 'columns':
        return `(${column} ${OPERATORS[condition.operator]} ${condition.other})`;
    }
  }

  /** Runs `work`, and undoes its changes unless it returns true. */
  atomically(work: () => boolean): boolean {
    this.#db.exec('SAVEPOINT atomic');
    let isKept = false;
    try {
      return (isKept = work());
    } finally {
      this.#db.exec(isKept ? 'RELEASE atomic' : 'ROLLBACK TO atomic; RELEASE atomic');
    }
  }

  /** Applies a write, and returns whether it was accepted. */
  execute(write: ConstrainedWrite): boolean {
    const [sql, parameters] = statementOf(write);
    return this.atomically(() => {
      try {
        this.#db.prepare(sql).run(...parameters);
      } catch (error) {
        if (((error as { errcode: number }).errcode & 0xff) === SQLITE_CONSTRAINT) return false;
        throw error;
      }
      if (this.#overlaps.some((query) => this.#db.prepare(query).get() !== undefined)) return false;
      // An expired row is the same as none, once the call that writes it has ended.
      if (write.table.columns.has('expiry')) this.#db.exec(`DELETE FROM ${write.table.name} WHERE expiry = 0`);
      return true;
    });
  }

  /** The rows of all tables, in the form of {@link comparable}. */
  rows(): string[] {
    return this.#schema.tables.flatMap(({ name }) => {
      const statement = this.#db.prepare(`SELECT * FROM ${name}`);
      statement.setReadBigInts(true);
      return statement
        .all()
        .map((row) => lineOf(name, Object.entries(row) as [string, SqlValue][]))
        .sort();
    });
  }
}

function lineOf(table: string, values: readonly (readonly [string, SqlValue])[]): string {
  return `${table}: ${values.map(([name, value]) => `${name}=${typeof value === 'string' ? JSON.stringify(value) : value}`).join(' ')}`;
}

/** The rows that a client has read from a table, as sorted lines. */
export function comparable(table: DrawnTable, rows: readonly PlainRow[]): string[] {
  const names = [...table.columns.keys()];
  return rows
    .map((row) =>
      lineOf(
        table.name,
        names.map((name) => [name, toSql(table, name, row[name])]),
      ),
    )
    .sort();
}

function toSql({ columns }: DrawnTable, column: string, value: unknown): SqlValue {
  return value === null ? null : (columns.get(column)?.kind.toSql(value as never) as SqlValue);
}

export function statementOf(write: ConstrainedWrite): [sql: string, parameters: SqlValue[]] {
  const { table } = write;
  const valuesOf = (row: PlainRow): SqlValue[] => Object.entries(row).map(([name, value]) => toSql(table, name, value));
  const equalities = (row: PlainRow): string[] => Object.keys(row).map((name) => `${name} = ?`);
  if ('rows' in write) {
    const names = [...table.columns.keys()];
    const upsert =
      write.kind === 'upsert' ? ` ON CONFLICT DO UPDATE SET ${names.map((name) => `${name} = excluded.${name}`)}` : '';
    return [
      `INSERT INTO ${table.name} (${names}) VALUES ${write.rows.map(() => `(${names.map(() => '?')})`)}${upsert}`,
      write.rows.flatMap(valuesOf),
    ];
  }
  if (write.kind === 'delete many') {
    const { column, values } = write;
    return [
      `DELETE FROM ${table.name} WHERE ${column} IN (${values.map(() => '?')})`,
      values.map((value) => toSql(table, column, value)),
    ];
  }
  const where = equalities(write.key).join(' AND ');
  if (write.kind === 'delete') return [`DELETE FROM ${table.name} WHERE ${where}`, valuesOf(write.key)];
  const changes = [...equalities(write.changes), `${COUNTER} = coalesce(${COUNTER}, 0) + ?`];
  return [
    `UPDATE ${table.name} SET ${changes} WHERE ${where}`,
    [...valuesOf(write.changes), BigInt(write.increment), ...valuesOf(write.key)],
  ];
}
