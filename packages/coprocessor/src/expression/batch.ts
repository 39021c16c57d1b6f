/** A batch of rows that passes through the executors: its columns, and the ordered list of selected rows. */

import { assert } from '@tessera/base';
import { ITEM_UNITS, type Work } from '../budget.ts';
import type { EvalContext } from '../context.ts';
import type { ByteSink } from '../data/byte-sink.ts';
import { writeChunkColumn } from '../data/chunk-column.ts';
import { type Column, DatumColumn } from '../data/column.ts';
import { encodeDatum } from '../data/datum.ts';
import type { FieldType } from '../field-type.ts';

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
    for (const row of this.rows) {
      for (const { column, type, evalType } of parts) {
        const before = out.length;
        if (column instanceof DatumColumn) column.writeTo(out, row);
        else encodeDatum(column.get(row), type, evalType ?? 'Int', context, out);
        budget.hold(out.length - before);
        if (budget.spend(ITEM_UNITS + out.length - before)) yield;
      }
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
