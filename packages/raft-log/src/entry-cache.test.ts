import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createMemoryEnv } from '@tessera/env/memory';
import { RaftLog } from './raft-log.ts';

const BYTES = 1000;

test('entry cache: stays within its budget, evicts the oldest first, and evicted entries are read from disk', async () => {
  const cacheBytes = 10 * BYTES;
  const log = await RaftLog.open(createMemoryEnv({ seed: 1 }), {
    directory: '/log',
    segmentBytes: 1 << 16,
    cacheBytes,
  });
  for (let index = 1; index <= 50; index++) {
    log.append(1 + (index % 2), [{ index: Math.ceil(index / 2), term: 1, data: new Uint8Array(BYTES).fill(index) }]);
    // Entries that are not on disk cannot be evicted.
    assert.ok(log.cache.bytes <= cacheBytes + BYTES, `${log.cache.bytes}`);
    await log.flushed();
    assert.ok(log.cache.bytes <= cacheBytes, `${log.cache.bytes}`);
  }
  assert.equal(log.cache.bytes, cacheBytes);
  assert.equal(log.entries(1, 21, 26)?.length, 5);
  assert.equal(log.entries(1, 20, 26), undefined);
  const [oldest] = await log.load(1, 1, 2);
  assert.deepEqual(oldest?.data, new Uint8Array(BYTES).fill(2));
  assert.equal(log.cache.bytes, cacheBytes);
  await log.close();
});

test('entry cache: an evicted entry is read without the rest of its batch, also after a restart', async () => {
  const env = createMemoryEnv({ seed: 1 });
  const open = env.disk.open.bind(env.disk);
  let readBytes = 0;
  env.disk.open = async (...args) => {
    const file = await open(...args);
    const read = file.read.bind(file);
    file.read = (target, position) => {
      readBytes += target.length;
      return read(target, position);
    };
    return file;
  };
  const options = { directory: '/log', cacheBytes: 0 };
  const regions = Array.from({ length: 200 }, (_, i) => i + 1);
  let log = await RaftLog.open(env, options);
  for (const region of regions) log.append(region, [{ index: 1, term: 1, data: new Uint8Array(BYTES).fill(region) }]);
  await log.flushed();
  for (let start = 0; start < 2; start++) {
    log.evictCache();
    readBytes = 0;
    for (const region of regions) {
      assert.deepEqual((await log.load(region, 1, 2))[0]?.data, new Uint8Array(BYTES).fill(region));
    }
    assert.equal(readBytes, regions.length * BYTES);
    await log.close();
    log = await RaftLog.open(env, options);
  }
  await log.close();
});

test('entry cache: memory pressure evicts everything except entries that are not on disk yet', async () => {
  const log = await RaftLog.open(createMemoryEnv({ seed: 1 }), { directory: '/log', segmentBytes: 1 << 16 });
  const append = (index: number) => log.append(1, [{ index, term: 1, data: new Uint8Array(BYTES).fill(index) }]);
  append(1);
  append(2);
  await log.flushed();
  append(3);
  assert.equal(log.evictCache(), 2 * BYTES);
  assert.equal(log.cache.bytes, BYTES);
  assert.equal(log.entries(1, 3, 4)?.length, 1);
  const [first] = await log.load(1, 1, 2);
  assert.deepEqual(first?.data, new Uint8Array(BYTES).fill(1));
  await log.flushed();
  assert.equal(log.evictCache(), BYTES);
  await log.close();
});

test('entry cache: entries are evicted when released, but not before they are on disk', async () => {
  const log = await RaftLog.open(createMemoryEnv({ seed: 1 }), { directory: '/log', segmentBytes: 1 << 20 });
  const append = (index: number, bytes: number) =>
    log.append(1, [{ index, term: 1, data: new Uint8Array(bytes).fill(index) }]);
  const cached = () => [1, 2, 3, 4].filter((index) => log.entries(1, index, index + 1) !== undefined);
  append(1, 5 * BYTES);
  append(2, BYTES);
  await log.flushed();
  append(3, 5 * BYTES);
  append(4, 5 * BYTES);
  log.release(1, 3);
  assert.deepEqual(cached(), [3, 4]);
  await log.flushed();
  log.release(1, 3);
  assert.deepEqual([cached(), log.cache.bytes], [[4], 5 * BYTES]);
  const [third] = await log.load(1, 3, 4);
  assert.deepEqual(third?.data, new Uint8Array(5 * BYTES).fill(3));
  assert.equal(log.evictCache(), 5 * BYTES);
  await log.close();
});

test('entry cache: an old entry is still found and evicted after thousands of later ones were released', async () => {
  const log = await RaftLog.open(createMemoryEnv({ seed: 1 }), { directory: '/log', segmentBytes: 1 << 24 });
  log.append(2, [{ index: 1, term: 1, data: new Uint8Array(BYTES) }]);
  const data = new Uint8Array(5 * BYTES);
  for (let index = 1; index <= 3000; index++) {
    log.append(1, [{ index, term: 1, data }]);
    if (index % 100 !== 0) continue;
    await log.flushed();
    log.release(1, index);
  }
  assert.equal(log.entries(2, 1, 2)?.length, 1);
  assert.deepEqual([log.evictCache(), log.cache.bytes], [BYTES, 0]);
  await log.close();
});

test('entry cache: compacted entries and those of a removed region are evicted', async () => {
  const log = await RaftLog.open(createMemoryEnv({ seed: 1 }), { directory: '/log', segmentBytes: 1 << 16 });
  const entries = [1, 2, 3].map((index) => ({ index, term: 1, data: new Uint8Array(BYTES) }));
  for (const region of [1, 2]) log.append(region, entries);
  await log.flushed();
  log.compact(1, 3);
  log.remove(2);
  assert.deepEqual([log.cache.bytes, log.entries(1, 3, 4)?.length], [BYTES, 1]);
  await log.close();
});
