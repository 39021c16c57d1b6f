import assert from 'node:assert/strict';
import { createCipheriv, randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { MemoryDisk } from '@tessera/env/memory';
import { EncryptionMethod } from '@tessera/proto/encryptionpb';
import { DownloadRequest, SSTMeta } from '@tessera/proto/import_sstpb';
import { type DownloadContext, fetchTable } from './download.ts';

const MIB = 1024 * 1024;
const [KEY, IV] = [Buffer.alloc(32, 7), Buffer.alloc(16, 9)];

/** Returns what the store downloads of an encrypted file whose declared size is `length`. */
async function fetched(bytes: Uint8Array, length: number): Promise<Uint8Array> {
  const disk = new MemoryDisk();
  await disk.makeDirectory('/place');
  const file = await disk.open('/place/1.sst', 'create');
  await file.write(createCipheriv('aes-256-ctr', KEY, IV).update(bytes), 0);
  await file.close();
  const dependencies = {
    disk,
    outside: disk,
    clock: { monotonicMs: () => 0 },
    throttle: async () => {},
    checkSpace: () => {},
    background: { storageAsked() {}, imports: { downloaded() {} } },
  } as unknown as DownloadContext;
  const request = Object.assign(new DownloadRequest(), {
    storageBackend: { backend: { kind: 'local', value: { path: '/place' } } },
    cipherInfo: { cipherType: EncryptionMethod.AES256_CTR, cipherKey: KEY },
  });
  await fetchTable(dependencies, request, '1.sst', Object.assign(new SSTMeta(), { length, cipherIv: IV }), '/here');
  return await disk.readFile('/here');
}

test('download: a large SST file arrives complete and decrypted, wherever its last chunk ends', async () => {
  for (const length of [4 * MIB, 4 * MIB + 1, 8 * MIB, 9 * MIB + 5]) {
    const bytes = randomBytes(length);
    assert.ok(bytes.equals(await fetched(bytes, length)), `${length} bytes`);
  }
});

test('download: a large SST file whose length differs from its metadata is rejected', async () => {
  for (const size of [4 * MIB, 8 * MIB - 1, 8 * MIB + 1]) {
    await assert.rejects(
      fetched(new Uint8Array(size), 8 * MIB),
      new RegExp(`the file has ${size} bytes, expect ${8 * MIB}`),
    );
  }
});
