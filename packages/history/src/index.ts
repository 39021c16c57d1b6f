/** The journal in which a cluster records where its history is irregular. `journal.ts` has the overview. */

export { type DeletedRange, supersededAt } from './deletion-order.ts';
export {
  type BreakCause,
  forkOf,
  forkText,
  hasLostJournal,
  isBreak,
  isInGap,
  type Mark,
  type Position,
  provenForkOf,
  type Restart,
  recordOfBreak,
  recordOfRestart,
  restartName,
  restartsOfNames,
  startOf,
} from './forks.ts';
export { HistoryJournal } from './journal.ts';
export { type LogDeletionPlan, planDeletions, splitByDeletions, uncertainTimes } from './log-deletions.ts';
export { logForkOf } from './log-fork.ts';
export {
  historyStart,
  lateIngestion,
  type Obstacle,
  obstacleToPastState,
  obstacleToSnapshot,
  rangesRewrittenSince,
} from './past-states.ts';
export {
  type Ingestion,
  OUTCOME_WINDOW,
  type RangeDeletion,
  type RangeRecord,
  type RangeRecords,
  recordId,
  takesFromSnapshot,
  uncertainAfter,
} from './range-records.ts';
export {
  decodeRestoreRecord,
  encodeRestoreRecord,
  type Restore,
  type RestoreRecord,
  restoreKey,
  restoresOf,
} from './restores.ts';
