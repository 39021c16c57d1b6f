/** The engine's file names, and helpers that sync files and directories. */
import type { Disk, DiskFile } from '@tessera/env';
import { EngineError } from '../kv-engine.ts';

/** Appended to the name of a mirrored SST file to name its copy. */
export const COPY_SUFFIX = '.copy';
/** Appended to the name of a corrupt file that has been replaced, for as long as any key range is lost. */
export const CORRUPT_SUFFIX = '.corrupt';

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

/** Parses the name of an engine file. Returns undefined for any other name. */
export function numberOfName(
  name: string,
): { kind: 'table' | 'blob' | 'log' | 'manifest'; number: number } | undefined {
  const match = /^(?:(\d{6,})\.(sst|blob|log)|MANIFEST-(\d{6,}))$/.exec(name);
  if (match === null) return undefined;
  if (match[3] !== undefined) return { kind: 'manifest', number: Number(match[3]) };
  const kind = match[2] as 'sst' | 'blob' | 'log';
  return { kind: kind === 'sst' ? 'table' : kind, number: Number(match[1]) };
}

/** Syncs a file. A failure stops the engine, because it is unknown which data reached the disk. */
export async function syncFile(file: DiskFile): Promise<void> {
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
