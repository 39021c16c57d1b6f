/**
 * Decodes rows of format 2:
 *
 *   128 | flags | non-NULL count u16 | NULL count u16 | column IDs | end offsets of the values | values | checksum
 *
 * An ID takes one byte and an offset two. In a row with large IDs or values (flag 1), both take four bytes. The IDs of
 * the non-NULL columns and those of the NULL columns are each sorted.
 */

import type { ByteSink } from './byte-sink.ts';
import type { IntColumn } from './column.ts';
import { DatumFlag } from './datum.ts';
import { invalidData } from './eval-error.ts';
import { ColumnType, type FieldType } from './field-type.ts';

export const ROW_V2 = 128;
const BIG = 1;
const HEADER_BYTES = 6;

const SIGN = 1n << 63n;

/** Reads one row at a time without copying it. */
export class RowV2 {
  /** The offsets of the value that was found last. */
  start = 0;
  end = 0;
  /** The index of the value that was found last. */
  index = 0;
  #bytes: Uint8Array = new Uint8Array(0);
  #view: DataView = new DataView(new ArrayBuffer(0));
  isBig = false;
  #valued = 0;
  #nulls = 0;
  /** The positions of the offset array and of the values, relative to the start of the row. */
  offsetsAt = 0;
  valuesAt = 0;

  open(bytes: Uint8Array): void {
    if (bytes.length < HEADER_BYTES) throw invalidData(`a row of ${bytes.length} bytes is shorter than its header`);
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.#bytes = bytes;
    this.#view = view;
    this.isBig = ((bytes[1] as number) & BIG) !== 0;
    this.#valued = view.getUint16(2, true);
    this.#nulls = view.getUint16(4, true);
    this.offsetsAt = HEADER_BYTES + (this.#valued + this.#nulls) * (this.isBig ? 4 : 1);
    this.valuesAt = this.offsetsAt + this.#valued * (this.isBig ? 4 : 2);
    if (this.valuesAt > bytes.length) throw invalidData(`a row of ${bytes.length} bytes is shorter than its header`);
  }

  #idAt(index: number): number {
    return this.isBig
      ? this.#view.getUint32(HEADER_BYTES + index * 4, true)
      : (this.#bytes[HEADER_BYTES + index] as number);
  }

  #find(id: number, from: number, count: number): number {
    let low = from;
    let high = from + count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#idAt(middle) < id) low = middle + 1;
      else high = middle;
    }
    return low < from + count && this.#idAt(low) === id ? low : -1;
  }

  #endOf(index: number): number {
    if (index < 0) return 0;
    return this.isBig
      ? this.#view.getUint32(this.offsetsAt + index * 4, true)
      : this.#view.getUint16(this.offsetsAt + index * 2, true);
  }

  /** Finds a column. For 'value', its bytes are at `[start, end)`. 'absent' means that the row predates the column. */
  find(id: number): 'value' | 'null' | 'absent' {
    if (id <= 0 || id > (this.isBig ? 0xffff_ffff : 0xff)) return 'absent';
    const index = this.#find(id, 0, this.#valued);
    if (index < 0) return this.#find(id, this.#valued, this.#nulls) < 0 ? 'absent' : 'null';
    this.index = index;
    this.start = this.valuesAt + this.#endOf(index - 1);
    this.end = this.valuesAt + this.#endOf(index);
    if (this.start > this.end || this.end > this.#bytes.length)
      throw invalidData('the offset of a column value is outside its row');
    return 'value';
  }

  /** Writes the value that was found last as a datum. */
  writeDatum(type: FieldType, sink: ByteSink): void {
    const { start, end } = this;
    switch (type.type) {
      case ColumnType.Tiny:
      case ColumnType.Short:
      case ColumnType.Int24:
      case ColumnType.Long:
      case ColumnType.LongLong:
        if (type.isUnsigned) writeUint(this.#uint(), sink);
        else writeInt(DatumFlag.int, this.int(), sink);
        break;
      case ColumnType.Year:
        writeInt(DatumFlag.int, this.int(), sink);
        break;
      case ColumnType.Duration:
        writeInt(DatumFlag.duration, this.int(), sink);
        break;
      case ColumnType.Date:
      case ColumnType.DateTime:
      case ColumnType.Timestamp:
      case ColumnType.Enum:
      case ColumnType.Bit:
      case ColumnType.Set:
        writeUint(this.#uint(), sink);
        break;
      case ColumnType.Float:
      case ColumnType.Double:
        this.#copy(DatumFlag.float, sink);
        break;
      case ColumnType.NewDecimal:
        this.#copy(DatumFlag.decimal, sink);
        break;
      case ColumnType.Json:
        this.#copy(DatumFlag.json, sink);
        break;
      case ColumnType.VectorFloat32:
        this.#copy(DatumFlag.vector, sink);
        break;
      case ColumnType.Null:
        sink.u8(DatumFlag.nil);
        break;
      default:
        if (!type.isString && type.type !== ColumnType.Geometry)
          throw invalidData(`Unsupported FieldType ${type.typeName}`);
        sink.u8(DatumFlag.compactBytes);
        sink.varI64(BigInt(end - start));
        sink.raw(this.#bytes, start, end);
    }
  }

  /** Appends the integer that was found last to a column. */
  readInt(isUnsigned: boolean, column: IntColumn): void {
    const view = this.#view;
    const { start } = this;
    let low: number;
    switch (this.end - start) {
      case 1:
        low = isUnsigned ? view.getUint8(start) : view.getInt8(start);
        break;
      case 2:
        low = isUnsigned ? view.getUint16(start, true) : view.getInt16(start, true);
        break;
      case 4:
        low = view.getInt32(start, true);
        break;
      case 8:
        column.pushHalves(view.getInt32(start, true), view.getInt32(start + 4, true));
        return;
      default:
        throw invalidData('Failed to decode row v2 data as i64');
    }
    column.pushHalves(low, isUnsigned ? 0 : low >> 31);
  }

  #copy(flag: number, sink: ByteSink): void {
    sink.u8(flag);
    sink.raw(this.#bytes, this.start, this.end);
  }

  #uint(): bigint {
    const { start } = this;
    switch (this.end - start) {
      case 1:
        return BigInt(this.#bytes[start] as number);
      case 2:
        return BigInt(this.#view.getUint16(start, true));
      case 4:
        return BigInt(this.#view.getUint32(start, true));
      case 8:
        return this.#view.getBigUint64(start, true);
      default:
        throw invalidData('Failed to decode row v2 data as u64');
    }
  }

  /** Returns the signed integer that was found last. */
  int(): bigint {
    const { start } = this;
    switch (this.end - start) {
      case 1:
        return BigInt(this.#view.getInt8(start));
      case 2:
        return BigInt(this.#view.getInt16(start, true));
      case 4:
        return BigInt(this.#view.getInt32(start, true));
      case 8:
        return this.#view.getBigInt64(start, true);
      default:
        throw invalidData('Failed to decode row v2 data as i64');
    }
  }
}

function writeUint(value: bigint, sink: ByteSink): void {
  sink.u8(DatumFlag.uint);
  sink.u64be(value);
}

function writeInt(flag: number, value: bigint, sink: ByteSink): void {
  sink.u8(flag);
  sink.u64be(value ^ SIGN);
}
