/**
 * Scans the rows of a table. Handles come from the keys, and columns from values of either row format.
 *
 * Most plans read integers and handles from rows with the same layout. These are decoded column by column for many
 * rows at once, and everything else is decoded row by row. A column that depends only on the row's value is decoded
 * when it is first needed (`late-column.ts`).
 */

import { ITEM_UNITS, type Work } from '@tessera/datum/budget';
import { ByteSource } from '@tessera/datum/byte-source';
import { EMPTY_COLUMN_BYTES } from '@tessera/datum/column';
import type { EvalContext } from '@tessera/datum/context';
import { DatumFlag, datumEnd } from '@tessera/datum/datum';
import { QueryError } from '@tessera/datum/eval-error';
import { FieldType } from '@tessera/datum/field-type';
import { checkLimit } from '@tessera/datum/limits';
import { ROW_V2, RowV2 } from '@tessera/datum/row-v2';
import type * as tipb from '@tessera/proto/tipb';
import { LateColumn, LateRows } from '../data/late-column.ts';
import { RowLayout } from '../data/row-layout.ts';
import { Batch, firstRows } from '../expression/batch.ts';
import type { ColumnUse } from './column-use.ts';
import type { Executor } from './executor.ts';
import type { RangeScanner, RowBlock, RowReader } from './range-scanner.ts';
import { BATCH_BYTES_MAX } from './range-scanner.ts';
import { type ScannedColumn, ScannedInts, SKIPPED, StoredColumn } from './scanned-column.ts';
import { checkRowKey, HANDLE_AT, handleStart, holdsRowsOnly, tableIdOf } from './table-keys.ts';

/** The IDs of the virtual columns for the partition ID and the commit timestamp. */
const PHYSICAL_TABLE_ID = -3;
const COMMIT_TS = -5;

/** The work of decoding one block of rows. A block of a wide table has fewer rows. */
const BLOCK_UNITS = 32 * 1024;

interface OpenBatch {
  readonly columns: readonly ScannedColumn[];
  readonly late: LateRows;
}

// HOT
export class TableScan implements Executor {
  readonly schema: readonly FieldType[];
  readonly #scanner: RangeScanner;
  readonly #reader: RowReader;
  readonly #defaults: readonly (Uint8Array | undefined)[];
  readonly #offsetOf = new Map<number, number>();
  readonly #handles: readonly number[];
  readonly #primaryIds: readonly number[];
  readonly #ids: readonly number[];
  readonly #filled: Uint8Array;
  /** 1 for each column that the plan does not use. */
  readonly #skipped: Uint8Array;
  readonly #tableIdAt: number | undefined;
  readonly #commitTsAt: number | undefined;
  readonly #context: EvalContext;
  readonly #uses: readonly ColumnUse[] | undefined;
  readonly #row = new RowV2();
  /** The IDs of the columns that are decoded during the scan. Late columns are not included. */
  readonly #readIds: readonly number[];
  readonly #readOffsets: readonly number[];
  readonly #readOffsetOf: ReadonlyMap<number, number>;
  readonly #layout: RowLayout;
  readonly #lateOffsets: readonly number[];
  /** Whether keys must be read, either for their handles or to verify that they are row keys. */
  readonly #needsKeys: boolean;
  /**
   * Whether a column comes from somewhere other than the value or an integer handle, which requires row-wise decoding.
   */
  readonly #needsRows: boolean;
  /** The batch under construction. It survives a cache miss. */
  #open: OpenBatch | undefined;
  #count = 0;
  /** The size of the values in the current batch. */
  #bytes = 0;

  /** `uses` specifies how the plan uses each column. By default, all columns are returned. */
  constructor(
    plan: tipb.TableScan,
    scanner: RangeScanner,
    reader: RowReader,
    context: EvalContext,
    uses?: readonly ColumnUse[],
  ) {
    const { columns } = plan;
    this.#context = context;
    this.#uses = uses;
    this.schema = columns.map((column) => FieldType.ofColumn(column));
    this.#scanner = scanner;
    this.#reader = reader;
    this.#defaults = columns.map(({ defaultVal }) => (defaultVal?.length ? defaultVal : undefined));
    this.#handles = columns.flatMap(({ pkHandle }, i) => (pkHandle === true ? [i] : []));
    for (const [i, column] of columns.entries())
      if (column.pkHandle !== true) this.#offsetOf.set(column.columnId ?? 0, i);
    this.#primaryIds = plan.primaryColumnIds;
    this.#ids = columns.map(({ columnId }) => columnId ?? 0);
    this.#filled = new Uint8Array(columns.length);
    this.#skipped = Uint8Array.from(columns, (_, i) => (uses?.[i] === 'none' ? 1 : 0));
    this.#tableIdAt = this.#offsetOf.get(PHYSICAL_TABLE_ID);
    this.#commitTsAt = this.#offsetOf.get(COMMIT_TS);
    for (const [id, offset] of this.#offsetOf) if (this.#skipped[offset] === 1) this.#offsetOf.delete(id);
    if (this.#offsetOf.has(COMMIT_TS)) reader.needCommitTs();
    const primaryIds = new Set(this.#primaryIds);
    const isFromKey = (id: number): boolean => primaryIds.has(id);
    const stored = [...this.#offsetOf].filter(([id]) => id !== PHYSICAL_TABLE_ID && id !== COMMIT_TS);
    const read = stored.filter(([id, offset]) => isFromKey(id) || this.#isComputedInt(offset));
    this.#readIds = read.map(([id]) => id);
    this.#readOffsets = read.map(([, offset]) => offset);
    this.#layout = new RowLayout(this.#readIds);
    this.#readOffsetOf = new Map(read);
    this.#lateOffsets = stored.filter(([id]) => !this.#readOffsetOf.has(id)).map(([, offset]) => offset);
    this.#needsRows =
      this.#readIds.some(isFromKey) || this.#offsetOf.has(PHYSICAL_TABLE_ID) || this.#offsetOf.has(COMMIT_TS);
    const wantsHandles = this.#handles.some((offset) => this.#skipped[offset] === 0);
    this.#needsKeys = wantsHandles || this.#needsRows || !scanner.ranges.every(holdsRowsOnly);
  }

  *nextBatch(rows: number): Work<Batch> {
    const open = (this.#open ??= this.#begin(rows));
    const { budget } = this.#context;
    const rowUnits = 4 + 4 * this.schema.length;
    const blockRows = Math.ceil(BLOCK_UNITS / rowUnits);
    budget.holdForBatch(EMPTY_COLUMN_BYTES * this.schema.length + 8 * rows * this.#readIds.length);
    let isLast = false;
    while (this.#count < rows && this.#bytes < BATCH_BYTES_MAX && !isLast) {
      const block = this.#scanner.nextRows(Math.min(blockRows, rows - this.#count), this.#needsKeys);
      if (block === undefined) isLast = true;
      else {
        this.#addBlock(block, open);
        if (budget.spend(block.count * rowUnits)) yield;
      }
    }
    this.#bytes = 0;
    const count = this.#count;
    this.#open = undefined;
    this.#count = 0;
    return new Batch(
      this.schema,
      open.columns.map(({ column }) => column),
      firstRows(count),
      isLast,
    );
  }

  #isComputedInt(offset: number): boolean {
    return this.#uses?.[offset] === 'computed' && this.schema[offset]?.evalTypeOrNone === 'Int';
  }

  #begin(rows: number): OpenBatch {
    const computed = new Set([...this.#handles, this.#tableIdAt, this.#commitTsAt]);
    const late = new LateRows(rows);
    const read = new Set(this.#readOffsets);
    const columns = this.schema.map((type, i): ScannedColumn => {
      if (this.#skipped[i] === 1) return SKIPPED;
      if (computed.has(i) || this.#isComputedInt(i)) return new ScannedInts(type, rows, this.#context);
      if (read.has(i)) return new StoredColumn(type, rows);
      return {
        ...SKIPPED,
        column: new LateColumn(
          late,
          { id: this.#ids[i] as number, offset: i, type, missing: this.#defaults[i] },
          this.#context.budget,
        ),
      };
    });
    return { columns, late };
  }

  #addBlock(block: RowBlock, { columns, late }: OpenBatch): void {
    const { count, places } = block;
    let bytes = 0;
    for (let i = 0; i < count; i++) bytes += (places[4 * i + 3] as number) - (places[4 * i + 2] as number);
    this.#bytes += bytes;
    if (this.#lateOffsets.length > 0) late.add(block, 0, count);
    const hasLayout = this.#readIds.length > 0;
    for (let i = 0; i < count; ) {
      const end = this.#needsRows ? i : hasLayout ? this.#layout.runFrom(block, i) : count;
      if (end === i) this.#addRow(block, i++, columns);
      else {
        this.#addRun(block, i, end, columns);
        i = end;
      }
    }
  }

  /** Adds rows that share one layout, or from which no value is decoded. */
  #addRun(block: RowBlock, from: number, to: number, columns: readonly ScannedColumn[]): void {
    this.#count += to - from;
    const layout = this.#layout;
    for (let i = 0; i < this.#readOffsets.length; i++) {
      const offset = this.#readOffsets[i] as number;
      const column = columns[offset] as ScannedInts;
      if (layout.isNull(i)) for (let row = from; row < to; row++) column.addNull();
      else if (layout.isAbsent(i)) for (let row = from; row < to; row++) this.#addDefault(offset, column);
      else column.addRun(block, from, to, layout, layout.placeOf(i));
    }
    if (!this.#needsKeys) return;
    const { keyBytes, places } = block;
    for (let i = from; i < to; i++) checkRowKey(keyBytes, places[4 * i], places[4 * i + 1]);
    for (const offset of this.#handles) {
      if (this.#skipped[offset] === 0) (columns[offset] as ScannedInts).addHandles(block, from, to, HANDLE_AT);
    }
  }

  #addRow({ keyBytes, valueBytes, places }: RowBlock, row: number, columns: readonly ScannedColumn[]): void {
    const { commitTs } = this.#reader;
    const key = this.#needsKeys ? keyBytes.subarray(places[4 * row], places[4 * row + 1]) : undefined;
    const value = valueBytes.subarray(places[4 * row + 2], places[4 * row + 3]);
    this.#filled.set(this.#skipped);
    for (const offset of this.#lateOffsets) this.#filled[offset] = 1;
    if (value[0] === ROW_V2) this.#addV2(value, columns);
    else if (value.length > 1 || (value.length === 1 && value[0] !== DatumFlag.nil)) this.#addV1(value, columns);
    if (key !== undefined) this.#addHandle(key, columns);
    if (this.#tableIdAt !== undefined && key !== undefined) {
      this.#addComputed(this.#tableIdAt, tableIdOf(key), columns);
    }
    if (this.#commitTsAt !== undefined) this.#addComputed(this.#commitTsAt, commitTs, columns);
    for (let i = 0; i < columns.length; i++)
      if (this.#filled[i] === 0) this.#addDefault(i, columns[i] as ScannedColumn);
    this.#count++;
  }

  #addHandle(key: Uint8Array, columns: readonly ScannedColumn[]): void {
    if (this.#handles.length > 0) {
      const start = handleStart(key);
      for (const offset of this.#handles) {
        if (this.#filled[offset] === 1) continue;
        (columns[offset] as ScannedInts).column.pushOrdered(key, start);
        this.#filled[offset] = 1;
      }
      return;
    }
    if (this.#primaryIds.length === 0) {
      checkRowKey(key);
      return;
    }
    let at = handleStart(key);
    for (const id of this.#primaryIds) {
      const end = datumEnd(key, at);
      const offset = this.#offsetOf.get(id);
      if (offset !== undefined && this.#filled[offset] === 0) {
        columns[offset]?.addDatum(key, at, end);
        this.#filled[offset] = 1;
      }
      at = end;
    }
  }

  #addComputed(offset: number, value: bigint, columns: readonly ScannedColumn[]): void {
    if (this.#filled[offset] === 1) return;
    (columns[offset] as ScannedInts).column.push(BigInt.asIntN(64, value));
    this.#filled[offset] = 1;
  }

  #addDefault(offset: number, column: ScannedColumn): void {
    const value = this.#defaults[offset];
    if (value === undefined && this.schema[offset]?.isNotNull === true) {
      throw new QueryError(`Data is corrupted, missing data for NOT NULL column (offset = ${offset})`);
    }
    if (column instanceof StoredColumn) this.#context.budget.holdForBatch(value?.length ?? 0);
    if (value === undefined) column.addNull();
    else column.addDatum(value, 0, value.length);
  }

  #addV2(value: Uint8Array, columns: readonly ScannedColumn[]): void {
    if (this.#readIds.length === 0) return;
    const row = this.#row;
    row.open(value);
    for (let i = 0; i < this.#readIds.length; i++) {
      const offset = this.#readOffsets[i] as number;
      const found = row.find(this.#readIds[i] as number);
      if (found === 'absent') continue;
      const column = columns[offset] as ScannedColumn;
      if (found === 'null') column.addNull();
      else column.addValue(row);
      this.#filled[offset] = 1;
    }
  }

  /** A row of format 1 is a sequence of column IDs, each followed by its value. */
  #addV1(value: Uint8Array, columns: readonly ScannedColumn[]): void {
    const source = new ByteSource(value);
    let left = this.#readIds.length;
    for (let seen = 1; source.left > 0 && left > 0; seen++) {
      checkLimit('columns', seen);
      this.#context.budget.spend(ITEM_UNITS);
      if (source.u8() !== DatumFlag.varInt) throw new QueryError('Unable to decode row: column id must be VAR_INT');
      const offset = this.#readOffsetOf.get(Number(source.varI64()));
      const end = datumEnd(value, source.at);
      if (offset !== undefined && this.#filled[offset] === 0) {
        columns[offset]?.addDatum(value, source.at, end);
        this.#filled[offset] = 1;
        left--;
      }
      source.at = end;
    }
  }
}
