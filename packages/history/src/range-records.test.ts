import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareBytes, latin1, utf8 } from '@tessera/base';
import type { PdClient } from '@tessera/pd-client';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import { HistoryJournal } from './journal.ts';
import { OUTCOME_WINDOW, type RangeDeletion, type RangeRecords } from './range-records.ts';

interface Request {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly rangeEnd?: Uint8Array;
  readonly limit?: number;
}

function openJournal(): RangeRecords<RangeDeletion> {
  const stored = new Map<string, Uint8Array>();
  const call = async (method: unknown, { key, value, rangeEnd, limit = 0 }: Request): Promise<object> => {
    const start = latin1(key);
    if (method === MetaStorage.Put) return stored.set(start, value);
    const end = !rangeEnd?.length ? `${start}\0` : latin1(rangeEnd);
    const keys = [...stored.keys()].filter((one) => one >= start && one < end).sort();
    if (method === MetaStorage.Delete) for (const one of keys) stored.delete(one);
    return {
      kvs: keys.slice(0, limit).map((one) => ({ key: utf8(one), value: stored.get(one) })),
      more: keys.length > limit,
    };
  };
  return new HistoryJournal({ call } as unknown as PdClient).deletions;
}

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

test('range deletion journal: records up to the GC safe point are pruned', async () => {
  const journal = openJournal();
  for (const ts of [8n, 20n, 100n]) await journal.put(deletion('a', 'b', ts));
  const since = async (ts: bigint): Promise<bigint[]> => (await journal.since(ts)).map((one) => one.ts);
  assert.deepEqual([await since(21n), await since(22n)], [[20n, 100n], [100n]]);
  await journal.prune(21n, 200n);
  assert.deepEqual(await since(0n), [20n, 100n]);
});

test('range deletion journal: without GC it stays bounded, and still covers every deletion', async () => {
  const journal = openJournal();
  const all = Array.from({ length: 4200 }, (_, i) => deletion(`k${i}`, `k${i}!`, BigInt(10 * i + 10)));
  for (const one of all) await journal.put(one);
  assert.equal((await journal.since(0n)).length, all.length);
  await journal.prune(0n, 2n * OUTCOME_WINDOW);
  const kept = await journal.since(0n);
  assert.ok(kept.length < 2100);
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

test('range deletion journal: concurrent deletions with the same timestamps are all recorded', async () => {
  const journal = openJournal();
  const all = [deletion('a', 'b', 8n), deletion('b', 'c', 8n), deletion('a', 'bb', 8n), deletion('ab', 'b', 8n)];
  for (const one of all) await journal.put(one);
  assert.equal((await journal.since(0n)).length, all.length);
});
