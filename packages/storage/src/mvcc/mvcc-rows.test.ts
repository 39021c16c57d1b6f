import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, Prng, utf8 } from '@tessera/base';
import { BlockMiss } from '@tessera/engine';
import * as fc from 'fast-check';
import { MissingSnapshot } from '../txn/testing/missing-snapshot.ts';
import { TxnFixture } from '../txn/testing/txn-fixture.ts';
import { MvccRows, readViewOf } from './index.ts';

const KEYS = 'abcdefghij';
const keys = fc.constantFrom(...KEYS);
const changes = fc.dictionary(keys, fc.option(fc.string({ maxLength: 3 }), { nil: undefined }), { maxKeys: 6 });
const calls = fc.oneof(
  { weight: 8, arbitrary: fc.constant({ kind: 'next' } as const) },
  fc.record({ kind: fc.constant('rows' as const), most: fc.integer({ min: 1, max: 5 }) }),
  fc.constant({ kind: 'pause' } as const),
  fc.record({ kind: fc.constant('get' as const), key: keys }),
  fc.record({ kind: fc.constant('seek' as const), start: keys, end: keys, backward: fc.boolean() }),
);

function pairsOf({ keyBytes, valueSources, places, count }: NonNullable<ReturnType<MvccRows['nextRows']>>): string[][] {
  return Array.from({ length: count }, (_, i) => [
    fromUtf8(keyBytes.subarray(places[4 * i], places[4 * i + 1])),
    fromUtf8((valueSources[i] as Uint8Array).subarray(places[4 * i + 2], places[4 * i + 3])),
  ]);
}

function persistently<T>(call: () => T): T {
  for (;;) {
    try {
      return call();
    } catch (thrown) {
      if (!(thrown instanceof BlockMiss)) throw thrown;
    }
  }
}

test('rows: scans and point reads see each row once, despite block misses and pauses', async () => {
  await fc.assert(
    fc.property(
      fc.array(changes, { maxLength: 8 }),
      fc.array(calls, { maxLength: 40 }),
      fc.record({ seed: fc.nat(), withCommitTs: fc.boolean() }),
      (all, asked, { seed, withCommitTs }) => {
        const store = new TxnFixture();
        const current = new Map<string, readonly [key: string, value: string, commitTs: bigint]>();
        for (const [i, one] of all.entries()) {
          const commitTs = BigInt(2 * i + 2);
          store.put(commitTs - 1n, commitTs, one);
          for (const [key, value] of Object.entries(one)) {
            if (value === undefined) current.delete(key);
            else current.set(key, [key, value, withCommitTs ? commitTs : 0n]);
          }
        }
        using snapshot = new MissingSnapshot(store.engine.snapshot(), new Prng(seed));
        const rows = new MvccRows(snapshot, readViewOf(undefined, 100n));
        if (withCommitTs) rows.needCommitTs();
        const row = (): unknown => [fromUtf8(rows.key), fromUtf8(rows.value), withCommitTs ? rows.commitTs : 0n];
        let left: unknown[] = [];
        rows.seek({ start: utf8('x'), end: utf8('y') }, false);
        for (const call of asked) {
          if (call.kind === 'rows') {
            const block = persistently(() => rows.nextRows(call.most, true));
            const found = block === undefined ? [] : pairsOf(block);
            assert.ok(found.length <= call.most);
            const wanted = left.splice(0, Math.max(1, found.length)).map((one) => (one as unknown[]).slice(0, 2));
            assert.deepEqual(found, wanted);
            if (found.length > 0) assert.equal(fromUtf8(rows.key), found.at(-1)?.[0]);
          } else if (call.kind === 'pause') rows.pause();
          else if (call.kind === 'get') {
            const isThere = persistently(() => rows.get(utf8(call.key)));
            assert.deepEqual(isThere ? row() : undefined, current.get(call.key));
          } else if (call.kind === 'seek') {
            const { start, end, backward } = call;
            if (start >= end) continue;
            rows.seek({ start: utf8(start), end: utf8(end) }, backward);
            const names = [...current.keys()].filter((key) => key >= start && key < end).sort();
            left = (backward ? names.reverse() : names).map((key) => current.get(key));
          } else {
            assert.deepEqual(persistently(() => rows.next()) ? row() : undefined, left.shift());
          }
        }
        rows.pause();
      },
    ),
    { numRuns: 1000 },
  );
});

test('rows: results hold for later reads unless a scanned key has changed since', async () => {
  const one = fc.record({ ts: fc.nat({ max: 18 }), backward: fc.boolean(), single: fc.boolean(), seed: fc.nat() });
  await fc.assert(
    fc.property(fc.array(changes, { maxLength: 8 }), one, (all, { ts, backward, single, seed }) => {
      const store = new TxnFixture();
      const newest = new Map<string, number>();
      for (const [i, some] of all.entries()) {
        const commitTs = 2 * i + 2;
        store.put(BigInt(commitTs - 1), BigInt(commitTs), some);
        for (const key of Object.keys(some)) newest.set(key, commitTs);
      }
      const asked = [...KEYS].slice(2, 7);
      const prng = new Prng(seed);
      using snapshot = new MissingSnapshot(store.engine.snapshot(), prng);
      const rows = new MvccRows(snapshot, readViewOf(undefined, BigInt(ts)));
      rows.needHoldsForLater();
      if (single) for (const key of asked) persistently(() => rows.get(utf8(key)));
      else {
        rows.seek({ start: utf8('c'), end: utf8('h') }, backward);
        while (persistently(() => rows.next())) if (prng.chance(0.3)) rows.pause();
      }
      rows.pause();
      assert.equal(
        rows.holdsForLater,
        asked.every((key) => (newest.get(key) ?? 0) <= ts),
      );
    }),
    { numRuns: 1000 },
  );
});
