/**
 * `garbage-0.7.0.json` has three engine directories that release 0.7.0 wrote and compacted with its own policy, each file
 * compressed with Brotli. Each has 30 keys whose values are 3,000 times the key's number, as a byte. Only the keys 0 to 2 are live:
 *
 * - `V1` has transactions with blob files. Every key has two versions, and the other keys are deleted.
 * - `V2` has two versions of raw keys. Of the other keys, half are deleted and half expire.
 * - `V1ttl` has raw keys, of which the others expire.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { brotliDecompressSync } from 'node:zlib';
import { CF, LsmEngine, runRead } from '@tessera/engine';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { mvccPolicy } from '@tessera/storage';
import { rows } from '../contract/kv-engine.ts';

const SAMPLES: Record<string, Record<string, string>> = JSON.parse(
  readFileSync(`${import.meta.dirname}/garbage-0.7.0.json`, 'utf8'),
);

for (const [api, files] of Object.entries(SAMPLES)) {
  test(`gc: the garbage in files of release 0.7.0 is reclaimed without a write (${api})`, async () => {
    const disk = new MemoryDisk();
    await disk.makeDirectory('/db');
    for (const [name, text] of Object.entries(files)) {
      await (await disk.open(`/db/${name}`, 'create')).write(brotliDecompressSync(Buffer.from(text, 'base64')), 0);
    }
    const settings = { api, safePoint: 0n, nowSeconds: 1 };
    const engine = await LsmEngine.open({
      directory: '/db',
      disk,
      tasks: microtasks,
      tableBytes: 16 * 1024,
      compression: ['none'],
      versionedFamilies: [CF.write],
      blobs: { mode: api === 'V1' ? 'normal' : 'read-only', minBytes: 2000, compression: 'none' },
      policy: { module: mvccPolicy, settings: () => ({ ...settings }) },
    });
    const bytesAfterChecks = async (): Promise<number> => {
      for (let i = 0; i < 4; i++) await engine.collectGarbage().then(() => engine.settle());
      return engine.damage.files().reduce((sum, file) => sum + file.sizeBytes, 0);
    };
    assert.equal(engine.version.blobs.size > 0, api === 'V1');
    assert.ok((await bytesAfterChecks()) > 90_000);
    Object.assign(settings, { safePoint: 1000n, nowSeconds: 1000 });
    assert.ok((await bytesAfterChecks()) < 15_000);
    {
      using snapshot = engine.snapshot();
      const left = await runRead(engine, snapshot, () => rows(snapshot, CF.default));
      assert.deepEqual(
        left.map(([, value]) => value.charCodeAt(2999)),
        [0, 1, 2],
      );
    }
    await engine.close();
  });
}
