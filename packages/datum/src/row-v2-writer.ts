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

export interface RowColumn {
  readonly id: number;
  readonly type: FieldType;
  readonly value: Value | null;
}

/** The columns may be in any order. Their IDs must be positive. */
export function writeRowV2(columns: readonly RowColumn[], context: EvalContext): Uint8Array {
  const sorted = [...columns].sort((a, b) => a.id - b.id);
  const valued = sorted.filter(({ value }) => value !== null);
  const nulls = sorted.filter(({ value }) => value === null);
  const data = new ByteSink();
  const ends = valued.map(({ type, value }) => {
    writeValue(value as Value, type, context, data);
    return data.length;
  });
  const isBig = (sorted.at(-1)?.id ?? 0) > SMALL_ID_MAX || data.length > SMALL_OFFSET_MAX;
  const row = new ByteSink();
  row.u8(ROW_V2);
  row.u8(isBig ? BIG : 0);
  row.u16le(valued.length);
  row.u16le(nulls.length);
  for (const { id } of [...valued, ...nulls]) {
    if (isBig) row.u32le(id);
    else row.u8(id);
  }
  for (const end of ends) {
    if (isBig) row.u32le(end);
    else row.u16le(end);
  }
  row.raw(data.bytes, 0, data.length);
  return row.take();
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
      writeInt((value as Duration).nanos, out);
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
  const bytes = [1, 2, 4].find((size) => BigInt.asIntN(size * 8, value) === value) ?? 8;
  writeLow(value, bytes, out);
}

function writeUint(value: bigint, out: ByteSink): void {
  const bytes = [1, 2, 4].find((size) => BigInt.asUintN(size * 8, value) === value) ?? 8;
  writeLow(value, bytes, out);
}

function writeLow(value: bigint, bytes: number, out: ByteSink): void {
  for (let i = 0; i < bytes; i++) out.u8(Number((value >> BigInt(8 * i)) & 0xffn));
}
