import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fromLatin1, latin1, Prng } from '@tessera/base';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import {
  BlockMiss,
  CF,
  type ColumnFamily,
  type EngineIterator,
  type EngineSnapshot,
  type RowTaker,
} from '../../kv-engine.ts';
import { WriteBatch } from '../../write-batch.ts';
import { LsmEngine } from '../lsm-engine.ts';

type Row = readonly [key: string, value: string];

/**
 * Generates keys with shared prefixes of all lengths. Some are prefixes of other keys, and some exceed the initial
 * buffers.
 */
function randomKey(random: Prng): string {
  const stem = random.pick(['', 'a', 'tt\x00\x01', 'stem'.repeat(random.chance(0.02) ? 1200 : random.pick([5, 40]))]);
  const tail = random.pick(['', '\x00', '\x01', '\xff', String(random.int(0, 60))]);
  return stem + tail + (random.chance(0.3) ? String.fromCharCode(random.int(0, 4)).repeat(random.int(1, 12)) : '');
}

/** Returns the keys of each batch of a full scan. */
async function keyBatches(engine: LsmEngine, seek: 'seekToFirst' | 'seekToLast'): Promise<string[][]> {
  const batches: string[][] = [];
  using snapshot = engine.snapshot();
  using iterator = snapshot.iterator(CF.default, {});
  await insist(engine, () => iterator[seek]());
  while (iterator.valid) {
    const { keyBytes, places, begin, end } = iterator.rows();
    const keyAt = (i: number) => latin1(keyBytes.subarray(places[4 * i], places[4 * i + 1]));
    batches.push(Array.from({ length: end - begin }, (_, i) => keyAt(begin + i)));
    await insist(engine, () => iterator.nextRows());
  }
  return batches;
}

function randomBatch(random: Prng, cf: ColumnFamily, model: Map<string, string>, ranges: boolean): WriteBatch {
  const batch = new WriteBatch();
  for (let i = random.int(1, 80); i > 0; i--) {
    const key = randomKey(random);
    const dice = random.int(0, 100);
    if (ranges && dice < 2) {
      const end = randomKey(random);
      batch.deleteRange(cf, fromLatin1(key), fromLatin1(end));
      for (const other of model.keys()) if (other >= key && other < end) model.delete(other);
    } else if (dice < 20) {
      batch.delete(cf, fromLatin1(key));
      model.delete(key);
    } else {
      const value = String.fromCharCode(random.int(0, 256)).repeat(random.pick([0, 3, 40, 127, 128, 300, 2000]));
      batch.put(cf, fromLatin1(key), fromLatin1(value));
      model.set(key, value);
    }
  }
  return batch;
}

/** Repeats the same call after each load, which the contract allows as an alternative to restarting the operation. */
async function insist<T>(engine: LsmEngine, call: () => T): Promise<T> {
  for (;;) {
    try {
      return call();
    } catch (thrown) {
      if (!(thrown instanceof BlockMiss)) throw thrown;
      await engine.load(thrown);
    }
  }
}

let offeredRows = 0;

/** Returns a taker that appends most rows to `found`. */
function takerFor(found: Row[], random: Prng): RowTaker {
  let stored: Uint8Array = new Uint8Array(0);
  let lastKey = stored;
  return {
    begin(bytes, _view, key) {
      stored = bytes;
      lastKey = key;
    },
    take(common, keyLength, keyAt, valueStart, valueEnd) {
      const [last = ''] = found.at(-1) ?? [];
      const key = last.slice(0, common) + latin1(stored, keyAt + common, keyAt + keyLength);
      assert.equal(latin1(lastKey, 0, last.length), last);
      assert.notEqual(key[common], last[common]);
      if (random.chance(0.1)) return false;
      offeredRows++;
      return found.push([key, latin1(stored, valueStart, valueEnd)]) > 0;
    },
  };
}

async function walk(
  engine: LsmEngine,
  iterator: EngineIterator,
  random: Prng,
  from: string | undefined,
  meanwhile: () => void,
): Promise<Row[]> {
  const found: Row[] = [];
  const isBack = from === undefined;
  await insist(engine, () => (isBack ? iterator.seekToLast() : iterator.seek(fromLatin1(from))));
  while (iterator.valid) {
    const wanted = random.pick([1, 2, 7, 1000]);
    const { keyBytes, valueSources, places, begin, end } = await insist(engine, () => iterator.rows(wanted));
    const taken = random.chance(0.8) ? end : begin + 1;
    for (let i = begin; i < taken; i++) {
      const [keyStart, keyEnd, valueStart, valueEnd] = places.subarray(4 * i, 4 * i + 4);
      found.push([
        latin1(keyBytes.subarray(keyStart, keyEnd)),
        latin1((valueSources[i] as Uint8Array).subarray(valueStart, valueEnd)),
      ]);
    }
    const hasMoved =
      taken === end &&
      random.chance(0.5) &&
      (await insist(engine, () => iterator.offerRows?.(takerFor(found, random))));
    if (hasMoved) assert.equal(latin1(iterator.key()), found.at(-1)?.[0]);
    const isWhole = taken === end && !hasMoved;
    await insist(engine, () => (isWhole ? iterator.nextRows() : isBack ? iterator.prev() : iterator.next()));
    if (random.chance(0.05)) meanwhile();
  }
  return found;
}

interface Seen {
  readonly snapshot: EngineSnapshot;
  readonly model: ReadonlyMap<string, string>;
}

async function compare(
  engine: LsmEngine,
  cf: ColumnFamily,
  { snapshot, model }: Seen,
  random: Prng,
  meanwhile: () => void,
): Promise<void> {
  const lower = random.chance(0.3) ? randomKey(random) : '';
  const upper = random.chance(0.5) ? randomKey(random) : undefined;
  const from = random.chance(0.5) ? randomKey(random) : lower;
  const expected = [...model]
    .filter(([key]) => key >= lower && key >= from && (upper === undefined || key < upper))
    .sort(([a], [b]) => (a < b ? -1 : 1));
  using iterator = snapshot.iterator(cf, {
    lower: fromLatin1(lower),
    upper: upper === undefined ? undefined : fromLatin1(upper),
  });
  const found = await walk(engine, iterator, random, from, meanwhile);
  assert.deepEqual(
    found.map(([key, value]) => [key, value.length, value.at(0)]),
    expected.map(([key, value]) => [key, value.length, value.at(0)]),
  );
  snapshot.unpin();
  if (random.chance(0.5)) return;
  const all = [...model].filter(([key]) => key >= lower && (upper === undefined || key < upper));
  all.sort(([a], [b]) => (a > b ? -1 : 1));
  const back = await walk(engine, iterator, random, undefined, meanwhile);
  assert.deepEqual(
    back.map(([key, value]) => [key, value.length, value.at(0)]),
    all.map(([key, value]) => [key, value.length, value.at(0)]),
  );
  snapshot.unpin();
}

async function history(seed: number): Promise<void> {
  const random = new Prng(seed);
  const engine = await LsmEngine.open({
    directory: '/db',
    disk: new MemoryDisk(),
    tasks: microtasks,
    memtableBytes: 1 << 22,
    compression: ['none'],
    blockBytes: random.pick([128, 1024, 16_384]),
    restartInterval: [16, 2, 40][seed % 3] as number,
    tableBytes: random.pick([4096, 65_536]),
    blockCacheBytes: random.pick([0, 20_000, 1 << 24]),
    automaticCompaction: false,
    blobs: { mode: 'normal', minBytes: random.pick([64, 1000, Number.MAX_SAFE_INTEGER]) },
  });
  const model = new Map<string, string>();
  const cf = seed % 4 === 0 ? CF.lock : CF.default;
  const older: Seen[] = [];
  const ranges = random.chance(0.4);
  const write = (): void => {
    engine.write(randomBatch(random, cf, model, ranges));
  };
  // Rows are offered only where runs are not interleaved.
  const compactions = seed % 3 === 0 ? 0.7 : 0.1;
  for (let step = 0; step < 14; step++) {
    write();
    if (random.chance(0.3)) older.push({ snapshot: engine.snapshot(), model: new Map(model) });
    if (random.chance(0.3)) await engine.flush();
    if (random.chance(compactions)) await engine.compactRange(cf);
    using snapshot = engine.snapshot();
    await compare(engine, cf, { snapshot, model: new Map(model) }, random, write);
    for (const seen of older) if (random.chance(0.3)) await compare(engine, cf, seen, random, write);
  }
  for (const { snapshot } of older) snapshot[Symbol.dispose]();
  await engine.close();
}

it('rows: matches next, key and value for all data layouts, with misses in between', async () => {
  for (let seed = 1; seed <= 20; seed++) {
    try {
      await history(seed);
    } catch (error) {
      throw new Error(`seed ${seed}`, { cause: error });
    }
  }
  assert.ok(offeredRows > 500, `${offeredRows} rows were offered`);
});

for (const place of ['the memtable', 'an SST file']) {
  it(`returns batches from ${place} inside an older range deletion, without the keys that it deleted`, async () => {
    const engine = await LsmEngine.open({ directory: '/db', disk: new MemoryDisk(), tasks: microtasks });
    const keyOf = (i: number) => `key${String(i).padStart(3, '0')}`;
    const batch = new WriteBatch();
    batch.put(CF.default, fromLatin1(keyOf(50)), fromLatin1('deleted'));
    engine.write(batch);
    // This snapshot makes the flush keep the deleted entry.
    const before = engine.snapshot();
    const later = new WriteBatch();
    later.deleteRange(CF.default, fromLatin1('a'), fromLatin1('z'));
    const keys = Array.from({ length: 100 }, (_, i) => keyOf(i)).filter((key) => key !== keyOf(50));
    for (const key of keys) later.put(CF.default, fromLatin1(key), fromLatin1('new'));
    engine.write(later);
    if (place === 'an SST file') await engine.flush();

    const batches = await keyBatches(engine, 'seekToFirst');
    assert.deepEqual(batches, [keys.slice(0, 50), keys.slice(50)]);
    before[Symbol.dispose]();
    await engine.close();
  });
}

it('returns reverse batches between range deletions, without the keys that they deleted', async () => {
  const engine = await LsmEngine.open({ directory: '/db', disk: new MemoryDisk(), tasks: microtasks });
  const keyOf = (i: number) => `key${String(i).padStart(3, '0')}`;
  const all = Array.from({ length: 200 }, (_, i) => keyOf(i));
  const batch = new WriteBatch();
  batch.put(CF.default, fromLatin1(keyOf(150)), fromLatin1('deleted'));
  engine.write(batch);
  // These snapshots make the flush keep the deleted entries.
  const first = engine.snapshot();
  const later = new WriteBatch();
  later.deleteRange(CF.default, fromLatin1('a'), fromLatin1('z'));
  for (const key of all) if (key !== keyOf(150)) later.put(CF.default, fromLatin1(key), fromLatin1('new'));
  engine.write(later);
  const second = engine.snapshot();
  const last = new WriteBatch();
  last.deleteRange(CF.default, fromLatin1(keyOf(70)), fromLatin1(keyOf(73)));
  engine.write(last);
  await engine.flush();

  const batches = await keyBatches(engine, 'seekToLast');
  const deleted = [70, 71, 72, 150].map(keyOf);
  assert.deepEqual(batches.flat(), all.filter((key) => !deleted.includes(key)).reverse());
  assert.ok(batches.length < all.length / 3, `${batches.length} batches`);
  first[Symbol.dispose]();
  second[Symbol.dispose]();
  await engine.close();
});

it('returns large batches from interleaved runs, in both directions', async () => {
  const engine = await LsmEngine.open({ directory: '/db', disk: new MemoryDisk(), tasks: microtasks });
  const all = Array.from({ length: 900 }, (_, i) => `key${String(i).padStart(3, '0')}`);
  for (let run = 0; run < 3; run++) {
    const batch = new WriteBatch();
    // Every tenth key is in all runs.
    for (const [i, key] of all.entries())
      if (i % 3 === run || i % 10 === 0) batch.put(CF.default, fromLatin1(key), fromLatin1('value'));
    engine.write(batch);
    if (run < 2) await engine.flush();
  }
  for (const seek of ['seekToFirst', 'seekToLast'] as const) {
    const batches = await keyBatches(engine, seek);
    assert.deepEqual(batches.flat(), seek === 'seekToFirst' ? all : all.toReversed());
    assert.ok(batches.length < 20, `${batches.length} batches`);
  }
  await engine.close();
});

it('returns the rows of a snapshot while transient keys that it does not see come and go', async () => {
  const keyOf = (i: number) => `key${String(i).padStart(3, '0')}`;
  for (let seed = 0; seed < 40; seed++) {
    const random = new Prng(seed);
    const engine = await LsmEngine.open({ directory: '/db', disk: new MemoryDisk(), tasks: microtasks });
    const write = (indexes: readonly number[], isPut: boolean): void => {
      const batch = new WriteBatch();
      for (const key of indexes.map(keyOf).map(fromLatin1)) {
        if (isPut) batch.put(CF.lock, key, key);
        else batch.delete(CF.lock, key);
      }
      engine.write(batch);
    };
    const all = Array.from({ length: 300 }, (_, i) => i);
    const [seen, unseen] = [all.filter((i) => i % 3 === 0), all.filter((i) => i % 3 !== 0)];
    const flushed = seen.filter(() => random.chance(0.7));
    write(flushed, true);
    await engine.flush();
    write(
      seen.filter((i) => !flushed.includes(i)),
      true,
    );
    // A key is removed from the memtable only if the cached filters rule out an older version.
    const snapshot = engine.snapshot();
    for (const i of all) await insist(engine, () => snapshot.get(CF.lock, fromLatin1(keyOf(i))));
    const iterator = snapshot.iterator(CF.lock);
    const isBack = seed % 2 === 0;
    await insist(engine, () => (isBack ? iterator.seekToLast() : iterator.seekToFirst()));
    const found: string[] = [];
    while (iterator.valid) {
      write(
        unseen.filter(() => random.chance(0.7)),
        false,
      );
      const { keyBytes, places, begin, end } = iterator.rows(random.pick([2, 5]));
      for (let i = begin; i < end; i++) found.push(latin1(keyBytes, places[4 * i], places[4 * i + 1]));
      write(unseen, true);
      await insist(engine, () => iterator.nextRows());
    }
    assert.deepEqual(found, (isBack ? seen.toReversed() : seen).map(keyOf), `seed ${seed}`);
    snapshot[Symbol.dispose]();
    await engine.close();
  }
});

for (const [what, keyBytes, valueBytes] of [
  ['keys', 2000, 5],
  ['values', 5, 4000],
] as const) {
  it(`ends a merged batch of long ${what} early`, async () => {
    const engine = await LsmEngine.open({ directory: '/db', disk: new MemoryDisk(), tasks: microtasks });
    const all = Array.from({ length: 600 }, (_, i) => String(i).padStart(keyBytes, '0'));
    for (let run = 0; run < 2; run++) {
      const batch = new WriteBatch();
      for (const key of all.filter((_, i) => i % 2 === run))
        batch.put(CF.default, fromLatin1(key), new Uint8Array(valueBytes));
      engine.write(batch);
      await engine.flush();
    }
    for (const seek of ['seekToFirst', 'seekToLast'] as const) {
      const batches = await keyBatches(engine, seek);
      assert.deepEqual(batches.flat(), seek === 'seekToFirst' ? all : all.toReversed());
      assert.ok(batches.every((keys) => keys.length < 128));
    }
    await engine.close();
  });
}
