/** The interface that every backup storage backend implements. */
import { TesseraError } from '@tessera/base';
import type { Clock, Disk, RemoteDisk } from '@tessera/env';

export interface StorageEnv {
  readonly disk: Disk;
  readonly clock: Clock;
  /** Called after each request to a network backend, with its duration. */
  readonly asked?: ((kind: string, request: string, durationMs: number) => void) | undefined;
}

/**
 * The code is `KV:ExternalStorage:` followed by `NotFound`, `Invalid` (a bad storage URL or file name), `Damaged`
 * (corrupt data) or `Io`.
 *
 * TiKV's import protocol carries only the message, so restore tools, including released ones, recognize permanent
 * failures by the phrases "is not there", "not there", "is damaged", "is encrypted" and "not supported". Keep them.
 */
export class StorageError extends TesseraError {
  override name = 'StorageError';

  constructor(kind: 'NotFound' | 'Invalid' | 'Damaged' | 'Io', message: string, cause?: unknown) {
    super(`KV:ExternalStorage:${kind}`, message, { cause });
  }
}

/** The service has denied the request. The role may still have the permissions for other requests. */
export class StorageDeniedError extends StorageError {
  constructor(message: string) {
    super('Io', message);
  }
}

/** The object exists, but its storage class does not allow reading it. */
export class StorageArchivedError extends StorageError {
  constructor(message: string) {
    super('Io', message);
  }
}

/** Whether a request has failed, which says nothing about the contents of the file. It must never count as corruption. */
export function isIoFailure(error: unknown): error is StorageError {
  return error instanceof StorageError && error.code === 'KV:ExternalStorage:Io';
}

/** Whether a read has failed in a way that may spare other files. The retries of a cloud request end only in an outage. */
export function isFailureOfFile({ kind }: ExternalStorage, error: unknown): error is StorageError {
  return error instanceof StorageArchivedError || (kind === 'local' && isIoFailure(error));
}

/** A rejection handler for a request that a command can do without. It returns undefined if the request was denied. */
export function ifDenied(error: unknown): undefined {
  if (!(error instanceof StorageDeniedError)) throw error;
}

export interface StoredFile {
  readonly name: string;
  readonly sizeBytes: number;
  /** When the file was written, by the clock of the storage, if it reports that. */
  readonly modifiedMs?: number | undefined;
}

/**
 * A file that is written in chunks and becomes visible only when it is complete. On failure, a method rejects with
 * {@link StorageError} and the file is discarded.
 */
export interface GrowingFile {
  /** Appends a chunk. The caller must not modify the bytes until the promise resolves. */
  add(piece: Uint8Array): Promise<void>;
  /** Makes the file durable and visible, replacing any existing file of the same name. */
  finish(): Promise<void>;
  /** Removes an unfinished file. Never rejects. */
  discard(): Promise<void>;
}

/** A serializable handle that a worker thread opens with `openRemoteStorage`. */
export interface RemoteStorage {
  readonly disk: RemoteDisk;
  readonly path: string;
}

/** File names are relative to the storage root. All methods reject with {@link StorageError}. */
export interface ExternalStorage {
  readonly kind: 'local' | 's3' | 'gcs' | 'azure' | 'noop';
  /** The storage URL for display, without credentials. */
  readonly url: string;
  /** Set if worker threads can write to the storage directly. Otherwise only the event loop thread can. */
  readonly remote?: RemoteStorage | undefined;
  /**
   * Writes a whole file, replacing any existing one. The file is durable when the promise resolves, and the caller must
   * not modify the bytes until then.
   */
  write(name: string, bytes: Uint8Array | readonly Uint8Array[]): Promise<void>;
  /** Reads the whole file, or `length` bytes from `offset`. Returns fewer bytes at the end of the file. */
  read(name: string, offset?: number, length?: number): Promise<Uint8Array>;
  exists(name: string): Promise<boolean>;
  /** Lists the files whose names begin with `prefix`, sorted by name. */
  list(prefix: string): Promise<StoredFile[]>;
  /** Removes a file. Succeeds if the file does not exist. */
  remove(name: string): Promise<void>;
}

export function checkName(name: string): void {
  const isOutside = name === '' || name.startsWith('/') || name.split('/').includes('');
  // On Windows, a backslash also separates directories.
  if (isOutside || name.split(/[/\\]/).includes('..') || name.includes('\0'))
    throw new StorageError(
      'Invalid',
      `invalid backup file name "${name}": it must be a relative path inside the storage`,
    );
}
