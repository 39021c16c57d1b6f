/** The storage layout of a table: its column and index IDs, and the encoding of rows as key-value pairs. */

import { types } from 'node:util';
import { concatBytes, fromHex, isBytes, must, nameHint, plural, viewOf } from '@tessera/base';
import { InvalidArgumentError } from '@tessera/client-core/errors';
import { show } from '@tessera/client-core/option-check';
import { VALUE_BYTES_MAX } from '@tessera/client-core/value-limits';
import { tablePrefix } from '@tessera/codec';
import { ByteSink, readRow, type Value, writeKeyDatum, writeRow } from '@tessera/datum';
import { Column } from './column.ts';
import { timeOfMs } from './dates.ts';
import type { Generator } from './definition.ts';
import { Addition } from './filter.ts';
import { Index, type IndexEntry, isIntHandle } from './index-entry.ts';
import { tooLarge } from './json-value.ts';
import { childNames } from './stored-constraint.ts';
import {
  findNamed,
  isSameKind,
  lastColumnId,
  type StoredColumn,
  type StoredIndex,
  type StoredTable,
  visibleColumns,
} from './stored-table.ts';
import { TableChangedError } from './table-errors.ts';
import { orderedInt, readOrderedInt, revisitPrefix, rowPrefix } from './table-keys.ts';

/** The values of a row, in column order. */
export type Values = readonly (Value | null)[];

export class Increment {
  readonly amount: Value;

  constructor(amount: Value) {
    this.amount = amount;
  }
}

/** The new values of a row's columns, in the column order of `layout`. They share no memory with the application. */
export interface Assignments {
  readonly layout: Layout;
  /** Undefined leaves a column unchanged. */
  readonly values: (Value | null | Increment | undefined)[];
}

/** Returns the memory that the strings, bytes and JSON values of a row take. */
export function sizeBytesOf({ values }: Assignments): number {
  let bytes = 0;
  for (const value of values) bytes += bytesIn(value);
  return bytes;
}

function bytesIn(value: Assignments['values'][number]): number {
  if (isBytes(value)) return value.length;
  return typeof value === 'object' && value !== null && 'bytes' in value ? value.bytes.length : 0;
}

/** With the prefix of a keyspace and in the memcomparable encoding, this is the default of `storage.max-key-size`, 8 KiB. */
const KEY_BYTES_MAX = 7275;
/** An index entry has two bytes for the length of a handle, so no row has ever had a longer one. */
const HANDLE_BYTES_MAX = 0xffff;

/** The columns that a row for an upsert has omitted. */
export interface Omitted {
  readonly columns: Column[];
  /** One of them that has no default and is not nullable, so the row can only update a stored one. */
  required?: Column;
}

/** A row as a JavaScript object. */
export type PlainRow = Readonly<Record<string, unknown>>;

/** Reused for handles, which are encoded synchronously. */
const SINK = new ByteSink();

/** Decodes the default that a migration has stored. Returns null if there is none. */
export function defaultOf(stored: StoredColumn, column: Column): Value | null {
  if (stored.default === undefined) return null;
  return readRow(must(fromHex(stored.default), 'a stored row'), [column])[0] ?? null;
}

export class Layout {
  readonly id: number;
  readonly name: string;
  readonly columns: readonly Column[];
  /** The columns that the application sees, in the order of its definition. */
  readonly shown: readonly Column[];
  readonly primary: readonly Column[];
  readonly indexes: readonly Index[];
  readonly publicIndexes: readonly Index[];
  /** The unique indexes of the application's definition that are not complete, so their entries prove nothing. */
  readonly unbuiltConstraints: readonly Index[];
  /** See {@link StoredTable.epoch}. */
  readonly epoch: number;
  /** While a migration rewrites the table, writers list the rows that it must visit again under this prefix. */
  readonly tracking: { readonly prefix: Uint8Array; readonly includesUpdates: boolean } | undefined;
  readonly generators: ReadonlyMap<Column, Generator>;
  readonly ttl: { readonly column: Column; readonly seconds: number } | undefined;
  /** Whether the primary key is a single integer, which the row key stores directly instead of as datums. */
  readonly hasIntHandles: boolean;
  /** The prefix of all keys of the table. */
  readonly prefix: Uint8Array;
  readonly rowPrefix: Uint8Array;
  /** Whether a table, which may be this one, references its rows. */
  readonly isReferenced: boolean;
  /** Whether its writes must enforce any constraint, of this table or of another. */
  readonly isConstrained: boolean;
  /** The definition that this layout was made from. */
  readonly stored: StoredTable;
  /** The columns by their current and former names. */
  readonly #byName = new Map<string, Column>();
  readonly #defaults: ReadonlyMap<Column, unknown>;
  /** The nullable columns that the application's definition declares as required. */
  readonly #declaredRequired: readonly Column[];
  /** The columns that a migration has made required or given a default, which a writer may not know. */
  readonly #backfilled: readonly { readonly column: Column; readonly fallback: Value | null }[];
  /** The hidden column whose value a write makes obsolete. */
  readonly #cleared: Column | undefined;
  /** The columns that the value of a row holds. An integer handle is stored only in the key. */
  readonly #inValue: readonly Column[];
  readonly #lastColumnId: number;
  /** Rows are copied from this object, so that they share one hidden class and a column may be named `__proto__`. */
  readonly #template: PlainRow;

  /** `definition` is that of the application, which may omit columns and use former names. The default is `table`. */
  constructor(table: StoredTable, definition?: StoredTable, defaults: PlainRow = {}) {
    const { id, name, columns, primaryKey, indexes, ttl, rewrite } = table;
    const declared: readonly StoredColumn[] = definition?.columns ?? visibleColumns(table);
    this.id = id;
    this.name = name;
    const declaredNames = new Map(declared.map((column) => [findNamed(columns, column.name), column.name]));
    this.columns = columns.map((stored, place) => {
      const column = new Column(stored.id, declaredNames.get(stored) ?? stored.name, stored.type, place);
      for (const known of [stored.name, ...(stored.formerNames ?? [])]) this.#byName.set(known, column);
      return column;
    });
    this.shown = declared.map((column) => this.column(column.name));
    this.primary = primaryKey.map((column) => this.column(column));
    this.generators = new Map(
      declared.flatMap((one) => (one.generated ? [[this.column(one.name), one.generated]] : [])),
    );
    this.ttl = ttl && { column: this.column(ttl.column), seconds: ttl.seconds };
    this.hasIntHandles = isIntHandle(this.primary);
    this.prefix = tablePrefix(id);
    this.rowPrefix = rowPrefix(id);
    this.indexes = indexes.map(
      (index) => new Index(id, this.primary, { ...index, columns: index.columns.map((column) => this.column(column)) }),
    );
    this.publicIndexes = this.indexes.filter(({ state }) => state === 'public');
    const declaredIndexes = definition?.indexes.map((index) => findNamed(indexes, index.name)) ?? indexes;
    this.unbuiltConstraints = this.indexes.filter(({ isUnique, state }, i) => {
      const stored = indexes[i] as StoredIndex;
      return isUnique && state !== 'public' && declaredIndexes.includes(stored) && !stored.isDropped && !stored.becomes;
    });
    this.epoch = table.epoch ?? 0;
    const isTracking = rewrite?.state === 'tracking';
    this.tracking = isTracking
      ? { prefix: revisitPrefix(id, rewrite.id), includesUpdates: rewrite.tracks === 'writes' }
      : undefined;
    this.#cleared = isTracking ? this.columns.find(({ place }) => columns[place]?.becomes !== undefined) : undefined;
    this.#backfilled = columns.flatMap((stored, place) => {
      const column = this.columns[place] as Column;
      const fallback = defaultOf(stored, column);
      return stored.wasNullable === true || fallback !== null ? [{ column, fallback }] : [];
    });
    this.#declaredRequired = this.shown.filter(({ isNullable }, i) => isNullable && !declared[i]?.type.endsWith('?'));
    this.#defaults = new Map([
      ...this.#backfilled.flatMap(({ column, fallback }) =>
        fallback === null ? [] : [[column, () => column.fromStored(fallback)] as const],
      ),
      ...Object.entries(defaults).map(([column, value]) => [this.column(column), value] as const),
    ]);
    this.#inValue = this.columns.filter((column) => !(this.hasIntHandles && column === this.primary[0]));
    this.#lastColumnId = lastColumnId(table);
    this.#template = Object.fromEntries(this.shown.map((column) => [column.name, null]));
    this.stored = table;
    this.isReferenced = childNames(table).length > 0;
    this.isConstrained = this.isReferenced || table.constraints !== undefined;
  }

  column(name: string): Column {
    const column = this.#byName.get(name);
    if (column !== undefined) return column;
    if (typeof name !== 'string')
      throw new InvalidArgumentError(`table ${this.name}: ${show(name)} is not a column name`);
    // The constructor calls this method before it has set `shown`.
    const names = (this.shown ?? this.columns).map((one) => one.name);
    throw new InvalidArgumentError(`table ${this.name} has no column "${name}"; ${nameHint(name, names, 'columns')}`);
  }

  /**
   * Converts a row for an insert or upsert. A column of the application's definition that the row omits gets its
   * default or null, or stays unassigned if it is generated. Throws InvalidArgumentError if a value is invalid, is
   * missing, or belongs to no column. If `omitted` is given, it is filled in, and only the primary key must be present.
   */
  parseRow(row: PlainRow, omitted?: Omitted): Assignments {
    const assignments = this.#parse(row, 'insert');
    for (const column of this.shown) {
      if (assignments.values[column.place] !== undefined) continue;
      omitted?.columns.push(column);
      if (this.generators.has(column)) continue;
      const fallback = this.#defaults.get(column);
      const isRequired = fallback === undefined && (!column.isNullable || this.#declaredRequired.includes(column));
      if (omitted !== undefined && isRequired && !this.primary.includes(column)) omitted.required ??= column;
      else assignments.values[column.place] = column.toStored(typeof fallback === 'function' ? fallback() : fallback);
    }
    return this.#checkRequired(assignments);
  }

  /** Converts the changes of a patch. A value of `undefined` is not a change. Throws InvalidArgumentError. */
  parseChanges(changes: PlainRow): Assignments {
    return this.#checkRequired(this.#parse(changes, 'patch'));
  }

  #checkRequired(assignments: Assignments): Assignments {
    for (const { name, place } of this.#declaredRequired) {
      if (assignments.values[place] !== null) continue;
      throw new InvalidArgumentError(`column ${name}: the definition of table ${this.name} requires a value, not null`);
    }
    return assignments;
  }

  #parse(given: PlainRow, method: 'insert' | 'patch'): Assignments {
    if (
      typeof given !== 'object' ||
      given === null ||
      Array.isArray(given) ||
      types.isMap(given) ||
      types.isPromise(given)
    ) {
      throw new InvalidArgumentError(`table ${this.name}: expected an object with column values, not ${show(given)}`);
    }
    for (const name of Object.keys(given)) {
      const column = this.column(name);
      if (column.name === name) continue;
      throw new InvalidArgumentError(`table ${this.name}: use the column name "${column.name}" instead of "${name}"`);
    }
    let sizeBytes = 0;
    const values = this.columns.map((column) => {
      const value = given[column.name];
      // A column may have the name of a member that every object inherits, such as `constructor`.
      const isInherited =
        (typeof value === 'function' || column.name === '__proto__') && !Object.hasOwn(given, column.name);
      if (value === undefined || isInherited) return undefined;
      if (value instanceof Addition) {
        if (method !== 'insert' && column.canIncrement) return new Increment(column.toStored(value.amount) as Value);
        throw new InvalidArgumentError(`column ${column.name}: op.increment() can only change a stored number`);
      }
      const stored = column.toStored(value);
      sizeBytes += bytesIn(stored);
      if (sizeBytes > VALUE_BYTES_MAX) throw tooLarge(column.name);
      return stored;
    });
    return { layout: this, values };
  }

  /** The row `before` with the assigned values. Other columns keep their values, or are null in a new row. */
  assign(before: Values | undefined, assignments: Assignments): Values {
    const values = assignments.layout === this ? assignments.values : this.#translate(assignments);
    return this.columns.map((column, i) => {
      const value = values[i];
      if (value instanceof Increment) return column.incremented(before?.[i] ?? null, value.amount);
      return value === undefined ? (before?.[i] ?? null) : value;
    });
  }

  /**
   * Returns the row to write in place of `after`, with the changes that migrations demand. Throws TableChangedError if
   * the write would leave a required column without a value.
   */
  completed(before: Values | undefined, after: Values): Values {
    if (this.#backfilled.length === 0 && this.#cleared === undefined) return after;
    const values = [...after];
    if (this.#cleared !== undefined) values[this.#cleared.place] = null;
    for (const { column, fallback } of this.#backfilled) {
      const { place, isNullable } = column;
      // A row that had no value before is still waiting for its backfill.
      if (values[place] !== null || before?.[place] === null) continue;
      if (before === undefined && !(isNullable && this.shown.includes(column))) values[place] = fallback;
      if (values[place] !== null || isNullable) continue;
      throw new TableChangedError(this.name, [
        `a migration has made column ${column.name} required, and this write has no value for it`,
      ]);
    }
    return values;
  }

  /** Reorders values that were converted with an earlier layout of the table. */
  #translate({ layout, values }: Assignments): Assignments['values'] {
    const translated: Assignments['values'] = [];
    for (const { name, place, spelled } of layout.columns) {
      if (values[place] === undefined) continue;
      const column = this.#byName.get(name);
      if (column === undefined) throw new TableChangedError(this.name, [`column ${name} was dropped`]);
      if (!isSameKind(spelled, column.spelled)) {
        throw new TableChangedError(this.name, [`column ${name} is ${column.spelled}, not ${spelled}`]);
      }
      translated[column.place] = values[place];
    }
    return translated;
  }

  /** The latest value of the TTL column with which a row has expired at `nowMs`. */
  expiryCutoff(nowMs: number): Value {
    return timeOfMs(Math.floor(nowMs - (this.ttl?.seconds ?? 0) * 1000));
  }

  isExpired(values: Values, nowMs: number): boolean {
    if (this.ttl === undefined) return false;
    const { order, place } = this.ttl.column;
    const time = values[place] ?? null;
    return time !== null && order(time, this.expiryCutoff(nowMs)) <= 0;
  }

  /** The values of some columns of a row, as the application sees them. */
  pick(columns: readonly Column[], values: Values): PlainRow {
    return Object.fromEntries(columns.map((column) => [column.name, column.fromStored(values[column.place] ?? null)]));
  }

  /** The entry that a row has in an index. */
  entryOf(index: Index, handle: Uint8Array, values: Values): IndexEntry {
    return index.entry(this.valuesAt(index.columns, values), handle, this.valuesAt(this.primary, values));
  }

  /** Whether a stored row was written with a later definition, which has more columns. */
  lacksColumnsOf(row: Uint8Array): boolean {
    // Row format 2 has a flag for large ids at offset 1, the numbers of non-null and of null columns, and then the ids.
    const view = viewOf(row);
    const isBig = (view.getUint8(1) & 1) !== 0;
    for (let i = view.getUint16(2, true) + view.getUint16(4, true) - 1; i >= 0; i--) {
      if ((isBig ? view.getUint32(6 + 4 * i, true) : view.getUint8(6 + i)) > this.#lastColumnId) return true;
    }
    return false;
  }

  /** The row as the application sees it: with `columns`, or with all those of its definition. */
  rowOf(values: Values, columns?: readonly Column[]): Record<string, unknown> {
    if (columns !== undefined) return this.pick(columns, values);
    const row = { ...this.#template };
    for (const column of this.shown) row[column.name] = column.fromStored(values[column.place] ?? null);
    return row;
  }

  /** Returns the handle, which identifies the row in its key. */
  handleOf(values: Values): Uint8Array {
    return this.#handle(this.valuesAt(this.primary, values));
  }

  /** `key` holds the primary key values as JavaScript values. */
  handleOfKey(key: readonly unknown[]): Uint8Array {
    if (key.length !== this.primary.length) {
      const names = this.primary.map(({ name }) => name).join(', ');
      throw new InvalidArgumentError(
        `table ${this.name}: the primary key is (${names}), but ${plural(key.length, 'value was', 'values were')} given`,
      );
    }
    return this.#handle(this.primary.map((column, i) => column.toStored(key[i])));
  }

  /** Returns the prefix of the keys of the rows whose primary key begins with these JavaScript values. */
  rowKeyPrefix(prefix: unknown): Uint8Array {
    if (!Array.isArray(prefix) || prefix.length > this.primary.length) {
      const names = this.primary.map(({ name }) => name).join(', ');
      throw new InvalidArgumentError(
        `table ${this.name} does not take the prefix ${show(prefix)}; pass an array with the first values of its primary key (${names})`,
      );
    }
    if (prefix.length === 0) return this.rowPrefix;
    return this.rowKey(this.#handle(this.primary.slice(0, prefix.length).map((one, i) => one.toStored(prefix[i]))));
  }

  /** Returns the prefix of the entries of `index`, or else of the rows, whose first columns have these values. */
  keyPrefix(index: Index | undefined, values: Values): Uint8Array {
    if (index !== undefined) return concatBytes(index.prefix, this.#datums(index.columns, values));
    return values.length === 0 ? this.rowPrefix : this.rowKey(this.#handle(values));
  }

  /** Returns the key of a row of another table, whose primary key has the types of these `columns`. */
  foreignKey(prefix: Uint8Array, columns: readonly Column[], values: Values): Uint8Array {
    return concatBytes(prefix, isIntHandle(columns) ? orderedInt(values[0] as bigint) : this.#datums(columns, values));
  }

  #handle(key: Values): Uint8Array {
    return this.hasIntHandles ? orderedInt(key[0] as bigint) : this.#datums(this.primary, key);
  }

  /** Each value delimits itself, so the first values of a key give a prefix of it. */
  #datums(columns: readonly Column[], values: Values): Uint8Array {
    SINK.clear();
    for (const [i, value] of values.entries()) {
      if (bytesIn(value) > HANDLE_BYTES_MAX) throw this.#longKey(bytesIn(value));
      writeKeyDatum(value, (columns[i] as Column).type, SINK);
    }
    return SINK.take();
  }

  /** Returns the key of a new row, or of a new entry in `index`. Throws InvalidArgumentError if it is too long. */
  checkedKey(key: Uint8Array, index?: Index): Uint8Array {
    if (key.length > KEY_BYTES_MAX) throw this.#longKey(key.length, index);
    return key;
  }

  #longKey(sizeBytes: number, index?: Index): InvalidArgumentError {
    const subject = index === undefined ? 'the primary key' : `the entry in the index ${index.name}`;
    return new InvalidArgumentError(
      `table ${this.name}: ${subject} has ${sizeBytes} bytes, but the limit is ${KEY_BYTES_MAX}; use a hash of the long value`,
    );
  }

  valuesAt(columns: readonly Column[], values: Values): Values {
    return columns.map(({ place }) => values[place] ?? null);
  }

  rowKey(handle: Uint8Array): Uint8Array {
    return concatBytes(this.rowPrefix, handle);
  }

  rowValue(values: Values): Uint8Array {
    return writeRow(this.#inValue.map(({ id, type, place }) => ({ id, type, value: values[place] ?? null })));
  }

  readRow(key: Uint8Array, value: Uint8Array): Values {
    const values = readRow(value, this.columns);
    if (this.hasIntHandles) values[(this.primary[0] as Column).place] = readOrderedInt(key, this.rowPrefix.length);
    return values;
  }
}
