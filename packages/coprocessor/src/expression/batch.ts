/** A batch of rows that passes through the executors: its columns, and the ascending list of selected rows. */

import { assert } from '@tessera/base';
import { ITEM_UNITS, type Work } from '@tessera/datum/budget';
import type { ByteSink } from '@tessera/datum/byte-sink';
import { SIGN_BIT } from '@tessera/datum/byte-source';
import type { EvalContext } from '@tessera/datum/context';
import { DatumFlag, encodeDatum } from '@tessera/datum/datum';
import type { EvalType, FieldType } from '@tessera/datum/field-type';
import { Slab } from '@tessera/datum/slab';
import { writeChunkColumn } from '../columns/chunk-column.ts';
import type { StoredColumn } from '../columns/stored-column.ts';
import { TYPED, UNSET, Vector } from '../columns/vector.ts';

export type Column = Vector | StoredColumn;

/** A column that the plan does not use. */
export const UNUSED: Vector = Vector.constant('Int', null);

/** Encoded values are charged to the budget in runs of at most this many values or bytes. */
const RUN_CELLS = 256;
const RUN_BYTES = 16 * 1024;

/** Decoding a value of these types never warns, and fails only if the row is corrupt. */
const QUIET_TYPES: ReadonlySet<EvalType> = new Set<EvalType>(['Int', 'Real', 'Decimal', 'Bytes']);
const NO_ROWS = new Int32Array(0);

export class Batch {
  schema: readonly FieldType[];
  columns: Column[];
  rows: Int32Array;
  /** Whether this is the last batch. */
  isLast: boolean;
  /** Whether this batch ends only a page, so that more rows remain. */
  isPage: boolean;
  /** The vectors that hold the scanned and decoded columns. */
  readonly #owned: Vector[];
  readonly #slab: Slab;
  /** The results of expressions, as a stack. */
  readonly results: Vector[] = [];
  /** The columns that are decoded only for the rows that were selected whenever they were read. */
  #partial: Map<number, Vector> | undefined;
  #unset = NO_ROWS;

  constructor(
    schema: readonly FieldType[],
    columns: Column[],
    rows: Int32Array,
    isLast: boolean,
    isPage = false,
    owned: Vector[] = [],
    slab: Slab = new Slab(),
  ) {
    this.schema = schema;
    this.columns = columns;
    this.rows = rows;
    this.isLast = isLast;
    this.isPage = isPage;
    this.#owned = owned;
    this.#slab = slab;
  }

  /** Returns a vector that is large enough for the selected rows. */
  newVector(kind: EvalType): Vector {
    return Vector.take(kind, this.rows.length === 0 ? 0 : (this.rows[this.rows.length - 1] as number) + 1, this.#slab);
  }

  /** Releases all results but the first `count`. */
  releaseResults(count: number): void {
    while (this.results.length > count) this.results.pop()?.release();
  }

  /** The step that consumes the batch calls this once it no longer refers to any of its vectors. */
  release(): void {
    this.releaseResults(0);
    while (this.#owned.length > 0) this.#owned.pop()?.release();
    this.#slab.release();
  }

  /** Returns a column, decoded for the selected rows. Later executors can only deselect rows. */
  *column(offset: number, context: EvalContext): Work<Vector> {
    const column = this.columns[offset];
    assert(column !== undefined, 'the column offset is within the schema');
    if (column instanceof Vector) {
      assert(column.size >= 0, 'a batch is not read after its release');
      return column;
    }
    const partial = this.#partial?.get(offset);
    const decoded = partial ?? this.#vectorFor(column);
    yield* column.decode(decoded, partial === undefined ? this.rows : this.#unsetRows(partial), context);
    if (partial === undefined) this.columns[offset] = decoded;
    return decoded;
  }

  #vectorFor({ field }: StoredColumn): Vector {
    const vector = this.newVector(field.type.evalType);
    this.#owned.push(vector);
    return vector;
  }

  // HOT
  #unsetRows({ states }: Vector): Int32Array {
    const { rows } = this;
    const unset = this.#unset;
    let count = 0;
    for (let i = 0; i < rows.length; i++) {
      const row = rows[i] as number;
      unset[count] = row;
      count += Number(states[row] === UNSET);
    }
    return unset.subarray(0, count);
  }

  /**
   * Runs a step that may select any of the current rows again after it has deselected them, and that reads only the
   * columns at `offsets`. Afterward these are decoded for the selected rows.
   */
  *reselecting(offsets: readonly number[], context: EvalContext, step: Work<void>): Work<void> {
    const partial = new Map<number, Vector>();
    for (const offset of offsets) {
      const column = this.columns[offset] as Column;
      if (column instanceof Vector) continue;
      if (QUIET_TYPES.has(column.field.type.evalType)) partial.set(offset, this.#vectorFor(column));
      else yield* this.column(offset, context);
    }
    this.#partial = partial;
    this.#unset = new Int32Array(this.rows.length);
    yield* step;
    for (const offset of partial.keys()) this.columns[offset] = yield* this.column(offset, context);
    this.#partial = undefined;
  }

  /** Encodes one value as a datum. A column that was never decoded keeps its stored encoding. */
  writeDatum(offset: number, row: number, context: EvalContext, out: ByteSink): void {
    const column = this.columns[offset] as Column;
    if (!(column instanceof Vector)) {
      column.writeDatum(row, out);
      return;
    }
    const type = this.schema[offset] as FieldType;
    const at = row & column.mask;
    if (column.kind === 'Int' && column.states[at] === TYPED) {
      out.u8(type.isUnsigned ? DatumFlag.uint : DatumFlag.int);
      out.u32be(column.high(at) ^ (type.isUnsigned ? 0 : SIGN_BIT));
      out.u32be(column.low(at));
    } else encodeDatum(column.get(at), type, column.kind, context, out);
  }

  /** Encodes the batch row by row as datums. */
  *writeDatums(offsets: readonly number[], context: EvalContext, out: ByteSink): Work<void> {
    const { budget } = context;
    const cells = this.rows.length * offsets.length;
    for (let cell = 0; cell < cells;) {
      const before = out.length;
      const next = this.#writeRun(cell, Math.min(cells, cell + RUN_CELLS), offsets, context, out);
      budget.hold(out.length - before);
      if (budget.spend((ITEM_UNITS / 2) * (next - cell) + out.length - before)) yield;
      cell = next;
    }
  }

  // HOT
  #writeRun(from: number, to: number, offsets: readonly number[], context: EvalContext, out: ByteSink): number {
    const lengthMax = out.length + RUN_BYTES;
    let cell = from;
    for (; cell < to && out.length < lengthMax; cell++) {
      const row = this.rows[Math.trunc(cell / offsets.length)] as number;
      this.writeDatum(offsets[cell % offsets.length] as number, row, context, out);
    }
    return cell;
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
  if (count <= SOME_ROWS.length) return SOME_ROWS.subarray(0, count);
  const rows = new Int32Array(count);
  for (let i = 0; i < count; i++) rows[i] = i;
  return rows;
}

export function emptyBatch(schema: readonly FieldType[], isLast: boolean, isPage = false): Batch {
  return new Batch(schema, [], firstRows(0), isLast, isPage);
}
