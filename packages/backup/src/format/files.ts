/**
 * Checks the SST files of a backup against its manifest. This needs no cluster. A flaw is a file that is missing or corrupt.
 * If a file cannot be read, its state is unknown, and the check rejects with the error of the storage.
 */

import { createHash } from 'node:crypto';
import { describeError, equalBytes, plural, runConcurrently } from '@tessera/base';
import { type ExternalStorage, ifDenied, isIoFailure, StorageError } from '@tessera/external-storage';
import type { BackupMeta, File } from '@tessera/proto/backup';
import { requestsOfSize, STORAGE_REQUESTS_MAX } from '../common/storage-requests.ts';

/** Files are read in chunks, because one can have more than 100 MiB. */
const CHUNK_BYTES = 8 * 1024 * 1024;

export interface Progress {
  /** The number of regions or files that are complete. */
  readonly done: number;
  readonly total: number;
  readonly bytes: number;
}

export type CheckedFile = Pick<File, 'name' | 'size' | 'sha256'>;

export interface FileFlaw {
  readonly name: string;
  readonly flaw: string;
}

/** A rejection handler that returns the flaw that an error shows, and rethrows every other error. */
export function flawIn(error: unknown): string {
  if (!(error instanceof StorageError) || isIoFailure(error)) throw error;
  return describeError(error);
}

export interface Totals {
  readonly files: number;
  readonly pairs: number;
  /** The size of the files. */
  readonly bytes: number;
}

export function totalsOf(files: readonly File[]): Totals {
  let [pairs, bytes] = [0, 0];
  for (const { totalKvs, size } of files) {
    pairs += totalKvs;
    bytes += size;
  }
  return { files: files.length, pairs, bytes };
}

/** Names the first flaw and counts the others. */
export function summarizeFlaws(storage: ExternalStorage, flaws: readonly FileFlaw[]): string {
  const more = flaws.length > 1 ? ` (and ${flaws.length - 1} more)` : '';
  return `${storage.url}/${flaws[0]?.name}: ${flaws[0]?.flaw}${more}`;
}

/** Returns the files that are missing or have the wrong size, without reading any. A size of 0 means unknown. */
export async function findMissingFiles(
  storage: ExternalStorage,
  files: readonly Pick<File, 'name' | 'size'>[],
): Promise<FileFlaw[]> {
  if (storage.kind === 'noop') return [];
  const listed = await storage.list('').catch(ifDenied);
  if (listed === undefined) return await findShortFiles(storage, files);
  const sizes = new Map(listed.map(({ name, sizeBytes }) => [name, sizeBytes]));
  return files.flatMap(({ name, size }) => {
    const found = sizes.get(name);
    if (found === undefined) return [{ name, flaw: 'the file is missing' }];
    return size === 0 || found === size
      ? []
      : [{ name, flaw: `the file has ${plural(found, 'byte')} instead of ${size}` }];
  });
}

/** Reads the last byte of each file, for a role that may read objects but not list them. */
async function findShortFiles(
  storage: ExternalStorage,
  files: readonly Pick<File, 'name' | 'size'>[],
): Promise<FileFlaw[]> {
  const flaws: FileFlaw[] = [];
  await runConcurrently(files, STORAGE_REQUESTS_MAX, async ({ name, size }) => {
    const flaw = await storage
      .read(name, Math.max(0, size - 1), 2)
      .then(({ length }) => (size === 0 || length === 1 ? undefined : `the file does not have ${size} bytes`), flawIn);
    if (flaw !== undefined) flaws.push({ name, flaw });
  });
  return flaws;
}

/** Reads every file, and returns those that are missing, truncated or corrupt. `progress` may throw to stop. */
export async function checkFiles(
  storage: ExternalStorage,
  { files }: Pick<BackupMeta, 'files'>,
  progress: (done: Progress) => void = () => {},
): Promise<FileFlaw[]> {
  const flaws = await findMissingFiles(storage, files);
  const missing = new Set(flaws.map(({ name }) => name));
  let [done, bytes] = [0, 0];
  const concurrency = ({ size }: File): number => requestsOfSize(size || CHUNK_BYTES);
  await runConcurrently(files, concurrency, async (file) => {
    const flaw = missing.has(file.name) ? undefined : await flawOf(storage, file).catch(flawIn);
    if (flaw !== undefined) flaws.push({ name: file.name, flaw });
    done++;
    bytes += file.size;
    progress({ done, total: files.length, bytes });
  });
  return flaws;
}

export async function isIntact(storage: ExternalStorage, file: CheckedFile): Promise<boolean> {
  return (await flawOf(storage, file).catch(flawIn)) === undefined;
}

async function flawOf(storage: ExternalStorage, { name, size, sha256 }: CheckedFile): Promise<string | undefined> {
  const hash = createHash('sha256');
  if (size <= CHUNK_BYTES) hash.update(await storage.read(name));
  else for (let at = 0; at < size; at += CHUNK_BYTES) hash.update(await storage.read(name, at, CHUNK_BYTES));
  return sha256.length === 0 || equalBytes(hash.digest(), sha256)
    ? undefined
    : 'the file is corrupt: its sha256 differs';
}
