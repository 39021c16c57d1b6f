/** The storage layout of a table: its column and index IDs, and the encoding of rows as key-value pairs. */

import { concatBytes } from '@tessera/base';
import { tablePrefix } from '@tessera/codec';
import { ByteSink, readRow, type Value, writeKeyDatum, writeRow } from '@tessera/datum';
import { InvalidArgumentError } from '../errors.ts';
import { Column } from './column.ts';
import { Index, type IndexEntry, isIntHandle } from './index-entry.ts';
import type { StoredTable } from './stored-table.ts';
import { orderedInt, rowPrefix } from './table-keys.ts';

/** The values of a row, in column order. */
export type Values = readonly (Value | null)[];

/** Stored values by column name. They share no memory with the application's objects. */
export type Assignments = ReadonlyMap<string, Value | null>;

/** A row as a JavaScript object. */
export type PlainRow = Readonly<Record<string, unknown>>;

export class Layout {
  readonly id: number;
  readonly name: string;
  readonly columns: readonly Column[];
  readonly primary: readonly Column[];
  readonly indexes: readonly Index[];
  /** Whether the primary key is a single integer, which the row key stores directly instead of as datums. */
  readonly hasIntHandles: boolean;
  /** The prefix of all keys of the table. */
  readonly prefix: Uint8Array;
  readonly rowPrefix: Uint8Array;
  readonly #shown: readonly string[];
  readonly #places: ReadonlyMap<string, number>;

  /** `shown` lists the columns that the application sees. The default is all columns. */
  constructor({ id, name, columns, primaryKey, indexes }: StoredTable, shown?: readonly string[]) {
    this.id = id;
    this.name = name;
    this.columns = columns.map((column) => new Column(column.id, column.name, column.type));
    this.#shown = shown ?? columns.map((column) => column.name);
    this.#places = new Map(columns.map((column, place) => [column.name, place]));
    this.primary = primaryKey.map((column) => this.column(column));
    this.hasIntHandles = isIntHandle(this.primary);
    this.prefix = tablePrefix(id);
    this.rowPrefix = rowPrefix(id);
    this.indexes = indexes.map(
      (index) => new Index(id, this.primary, { ...index, columns: index.columns.map((column) => this.column(column)) }),
    );
  }

  column(name: string): Column {
    return this.columns[this.#placeOf(name)] as Column;
  }

  #placeOf(name: string): number {
    const place = this.#places.get(name);
    if (place === undefined) throw new InvalidArgumentError(`table ${this.name} has no column "${name}"`);
    return place;
  }

  /**
   * Converts a row for an insert or upsert. A column of the application's definition that the row omits is null.
   * Throws InvalidArgumentError if a value is invalid, is missing, or belongs to no column.
   */
  parseRow(row: PlainRow): Assignments {
    const assignments = this.parseChanges(row);
    for (const name of this.#shown) {
      if (!assignments.has(name)) assignments.set(name, this.column(name).toStored(undefined));
    }
    return assignments;
  }

  /** Converts the changes of an update. A value of `undefined` is not a change. Throws InvalidArgumentError. */
  parseChanges(changes: PlainRow): Map<string, Value | null> {
    if (typeof changes !== 'object' || changes === null) {
      throw new InvalidArgumentError(`table ${this.name}: expected an object with column values, not ${changes}`);
    }
    for (const name of Object.keys(changes)) this.#placeOf(name);
    const assignments = new Map<string, Value | null>();
    for (const column of this.columns) {
      const value = changes[column.name];
      // A column may have the name of a method that every object inherits, such as `constructor`.
      const isInherited = typeof value === 'function' && !Object.hasOwn(changes, column.name);
      if (value !== undefined && !isInherited) assignments.set(column.name, column.toStored(value));
    }
    return assignments;
  }

  /** The row `before` with the assigned values. Other columns keep their values, or are null in a new row. */
  assign(before: Values | undefined, assignments: Assignments): Values {
    return this.columns.map(({ name }, i) => {
      const value = assignments.get(name);
      return value === undefined ? (before?.[i] ?? null) : value;
    });
  }

  /** The values of some columns of a row, as the application sees them. */
  pick(columns: readonly Column[], values: Values): PlainRow {
    const picked = this.valuesAt(columns, values);
    return Object.fromEntries(columns.map((column, i) => [column.name, column.fromStored(picked[i] ?? null)]));
  }

  /** The entry that a row has in an index. */
  entryOf(index: Index, handle: Uint8Array, values: Values): IndexEntry {
    return index.entry(this.valuesAt(index.columns, values), handle, this.valuesAt(this.primary, values));
  }

  /** Whether a stored row was written with a later definition, which has more columns. */
  lacksColumnsOf(row: Uint8Array): boolean {
    // Row format 2 stores the numbers of non-null and of null columns at offsets 2 and 4.
    const header = new DataView(row.buffer, row.byteOffset, row.length);
    const stored = header.getUint16(2, true) + header.getUint16(4, true);
    return stored > this.columns.length - (this.hasIntHandles ? 1 : 0);
  }

  rowOf(values: Values): PlainRow {
    return Object.fromEntries(
      this.#shown.map((name) => {
        const place = this.#placeOf(name);
        return [name, (this.columns[place] as Column).fromStored(values[place] ?? null)];
      }),
    );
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
        `table ${this.name}: the primary key is (${names}), but ${key.length} values were given`,
      );
    }
    return this.#handle(this.primary.map((column, i) => column.toStored(key[i])));
  }

  #handle(key: Values): Uint8Array {
    if (this.hasIntHandles) return orderedInt(key[0] as bigint);
    const sink = new ByteSink();
    for (const [i, { type }] of this.primary.entries()) writeKeyDatum(key[i] ?? null, type, sink);
    return sink.take();
  }

  valuesAt(columns: readonly Column[], values: Values): Values {
    return columns.map(({ name }) => values[this.#placeOf(name)] ?? null);
  }

  rowKey(handle: Uint8Array): Uint8Array {
    return concatBytes(this.rowPrefix, handle);
  }

  /** Encodes a row. An integer handle is stored only in the key. */
  rowValue(values: Values): Uint8Array {
    const columns = this.columns.map(({ id, type }, i) => ({ id, type, value: values[i] ?? null }));
    return writeRow(this.hasIntHandles ? columns.filter(({ id }) => id !== this.primary[0]?.id) : columns);
  }

  readRow(key: Uint8Array, value: Uint8Array): Values {
    const values = readRow(value, this.columns);
    if (this.hasIntHandles) {
      const view = new DataView(key.buffer, key.byteOffset + this.rowPrefix.length);
      values[this.#placeOf(this.primary[0]?.name as string)] = BigInt.asIntN(64, view.getBigUint64(0) ^ (1n << 63n));
    }
    return values;
  }
}
