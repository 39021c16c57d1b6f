/**
 * Reads the rows that index entries point to, which saves the client a round trip. Entries whose rows are not in this
 * region are returned in `SelectResponse.intermediate_outputs`, and the client looks them up itself.
 */

import { compareBytes } from '@tessera/base';
import { OBJECT_BYTES, type Work } from '@tessera/datum/budget';
import { ByteSink } from '@tessera/datum/byte-sink';
import type { EvalContext } from '@tessera/datum/context';
import { QueryError } from '@tessera/datum/eval-error';
import { FieldType } from '@tessera/datum/field-type';
import type { KeyRange } from '@tessera/proto/coprocessor';
import type * as tipb from '@tessera/proto/tipb';
import { Batch, emptyBatch } from '../expression/batch.ts';
import type { Executor } from './executor.ts';
import { RangeScanner, type RowReader } from './range-scanner.ts';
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
  /** Returns whether the reader can read a row key. If it is undefined, no row is looked up. */
  readonly holds: ((key: Uint8Array) => boolean) | undefined;
  /** Wraps the table scan of each batch, to collect its execution summary. */
  readonly watch: (scan: Executor) => Executor;
}

export class IndexLookUp implements Executor {
  readonly schema: readonly FieldType[];
  readonly source: Executor;
  readonly #options: LookUpOptions;
  readonly #handleAt: number;
  /** The entries whose rows were not looked up, since the last call to `takeLeft`. */
  #left: Batch[] = [];
  /** The scan of the rows for the latest batch of entries. */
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

  /** The key range that the lookup may read in addition to the request's ranges. */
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
      if (this.#rows === undefined) return emptyBatch(this.schema, entries.isLast, entries.isPage);
    }
    const batch = yield* this.#rows.nextBatch(rows);
    if (batch.isLast) this.#rows = undefined;
    batch.isLast &&= this.#isSourceDone;
    return batch;
  }

  /** Returns undefined if none of the rows can be read here. */
  *#open(entries: Batch): Work<Executor | undefined> {
    const { table, reader, context, holds, watch } = this.#options;
    const keys: Uint8Array[] = [];
    let left: number[] = [];
    // A clustered primary key is not reconstructed from the index columns.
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
    } else entries.release();
    if (keys.length === 0) return undefined;
    const ranges = keys.sort(compareBytes).map((key) => ({ start: key, end: keyAfter(key) }));
    return watch(
      new TableScan(table, new RangeScanner(reader, ranges, false, true, context.budget), reader, context.budget),
    );
  }
}

function rowKeyOf(tableId: bigint, handle: bigint): Uint8Array {
  const sink = new ByteSink();
  sink.raw(rowsOfTable(tableId).start);
  sink.u64be(handle ^ SIGN);
  return sink.take();
}

/** Returns the first key that does not have `key` as its prefix, which is the end of a point range. */
function keyAfter(key: Uint8Array): Uint8Array {
  const after = key.slice();
  for (let i = after.length - 1; i >= 0; i--) {
    after[i] = ((after[i] as number) + 1) & 0xff;
    if (after[i] !== 0) break;
  }
  return after;
}
