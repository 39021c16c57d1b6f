/** Creates directories that survive a power loss. This requires syncing the parent of each new directory. */
import { dirname } from 'node:path';
import { DiskError } from './faults.ts';
import type { Disk } from './ports.ts';

/** Creates `path` and its missing parents in order. They are durable when the promise resolves. */
export async function makeDurableDirectory(disk: Disk, path: string): Promise<void> {
  const missing: string[] = [];
  let at = path;
  // Stop at the root even if `stat` reports it as missing.
  for (; dirname(at) !== at && (await disk.stat(at)) === undefined; at = dirname(at)) missing.push(at);
  await syncName(disk, at);
  for (const created of missing.reverse()) {
    await disk.makeDirectory(created);
    await disk.syncDirectory(dirname(created)).catch((error: unknown) => {
      if (!(error instanceof DiskError) || error.errno !== 'EPERM') throw error;
      // On Windows, an ordinary user may create a directory in `C:\` but may not open `C:\` for writing, which a sync
      // requires. Syncing the new directory flushes the NTFS journal, which includes its creation.
      return disk.syncDirectory(created);
    });
  }
}

/**
 * Like {@link makeDurableDirectory}, for a directory in which only Tessera creates entries, and only after this call. Any
 * entry then proves that an earlier start has synced the directory's name.
 */
export async function makeOwnDirectory(disk: Disk, path: string): Promise<void> {
  const isUsed = (await disk.stat(path))?.directory === true && (await disk.list(path)).length > 0;
  if (!isUsed) await makeDurableDirectory(disk, path);
}

/** Syncs the entry of an existing directory, because an earlier process may have crashed before syncing it. */
async function syncName(disk: Disk, directory: string): Promise<void> {
  try {
    await disk.syncDirectory(dirname(directory));
  } catch (error) {
    // If the parent is not readable, this process cannot have created the directory.
    if (!(error instanceof DiskError) || (error.errno !== 'EACCES' && error.errno !== 'EPERM')) throw error;
  }
}

/** Replaces the file at `path` durably and atomically: a crash leaves the old file or the new one. */
export async function replaceFile(disk: Disk, path: string, bytes: Uint8Array): Promise<void> {
  const temporary = `${path}.tmp`;
  const file = await disk.open(temporary, 'open-or-create');
  try {
    await file.truncate(0);
    await file.write(bytes, 0);
    await file.sync();
  } finally {
    await file.close();
  }
  await disk.rename(temporary, path);
  await disk.syncDirectory(dirname(path));
}
