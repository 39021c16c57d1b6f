/**
 * A manifest is stored twice, as `MANIFEST-NNNNNN` and `NNNNNN.manifest`. An edit takes effect only when both files are
 * synced, so either one is enough for recovery. A single file could not show that it has lost its last records.
 */
import { equalBytes } from '@tessera/base';
import type { Disk, DiskFile } from '@tessera/env';
import { EngineError, isCorruption } from '../../kv-engine.ts';
import { corruption } from '../common/coding.ts';
import { manifestCopyName, manifestName, readWholeFile } from '../common/files.ts';
import { endsWithSeal, type LogFile, readLog } from '../log/record-log.ts';

export function manifestPaths(directory: string, number: number): readonly [string, string] {
  return [`${directory}/${manifestName(number)}`, `${directory}/${manifestCopyName(number)}`];
}

/** Creates both files, and returns a file that writes to them concurrently. */
export async function createManifest(disk: Disk, directory: string, number: number): Promise<LogFile> {
  const [path, copyPath] = manifestPaths(directory, number);
  const first = await disk.open(path, 'create');
  const second = await disk.open(copyPath, 'create').catch(async (error: unknown) => {
    await first.close();
    throw error;
  });
  const onBoth = async (operation: (file: DiskFile) => Promise<void>): Promise<void> => {
    for (const result of await Promise.allSettled([first, second].map(operation))) {
      if (result.status === 'rejected') throw result.reason;
    }
  };
  return {
    path,
    write: (bytes, position) => onBoth((file) => file.write(bytes, position)),
    sync: () => onBoth((file) => file.sync()),
    close: () => onBoth((file) => file.close()),
  };
}

interface ManifestCopy {
  readonly path: string;
  readonly records: readonly { readonly bytes: Uint8Array; readonly offset: number }[];
  readonly damage: EngineError | undefined;
  /** Whether all records are known to be durable. For a whole manifest, that must hold in both of its files. */
  readonly isSealed: boolean;
}

/** Returns the records of the more complete file, and any corruption of the other. Throws if neither is intact. */
export async function readManifest(disk: Disk, directory: string, number: number): Promise<ManifestCopy> {
  const [path, copyPath] = manifestPaths(directory, number);
  const copies = [await readCopy(disk, path, number)];
  // Releases before `SINCE.secondManifest` wrote only one file.
  if ((await disk.stat(copyPath)) !== undefined) copies.push(await readCopy(disk, copyPath, number));
  const [best, other] = copies.sort((a, b) => b.records.length - a.records.length) as [ManifestCopy, ManifestCopy?];
  if (best.damage !== undefined) throw best.damage;
  for (const [i, { bytes, offset }] of best.records.entries()) {
    if (!equalBytes(bytes, other?.records[i]?.bytes ?? bytes))
      throw corruption(path, offset, `differs from ${copyPath}`);
  }
  const isSealed = best.isSealed && other?.isSealed === true && other.records.length === best.records.length;
  return { ...best, damage: other?.damage, isSealed };
}

async function readCopy(disk: Disk, path: string, number: number): Promise<ManifestCopy> {
  try {
    if ((await disk.stat(path)) === undefined) {
      throw new EngineError('KV:Engine:Corruption', `${path}: the manifest that CURRENT points to is missing`);
    }
    const file = await readWholeFile(disk, path);
    const records = readLog(file, path, number).records.map((bytes) => ({
      bytes,
      offset: bytes.byteOffset - file.byteOffset,
    }));
    if (records.length === 0) throw corruption(path, 0, 'manifest has no complete record');
    return { path, records, damage: undefined, isSealed: endsWithSeal(file) };
  } catch (error) {
    if (!isCorruption(error)) throw error;
    return { path, records: [], damage: error, isSealed: false };
  }
}
