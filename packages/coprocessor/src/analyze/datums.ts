/** Converts the columns of scanned rows to datums, and to the form that sketches hash. */

import { ITEM_UNITS, OBJECT_BYTES, type Work } from '@tessera/datum/budget';
import { ByteSink } from '@tessera/datum/byte-sink';
import { ByteSource } from '@tessera/datum/byte-source';
import { collationOf } from '@tessera/datum/collation';
import type { EvalContext } from '@tessera/datum/context';
import { DatumFlag, decodeDatum } from '@tessera/datum/datum';
import type { FieldType } from '@tessera/datum/field-type';
import type { Batch } from '../expression/batch.ts';

/** Returns the columns of one row of a table scan as datums. */
export function* datumsOf(batch: Batch, row: number, context: EvalContext): Work<Uint8Array[]> {
  const datums: Uint8Array[] = [];
  const sink = new ByteSink();
  for (let i = 0; i < batch.columns.length; i++) {
    sink.clear();
    batch.writeDatum(i, row, context, sink);
    const datum = sink.take();
    datums.push(datum);
    context.budget.allocate(OBJECT_BYTES + datum.length);
    if (context.budget.spend(ITEM_UNITS + datum.length)) yield;
  }
  return datums;
}

export function isNull(datum: Uint8Array): boolean {
  return datum[0] === DatumFlag.nil;
}

/** Returns the collation sort key of a string, or undefined for NULL and for other types. */
function sortKeyOf(datum: Uint8Array, type: FieldType, context: EvalContext): Uint8Array | undefined {
  if (!type.isString || isNull(datum)) return undefined;
  const text = decodeDatum(datum, 0, datum.length, type, 'Bytes', context) as Uint8Array;
  return collationOf(type).sortKey(text);
}

/** Encodes a value as TiDB does when it queries a sketch. Integers use the variable-length encoding. */
export function sketchedDatum(datum: Uint8Array, type: FieldType, context: EvalContext): Uint8Array {
  const key = sortKeyOf(datum, type, context);
  const sink = new ByteSink();
  if (key !== undefined) {
    sink.u8(DatumFlag.compactBytes);
    sink.compactBytes(key);
    return sink.take();
  }
  const source = new ByteSource(datum, 1);
  switch (datum[0]) {
    case DatumFlag.int:
    case DatumFlag.duration:
      sink.u8(DatumFlag.varInt);
      sink.varI64(source.orderedI64());
      return sink.take();
    case DatumFlag.uint:
      sink.u8(DatumFlag.varUint);
      sink.varU64(source.u64be());
      return sink.take();
    default:
      return datum;
  }
}
