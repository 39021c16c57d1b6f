/** File checks and cleanup that run when the engine opens. */
import type { Disk } from '@tessera/env';
import { EngineError } from '../kv-engine.ts';
import { COPY_SUFFIX, numberOfName, tableName } from './files.ts';
import type { ResolvedOptions } from './options.ts';
import type { Version } from './version/version.ts';
import type { VersionSet } from './version/version-set.ts';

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

/** Removes unreferenced SST files, blob files and manifests left by a crash. Unrecognized files are kept. */
export async function removeStrays({ disk, directory }: ResolvedOptions, versions: VersionSet): Promise<void> {
  const live = new Set([...versions.current.files()].map((file) => tableName(file.number)));
  // An operator may have put back a file that was missing. It is the only source of the lost keys.
  const keepsData = versions.current.lost.length > 0;
  for (const name of await disk.list(directory)) {
    const original = name.endsWith(COPY_SUFFIX) ? name.slice(0, -COPY_SUFFIX.length) : name;
    const found = numberOfName(original);
    const stray =
      name === 'CURRENT.tmp' ||
      (found?.kind === 'table' && !live.has(original) && !keepsData) ||
      (found?.kind === 'blob' && !versions.current.blobs.has(found.number) && !keepsData) ||
      (found?.kind === 'manifest' && found.number !== versions.manifestNumber);
    if (stray) await disk.remove(`${directory}/${name}`);
  }
}
