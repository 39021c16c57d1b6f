/** Compaction GC with a crash: once old versions are dropped from the write CF, their values must be deleted too. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeWriteRecord, txnDataKey, versionedKey, WRITE_DEFAULTS } from '@tessera/codec';
import { CF, LsmEngine, runRead, WriteBatch } from '@tessera/engine';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { policy as mvccPolicy } from './mvcc-policy.ts';

const KEYS = 2000;
const VERSIONS = 4n;

async function openOn(disk: MemoryDisk, safePoint: bigint): Promise<LsmEngine> {
  return await LsmEngine.open({
    directory: '/db',
    disk,
    tasks: microtasks,
    memtableBytes: 4 << 20,
    tableBytes: 64 << 10,
    garbage: { tombstonesMin: 100, tombstonesPercent: 30, redundantMin: 100, redundantPercent: 20 },
    policy: { module: mvccPolicy, settings: () => ({ safePoint, api: 'V1', nowSeconds: 0 }) },
  });
}

async function valuesIn(engine: LsmEngine): Promise<number> {
  using snapshot = engine.snapshot();
  return await runRead(engine, snapshot, () => {
    using cursor = snapshot.iterator(CF.default);
    let count = 0;
    for (cursor.seekToFirst(); cursor.valid; cursor.next()) count++;
    return count;
  });
}

/** Writes versions of every key and flushes them to SST files. */
async function filled(disk: MemoryDisk): Promise<void> {
  const engine = await openOn(disk, 0n);
  const batch = new WriteBatch();
  for (let version = 0n; version < VERSIONS; version++) {
    batch.clear();
    const startTs = version * 10n + 1n;
    for (let i = 0; i < KEYS; i++) {
      const key = txnDataKey(Buffer.from(`key${String(i).padStart(5, '0')}`));
      batch.put(CF.default, versionedKey(key, startTs), new Uint8Array(300).fill(i));
      const record = encodeWriteRecord({ ...WRITE_DEFAULTS, kind: 'put', startTs });
      batch.put(CF.write, versionedKey(key, startTs + 1n), record);
    }
    engine.write(batch);
  }
  await engine.compactRange(CF.default);
  await engine.compactRange(CF.write);
  await engine.close();
}

test('gc: a crash right after the compaction that collected old versions does not keep their values', async () => {
  const disk = new MemoryDisk();
  await filled(disk);
  const engine = await openOn(disk, 100n);
  assert.equal(await valuesIn(engine), KEYS * Number(VERSIONS));
  await engine.compactRange(CF.write);
  const crashed = disk.afterCrash();
  await engine.close();

  const after = await openOn(crashed, 100n);
  assert.equal(await valuesIn(after), KEYS);
  await after.close();
});

test('gc: the space of collected values is reclaimed without any other write or flush', async () => {
  const disk = new MemoryDisk();
  await filled(disk);
  const engine = await openOn(disk, 100n);
  const bytesOf = (): number => [...engine.version.files()].reduce((sum, file) => sum + file.sizeBytes, 0);
  const full = bytesOf();
  await engine.collectGarbage();
  for (let i = 0; i < 20; i++) {
    await engine.settle();
    await new Promise((resolve) => setImmediate(resolve));
  }
  assert.ok(bytesOf() < full / 3, `${bytesOf()} of ${full} bytes are left`);
  assert.equal(await valuesIn(engine), KEYS);
  await engine.close();
});
