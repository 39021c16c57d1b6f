/** Restores strings whose index key holds only a sort key. The entry's value has the missing information. */

import { decodeBytes } from '@tessera/codec';
import { ByteSource } from '@tessera/datum/byte-source';
import type { DatumColumn } from '@tessera/datum/column';
import { DatumFlag } from '@tessera/datum/datum';
import { QueryError } from '@tessera/datum/eval-error';
import { ColumnType, type FieldType } from '@tessera/datum/field-type';
import { checkLimit } from '@tessera/datum/limits';
import type { RowV2 } from '@tessera/datum/row-v2';

/** The collations whose sort key is the string without trailing spaces. */
const BINARY_ORDER = new Set([-46, -83, -65, -47, -309]);
const WHOLE = -309;

/** These collations and all non-negative IDs compare bytes. */
const BINARY = new Set([-63, 63, 47]);

export function needsRestoring(type: FieldType): boolean {
  const { collate } = type;
  if (!type.isString || collate >= 0 || BINARY.has(collate) || collate === WHOLE) return false;
  return !BINARY_ORDER.has(collate) || type.isVarchar;
}

const SPACE = 0x20;

/** Replaces the sort key in the last row of the column with the original string. */
export function restoreColumn(column: DatumColumn, type: FieldType, row: RowV2, id: number, bytes: Uint8Array): void {
  const last = column.length - 1;
  const datum = column.datum(last).slice();
  if (datum[0] === DatumFlag.nil) return;
  if (row.find(id) !== 'value') throw new QueryError(`Unexpected missing column ${id}`);
  const stored = bytes.subarray(row.start, row.end);
  let text = stored;
  if (BINARY_ORDER.has(type.collate)) {
    const key = datum[0] === DatumFlag.bytes ? decodeBytes(datum, 1) : new ByteSource(datum, 1).compactBytes();
    let spaces = 0;
    for (let i = stored.length - 1; i >= 0; i--) spaces = spaces * 256 + (stored[i] as number);
    checkLimit('valueBytes', key.length + spaces);
    text = new Uint8Array(key.length + spaces).fill(SPACE);
    text.set(key);
  }
  column.truncate(last);
  column.sink.u8(type.type === ColumnType.Null ? DatumFlag.nil : DatumFlag.compactBytes);
  column.sink.varI64(BigInt(text.length));
  column.sink.raw(text);
  column.finish();
}
