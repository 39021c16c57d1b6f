/** Scans index entries. It returns the indexed columns, the row handle, and optionally the partition and table IDs. */

import { type Budget, ITEM_UNITS, type Work } from '@tessera/datum/budget';
import { ByteSource } from '@tessera/datum/byte-source';
import { type Column, DatumColumn, IntColumn } from '@tessera/datum/column';
import { DatumFlag, datumEnd, NULL_DATUM } from '@tessera/datum/datum';
import { QueryError } from '@tessera/datum/eval-error';
import { FieldType } from '@tessera/datum/field-type';
import { checkLimit } from '@tessera/datum/limits';
import { RowV2 } from '@tessera/datum/row-v2';
import type * as tipb from '@tessera/proto/tipb';
import { Batch, firstRows } from '../expression/batch.ts';
import type { Executor } from './executor.ts';
import { type IndexValue, isShortValue, partitionIdAt, readIndexValue, shortHandle } from './index-entry.ts';
import type { RangeScanner, RowReader } from './range-scanner.ts';
import { BATCH_BYTES_MAX } from './range-scanner.ts';
import { needsRestoring, restoreColumn } from './restored-columns.ts';
import { indexColumnsStart, tableIdOf } from './table-keys.ts';

const PARTITION_ID = -2;
const PHYSICAL_TABLE_ID = -3;
const NOTHING: IndexValue = {
  version: 0,
  commonHandle: undefined,
  partitionId: undefined,
  restored: undefined,
  intHandle: undefined,
};

export class IndexScan implements Executor {
  readonly schema: readonly FieldType[];
  readonly #scanner: RangeScanner;
  readonly #reader: RowReader;
  readonly #ids: readonly number[];
  /** The number of indexed columns. The handle columns follow them. */
  readonly #indexed: number;
  readonly #handles: number;
  readonly #hasIntHandle: boolean;
  readonly #hasPartition: boolean;
  readonly #hasTable: boolean;
  readonly #row = new RowV2();
  #columns: (IntColumn | DatumColumn)[] | undefined;
  readonly #budget: Budget;
  #count = 0;
  /** The size of the entries in the current batch. */
  #bytes = 0;

  constructor(plan: tipb.IndexScan, scanner: RangeScanner, reader: RowReader, budget: Budget) {
    this.#budget = budget;
    const { columns, primaryColumnIds } = plan;
    this.schema = columns.map((column) => FieldType.ofColumn(column));
    this.#scanner = scanner;
    this.#reader = reader;
    this.#ids = columns.map(({ columnId }) => columnId ?? 0);
    this.#hasTable = this.#ids.at(-1) === PHYSICAL_TABLE_ID;
    this.#hasPartition = this.#ids.at(this.#hasTable ? -2 : -1) === PARTITION_ID;
    const end = columns.length - (this.#hasTable ? 1 : 0) - (this.#hasPartition ? 1 : 0);
    this.#hasIntHandle = columns[end - 1]?.pkHandle === true;
    if (this.#hasIntHandle && primaryColumnIds.length > 0) {
      throw new QueryError('Both int handle and common handle are push downed');
    }
    this.#handles = this.#hasIntHandle ? 1 : primaryColumnIds.length;
    if (this.#handles > end) {
      throw new QueryError('The number of handle columns exceeds the length of `columns_info`');
    }
    this.#indexed = end - this.#handles;
  }

  *nextBatch(rows: number): Work<Batch> {
    const columns = (this.#columns ??= this.#newColumns(rows));
    let isLast = false;
    while (this.#count < rows && this.#bytes < BATCH_BYTES_MAX) {
      isLast = !this.#scanner.next();
      if (isLast) break;
      const bytes = this.#reader.key.length + this.#reader.value.length;
      this.#bytes += bytes;
      this.#budget.holdForBatch(bytes + 8 * columns.length);
      this.#add(columns);
      if (this.#budget.spend(bytes + ITEM_UNITS * columns.length)) yield;
    }
    this.#bytes = 0;
    const count = this.#count;
    this.#columns = undefined;
    this.#count = 0;
    return new Batch(this.schema, columns as (Column | DatumColumn)[], firstRows(count), isLast);
  }

  #newColumns(rows: number): (IntColumn | DatumColumn)[] {
    const stored = this.#indexed + (this.#hasIntHandle ? 0 : this.#handles);
    return this.schema.map((_, i) => (i < stored ? new DatumColumn(rows) : new IntColumn(rows)));
  }

  #add(columns: readonly (IntColumn | DatumColumn)[]): void {
    const { key, value } = this.#reader;
    let at = indexColumnsStart(key);
    const entry = isShortValue(value) ? NOTHING : readIndexValue(value);
    const { restored, version } = entry;
    if (restored !== undefined && version === 0) {
      this.#addRow(restored, columns);
      for (let i = 0; i < this.#indexed; i++) at = datumEnd(key, at);
    } else {
      at = this.#addDatums(key, at, columns, 0, this.#indexed);
    }
    let partitionId = entry.partitionId;
    if (this.#hasIntHandle) {
      const isInKey = at < key.length;
      const inKey = isInKey ? partitionIdAt(key, at) : undefined;
      partitionId ??= inKey;
      const handle =
        entry.intHandle ?? (isInKey ? handleAt(key, inKey === undefined ? at : at + 9) : shortHandle(value));
      (columns[this.#indexed] as IntColumn).push(handle);
    } else if (this.#handles > 0) {
      const { commonHandle } = entry;
      const end = this.#indexed + this.#handles;
      if (commonHandle === undefined) this.#addDatums(key, at, columns, this.#indexed, end);
      else this.#addDatums(commonHandle, 0, columns, this.#indexed, end);
    }
    if (restored !== undefined && version > 0) this.#restore(restored, columns);
    this.#addIds(partitionId ?? tableIdOf(key), columns);
    this.#count++;
  }

  #addIds(id: bigint, columns: readonly (IntColumn | DatumColumn)[]): void {
    const end = this.#indexed + this.#handles;
    for (let i = end; i < columns.length; i++) (columns[i] as IntColumn).push(id);
  }

  #addDatums(
    bytes: Uint8Array,
    start: number,
    columns: readonly (IntColumn | DatumColumn)[],
    from: number,
    to: number,
  ): number {
    let at = start;
    for (let i = from; i < to; i++) {
      if (at >= bytes.length) throw new QueryError(`${i - from}th column is missing value`);
      const end = datumEnd(bytes, at);
      (columns[i] as DatumColumn).push(bytes, at, end);
      at = end;
    }
    return at;
  }

  /** Adds all indexed columns from the restored row. */
  #addRow(restored: Uint8Array, columns: readonly (IntColumn | DatumColumn)[]): void {
    const row = this.#row;
    row.open(restored);
    for (let i = 0; i < this.#indexed; i++) {
      const column = columns[i] as DatumColumn;
      const found = row.find(this.#ids[i] as number);
      if (found === 'absent') throw new QueryError(`Unexpected missing column ${this.#ids[i]}`);
      if (found === 'null') column.push(NULL_DATUM);
      else {
        this.#charge(row.end - row.start);
        row.writeDatum(this.schema[i] as FieldType, column.sink);
        column.finish();
      }
    }
  }

  #restore(restored: Uint8Array, columns: readonly (IntColumn | DatumColumn)[]): void {
    const row = this.#row;
    row.open(restored);
    const end = this.#indexed + (this.#hasIntHandle ? 0 : this.#handles);
    for (let i = 0; i < end; i++) {
      const type = this.schema[i] as FieldType;
      if (!needsRestoring(type)) continue;
      const column = columns[i] as DatumColumn;
      restoreColumn(column, type, row, this.#ids[i] as number, restored);
      this.#charge(column.sink.length - column.startOf(column.length - 1));
    }
  }

  /** Charges a restored value. A plan can name the same column many times, so the entry's size is no bound. */
  #charge(bytes: number): void {
    this.#budget.holdForBatch(bytes);
    this.#budget.spend(bytes);
    this.#bytes += bytes;
    checkLimit('argumentBytes', this.#bytes);
  }
}

function handleAt(key: Uint8Array, at: number): bigint {
  const source = new ByteSource(key, at);
  if (source.left === 0) throw new QueryError('Key is empty, cannot decode handle');
  const flag = source.u8();
  if (flag === DatumFlag.int) return source.orderedI64();
  if (flag === DatumFlag.uint) return BigInt.asIntN(64, source.u64be());
  throw new QueryError(`Unexpected handle flag ${flag}`);
}
