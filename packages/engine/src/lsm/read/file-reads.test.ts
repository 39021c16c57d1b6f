import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromLatin1, Prng } from '@tessera/base';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { CF, runRead } from '../../kv-engine.ts';
import { WriteBatch } from '../../write-batch.ts';
import { LsmEngine } from '../lsm-engine.ts';

const KEYS = 40_000;
const GETS = 2000;

/** The version suffix sorts newest first. */
function keyAt(key: number, version: number): Uint8Array {
  return fromLatin1(`${String(key).padStart(8, '0')}\0\0\0\0\0\0\0${String.fromCharCode(255 - version)}`);
}

/** The last level has the even keys, with 100 KB of filters and 10 KB of indexes. Level 0 has newer versions of some. */
async function open(blockCacheBytes: number): Promise<LsmEngine> {
  const engine = await LsmEngine.open({
    directory: '/db',
    disk: new MemoryDisk(),
    tasks: microtasks,
    memtableBytes: 8 << 20,
    blockBytes: 2048,
    tableBytes: 64 * 1024,
    bloomBitsPerKey: 20,
    blockCacheBytes,
    versionedFamilies: [CF.write],
    automaticCompaction: false,
  });
  for (const [version, step] of [2, 202, 206, 214].entries()) {
    const batch = new WriteBatch();
    for (let key = 0; key < 2 * KEYS; key += step) batch.put(CF.write, keyAt(key, version), Uint8Array.of(version));
    engine.write(batch);
    await (version === 0 ? engine.compactRange(CF.write) : engine.flush());
  }
  return engine;
}

/** Returns the file reads per lookup after a warm-up. */
async function readsPerGet(engine: LsmEngine, keyOf: (random: Prng) => number): Promise<number> {
  const random = new Prng(1);
  let before = 0;
  for (let i = -GETS; i < GETS; i++) {
    if (i === 0) before = engine.stats().fileReads;
    const key = keyOf(random);
    using snapshot = engine.snapshot();
    const version = await runRead(engine, snapshot, () => snapshot.nearest?.(CF.write, keyAt(key, 9), 8)?.value()[0]);
    assert.equal(
      version ?? -1,
      [2, 202, 206, 214].findLastIndex((step) => key % step === 0),
    );
  }
  return (engine.stats().fileReads - before) / GETS;
}

const present = (random: Prng): number => 2 * random.int(0, KEYS - 1);
const absent = (random: Prng): number => present(random) + 1;

test('point reads: cost about one file read if the filters exceed the block cache', async () => {
  const engine = await open(64 * 1024);
  for (const keyOf of [present, absent, present]) {
    const reads = await readsPerGet(engine, keyOf);
    assert.ok(reads < 1.1, `${reads} reads for a key that is ${keyOf.name}`);
  }
  await engine.close();
});

test('point reads: an evicted filter is loaded again when absent keys are sought', async () => {
  const engine = await open(256 * 1024);
  await readsPerGet(engine, present);
  const last = engine.version.level(CF.write, 6);
  assert.ok(last.some(({ table }) => table.meta !== undefined && table.meta.filter === undefined));
  const reads = await readsPerGet(engine, absent);
  assert.ok(reads < 0.05, `${reads} reads`);
  await engine.close();
});

test('point reads: a newer version saves the read of the older ones', async () => {
  const engine = await open(64 * 1024);
  await readsPerGet(engine, present);
  for (const file of engine.version.files())
    for (const block of file.table.blocks) if (block) engine.cache.remove(block);
  const before = engine.stats().fileReads;
  using snapshot = engine.snapshot();
  await runRead(engine, snapshot, () => snapshot.nearest?.(CF.write, keyAt(0, 9), 8));
  assert.equal(engine.stats().fileReads - before, 1);
  await engine.close();
});
