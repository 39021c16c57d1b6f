/**
 * Decodes one column in small rows of format 2, which is how TiDB stores nearly all rows. All numbers are little-endian.
 *
 *   128 | flags 0 | values u16 | NULLs u16 | sorted IDs u8 of the values | those of the NULLs | end offsets u16 | values
 */
import { ownCopies } from '../own-copy.ts';
import type { Decoder } from './decode.ts';
import type { Vector } from './vector.ts';

export interface SmallRows {
  readonly values: Vector;
  readonly field: {
    readonly id: number;
    /** The index and the end offset that the value had in the last row. Most rows of a table are alike. */
    guess: number;
    reach: number;
  };
  /** The number of selected rows that were prefetched. */
  prefetched: number;
  /** Decodes the value of a row that does not have the column, or returns false. */
  decodeMissing(out: Vector, row: number, decoder: Decoder): boolean;
}

/** Each type has its own copy, so this must not refer to anything outside itself. */
// HOT
function loop(column: SmallRows, out: Vector, rows: Int32Array, from: number, to: number, decoder: Decoder): number {
  const { field } = column;
  const { sources, starts, ends } = column.values;
  const { id } = field;
  let { guess, reach } = field;
  let n = from;
  for (; n < to; n++) {
    const row = rows[n] as number;
    const bytes = sources[row] as Uint8Array;
    const start = starts[row] as number;
    const end = ends[row] as number;
    const ids = (start + 6) | 0;
    if (ids >= end || bytes[start] !== 128) break;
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
        for (at = ids + count; at < offsets && (bytes[at] as number) < id; ) at++;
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
    if (valueStart > valueEnd || valueEnd > end || !decoder(out, row, -1, bytes, valueStart, valueEnd)) break;
    reach = valueEnd - start;
  }
  field.guess = guess;
  field.reach = reach;
  return n;
}

const loopOf = ownCopies(loop);

const LINE_BYTES = 64;
const LONG_ROW_BYTES = 128;
/** This keeps V8 from removing the loads of {@link prefetch}. */
const touched = new Int32Array(1);

/** Long rows have left the CPU's cache since the scan. The loads of this short loop overlap. */
function prefetch(
  { values: { sources, starts, ends }, field: { reach } }: SmallRows,
  rows: Int32Array,
  from: number,
  to: number,
): void {
  const first = rows[from] as number;
  if ((ends[first] as number) - (starts[first] as number) < LONG_ROW_BYTES) return;
  let sum = 0;
  for (let n = from; n < to; n++) {
    const row = rows[n] as number;
    const bytes = sources[row] as Uint8Array;
    const start = starts[row] as number;
    const last = (ends[row] as number) - 1;
    if (last < start) continue;
    sum |=
      (bytes[start] as number) |
      (bytes[Math.min(last, start + LINE_BYTES - 16)] as number) |
      (bytes[Math.min(last, start + reach)] as number);
  }
  touched[0] = sum;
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
  if (column.field.id <= 0) return from;
  if (from >= column.prefetched && from < to) prefetch(column, rows, from, (column.prefetched = to));
  return loopOf(out.kind)(column, out, rows, from, to, decoder);
}
