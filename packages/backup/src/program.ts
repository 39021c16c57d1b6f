// biome-ignore-all lint/style/noRestrictedGlobals: a Date is a value of the user here, not the clock
/**
 * The entry point `tessera-kv/backup`: backup, restore and flashback from inside an application, with an open client of
 * a cluster or of an embedded database.
 */

import { epochMsOf, isBytes, prefixEnd, type TemporalInstant, utf8 } from '@tessera/base';
import { type Client, ClosedError, InvalidArgumentError } from '@tessera/client';
import { keyLayoutOf } from '@tessera/client/extension';
import {
  advise,
  CALL_RULES,
  checkOptions,
  FLAG,
  FUNCTION,
  OptionCheck,
  type Rules,
  rule,
  show,
} from '@tessera/client-core/option-check';
import { composeTimestamp, physicalMsOf } from '@tessera/codec';
import { PdError } from '@tessera/pd-client';
import { flashback as runFlashback } from './admin/flashback.ts';
import { checkPlaintextAllowed } from './common/plaintext.ts';
import { checkDestination, openBackupStorage, type Place } from './format/backup-storage.ts';
import { restoreChain } from './restore/restore-cluster.ts';
import { resolveSchedule } from './schedule/catalog.ts';
import { type Progress, backup as runBackup } from './snapshot/backup.ts';

export { BackupError } from './common/backup-error.ts';
export type { Progress } from './snapshot/backup.ts';

/** No database is older than this. A smaller timestamp is a number of another kind, such as milliseconds. */
const FIRST_MS = Date.UTC(2000);

export interface ProgressOptions {
  /** Cancels the operation. The promise rejects with the signal's reason, and the same call resumes the operation. */
  readonly signal?: AbortSignal;
  readonly onProgress?: (progress: Progress) => void;
}

export interface StorageOptions extends ProgressOptions {
  /** The encryption key of the backup: 16, 24 or 32 bytes. */
  readonly key?: Uint8Array;
  /**
   * Limits the throughput. For a backup this is the total of all stores, and for a restore it applies to each store.
   */
  readonly bytesPerSec?: number;
  /** With false, the stores reach cloud storage with their own credentials instead of this process's. Default true. */
  readonly sendCredentials?: boolean;
}

export interface BackupOptions extends StorageOptions {
  /**
   * Back up only the raw keys (true) or only the transactional keys (false) of the client's keyspace. By default a backup
   * covers the whole database, or the transactional keys if the client was opened with a keyspace other than `DEFAULT`.
   * Raw keys are not copied as a consistent snapshot.
   */
  readonly raw?: boolean;
  /** Takes an incremental backup. Pass the `ts` of the previous backup, which must not be before the GC safe point. */
  readonly since?: bigint;
  /** Allows a backup without `key` of a database that is encrypted at rest. Default: false. */
  readonly allowPlaintext?: boolean;
}

export interface RestoreOptions extends StorageOptions {
  /**
   * Restore even if the database has keys or lacks the base backup. For a transactional key, the newer version wins.
   */
  readonly allowNonEmpty?: boolean;
  /** From a schedule with a log, restores the raw keys of API V1, which the log does not cover, as of the last backup. */
  readonly allowStaleRaw?: boolean;
  /** With false, the files are not read before the restore, and the result is not compared with the backup. */
  readonly checksum?: boolean;
  /** Restores only this keyspace from a backup of a whole database. */
  readonly fromKeyspace?: string;
}

export interface FlashbackOptions extends ProgressOptions {
  /** Restricts the flashback to the keys of the lower-level client that have this prefix. */
  readonly prefix?: string | Uint8Array;
}

export interface BackupResult {
  /** The snapshot timestamp of the backup. For a raw backup, it is the time at which the backup started. */
  readonly ts: bigint;
  readonly files: number;
  readonly pairs: number;
  readonly bytes: number;
  /** Whether an interrupted call was resumed. */
  readonly resumed: boolean;
  /**
   * Present if the database also has keys of this kind, which are **not** in the backup. Take a second backup with the
   * other value of {@link BackupOptions.raw} to include them.
   */
  readonly omitted?: 'raw' | 'transactional';
  /** Present if the operation left anything out. Each sentence names what, and why. */
  readonly warnings?: readonly string[];
}

export interface RestoreResult extends Omit<BackupResult, 'omitted'> {
  /** Whether the restored keys were compared with the checksums of the full backup. */
  readonly checked: boolean;
}

export interface FlashbackResult {
  readonly regions: number;
  /** The restored values are visible from this timestamp on. */
  readonly commitTs: bigint;
  /** Present if the flashback had no prefix and the database has keys that it did not revert. */
  readonly warnings?: readonly string[];
}

const PROGRESS_RULES: Rules<ProgressOptions> = { signal: CALL_RULES.signal, onProgress: FUNCTION };
const STORAGE_RULES: Rules<StorageOptions> = {
  ...PROGRESS_RULES,
  // The message of a rule would contain the value.
  key: true,
  bytesPerSec: true,
  sendCredentials: true,
};
/** Ignoring one of these would leave a backup unencrypted, or give it other contents than the caller expects. */
const MISTAKES = {
  ...advise(
    'crypterKey crypterKeyFile crypterMethod encryptionKey keyFile encrypt password',
    'pass the bytes as "key"',
  ),
  ...advise('at ts to log prefix keyspace', 'use the commands "tessera backup" and "tessera restore" for that'),
};
const BACKUP = new OptionCheck<BackupOptions>(
  { ...STORAGE_RULES, raw: true, since: true, allowPlaintext: FLAG },
  MISTAKES,
);
const RESTORE = new OptionCheck<RestoreOptions>(
  { ...STORAGE_RULES, allowNonEmpty: true, allowStaleRaw: FLAG, checksum: true, fromKeyspace: true },
  MISTAKES,
);
const FLASHBACK: Rules<FlashbackOptions> = {
  ...PROGRESS_RULES,
  prefix: rule(
    (value) => (typeof value === 'string' || isBytes(value)) && value.length > 0,
    'a string or bytes, and not empty',
  ),
};

/** A client, or the database that `open` of `tessera-kv/kv` returns. */
export type DatabaseHandle = Client | { readonly client: Client };

/**
 * Backs up a database while it serves reads and writes. `storageUrl` is a directory that all stores can reach, or an
 * `s3://`, `gcs://` or `azure://` URL. Garbage collection is held back during the backup. Rejects with {@link
 * BackupError}.
 */
export async function backup(
  db: DatabaseHandle,
  storageUrl: string,
  options: BackupOptions = {},
): Promise<BackupResult> {
  BACKUP.check('backup', options);
  checkKey(options.key);
  checkNotInMemory(db);
  const { raw, since, bytesPerSec, signal, onProgress: progress } = options;
  if (raw && since !== undefined) {
    throw new InvalidArgumentError('since cannot be combined with raw: a raw backup is always a full backup');
  }
  if (since !== undefined && (typeof since !== 'bigint' || since < 0n)) {
    throw new InvalidArgumentError(
      `since must be the ts of an earlier backup (a bigint), got ${typeof since} ${since}`,
    );
  }
  const place = await placeOf(storageUrl, options);
  await checkDestination(place);
  const running = withClient(db, async (client) => {
    if (place.cipher === undefined && options.allowPlaintext !== true)
      await checkPlaintextAllowed(client, 'pass the option key to encrypt the backup, or allowPlaintext: true', signal);
    return await runBackup(client, { ...place, raw, since, bytesPerSec, signal, progress });
  });
  const { meta, files, pairs, bytes, resumed, omitted, warnings } = await running.catch(rethrow);
  return {
    ts: meta.endVersion ?? 0n,
    files,
    pairs,
    bytes,
    resumed,
    ...(omitted !== undefined && { omitted }),
    ...(warnings.length > 0 && { warnings }),
  };
}

/**
 * Restores a backup, or a full backup followed by its incremental backups. A full backup needs an empty key range, and
 * an incremental backup needs its base to have been restored. The whole chain is validated before anything is written.
 * Rejects with {@link BackupError}.
 */
export async function restore(
  db: DatabaseHandle,
  storageUrl: string | readonly string[],
  options: RestoreOptions = {},
): Promise<RestoreResult> {
  RESTORE.check('restore', options);
  checkKey(options.key);
  if (appOf(db) !== undefined) {
    const text = `restore: a backup has the data of all apps, but this handle is only for the app "${appOf(db)}"`;
    throw new InvalidArgumentError(`${text}; pass db.client to restore the whole database`);
  }
  checkNotInMemory(db);
  const { allowNonEmpty, checksum, fromKeyspace, bytesPerSec, signal, onProgress: progress } = options;
  const backups = await Promise.all([storageUrl].flat().map((url) => placeOf(url, options)));
  const chain = await resolveSchedule({ backups });
  const running = withClient(db, (client) =>
    restoreChain(client, {
      ...chain,
      allowNonEmpty,
      allowStaleRaw: options.allowStaleRaw,
      checksum,
      fromKeyspace,
      bytesPerSec,
      signal,
      progress,
    }),
  );
  const { ts, files, pairs, bytes, resumed, checked, warnings } = await running.catch(rethrow);
  return { ts, files, pairs, bytes, resumed, checked, ...(warnings.length > 0 && { warnings }) };
}

/**
 * Reverts transactional keys in place to their values at `to` (`Snapshot.ts`, a `commitTs`, or a time). A handle with
 * an `app` reverts only that application. Transactions on those keys wait until the flashback is complete. If it is
 * interrupted, repeat the call to complete it.
 * Rejects with {@link BackupError}.
 */
export async function flashback(
  db: DatabaseHandle,
  to: bigint | Date | TemporalInstant,
  options: FlashbackOptions = {},
): Promise<FlashbackResult> {
  // A misspelled `prefix` would revert the whole database.
  checkOptions('flashback', options, FLASHBACK);
  const { prefix = '', signal, onProgress: progress } = options;
  if (prefix.length > 0 && 'withClient' in Object(db)) {
    throw new InvalidArgumentError(
      'flashback: a prefix selects keys of the lower-level client, not entries or rows; omit it, or pass db.client',
    );
  }
  const version = timestampOf(to);
  return await withClient(db, (client) => {
    const startKey = keyLayoutOf(client).withPrefix(typeof prefix === 'string' ? utf8(prefix) : prefix, false);
    const range = prefix.length === 0 ? undefined : { startKey, endKey: prefixEnd(startKey) };
    return runFlashback(client, { version, range, app: appOf(db), signal, progress }).catch(rethrow);
  });
}

/** A handle of the key-value API lends its client, because reading `client` would keep the process alive. */
function withClient<T>(db: DatabaseHandle, work: (client: Client) => Promise<T>): Promise<T> {
  if (typeof db === 'object' && db !== null) {
    if ('pd' in db) return work(db);
    if ('withClient' in db && typeof db.withClient === 'function') return db.withClient(work);
    if ('client' in db) return withClient(db.client, work);
  }
  throw new InvalidArgumentError(`expected a database from open, openEmbedded or connect, not ${show(db)}`);
}

function appOf(db: DatabaseHandle): string | undefined {
  return 'withClient' in Object(db) ? Object(db).app : undefined;
}

/** The store reads and writes the files of a backup, and this one has no access to real files. */
function checkNotInMemory(db: DatabaseHandle): void {
  if (Object(db).isInMemory === true)
    throw new InvalidArgumentError('a :memory: database cannot be backed up or restored: open a directory instead');
}

/** Reports a closed client with the same error as every other call does. */
function rethrow(error: unknown): never {
  throw error instanceof PdError && error.kind === 'aborted' ? new ClosedError({ cause: error }) : error;
}

function checkKey(key: unknown): void {
  if (key === undefined || isBytes(key)) return;
  const text = `key must be a Uint8Array of 16, 24 or 32 bytes, not a ${typeof key}`;
  throw new InvalidArgumentError(`${text}; convert hexadecimal digits with Buffer.from(key, 'hex')`);
}

async function placeOf(storageUrl: string, { key, sendCredentials = true }: StorageOptions): Promise<Place> {
  if (typeof storageUrl === 'string') return await openBackupStorage(storageUrl, key, sendCredentials ? 'all' : 'none');
  throw new InvalidArgumentError(`a storage URL must be a string (a directory or s3://...), got ${typeof storageUrl}`);
}

function timestampOf(to: bigint | Date | TemporalInstant): bigint {
  const ms = typeof to === 'bigint' ? physicalMsOf(to) : epochMsOf(to);
  if (Number.isNaN(ms))
    throw new InvalidArgumentError(`${show(to)} is neither a timestamp (a bigint) nor a valid Date`);
  if (ms < FIRST_MS) {
    throw new InvalidArgumentError(
      `${to} means ${new Date(ms).toISOString()}: pass a timestamp of the cluster or a Date`,
    );
  }
  return typeof to === 'bigint' ? to : composeTimestamp(ms, 0);
}
