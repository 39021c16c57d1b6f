/** The journal in which a cluster records where its history is irregular. `journal.ts` has the overview. */
export {
  forkOf,
  isForeignTs,
  type Mark,
  type Position,
  type Restart,
  recordOfRestart,
  restartName,
} from './forks.ts';
export { HistoryJournal } from './journal.ts';
export { isLogForked, LOG_RESTARTS, readLogRestarts, writeLogMark } from './log-timeline.ts';
export {
  type Ingestion,
  isSuperseded,
  OUTCOME_WINDOW,
  type RangeDeletion,
  type RangeRecord,
  type RangeRecords,
  recordId,
  takesFromSnapshot,
  uncertainAfter,
} from './range-records.ts';
export { type Restore, restoreKey, restoresOf } from './restores.ts';
