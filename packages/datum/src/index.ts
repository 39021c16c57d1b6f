/**
 * The encodings of rows, index keys, plan constants and responses, for clients that write and query tables. Timestamps
 * are in UTC.
 */

import { utf8 } from '@tessera/base';
import { encodeBytes } from '@tessera/codec';
import { Budget, complete } from './budget.ts';
import type { ByteSink } from './byte-sink.ts';
import { ByteSink as Sink } from './byte-sink.ts';
import { collationOf } from './collation.ts';
import { EvalContext } from './context.ts';
import { DatumFlag, datumEnd, decodeDatum, encodeDatum } from './datum.ts';
import type { Decimal } from './decimal.ts';
import { ColumnType, type FieldType } from './field-type.ts';
import type { Json } from './json.ts';
import { parseJsonText } from './json-parse.ts';
import { jsonToText } from './json-text.ts';
import { RowV2, writeValueAsDatum } from './row-v2.ts';
import { type RowColumn, writeRowV2 } from './row-v2-writer.ts';
import { Span } from './span.ts';
import { TimeZone } from './time-zone.ts';
import type { Value } from './value.ts';

export { DECIMALS, REALS } from './arithmetic.ts';
export { ByteSink } from './byte-sink.ts';
export { collationOf } from './collation.ts';
export { Decimal } from './decimal.ts';
export { parseDecimal, shownText } from './decimal-conversion.ts';
export { Duration } from './duration.ts';
export { ColumnType, FieldType, TypeFlag } from './field-type.ts';
export type { Json } from './json.ts';
export { orderOf } from './order.ts';
export { Time } from './time.ts';
export type { Value } from './value.ts';

const CONTEXT = new EvalContext({
  flags: 0,
  sqlMode: 0,
  timeZone: TimeZone.utc,
  warningsMax: 0,
  divPrecisionIncrement: 4,
  nowMs: () => 0,
  randomU32: () => 0,
  budget: new Budget(),
});

/** Encodes a row in format 2. */
export function writeRow(columns: readonly RowColumn[]): Uint8Array {
  return writeRowV2(columns, CONTEXT);
}

/** Rows are decoded synchronously, so they share one reader and one buffer. */
const READER = new RowV2();
const DATUM = new Sink();

/**
 * Decodes columns from a row of format 2. A column that was added after the row was written is NULL. Strings are views
 * of `row`.
 */
export function readRow(row: Uint8Array, columns: readonly Omit<RowColumn, 'value'>[]): (Value | null)[] {
  READER.open(row);
  return columns.map(({ id, type }) => {
    if (READER.find(id) !== 'value') return null;
    if (type.type === ColumnType.LongLong && !type.isUnsigned) return READER.int();
    if (type.type === ColumnType.VarChar || type.type === ColumnType.Blob)
      return row.subarray(READER.start, READER.end);
    DATUM.clear();
    writeValueAsDatum(type, row, READER.start, READER.end, DATUM);
    return decodeDatum(DATUM.take(), 0, DATUM.length, type, type.evalType, CONTEXT);
  });
}

/** Writes a memcomparable datum for a key. A string is written as the sort key of its collation. */
export function writeKeyDatum(value: Value | null, type: FieldType, sink: ByteSink): void {
  if (value === null) sink.u8(DatumFlag.nil);
  else if (type.evalType === 'Bytes') {
    sink.u8(DatumFlag.bytes);
    sink.raw(encodeBytes(collationOf(type).sortKey(value as Uint8Array)));
  } else if (type.evalType === 'Decimal') {
    sink.u8(DatumFlag.decimal);
    (value as Decimal).writeAs(type, sink);
  } else encodeDatum(value, type, type.evalType, CONTEXT, sink);
}

/** Returns the offset after `count` datums of a key, starting at `start`. */
export function keyDatumsEnd(key: Uint8Array, start: number, count: number): number {
  let at = start;
  for (let i = 0; i < count; i++) at = datumEnd(key, at);
  return at;
}

/** Encodes a constant for a plan: a datum without its flag, or a string without its length. */
export function writeConstant(value: Value, type: FieldType): Uint8Array {
  if (value instanceof Uint8Array) return value;
  const sink = new Sink();
  encodeDatum(value, type, type.evalType, CONTEXT, sink);
  return sink.take().subarray(1);
}

/** Decodes the rows of a response in the default encoding. */
export function* readRows(data: Uint8Array, types: readonly FieldType[]): Generator<(Value | null)[]> {
  for (let at = 0; at < data.length;) {
    yield types.map((type) => {
      const start = at;
      at = datumEnd(data, start);
      return decodeDatum(data, start, at, type, type.evalType, CONTEXT);
    });
  }
}

/** Encodes one row as {@link readRows} reads it. */
export function writeDatums(row: readonly (Value | null)[], types: readonly FieldType[], sink: ByteSink): void {
  for (const [i, type] of types.entries()) encodeDatum(row[i] ?? null, type, type.evalType, CONTEXT, sink);
}

/** Parses JSON text into the binary form. Throws {@link QueryError} if the text is invalid. */
export function parseJson(text: string): Json {
  return complete(parseJsonText(new Span(utf8(text)), new Budget()));
}

/** Formats a JSON value as MySQL does. */
export function textOfJson(json: Json): string {
  return complete(jsonToText(json, new Sink(), new Budget())).toString();
}
