/**
 * Reads the rows behind the entries of an index, so that a client need not ask once more. Rows that are not here go back as entries of the index,
 * in an output of their own (`SelectResponse.intermediate_outputs`): the client looks them up itself.
 */

import type * as tipb from '@tessera/proto/tipb';
import { OBJECT_BYTES, type Work } from '../budget.ts';
import type { EvalContext } from '../context.ts';
import { ByteSink } from '../data/byte-sink.ts';
import { QueryError } from '../eval-error.ts';
import { Batch } from '../expression/batch.ts';
import { FieldType } from '../field-type.ts';
import type { Executor } from './executor.ts';
import { type KeyRange, RangeScanner, type RowReader } from './range-scanner.ts';
import { rowsOfTable } from './table-keys.ts';
import { TableScan } from './table-scan.ts';

/** The work of building one row key and checking that it is readable. */
const KEY_UNITS = 256;
const SIGN = 1n << 63n;

export interface LookUpOptions {
  readonly plan: tipb.IndexLookUp;
  readonly table: tipb.TableScan;
  readonly reader: RowReader;
  readonly context: EvalContext;
  /** Whether the reader has the row of a key; undefined: no row is looked up. */
  readonly holds: ((key: Uint8Array) => boolean) | undefined;
  /** Hears of the scan of each batch of rows. */
  readonly watch: (scan: Executor) => Executor;
}

export class IndexLookUp implements Executor {
  readonly schema: readonly FieldType[];
  readonly source: Executor;
  readonly #options: LookUpOptions;
  readonly #handleAt: number;
  /** Entries whose rows are not here, since they were taken last. */
  #left: Batch[] = [];
  /** The rows of the entries that were read last. */
  #rows: Executor | undefined;
  #isSourceDone = false;

  constructor(source: Executor, options: LookUpOptions) {
    const { plan, table } = options;
    if (plan.keepOrder === true) throw new QueryError('IndexLookupExecutor does not support keep order currently');
    const [handleAt = 0] = plan.indexHandleOffsets;
    const handleType = source.schema[handleAt];
    if (handleType === undefined) throw new QueryError(`Invalid handle offset ${handleAt}`);
    if (table.primaryColumnIds.length === 0 && handleType.evalTypeOrNone !== 'Int') {
      throw new QueryError(
        `the handle column ${handleAt} of an index lookup must be an integer, but its type is ${handleType.typeName}`,
      );
    }
    // The decoder saturates larger IDs, so the lookup would read another table.
    if (Math.abs(table.tableId ?? 0) >= Number.MAX_SAFE_INTEGER) {
      throw new QueryError('the table ID of an index lookup must be below 2^53 - 1');
    }
    this.source = source;
    this.schema = table.columns.map((column) => FieldType.ofColumn(column));
    this.#options = options;
    this.#handleAt = handleAt;
  }

  /** What it reads beside the ranges of the request. */
  get tableRange(): KeyRange {
    return rowsOfTable(BigInt(this.#options.table.tableId ?? 0));
  }

  takeLeft(): Batch[] {
    const left = this.#left;
    this.#left = [];
    return left;
  }

  *nextBatch(rows: number): Work<Batch> {
    if (this.#rows === undefined) {
      const entries = yield* this.source.nextBatch(rows);
      this.#isSourceDone = entries.isLast;
      this.#rows = entries.rows.length === 0 ? undefined : yield* this.#open(entries);
      if (this.#rows === undefined)
        return new Batch(this.schema, [], new Int32Array(0), entries.isLast, entries.isPage);
    }
    const batch = yield* this.#rows.nextBatch(rows);
    if (batch.isLast) this.#rows = undefined;
    const isLast = batch.isLast && this.#isSourceDone;
    return new Batch(this.schema, batch.columns, batch.rows, isLast);
  }

  /** Undefined: none of the rows is here. */
  *#open(entries: Batch): Work<Executor | undefined> {
    const { table, reader, context, holds, watch } = this.#options;
    const keys: Uint8Array[] = [];
    let left: number[] = [];
    // A handle of several columns is not made whole again out of what the index has of it.
    if (holds === undefined || table.primaryColumnIds.length > 0) left = Array.from(entries.rows);
    else {
      const handles = yield* entries.column(this.#handleAt, context);
      for (const row of entries.rows) {
        const handle = handles.get(row) as bigint | null;
        const key = handle === null ? undefined : rowKeyOf(BigInt(table.tableId ?? 0), handle);
        if (key !== undefined && holds(key)) keys.push(key);
        else left.push(row);
        context.budget.holdForBatch(3 * OBJECT_BYTES);
        if (context.budget.spend(KEY_UNITS)) yield;
      }
    }
    if (left.length > 0) {
      const { schema, columns } = entries;
      this.#left.push(new Batch(schema, columns, Int32Array.from(left), false));
    }
    if (keys.length === 0) return undefined;
    const ranges = keys.sort(Buffer.compare).map((key) => ({ start: key, end: keyAfter(key) }));
    return watch(new TableScan(table, new RangeScanner(reader, ranges, false, true, context.budget), reader, context));
  }
}

function rowKeyOf(tableId: bigint, handle: bigint): Uint8Array {
  const sink = new ByteSink();
  sink.raw(rowsOfTable(tableId).start);
  sink.u64be(handle ^ SIGN);
  return sink.take();
}

/** The first key that does not begin with `key`, as ranges of one row end. */
function keyAfter(key: Uint8Array): Uint8Array {
  const after = key.slice();
  for (let i = after.length - 1; i >= 0; i--) {
    after[i] = ((after[i] as number) + 1) & 0xff;
    if (after[i] !== 0) break;
  }
  return after;
}
