/** Backup, restore, log backup, flashback and bulk load, as a client of a cluster. */

export { backup, type Progress } from './backup.ts';
export { BackupError } from './backup-error.ts';
export { checkDestination, openBackupStorage, type Place } from './backup-storage.ts';
export type { ChainOptions } from './chain.ts';
export { compactStore } from './compact-store.ts';
export { coverageText } from './describe.ts';
export { checkFiles, type FileFlaw, totalsOf } from './files.ts';
export { type FlashbackOptions, type FlashbackResult, flashback } from './flashback.ts';
export { type HeldRegions, holdRegions } from './hold-regions.ts';
export { type LoadOptions, type Pair, PairLoader } from './load-pairs.ts';
export { checkLog } from './log/check-log.ts';
export { isLog, type LogManifest, readLog } from './log/log-manifest.ts';
export {
  backupStatus,
  flushLog,
  logTasks,
  pauseLog,
  resumeLog,
  revealsLogSecrets,
  type StartLogOptions,
  startLog,
  stopLog,
} from './log/log-tasks.ts';
export { type RestoreLogOptions, restoreLog } from './log/restore-log.ts';
export { truncateLog } from './log/truncate-log.ts';
export { cipherOfKey, isLogManifest, LOCK_FILE, META_FILE, RAW_FOLDER, readMeta } from './manifest.ts';
export { type RecoveredVolumes, recoverVolumes } from './recover-volumes.ts';
export { type RestoreResult, restore, restoreChain } from './restore-cluster.ts';
export { readPlan, verifyChain, withFallbacks } from './restore-plan.ts';
export { resolveSchedule } from './schedule/catalog.ts';
export { runSchedule } from './schedule/run-schedule.ts';
export { findScheduleFlaws } from './schedule/scrub.ts';
export { setSchedule, stopSchedule } from './schedule/set-schedule.ts';
