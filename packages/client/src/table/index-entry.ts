/**
 * Entries of indexes in TiDB's format. The key has the indexed values, and the row's handle unless the index is unique and no value is
 * null; then the value has the handle. Texts whose keys are sort keys are in the value too, as a row.
 */
import { copyBytes, utf8 } from '@tessera/base';
import { ByteSink, keyDatumsEnd, type Value, writeKeyDatum, writeRow } from '@tessera/coprocessor/format';
import { BYTEWISE, type Column } from './column.ts';
import type { IndexState } from './stored-table.ts';
import { indexPrefix } from './table-keys.ts';

const COMMON_HANDLE = 127;
const INT_DATUM = 3;
const INT_HANDLE_BYTES = 8;
/** Shorter values are read as handles alone. */
const LONG_VALUE_BYTES = 10;
const NO_VALUE = utf8('0');
/** No tail, and version 1: only those texts are in the row that need it. */
const CLUSTERED = Uint8Array.of(0, 125, 1);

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

  /** `primary`: the columns of the primary key. */
  constructor(tableId: number, primary: readonly Column[], { id, name, state, isUnique, columns }: IndexOptions) {
    this.id = id;
    this.name = name;
    this.state = state;
    this.isUnique = isUnique;
    this.columns = columns;
    this.prefix = indexPrefix(tableId, id);
    this.#primary = primary;
    this.#hasIntHandles = isIntHandle(primary);
  }

  /** `values`: of the indexed columns. `handle`: as it stands in the row's key, made of `primary`. */
  entry(values: readonly (Value | null)[], handle: Uint8Array, primary: readonly (Value | null)[]): IndexEntry {
    const sink = new ByteSink();
    sink.raw(this.prefix);
    for (const [i, { type }] of this.columns.entries()) writeKeyDatum(values[i] ?? null, type, sink);
    const isDistinct = this.isUnique && !values.includes(null);
    if (!isDistinct) {
      if (this.#hasIntHandles) sink.u8(INT_DATUM);
      sink.raw(handle);
    }
    return { key: sink.take(), value: this.#value(values, isDistinct ? handle : undefined, primary) };
  }

  /** `handle`: when the key does not have it. */
  #value(
    values: readonly (Value | null)[],
    handle: Uint8Array | undefined,
    primary: readonly (Value | null)[],
  ): Uint8Array {
    const sink = new ByteSink();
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
    const intHandle = handle && turned(handle);
    const stored = pairs(this.columns, values);
    if (!stored.some(needsRestoring)) return intHandle ?? NO_VALUE;
    sink.u8(0);
    sink.raw(writeRow(stored));
    const end = sink.length;
    if (intHandle !== undefined) sink.raw(intHandle);
    while (sink.length < LONG_VALUE_BYTES) sink.u8(0);
    sink.bytes[0] = sink.length - end;
    return sink.take();
  }

  /** Of the row that an entry is for. */
  handleOf({ key, value }: IndexEntry): Uint8Array {
    const end = keyDatumsEnd(key, this.prefix.length, this.columns.length);
    if (end < key.length) return copyBytes(key.subarray(this.#hasIntHandles ? end + 1 : end));
    if (this.#hasIntHandles) return turned(value.subarray(value.length - INT_HANDLE_BYTES));
    const start = CLUSTERED.length + 3;
    const length = ((value[start - 2] as number) << 8) | (value[start - 1] as number);
    return copyBytes(value.subarray(start, start + length));
  }
}

/** The primary key is one integer, which keys have instead of datums. */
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

/** The key has a sort key, from which the text cannot be told. */
function needsRestoring({ type }: StoredPair): boolean {
  return type.collate < 0 && type.collate !== BYTEWISE;
}

/** Between an integer as values have it and as keys have it: the sign bit. */
function turned(handle: Uint8Array): Uint8Array {
  const copy = copyBytes(handle);
  copy[0] = (copy[0] as number) ^ 0x80;
  return copy;
}
