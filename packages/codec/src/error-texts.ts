/**
 * The errors that cross the network as a message only, because TiKV's protocol has no field or code for them. Servers take
 * the wording from here, and clients recognize it here, in the words of TiKV and PD as well. Older servers and clients
 * remain in use, so a text never changes.
 *
 * Within one process, recognize an error by its class or code instead.
 */

class ErrorText {
  /** The words that Tessera's servers use. */
  readonly text: string;
  readonly #otherForms: RegExp | undefined;

  constructor(text: string, otherForms?: RegExp) {
    this.text = text;
    this.#otherForms = otherForms;
  }

  isIn(message: string): boolean {
    return message.includes(this.text) || this.#otherForms?.test(message) === true;
  }
}

// Stores and PD

/** The reason follows. The colon distinguishes it from a server's own failure to open a file. */
export const PERMISSION_DENIED = new ErrorText('permission denied: ', /etcdserver: permission denied/);
export const OTHER_CLUSTER = new ErrorText('mismatch cluster id');

// Stores

/** A raw range deletion of Tessera's client has deleted nothing, and the client must delete the raw keys one by one. */
export const RANGE_HAS_TXN_KEYS = new ErrorText('the range may contain transactional keys');
export const STORE_IS_STOPPING = new ErrorText('the store is stopping');
/** An exception in a scan, whose response has no field for it. The reason follows. */
export const REQUEST_FAILED = new ErrorText('request failed: ');
export const WRITES_FENCED = new ErrorText('the database is read-only');
/** TiKV has a sentence and a debug form for this error and the next. */
export const WRONG_API_VERSION = new ErrorText(
  'Api version in request does not match with TiKV storage',
  /api version in request does not match|ApiVersionNotMatched/i,
);
/** TiKV backs up raw keys with `storage.enable-ttl` only if the request names that format. Tessera's stores choose it themselves. */
export const BACKUP_NEEDS_TTL = new ErrorText('invalid backup version, cur: V1ttl, dst: V1"');
export const WRONG_KEY_MODE = new ErrorText('Key mode mismatched with the request mode', /InvalidKey(Range)?Mode/);
/** A pessimistic lock was lost in a leader change. TiDB and client-go recognize these names too. */
export const LOCK_LOST = new ErrorText('PessimisticLockNotFound', /PessimisticLockRolledBack/);

/** A transaction or a range command has met the fence of a running range command. */
export const RANGE_FENCED = new ErrorText('the key range is fenced');
/** A range command has lost its fence, and must begin again. */
export const FENCE_LOST = new ErrorText('the fence of the key range has expired');

/** Returns the stores' format from a {@link WRONG_API_VERSION} error, unless it is V2. */
export function storageApiIn(message: string): 'V1' | 'V1ttl' | undefined {
  return /storage(?:_api_version)?: (V1ttl|V1)\b/.exec(message)?.[1] as 'V1' | 'V1ttl' | undefined;
}

/** Whether a store with TTL has rejected a column family, of which it has only the default one. */
export function isWrongColumnFamily(message: string): boolean {
  return /cf/i.test(message);
}

/** The beginning is TiDB's message for the same condition. `what` is "read" or "transaction starts". */
export function belowSafePoint(what: string, ts: bigint, safePoint: bigint): string {
  return `GC life time is shorter than transaction duration: ${what} at ${ts}, GC safe point ${safePoint}`;
}

export function beforeHistory(ts: bigint, startTs: bigint): string {
  return `the database was restored or copied without its earlier history: read at ${ts}, history begins at ${startTs}`;
}

export const RANGE_DELETED = new ErrorText('a range deletion or a restore has replaced the versions of these keys');

export function beforeDeletion(ts: bigint, deletionTs: bigint): string {
  return `${RANGE_DELETED.text} and their earlier history: read at ${ts}, history begins at ${deletionTs}`;
}

/** Unlike after a deletion, the client must not repeat the read at a later timestamp with the same definition of a table. */
export function beforeRevertedTables(ts: bigint, flashbackTs: bigint): string {
  const text = 'a flashback has reverted the definitions of tables, so repeat the call, which cannot read their';
  return `${text} earlier history: read at ${ts}, history begins at ${flashbackTs}`;
}

/** Returns the timestamps of a message of {@link belowSafePoint}, {@link beforeHistory} or {@link beforeDeletion}. */
export function tooOldIn(message: string): { ts: bigint; limitTs: bigint; isCollected: boolean } | undefined {
  const collected = /GC life time .* at (\d+), GC safe point (\d+)$/.exec(message);
  const [, ts, limitTs] = collected ?? /earlier history: read at (\d+), history begins at (\d+)$/.exec(message) ?? [];
  if (ts === undefined || limitTs === undefined) return undefined;
  return { ts: BigInt(ts), limitTs: BigInt(limitTs), isCollected: collected !== null };
}

// Imports and backups in stores

export const NO_DISK_SPACE = new ErrorText('DiskSpaceNotEnough');
export const UPLOAD_EXISTS = new ErrorText(
  'exists, cannot create SST upload cache',
  /exists, cannot create|FileExists/,
);
/** A request to a directory or a bucket has failed. The rest of such a message comes from the OS or the service. */
export const FILE_UNREAD = new ErrorText(' cannot be read: ');
export const BUCKET_FAILED = new ErrorText(': bucket "');
export const OBJECT_ARCHIVED = new ErrorText('the object is archived');

/** Whether a store's message has any of the wordings for a full disk. */
export function mentionsFullDisk(message: string): boolean {
  return /disk ?space|disk ?(is )?full|no space left|ENOSPC/i.test(message);
}

/** Whether a store cannot connect to the storage of a backup. */
export function isStorageUnreachable(message: string): boolean {
  return /ECONNREFUSED|ENOTFOUND|EAI_AGAIN|EHOSTUNREACH|ENETUNREACH/.test(message);
}

/** Whether a store may not read the storage of a backup. */
export function isStorageDenied(message: string): boolean {
  return /returned 40[13]|NODE_EXTRA_CA_CERTS/.test(message) || OBJECT_ARCHIVED.isIn(message);
}

/** Whether a file of a backup is missing, corrupt or unusable, as opposed to unreadable for now. */
export function isBadBackupFile(message: string): boolean {
  if (FILE_UNREAD.isIn(message) || BUCKET_FAILED.isIn(message)) return false;
  return /not there|is missing|bytes, expect|corrupt|checksum|is damaged|is encrypted|not supported/i.test(message);
}

/** Whether a store has rejected an ingestion for a reason that a retry does not change. */
export function isIngestionForbidden(message: string): boolean {
  return /log backup|api version/.test(message) || WRITES_FENCED.isIn(message);
}

// PD

export const PD_NOT_LEADER = new ErrorText('not leader', /mismatch leader id/);
export const PD_ISOLATED = new ErrorText('this PD has contact with none of its stores');
export const PD_RETIRED = new ErrorText('this PD is retired');

/** TiKV's PD reports this to the store that loses the race to bootstrap, and when it loses its leadership. */
export function isPdConflict(message: string): boolean {
  return message.includes('ErrEtcdTxnConflict');
}

/** The response of PD's HTTP API until the first store has started. */
export const NOT_BOOTSTRAPPED = new ErrorText('[PD:cluster:ErrNotBootstrapped]');
