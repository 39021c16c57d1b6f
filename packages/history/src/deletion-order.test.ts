import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareBytes, EMPTY_BYTES, Prng, rangeContains } from '@tessera/base';
import { lastDeletions, supersededAt } from './deletion-order.ts';
import type { RangeRecord } from './range-records.ts';

const KEYS = [EMPTY_BYTES, ...Array.from({ length: 12 }, (_, i) => Uint8Array.of(i * 20))];

function drawDeletion(prng: Prng): RangeRecord {
  const start = prng.int(0, KEYS.length);
  const [startKey = EMPTY_BYTES, endKey = EMPTY_BYTES] = [KEYS[start], KEYS[start + prng.int(1, 6)]];
  const ts = BigInt(prng.int(1, 15));
  return { startKey, endKey, ts, endTs: ts + 1n, completed: prng.chance(0.7) };
}

test('deletion order: equals a computation key by key for drawn deletions', () => {
  let superseded = 0;
  for (let seed = 1; seed <= 300; seed++) {
    const prng = new Prng(seed);
    const all = Array.from({ length: prng.int(0, 20) }, () => drawDeletion(prng));
    const completed = all.filter((one) => one.completed);
    const timesOf = (key: Uint8Array): number[] =>
      completed.filter((one) => rangeContains(one, key)).map(({ ts }) => Number(ts));
    const found = supersededAt(all);
    superseded += found.size;
    for (const one of all) {
      const keys = KEYS.filter((key) => rangeContains(one, key));
      const ts = Math.max(...keys.map((key) => Math.min(...timesOf(key).filter((time) => time > one.ts))));
      assert.equal(found.get(one), one.completed || !Number.isFinite(ts) ? undefined : BigInt(ts), `seed ${seed}`);
    }
    const ranges = lastDeletions(completed);
    assert.deepEqual(
      ranges,
      ranges.toSorted((a, b) => compareBytes(a.startKey, b.startKey)),
    );
    for (const key of KEYS) {
      const times = ranges.filter((range) => rangeContains(range, key)).map(({ ts }) => Number(ts));
      assert.deepEqual(
        times,
        timesOf(key)
          .sort((a, b) => b - a)
          .slice(0, 1),
        `seed ${seed}`,
      );
    }
  }
  assert.ok(superseded > 100);
});

test('deletion order: reads each deletion a bounded number of times', () => {
  let reads = 0;
  const all = Array.from({ length: 4000 }, (_, i) => ({
    get startKey(): Uint8Array {
      reads++;
      return Uint8Array.of(i >> 8, i);
    },
    endKey: EMPTY_BYTES,
    ts: BigInt(4000 - i),
    endTs: 5000n,
    completed: i % 2 === 0,
  }));
  assert.equal(supersededAt(all).size, 2000);
  assert.equal(lastDeletions(all).length, 1);
  assert.ok(reads < 10 * all.length, `${reads} reads`);
});
