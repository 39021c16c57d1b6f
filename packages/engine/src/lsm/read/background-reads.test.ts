import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fromLatin1, latin1, Prng } from '@tessera/base';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { job } from '../../../../../tests/support/read-range-job.ts';
import { CF, type EngineSnapshot, type IteratorOptions, runRead } from '../../kv-engine.ts';
import { readCounts } from '../../read-counts.ts';
import { WriteBatch } from '../../write-batch.ts';
import { LsmEngine } from '../lsm-engine.ts';
import { ReaderCache } from './reader-cache.ts';

const bytes = fromLatin1;
const keyOf = (i: number): string => `k${String(i).padStart(4, '0')}`;
const KEYS = 1000;

function openOn(disk: MemoryDisk): Promise<LsmEngine> {
  return LsmEngine.open({
    directory: '/db',
    disk,
    tasks: microtasks,
    memtableBytes: 1 << 20,
    blockBytes: 512,
    tableBytes: 16 * 1024,
    levelBaseBytes: 32 * 1024,
    levelSizeFactor: 4,
    blobs: { mode: 'normal', minBytes: 600 },
  });
}

async function onTheLoop(engine: LsmEngine, snapshot: EngineSnapshot, lower: string, upper: string): Promise<string[]> {
  return await runRead(engine, snapshot, () => {
    const rows: string[] = [];
    using iterator = snapshot.iterator(CF.default, { lower: bytes(lower), upper: bytes(upper) });
    for (iterator.seekToFirst(); iterator.valid; iterator.next())
      rows.push(`${latin1(iterator.key())}=${latin1(iterator.value())}`);
    return rows;
  });
}

function writeSome(engine: LsmEngine, random: Prng, count: number): void {
  const batch = new WriteBatch();
  for (let i = 0; i < count; i++) {
    const key = random.int(0, KEYS);
    if (random.chance(0.01)) batch.deleteRange(CF.default, bytes(keyOf(key)), bytes(keyOf(key + 30)));
    else if (random.chance(0.2)) batch.delete(CF.default, bytes(keyOf(key)));
    else batch.put(CF.default, bytes(keyOf(key)), bytes(`${i}-${'v'.repeat(random.chance(0.05) ? 900 : 60)}`));
  }
  engine.write(batch);
}

it('background read: returns the snapshot data despite later writes, flushes and compactions', async () => {
  for (let seed = 1; seed <= 3; seed++) {
    const random = new Prng(seed);
    const engine = await openOn(new MemoryDisk());
    const held: { snapshot: EngineSnapshot; expected: string[]; range: readonly [string, string] }[] = [];
    for (let round = 0; round < 6; round++) {
      writeSome(engine, random, random.int(1, 700));
      if (random.chance(0.5)) await engine.flush();
      if (random.chance(0.2)) await engine.settle();
      const from = random.int(0, KEYS);
      const range = [keyOf(from), keyOf(random.int(from, KEYS + 1))] as const;
      const snapshot = engine.snapshot();
      held.push({ snapshot, range, expected: await onTheLoop(engine, snapshot, ...range) });
    }
    for (const { snapshot, expected, range } of held) {
      const [lower, upper] = range;
      const input = { lower, upper, pageRows: random.int(1, 700) };
      const ranges = [{ cf: CF.default, lower: bytes(lower), upper: bytes(upper) }];
      assert.deepEqual(await engine.readInBackground(job, snapshot, ranges, input), expected, `seed ${seed}`);
      writeSome(engine, random, 50);
    }
    for (const { snapshot } of held) snapshot[Symbol.dispose]();
    await engine.close();
  }
});

for (const compression of ['none', 'zstd'] as const) {
  it(`background read: returns large values that are not in blob files (${compression})`, async () => {
    const random = new Prng(1);
    const options = { directory: '/db', disk: new MemoryDisk(), tasks: microtasks, automaticCompaction: false };
    const engine = await LsmEngine.open({ ...options, compression: [compression] });
    const model = new Map<string, string>();
    for (let file = 0; file < 4; file++) {
      const batch = new WriteBatch();
      for (let i = 0; i < 40; i++) {
        const key = keyOf(random.int(0, 100));
        const value = `${file}-${'v'.repeat(random.chance(0.2) ? random.int(100_000, 700_000) : 5000)}`;
        model.set(key, value);
        batch.put(CF.default, bytes(key), bytes(value));
      }
      engine.write(batch);
      await engine.flush();
    }
    {
      using snapshot = engine.snapshot();
      const ranges = [{ cf: CF.default, lower: bytes('k'), upper: bytes('l') }];
      const found = await engine.readInBackground(job, snapshot, ranges, { lower: 'k', upper: 'l', pageRows: 3 });
      const expected = [...model].map(([key, value]) => `${key}=${value}`).sort();
      assert.ok(found.join() === expected.join(), 'the rows differ');
    }
    await engine.close();
  });
}

it('background read: reports a corrupt SST file and the engine continues', async () => {
  const disk = new MemoryDisk();
  const engine = await openOn(disk);
  for (let i = 0; i < 5; i++) writeSome(engine, new Prng(i), 1000);
  await engine.flush();
  const [file] = [...engine.version.files()];
  assert.ok(file !== undefined);
  const table = await disk.open(file.table.path, 'read-write');
  await table.write(new Uint8Array(64).fill(0x55), 100);
  await table.close();
  using snapshot = engine.snapshot();
  const ranges = [{ cf: CF.default, lower: bytes('a'), upper: bytes('z') }];
  const reading = engine.readInBackground(job, snapshot, ranges, { lower: 'a', upper: 'z', pageRows: 100 });
  await assert.rejects(reading, { code: 'KV:Engine:Corruption' });
  while (engine.damage.counts.replacedFiles === 0) await engine.settle();
  using later = engine.snapshot();
  const again = engine.readInBackground(job, later, ranges, { lower: 'a', upper: 'z', pageRows: 100 });
  await assert.rejects(again, { code: 'KV:Engine:Corruption', message: /are unreadable/ });
});

/** Reads in batches, and calls `between` after each. */
function inBatches(
  snapshot: EngineSnapshot,
  range: IteratorOptions,
  isReverse: boolean,
  between: () => void,
): string[] {
  const rows: string[] = [];
  using iterator = snapshot.iterator(CF.default, range);
  for (isReverse ? iterator.seekToLast() : iterator.seekToFirst(); iterator.valid; iterator.nextRows()) {
    const { keyBytes, valueSources, places, begin, end } = iterator.rows(100);
    for (let i = begin; i < end; i++) {
      const value = latin1(valueSources[i] as Uint8Array, places[4 * i + 2], places[4 * i + 3]);
      rows.push(`${latin1(keyBytes, places[4 * i], places[4 * i + 1])}=${value}`);
    }
    between();
  }
  return isReverse ? rows.reverse() : rows;
}

it('reader cache: reads the active memtable while it changes, without a flush, and keeps blocks but no files', async () => {
  const random = new Prng(1);
  const disk = new MemoryDisk();
  const engine = await LsmEngine.open({
    directory: '/db',
    disk,
    tasks: microtasks,
    memtableBytes: 16 << 20,
    gapKeysMin: 8,
  });
  const readerDisk = new MemoryDisk();
  let openFiles = 0;
  readerDisk.open = async (path, mode) => {
    openFiles++;
    return Object.assign(await disk.open(path, mode), { close: async () => void openFiles-- });
  };
  const cache = new ReaderCache({ disk: async () => readerDisk, pause: async () => {} });
  cache.blocks.resize(1 << 20);
  writeSome(engine, random, 2000);
  await engine.flush();
  for (let round = 0; round < 60; round++) {
    const [lower, upper] = round === 0 ? ['a', 'z'] : [keyOf(random.int(0, 300)), keyOf(random.int(250, KEYS))];
    const range = { cf: CF.default, lower: bytes(lower), upper: bytes(upper) };
    using snapshot = engine.snapshot();
    writeSome(engine, random, random.pick([1, 20, 300]));
    const shared = engine.share(snapshot, [range]);
    const opened = cache.open(structuredClone(shared.ship()));
    const loads = { blockReads: -readCounts.blockReads, blockReadBytes: 0 };
    const read = (): string[] =>
      inBatches(opened.snapshot, range, round % 2 === 1, () => writeSome(engine, random, random.int(0, 2)));
    const rows = await runRead(opened, opened.snapshot, read, loads);
    assert.equal(loads.blockReads + readCounts.blockReads > 0, round === 0);
    assert.deepEqual(rows, await onTheLoop(engine, snapshot, lower, upper), `round ${round}`);
    shared.learn(opened.findings());
    await opened.close();
    assert.equal(openFiles, 0);
    const batch = new WriteBatch();
    for (let i = 0, first = random.int(0, KEYS); i < 200 && round % 4 === 0; i++)
      batch.delete(CF.default, bytes(keyOf(first + i)));
    engine.write(batch);
  }
  assert.equal(engine.stats().flushes, 1);
  await engine.close();
});
