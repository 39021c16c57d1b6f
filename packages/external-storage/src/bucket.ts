/** The interface between `CloudStorage` and the adapters for the vendors' SDKs. */
import { createHash } from 'node:crypto';
import { createRequire } from 'node:module';
import type { CloudAgents } from '@tessera/env/cloud-agents';
import { StorageError, type StoredFile } from './external-storage.ts';

/** Larger files are uploaded in parts of this size. Hashing one part blocks the event loop for tens of milliseconds. */
export const PART_BYTES = 8 * 1024 * 1024;

/** Runs one request, and repeats it after a transient failure. `name` labels the request in metrics. */
export type Send = <T>(name: string, request: (signal: AbortSignal) => Promise<T>) => Promise<T>;

/** The HTTP status and the service's error code of a failed request. The status is 0 if there was no response. */
export interface Failure {
  readonly status: number;
  readonly code: string;
}

/** A bucket or container. Keys include the prefix. Methods make every request through `send`. */
export interface Bucket {
  /** The SDK makes its requests through these agents. */
  readonly agents: CloudAgents;
  /** Obtains credentials, unless it has valid ones. Rejects with `CredentialError`. */
  authorize(): Promise<unknown>;
  /** Uploads an object with checksums that the service verifies. The object appears atomically. */
  put(send: Send, key: string, bytes: Buffer): Promise<void>;
  /** Reads from `offset` to the end of the object, or at most `length` bytes. */
  get(send: Send, key: string, offset: number, length: number | undefined): Promise<Uint8Array>;
  /** Rejects with status 404 if the object does not exist. */
  head(send: Send, key: string): Promise<void>;
  list(send: Send, prefix: string): Promise<StoredFile[]>;
  remove(send: Send, key: string): Promise<void>;
  /** Interprets an error of the SDK. */
  failureOf(error: unknown): Failure;
}

export function md5(bytes: Uint8Array): Buffer {
  return createHash('md5').update(bytes).digest();
}

export function* partsOf(bytes: Buffer): Generator<Buffer> {
  for (let at = 0; at < bytes.length; at += PART_BYTES) yield bytes.subarray(at, at + PART_BYTES);
}

/** Loads an optional peer dependency. Unlike `import`, `require` also searches `NODE_PATH`. */
export function requireSdk<T>(name: string, purpose: string): T {
  try {
    return createRequire(import.meta.url)(name) as T;
  } catch (error) {
    if ((error as { code?: string }).code !== 'MODULE_NOT_FOUND') throw error;
    const advice = `run "npm install ${name}" where Tessera is installed, for this command and for every store`;
    throw new StorageError('Invalid', `${purpose} is not supported without the package ${name}: ${advice}`);
  }
}
