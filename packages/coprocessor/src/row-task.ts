/** What reads the rows of its ranges one by one and answers at the end: checksums, and the statistics of an index. */
import type { Work } from './budget.ts';
import type { RangeScanner, RowReader } from './executors/range-scanner.ts';

export interface RowTask {
  /** The reader is at the row. */
  add(reader: RowReader): Work<void>;
  /** The answer, encoded. */
  finish(): Uint8Array;
}

const STEP_ROWS = 1024;

/** Does a slice of the work; undefined: there is more to do. A miss of the reader passes through, and the step is then repeated. */
export function* stepRows(task: RowTask, scanner: RangeScanner, reader: RowReader): Work<Uint8Array | undefined> {
  for (let rows = 0; rows < STEP_ROWS; rows++) {
    if (!scanner.next()) return task.finish();
    yield* task.add(reader);
  }
  return undefined;
}
