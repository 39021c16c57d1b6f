import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromLatin1, Prng } from '@tessera/base';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { CF, runRead } from '../../kv-engine.ts';
import { WriteBatch } from '../../write-batch.ts';
import { LsmEngine } from '../lsm-engine.ts';

const KEYS = 400;
const VALUE_BYTES = 4096;
const keyOf = (i: number): Uint8Array => fromLatin1(`k${String(i).padStart(4, '0')}`);

test('covered files: a range deletion frees SST files on a full disk without affecting snapshots', async () => {
  const quota = { totalBytes: 2 ** 30 };
  const engine = await LsmEngine.open({
    directory: '/db',
    disk: new MemoryDisk({ quota }),
    tasks: microtasks,
    memtableBytes: 1 << 20,
    tableBytes: 64 * 1024,
  });
  const used = async (): Promise<number> => {
    await engine.settle();
    // Files are deleted asynchronously after the edit that removes them.
    for (let i = 0; i < 500; i++) await undefined;
    const { totalBytes, freeBytes } = await engine.options.disk.space('/db');
    return totalBytes - freeBytes;
  };
  const batch = new WriteBatch();
  for (let i = 0; i < KEYS; i++) batch.put(CF.default, keyOf(i), new Prng(i).fill(new Uint8Array(VALUE_BYTES)));
  engine.write(batch);
  await engine.compactRange(CF.default);
  const full = await used();
  assert.ok(full > KEYS * VALUE_BYTES);
  // This is less than one SST file of the data.
  quota.totalBytes = full + 16 * 1024;

  const before = engine.snapshot();
  const range = new WriteBatch();
  range.deleteRange(CF.default, keyOf(0), keyOf(KEYS - 50));
  engine.write(range);
  await engine.flush();
  await engine.settle();
  const first = await runRead(engine, before, () => before.get(CF.default, keyOf(0))?.length);
  assert.equal(first, VALUE_BYTES);
  before[Symbol.dispose]();
  const left = await used();
  assert.ok(left < full / 4, `${left} of ${full} bytes are left`);

  using after = engine.snapshot();
  for (const [i, length] of [
    [0, undefined],
    [KEYS - 51, undefined],
    [KEYS - 50, VALUE_BYTES],
    [KEYS - 1, VALUE_BYTES],
  ] as const) {
    assert.equal(await runRead(engine, after, () => after.get(CF.default, keyOf(i))?.length), length, `key ${i}`);
  }
  await engine.close();
});

test('covered files: on a nearly full disk, a small, mostly deleted SST file is rewritten', async () => {
  const disk = new MemoryDisk();
  const engine = await LsmEngine.open({
    directory: '/db',
    disk,
    tasks: microtasks,
    garbage: { tombstonesMin: 1e6, tombstonesPercent: 30, redundantMin: 1e6, redundantPercent: 30 },
    blobs: { mode: 'normal', minBytes: 512 },
  });
  const batch = new WriteBatch();
  const count = 900;
  for (let i = 0; i < count; i++) batch.put(CF.default, keyOf(i), new Prng(i).fill(new Uint8Array(1024)));
  engine.write(batch);
  await engine.compactRange(CF.default);
  const range = new WriteBatch();
  range.deleteRange(CF.default, keyOf(1), keyOf(count - 50));
  engine.write(range);
  const used = async (): Promise<number> => {
    await engine.flush();
    await engine.collectGarbage();
    await engine.settle();
    for (let i = 0; i < 500; i++) await undefined;
    const { totalBytes, freeBytes } = await disk.space('/db');
    return totalBytes - freeBytes;
  };
  const before = await used();
  assert.ok(before > count * 1024, 'a rewrite is not worth it');
  engine.options.freeBytesMin = 1;
  const after = await used();
  assert.ok(after < before / 4, `${after} of ${before} bytes are left`);
  await engine.close();
});
