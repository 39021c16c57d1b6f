/** SST files on the disks of store-only runs, as the import service leaves them there. */
import { fromUtf8, ignoreFault, utf8 } from '@tessera/base';
import { CF, ExternalTableWriter } from '@tessera/engine';
import type { Disk } from '@tessera/env';
import type { SSTMeta } from '@tessera/proto/import_sstpb';
import type { ImportedTables } from '@tessera/raftstore';

export const uploadPath = ({ uuid }: Pick<SSTMeta, 'uuid'>): string => `/upload-${fromUtf8(uuid)}.sst`;

/** Writes a durable file. The keys must ascend, and undefined deletes one. */
export async function writeTable(
  disk: Disk,
  path: string,
  changes: ReadonlyMap<string, string | undefined>,
): Promise<void> {
  const writer = await ExternalTableWriter.create(disk, path, CF.default);
  try {
    for (const [key, value] of changes) {
      if (value === undefined) writer.delete(utf8(key));
      else writer.add(utf8(key), utf8(value));
    }
    await writer.finish({ sync: true });
  } finally {
    await writer.close();
  }
  await disk.syncDirectory('/');
}

export function uploadsOn(disk: Disk): ImportedTables {
  return {
    locate: async (meta) => ({ cf: CF.default, path: uploadPath(meta) }),
    release(metas) {
      for (const meta of metas) void disk.remove(uploadPath(meta)).catch(ignoreFault);
    },
  };
}
