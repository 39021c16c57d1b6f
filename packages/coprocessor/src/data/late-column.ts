/**
 * Late materialization: a column stays in its row until a value is needed. A filter or an ORDER BY discards most rows
 * before that happens.
 */

import { type Budget, ITEM_UNITS, type Work } from '@tessera/datum/budget';
import { ByteSink } from '@tessera/datum/byte-sink';
import { ByteSource } from '@tessera/datum/byte-source';
import { type Column, DatumColumn, newColumn } from '@tessera/datum/column';
import type { EvalContext } from '@tessera/datum/context';
import { DatumFlag, datumEnd, decodeDatum, NULL_DATUM } from '@tessera/datum/datum';
import { QueryError } from '@tessera/datum/eval-error';
import type { FieldType } from '@tessera/datum/field-type';
import { checkLimit } from '@tessera/datum/limits';
import { ROW_V2, RowV2 } from '@tessera/datum/row-v2';
import { memoryBytes } from '@tessera/datum/value-size';
import type { RowBlock } from '../executors/range-scanner.ts';

/** The rows of a batch, as offsets into engine buffers. The buffers stay valid for the lifetime of the snapshot. */
export class LateRows {
  /** The buffer of each block of rows, and the index after the block's last row. */
  readonly #bytes: Uint8Array[] = [];
  readonly #ends: number[] = [];
  readonly #places: Int32Array;
  #count = 0;

  constructor(rows: number) {
    this.#places = new Int32Array(2 * rows);
  }

  add({ valueBytes, places }: RowBlock, from: number, to: number): void {
    const mine = this.#places;
    let at = 2 * this.#count;
    for (let i = from; i < to; i++) {
      mine[at++] = places[4 * i + 2] as number;
      mine[at++] = places[4 * i + 3] as number;
    }
    this.#count += to - from;
    this.#bytes.push(valueBytes);
    this.#ends.push(this.#count);
  }

  /** Returns a view of a row's value. */
  row(index: number): Uint8Array {
    let block = 0;
    while ((this.#ends[block] as number) <= index) block++;
    return (this.#bytes[block] as Uint8Array).subarray(this.#places[2 * index], this.#places[2 * index + 1]);
  }

  get count(): number {
    return this.#count;
  }
}

/** Describes how a column is stored in rows. */
export interface StoredAs {
  readonly id: number;
  /** The index of the column in the scan. */
  readonly offset: number;
  readonly type: FieldType;
  /** The default datum for rows that were written before the column was added. */
  readonly missing: Uint8Array | undefined;
}

const row = new RowV2();
const scratch = new ByteSink();

export class LateColumn extends DatumColumn {
  readonly #rows: LateRows;
  readonly #from: StoredAs;
  readonly #budget: Budget;

  constructor(rows: LateRows, from: StoredAs, budget: Budget) {
    super(0);
    this.#budget = budget;
    this.#rows = rows;
    this.#from = from;
  }

  override writeTo(out: ByteSink, index: number): void {
    const bytes = this.#rows.row(index);
    const wasWritten = bytes[0] === ROW_V2 ? this.#writeV2(bytes, out) : this.#writeV1(bytes, out);
    if (wasWritten) return;
    const { missing, offset, type } = this.#from;
    if (missing === undefined && type.isNotNull) {
      throw new QueryError(`Data is corrupted, missing data for NOT NULL column (offset = ${offset})`);
    }
    out.raw(missing ?? NULL_DATUM);
  }

  override datum(index: number): Uint8Array {
    scratch.clear();
    this.writeTo(scratch, index);
    return scratch.take();
  }

  override *decode(type: FieldType, context: EvalContext, rows: readonly number[] | Int32Array): Work<Column> {
    const { evalType } = type;
    const column = newColumn(evalType, this.#rows.count);
    let next = 0;
    for (let i = 0; i < rows.length; i++) {
      const index = rows[i] as number;
      for (; next < index; next++) column.push(null);
      const datum = this.datum(index);
      const value = decodeDatum(datum, 0, datum.length, type, evalType, context);
      column.push(value);
      const bytes = datum.length + memoryBytes(value);
      this.#budget.holdForBatch(bytes);
      if (this.#budget.spend(ITEM_UNITS + bytes)) yield;
      next++;
    }
    return column;
  }

  #writeV2(bytes: Uint8Array, out: ByteSink): boolean {
    row.open(bytes);
    const found = row.find(this.#from.id);
    if (found === 'absent') return false;
    if (found === 'null') out.raw(NULL_DATUM);
    else row.writeDatum(this.#from.type, out);
    return true;
  }

  /** A row of format 1 is a sequence of column IDs, each followed by its value. */
  #writeV1(bytes: Uint8Array, out: ByteSink): boolean {
    if (bytes.length === 0 || (bytes.length === 1 && bytes[0] === DatumFlag.nil)) return false;
    const source = new ByteSource(bytes);
    for (let columns = 1; source.left > 0; columns++) {
      checkLimit('columns', columns);
      this.#budget.spend(ITEM_UNITS);
      if (source.u8() !== DatumFlag.varInt) throw new QueryError('Unable to decode row: column id must be VAR_INT');
      const id = Number(source.varI64());
      const end = datumEnd(bytes, source.at);
      if (id === this.#from.id) {
        out.raw(bytes, source.at, end);
        return true;
      }
      source.at = end;
    }
    return false;
  }
}
