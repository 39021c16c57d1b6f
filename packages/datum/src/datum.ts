/**
 * Datums consist of a flag byte and a value. They appear in rows of format 1, in index keys, in the constants of a
 * request, and in responses in the default encoding.
 *
 *   0 NULL                  4 unsigned int, 8 bytes    8 varint
 *   1 memcomparable bytes   5 memcomparable double     9 unsigned varint
 *   2 compact bytes         6 decimal                 10 JSON
 *   3 memcomparable int     7 duration, as an int     20 vector
 */

import { decodeBytes, encodedBytesEnd, findEncodedEnd } from '@tessera/codec';
import type { ByteSink } from './byte-sink.ts';
import { ByteSource, orderedBitsOfF64 } from './byte-source.ts';
import type { EvalContext } from './context.ts';
import { Decimal, storedBytes } from './decimal.ts';
import { Duration } from './duration.ts';
import { EnumValue } from './enum.ts';
import { invalidData } from './eval-error.ts';
import { ColumnType, type EvalType, type FieldType } from './field-type.ts';
import { Json, jsonEnd } from './json.ts';
import { checkLimit } from './limits.ts';
import type { Time } from './time.ts';
import { packTime, unpackTime } from './time-packed.ts';
import type { Value } from './value.ts';

export const DatumFlag = {
  nil: 0,
  bytes: 1,
  compactBytes: 2,
  int: 3,
  uint: 4,
  float: 5,
  decimal: 6,
  duration: 7,
  varInt: 8,
  varUint: 9,
  json: 10,
  vector: 20,
  max: 250,
} as const;

export const NULL_DATUM: Uint8Array = new Uint8Array([DatumFlag.nil]);
const SIGN = 1n << 63n;

/** Returns the end offset of the datum at `start`. Throws if the datum is truncated or has an unknown flag. */
// HOT
export function datumEnd(bytes: Uint8Array, start: number, limit = bytes.length): number {
  const end = commonDatumEnd(bytes, start);
  return end <= limit ? end : anyDatumEnd(bytes.subarray(0, limit), start);
}

const UNKNOWN_END = 2 ** 30 - 1;
const known = (end: number): number => (end < 0 ? UNKNOWN_END : end);

/** Finds the end of most datums without allocating. The result is beyond any buffer for the others. */
function commonDatumEnd(bytes: Uint8Array, start: number): number {
  if (start + 2 >= bytes.length) return UNKNOWN_END;
  const first = bytes[start + 1] as number;
  switch (bytes[start]) {
    case DatumFlag.nil:
      return start + 1;
    case DatumFlag.int:
    case DatumFlag.uint:
    case DatumFlag.float:
    case DatumFlag.duration:
      return start + 9;
    case DatumFlag.varInt:
    case DatumFlag.varUint:
      for (let at = start + 1; at <= start + 10 && at < bytes.length; at++)
        if ((bytes[at] as number) < 0x80) return at + 1;
      return UNKNOWN_END;
    case DatumFlag.compactBytes: {
      const second = bytes[start + 2] as number;
      if ((first & 0x81) === 0) return start + 2 + (first >> 1);
      return (first & 1) === 0 && second < 0x80 ? start + 3 + ((first & 0x7f) >> 1) + (second << 6) : UNKNOWN_END;
    }
    case DatumFlag.decimal: {
      const scale = bytes[start + 2] as number;
      return first < scale ? UNKNOWN_END : start + 3 + storedBytes(first - scale) + storedBytes(scale);
    }
    case DatumFlag.bytes:
      return known(findEncodedEnd(bytes, start + 1));
    case DatumFlag.json:
      return known(jsonEnd(first, bytes, start + 2, bytes.length));
    default:
      return UNKNOWN_END;
  }
}

function anyDatumEnd(bytes: Uint8Array, start: number): number {
  const source = new ByteSource(bytes, start);
  const flag = source.u8();
  switch (flag) {
    case DatumFlag.nil:
      break;
    case DatumFlag.int:
    case DatumFlag.uint:
    case DatumFlag.float:
    case DatumFlag.duration:
      source.raw(8);
      break;
    case DatumFlag.varInt:
    case DatumFlag.varUint:
      source.varU64();
      break;
    case DatumFlag.bytes:
      return encodedBytesEnd(bytes, start + 1);
    case DatumFlag.compactBytes:
      source.compactBytes();
      break;
    case DatumFlag.decimal:
      Decimal.skip(source);
      break;
    case DatumFlag.json:
      Json.read(source);
      break;
    case DatumFlag.vector:
      source.raw(4 * source.u32le());
      break;
    default:
      throw invalidData(`unsupported data type \`${flag}\``);
  }
  return source.at;
}

function unsupported(flag: number, type: string): Error {
  return invalidData(`Unsupported datum flag ${flag} for ${type} vector`);
}

/** Decodes a datum as a value of the given type. */
export function decodeDatum(
  bytes: Uint8Array,
  start: number,
  end: number,
  type: FieldType,
  evalType: EvalType,
  context: EvalContext,
): Value | null {
  const source = new ByteSource(bytes, start, end);
  if (source.left === 0) throw invalidData('Failed to decode datum flag');
  const flag = source.u8();
  if (flag === DatumFlag.nil) return null;
  switch (evalType) {
    case 'Int':
      return decodeInt(source, flag);
    case 'Real': {
      if (flag !== DatumFlag.float) throw unsupported(flag, 'Real');
      const value = source.orderedF64();
      if (Number.isNaN(value)) return null;
      return type.type === ColumnType.Float ? Math.fround(value) : value;
    }
    case 'Decimal':
      if (flag !== DatumFlag.decimal) throw unsupported(flag, 'Decimal');
      return Decimal.read(source);
    case 'Bytes':
      if (flag === DatumFlag.compactBytes) return source.compactBytes();
      if (flag === DatumFlag.bytes) return decodeBytes(bytes, start + 1);
      throw unsupported(flag, 'Bytes');
    case 'DateTime':
      if (flag === DatumFlag.uint) return unpackTime(context, source.u64be(), type);
      if (flag === DatumFlag.varUint) return unpackTime(context, source.varU64(), type);
      throw unsupported(flag, 'DateTime');
    case 'Duration':
      if (flag === DatumFlag.duration) return Duration.fromNanos(source.orderedI64(), type.decimal);
      if (flag === DatumFlag.varInt) return Duration.fromNanos(source.varI64(), type.decimal);
      throw unsupported(flag, 'Duration');
    case 'Json':
      if (flag !== DatumFlag.json) throw unsupported(flag, 'Json');
      return Json.read(source);
    case 'VectorFloat32':
      if (flag !== DatumFlag.vector) throw unsupported(flag, 'VectorFloat32');
      return readVector(source);
    case 'Enum':
      return decodeEnum(source, flag, type);
    case 'Set':
      throw unsupported(flag, 'Set');
  }
}

function decodeInt(source: ByteSource, flag: number): bigint {
  switch (flag) {
    case DatumFlag.int:
      return source.orderedI64();
    case DatumFlag.uint:
      return BigInt.asIntN(64, source.u64be());
    case DatumFlag.varInt:
      return source.varI64();
    case DatumFlag.varUint:
      return BigInt.asIntN(64, source.varU64());
    default:
      throw unsupported(flag, 'Int');
  }
}

function decodeEnum(source: ByteSource, flag: number, type: FieldType): EnumValue {
  switch (flag) {
    case DatumFlag.uint:
      return new EnumValue(source.u64be(), type.elements);
    case DatumFlag.varUint:
      return new EnumValue(source.varU64(), type.elements);
    case DatumFlag.compactBytes:
      return new EnumValue(new ByteSource(source.compactBytes()).varU64(), type.elements);
    default:
      throw unsupported(flag, 'Enum');
  }
}

/** Reads a dimension count followed by that many floats. Empty input is an empty vector. */
export function readVector(source: ByteSource): Float32Array {
  if (source.left === 0) return new Float32Array(0);
  const dimensions = source.u32le();
  if (4 * dimensions > source.left) throw invalidData('unexpected end of data');
  checkLimit('vectorDimensions', dimensions);
  const values = new Float32Array(dimensions);
  for (let i = 0; i < values.length; i++) values[i] = source.f32le();
  return values;
}

export function writeVector(values: Float32Array, sink: ByteSink): void {
  sink.u32le(values.length);
  for (const value of values) sink.f32le(value);
}

/** Encodes a computed value in the default response encoding. */
export function encodeDatum(
  value: Value | null,
  type: FieldType,
  evalType: EvalType,
  context: EvalContext,
  sink: ByteSink,
): void {
  if (value === null) {
    sink.u8(DatumFlag.nil);
    return;
  }
  switch (evalType) {
    case 'Int':
      sink.u8(type.isUnsigned ? DatumFlag.uint : DatumFlag.int);
      sink.u64be(type.isUnsigned ? (value as bigint) : (value as bigint) ^ SIGN);
      break;
    case 'Real':
      sink.u8(DatumFlag.float);
      sink.u64be(orderedBitsOfF64(value as number));
      break;
    case 'Decimal':
      sink.u8(DatumFlag.decimal);
      (value as Decimal).write(sink);
      break;
    case 'Bytes':
      sink.u8(DatumFlag.compactBytes);
      sink.compactBytes(value as Uint8Array);
      break;
    case 'DateTime':
      sink.u8(DatumFlag.uint);
      sink.u64be(packTime(context, value as Time));
      break;
    case 'Duration':
      sink.u8(DatumFlag.duration);
      sink.u64be(BigInt((value as Duration).nanos) ^ SIGN);
      break;
    case 'Json':
      sink.u8(DatumFlag.json);
      (value as Json).write(sink);
      break;
    case 'VectorFloat32':
      sink.u8(DatumFlag.vector);
      writeVector(value as Float32Array, sink);
      break;
    case 'Enum':
    case 'Set':
      sink.u8(DatumFlag.uint);
      sink.u64be((value as EnumValue).value);
      break;
  }
}
