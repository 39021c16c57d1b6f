/** The reference of the migration model: a database of plain objects, and drawn steps with their effect on it. */
import type { Prng } from '@tessera/base';
import type { KvMigrator } from '@tessera/kv';

export type PlainRow = Record<string, unknown>;

export interface PlainTable {
  columns: Record<string, string>;
  defaults: PlainRow;
  indexes: Record<string, { columns: string[]; unique: boolean }>;
  ttl?: { column: string; seconds: number };
  /** Ordered by id. The columns `id`, `code`, `n` and `at` are never altered. */
  rows: PlainRow[];
}

export interface Reference {
  tables: Record<string, PlainTable>;
  /** The entries under the prefixes `todo` and `done`, by their second key part. */
  todo: Record<number, number>;
  done: Record<number, number>;
}

/** What the developer can edit in a step. */
export interface Edits {
  /** The callback throws for this id and larger ones. */
  readonly failsFrom?: number;
  /** Each build has other source code with the same meaning. */
  readonly build?: number;
}

export interface DrawnStep {
  readonly title: string;
  /** `data` steps can be added or removed without making later steps invalid. */
  readonly kind: 'data' | 'loop' | 'backfill' | 'schema';
  run?(m: KvMigrator, edits: Edits): Promise<void>;
  /** The statement in `up`, for a step that is not the single call that `run` makes. It sees `m` and `db`. */
  readonly source?: string;
  /** `count` limits the step to the first rows or entries. */
  apply(reference: Reference, count?: number): void;
  /** Adds what a definition could have added before the step. */
  anticipate?(reference: Reference): void;
}

const FIXED = ['id', 'code', 'n', 'at'];
/** No row expires during a history. */
const YEAR_SECONDS = 365 * 86_400;
const MODULUS = 1_000_003;

export function definitionOf(name: string, { columns, indexes, ttl }: PlainTable): never {
  const indexesOf = (isUnique: boolean): object =>
    Object.fromEntries(
      Object.entries(indexes).flatMap(([index, { columns: names, unique }]) =>
        unique === isUnique ? [[index, names]] : [],
      ),
    );
  const declared = { indexes: indexesOf(false), uniqueIndexes: indexesOf(true), ...(ttl && { ttl }) };
  return structuredClone({ name, columns, primaryKey: 'id', ...declared }) as never;
}

/** Compiles a callback, so that each step has its own source code, as in an application. */
function compile(parameters: string, id: string, body: string, { failsFrom, build = 0 }: Edits): never {
  const bug = failsFrom === undefined ? '' : `if (${id} >= ${failsFrom}) throw new Error('a bug');`;
  return new Function(parameters, `void ${build}; ${bug} ${body}`) as never;
}

/** Creates the tables of `reference` without their rows. Only `addColumn` stores a default. */
export function baselineOf(reference: Reference): DrawnStep {
  const empty = Object.entries(structuredClone(reference.tables)).map(
    ([name, one]) => [name, { ...one, rows: [] as PlainRow[] }] as const,
  );
  return {
    title: 'baseline',
    kind: 'schema',
    async run(m) {
      for (const [name, table] of empty) {
        const columns = Object.fromEntries(Object.entries(table.columns).filter(([one]) => !(one in table.defaults)));
        void m.createTable(definitionOf(name, { ...table, columns, indexes: {} }));
        for (const [column, value] of Object.entries(table.defaults))
          void m.addColumn(name, column, table.columns[column] as 'int', { default: value as number });
        for (const [index, one] of Object.entries(table.indexes))
          void m.addIndex(name, index, one.columns, { unique: one.unique });
      }
    },
    apply: ({ tables }) => void Object.assign(tables, structuredClone(Object.fromEntries(empty))),
  };
}

export class StepDrawer {
  readonly #prng: Prng;
  #serial = 1;
  /** The names of dropped columns and indexes, which later steps use again. */
  #freed: string[] = [];

  constructor(prng: Prng) {
    this.#prng = prng;
  }

  /** Returns a function that forgets the steps that are drawn from now on, if they are never applied. */
  savepoint(): () => void {
    const freed = [...this.#freed];
    return () => void (this.#freed = freed);
  }

  /** Draws a step that changes data in a way that shows if it is skipped, repeated or reordered. */
  data(reference: Reference): DrawnStep {
    const add = ++this.#serial;
    const id = `data-${add}`;
    const next = (n: unknown): number => (3 * (n as number) + add) % MODULUS;
    const nextOf = (n: string): string => `(3 * ${n} + ${add}) % ${MODULUS}`;
    const names = Object.keys(reference.tables);
    const choice = this.#prng.int(0, names.length > 0 ? 5 : 2);
    if (choice === 0) {
      const body = `return tx.get(['done', 0]).then((n = 0) => tx.set(['done', 0], ${nextOf('n')}))`;
      return {
        title: `transaction ${add}`,
        kind: 'data',
        run: (m, edits) => m.transaction(compile('tx', 'Infinity', body, edits), { id }),
        apply: ({ done }, count) => void (count === 0 || (done[0] = next(done[0] ?? 0))),
      };
    }
    if (choice === 1) {
      const body = `return { value: ${nextOf('entry.value')} }`;
      return {
        title: `updateEntries ${add}`,
        kind: 'data',
        run: (m, edits) => m.updateEntries(['done'], compile('entry', 'entry.key[1]', body, edits), { id }),
        apply({ done }, count) {
          for (const key of Object.keys(done).slice(0, count)) done[+key] = next(done[+key]);
        },
      };
    }
    const name = this.#prng.pick(names);
    const body = `return { n: ${nextOf('row.n')} }`;
    return {
      title: `updateRows ${name} ${add}`,
      kind: 'data',
      run: (m, edits) => m.updateRows(name, compile('row', 'row.id', body, edits), { id }),
      apply({ tables }, count) {
        for (const row of tables[name]?.rows.slice(0, count) ?? []) row['n'] = next(row['n']);
      },
    };
  }

  /** Calls its step only if `up` reads the value that the reference has now. */
  conditional({ done: { 0: expected } }: Reference): DrawnStep {
    const value = ++this.#serial;
    const step = `await m.transaction((tx) => tx.set(['done', 0], ${value}), { id: 'conditional' });`;
    return {
      title: `conditional transaction ${value}`,
      kind: 'data',
      source: `if ((await db.get(['done', 0])) === ${expected}) ${step}`,
      apply: ({ done }) => void (done[0] === expected && (done[0] = value)),
    };
  }

  /** Moves each entry in a transaction of its own, so the calls of a later run are other ones with the same code. */
  loop(): DrawnStep {
    const serial = ++this.#serial;
    const move = `(tx) => Promise.all([tx.delete(key), tx.increment(['done', key[1]], value), ${serial}])`;
    const entries = "db.list({ prefix: ['todo'] }).toArray()";
    return {
      title: 'loop',
      kind: 'loop',
      source: `for (const { key, value } of await ${entries})
        await m.transaction(${move}, { id: '${serial}-' + key[1] });`,
      apply(reference) {
        for (const [key, value] of Object.entries(reference.todo))
          reference.done[+key] = (reference.done[+key] ?? 0) + value;
        reference.todo = {};
      },
    };
  }

  schema(reference: Reference): DrawnStep {
    for (;;) {
      const name = this.#prng.pick(['a', 'a', 'a', 'b']);
      const table = reference.tables[name];
      if (table !== undefined && this.#prng.chance(0.08)) return this.#renameTable(reference, name);
      const step = table === undefined ? this.#createTable(name) : this.#alter(name, table);
      if (step !== undefined) return step;
    }
  }

  #createTable(name: string): DrawnStep {
    const table: PlainTable = {
      columns: { id: 'int', code: 'int', n: 'int', at: 'datetime', [`c${++this.#serial}`]: 'int?' },
      defaults: {},
      indexes: { [`i${++this.#serial}`]: { columns: ['code'], unique: true } },
      ...(this.#prng.chance(0.5) && { ttl: { column: 'at', seconds: 50 * YEAR_SECONDS } }),
      rows: [],
    };
    return {
      title: `createTable ${name}`,
      kind: 'schema',
      run: (m) => m.createTable(definitionOf(name, table)),
      apply: ({ tables }) => void (tables[name] = structuredClone(table)),
    };
  }

  /** The new name may be that of a table which was dropped or renamed. */
  #renameTable(drawnOn: Reference, name: string): DrawnStep {
    const to = this.#prng.pick(['a', 'b', `t${++this.#serial}`].filter((one) => !(one in drawnOn.tables)));
    return {
      title: `renameTable ${name} ${to}`,
      kind: 'schema',
      run: (m) => m.renameTable(name, to),
      apply: ({ tables }) => rename(tables, name, to),
    };
  }

  #newName(letter: string): string {
    const at = this.#freed.findIndex((name) => name.startsWith(letter));
    return at >= 0 && this.#prng.chance(0.6) ? (this.#freed.splice(at, 1)[0] as string) : `${letter}${++this.#serial}`;
  }

  /** Returns undefined if the drawn step does not suit the table. */
  #alter(name: string, drawnOn: PlainTable): DrawnStep | undefined {
    const prng = this.#prng;
    const step = (
      title: string,
      run: (m: KvMigrator, edits: Edits) => Promise<void>,
      apply: (table: PlainTable, reference: Reference) => unknown,
      anticipate?: (table: PlainTable) => unknown,
    ): DrawnStep => ({
      title: `${title} in ${name}`,
      kind: run.length > 1 ? 'backfill' : 'schema',
      run,
      apply: (reference) => void apply(reference.tables[name] as PlainTable, reference),
      ...(anticipate && { anticipate: ({ tables }) => void anticipate(tables[name] as PlainTable) }),
    });
    const pick = (names: readonly string[]): string | undefined => (names.length > 0 ? prng.pick(names) : undefined);
    const column = pick(Object.keys(drawnOn.columns).filter((one) => !FIXED.includes(one)));
    const type = drawnOn.columns[column ?? ''] ?? '';
    const index = pick(Object.keys(drawnOn.indexes));
    const value = ++this.#serial;
    const choice = prng.int(0, 25);
    if (choice < 4) {
      const added = this.#newName('c');
      const declare = (table: PlainTable): void => {
        table.columns[added] = 'int?';
        for (const row of table.rows) row[added] ??= null;
      };
      // A name that was dropped would give the definition a retired column, whose values the reference lacks.
      const anticipate = added === `c${this.#serial}` ? declare : undefined;
      if (choice === 0) return step(`addColumn ${added}`, (m) => m.addColumn(name, added, 'int?'), declare, anticipate);
      const addedType = prng.pick(['int', 'int?'] as const);
      const backfill = (edits: Edits): never => compile('row', 'row.id', `return row.n + ${value}`, edits);
      return step(
        `addColumn ${added} ${addedType} with a backfill`,
        (m, edits) => m.addColumn(name, added, addedType, { default: value, backfill: backfill(edits) }),
        (table) => {
          [table.columns[added], table.defaults[added]] = [addedType, value];
          for (const row of table.rows) row[added] ??= (row['n'] as number) + value;
        },
        anticipate,
      );
    }
    if (choice < 7) {
      const added = this.#newName('i');
      const shape = { columns: [column ?? 'n', ...(choice === 4 ? ['code'] : [])], unique: choice === 4 };
      const declare = (table: PlainTable): unknown => (table.indexes[added] = structuredClone(shape));
      const run = (m: KvMigrator): Promise<void> => m.addIndex(name, added, shape.columns, { unique: shape.unique });
      return step(`addIndex ${added}`, run, declare, declare);
    }
    if (choice < 9) {
      const ttl = { column: 'at', seconds: prng.int(10, 90) * YEAR_SECONDS };
      return step(
        'setTtl',
        (m) => m.setTtl(name, ttl),
        (table) => (table.ttl = ttl),
      );
    }
    if (choice < 11)
      return step(
        'dropTtl',
        (m) => m.dropTtl(name),
        (table) => delete table.ttl,
      );
    if (choice < 12)
      return step(
        'dropTable',
        (m) => m.dropTable(name),
        (_, { tables }) => delete tables[name],
      );
    if (choice < 16) {
      if (index === undefined) return undefined;
      if (choice < 15) {
        this.#freed.push(index);
        return step(
          `dropIndex ${index}`,
          (m) => m.dropIndex(name, index),
          ({ indexes }) => delete indexes[index],
        );
      }
      const to = `i${++this.#serial}`;
      return step(
        `renameIndex ${index} ${to}`,
        (m) => m.renameIndex(name, index, to),
        ({ indexes }) => rename(indexes, index, to),
      );
    }
    if (column === undefined) return undefined;
    if (choice < 19) {
      if (Object.values(drawnOn.indexes).some(({ columns }) => columns.includes(column))) return undefined;
      this.#freed.push(column);
      return step(
        `dropColumn ${column}`,
        (m) => m.dropColumn(name, column),
        (table) => {
          for (const one of [table.columns, table.defaults, ...table.rows]) delete one[column];
          delete table.indexes[`stray${value}`];
        },
        ({ indexes }) => (indexes[`stray${value}`] = { columns: [column], unique: false }),
      );
    }
    if (choice < 21) {
      const to = `c${++this.#serial}`;
      return step(
        `renameColumn ${column} ${to}`,
        (m) => m.renameColumn(name, column, to),
        (table) => {
          for (const one of [table.columns, table.defaults, ...table.rows]) rename(one, column, to);
          for (const one of Object.values(table.indexes))
            one.columns = one.columns.map((old) => (old === column ? to : old));
        },
      );
    }
    const [isText, isNullable] = [type.startsWith('text'), type.endsWith('?')];
    if (choice < 22) {
      if (!isNullable)
        return step(
          `makeNullable ${column}`,
          (m) => m.makeNullable(name, column),
          ({ columns }) => (columns[column] += '?'),
        );
      const fallback = isText ? `${value}` : value;
      return step(
        `makeRequired ${column}`,
        (m) => m.makeRequired(name, column, { default: fallback }),
        (table) => {
          [table.columns[column], table.defaults[column]] = [type.slice(0, -1), fallback];
          for (const row of table.rows) row[column] ??= fallback;
        },
      );
    }
    const changed = `${isText ? 'int' : 'text'}${isNullable ? '?' : ''}` as 'int';
    const body = isText ? `return Number(value) + ${value}` : `return String(value + ${value})`;
    return step(
      `changeColumn ${column} ${changed}`,
      (m, edits) => m.changeColumn(name, column, changed, compile('value', 'Number(value)', body, edits)),
      (table) => {
        table.columns[column] = changed;
        for (const one of [table.defaults, ...table.rows]) {
          if ((one[column] ?? null) !== null) one[column] = (isText ? Number : String)(Number(one[column]) + value);
        }
      },
    );
  }
}

function rename(record: Record<string, unknown>, from: string, to: string): void {
  if (from in record) record[to] = record[from];
  delete record[from];
}
