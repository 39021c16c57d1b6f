/**
 * The key layout of tables:
 *
 *   row     t | table ID | _r | handle: an integer, or the datums of a clustered primary key
 *   index   t | table ID | _i | index ID | datums of the indexed columns | handle, unless the index is unique
 *
 * IDs and integer handles are memcomparable and take eight bytes.
 */
import { toHex } from '@tessera/base';
import { ByteSource } from '@tessera/datum/byte-source';
import { invalidData } from '@tessera/datum/eval-error';
import type { KeyRange } from '@tessera/proto/coprocessor';

const TABLE = 0x74;
const PREFIX_BYTES = 11;
/** The offset of the handle in a row key. */
export const HANDLE_AT = PREFIX_BYTES;
const TABLE_PREFIX_BYTES = 9;
const [UNDERSCORE, ROW, INDEX] = [0x5f, 0x72, 0x69];

function checkKind(key: Uint8Array, kind: number): void {
  if (key[0] !== TABLE || key.length < PREFIX_BYTES) {
    throw invalidData(`record or index key expected, but got ${toHex(key)}`);
  }
  if (key[9] === UNDERSCORE && key[10] === kind) return;
  throw invalidData(`expected key sep type ${toHex(new Uint8Array([UNDERSCORE, kind]))}, but got key ${toHex(key)})`);
}

/** Throws unless `bytes[start, end)` is a row key. */
export function checkRowKey(bytes: Uint8Array, start = 0, end: number = bytes.length): void {
  const isRow = bytes[start] === TABLE && bytes[start + 9] === UNDERSCORE && bytes[start + 10] === ROW;
  if (!isRow || end - start < PREFIX_BYTES) checkKind(bytes.subarray(start, end), ROW);
}

export function tableIdOf(key: Uint8Array): bigint {
  if (key[0] !== TABLE) throw invalidData('record key expected');
  return new ByteSource(key, 1).orderedI64();
}

/** Validates a row key and returns the offset of its handle. */
export function handleStart(key: Uint8Array): number {
  checkKind(key, ROW);
  return PREFIX_BYTES;
}

/** Validates an index key and returns the offset of its columns. */
export function indexColumnsStart(key: Uint8Array): number {
  checkKind(key, INDEX);
  return PREFIX_BYTES + 8;
}

/** Returns the key range of all rows of a table, from `t{id}_r` to `t{id}_s`. */
export function rowsOfTable(tableId: bigint): KeyRange {
  const keys = [ROW, ROW + 1].map((kind) => {
    const key = Buffer.alloc(PREFIX_BYTES);
    key[0] = TABLE;
    key.writeBigUInt64BE(BigInt.asUintN(64, tableId ^ (1n << 63n)), 1);
    key[TABLE_PREFIX_BYTES] = UNDERSCORE;
    key[TABLE_PREFIX_BYTES + 1] = kind;
    return new Uint8Array(key);
  });
  return { start: keys[0] as Uint8Array, end: keys[1] as Uint8Array };
}

/** Returns whether the range can contain only row keys of one table. */
export function holdsRowsOnly({ start, end }: KeyRange): boolean {
  const isIn = (key: Uint8Array): boolean => key[9] === UNDERSCORE && key[10] === ROW;
  const isNext = end.length === PREFIX_BYTES && end[9] === UNDERSCORE && end[10] === ROW + 1;
  for (let i = 0; i < TABLE_PREFIX_BYTES; i++) if (start[i] !== end[i]) return false;
  return isIn(start) && (isIn(end) || isNext);
}

/** Formats the beginning of a key as TiKV's errors do. */
const listed = (key: Uint8Array): string => key.subarray(0, 256).join(', ');

export function checkRanges(ranges: readonly KeyRange[]): void {
  for (const { start, end } of ranges) {
    for (const key of [start, end]) {
      if (key[0] !== TABLE || key.length < TABLE_PREFIX_BYTES) {
        throw invalidData(`record key or index key expected, but got [${listed(key)}]`);
      }
    }
    if (Buffer.compare(start, end) >= 0) {
      const shown = `[${listed(start)}],[${listed(end)}]`;
      throw invalidData(`invalid range,range.start should be smaller than range.end, but got [${shown})`);
    }
  }
}
