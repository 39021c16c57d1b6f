/** Compares the files of a version with the sizes that the manifest lists. */
import type { Disk } from '@tessera/env';
import { EngineError } from '../../kv-engine.ts';
import type { Version } from './version.ts';

/** Returns an error for each file in the manifest that is missing or has the wrong size. */
export async function wrongSizes(disk: Disk, version: Version): Promise<EngineError[]> {
  const errors: (EngineError | undefined)[] = [];
  for (const { table } of version.files()) errors.push(await sizeError(disk, table, 'SST file'));
  for (const { file } of version.blobs.values()) errors.push(await sizeError(disk, file, 'blob file'));
  return errors.filter((error) => error !== undefined);
}

export async function sizeError(
  disk: Disk,
  { path, sizeBytes }: { readonly path: string; readonly sizeBytes: number },
  kind: string,
): Promise<EngineError | undefined> {
  const stat = await disk.stat(path);
  if (stat?.sizeBytes === sizeBytes) return undefined;
  const what = stat === undefined ? 'is missing' : `has ${stat.sizeBytes} bytes, but the manifest lists ${sizeBytes}`;
  const details = { file: path, offset: stat?.sizeBytes ?? 0 };
  return new EngineError('KV:Engine:Corruption', `${path}: ${kind} ${what}`, { details });
}
