/** Translates TiKV's configuration keys into engine options. */
import { type BlobSettings, CF_NAMES, COLUMN_FAMILIES, type LsmOptions } from '@tessera/engine';
import type { BLOB_COMPRESSIONS, BLOB_RUN_MODES, StoreConfig } from './items.ts';

/** `rocksdb.titan.*` and `rocksdb.defaultcf.titan.*`. */
export function blobSettings(config: StoreConfig): Partial<BlobSettings> {
  const mode = config['rocksdb.defaultcf.titan.blob-run-mode'] as (typeof BLOB_RUN_MODES)[number];
  // The TTL compaction filter must read values, which it cannot do if they are in blob files.
  const separates = config['rocksdb.titan.enabled'] && !config['storage.enable-ttl'];
  return {
    mode: separates || mode === 'fallback' ? mode : 'read-only',
    minBytes: config['rocksdb.defaultcf.titan.min-blob-size'],
    discardableRatio: config['rocksdb.defaultcf.titan.discardable-ratio'],
    compression: config['rocksdb.defaultcf.titan.blob-file-compression'] as (typeof BLOB_COMPRESSIONS)[number],
    disableGc: config['rocksdb.titan.disable-gc'],
  };
}

/** The sizes of levels and SST files. */
export function levelOptions(
  config: StoreConfig,
): Required<Pick<LsmOptions, 'levelBaseBytes' | 'tableBytes' | 'staticLevelFamilies'>> {
  return {
    levelBaseBytes: config['rocksdb.defaultcf.max-bytes-for-level-base'],
    tableBytes: config['rocksdb.defaultcf.target-file-size-base'],
    staticLevelFamilies: COLUMN_FAMILIES.filter((cf) => !config[`rocksdb.${CF_NAMES[cf]}cf.dynamic-level-bytes`]),
  };
}

/** `rocksdb.max-open-files`. As in RocksDB, a negative value means no limit. */
export function openFilesMax(config: StoreConfig): number {
  const files = config['rocksdb.max-open-files'];
  return files < 0 ? Number.POSITIVE_INFINITY : files;
}

/** The longest user key that fits in an LMDB key with the data prefix, the memcomparable encoding and a timestamp. */
const LMDB_USER_KEY_BYTES_MAX = 1743;

/** `storage.max-key-size`, capped at what the engine supports. */
export function maxKeyBytes(config: StoreConfig): number {
  const bytes = config['storage.max-key-size'];
  return config['storage.kv-engine'] === 'lmdb' ? Math.min(bytes, LMDB_USER_KEY_BYTES_MAX) : bytes;
}

const LMDB_KEY_BYTES_MAX = 1977;

/** The longest data key that the engine can store, including its prefix and timestamp. */
export function engineKeyBytesMax(config: StoreConfig): number {
  return config['storage.kv-engine'] === 'lmdb' ? LMDB_KEY_BYTES_MAX : Number.POSITIVE_INFINITY;
}

/** The lower of the two limits on background writes. 0 means no limit. */
export function backgroundWriteRate(config: StoreConfig): number {
  const limits = [config['rocksdb.rate-bytes-per-sec'], config['storage.io-rate-limit.max-bytes-per-sec']];
  return limits.includes(0) ? Math.max(...limits) : Math.min(...limits);
}

/** The default of `rocksdb.max-background-jobs` is within these bounds. The upper one is TiKV's. */
const BACKGROUND_JOBS_MIN = 3;
const BACKGROUND_JOBS_MAX = 9;

/** `rocksdb.max-background-jobs`, without the job for flushes. */
export function compactionsMax(config: StoreConfig, cores: number, isEmbedded: boolean): number {
  const byCores = Math.min(BACKGROUND_JOBS_MAX, Math.max(BACKGROUND_JOBS_MIN, Math.floor(cores)));
  return Math.max(1, (config['rocksdb.max-background-jobs'] || (isEmbedded ? 0 : byCores)) - 1);
}
