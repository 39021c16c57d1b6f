/** Backup, restore, log backup, flashback and bulk load, as a client of a cluster. */

export { compactStore } from './admin/compact-store.ts';
export { type FlashbackOptions, type FlashbackResult, flashback, releaseRange } from './admin/flashback.ts';
export { type HeldRegions, holdRegions } from './admin/hold-regions.ts';
export { type RecoveredVolumes, recoverVolumes } from './admin/recover-volumes.ts';
export { BackupError } from './common/backup-error.ts';
export { coverageText } from './common/describe.ts';
export { checkPlaintextAllowed, isEncryptedAtRest } from './common/plaintext.ts';
export { checkDestination, checkOutsideOfDatabases, openBackupStorage, type Place } from './format/backup-storage.ts';
export type { ChainOptions } from './format/chain.ts';
export { checkFiles, type FileFlaw, totalsOf } from './format/files.ts';
export { cipherOfKey, isLogManifest, LOCK_FILE, META_FILE, RAW_FOLDER, readMeta } from './format/manifest.ts';
export { type LoadOptions, type Pair, PairLoader } from './load/load-pairs.ts';
export { checkLog } from './log/check-log.ts';
export { isLog, type LogManifest, readLog } from './log/log-manifest.ts';
export { readEvents } from './log/log-span.ts';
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
export { readSourceClock } from './log/source-clock.ts';
export { truncateLog } from './log/truncate-log.ts';
export { type RestoreResult, restore, restoreChain } from './restore/restore-cluster.ts';
export { readPlan, verifyChain, withFallbacks } from './restore/restore-plan.ts';
export { resolveSchedule } from './schedule/catalog.ts';
export { MetadataCache } from './schedule/metered-storage.ts';
export { runSchedule } from './schedule/run-schedule.ts';
export { findScheduleFlaws } from './schedule/scrub.ts';
export { setSchedule, stopSchedule } from './schedule/set-schedule.ts';
export { verifySchedule } from './schedule/verify-schedule.ts';
export { backup, type Progress } from './snapshot/backup.ts';
