/**
 * The key layout of tables:
 *
 *   row     t | table ID | _r | handle: an integer, or the datums of a clustered primary key
 *   index   t | table ID | _i | index ID | datums of the indexed columns | handle, unless the index is unique
 *
 * IDs and integer handles are memcomparable and take eight bytes.
 */
import { toHex } from '@tessera/base';
import { compareSpans, i32beAt, SIGN_BIT } from '@tessera/datum/byte-source';
import { invalidData } from '@tessera/datum/eval-error';
import type { KeyRange } from '@tessera/proto/coprocessor';
import type { Vector } from '../columns/vector.ts';

const TABLE = 0x74;
/** The length of a key up to its handle or index ID. */
export const PREFIX_BYTES = 11;
/** The offset of the table ID in a key. */
export const TABLE_ID_AT = 1;
const TABLE_PREFIX_BYTES = 9;
const [UNDERSCORE, ROW, INDEX] = [0x5f, 0x72, 0x69];

function checkKind(bytes: Uint8Array, start: number, end: number, kind: number): void {
  const isTable = bytes[start] === TABLE && end - start >= PREFIX_BYTES;
  if (isTable && bytes[start + 9] === UNDERSCORE && bytes[start + 10] === kind) return;
  const key = toHex(bytes.subarray(start, end));
  if (!isTable) throw invalidData(`record or index key expected, but got ${key}`);
  throw invalidData(`expected key sep type ${toHex(new Uint8Array([UNDERSCORE, kind]))}, but got key ${key})`);
}

/** Validates the row key in `bytes[start, end)` and returns the offset of its handle. */
export function handleStart(bytes: Uint8Array, start = 0, end: number = bytes.length): number {
  checkKind(bytes, start, end, ROW);
  return start + PREFIX_BYTES;
}

/** Validates an index key and returns the offset of its columns. */
export function indexColumnsStart(bytes: Uint8Array, start = 0, end: number = bytes.length): number {
  checkKind(bytes, start, end, INDEX);
  return start + PREFIX_BYTES + 8;
}

/** Stores the memcomparable ID or handle at offset `at`. */
export function setOrderedInt(out: Vector, row: number, bytes: Uint8Array, at: number): void {
  out.setHalves(row, i32beAt(bytes, at) ^ SIGN_BIT, i32beAt(bytes, at + 4));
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

function checkBound(key: Uint8Array): void {
  if (key[0] === TABLE && key.length >= TABLE_PREFIX_BYTES) return;
  throw invalidData(`record key or index key expected, but got [${listed(key)}]`);
}

export function checkRanges(ranges: readonly KeyRange[]): void {
  for (const { start, end } of ranges) {
    checkBound(start);
    checkBound(end);
    if (compareSpans(start, 0, start.length, end, 0, end.length) >= 0) {
      const shown = `[${listed(start)}],[${listed(end)}]`;
      throw invalidData(`invalid range,range.start should be smaller than range.end, but got [${shown})`);
    }
  }
}
