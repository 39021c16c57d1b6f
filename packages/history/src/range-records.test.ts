import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareBytes, utf8 } from '@tessera/base';
import { DELETIONS, INGESTIONS, OUTCOME_WINDOW, type RangeDeletion, type RangeRecords } from './range-records.ts';
import { MemoryPd } from './testing/memory-pd.ts';

const openDeletions = (): RangeRecords<RangeDeletion> => new MemoryPd().history.deletions;

function deletion(start: string, end: string, ts: bigint, completed = true): RangeDeletion {
  return {
    startKey: utf8(start),
    endKey: utf8(end),
    ts,
    endTs: ts + 2n,
    loggedTs: ts - 1n,
    emptyUntilTs: ts - 3n,
    isGarbage: false,
    completed,
  };
}

test('range deletion history: records up to the GC safe point are pruned', async () => {
  const deletions = openDeletions();
  for (const ts of [8n, 20n, 100n]) await deletions.put(deletion('a', 'b', ts));
  const since = async (ts: bigint): Promise<bigint[]> => (await deletions.since(ts)).map((one) => one.ts);
  assert.deepEqual([await since(21n), await since(22n)], [[20n, 100n], [100n]]);
  await deletions.prune(21n, 200n);
  assert.deepEqual(await since(0n), [20n, 100n]);
  await deletions.remove(deletion('a', 'b', 20n));
  assert.deepEqual(await since(0n), [100n]);
});

test('range deletion history: without GC it stays bounded, and still covers every deletion', async () => {
  const deletions = openDeletions();
  const all = Array.from({ length: 4200 }, (_, i) => deletion(`k${i}`, `k${i}!`, BigInt(10 * i + 10)));
  for (const one of all.slice(0, 4096)) await deletions.put(one);
  await deletions.prune(0n, 2n * OUTCOME_WINDOW);
  for (const one of all.slice(4096)) await deletions.put(one);
  await deletions.prune(0n, OUTCOME_WINDOW);
  assert.equal((await deletions.since(0n)).length, all.length, 'stores may still be adding records of that age');
  await deletions.prune(0n, 2n * OUTCOME_WINDOW);
  const kept = await deletions.since(0n);
  assert.equal(kept.length, 2048 + 32);
  assert.equal(new Set(kept.map(({ startKey }) => `${startKey}`)).size, kept.length, 'each covers its own keys');
  assert.equal(kept.filter(({ completed }) => completed).length, 2048, 'a merged record has an unknown outcome');
  for (const one of all.filter((_, i) => i % 37 === 0)) {
    const covers = ({ startKey, endKey, ts, endTs, loggedTs, emptyUntilTs }: RangeDeletion): boolean =>
      compareBytes(startKey, one.startKey) <= 0 &&
      compareBytes(endKey, one.endKey) >= 0 &&
      ts >= one.ts &&
      endTs >= one.endTs &&
      emptyUntilTs <= one.emptyUntilTs &&
      loggedTs <= one.loggedTs;
    assert.ok(kept.some(covers), `the deletion at ${one.ts} is not covered`);
  }
});

test('range deletion history: concurrent deletions with the same timestamps are all recorded', async () => {
  const deletions = openDeletions();
  const all = [deletion('a', 'b', 8n), deletion('b', 'c', 8n), deletion('a', 'bb', 8n), deletion('ab', 'b', 8n)];
  for (const one of all) await deletions.put(one);
  assert.equal((await deletions.since(0n)).length, all.length);
});

test('range records: a merged record is as cautious as each of its parts', () => {
  const base = deletion('a', 'b', 8n);
  const garbage = { ...base, isGarbage: true };
  assert.deepEqual(
    [DELETIONS.merge(base, garbage), DELETIONS.merge(garbage, garbage)].map(({ isGarbage }) => isGarbage),
    [false, true],
  );
  const plain = { ...base, oldestTs: 5n, logTaskId: 1, hasDeletes: false };
  const other = { ...base, oldestTs: 3n, logTaskId: 2, hasDeletes: true };
  assert.deepEqual(INGESTIONS.merge(plain, other), { oldestTs: 3n, logTaskId: 0, hasDeletes: true });
  assert.deepEqual(INGESTIONS.merge(plain, plain), { oldestTs: 5n, logTaskId: 1, hasDeletes: false });
});
