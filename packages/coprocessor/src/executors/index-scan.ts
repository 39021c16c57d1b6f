/**
 * Scans index entries. It returns the indexed columns, the row handle, and optionally the partition and table IDs. The
 * scan finds where each column is in the entry, and decodes only integer handles and IDs.
 */

import type { Budget } from '@tessera/datum/budget';
import { copyRange } from '@tessera/datum/byte-sink';
import { i32beAt } from '@tessera/datum/byte-source';
import { DatumFlag, datumEnd, NULL_DATUM } from '@tessera/datum/datum';
import { invalidData, QueryError } from '@tessera/datum/eval-error';
import { FieldType } from '@tessera/datum/field-type';
import { checkLimit } from '@tessera/datum/limits';
import { RowV2 } from '@tessera/datum/row-v2';
import type * as tipb from '@tessera/proto/tipb';
import { decodeString, IN_ROW } from '../columns/decode.ts';
import { CellColumn, cell, ScannedField } from '../columns/stored-column.ts';
import { Vector } from '../columns/vector.ts';
import { type Column, UNUSED } from '../expression/batch.ts';
import { hasPartitionId, IndexValue } from './index-entry.ts';
import type { RangeScanner, RowBlock } from './range-scanner.ts';
import { Scan } from './scan.ts';
import { indexColumnsStart, setOrderedInt, TABLE_ID_AT } from './table-keys.ts';

const PARTITION_ID = -2;
const PHYSICAL_TABLE_ID = -3;

/** The collations whose sort key is the string without trailing spaces. */
const BINARY_ORDER = new Set([-46, -83, -65, -47]);
/** These collations and all non-negative IDs compare bytes. */
const BINARY = new Set([-63, -309]);
const SPACE = 0x20;

/** Returns whether the key holds only a sort key of the column, so that the entry's value has the rest. */
function needsRestoring(type: FieldType): boolean {
  const { collate } = type;
  if (!type.isString || collate >= 0 || BINARY.has(collate)) return false;
  return !BINARY_ORDER.has(collate) || type.isVarchar;
}

const entry = new IndexValue();
const restored = new RowV2();
const sortKey = new Vector('Bytes', 1);

// HOT
export class IndexScan extends Scan {
  readonly #ids: readonly number[];
  /** The number of indexed columns. The handle columns follow them. */
  readonly #indexed: number;
  readonly #hasIntHandle: boolean;
  /** The indexed columns, and those of a clustered primary key. An unused one is undefined. */
  readonly #fields: readonly (ScannedField | undefined)[];
  /** The offsets of the columns that an entry of version 1 restores. */
  readonly #restorable: readonly number[];
  /** The columns of the current batch. */
  #stored: (CellColumn | undefined)[] = [];
  #handles: Vector | undefined;
  #partitionIds: Vector | undefined;

  /** `used` has the offsets of the columns that the plan uses. The default is all of them. */
  constructor(plan: tipb.IndexScan, scanner: RangeScanner, budget: Budget, used?: ReadonlySet<number>) {
    const { columns, primaryColumnIds } = plan;
    super(
      columns.map((column) => FieldType.ofColumn(column)),
      scanner,
      budget,
    );
    this.#ids = columns.map(({ columnId }) => columnId ?? 0);
    const hasTable = this.#ids.at(-1) === PHYSICAL_TABLE_ID;
    const hasPartition = this.#ids.at(hasTable ? -2 : -1) === PARTITION_ID;
    const end = columns.length - (hasTable ? 1 : 0) - (hasPartition ? 1 : 0);
    this.#hasIntHandle = columns[end - 1]?.pkHandle === true;
    if (this.#hasIntHandle && primaryColumnIds.length > 0) {
      throw new QueryError('Both int handle and common handle are push downed');
    }
    const handles = this.#hasIntHandle ? 1 : primaryColumnIds.length;
    if (handles > end) throw new QueryError('The number of handle columns exceeds the length of `columns_info`');
    this.#indexed = end - handles;
    const stored = this.schema.slice(0, this.#hasIntHandle ? this.#indexed : end);
    this.#fields = stored.map((type, i) => (used?.has(i) === false ? undefined : new ScannedField(type)));
    this.#restorable = this.#fields.flatMap((field, i) =>
      field !== undefined && needsRestoring(field.type) ? [i] : [],
    );
    this.addUnits = 12 + 8 * columns.length;
  }

  protected override begin(): Column[] {
    this.#stored = this.#fields.map((field) => field && new CellColumn(field, this.newVector('Bytes')));
    const columns: Column[] = this.#stored.map((column) => column ?? UNUSED);
    if (this.#hasIntHandle) columns.push((this.#handles = this.newVector('Int')));
    if (columns.length < this.schema.length) this.#partitionIds = this.newVector('Int');
    while (columns.length < this.schema.length) columns.push(this.#partitionIds as Vector);
    return columns;
  }

  protected override add(block: RowBlock, first: number): void {
    const { valueSources, places, count } = block;
    const shift = this.retainKeys(block);
    const keys = this.slab.bytes;
    const before = this.bytes;
    for (let i = 0; i < count; i++) {
      const keyStart = (places[4 * i] as number) + shift;
      const keyEnd = (places[4 * i + 1] as number) + shift;
      const start = places[4 * i + 2] as number;
      const end = places[4 * i + 3] as number;
      this.bytes += keyEnd - keyStart + end - start;
      this.#addEntry(first + i, keys, keyStart, keyEnd, valueSources[i] as Uint8Array, start, end);
    }
    this.budget.spend((this.bytes - before) >> 2);
  }

  #addEntry(
    row: number,
    key: Uint8Array,
    keyStart: number,
    keyEnd: number,
    value: Uint8Array,
    start: number,
    end: number,
  ): void {
    let at = indexColumnsStart(key, keyStart, keyEnd);
    entry.read(value, start, end);
    const isRestored = entry.restoredAt >= 0;
    if (isRestored) restored.open(value, entry.restoredAt, entry.restoredEnd);
    at = this.#addDatums(row, key, at, keyEnd, 0, this.#indexed);
    if (isRestored && entry.version === 0) this.#addRestoredRow(row, value);
    const hasIdInKey = this.#hasIntHandle && at < keyEnd && hasPartitionId(key, at, keyEnd);
    const handles = this.#handles;
    if (handles === undefined) {
      const { commonHandleAt, commonHandleEnd } = entry;
      if (commonHandleAt < 0) this.#addDatums(row, key, at, keyEnd, this.#indexed, this.#stored.length);
      else this.#addDatums(row, value, commonHandleAt, commonHandleEnd, this.#indexed, this.#stored.length);
    } else if (entry.intHandleAt >= 0) setPlainInt(handles, row, value, entry.intHandleAt);
    else if (at < keyEnd) setHandleOfKey(handles, row, key, hasIdInKey ? at + 9 : at, keyEnd);
    else if (end - start >= 8) setPlainInt(handles, row, value, start);
    else throw new QueryError('Failed to decode handle in value as i64');
    if (isRestored && entry.version > 0) for (const offset of this.#restorable) this.#restore(row, offset, value);
    const ids = this.#partitionIds;
    if (ids === undefined) return;
    if (entry.partitionIdAt >= 0) setOrderedInt(ids, row, value, entry.partitionIdAt);
    else setOrderedInt(ids, row, key, hasIdInKey ? at + 1 : keyStart + TABLE_ID_AT);
  }

  /** Adds the columns `[from, to)` from consecutive datums, and returns the offset after them. */
  #addDatums(row: number, bytes: Uint8Array, start: number, end: number, from: number, to: number): number {
    let at = start;
    for (let i = from; i < to; i++) {
      if (at >= end) throw new QueryError(`${i - from}th column is missing value`);
      const next = datumEnd(bytes, at, end);
      this.#stored[i]?.storeDatum(row, bytes, at, next);
      at = next;
    }
    return at;
  }

  /** Takes all indexed columns from the restored row. */
  #addRestoredRow(row: number, value: Uint8Array): void {
    for (let i = 0; i < this.#indexed; i++) {
      const found = restored.find(this.#ids[i] as number);
      if (found === 'absent') throw new QueryError(`Unexpected missing column ${this.#ids[i]}`);
      if (found === 'null') cell.setDatum(NULL_DATUM, 0, 1);
      else cell.set(IN_ROW, value, restored.start, restored.end);
      this.#stored[i]?.store(row);
    }
  }

  /** Replaces a sort key with the original string. The restored row has that string, or its number of trailing spaces. */
  #restore(row: number, offset: number, value: Uint8Array): void {
    const column = this.#stored[offset] as CellColumn;
    column.locate(row);
    if (cell.flag === DatumFlag.nil) return;
    const id = this.#ids[offset] as number;
    if (restored.find(id) !== 'value') throw new QueryError(`Unexpected missing column ${id}`);
    if (!BINARY_ORDER.has(column.field.type.collate)) cell.set(IN_ROW, value, restored.start, restored.end);
    else {
      let spaces = 0;
      for (let i = restored.end - 1; i >= restored.start; i--) spaces = spaces * 256 + (value[i] as number);
      if (!decodeString(sortKey, 0, cell.flag, cell.bytes, cell.start, cell.end))
        throw invalidData(`the index key does not contain a string for column ${id}`);
      const length = sortKey.payloadBytes(0);
      checkLimit('valueBytes', length + spaces);
      // A plan can name the same column many times, so the entry's size is no bound.
      this.budget.holdForBatch(length + spaces);
      checkLimit('argumentBytes', (this.bytes += length + spaces));
      const { slab } = this;
      const at = slab.allocate(length + spaces);
      copyRange(
        sortKey.sources[0] as Uint8Array,
        sortKey.starts[0] as number,
        sortKey.ends[0] as number,
        slab.bytes,
        at,
      );
      if (spaces > 0) slab.bytes.fill(SPACE, at + length, at + length + spaces);
      cell.set(IN_ROW, slab.bytes, at, at + length + spaces);
    }
    column.store(row);
  }
}

function setPlainInt(out: Vector, row: number, bytes: Uint8Array, at: number): void {
  out.setHalves(row, i32beAt(bytes, at), i32beAt(bytes, at + 4));
}

function setHandleOfKey(out: Vector, row: number, key: Uint8Array, at: number, end: number): void {
  if (at === end) throw new QueryError('Key is empty, cannot decode handle');
  const flag = key[at];
  if (flag !== DatumFlag.int && flag !== DatumFlag.uint) throw new QueryError(`Unexpected handle flag ${flag}`);
  if (at + 9 > end) throw invalidData('unexpected end of data');
  if (flag === DatumFlag.int) setOrderedInt(out, row, key, at + 1);
  else setPlainInt(out, row, key, at + 1);
}
