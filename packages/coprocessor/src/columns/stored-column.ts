/**
 * Columns whose values are still in their stored encoding. A value is located and decoded only when a step needs it,
 * and only for the rows that are selected by then. A column that is returned as datums is never decoded.
 */
import { assert, EMPTY_BYTES } from '@tessera/base';
import { type Budget, ITEM_UNITS, type Work } from '@tessera/datum/budget';
import { ByteSink } from '@tessera/datum/byte-sink';
import { ByteSource } from '@tessera/datum/byte-source';
import type { EvalContext } from '@tessera/datum/context';
import { DatumFlag, datumEnd, decodeDatum, NULL_DATUM } from '@tessera/datum/datum';
import { QueryError } from '@tessera/datum/eval-error';
import type { FieldType } from '@tessera/datum/field-type';
import { checkLimit, Limits } from '@tessera/datum/limits';
import { ROW_V2, RowV2, writeValueAsDatum } from '@tessera/datum/row-v2';
import type { Slab } from '@tessera/datum/slab';
import { memoryBytes } from '@tessera/datum/value-size';
import { handleStart } from '../executors/table-keys.ts';
import { type Decoder, decoderOf, IN_ROW } from './decode.ts';
import { decodeSmallRows, prefetch, type SmallRows } from './small-rows.ts';
import { ROW_BYTES, UNSET, type Vector } from './vector.ts';

/** The work of locating and decoding a value, and of skipping one in a row of format 1. */
const VALUE_UNITS = 6;
const SKIP_UNITS = 4;
const RUN_ROWS = 1024;
const LONG_ROW_BYTES = 128;

/** The stored value that was located last: a datum flag or {@link IN_ROW}, and the bytes after the flag. */
class Cell {
  flag = 0;
  bytes: Uint8Array = EMPTY_BYTES;
  start = 0;
  end = 0;

  set(flag: number, bytes: Uint8Array, start: number, end: number): void {
    this.flag = flag;
    this.bytes = bytes;
    this.start = start;
    this.end = end;
  }

  setDatum(bytes: Uint8Array, start: number, end: number): void {
    this.set(bytes[start] as number, bytes, start + 1, end);
  }

  /** Copies the value, including the flag of a datum, so that it outlives its engine block. */
  moveTo(slab: Slab): void {
    const flagBytes = this.flag === IN_ROW ? 0 : 1;
    const start = slab.copy(this.bytes, this.start - flagBytes, this.end) + flagBytes;
    this.set(this.flag, slab.bytes, start, start + this.end - this.start);
  }

  writeDatum(type: FieldType, out: ByteSink): void {
    if (this.flag === IN_ROW) writeValueAsDatum(type, this.bytes, this.start, this.end, out);
    else out.raw(this.bytes, this.start - 1, this.end);
  }
}

export const cell: Cell = new Cell();

/** A column of a scan. It holds what is prepared once for each request. */
export class ScannedField {
  readonly type: FieldType;
  #decoder: Decoder | undefined;

  constructor(type: FieldType) {
    this.type = type;
  }

  decoder(context: EvalContext): Decoder {
    return (this.#decoder ??= decoderOf(this.type, context));
  }
}

// HOT
export abstract class StoredColumn {
  readonly field: ScannedField;

  constructor(field: ScannedField) {
    this.field = field;
  }

  /** Sets {@link cell} to the value of a row. */
  abstract locate(row: number): void;

  writeDatum(row: number, out: ByteSink): void {
    this.locate(row);
    cell.writeDatum(this.field.type, out);
  }

  /** Decodes the given rows into `out`. */
  *decode(out: Vector, rows: Int32Array, context: EvalContext): Work<void> {
    const { budget } = context;
    const decoder = this.field.decoder(context);
    assert(out.kind === this.field.type.evalType, 'a column is decoded into a vector of its type');
    const lastRow = rows.at(-1) ?? -1;
    assert(out.mask !== 0 && lastRow < out.size, 'the vector has space for the selected rows');
    budget.holdForBatch(ROW_BYTES * rows.length);
    for (let i = 0; i < rows.length;) {
      i = this.#decodeFrom(i, out, rows, decoder, context);
      if (budget.spend(0)) yield;
    }
    assert(lastRow < 0 || out.states[lastRow] !== UNSET, 'a decoder that accepts a value has stored it');
  }

  /** Decodes `rows[from, to)` in a faster way, and returns the first index that needs {@link locate}. */
  protected decodeRun(_out: Vector, _rows: Int32Array, from: number, _to: number, _decoder: Decoder): number {
    return from;
  }

  /** Returns the index at which the slice was used up. The loop runs faster outside the generator. */
  #decodeFrom(from: number, out: Vector, rows: Int32Array, decoder: Decoder, context: EvalContext): number {
    const { budget } = context;
    for (let i = from; i < rows.length; i++) {
      const first = i;
      i = this.decodeRun(out, rows, i, Math.min(rows.length, i + RUN_ROWS), decoder);
      if (i > first && (budget.spend(VALUE_UNITS * (i - first)) || i === rows.length)) return i;
      const row = rows[i] as number;
      this.locate(row);
      const { flag, bytes, start, end } = cell;
      if (flag === DatumFlag.nil) out.setNull(row);
      else if (!decoder(out, row, flag, bytes, start, end)) this.#decodeAny(out, row, context);
      if (budget.spend(flag === DatumFlag.bytes ? VALUE_UNITS + end - start : VALUE_UNITS)) return i + 1;
    }
    return rows.length;
  }

  #decodeAny(out: Vector, row: number, context: EvalContext): void {
    const { type } = this.field;
    let datum: Uint8Array;
    if (cell.flag === IN_ROW) {
      const sink = new ByteSink();
      cell.writeDatum(type, sink);
      datum = sink.take();
    } else datum = cell.bytes.subarray(cell.start - 1, cell.end);
    const value = decodeDatum(datum, 0, datum.length, type, out.kind, context);
    out.set(row, value);
    context.budget.holdForBatch(memoryBytes(value));
    context.budget.spend(2 * ITEM_UNITS + datum.length);
  }
}

/** A column whose values were located in advance, as in an index entry. `extras` has their flags. */
export class CellColumn extends StoredColumn {
  readonly #cells: Vector;

  constructor(field: ScannedField, cells: Vector) {
    super(field);
    this.#cells = cells;
  }

  /** Stores {@link cell} as the value of a row. */
  store(row: number): void {
    this.#cells.setBytes(row, cell.bytes, cell.start, cell.end);
    this.#cells.extras[row] = cell.flag;
  }

  storeDatum(row: number, bytes: Uint8Array, start: number, end: number): void {
    this.#cells.setBytes(row, bytes, start + 1, end);
    this.#cells.extras[row] = bytes[start] as number;
  }

  override locate(row: number): void {
    const { extras, sources, starts, ends } = this.#cells;
    cell.set(extras[row] as number, sources[row] as Uint8Array, starts[row] as number, ends[row] as number);
  }
}

/** Describes where the rows of a table store a column. */
export class RowField extends ScannedField {
  readonly id: number;
  /** The index of the column in the scan. */
  readonly offset: number;
  /** The default datum for rows that were written before the column was added. */
  readonly missing: Uint8Array | undefined;
  /** The index of the column in a clustered primary key, or -1. */
  readonly keyIndex: number;
  guess = 0;
  reach = 0;

  constructor(type: FieldType, place: Pick<RowField, 'id' | 'offset' | 'missing' | 'keyIndex'>) {
    super(type);
    this.id = place.id;
    this.offset = place.offset;
    this.missing = place.missing;
    this.keyIndex = place.keyIndex;
  }
}

const rowV2 = new RowV2();

/** A column in the rows of a table, which may have either format. */
// HOT
export class RowColumn extends StoredColumn implements SmallRows {
  declare readonly field: RowField;
  /** For a row of format 1, `extras` has the offset at which the last search ended. */
  readonly values: Vector;
  readonly loaded: { lines: number };
  readonly #keys: Vector | undefined;
  readonly #budget: Budget;

  constructor(field: RowField, values: Vector, keys: Vector | undefined, loaded: { lines: number }, budget: Budget) {
    super(field);
    this.values = values;
    this.#keys = keys;
    this.loaded = loaded;
    this.#budget = budget;
  }

  protected override decodeRun(out: Vector, rows: Int32Array, from: number, to: number, decoder: Decoder): number {
    if (from === 0) prefetch(this, rows);
    return decodeSmallRows(this, out, rows, from, to, decoder);
  }

  /** TiDB omits a column from a row if it is NULL and has no default, if it is in the key, or if it was added later. */
  decodeMissing(out: Vector, row: number, decoder: Decoder): boolean {
    const { keyIndex, missing, type } = this.field;
    if (keyIndex < 0 && missing === undefined) return !type.isNotNull && out.setNull(row);
    this.#locateMissing(row);
    const { flag, bytes, start, end } = cell;
    // The caller charges the same work for every value.
    if (end - start > LONG_ROW_BYTES) return false;
    return flag === DatumFlag.nil ? out.setNull(row) : decoder(out, row, flag, bytes, start, end);
  }

  override locate(row: number): void {
    const values = this.values;
    const bytes = values.sources[row] as Uint8Array;
    const start = values.starts[row] as number;
    const end = values.ends[row] as number;
    const isFound = start < end && bytes[start] === ROW_V2 ? this.#findV2(bytes, start, end) : this.#findV1(row);
    if (!isFound) this.#locateMissing(row);
  }

  #findV2(bytes: Uint8Array, start: number, end: number): boolean {
    rowV2.open(bytes, start, end);
    const found = rowV2.find(this.field.id);
    if (found === 'absent') return false;
    if (found === 'null') cell.setDatum(NULL_DATUM, 0, 1);
    else cell.set(IN_ROW, bytes, rowV2.start, rowV2.end);
    return true;
  }

  /** A row of format 1 is a sequence of column IDs, each followed by its value. */
  #findV1(row: number): boolean {
    const values = this.values;
    const bytes = values.sources[row] as Uint8Array;
    const start = values.starts[row] as number;
    const end = values.ends[row] as number;
    if (end - start === 1 && bytes[start] === DatumFlag.nil) return false;
    const resumed = start + (values.extras[row] as number);
    if (!this.#search(bytes, resumed, end, end) && !this.#search(bytes, start, resumed, end)) return false;
    values.extras[row] = cell.end - start;
    return true;
  }

  #search(bytes: Uint8Array, from: number, to: number, rowEnd: number): boolean {
    const wanted = this.field.id;
    let columns = 0;
    let isFound = false;
    for (let at = from; at < to && !isFound;) {
      if (++columns > Limits.columns) checkLimit('columns', columns);
      if (bytes[at] !== DatumFlag.varInt) throw new QueryError('Unable to decode row: column id must be VAR_INT');
      const first = bytes[at + 1] as number;
      const isShort = (first & 0x81) === 0;
      const start = isShort ? at + 2 : datumEnd(bytes, at, rowEnd);
      isFound = wanted === (isShort ? first >> 1 : longId(bytes, at + 1, start));
      at = datumEnd(bytes, start, rowEnd);
      if (isFound) cell.setDatum(bytes, start, at);
    }
    this.#budget.spend(SKIP_UNITS * columns);
    return isFound;
  }

  #locateMissing(row: number): void {
    const { keyIndex, missing, offset, type } = this.field;
    if (keyIndex >= 0) {
      const { sources, starts, ends } = this.#keys as Vector;
      const key = sources[row] as Uint8Array;
      const end = ends[row] as number;
      let at = handleStart(key, starts[row], end);
      for (let i = 0; i < keyIndex; i++) at = datumEnd(key, at, end);
      cell.setDatum(key, at, datumEnd(key, at, end));
      this.#budget.spend(SKIP_UNITS * keyIndex);
    } else if (missing !== undefined) cell.setDatum(missing, 0, missing.length);
    else if (!type.isNotNull) cell.setDatum(NULL_DATUM, 0, 1);
    else throw new QueryError(`Data is corrupted, missing data for NOT NULL column (offset = ${offset})`);
  }
}

function longId(bytes: Uint8Array, start: number, end: number): number {
  const first = bytes[start] as number;
  if (end - start === 2 && (first & 1) === 0) return ((first & 0x7f) >> 1) + ((bytes[start + 1] as number) << 6);
  return Number(new ByteSource(bytes, start, end).varI64());
}
