/** File checks and cleanup that run when the engine opens. */
import type { Disk } from '@tessera/env';
import { EngineError } from '../kv-engine.ts';
import { numberOfName, tableName } from './files.ts';
import type { ResolvedOptions } from './options.ts';
import type { Version } from './version/version.ts';
import type { VersionSet } from './version/version-set.ts';

/** Checks that every file in the manifest exists with the recorded size, so that a loss is detected at startup. */
export async function checkFiles({ disk }: { readonly disk: Disk }, version: Version): Promise<void> {
  for (const { table } of version.files()) await checkFile(disk, table, 'SST file');
  for (const { file } of version.blobs.values()) await checkFile(disk, file, 'blob file');
}

async function checkFile(disk: Disk, file: { path: string; sizeBytes: number }, kind: string): Promise<void> {
  const { path, sizeBytes } = file;
  const stat = await disk.stat(path);
  if (stat === undefined) throw new EngineError('KV:Engine:Corruption', `${path}: ${kind} is missing`);
  if (stat.sizeBytes === sizeBytes) return;
  const what = `${path}: ${kind} has ${stat.sizeBytes} bytes, but the manifest lists ${sizeBytes}`;
  throw new EngineError('KV:Engine:Corruption', what, { details: { file: path, offset: stat.sizeBytes } });
}

/** Removes unreferenced SST files, blob files and manifests left by a crash. Unrecognized files are kept. */
export async function removeStrays({ disk, directory }: ResolvedOptions, versions: VersionSet): Promise<void> {
  const live = new Set([...versions.current.files()].map((file) => tableName(file.number)));
  for (const name of await disk.list(directory)) {
    const found = numberOfName(name);
    const stray =
      name === 'CURRENT.tmp' ||
      (found?.kind === 'table' && !live.has(name)) ||
      (found?.kind === 'blob' && !versions.current.blobs.has(found.number)) ||
      (found?.kind === 'manifest' && found.number !== versions.manifestNumber);
    if (stray) await disk.remove(`${directory}/${name}`);
  }
}
