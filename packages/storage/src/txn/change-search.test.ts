import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, Prng, utf8 } from '@tessera/base';
import { encodeWriteRecord, txnDataKey, versionedKey, WRITE_DEFAULTS } from '@tessera/codec';
import { BlockMiss, CF, LsmEngine, WriteBatch } from '@tessera/engine';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { readViewOf } from '../mvcc/lock-info.ts';
import { MvccReader } from '../mvcc/mvcc-reader.ts';
import { RowCounter } from '../mvcc/row-counter.ts';
import { ChangeSearch } from './change-search.ts';

const KEYS = 5000;
const nameOf = (i: number): string => `key${String(i).padStart(6, '0')}`;
const [start, end] = [utf8('key'), utf8('kez')];

test('change search: passes the ranges that a count has tallied, and still finds every change', async () => {
  const engine = await LsmEngine.open({ directory: '/db', disk: new MemoryDisk(), tasks: microtasks });
  const random = new Prng(1);
  const commits: number[][] = [];
  /** The commit at index `i` has the timestamp `i + 1`. */
  const commit = (keys: number[]): void => {
    const ts = BigInt(commits.push(keys));
    const record = encodeWriteRecord({ ...WRITE_DEFAULTS, kind: 'put', startTs: ts - 1n, shortValue: start });
    const batch = new WriteBatch();
    for (const i of keys) batch.put(CF.write, versionedKey(txnDataKey(utf8(nameOf(i))), ts), record);
    engine.write(batch);
  };
  const count = (): void => {
    using snapshot = engine.snapshot();
    const view = readViewOf(undefined, BigInt(commits.length));
    const counter = new RowCounter(snapshot, view, [{ start, end }], Infinity, false);
    while (!counter.step());
    counter.cursor.close();
  };
  /** Returns the work of the search. */
  const searchSince = (readTs: number): number => {
    using snapshot = engine.snapshot();
    using reader = new MvccReader(snapshot);
    const ranges = [{ startKey: start, endKey: end }];
    const check = { readTs: BigInt(readTs), commitTs: BigInt(commits.length), keys: [], ranges };
    const search = new ChangeSearch(check, { lower: txnDataKey(start), upper: txnDataKey(end) }, 0n, KEYS);
    while (!search.step(reader, 256));
    const found = new Set(search.changedKeys.map((key) => latin1(key)));
    assert.deepEqual(found, new Set(commits.slice(readTs).flat().map(nameOf)));
    return search.progress;
  };
  commit(Array.from({ length: KEYS }, (_, i) => i));
  assert.ok(searchSince(1) >= KEYS);
  count();
  assert.ok(searchSince(1) < KEYS / 10);
  for (let step = 0; step < 60; step++) {
    commit([random.chance(0.3) ? 1024 * random.int(1, 4) - random.int(0, 2) : random.int(0, KEYS + 100)]);
    if (random.chance(0.6)) count();
    searchSince(Math.max(1, commits.length - random.int(0, 4)));
  }
  await engine.close();
});

test('change search: on a cold disk, it neither reads all old versions nor repeats its reads after a miss', async () => {
  for (const [keys, versions, loadsMax] of [
    [20, 200, 20 * 12],
    [500, 1, 500],
  ] as const) {
    const options = { directory: '/db', disk: new MemoryDisk(), tasks: microtasks };
    const engine = await LsmEngine.open({ ...options, blockCacheBytes: 0, blockBytes: 128 });
    const batch = new WriteBatch();
    const put = (i: number, ts: bigint): void => {
      const shortValue = new Uint8Array(128);
      const record = encodeWriteRecord({ ...WRITE_DEFAULTS, kind: 'put', startTs: ts - 1n, shortValue });
      batch.put(CF.write, versionedKey(txnDataKey(utf8(nameOf(i))), ts), record);
    };
    for (let i = 0; i < keys; i++) for (let ts = 1; ts <= versions; ts++) put(i, BigInt(ts));
    const changed = [0, 7, keys - 1];
    for (const i of changed) put(i, 1001n);
    engine.write(batch);
    await engine.flush();
    {
      using snapshot = engine.snapshot();
      const check = { readTs: 1000n, commitTs: 1002n, keys: [], ranges: [{ startKey: start, endKey: end }] };
      const search = new ChangeSearch(check, { lower: txnDataKey(start), upper: txnDataKey(end) }, 0n, KEYS);
      let loads = 0;
      for (let isDone = false; !isDone;) {
        const { progress } = search;
        try {
          using reader = new MvccReader(snapshot);
          isDone = search.step(reader, 256);
        } catch (thrown) {
          if (!(thrown instanceof BlockMiss)) throw thrown;
          // A store keeps the blocks of a task only until it reports progress.
          if (search.progress !== progress) snapshot.unpin();
          await engine.load(thrown);
          loads++;
        }
      }
      assert.deepEqual(
        search.changedKeys.map((key) => latin1(key)),
        changed.map(nameOf),
      );
      assert.ok(loads > 0 && loads <= loadsMax, `${loads} loads for ${keys} keys with ${versions} versions`);
    }
    await engine.close();
  }
});
