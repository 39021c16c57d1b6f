/** Tasks that read their ranges row by row and respond at the end, such as index statistics. */
import type { Work } from '@tessera/datum/budget';
import type { RangeScanner, RowReader } from './executors/range-scanner.ts';

export interface RowTask {
  /** Processes the reader's current row. */
  add(reader: RowReader): Work<void>;
  /** Returns the encoded response. */
  finish(): Uint8Array;
}

const STEP_ROWS = 1024;

/** Processes one batch of rows and returns undefined if more remain. It can be repeated after a cache miss. */
export function* stepRows(task: RowTask, scanner: RangeScanner, reader: RowReader): Work<Uint8Array | undefined> {
  for (let rows = 0; rows < STEP_ROWS; rows++) {
    if (!scanner.next()) return task.finish();
    yield* task.add(reader);
  }
  return undefined;
}
