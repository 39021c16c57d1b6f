/** Decodes the constants and column references of a request. They are encoded as datums without the flag byte. */

import { ByteSource } from '@tessera/datum/byte-source';
import type { EvalContext } from '@tessera/datum/context';
import { readVector } from '@tessera/datum/datum';
import { Decimal } from '@tessera/datum/decimal';
import { Duration } from '@tessera/datum/duration';
import { EnumValue } from '@tessera/datum/enum';
import { QueryError } from '@tessera/datum/eval-error';
import type { EvalType, FieldType } from '@tessera/datum/field-type';
import { FSP_MAX } from '@tessera/datum/fsp';
import { Json } from '@tessera/datum/json';
import { LimitError } from '@tessera/datum/limits';
import { unpackTime } from '@tessera/datum/time-packed';
import type { Value } from '@tessera/datum/value';
import * as tipb from '@tessera/proto/tipb';

const { ExprType } = tipb;
const NAMES = new Map(Object.entries(ExprType).map(([name, type]) => [type as number, name]));

interface Reader {
  readonly evalType: EvalType;
  /** The name of the type in error messages. */
  readonly what: string;
  read(source: ByteSource, type: FieldType, context: EvalContext): Value | null;
}

const bytes: Reader = { evalType: 'Bytes', what: 'bytes', read: (source) => source.raw(source.left) };
const real: Reader = {
  evalType: 'Real',
  what: 'float',
  read: (source) => {
    const value = source.orderedF64();
    return Number.isNaN(value) ? null : value;
  },
};

const READERS = new Map<number | undefined, Reader>([
  [ExprType.Int64, { evalType: 'Int', what: 'int64', read: (source) => source.orderedI64() }],
  [ExprType.Uint64, { evalType: 'Int', what: 'uint64', read: (source) => BigInt.asIntN(64, source.u64be()) }],
  [ExprType.String, bytes],
  [ExprType.Bytes, bytes],
  [ExprType.Float32, real],
  [ExprType.Float64, real],
  [
    ExprType.MysqlTime,
    {
      evalType: 'DateTime',
      what: 'date time',
      read: (source, type, context) => unpackTime(context, source.u64be(), type),
    },
  ],
  [
    ExprType.MysqlDuration,
    { evalType: 'Duration', what: 'duration', read: (source) => Duration.fromNanos(source.orderedI64(), FSP_MAX) },
  ],
  [ExprType.MysqlDecimal, { evalType: 'Decimal', what: 'decimal', read: (source) => Decimal.read(source) }],
  [ExprType.MysqlJson, { evalType: 'Json', what: 'json', read: (source) => Json.read(source) }],
  [
    ExprType.MysqlEnum,
    { evalType: 'Enum', what: 'enum', read: (source, type) => new EnumValue(source.u64be(), type.elements) },
  ],
  [ExprType.MysqlBit, { evalType: 'Int', what: 'bits', read: readBits }],
  [
    ExprType.TiDBVectorFloat32,
    { evalType: 'VectorFloat32', what: 'vector float32', read: (source) => readVector(source) },
  ],
]);

function readBits(source: ByteSource): bigint {
  let value = 0n;
  source.raw(Math.max(0, source.left - 8));
  while (source.left > 0) value = (value << 8n) | BigInt(source.u8());
  return BigInt.asIntN(64, value);
}

export function readConstant(node: tipb.Expr, type: FieldType, context: EvalContext): Value | null {
  const { evalType } = type;
  if (node.tp === undefined || node.tp === ExprType.Null) return null;
  const reader = READERS.get(node.tp);
  if (reader?.evalType !== evalType) {
    throw new QueryError(`Unexpected ExprType ${NAMES.get(node.tp) ?? node.tp} and EvalType ${evalType}`);
  }
  try {
    return reader.read(new ByteSource(node.val ?? new Uint8Array(0)), type, context);
  } catch (error) {
    if (!(error instanceof QueryError) || error instanceof LimitError) throw error;
    throw new QueryError(`Unable to decode ${reader.what} from the request`);
  }
}

export function readColumnOffset(node: tipb.Expr): number {
  if (node.val?.length !== 8) throw new QueryError('Unable to decode column reference offset from the request');
  return Number(new ByteSource(node.val).orderedI64());
}
