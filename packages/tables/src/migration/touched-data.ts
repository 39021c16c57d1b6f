/**
 * The data that a migration has read and written. Two migrations give the same result in either order unless one writes
 * what the other reads or writes, so this decides whether a merged migration may run after those that follow it.
 *
 * Data is described by paths, each of which includes all paths that begin with it:
 *
 *   rows/products/            all rows of a table
 *   rows/products/price/      the values of one column
 *   schema/                   the list of tables, and all definitions
 *   schema/products/byName/   the definition of a column or an index
 *   keys/02757365             the keys outside of tables that begin with these bytes
 */
import { compareBytes, equalBytes, fromUtf8, toHex } from '@tessera/base';
import { DEFINITION_PREFIX, tablePrefix } from '@tessera/codec';
import { LOG_TABLE, storedTables, TABLE_KEYS } from '../catalog/catalog.ts';
import type { TableClient } from '../catalog/table-client.ts';
import { readOrderedInt } from '../definition/table-keys.ts';

export interface TouchedData {
  readonly reads: readonly string[];
  readonly writes: readonly string[];
}

export const NO_DATA: TouchedData = { reads: [], writes: [] };
const KEYS = 'keys/';
/** The record is written with every batch, so it keeps few paths of keys. More are shortened until they coincide. */
const KEY_PATHS_MAX = 32;
const KEY_BYTES_MAX = 48;
const TABLE_PREFIX_BYTES = tablePrefix(0).length;
/** The letter after a table's prefix and an underscore in the keys of its metadata. */
const METADATA = 'm'.charCodeAt(0);

/**
 * Returns what follows from the name of a step, such as `dropColumn(products, price)`. A callback sees the whole row,
 * and `columns` are those that the step refers to.
 */
export function touchedByStep(name: string, hasCallback: boolean, columns: readonly string[] = []): TouchedData {
  const method = name.slice(0, name.indexOf('('));
  const [table = '', first = '', second = ''] = name.slice(method.length + 1, -1).split(', ');
  const rows = `rows/${table}/`;
  const part = (one: string): string => `schema/${table}/${one}/`;
  const reads = [...(hasCallback ? [rows] : []), ...columns.map(part)];
  const column = (one: string): string[] => [part(one), `${rows}${one}/`];
  switch (method) {
    case 'createTable':
      return { reads, writes: [`schema/${table}/`] };
    case 'dropTable':
      return { reads, writes: [`schema/${table}/`, rows] };
    case 'renameTable':
      return { reads, writes: [`schema/${table}/`, rows, `schema/${first}/`, `rows/${first}/`] };
    case 'updateRows':
    case 'setTtl':
    case 'dropTtl':
      return { reads, writes: [rows] };
    case 'changeColumn':
    case 'makeRequired':
    case 'dropColumn':
      return { reads, writes: column(first) };
    case 'renameColumn':
      return { reads, writes: [...column(first), ...column(second)] };
    case 'renameIndex':
      return { reads, writes: [part(first), part(second)] };
    case 'addColumn':
    case 'makeNullable':
    case 'setGenerated':
    case 'addIndex':
    case 'dropIndex':
    case 'dropConstraint':
      return { reads, writes: [part(first)] };
    case 'addCheck':
    case 'addReference':
    case 'addExclusion':
      return { reads: [...reads, rows], writes: [part(first)] };
    default:
      return NO_DATA;
  }
}

/** Returns what a step has touched, as far as its name shows. The data of a transaction or of entries is not known. */
export function possiblyTouchedBy(recorded: string): TouchedData {
  const name = recorded.replace(/^abandoned /, '');
  return touchedByStep(name, /^(addColumn|makeRequired|changeColumn)\(/.test(name));
}

export function unionOf(a: TouchedData, b: TouchedData): TouchedData {
  return { reads: reduced([...a.reads, ...b.reads]), writes: reduced([...a.writes, ...b.writes]) };
}

/** Sorts paths, and removes those that another one includes. */
function reduced(paths: readonly string[]): string[] {
  for (let bytes = KEY_BYTES_MAX; ; bytes--) {
    const kept: string[] = [];
    const shortened = paths.map((path) => (path.startsWith(KEYS) ? path.slice(0, KEYS.length + 2 * bytes) : path));
    for (const path of shortened.sort())
      if (kept.length === 0 || !path.startsWith(kept.at(-1) as string)) kept.push(path);
    if (kept.filter((path) => path.startsWith(KEYS)).length <= KEY_PATHS_MAX) return kept;
  }
}

/** Describes the data on which `late` conflicts with `other`, apart from what it had already touched `before`. */
export function conflictOf(late: TouchedData, before: TouchedData, other: TouchedData): string | undefined {
  const find = (paths: readonly string[], known: readonly string[], others: readonly string[]): string | undefined =>
    paths.find(
      (path) =>
        !known.some((one) => path.startsWith(one)) &&
        others.some((one) => one.startsWith(path) || path.startsWith(one)),
    );
  const path =
    find(late.writes, before.writes, [...other.reads, ...other.writes]) ??
    find(late.reads, [...before.reads, ...before.writes], other.writes);
  const table = path?.split('/')[1];
  return path && (path.startsWith(KEYS) ? 'the same keys' : table ? `table ${table}` : 'all tables');
}

/** Collects the keys that are read or written, until {@link KeyCollector.take} turns them into paths. */
export class KeyCollector {
  readonly #client: TableClient;
  readonly #prefix: string;
  readonly #tableIds = new Set<number>();
  #paths: string[] = [];

  /** `prefix` precedes the names of all tables. */
  constructor(client: TableClient, prefix: string) {
    this.#client = client;
    this.#prefix = prefix;
  }

  /** Adds a key or a range. Returns false if the client reads it for its own purposes, such as a single definition. */
  add(start: Uint8Array, end?: Uint8Array): boolean {
    if (end !== undefined && equalBytes(start.subarray(0, DEFINITION_PREFIX.length), DEFINITION_PREFIX)) {
      const name = fromUtf8(start.subarray(DEFINITION_PREFIX.length));
      this.#paths.push(name === '' || name === this.#prefix ? 'schema/' : this.#pathOf('schema', name));
      return true;
    }
    if (compareBytes(start, TABLE_KEYS.start) >= 0 && compareBytes(start, TABLE_KEYS.end) < 0) {
      const isCatalog = compareBytes(start.subarray(0, TABLE_PREFIX_BYTES), TABLE_KEYS.start) === 0;
      if (isCatalog || start[TABLE_PREFIX_BYTES + 1] === METADATA) return false;
      this.#tableIds.add(Number(readOrderedInt(start, 1)));
      return true;
    }
    let length = 0;
    while (length < start.length && (end === undefined || start[length] === end[length])) length++;
    // The range of a prefix ends at the prefix with its last byte incremented.
    const isPrefix =
      start.length === length + 1 && end?.length === start.length && end[length] === (start[length] as number) + 1;
    this.#paths.push(KEYS + toHex(start.subarray(0, Math.min(isPrefix ? length + 1 : length, KEY_BYTES_MAX))));
    if (this.#paths.length > 100 * KEY_PATHS_MAX) this.#paths = reduced(this.#paths);
    return true;
  }

  /** Returns the paths of what was added since the last call. A table is known by the name that it has now. */
  async take(): Promise<string[]> {
    const [ids, paths] = [new Set(this.#tableIds), this.#paths.splice(0)];
    this.#tableIds.clear();
    for (const { id, name } of ids.size === 0 ? [] : await storedTables(this.#client, {}, this.#prefix)) {
      if (!ids.has(id) || name.endsWith(LOG_TABLE)) continue;
      paths.push(this.#pathOf('rows', name));
    }
    return paths;
  }

  #pathOf(kind: 'rows' | 'schema', table: string): string {
    return `${kind}/${table.startsWith(this.#prefix) ? table.slice(this.#prefix.length) : table}/`;
  }
}
