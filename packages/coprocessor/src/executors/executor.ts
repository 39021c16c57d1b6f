/**
 * One step of a plan. Each asks the one before it for batches; the first reads the store.
 *
 * Data that is not in memory is a *miss*: the read throws it, the caller loads what it names and calls `nextBatch` again. So what a step
 * has done before it asks the step before stays done, and a call that did not return has taken nothing.
 */
import type { Work } from '../budget.ts';
import type { Batch } from '../expression/batch.ts';
import type { FieldType } from '../field-type.ts';

export interface Executor {
  readonly schema: readonly FieldType[];
  /** `rows` is how many the first step should read, more or less. Not called again after the last batch. */
  nextBatch(rows: number): Work<Batch>;
}

/** What the first step read since it was asked last. */
export interface ScanProgress {
  /** Rows of each range, of those begun. */
  takeRowCounts(): number[];
  readonly scannedRows: number;
  /** The keys that are done with: where the next page begins. */
  takeRange(): { readonly start: Uint8Array; readonly end: Uint8Array };
}
