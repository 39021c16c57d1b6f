import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromLatin1, latin1, Prng } from '@tessera/base';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { CF, type EngineSnapshot, runRead } from '../../kv-engine.ts';
import { WriteBatch } from '../../write-batch.ts';
import { LsmEngine } from '../lsm-engine.ts';
import type { LsmOptions } from '../options.ts';
import { SstBuilder } from '../table/table-builder.ts';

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

function lock(engine: LsmEngine, key: string): void {
  const batch = new WriteBatch();
  batch.put(CF.lock, fromLatin1(key), fromLatin1('lock'));
  engine.write(batch);
}

function unlock(engine: LsmEngine, key: string): void {
  const batch = new WriteBatch();
  batch.delete(CF.lock, fromLatin1(key));
  engine.write(batch);
}

function keysOf(snapshot: EngineSnapshot): string[] {
  using iterator = snapshot.iterator(CF.lock);
  const keys: string[] = [];
  for (iterator.seekToFirst(); iterator.valid; iterator.next()) keys.push(latin1(iterator.key()));
  return keys;
}

async function locksOf(engine: LsmEngine): Promise<string[]> {
  using snapshot = engine.snapshot();
  return await runRead(engine, snapshot, () => keysOf(snapshot));
}

/** 10,000 transactions, of which 100 hold their lock at a time. */
function transactions(engine: LsmEngine, keyAt: (i: number) => string): void {
  for (let i = 0; i < 10_100; i++) {
    if (i < 10_000) lock(engine, keyAt(i));
    if (i >= 100) unlock(engine, keyAt(i - 100));
  }
}

const newestEntries = (engine: LsmEngine): number => engine.version.level(CF.lock, 0)[0]?.entries ?? 0;
const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

for (const [order, keyAt] of [
  ['in order', keyOf],
  ['in no order', (i: number) => keyOf((i * 7919) % 10_007)],
] as const) {
  test(`transient keys: few short-lived locks written ${order} reach an SST file`, async () => {
    await using engine = await open();
    transactions(engine, keyAt);
    assert.ok(engine.approximateStats(CF.lock).keys < 200);
    await engine.flush();
    assert.ok(newestEntries(engine) < 200, `${newestEntries(engine)} entries`);
    assert.deepEqual(await locksOf(engine), []);
  });
}

for (const transientFamily of [undefined, CF.write]) {
  test(`transient keys: lock tombstones are kept if transientFamily is ${transientFamily}`, async () => {
    await using engine = await open({ transientFamily });
    for (let i = 0; i < 50; i++) {
      const batch = new WriteBatch();
      for (const cf of [CF.lock, CF.write]) batch.delete(cf, fromLatin1(keyOf(i)));
      engine.write(batch);
    }
    await engine.flush();
    assert.equal(newestEntries(engine), 50);
    assert.equal(engine.version.level(CF.write, 0).length, transientFamily === CF.write ? 0 : 1);
  });
}

test('transient keys: tombstones are dropped after a restart, even if SST files hold other locks', async () => {
  const disk = new MemoryDisk();
  const first = await open({ disk });
  for (const key of ['a', 'z']) {
    lock(first, key);
    await first.flush();
  }
  await first.close();
  await using engine = await open({ disk });
  await settled();
  transactions(engine, keyOf);
  await engine.flush();
  assert.ok(newestEntries(engine) < 400, `${newestEntries(engine)} entries`);
  assert.deepEqual(await locksOf(engine), ['a', 'z']);
});

test('transient keys: a lock in an older memtable or SST file stays deleted, even if rewritten', async () => {
  await using engine = await open();
  for (const key of ['a', 'b', 'c', 'd']) lock(engine, key);
  const flushed = engine.flush();
  for (const key of ['a', 'b']) lock(engine, key);
  unlock(engine, 'b');
  await flushed;
  await settled();
  assert.deepEqual(await locksOf(engine), ['a', 'c', 'd']);
  lock(engine, 'c');
  unlock(engine, 'c');
  unlock(engine, 'd');
  assert.deepEqual(await locksOf(engine), ['a']);
});

test('transient keys: a delete during an ingestion hides the ingested lock', async () => {
  const disk = new MemoryDisk();
  await using engine = await open({ disk });
  const builder = new SstBuilder(CF.lock, {
    blockBytes: 512,
    restartInterval: 4,
    bloomBitsPerKey: 10,
    compression: 'none',
    sampleEveryBytes: 512,
  });
  for (const key of ['b', 'c'].map(fromLatin1)) builder.add(key, 0, 1, 0, 1, key, 0, 1);
  builder.finish();
  await (await disk.open('/external', 'create')).write(builder.drain(), 0);
  const ingestion = engine.ingest([{ cf: CF.lock, path: '/external' }]);
  while (engine.sequence === 0) await Promise.resolve();
  assert.equal([...engine.version.files()].length, 0, 'it has its sequence, and is not installed');
  unlock(engine, 'b');
  await ingestion;
  assert.deepEqual(await locksOf(engine), ['c']);
});

test('transient keys: a memtable with no remaining entries is flushed', async () => {
  await using engine = await open();
  unlock(engine, 'a');
  await engine.flush();
  assert.equal(engine.persistedSequence, 1);
});

/** Writes and deletes locks in the path of an iterator, between its moves. */
async function history(seed: number): Promise<void> {
  const random = new Prng(seed);
  await using engine = await open({ memtablesMax: 1000 });
  const held = new Set<string>();
  const keys = random.pick([20, 300, 2000]);
  let young: string[] = [];
  const change = (): void => {
    const key = young.length > 0 && random.chance(0.5) ? (young.pop() as string) : keyOf(random.int(0, keys));
    if (held.delete(key)) unlock(engine, key);
    else {
      lock(engine, key);
      held.add(key);
      young.push(key);
    }
  };
  for (let round = 0; round < 12; round++) {
    for (let i = random.int(0, keys); i > 0; i--) change();
    if (random.chance(0.3)) await engine.flush();
    if (random.chance(0.7)) await settled();
    using snapshot = engine.snapshot();
    const expected = [...held].sort();
    assert.deepEqual(await runRead(engine, snapshot, () => keysOf(snapshot)), expected, `seed ${seed}`);
    for (const key of [...expected.slice(0, 50), keyOf(random.int(0, keys))]) {
      const found = await runRead(engine, snapshot, () => snapshot.get(CF.lock, fromLatin1(key)));
      assert.equal(found !== undefined, held.has(key), `seed ${seed}`);
    }
    young = [];
    for (let i = 0; i < keys / 2; i++) change();
    using iterator = snapshot.iterator(CF.lock);
    let isForward = random.chance(0.5);
    if (isForward) iterator.seekToFirst();
    else iterator.seekToLast();
    for (let at = isForward ? 0 : expected.length - 1; at >= 0 && at < expected.length; at += isForward ? 1 : -1) {
      assert.equal(iterator.valid && latin1(iterator.key()), expected[at], `seed ${seed}`);
      // Delete the neighboring keys, where the memtable iterator may be positioned.
      const near = Number(expected[at]?.slice(1));
      for (let i = near - 3; i <= near + 3; i++)
        if (young.includes(keyOf(i)) && held.delete(keyOf(i))) unlock(engine, keyOf(i));
      change();
      if (random.chance(0.002)) isForward = !isForward;
      if (isForward) iterator.next();
      else iterator.prev();
    }
    assert.equal(iterator.valid, false, `seed ${seed}`);
  }
}

test('transient keys: concurrent writes and deletes do not affect snapshots or their iterators', async () => {
  for (let seed = 1; seed <= 30; seed++) await history(seed);
});
