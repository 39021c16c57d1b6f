/**
 * Index entries in TiDB's format. The key holds the indexed values, followed by the row's handle. If the index is
 * unique and no value is null, the handle is in the value instead. Strings that appear in the key only as collation
 * sort keys are also stored in the value, in row format.
 */
import { copyBytes, utf8 } from '@tessera/base';
import { ByteSink, keyDatumsEnd, type Value, writeKeyDatum, writeRow } from '@tessera/datum';
import { BYTEWISE, type Column } from './column.ts';
import type { IndexState } from './stored-table.ts';
import { indexPrefix } from './table-keys.ts';

const COMMON_HANDLE = 127;
const INT_DATUM = 3;
const INT_HANDLE_BYTES = 8;
/** A shorter value is interpreted as a bare handle. */
const LONG_VALUE_BYTES = 10;
const NO_VALUE = utf8('0');
/** The header for a clustered index: no tail, and version 1, which stores only the strings that need restoring. */
const CLUSTERED = Uint8Array.of(0, 125, 1);

const SINK = new ByteSink();

/** Entries are encoded synchronously, so they share one buffer. */
function emptySink(): ByteSink {
  SINK.clear();
  return SINK;
}

export interface IndexEntry {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export interface IndexOptions {
  readonly id: number;
  readonly state: IndexState;
  readonly name: string;
  readonly isUnique: boolean;
  readonly columns: readonly Column[];
}

export class Index {
  readonly id: number;
  readonly name: string;
  readonly state: IndexState;
  readonly isUnique: boolean;
  readonly columns: readonly Column[];
  readonly prefix: Uint8Array;
  readonly #primary: readonly Column[];
  readonly #hasIntHandles: boolean;
  readonly #hasSortKeys: boolean;

  /** `primary` lists the columns of the primary key. */
  constructor(tableId: number, primary: readonly Column[], { id, name, state, isUnique, columns }: IndexOptions) {
    this.id = id;
    this.name = name;
    this.state = state;
    this.isUnique = isUnique;
    this.columns = columns;
    this.prefix = indexPrefix(tableId, id);
    this.#primary = primary;
    this.#hasIntHandles = isIntHandle(primary);
    this.#hasSortKeys = columns.some(needsRestoring);
  }

  /** `values` are the indexed values. `handle` is the encoding of the `primary` values in the row's key. */
  entry(values: readonly (Value | null)[], handle: Uint8Array, primary: readonly (Value | null)[]): IndexEntry {
    const sink = emptySink();
    sink.raw(this.prefix);
    for (const [i, { type }] of this.columns.entries()) writeKeyDatum(values[i] ?? null, type, sink);
    const isDistinct = this.isUnique && !values.includes(null);
    if (!isDistinct) {
      if (this.#hasIntHandles) sink.u8(INT_DATUM);
      sink.raw(handle);
    }
    return { key: sink.take(), value: this.#value(values, isDistinct ? handle : undefined, primary) };
  }

  /** The key of the entry with a value that is not null, in a unique index of one column. */
  uniqueKey(value: Value | null): Uint8Array {
    const sink = emptySink();
    sink.raw(this.prefix);
    writeKeyDatum(value, (this.columns[0] as Column).type, sink);
    return sink.take();
  }

  /** `handle` is given only if the key does not contain it. */
  #value(
    values: readonly (Value | null)[],
    handle: Uint8Array | undefined,
    primary: readonly (Value | null)[],
  ): Uint8Array {
    if (this.#hasIntHandles && !this.#hasSortKeys) return handle === undefined ? NO_VALUE : flipSignBit(handle);
    const sink = emptySink();
    if (!this.#hasIntHandles) {
      sink.raw(CLUSTERED);
      if (handle !== undefined) {
        sink.u8(COMMON_HANDLE);
        sink.u8(handle.length >>> 8);
        sink.u8(handle.length & 0xff);
        sink.raw(handle);
      }
      const stored = [...pairs(this.#primary, primary), ...pairs(this.columns, values)];
      const restored = new Map(stored.filter(needsRestoring).map((pair) => [pair.id, pair]));
      if (restored.size > 0) sink.raw(writeRow([...restored.values()]));
      return sink.take();
    }
    const intHandle = handle && flipSignBit(handle);
    const stored = pairs(this.columns, values);
    sink.u8(0);
    sink.raw(writeRow(stored));
    const end = sink.length;
    if (intHandle !== undefined) sink.raw(intHandle);
    while (sink.length < LONG_VALUE_BYTES) sink.u8(0);
    sink.bytes[0] = sink.length - end;
    return sink.take();
  }

  /** Returns the handle of the row that an entry refers to. */
  handleOf({ key, value }: IndexEntry): Uint8Array {
    // These two common cases need no parsing of the key.
    if (this.#hasIntHandles && !this.isUnique) return lastBytes(key);
    if (this.#hasIntHandles && value.length === INT_HANDLE_BYTES) return flipSignBit(value);
    const end = keyDatumsEnd(key, this.prefix.length, this.columns.length);
    if (end < key.length) return copyBytes(key.subarray(this.#hasIntHandles ? end + 1 : end));
    if (this.#hasIntHandles) return flipSignBit(value.subarray(value.length - INT_HANDLE_BYTES));
    const start = CLUSTERED.length + 3;
    const length = ((value[start - 2] as number) << 8) | (value[start - 1] as number);
    return copyBytes(value.subarray(start, start + length));
  }
}

/** Whether the primary key is a single integer, which keys store directly instead of as datums. */
export function isIntHandle(primary: readonly Column[]): boolean {
  return primary.length === 1 && primary[0]?.isInteger === true;
}

interface StoredPair {
  readonly id: number;
  readonly type: Column['type'];
  readonly value: Value | null;
}

function pairs(columns: readonly Column[], values: readonly (Value | null)[]): StoredPair[] {
  return columns.map(({ id, type }, i) => ({ id, type, value: values[i] ?? null }));
}

/** Whether the key holds only a collation sort key, from which the string cannot be restored. */
function needsRestoring({ type }: Pick<Column, 'type'>): boolean {
  return type.collate < 0 && type.collate !== BYTEWISE;
}

/** Copies the integer handle at the end of a key. A loop is faster than creating a view of so few bytes. */
function lastBytes(key: Uint8Array): Uint8Array {
  const handle = new Uint8Array(INT_HANDLE_BYTES);
  for (let i = 0; i < INT_HANDLE_BYTES; i++) handle[i] = key[key.length - INT_HANDLE_BYTES + i] as number;
  return handle;
}

/** Flips the sign bit, which converts an integer between its encodings in values and in keys. */
function flipSignBit(handle: Uint8Array): Uint8Array {
  const copy = copyBytes(handle);
  copy[0] = (copy[0] as number) ^ 0x80;
  return copy;
}
