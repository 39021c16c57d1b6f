/** Encodes rows of format 2, which is described in `row-v2.ts`. */

import { ByteSink } from './byte-sink.ts';
import { orderedBitsOfF64 } from './byte-source.ts';
import type { EvalContext } from './context.ts';
import { writeVector } from './datum.ts';
import type { Decimal } from './decimal.ts';
import type { Duration } from './duration.ts';
import type { EnumValue } from './enum.ts';
import type { FieldType } from './field-type.ts';
import type { Json } from './json.ts';
import { ROW_V2 } from './row-v2.ts';
import type { Time } from './time.ts';
import { packTime } from './time-packed.ts';
import type { Value } from './value.ts';

const BIG = 1;
const SMALL_ID_MAX = 0xff;
const SMALL_OFFSET_MAX = 0xffff;

/** Rows are encoded synchronously, so they share their buffers. */
const DATA = new ByteSink();
const ROW = new ByteSink();

export interface RowColumn {
  readonly id: number;
  readonly type: FieldType;
  readonly value: Value | null;
}

/** The columns may be in any order. Their IDs must be positive. */
export function writeRowV2(columns: readonly RowColumn[], context: EvalContext): Uint8Array {
  const isSorted = columns.every(({ id }, i) => i === 0 || (columns[i - 1] as RowColumn).id < id);
  const sorted = isSorted ? columns : columns.toSorted((a, b) => a.id - b.id);
  DATA.clear();
  const ids: number[] = [];
  const ends: number[] = [];
  for (const { id, type, value } of sorted) {
    if (value === null) continue;
    writeValue(value, type, context, DATA);
    ids.push(id);
    ends.push(DATA.length);
  }
  for (const { id, value } of sorted) if (value === null) ids.push(id);
  const isBig = (sorted.at(-1)?.id ?? 0) > SMALL_ID_MAX || DATA.length > SMALL_OFFSET_MAX;
  ROW.clear();
  ROW.u8(ROW_V2);
  ROW.u8(isBig ? BIG : 0);
  ROW.u16le(ends.length);
  ROW.u16le(ids.length - ends.length);
  for (const id of ids) {
    if (isBig) ROW.u32le(id);
    else ROW.u8(id);
  }
  for (const end of ends) {
    if (isBig) ROW.u32le(end);
    else ROW.u16le(end);
  }
  ROW.raw(DATA.bytes, 0, DATA.length);
  return ROW.take();
}

function writeValue(value: Value, type: FieldType, context: EvalContext, out: ByteSink): void {
  switch (type.evalType) {
    case 'Int':
      if (type.isUnsigned) writeUint(BigInt.asUintN(64, value as bigint), out);
      else writeInt(value as bigint, out);
      break;
    case 'Real':
      out.u64be(orderedBitsOfF64(value as number));
      break;
    case 'Decimal':
      (value as Decimal).writeAs(type, out);
      break;
    case 'Bytes':
      out.raw(value as Uint8Array);
      break;
    case 'DateTime':
      writeUint(packTime(context, value as Time), out);
      break;
    case 'Duration':
      writeInt(BigInt((value as Duration).nanos), out);
      break;
    case 'Json':
      (value as Json).write(out);
      break;
    case 'VectorFloat32':
      writeVector(value as Float32Array, out);
      break;
    default:
      writeUint((value as EnumValue).value, out);
  }
}

/** Writes a little-endian integer in the smallest of 1, 2, 4 or 8 bytes that holds it. */
function writeInt(value: bigint, out: ByteSink): void {
  const number = Number(value);
  if (number >= -0x80 && number < 0x80) out.u8(number);
  else if (number >= -0x8000 && number < 0x8000) out.u16le(number);
  else if (number >= -0x8000_0000 && number < 0x8000_0000) out.u32le(number);
  else out.u64le(value);
}

function writeUint(value: bigint, out: ByteSink): void {
  const bytes = [1, 2, 4].find((size) => BigInt.asUintN(size * 8, value) === value) ?? 8;
  writeLow(value, bytes, out);
}

function writeLow(value: bigint, bytes: number, out: ByteSink): void {
  for (let i = 0; i < bytes; i++) out.u8(Number((value >> BigInt(8 * i)) & 0xffn));
}
