import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { concatBytes, latin1, Prng, utf8, viewOf } from '@tessera/base';
import {
  encodeLockRecord,
  encodeWriteRecord,
  LOCK_DEFAULTS,
  txnDataKey,
  versionedKey,
  WRITE_DEFAULTS,
} from '@tessera/codec';
import { BlockMiss, CF, LsmEngine, runRead, WriteBatch } from '@tessera/engine';
import { MemoryDisk, microtasks } from '@tessera/env/memory';
import { followingRows } from './following-rows.ts';
import { MvccRows, readViewOf } from './index.ts';
import { isSameKey } from './row-block.ts';

const BASE_TS = 2n ** 58n;
const KEYS = 400;
const LOCKED = 'locked';

/** Some keys end in a full group, and some differ from their neighbor only in length. */
function keyOf(index: number): string {
  const stem = `row${String(index >> 2).padStart(index % 8 < 4 ? 5 : 4, '0')}`;
  return stem + ['', '\0', index % 50 === 2 ? 'x'.repeat(150) : 'x', 'y'][index % 4];
}

/** Maps each key to its puts and deletes, oldest first. */
type History = Map<string, { readonly ts: bigint; readonly value: string | undefined }[]>;

/** Writes rounds of versions. `oddity` is the share of everything that is not a plain row. */
async function fill(engine: LsmEngine, prng: Prng, oddity: number): Promise<{ history: History; locked: Set<string> }> {
  const history: History = new Map();
  for (let round = 0; round < 4; round++) {
    const share = round === 0 ? 0.95 : prng.pick([0, 0.02, 0.3, 1]);
    const usual = prng.pick(['put', 'put', 'put', 'long', round === 0 ? 'put' : 'lock'] as const);
    const batch = new WriteBatch();
    // The timestamps of two rounds differ in their upper half, their lower half or both.
    const ts = BASE_TS + (BigInt(round >> 1) << 32n) + BigInt(10 * (round & 1) + 5);
    for (let index = 0; index < KEYS; index++) {
      if (!prng.chance(share)) continue;
      const key = keyOf(index);
      const dataKey = txnDataKey(utf8(key));
      const kind = prng.chance(oddity)
        ? prng.pick(['delete', 'delete', 'lock', 'rollback', 'long', 'raw'] as const)
        : usual;
      const value = `${round}:${index}`.padEnd(
        kind === 'long' ? (prng.chance(0.002) ? 5000 : 300) : prng.pick([0, 20, 200]),
        '.',
      );
      const txnSource = prng.chance(oddity) ? prng.pick([1, 1 << 16]) : 0;
      const record = { ...WRITE_DEFAULTS, startTs: ts - 1n, txnSource, hasOverlappedRollback: prng.chance(oddity / 4) };
      const put = (write: Parameters<typeof encodeWriteRecord>[0]) =>
        batch.put(CF.write, versionedKey(dataKey, ts), encodeWriteRecord(write));
      if (kind === 'raw') batch.put(CF.write, concatBytes(dataKey, new Uint8Array(prng.pick([0, 3, 12]))), utf8('P'));
      else if (kind === 'put') put({ ...record, kind, shortValue: utf8(value) });
      else put({ ...record, kind: kind === 'long' ? 'put' : kind });
      if (kind === 'long') batch.put(CF.default, versionedKey(dataKey, ts - 1n), utf8(value));
      if (kind === 'put' || kind === 'long' || kind === 'delete')
        history.set(key, [...(history.get(key) ?? []), { ts, value: kind === 'delete' ? undefined : value }]);
    }
    if (prng.chance(0.3)) {
      const [start = '', end = ''] = [keyOf(prng.int(0, KEYS)), keyOf(prng.int(0, KEYS))].sort();
      if (start < end) batch.deleteRange(CF.write, txnDataKey(utf8(start)), txnDataKey(utf8(end)));
      for (const key of history.keys()) if (key >= start && key < end) history.delete(key);
    }
    engine.write(batch);
    if (round < 3 || prng.chance(0.5)) await engine.flush();
    if (prng.chance(0.5)) await engine.compactRange(CF.write, undefined, undefined);
  }
  // Committed transactions leave tombstones between the locks.
  const unlocked = new WriteBatch();
  for (let index = 0; index < KEYS; index += prng.int(1, 4)) unlocked.delete(CF.lock, txnDataKey(utf8(keyOf(index))));
  engine.write(unlocked);
  if (prng.chance(0.5)) await engine.flush();
  const locked = new Set(Array.from({ length: prng.pick([0, 0, 3, 40]) }, () => keyOf(prng.int(0, KEYS))));
  const batch = new WriteBatch();
  for (const key of locked) {
    const lock = { ...LOCK_DEFAULTS, kind: 'put', primary: utf8(key), startTs: 1n } as const;
    batch.put(CF.lock, txnDataKey(utf8(key)), encodeLockRecord(lock));
  }
  engine.write(batch);
  return { history, locked };
}

test('rows: blocks from memtables and SST files have exactly the visible rows, with short and long values, in both directions', async () => {
  const finish = mock.method(followingRows, 'finish');
  let takenRows = 0;
  let allRows = 0;
  for (let seed = 0; seed < Number(process.env['TESSERA_SEEDS'] ?? 30); seed++) {
    const prng = new Prng(seed);
    const engine = await LsmEngine.open({
      directory: '/db',
      disk: new MemoryDisk(),
      tasks: microtasks,
      memtableBytes: 1 << 20,
      blockBytes: prng.pick([512, 4096]),
      blockCacheBytes: prng.pick([0, 1 << 20]),
      versionedFamilies: [CF.write],
    });
    const { history, locked } = await fill(engine, prng, prng.pick([0, 0.03, 0.3]));
    for (let scan = 0; scan < 15; scan++) {
      using snapshot = engine.snapshot();
      const ts = BASE_TS + prng.pick([4n, 5n, 14n, 15n, 2n ** 32n + 4n, 2n ** 32n + 5n, 2n ** 40n, 2n ** 40n]);
      const rows = new MvccRows(snapshot, readViewOf(undefined, ts), { onBlockedRow: 'report' });
      const cuts = Array.from({ length: prng.pick([0, 2, 30]) }, () => keyOf(prng.int(0, KEYS)));
      const bounds = [...new Set(['a', 'z', ...cuts])].sort();
      const ranges = bounds
        .slice(1)
        .map((end, i) => ({ start: bounds[i] as string, end }))
        .filter(() => prng.chance(0.8));
      // A request may have its ranges in any order.
      if (prng.chance(0.1)) ranges.push(...ranges.splice(0, 2));
      for (const { start, end } of ranges) {
        const expected = [...new Set([...history.keys(), ...locked])].sort().flatMap((key) => {
          const value = locked.has(key) ? LOCKED : history.get(key)?.findLast((version) => version.ts <= ts)?.value;
          return value === undefined || key < start || key >= end ? [] : [{ key, value }];
        });
        const isReverse = scan >= 10;
        if (isReverse) expected.reverse();
        else allRows += expected.length;
        rows.seek({ start: utf8(start), end: utf8(end) }, isReverse, utf8(ranges.at(-1)?.end ?? ''));
        for (let isOver = false; !isOver;) {
          const [most, withKeys] = [prng.pick([1, 7, 100, 1000]), prng.chance(0.5)];
          finish.mock.resetCalls();
          try {
            const block = rows.nextRows(most, withKeys);
            isOver = block === undefined;
            if (block === undefined) continue;
            const { keyBytes, valueSources, places, count } = block;
            assert.ok(count > 0 && count <= most);
            const wanted = expected.splice(0, count);
            const found = wanted.map(({ key }, i) => ({
              key: withKeys ? latin1(keyBytes, places[4 * i], places[4 * i + 1]) : key,
              value:
                rows.failure === undefined
                  ? latin1(valueSources[i] as Uint8Array, places[4 * i + 2], places[4 * i + 3])
                  : LOCKED,
            }));
            assert.deepEqual([found, count], [wanted, wanted.length], `seed ${seed}`);
            assert.equal(latin1(rows.key), wanted.at(-1)?.key, `seed ${seed}`);
            if (finish.mock.callCount() > 0 && followingRows.keys >= count) takenRows += count;
          } catch (thrown) {
            if (!(thrown instanceof BlockMiss)) throw thrown;
            await engine.load(thrown);
          }
          if (prng.chance(0.03)) rows.pause();
        }
        assert.deepEqual(expected, [], `seed ${seed}`);
      }
      // The values of lookups stay valid as long as the snapshot.
      const keys = Array.from({ length: 20 }, () => keyOf(prng.int(0, KEYS))).filter((key) => !locked.has(key));
      const values: (Uint8Array | undefined)[] = [];
      for (const key of keys)
        values.push(await runRead(engine, snapshot, () => (rows.get(utf8(key)) ? rows.value : undefined)));
      assert.deepEqual(
        values.map((value) => value && latin1(value)),
        keys.map((key) => history.get(key)?.findLast((version) => version.ts <= ts)?.value),
      );
      rows.close();
    }
    await engine.close();
  }
  assert.ok(takenRows > allRows / 20, `${takenRows} of ${allRows} rows were taken`);
});

for (const isReverse of [false, true]) {
  test(`rows: a ${isReverse ? 'reverse' : 'forward'} scan returns large blocks, whatever the history of its rows`, async () => {
    const engine = await LsmEngine.open({ directory: '/db', disk: new MemoryDisk(), tasks: microtasks });
    const prng = new Prng(1);
    const count = 3000;
    // Each round is a sorted run that spans all keys, and the last one stays in the memtable.
    for (const [round, kinds] of [
      ['put', 'long'],
      ['put', 'long', 'none'],
      ['lock', 'rollback', 'none'],
    ].entries()) {
      const batch = new WriteBatch();
      for (let index = 0; index < count; index++) {
        const [dataKey, kind] = [txnDataKey(utf8(`row${index}`)), prng.pick(kinds)];
        const startTs = BASE_TS + BigInt(10 * round);
        const write = {
          ...WRITE_DEFAULTS,
          startTs,
          txnSource: index % 2,
          shortValue: kind === 'put' ? utf8('v') : undefined,
        };
        if (kind === 'long') batch.put(CF.default, versionedKey(dataKey, startTs), new Uint8Array(300));
        if (kind === 'none') continue;
        const record = encodeWriteRecord({ ...write, kind: (kind === 'long' ? 'put' : kind) as 'put' });
        batch.put(CF.write, versionedKey(dataKey, startTs + 1n), record);
      }
      engine.write(batch);
      if (round < 2) await engine.flush();
    }
    using snapshot = engine.snapshot();
    const rows = new MvccRows(snapshot, readViewOf(undefined, 2n * BASE_TS));
    rows.seek({ start: utf8('a'), end: utf8('z') }, isReverse);
    const sizes: number[] = [];
    await runRead(engine, snapshot, () => {
      for (let block = rows.nextRows(1024, true); block !== undefined; block = rows.nextRows(1024, true))
        sizes.push(block.count);
    });
    assert.equal(
      sizes.reduce((a, b) => a + b),
      count,
    );
    assert.ok(sizes.length < count / 8, `${sizes.length} blocks`);
    rows.close();
    await engine.close();
  });
}

test('rows: two keys are the same unless a byte within their length differs', () => {
  for (let length = 10; length < 50; length++) {
    for (let at = -1; at <= length; at++) {
      const other = new Uint8Array(length + 4);
      other[3 + at] = 1;
      const isSame = isSameKey(viewOf(new Uint8Array(length + 1)), 1, viewOf(other), 3, length);
      assert.equal(isSame, at < 0 || at === length, `byte ${at} of ${length}`);
    }
  }
});
