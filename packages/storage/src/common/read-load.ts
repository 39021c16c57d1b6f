/**
 * What a long read reports about the load that it has put on its region: its time, and a sample of the rows that it has
 * really read. The range of a request does not show where its rows are, or where a limit has ended it.
 */

/** Selects every `stride`th row of a read. It is plain data, so it can be sent to another thread and back. */
export interface RowSample {
  readonly stride: number;
  /** The number of the next row to select, counted from 0. */
  next: number;
  /** The number of rows that the read has passed. */
  rows: number;
  /** Copies of the user keys of the selected rows. */
  readonly keys: Uint8Array[];
}

/** Collects the samples from which a region's split keys are chosen. */
export interface RowSampler {
  begin(): RowSample;
  finish(sample: RowSample, isRaw: boolean): void;
}

/** Cumulative read statistics of one region, for PD. */
export interface ReadFlow {
  keysRead: number;
  bytesRead: number;
  /** The time of the requests that were timed. */
  timedMs: number;
  /** The part of `timedMs` that was spent on other threads than the store's event loop. */
  offLoopMs: number;
  /** Set only while the region is busy enough to be split. */
  readonly sampler?: RowSampler | undefined;
}

/** Bounds the sample of a read that is much longer than the recent ones. */
const KEYS_MAX = 256; // DRAWN: 2

/** Adds the key of row `sample.next`. The sample takes ownership of it. */
export function selectRow(sample: RowSample, key: Uint8Array): void {
  sample.next += sample.keys.push(key) < KEYS_MAX ? sample.stride : Number.POSITIVE_INFINITY;
}

export interface ReadLoad {
  /** The time for which the request has computed, without its waits. */
  readonly timeMs: number;
  /** Whether that time was spent on another thread than the store's event loop. */
  readonly isOffLoop: boolean;
  /** The result of `flow.sampler?.begin()`, which `MvccRows` has filled (`MvccRows.sample`). */
  readonly sample: RowSample | undefined;
}

/** Reports a finished coprocessor request to its region. Its keys and bytes are counted separately. */
export function reportReadLoad(flow: ReadFlow, { timeMs, isOffLoop, sample }: ReadLoad): void {
  flow.timedMs += timeMs;
  if (isOffLoop) flow.offLoopMs += timeMs;
  if (sample !== undefined) flow.sampler?.finish(sample, false);
}
