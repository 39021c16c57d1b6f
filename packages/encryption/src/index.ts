/** Encryption at rest: the entry point of the package. */
export { DATA_ENCRYPTION_METHODS, type DataEncryptionMethod, EncryptionError } from './data-key.ts';
export { EncryptedDisk } from './encrypted-disk.ts';
export { Encryption, type EncryptionConfig, requireMasterKey, requireMethod } from './encryption.ts';
export { FILE_HEADER_BYTES, inspectFileHeader } from './file-header.ts';
export { readKeyDictionary } from './key-dictionary.ts';
export { type ExportedKeys, KeyRing } from './key-ring.ts';
export type { MasterKeyConfig } from './master-key.ts';
export { MASTER_KEY_TYPES, masterKeyConfigOf, masterKeyProblem } from './master-key-config.ts';
export { type PendingFile, PendingFiles } from './pending-files.ts';
export { RewritableDisk } from './rewritable-disk.ts';
