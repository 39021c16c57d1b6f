/** The engine's file names, and helpers that sync files and directories. */
import { type Disk, type DiskFile, isUnreadable } from '@tessera/env';
import { EngineError } from '../../kv-engine.ts';
import { corruption } from './coding.ts';

/** Appended to the name of a mirrored SST file to name its copy. */
export const COPY_SUFFIX = '.copy';

export function tableName(number: number): string {
  return `${String(number).padStart(6, '0')}.sst`;
}

export function blobName(number: number): string {
  return `${String(number).padStart(6, '0')}.blob`;
}

export function logName(number: number): string {
  return `${String(number).padStart(6, '0')}.log`;
}

export function manifestName(number: number): string {
  return `MANIFEST-${String(number).padStart(6, '0')}`;
}

/** The second copy of a manifest. */
export function manifestCopyName(number: number): string {
  return `${String(number).padStart(6, '0')}.manifest`;
}

/** Parses the name of an engine file. Returns undefined for any other name. */
export function numberOfName(
  name: string,
): { kind: 'table' | 'blob' | 'log' | 'manifest'; number: number } | undefined {
  const match = /^(?:(\d{6,})\.(sst|blob|log|manifest)|MANIFEST-(\d{6,}))$/.exec(name);
  if (match === null) return undefined;
  if (match[3] !== undefined) return { kind: 'manifest', number: Number(match[3]) };
  const kind = match[2] as 'sst' | 'blob' | 'log' | 'manifest';
  return { kind: kind === 'sst' ? 'table' : kind, number: Number(match[1]) };
}

/**
 * Returns the name of the file of which `path` is a copy, or its own name. A release before `SINCE.fileRepairs` wrote
 * `*.corrupt`.
 */
export function originalName(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1).replace(/(\.(copy|corrupt|accepted|\d+))+$/, '');
}

/** Reads a whole file, and reports a bad sector as corruption. */
export async function readWholeFile(disk: Disk, path: string): Promise<Uint8Array> {
  try {
    return await disk.readFile(path);
  } catch (error) {
    throw isUnreadable(error) ? corruption(path, 0, `the disk failed a read (${error.errno})`) : error;
  }
}

/** Syncs a file. A failure stops the engine, because it is unknown which data reached the disk. */
export async function syncFile(file: Pick<DiskFile, 'path' | 'sync'>): Promise<void> {
  try {
    await file.sync();
  } catch (cause) {
    throw new EngineError('KV:Engine:SyncFailed', `cannot sync ${file.path}`, { cause });
  }
}

/** Makes the directory's entries durable. A failure stops the engine. */
export async function syncDirectory(disk: Disk, directory: string): Promise<void> {
  try {
    await disk.syncDirectory(directory);
  } catch (cause) {
    throw new EngineError('KV:Engine:SyncFailed', `cannot sync the directory ${directory}`, { cause });
  }
}
