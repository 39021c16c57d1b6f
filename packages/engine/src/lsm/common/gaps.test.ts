import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromLatin1, latin1, Prng } from '@tessera/base';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { CF, runRead } from '../../kv-engine.ts';
import { readCounts } from '../../read-counts.ts';
import { WriteBatch } from '../../write-batch.ts';
import { LsmEngine } from '../lsm-engine.ts';
import type { LsmOptions } from '../options.ts';
import { SstBuilder } from '../table/table-builder.ts';
import { Gaps } from './gaps.ts';

const keyOf = (i: number): string => `k${String(i).padStart(6, '0')}`;

async function open(more: Partial<LsmOptions> = {}): Promise<LsmEngine & AsyncDisposable> {
  const engine = await LsmEngine.open({
    directory: '/db',
    disk: new MemoryDisk(),
    tasks: microtasks,
    automaticCompaction: false,
    ...more,
  });
  return Object.assign(engine, { [Symbol.asyncDispose]: () => engine.close() });
}

function write(engine: LsmEngine, from: number, to: number, isDelete = false): void {
  const batch = new WriteBatch();
  for (let i = from; i < to; i++) {
    if (isDelete) batch.delete(CF.default, fromLatin1(keyOf(i)));
    else batch.put(CF.default, fromLatin1(keyOf(i)), fromLatin1('value'));
  }
  engine.write(batch);
}

/** Returns the first or last rows, and the number of dead keys skipped to reach them. */
async function scan(engine: LsmEngine, wanted: number, backward = false): Promise<{ keys: string[]; passed: number }> {
  using snapshot = engine.snapshot();
  const before = readCounts.deletesSkipped + readCounts.keysSkipped;
  const keys = await runRead(engine, snapshot, () => {
    using iterator = snapshot.iterator(CF.default);
    const found: string[] = [];
    if (backward) iterator.seekToLast();
    else iterator.seekToFirst();
    while (iterator.valid && found.length < wanted) {
      found.push(latin1(iterator.key()));
      if (backward) iterator.prev();
      else iterator.next();
    }
    return found;
  });
  return { keys, passed: readCounts.deletesSkipped + readCounts.keysSkipped - before };
}

/** Waits until the microtasks of the engine, disk and scanner have finished. */
const quiet = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test('gaps: match a per-key model', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const random = new Prng(seed);
    const gaps = new Gaps();
    const known = new Map<number, number>();
    for (let sequence = 1; sequence < 60; sequence++) {
      const first = random.int(0, 90);
      const end = first + random.int(1, 30);
      gaps.add(CF.default, { first: keyOf(first), end: keyOf(end), sequence });
      for (let i = first; i < end; i++) known.set(i, sequence);
      for (let i = 0; i < 130; i++) {
        const found = gaps.find(CF.default, keyOf(i), sequence);
        assert.equal(found?.sequence, known.get(i), `seed ${seed}: key ${i} at ${sequence}`);
        assert.equal(gaps.find(CF.lock, keyOf(i), sequence), undefined);
      }
      // A reader that is older than the gap must not use it.
      assert.equal(gaps.find(CF.default, keyOf(first), sequence - 1), undefined);
    }
  }
});

async function readBehindDeletions(memtableBytes: number): Promise<void> {
  const KEYS = 40_000;
  await using engine = await open({ memtableBytes, memtablesMax: 1000, gapKeysMin: 64 });
  write(engine, 0, KEYS + 20);
  await engine.compactRange(CF.default);
  for (let i = 10; i < KEYS + 10; i += 1000) {
    write(engine, i, i + 1000, true);
    await quiet();
  }
  const expected = [...Array.from({ length: 10 }, (_, i) => i), KEYS + 10, KEYS + 11].map(keyOf);
  const back = [...Array.from({ length: 10 }, (_, i) => KEYS + 19 - i), 9, 8].map(keyOf);
  const check = async (state: string): Promise<void> => {
    const [forward, backward] = [await scan(engine, 12), await scan(engine, 12, true)];
    assert.deepEqual([forward.keys, backward.keys], [expected, back], state);
    const most = Math.max(forward.passed, backward.passed);
    assert.ok(most < KEYS / 10, `${state}: ${most} keys passed`);
  };
  await check('in memory');
  await engine.flush();
  await check('flushed');
  // Write newer keys next to the gap, and one inside it.
  write(engine, KEYS + 20, KEYS + 30);
  write(engine, KEYS / 2, KEYS / 2 + 1);
  await engine.flush();
  expected.splice(10, 2, keyOf(KEYS / 2), keyOf(KEYS + 10));
  back.splice(0, 12, ...Array.from({ length: 12 }, (_, i) => keyOf(KEYS + 29 - i)));
  await check('with a row in it');
}

test('gaps: the first read after point deletes skips few keys, in every layout and direction', async () => {
  await readBehindDeletions(64 << 20);
  // Many memtables fill up before the last key is deleted.
  await readBehindDeletions(256 << 10);
});

test('gaps: scattered or unordered deletes cost only two occasional short reads', async () => {
  const random = new Prng(1);
  const KEYS = 20_000;
  await using engine = await open();
  write(engine, 0, KEYS);
  const before = readCounts.deletesSkipped + readCounts.keysSkipped;
  for (let i = 0; i < KEYS / 2; i++) {
    const key = random.int(0, KEYS / 2) * 2;
    write(engine, key, key + 1, true);
    if (i % 500 === 0) await quiet();
  }
  await quiet();
  const passed = readCounts.deletesSkipped + readCounts.keysSkipped - before;
  assert.ok(passed < 100, `${passed} keys passed`);
});

test('gaps: ingested rows are visible even if a read during the ingestion found the range empty', async () => {
  const disk = new MemoryDisk();
  await using engine = await open({ disk, gapKeysMin: 1 });
  write(engine, 0, 100);
  write(engine, 1, 99, true);
  const builder = new SstBuilder(CF.default, {
    blockBytes: 512,
    restartInterval: 4,
    bloomBitsPerKey: 10,
    compression: 'none',
    sampleEveryBytes: 512,
  });
  for (let i = 40; i < 60; i++) {
    const key = fromLatin1(keyOf(i));
    builder.add(key, 0, key.length, 0, 1, key, 0, key.length);
  }
  builder.finish();
  await (await disk.open('/external', 'create')).write(builder.drain(), 0);
  let done = false;
  const ingestion = engine.ingest([{ cf: CF.default, path: '/external' }]).then(() => {
    done = true;
  });
  let reads = 0;
  for (; !done; reads++) {
    const { keys } = await scan(engine, 100);
    assert.ok(keys.length === 2 || keys.length === 22, `${keys.length} rows`);
  }
  await ingestion;
  assert.ok(reads > 5, 'reads were beside the ingestion');
  assert.equal((await scan(engine, 100)).keys.length, 22);
  assert.equal((await scan(engine, 100, true)).keys.length, 22);
});

/** Deletes and writes adjacent keys. Compactions then mix entries newer than a gap with older ones in one file. */
async function history(seed: number): Promise<void> {
  const KEYS = 400;
  const random = new Prng(seed);
  await using engine = await open({
    automaticCompaction: true,
    memtableBytes: 1 << 16,
    memtablesMax: 1000,
    blockBytes: 128,
    levelSizeFactor: 3,
    tableBytes: random.pick([512, 2048]),
    levelBaseBytes: random.pick([1024, 4096]),
    level0CompactionTrigger: random.pick([1, 2]),
    gapKeysMin: random.pick([8, 16]),
    garbage: { tombstonesMin: 1e9, tombstonesPercent: 100, redundantMin: 1e9, redundantPercent: 100 },
  });
  const model = new Set<string>();
  for (let step = 0; step < 60; step++) {
    const from = random.int(0, KEYS);
    const kind = random.int(0, 3);
    const to = Math.min(KEYS, from + (kind === 0 ? 150 : kind === 1 ? 100 : random.int(1, 10)));
    write(engine, from, to, kind === 0);
    for (let i = from; i < to; i++) {
      if (kind === 0) model.delete(keyOf(i));
      else model.add(keyOf(i));
    }
    if (random.chance(0.5)) {
      await engine.flush();
      if (random.chance(0.7)) await engine.settle();
    }
    const backward = random.chance(0.3);
    const expected = [...model].sort();
    if (backward) expected.reverse();
    assert.deepEqual((await scan(engine, KEYS, backward)).keys, expected, `seed ${seed}, step ${step}`);
  }
}

test('gaps: entries older than a gap stay hidden in SST files that also have newer ones', async () => {
  for (const seed of [1, 6, 11]) await history(seed);
});
