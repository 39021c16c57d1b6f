import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromLatin1, latin1, Prng } from '@tessera/base';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { CF, type EngineIterator, runRead } from '../../kv-engine.ts';
import { readCounts } from '../../read-counts.ts';
import { WriteBatch } from '../../write-batch.ts';
import { LsmEngine } from '../lsm-engine.ts';
import type { LsmOptions } from '../options.ts';
import { PAUSE_EVERY } from './dead-keys.ts';

const SEEDS = Number(process.env['TESSERA_SEEDS'] ?? 4);
const keyOf = (i: number): string => `k${String(i).padStart(6, '0')}`;

/** Opens an engine without a block cache, so every block misses at first. */
async function open(more: Partial<LsmOptions> = {}): Promise<LsmEngine> {
  return await LsmEngine.open({
    directory: '/db',
    disk: new MemoryDisk(),
    tasks: microtasks,
    blockCacheBytes: 0,
    blockBytes: 512,
    tableBytes: 16 * 1024,
    automaticCompaction: false,
    ...more,
  });
}

function fill(engine: LsmEngine, from: number, to: number): void {
  const batch = new WriteBatch();
  for (let i = from; i < to; i++) batch.put(CF.default, fromLatin1(keyOf(i)), fromLatin1(`v${i}`));
  engine.write(batch);
}

function walk(iterator: EngineIterator, backward: boolean, limit: number, from?: string): string[] {
  const found: string[] = [];
  if (from !== undefined) {
    if (backward) iterator.seekForPrev(fromLatin1(from));
    else iterator.seek(fromLatin1(from));
  } else if (backward) iterator.seekToLast();
  else iterator.seekToFirst();
  while (iterator.valid && found.length < limit) {
    found.push(latin1(iterator.key()));
    if (backward) iterator.prev();
    else iterator.next();
  }
  return found;
}

async function scan(engine: LsmEngine, backward: boolean, limit = Number.POSITIVE_INFINITY, from?: string) {
  using snapshot = engine.snapshot();
  return await runRead(engine, snapshot, () => {
    using iterator = snapshot.iterator(CF.default);
    return walk(iterator, backward, limit, from);
  });
}

test('dead keys: skipping a deleted range reads few blocks, in both directions, on disk and in memory', async () => {
  const engine = await open();
  fill(engine, 0, 20_000);
  await engine.compactRange(CF.default);
  fill(engine, 20_000, 30_000);
  const batch = new WriteBatch();
  batch.deleteRange(CF.default, fromLatin1(keyOf(5)), fromLatin1(keyOf(29_990)));
  engine.write(batch);
  // This key is inside the deleted range, but newer than the deletion.
  fill(engine, 15_000, 15_001);
  for (const flushed of [false, true]) {
    if (flushed) await engine.flush();
    const before = engine.stats().blockLoads;
    assert.deepEqual(await scan(engine, false, 7), [0, 1, 2, 3, 4, 15_000, 29_990].map(keyOf));
    const back = [...Array.from({ length: 10 }, (_, i) => 29_999 - i), 15_000, 4].map(keyOf);
    assert.deepEqual(await scan(engine, true, 12), back);
    const loads = engine.stats().blockLoads - before;
    // Allow two blocks per covered file, and one per level for the live rows.
    assert.ok(loads < 200, `${loads} loads`);
    const { keys } = engine.approximateStats(CF.default);
    assert.ok(keys < 1000, `about ${keys} keys are left`);
  }
  await engine.close();
});

test('dead keys: a scan yields after a bounded number of dead keys', async () => {
  const engine = await open({ memtableBytes: 64 << 20 });
  const KEYS = 50_000;
  const passed = (): number => readCounts.deletesSkipped + readCounts.keysSkipped;
  fill(engine, 0, 1);
  fill(engine, KEYS - 1, KEYS);
  using before = engine.snapshot();
  fill(engine, 1, KEYS - 1);
  const batch = new WriteBatch();
  for (let i = 1; i < KEYS - 1; i++) batch.delete(CF.default, fromLatin1(keyOf(i)));
  engine.write(batch);
  using after = engine.snapshot();
  // The keys in between are too new for the first snapshot, and deleted for the second.
  for (const snapshot of [before, after]) {
    for (const backward of [false, true]) {
      let longest = 0;
      let all = 0;
      const found = await runRead(engine, snapshot, () => {
        const start = passed();
        try {
          using iterator = snapshot.iterator(CF.default);
          return walk(iterator, backward, KEYS);
        } finally {
          longest = Math.max(longest, passed() - start);
          all += passed() - start;
        }
      });
      const both = [keyOf(0), keyOf(KEYS - 1)];
      assert.deepEqual(found, backward ? both.reverse() : both);
      assert.ok(longest <= 1.1 * PAUSE_EVERY, `${longest} keys in one piece`);
      assert.ok(all < 2.2 * KEYS, `${all} keys in all: a run leaps over what those before it have passed`);
    }
  }
  await engine.close();
});

test('dead keys: a read that restarts after a pause passes a key with very many newer versions', async () => {
  for (const backward of [false, true]) {
    const engine = await open();
    fill(engine, 0, 3);
    {
      using snapshot = engine.snapshot();
      // The key is written and deleted as a hot lock is, because puts alone would overwrite each other in place.
      const deletion = new WriteBatch();
      deletion.delete(CF.default, fromLatin1(keyOf(1)));
      for (let i = 0; i < 2 * PAUSE_EVERY; i++) {
        fill(engine, 1, 2);
        engine.write(deletion);
      }
      let attempts = 0;
      const found = await runRead(engine, snapshot, () => {
        assert.ok(++attempts < 10, 'each attempt makes progress');
        using iterator = snapshot.iterator(CF.default);
        return walk(iterator, backward, 3);
      });
      assert.deepEqual(found, (backward ? [2, 1, 0] : [0, 1, 2]).map(keyOf));
    }
    await engine.close();
  }
});

test('dead keys: scans in both directions match a model under random deletions', async () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const random = new Prng(seed);
    const gapKeysMin = random.pick([1, 8, 64]);
    const engine = await open({
      memtableBytes: 64 * 1024,
      memtablesMax: 1000,
      blockBytes: 2048,
      gapKeysMin,
      // This leaves SST files of many different ages.
      ...(random.chance(0.5)
        ? { automaticCompaction: true, tableBytes: 2048, levelBaseBytes: 8192, blockBytes: 512 }
        : {}),
      levelSizeFactor: 2,
      level0CompactionTrigger: 2,
    });
    const KEYS = 1500;
    const model = new Set<string>();
    const deleteRange = (): void => {
      const from = random.int(0, KEYS);
      const to = random.int(from, Math.min(KEYS, from + random.pick([10, 300, KEYS])));
      const batch = new WriteBatch();
      batch.deleteRange(CF.default, fromLatin1(keyOf(from)), fromLatin1(keyOf(to)));
      engine.write(batch);
      for (let i = from; i < to; i++) model.delete(keyOf(i));
    };
    const change = (): void => {
      const from = random.int(0, KEYS);
      const to = Math.min(KEYS, from + random.pick([1, 200, 1500]));
      const batch = new WriteBatch();
      const deletes = random.chance(0.5);
      for (let i = from; i < to; i++) {
        const key = keyOf(i);
        if (deletes) batch.delete(CF.default, fromLatin1(key));
        else batch.put(CF.default, fromLatin1(key), fromLatin1(key));
        if (deletes) model.delete(key);
        else model.add(key);
      }
      engine.write(batch);
    };
    for (let step = 0; step < 40; step++) {
      if (random.chance(0.3)) deleteRange();
      else change();
      if (random.chance(0.2)) await engine.flush();
      if (random.chance(0.1)) await engine.compactRange(CF.default);
      if (!random.chance(0.3)) continue;
      const keys = [...model].sort();
      const from = keyOf(random.int(0, KEYS));
      assert.deepEqual(await scan(engine, false), keys, `seed ${seed}, step ${step}`);
      assert.deepEqual(await scan(engine, true), keys.toReversed(), `seed ${seed}, step ${step}, backward`);
      const after = keys.filter((key) => key >= from);
      assert.deepEqual(
        await scan(engine, false, 5, from),
        after.slice(0, 5),
        `seed ${seed}, step ${step}, from ${from}`,
      );
      const before = keys.filter((key) => key <= from).toReversed();
      assert.deepEqual(await scan(engine, true, 5, from), before.slice(0, 5), `seed ${seed}, step ${step}, to ${from}`);
    }
    await engine.close();
  }
});

test('dead keys: the space of SST files that a range deletion mostly covers is reclaimed', async () => {
  const engine = await open({ automaticCompaction: true, tableBytes: 1 << 20, memtableBytes: 4 << 20 });
  const bytes = (): number => [...engine.version.files()].reduce((sum, file) => sum + file.sizeBytes, 0);
  for (const isDeep of [false, true]) {
    fill(engine, 0, 20_000);
    await engine.flush();
    if (isDeep) for (let i = 0; i < 3; i++) await engine.compactRange(CF.default);
    const full = bytes();
    const batch = new WriteBatch();
    batch.deleteRange(CF.default, fromLatin1(keyOf(100)), fromLatin1(keyOf(19_900)));
    engine.write(batch);
    await engine.flush();
    await engine.settle();
    assert.ok(bytes() < full / 10, `${bytes()} of ${full} bytes are left`);
    assert.equal((await scan(engine, false)).length, 200);
  }
  await engine.close();
});
