/** Backup storage backends: the entry point of the package. */
export { secretsOf } from './credentials.ts';
export {
  type ExternalStorage,
  type GrowingFile,
  ifDenied,
  isFailureOfFile,
  isIoFailure,
  type RemoteStorage,
  type StorageEnv,
  StorageError,
  type StoredFile,
} from './external-storage.ts';
export { openRemoteStorage } from './local-storage.ts';
export { readLogCheckpoints, writeLogCheckpoint } from './log-checkpoint.ts';
export { compressLogPart, fetchLogParts, groupLogParts, type LogPart, readLogParts } from './log-file.ts';
export {
  hasLogGap,
  readLogRestarts,
  readLogTimeline,
  removeLogRestart,
  writeLogGap,
  writeLogMarker,
  writeLogRestart,
} from './log-timeline.ts';
export { openStorage } from './open-storage.ts';
export { resolveStorage, type SentCredentials } from './resolve-storage.ts';
export { storageOf, storageText } from './storage-url.ts';
export { parentOf, subfolder } from './subfolder.ts';
