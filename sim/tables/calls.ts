/** Random calls on a table, and how a client executes them. */

import type { Prng } from '@tessera/base';
import {
  ClientError,
  type Columns,
  DuplicateRowError,
  InvalidArgumentError,
  type Selection,
  type Table,
} from '@tessera/client';
import { op, plainFilter } from '@tessera/tables/filter';
import { CORRUPTED, COUNTER, lend, overwrite, type PlainRow, type Schema } from './schema.ts';

export type AnyTable = Table<Columns, string>;
export type Key = readonly unknown[];

export type Write =
  | { readonly kind: 'insert' | 'upsert'; readonly rows: readonly PlainRow[] }
  | { readonly kind: 'update'; readonly key: Key; readonly changes: PlainRow }
  | { readonly kind: 'delete'; readonly key: Key }
  /** Updates the rows of a query and returns them, or deletes them if there are no `changes`. */
  | { readonly kind: 'change'; readonly select: Select; readonly changes: PlainRow | undefined };

export interface Select {
  readonly kind: 'select';
  readonly where: PlainRow;
  /** A total order, or empty for any order. */
  readonly order: readonly (readonly [column: string, direction: 'ascending' | 'descending'])[];
  readonly limit: number | undefined;
  /** The selected columns. The default is all. */
  readonly columns?: readonly string[] | undefined;
  /** Reads the result in pages of this size, with cursors. */
  readonly pageRows?: number | undefined;
}

export type Read =
  | Select
  | { readonly kind: 'count'; readonly where: PlainRow }
  | { readonly kind: 'get'; readonly key: Key }
  | { readonly kind: 'getMany'; readonly keys: readonly Key[] };
export type Call = Write | Read;

export type Outcome =
  | { readonly kind: 'returned'; readonly value: unknown }
  | { readonly kind: 'duplicate'; readonly columns: readonly string[] }
  /** A timeout, a lock or the network: the call must have had no effect. */
  | { readonly kind: 'failed'; readonly error: ClientError };

export function isWrite(call: Call): call is Write {
  return call.kind !== 'select' && call.kind !== 'count' && call.kind !== 'get' && call.kind !== 'getMany';
}

export class CallGenerator {
  readonly #prng: Prng;
  readonly #schema: Schema;
  readonly #columns: readonly string[];
  /** Most calls of one transaction use this key, so that they interfere with each other. */
  readonly #hotKey: Key;

  constructor(prng: Prng, schema: Schema, version: number) {
    this.#prng = prng;
    this.#schema = schema;
    this.#columns = schema.columns(version);
    this.#hotKey = prng.pick(schema.keys);
  }

  /** A pessimistic write by condition depends on two states of the table, which the replay does not model. */
  write(isPessimistic: boolean): Write {
    const prng = this.#prng;
    if (!isPessimistic && prng.chance(0.12)) {
      return {
        kind: 'change',
        select: this.#ordered(this.#condition(1)),
        changes: prng.chance(0.75) ? this.#changes() : undefined,
      };
    }
    const kind = prng.pick(['insert', 'insert', 'upsert', 'upsert', 'update', 'update', 'update', 'delete'] as const);
    if (kind === 'delete') return { kind, key: this.#key() };
    if (kind !== 'update') return { kind, rows: Array.from({ length: prng.pick([1, 1, 2, 3]) }, () => this.#row()) };
    return { kind, key: this.#key(), changes: this.#changes() };
  }

  rareInsert(): Write {
    return { kind: 'insert', rows: [this.#row(this.#schema.rareKey)] };
  }

  /** Reads all rows in the order of an index. */
  readAll(): Read {
    const first = this.#prng.pick([['a'], ['u'], ['b', 'a']]);
    const order = [...first, ...this.#schema.primaryKey].map((name) => [name, 'ascending'] as const);
    return { kind: 'select', where: {}, order, limit: undefined };
  }

  #changes(): PlainRow {
    const prng = this.#prng;
    const names = this.#columns.filter((name) => !this.#schema.primaryKey.includes(name) && prng.chance(0.3));
    const changeOf = (name: string): unknown =>
      name === COUNTER && prng.chance(0.7) ? { increment: prng.int(-3, 4) } : this.#valueOrNull(name);
    return Object.fromEntries(names.map((name) => [name, prng.chance(0.2) ? undefined : changeOf(name)]));
  }

  read(): Read {
    const prng = this.#prng;
    if (prng.chance(0.15)) return { kind: 'get', key: this.#key() };
    if (prng.chance(0.05)) return { kind: 'getMany', keys: Array.from({ length: prng.int(0, 4) }, () => this.#key()) };
    const where = this.#condition(2);
    if (prng.chance(0.25)) return { kind: 'count', where };
    const columns = prng.chance(0.2) ? [prng.pick(this.#columns)] : undefined;
    if (prng.chance(0.4)) return { kind: 'select', where, order: [], limit: undefined, columns };
    const select = { ...this.#ordered(where), columns };
    return prng.chance(0.3) ? { ...select, limit: undefined, pageRows: prng.pick([1, 2, 4]) } : select;
  }

  /** The sort columns are often those of an index, and the condition often fixes the first column of `byB`. */
  #ordered(condition: PlainRow): Select {
    const prng = this.#prng;
    const direction = prng.pick(['ascending', 'descending'] as const);
    const any = prng.pick(this.#columns.filter((name) => name !== CORRUPTED.column));
    const first = prng.pick([[], [any], [any], ['a'], ['b', 'a'], ['u']]);
    const order = [...new Set([...first, ...this.#schema.primaryKey])].map((name) => [name, direction] as const);
    const fixed = prng.chance(0.25)
      ? { b: { in: Array.from({ length: prng.int(1, 5) }, () => this.#value('b')) } }
      : {};
    return {
      kind: 'select',
      where: { ...condition, ...fixed },
      order,
      limit: prng.chance(0.3) ? undefined : prng.pick([1, 3]),
    };
  }

  #key(): Key {
    return this.#prng.chance(0.4) ? this.#hotKey : this.#prng.pick(this.#schema.keys);
  }

  #value(column: string): unknown {
    return this.#prng.pick(this.#schema.kind(column).values);
  }

  #valueOrNull(column: string): unknown {
    const nullChance = column === 'u' || column === 'v' ? 0.6 : 0.2;
    return this.#schema.isNullable(column) && this.#prng.chance(nullChance) ? null : this.#value(column);
  }

  #insertedKey(): Key {
    const key = this.#key();
    const { keys, rareKey } = this.#schema;
    return key === rareKey && keys.length > 2 ? this.#prng.pick(keys.filter((one) => one !== rareKey)) : key;
  }

  #row(key = this.#insertedKey()): PlainRow {
    const entries = this.#columns.map((name, i) => [name, i < key.length ? key[i] : this.#valueOrNull(name)]);
    return Object.fromEntries(entries.filter(([, value]) => value !== null || this.#prng.chance(0.5)));
  }

  #condition(depth: number): PlainRow {
    const prng = this.#prng;
    if (depth > 0 && prng.chance(0.2)) {
      const connective = prng.pick(['and', 'or', 'not']);
      const parts = [this.#condition(depth - 1), this.#condition(depth - 1)];
      return { [connective]: connective === 'not' ? parts[0] : parts };
    }
    const queried = this.#columns.filter((name) => name !== CORRUPTED.column);
    const names = Array.from({ length: prng.pick([0, 1, 1, 1, 1, 2]) }, () => prng.pick(queried));
    return Object.fromEntries(names.map((name) => [name, this.#test(name)]));
  }

  #test(column: string): unknown {
    const prng = this.#prng;
    const operator = prng.pick(['value', '=', '<>', '<', '<=', '<=', '>', '>=', '>=', 'between', 'in', 'like']);
    if (operator === 'value') return prng.chance(0.1) ? null : this.#value(column);
    if (operator === 'between') return { between: [this.#value(column), this.#value(column)] };
    if (operator === 'in') return { in: Array.from({ length: prng.int(0, 5) }, () => this.#value(column)) };
    if (operator !== 'like') return { [operator]: this.#value(column) };
    if (this.#schema.kind(column).type !== 'text') return { '<>': null };
    return { like: prng.pick(['%', '', 'a%', 'a_', 'a\\%', 'abcdefgh%', '_', '\u{10ffff}%', '%i']) };
  }
}

/** Starts the call, and overwrites its arguments before it has finished. */
export async function execute(table: AnyTable, call: Call): Promise<Outcome> {
  const lent = lend(call);
  const result = start(table, lent);
  overwrite(lent);
  try {
    return { kind: 'returned', value: await result };
  } catch (error) {
    if (error instanceof DuplicateRowError) return { kind: 'duplicate', columns: Object.keys(error.values) };
    if (error instanceof ClientError && !(error instanceof InvalidArgumentError)) return { kind: 'failed', error };
    throw error;
  }
}

function start(table: AnyTable, call: Call): Promise<unknown> {
  switch (call.kind) {
    case 'insert':
    case 'upsert':
      return table[call.kind](call.rows as never);
    case 'update':
      return table.patch(call.key as never, patchOf(call.changes));
    case 'delete':
    case 'get':
      return table[call.kind](call.key as never);
    case 'count':
      return table.filter(plainFilter(call.where)).count();
    case 'getMany':
      return table.getMany(call.keys as never);
    case 'change': {
      const query = queryOf(table, call.select);
      const options = { returning: true };
      return call.changes === undefined ? query.delete(options) : query.patch(patchOf(call.changes), options);
    }
    case 'select':
      return call.pageRows === undefined ? queryOf(table, call).all() : readPages(queryOf(table, call), call.pageRows);
  }
}

/** A call is plain data, which the model reads too. */
function patchOf(changes: PlainRow): never {
  const amount = (changes[COUNTER] as { readonly increment?: number } | null | undefined)?.increment;
  return (amount === undefined ? changes : { ...changes, [COUNTER]: op.increment(amount) }) as never;
}

function queryOf(table: AnyTable, { where, order, limit, columns }: Select): Selection<Columns, object> {
  let query: Selection<Columns, object> = table.filter(plainFilter(where));
  for (const [column, direction] of order) query = query.orderBy(column, direction);
  if (columns !== undefined) query = query.select(...columns);
  return limit === undefined ? query : query.limit(limit);
}

async function readPages(query: Selection<Columns, object>, limit: number): Promise<object[]> {
  const rows: object[] = [];
  for (let cursor: string | undefined; rows.length <= 100;) {
    const page = await query.page({ limit, cursor });
    rows.push(...page.rows);
    cursor = page.cursor;
    if (cursor === undefined) break;
  }
  return rows;
}
