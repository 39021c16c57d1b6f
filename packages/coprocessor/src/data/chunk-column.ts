/**
 * One column of a response in the chunk encoding. All numbers are little-endian.
 *
 *   rows u32 | nulls u32 | bitmap of non-NULL rows, if any row is NULL | offsets i64 x (rows + 1) | values
 *
 * Only variable-length types have offsets.
 */
import { type Budget, ITEM_UNITS, type Work } from '@tessera/datum/budget';
import { ByteSink } from '@tessera/datum/byte-sink';
import type { ByteSource } from '@tessera/datum/byte-source';
import type { Column } from '@tessera/datum/column';
import { writeVector } from '@tessera/datum/datum';
import { DECIMAL_CHUNK_BYTES, type Decimal } from '@tessera/datum/decimal';
import type { Duration } from '@tessera/datum/duration';
import type { EnumValue } from '@tessera/datum/enum';
import { ColumnType, type FieldType } from '@tessera/datum/field-type';
import type { Json } from '@tessera/datum/json';
import type { Time } from '@tessera/datum/time';
import type { Value } from '@tessera/datum/value';

/** Returns the size of one value, or 0 for a variable-length type. */
function fixedBytes(type: number): number {
  switch (type) {
    case ColumnType.Tiny:
    case ColumnType.Short:
    case ColumnType.Int24:
    case ColumnType.Long:
    case ColumnType.LongLong:
    case ColumnType.Year:
    case ColumnType.Double:
    case ColumnType.Duration:
    case ColumnType.Date:
    case ColumnType.DateTime:
    case ColumnType.Timestamp:
      return 8;
    case ColumnType.Float:
      return 4;
    case ColumnType.NewDecimal:
      return DECIMAL_CHUNK_BYTES;
    default:
      return 0;
  }
}

/** Appends a column to `out` and charges its size to the held memory of the budget. */
export function* writeChunkColumn(
  column: Column,
  rows: readonly number[] | Int32Array,
  type: FieldType,
  out: ByteSink,
  budget: Budget,
): Work<void> {
  const fixed = fixedBytes(type.type);
  const data = new ByteSink();
  const ends: number[] = [0];
  const bitmap = new Uint8Array((rows.length + 7) >>> 3);
  let nulls = 0;
  for (let i = 0; i < rows.length; i++) {
    const before = data.length;
    const value = column.get(rows[i] as number);
    if (value === null) {
      nulls++;
      for (let left = fixed; left > 0; left--) data.u8(0);
    } else {
      bitmap[i >>> 3] = (bitmap[i >>> 3] as number) | (1 << (i & 7));
      writeValue(value, type, data);
    }
    if (fixed === 0) ends.push(data.length);
    const bytes = data.length - before + (fixed === 0 ? 8 : 0);
    budget.hold(bytes);
    if (budget.spend(ITEM_UNITS + bytes)) yield;
  }
  out.u32le(rows.length);
  out.u32le(nulls);
  if (nulls > 0) out.raw(bitmap);
  if (fixed === 0) for (const end of ends) out.u64le(BigInt(end));
  out.raw(data.bytes, 0, data.length);
}

function writeValue(value: Value, type: FieldType, out: ByteSink): void {
  switch (type.evalType) {
    case 'Int':
      if (type.type === ColumnType.Bit) writeBits(value as bigint, type, out);
      else out.u64le(value as bigint);
      break;
    case 'Real':
      if (type.type === ColumnType.Float) out.f32le(value as number);
      else out.f64le(value as number);
      break;
    case 'Decimal':
      (value as Decimal).writeChunk(out);
      break;
    case 'Bytes':
      out.raw(value as Uint8Array);
      break;
    case 'DateTime':
      out.u64le((value as Time).coreBits);
      break;
    case 'Duration':
      out.u64le((value as Duration).nanos);
      break;
    case 'Json':
      (value as Json).write(out);
      break;
    case 'VectorFloat32':
      writeVector(value as Float32Array, out);
      break;
    default:
      out.u64le((value as EnumValue).value);
      out.raw((value as EnumValue).name);
  }
}

/** Writes as many low-order bytes of a BIT value as its type has. */
function writeBits(value: bigint, type: FieldType, out: ByteSink): void {
  const whole = new ByteSink();
  whole.u64be(value);
  out.raw(whole.bytes, Math.min(8, Math.max(0, Math.trunc((64 - type.length) / 8))), 8);
}

/** Returns the bytes of each value, or undefined for NULL. */
export function readChunkColumn(source: ByteSource, type: FieldType): (Uint8Array | undefined)[] {
  const rows = source.u32le();
  const nulls = source.u32le();
  const bitmap = nulls === 0 ? undefined : source.raw((rows + 7) >>> 3);
  const fixed = fixedBytes(type.type);
  const ends = Array.from({ length: rows + 1 }, (_, i) => (fixed > 0 ? i * fixed : Number(source.u64le())));
  const data = source.raw(ends[rows] ?? 0);
  return Array.from({ length: rows }, (_, i) => {
    const isNull = bitmap !== undefined && (((bitmap[i >>> 3] as number) >>> (i & 7)) & 1) === 0;
    return isNull ? undefined : data.subarray(ends[i], ends[i + 1]);
  });
}
