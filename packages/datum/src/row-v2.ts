/**
 * Decodes rows of format 2:
 *
 *   128 | flags | non-NULL count u16 | NULL count u16 | column IDs | end offsets of the values | values | checksum
 *
 * An ID takes one byte and an offset two. In a row with large IDs or values (flag 1), both take four bytes. The IDs of
 * the non-NULL columns and those of the NULL columns are each sorted.
 */

import type { ByteSink } from './byte-sink.ts';
import { i32leAt, SIGN_BIT, u16leAt } from './byte-source.ts';
import { DatumFlag } from './datum.ts';
import { invalidData } from './eval-error.ts';
import { ColumnType, type FieldType } from './field-type.ts';

export const ROW_V2 = 128;
const BIG = 1;
export const ROW_HEADER_BYTES = 6;

/** Reads one row at a time without copying it. */
// HOT
export class RowV2 {
  /** The offsets of the value that was found last. */
  start = 0;
  end = 0;
  #bytes: Uint8Array = new Uint8Array(0);
  #isBig = false;
  #valued = 0;
  #nulls = 0;
  #idsAt = 0;
  #offsetsAt = 0;
  #valuesAt = 0;
  #rowEnd = 0;

  /** Opens the row in `bytes[start, end)`. */
  open(bytes: Uint8Array, start = 0, end = bytes.length): void {
    this.#bytes = bytes;
    this.#rowEnd = end;
    this.#isBig = ((bytes[start + 1] as number) & BIG) !== 0;
    this.#valued = u16leAt(bytes, start + 2);
    this.#nulls = u16leAt(bytes, start + 4);
    this.#idsAt = start + ROW_HEADER_BYTES;
    this.#offsetsAt = this.#idsAt + (this.#valued + this.#nulls) * (this.#isBig ? 4 : 1);
    this.#valuesAt = this.#offsetsAt + this.#valued * (this.#isBig ? 4 : 2);
    if (this.#valuesAt > end) throw invalidData(`a row of ${end - start} bytes is shorter than its header`);
  }

  #idAt(index: number): number {
    if (this.#isBig) return i32leAt(this.#bytes, this.#idsAt + index * 4) >>> 0;
    return this.#bytes[this.#idsAt + index] as number;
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
    if (this.#isBig) return i32leAt(this.#bytes, this.#offsetsAt + index * 4) >>> 0;
    return u16leAt(this.#bytes, this.#offsetsAt + index * 2);
  }

  /** Finds a column. For 'value', its bytes are at `[start, end)`. 'absent' means that the row predates the column. */
  find(id: number): 'value' | 'null' | 'absent' {
    if (id <= 0 || id > (this.#isBig ? 0xffff_ffff : 0xff)) return 'absent';
    // Most tables number their columns without gaps.
    const guess = id - this.#idAt(0);
    const isGuessed = guess >= 0 && guess < this.#valued && this.#idAt(guess) === id;
    const index = isGuessed ? guess : this.#find(id, 0, this.#valued);
    if (index < 0) return this.#find(id, this.#valued, this.#nulls) < 0 ? 'absent' : 'null';
    const start = this.#valuesAt + this.#endOf(index - 1);
    const end = this.#valuesAt + this.#endOf(index);
    if (start > end || end > this.#rowEnd) throw invalidData('the offset of a column value is outside its row');
    this.start = start;
    this.end = end;
    return 'value';
  }

  /** Returns the signed integer that was found last. */
  int(): bigint {
    checkIntSize(this.end - this.start, true);
    const low = lowHalfOf(this.#bytes, this.start, this.end, true);
    if (this.end - this.start < 8) return BigInt(low);
    return (BigInt(i32leAt(this.#bytes, this.start + 4)) << 32n) | BigInt(low >>> 0);
  }
}

/** Returns whether an integer in a row can have this many bytes. */
export const isIntSize = (size: number): boolean => size === 1 || size === 2 || size === 4 || size === 8;

function checkIntSize(size: number, isSigned: boolean): void {
  if (!isIntSize(size)) throw invalidData(`Failed to decode row v2 data as ${isSigned ? 'i64' : 'u64'}`);
}

/** Returns the lower 32 bits of the integer in `bytes[start, end)`. */
export function lowHalfOf(bytes: Uint8Array, start: number, end: number, isSigned: boolean): number {
  if (end - start > 2) return i32leAt(bytes, start);
  if (end - start === 2) return isSigned ? (u16leAt(bytes, start) << 16) >> 16 : u16leAt(bytes, start);
  return isSigned ? ((bytes[start] as number) << 24) >> 24 : (bytes[start] as number);
}

export function highHalfOf(bytes: Uint8Array, start: number, end: number, isSigned: boolean): number {
  if (end - start === 8) return i32leAt(bytes, start + 4);
  return isSigned && (bytes[end - 1] as number) >= 0x80 ? -1 : 0;
}

/** Returns the flag of the datum that a value of this type becomes, or -1 if rows cannot contain the type. */
export function datumFlagOf(type: FieldType): number {
  switch (type.type) {
    case ColumnType.Tiny:
    case ColumnType.Short:
    case ColumnType.Int24:
    case ColumnType.Long:
    case ColumnType.LongLong:
      return type.isUnsigned ? DatumFlag.uint : DatumFlag.int;
    case ColumnType.Year:
      return DatumFlag.int;
    case ColumnType.Duration:
      return DatumFlag.duration;
    case ColumnType.Date:
    case ColumnType.DateTime:
    case ColumnType.Timestamp:
    case ColumnType.Enum:
    case ColumnType.Bit:
    case ColumnType.Set:
      return DatumFlag.uint;
    case ColumnType.Float:
    case ColumnType.Double:
      return DatumFlag.float;
    case ColumnType.NewDecimal:
      return DatumFlag.decimal;
    case ColumnType.Json:
      return DatumFlag.json;
    case ColumnType.VectorFloat32:
      return DatumFlag.vector;
    case ColumnType.Null:
      return DatumFlag.nil;
    default:
      return type.isString || type.type === ColumnType.Geometry ? DatumFlag.compactBytes : -1;
  }
}

/** Writes the value in `bytes[start, end)` of a row as a datum. */
export function writeValueAsDatum(
  type: FieldType,
  bytes: Uint8Array,
  start: number,
  end: number,
  sink: ByteSink,
): void {
  const flag = datumFlagOf(type);
  if (flag < 0) throw invalidData(`Unsupported FieldType ${type.typeName}`);
  sink.u8(flag);
  if (flag === DatumFlag.int || flag === DatumFlag.uint || flag === DatumFlag.duration) {
    const isSigned = flag !== DatumFlag.uint;
    checkIntSize(end - start, isSigned);
    sink.u32be(highHalfOf(bytes, start, end, isSigned) ^ (isSigned ? SIGN_BIT : 0));
    sink.u32be(lowHalfOf(bytes, start, end, isSigned));
  } else if (flag === DatumFlag.compactBytes) sink.compactBytes(bytes, start, end);
  else if (flag !== DatumFlag.nil) sink.raw(bytes, start, end);
}
