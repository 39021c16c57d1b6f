/** Whole clusters at once: backups, restores and loads by tables. */
export { type BackUpOptions, type BackUpResult, backUp, type Progress } from './back-up.ts';
export type { UserRange } from './bulk-cluster.ts';
export { BulkError } from './bulk-error.ts';
export { compactStore } from './compact-store.ts';
export { checkFiles, type FileFlaw } from './files.ts';
export { type FlashbackOptions, type FlashbackResult, flashback } from './flashback.ts';
export { type HeldRegions, holdRegions } from './hold-regions.ts';
export { type LoadOptions, type Pair, PairLoader } from './load-pairs.ts';
export { checkLog, isLog, type LogManifest, readLog } from './log/log-manifest.ts';
export {
  flushLog,
  type LogTaskState,
  logTasks,
  pauseLog,
  resumeLog,
  type StartLogOptions,
  startLog,
  stopLog,
} from './log/log-tasks.ts';
export { type RestoreLogOptions, type RestoreToOptions, readSpan, restoreLog, restoreTo } from './log/restore-log.ts';
export { truncateLog } from './log/truncate-log.ts';
export { cipherOfKey, LOCK_FILE, META_FILE, readMeta } from './manifest.ts';
export { openPlace, type Place } from './place.ts';
export { type RecoveredVolumes, recoverVolumes } from './recover-volumes.ts';
export { type RestoreOptions, type RestoreResult, restore } from './restore.ts';
