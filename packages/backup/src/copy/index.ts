/** The live copy of a database into another one. */
export { BackupError } from '../common/backup-error.ts';
export { checkPlaintextAllowed, isEncryptedAtRest } from '../common/plaintext.ts';
export { type CopyOptions, type CopyResult, copy } from './copy.ts';
export type { CopyEvent, CopyMode } from './copy-attempt.ts';
export { copyStatus, promote, reopen } from './promote.ts';
