/**
 * One column of a response in the chunk encoding. All numbers are little-endian.
 *
 *   rows u32 | nulls u32 | bitmap of non-NULL rows, if any row is NULL | offsets i64 x (rows + 1) | values
 *
 * Only variable-length types have offsets.
 */
import { assert } from '@tessera/base';
import type { Budget, Work } from '@tessera/datum/budget';
import { ByteSink } from '@tessera/datum/byte-sink';
import { writeVector } from '@tessera/datum/datum';
import { DECIMAL_CHUNK_BYTES, Decimal, WORDS } from '@tessera/datum/decimal';
import { EnumValue } from '@tessera/datum/enum';
import { ColumnType, type FieldType } from '@tessera/datum/field-type';
import type { Value } from '@tessera/datum/value';
import { NULL, TYPED, type Vector } from './vector.ts';

/** Returns the size of one value, or 0 for a variable-length type. */
export function fixedBytes(type: number): number {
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
  column: Vector,
  rows: Int32Array,
  type: FieldType,
  out: ByteSink,
  budget: Budget,
): Work<void> {
  assert(column.kind === type.evalType, 'a column has the type that the schema declares');
  const fixed = fixedBytes(type.type);
  const offsetsAt = writeHeader(column, rows, fixed, out, budget);
  for (let i = 0; i < rows.length;) {
    i =
      fixed === 0
        ? writeVariable(column, rows, i, type, offsetsAt, out, budget)
        : writeFixed(column, rows, i, type, out);
    if (budget.spend(VALUE_UNITS * Math.min(RUN_ROWS, rows.length))) yield;
  }
}

const RUN_ROWS = 512;
const RUN_BYTES = 64 * 1024;
const VALUE_UNITS = 8;

/** Writes everything before the values, and returns the position of the offsets, which are still zero. */
// HOT
function writeHeader(column: Vector, rows: Int32Array, fixed: number, out: ByteSink, budget: Budget): number {
  const { states, mask } = column;
  let nulls = 0;
  for (let i = 0; i < rows.length; i++) if (states[(rows[i] as number) & mask] === NULL) nulls++;
  const bitmapBytes = nulls === 0 ? 0 : (rows.length + 7) >>> 3;
  const zeroBytes = bitmapBytes + (fixed === 0 ? 8 * (rows.length + 1) : 0);
  budget.hold(zeroBytes + fixed * rows.length);
  out.reserve(8 + zeroBytes + fixed * rows.length);
  out.u32le(rows.length);
  out.u32le(nulls);
  const { bytes, length: at } = out;
  out.zeros(zeroBytes);
  for (let i = 0; nulls > 0 && i < rows.length; i++) {
    if (states[(rows[i] as number) & mask] !== NULL)
      bytes[at + (i >>> 3)] = (bytes[at + (i >>> 3)] as number) | (1 << (i & 7));
  }
  return at + bitmapBytes;
}

const DECIMAL = new Decimal();

/** Writes a run of values from index `from` on, and returns its end. */
function writeFixed(column: Vector, rows: Int32Array, from: number, type: FieldType, out: ByteSink): number {
  const { numbers, extras, mask, kind } = column;
  const to = Math.min(rows.length, from + RUN_ROWS);
  const size = fixedBytes(type.type);
  assert(out.length + size * (to - from) <= out.bytes.length, 'the header has reserved the space of all values');
  const view = new DataView(out.bytes.buffer);
  for (let i = from; i < to; i++) {
    const at = (rows[i] as number) & mask;
    const number = numbers[at] as number;
    const extra = extras[at] as number;
    const next = out.length;
    if (column.isNull(at)) out.zeros(size);
    else if (kind === 'Int' || kind === 'Duration') {
      view.setInt32(next, column.low(at), true);
      view.setInt32(next + 4, column.high(at), true);
    } else if (kind === 'DateTime') {
      const high = Math.floor(number / 256);
      view.setInt32(next, ((number - 256 * high) << 24) | extra, true);
      view.setInt32(next + 4, high, true);
    } else if (kind === 'Decimal') {
      const { intDigits, fracDigits, shownFracDigits, isNegative, words } = column.decimal(at, DECIMAL);
      view.setInt32(next, intDigits | (fracDigits << 8) | (shownFracDigits << 16) | (Number(isNegative) << 24), true);
      for (let word = 0; word < WORDS; word++) view.setInt32(next + 4 + 4 * word, words[word] as number, true);
    } else if (type.type === ColumnType.Float) view.setFloat32(next, number, true);
    else view.setFloat64(next, number, true);
    out.length = next + size;
  }
  return to;
}

function writeVariable(
  column: Vector,
  rows: Int32Array,
  from: number,
  type: FieldType,
  offsetsAt: number,
  out: ByteSink,
  budget: Budget,
): number {
  const { states, sources, starts, ends, extras, mask, kind, hasBytes } = column;
  const valuesAt = offsetsAt + 8 * (rows.length + 1);
  let to = from;
  let size = 0;
  for (; to < rows.length && to < from + RUN_ROWS && size < RUN_BYTES; to++)
    size += column.payloadBytes(rows[to] as number);
  budget.hold(size);
  budget.spend(size >> 2);
  out.reserve(size);
  for (let i = from; i < to; i++) {
    const at = (rows[i] as number) & mask;
    if (states[at] === TYPED && hasBytes) {
      if (kind === 'Json') out.u8(extras[at] as number);
      out.raw(sources[at] as Uint8Array, starts[at] as number, ends[at] as number);
    } else if (states[at] !== NULL) writeValue(column.get(at) as Value, type, out);
    const end = out.length;
    out.length = offsetsAt + 8 * (i + 1);
    out.u32le(end - valuesAt);
    out.length = end;
  }
  return to;
}

function writeValue(value: Value, type: FieldType, out: ByteSink): void {
  if (typeof value === 'bigint') writeBits(value, type, out);
  else if (value instanceof Float32Array) writeVector(value, out);
  else {
    assert(value instanceof EnumValue, 'every other type has a fixed size or bytes');
    out.u64le(value.value);
    out.raw(value.name);
  }
}

/** Writes as many low-order bytes of a BIT value as its type has. */
function writeBits(value: bigint, type: FieldType, out: ByteSink): void {
  const whole = new ByteSink();
  whole.u64be(value);
  out.raw(whole.bytes, Math.min(8, Math.max(0, Math.trunc((64 - type.length) / 8))), 8);
}
