/**
 * An executor is one operator of a plan. Each pulls batches from the previous one, and the first reads the store.
 *
 * If data is not in memory, the reader throws a cache miss. The caller loads the data and calls `nextBatch` again. An
 * executor must therefore keep the work that it did before it called its source, and must lose no rows if that call
 * throws. After a yield, in contrast, the same call is resumed.
 */
import type { Work } from '@tessera/datum/budget';
import type { FieldType } from '@tessera/datum/field-type';
import type { Batch } from '../expression/batch.ts';

export interface Executor {
  readonly schema: readonly FieldType[];
  /** `rows` is the approximate number of rows that the scan should read. Do not call this after the last batch. */
  nextBatch(rows: number): Work<Batch>;
}

/** Reports what the scan has read since the previous report. */
export interface ScanProgress {
  /** Returns the number of rows read from each range that was started. */
  takeRowCounts(): number[];
  /** Returns the key range that is finished. The next page starts at its boundary. */
  takeRange(): { readonly start: Uint8Array; readonly end: Uint8Array };
}
