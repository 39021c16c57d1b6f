import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { createMemoryEnv, MemoryDisk } from '@tessera/env/memory';
import { segmentFileName } from './format.ts';
import { RaftLog } from './raft-log.ts';

const SEGMENT = 1 << 16;
const BYTES = 1000;

test('raft log: a trim rewrites and frees mostly dead segments, and stops at one with more live data', async () => {
  const env = createMemoryEnv({ seed: 1 });
  const options = { directory: '/log', segmentBytes: SEGMENT };
  let log = await RaftLog.open(env, options);
  // An idle region with its state and entry in the first segment, and a busy region whose log is compacted.
  log.putState(1, new Uint8Array(10).fill(7));
  log.append(1, [{ index: 1, term: 1, data: new Uint8Array(BYTES).fill(1) }]);
  const write = async (from: number, to: number): Promise<void> => {
    for (let index = from; index < to; index++) {
      log.append(2, [{ index, term: 1, data: new Uint8Array(BYTES).fill(index) }]);
      await log.flushed();
    }
  };
  await write(1, 400);
  const before = log.totalBytes;
  await log.trim(2 * SEGMENT, 4 * BYTES);
  assert.equal(log.totalBytes, before, 'all of it is live');
  log.compact(2, 300);
  await log.flushed();
  await log.trim(2 * SEGMENT, 4 * BYTES);
  assert.ok(log.totalBytes < before / 2 && log.totalBytes > 2 * SEGMENT, `${log.totalBytes} of ${before}`);
  log.compact(2, 390);
  await log.flushed();
  await log.trim(2 * SEGMENT, 4 * BYTES);
  assert.ok(log.totalBytes <= 2 * SEGMENT, `${log.totalBytes}`);
  await log.close();
  log = await RaftLog.open(env, options);
  assert.deepEqual(log.state(1), new Uint8Array(10).fill(7));
  assert.deepEqual((await log.load(1, 1, 2))[0]?.data, new Uint8Array(BYTES).fill(1));
  assert.deepEqual([log.firstIndex(2), log.lastIndex(2)], [390, 399]);
  await write(400, 500);
  await log.close();
});

for (const cached of [true, false]) {
  test(`raft log: a trim reads ${cached ? 'no cached entry' : 'a batch once for all its regions'}`, async () => {
    const env = createMemoryEnv({ seed: 1 });
    let readBytes = 0;
    const open = env.disk.open.bind(env.disk);
    env.disk.open = async (...args) => {
      const file = await open(...args);
      const read = file.read.bind(file);
      file.read = (into, offset) => {
        readBytes += into.length;
        return read(into, offset);
      };
      return file;
    };
    const options = { directory: '/log', segmentBytes: SEGMENT };
    let log = await RaftLog.open(env, options);
    const idle = Array.from({ length: 50 }, (_, i) => 10 + i);
    for (const region of idle) {
      log.append(region, [{ index: 1, term: 1, head: Uint8Array.of(0), data: Uint8Array.of(region) }]);
    }
    for (let index = 1; index <= 10; index++) {
      log.append(2, [{ index, term: 1, data: new Uint8Array(SEGMENT / 2) }]);
      await log.flushed();
    }
    log.compact(2, 11);
    await log.flushed();
    if (!cached) log.evictCache();
    readBytes = 0;
    const purged = log.purge(2 * SEGMENT);
    // The entries are evicted after the purge has found them in the cache.
    log.evictCache();
    await purged;
    assert.ok(log.totalBytes <= 2 * SEGMENT, `${log.totalBytes}`);
    assert.ok(cached ? readBytes === 0 : readBytes > 0 && readBytes < SEGMENT, `${readBytes} bytes were read`);
    const check = async (): Promise<void> => {
      for (const region of idle) {
        const [entry] = await log.load(region, 1, 2);
        assert.deepEqual([...(entry?.head ?? []), ...(entry?.data ?? [])], [0, region]);
      }
    };
    await check();
    await log.close();
    log = await RaftLog.open(env, options);
    await check();
    await log.close();
  });
}

for (const hasBadSector of [false, true]) {
  const name = hasBadSector ? 'passes a bad sector between live batches' : 'reads adjacent batches together';
  test(`raft log: a trim of many evicted entries ${name}, and rewrites them in several batches`, async () => {
    const disk = new MemoryDisk();
    let reads = 0;
    const open = disk.open.bind(disk);
    disk.open = async (...args) => {
      const file = await open(...args);
      const read = file.read.bind(file);
      file.read = (into, offset) => {
        reads++;
        return read(into, offset);
      };
      return file;
    };
    const env = { ...createMemoryEnv({ seed: 1 }), disk };
    const options = { directory: '/log', segmentBytes: 512 << 10 };
    let log = await RaftLog.open(env, options);
    const idle = Array.from({ length: 600 }, (_, i) => 10 + i);
    // Each batch takes one sector after the header. The second one has no live data.
    for (const region of [10, 9, ...idle.slice(1)]) {
      log.append(region, [{ index: 1, term: 1, data: Uint8Array.of(region >> 8, region) }]);
      await log.flushed();
    }
    log.remove(9);
    log.append(2, [{ index: 1, term: 1, data: new Uint8Array(400 << 10) }]);
    await log.flushed();
    log.evictCache();
    if (hasBadSector) disk.badSectorsOf(`/log/${segmentFileName(1)}`).add(2 * 512);
    reads = 0;
    const batches = log.syncedSequence;
    await log.purge(options.segmentBytes * 1.5);
    assert.equal(await disk.stat(`/log/${segmentFileName(1)}`), undefined);
    if (!hasBadSector) assert.equal(reads, 2);
    assert.deepEqual([log.syncedSequence - batches, log.cache.bytes], [3, 0]);
    await log.close();
    log = await RaftLog.open(env, options);
    for (const region of idle)
      assert.deepEqual((await log.load(region, 1, 2))[0]?.data, Uint8Array.of(region >> 8, region));
    await log.close();
  });
}

test('raft log: a log that grows slowly keeps its recycled files, and an idle one deletes them', async () => {
  const env = createMemoryEnv({ seed: 1 });
  const log = await RaftLog.open(env, { directory: '/log', segmentBytes: SEGMENT });
  let index = 1;
  const append = async (bytes: number): Promise<void> => {
    log.append(1, [{ index: index++, term: 1, data: new Uint8Array(bytes) }]);
    await log.flushed();
  };
  const recycledAfterCheck = async (): Promise<boolean> => {
    await log.dropUnusedFiles();
    return (await env.disk.list('/log')).some((name) => name.endsWith('.recycled'));
  };
  for (let i = 0; i < 6; i++) await append(SEGMENT / 2);
  log.compact(1, index);
  await log.flushed();
  await log.purge(SEGMENT);
  for (let i = 0; i < 3; i++) {
    await append(SEGMENT / 16);
    assert.equal(await recycledAfterCheck(), true);
  }
  await append(10);
  assert.equal(await recycledAfterCheck(), false);
  await log.close();
});

test('raft log: rewriteAll leaves no earlier file and loses nothing, concurrently with appends and purges', async () => {
  for (let seed = 1; seed <= 12; seed++) {
    const prng = new Prng(seed);
    const env = createMemoryEnv({ seed });
    const options = { directory: '/log', segmentBytes: SEGMENT, cacheBytes: 4 * BYTES };
    let log = await RaftLog.open(env, options);
    const written: Uint8Array[] = [];
    const append = (): Promise<void> => {
      for (let count = prng.chance(0.05) ? 700 : 1; count > 0; count--) {
        const data = prng.fill(new Uint8Array(prng.int(1, count > 1 ? 9 : 4 * BYTES)));
        log.append(1, [{ index: written.push(data), term: 1, data }]);
      }
      return log.flushed();
    };
    for (let index = 1; index < (seed - 1) * 10; index++) {
      log.append(2, [{ index, term: 1, data: Buffer.alloc(8 * BYTES, 'secret') }]);
      await append();
    }
    log.remove(2);
    await log.purge(4 * SEGMENT);
    let isDone = false;
    const all = Promise.all([log.purge(3 * SEGMENT), log.rewriteAll(), log.purge(SEGMENT)]).finally(() => {
      isDone = true;
    });
    while (!isDone) await append();
    await all;
    await log.close();
    for (const name of await env.disk.list('/log')) {
      assert.notEqual(name, segmentFileName(1));
      assert.ok(!Buffer.from(await env.disk.readFile(`/log/${name}`)).includes('secret'), `seed ${seed}: ${name}`);
    }
    log = await RaftLog.open(env, options);
    assert.deepEqual(
      (await log.load(1, 1, written.length + 1)).map(({ data }) => data),
      written,
    );
    await log.close();
  }
});

test('raft log: purges of drawn live and dead data stop writing, and leave at most twice the live data', async () => {
  for (let seed = 1; seed <= 20; seed++) {
    const prng = new Prng(seed);
    const log = await RaftLog.open(createMemoryEnv({ seed }), { directory: '/log', segmentBytes: SEGMENT });
    const liveShare = prng.pick([0.1, 0.4, 0.7, 1]);
    let liveBytes = 0;
    for (let region = 1; region <= 150; region++) {
      const data = prng.fill(new Uint8Array(prng.int(1, 10 * BYTES)));
      if (seed % 4 === 0) log.putState(region, data);
      else log.append(region, [{ index: 1, term: 1, data }]);
      if (region < 20 || prng.chance(liveShare)) liveBytes += data.length;
      else log.remove(region);
      await log.flushed();
    }
    const batchesAfterPurges = async (): Promise<number> => {
      for (let i = 0; i < 4; i++) await Promise.all([log.purge(2 * SEGMENT), log.trim(SEGMENT, 4 * SEGMENT)]);
      return log.syncedSequence;
    };
    assert.equal(await batchesAfterPurges(), await batchesAfterPurges(), `seed ${seed}`);
    assert.ok(log.totalBytes <= 2 * liveBytes + 2 * SEGMENT, `seed ${seed}: ${log.totalBytes} for ${liveBytes}`);
    await log.close();
  }
});
