/**
 * Decodes one column in small rows of format 2, which is how TiDB stores nearly all rows. All numbers are little-endian.
 *
 *   128 | flags 0 | values u16 | NULLs u16 | sorted IDs u8 of the values | those of the NULLs | end offsets u16 | values
 */
import { assert } from '@tessera/base';
import type { ROW_V2 } from '@tessera/datum/row-v2';
import { ownCopies } from '../own-copy.ts';
import type { Decoder, IN_ROW } from './decode.ts';
import type { Vector } from './vector.ts';

export interface SmallRows {
  readonly values: Vector;
  readonly field: {
    readonly id: number;
    /** The index and the end offset that the value had in the last row. Most rows of a table are alike. */
    guess: number;
    reach: number;
  };
  /** A bit for each part of 64 bytes that a column of this batch has prefetched. */
  readonly loaded: { lines: number };
  /** Decodes the value of a row that does not have the column, or returns false. */
  decodeMissing(out: Vector, row: number, decoder: Decoder): boolean;
}

/** Each type has its own copy, so this must not refer to anything outside itself. */
// HOT
function loop(column: SmallRows, out: Vector, rows: Int32Array, from: number, to: number, decoder: Decoder): number {
  const { field } = column;
  const { sources, starts, ends } = column.values;
  const { id } = field;
  const inRow = -1 satisfies typeof IN_ROW;
  let { guess, reach } = field;
  let n = from;
  for (; n < to; n++) {
    const row = rows[n] as number;
    const bytes = sources[row] as Uint8Array;
    const start = starts[row] as number;
    const end = ends[row] as number;
    const ids = (start + 6) | 0;
    if (ids >= end || bytes[start] !== (128 satisfies typeof ROW_V2)) break;
    if (((bytes[start + 1] as number) | (bytes[start + 3] as number) | (bytes[start + 5] as number)) !== 0) break;
    const count = bytes[start + 2] as number;
    const offsets = (ids + count + (bytes[start + 4] as number)) | 0;
    const first = (offsets + 2 * count) | 0;
    if (first > end) break;
    if (guess >= count || bytes[ids + guess] !== id) {
      let at = ids + Math.min(guess, count);
      while (at > ids && (bytes[at - 1] as number) >= id) at--;
      while (at < ids + count && (bytes[at] as number) < id) at++;
      if (at === ids + count || bytes[at] !== id) {
        for (at = ids + count; at < offsets && (bytes[at] as number) < id;) at++;
        if (at < offsets && bytes[at] === id) out.setNull(row);
        else if (!column.decodeMissing(out, row, decoder)) break;
        continue;
      }
      guess = at - ids;
    }
    const at = (offsets + 2 * guess) | 0;
    const valueStart =
      guess === 0 ? first : (first + ((bytes[at - 2] as number) | ((bytes[at - 1] as number) << 8))) | 0;
    const valueEnd = (first + ((bytes[at] as number) | ((bytes[at + 1] as number) << 8))) | 0;
    if (valueStart > valueEnd || valueEnd > end || !decoder(out, row, inRow, bytes, valueStart, valueEnd)) break;
    reach = valueEnd - start;
  }
  field.guess = guess;
  field.reach = reach;
  return n;
}

const loopOf = ownCopies(loop);

const LINE_BITS = 6;
const LONG_ROW_BYTES = 128;
/** This keeps V8 from removing the loads of {@link touch}. */
const touched = new Int32Array(1);

/** Loads a byte of each row into the CPU's cache. The loads of this short loop overlap. */
function touch({ sources, starts, ends }: Vector, rows: Int32Array, offset: number): void {
  let sum = 0;
  for (let n = 0; n < rows.length; n++) {
    const row = rows[n] as number;
    const at = (starts[row] as number) + offset;
    if (at < (ends[row] as number)) sum |= (sources[row] as Uint8Array)[at] as number;
  }
  touched[0] = sum;
}

/** Long rows have left the CPU's cache since the scan. This loads their headers and the likely place of a value. */
export function prefetch({ values, field: { reach }, loaded }: SmallRows, rows: Int32Array): void {
  assert(values.hasBytes && values.size >= rows.length, 'the stored rows of a batch are read before its release');
  if (rows.length === 0 || values.payloadBytes(rows[0] as number) < LONG_ROW_BYTES) return;
  const line = 1 << Math.min(30, reach >> LINE_BITS);
  if (loaded.lines === 0) touch(values, rows, 0);
  if ((loaded.lines & line) === 0) touch(values, rows, reach);
  loaded.lines |= line;
}

/** Decodes `rows[from, to)`, and returns the first index whose row has another format or an unusual value. */
export function decodeSmallRows(
  column: SmallRows,
  out: Vector,
  rows: Int32Array,
  from: number,
  to: number,
  decoder: Decoder,
): number {
  return column.field.id <= 0 ? from : loopOf(out.kind)(column, out, rows, from, to, decoder);
}
