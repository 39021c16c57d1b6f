/** A batch of rows that passes through the executors: its columns, and the ordered list of selected rows. */

import { assert } from '@tessera/base';
import { ITEM_UNITS, type Work } from '@tessera/datum/budget';
import type { ByteSink } from '@tessera/datum/byte-sink';
import { type Column, DatumColumn } from '@tessera/datum/column';
import type { EvalContext } from '@tessera/datum/context';
import { encodeDatum } from '@tessera/datum/datum';
import type { FieldType } from '@tessera/datum/field-type';
import { writeChunkColumn } from '../data/chunk-column.ts';

/** Encoded values are charged to the budget in runs of at most this many values or bytes. */
const RUN_CELLS = 64;
const RUN_BYTES = 16 * 1024;

export class Batch {
  readonly schema: readonly FieldType[];
  readonly columns: (Column | DatumColumn)[];
  rows: Int32Array;
  /** Whether this is the last batch. */
  readonly isLast: boolean;
  /** Whether this batch ends only a page, so that more rows remain. */
  readonly isPage: boolean;

  constructor(
    schema: readonly FieldType[],
    columns: (Column | DatumColumn)[],
    rows: Int32Array,
    isLast: boolean,
    isPage = false,
  ) {
    this.schema = schema;
    this.columns = columns;
    this.rows = rows;
    this.isLast = isLast;
    this.isPage = isPage;
  }

  /** Returns a column, decoded for the selected rows. Later executors can only deselect rows. */
  *column(offset: number, context: EvalContext): Work<Column> {
    const column = this.columns[offset];
    assert(column !== undefined, 'the column offset is within the schema');
    if (!(column instanceof DatumColumn)) return column;
    const decoded = yield* column.decode(this.schema[offset] as FieldType, context, this.rows);
    this.columns[offset] = decoded;
    return decoded;
  }

  /** Encodes the batch row by row as datums. Scanned columns keep their stored encoding. */
  *writeDatums(offsets: readonly number[], context: EvalContext, out: ByteSink): Work<void> {
    const { budget } = context;
    const parts = offsets.map((offset) => {
      const type = this.schema[offset] as FieldType;
      return { column: this.columns[offset] as Column | DatumColumn, type, evalType: type.evalTypeOrNone };
    });
    const { rows } = this;
    const cells = rows.length * parts.length;
    // The inner loop is not part of the generator, because it runs faster in a plain function.
    const writeFrom = (from: number): number => {
      const lengthMax = out.length + RUN_BYTES;
      const end = Math.min(cells, from + RUN_CELLS);
      let cell = from;
      for (; cell < end && out.length < lengthMax; cell++) {
        const row = rows[Math.trunc(cell / parts.length)] as number;
        const { column, type, evalType } = parts[cell % parts.length] as (typeof parts)[number];
        if (column instanceof DatumColumn) column.writeTo(out, row);
        else encodeDatum(column.get(row), type, evalType ?? 'Int', context, out);
      }
      return cell;
    };
    for (let cell = 0; cell < cells; ) {
      const before = out.length;
      const next = writeFrom(cell);
      budget.hold(out.length - before);
      if (budget.spend(ITEM_UNITS * (next - cell) + out.length - before)) yield;
      cell = next;
    }
  }

  *writeChunk(offsets: readonly number[], context: EvalContext, out: ByteSink): Work<void> {
    for (const offset of offsets) {
      const column = yield* this.column(offset, context);
      yield* writeChunkColumn(column, this.rows, this.schema[offset] as FieldType, out, context.budget);
    }
  }
}

const SOME_ROWS = Int32Array.from({ length: 1024 }, (_, i) => i);

/** Returns the row indexes 0 to `count - 1`. The result must not be modified. */
export function firstRows(count: number): Int32Array {
  return count <= SOME_ROWS.length ? SOME_ROWS.subarray(0, count) : Int32Array.from({ length: count }, (_, i) => i);
}
