/** Reads the entries of an SST file of a backup in this process. The whole file is held in memory. */
import { BatchCursor, CF, readExternalTable } from '@tessera/engine';
import { MemoryDisk } from '@tessera/env/memory';
import type { File } from '@tessera/proto/backup';
import type { Location } from './chain.ts';
import { decrypt } from './manifest.ts';

const BATCH_BYTES = 1024 * 1024;

/** `visit` receives keys without the data prefix. The bytes are valid only until it returns or resolves. */
export async function readSst(
  { storage, cipher }: Location,
  { name, cipherIv }: File,
  visit: (key: Uint8Array, value: Uint8Array) => Promise<void> | void,
): Promise<void> {
  const disk = new MemoryDisk();
  const table = { cf: CF.default, path: '/backup.sst' };
  const file = await disk.open(table.path, 'create');
  await file.write(decrypt(await storage.read(name), cipher, cipherIv), 0);
  await file.close();
  await readExternalTable(disk, table, BATCH_BYTES, async (batch) => {
    const cursor = new BatchCursor(batch.encoded());
    while (cursor.next()) {
      const { bytes, keyStart, keyEnd, valueStart, valueEnd } = cursor;
      await visit(bytes.subarray(keyStart + 1, keyEnd), bytes.subarray(valueStart, valueEnd));
    }
  });
}
