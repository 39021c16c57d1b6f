/** Scans of an embedded database, which run without a request where they can. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, Prng } from '@tessera/base';
import { sleep } from '@tessera/env';
import { createMemoryEnv, withTime } from '@tessera/env/memory';
import { openEmbedded } from './index.ts';

const storeConfig = {
  'coprocessor.region-max-size': '24KB',
  'coprocessor.region-split-size': '12KB',
  'raftstore.split-region-check-tick-interval': '100ms',
  'raftstore.region-split-check-diff': '4KB',
};

for (const apiVersion of [1, 2] as const) {
  test(`embedded: drawn scans within and across regions match a model (API V${apiVersion})`, () => {
    const env = createMemoryEnv({ seed: apiVersion });
    const prng = new Prng(apiVersion);
    const keyOf = (n: number): string => `k${String(n).padStart(3, '0')}`;
    const run = async (): Promise<void> => {
      await using db = await openEmbedded('/db', { env, apiVersion, storeConfig });
      const model = new Map<string, string>();
      for (let round = 0; round < 30; round++) {
        await db.transaction(async (txn) => {
          for (let i = 0; i < 20; i++) {
            const [key, value] = [keyOf(prng.int(0, 299)), `${round}`.padEnd(prng.pick([3, 600]), 'v')];
            const isDeleted = prng.chance(0.2);
            if (isDeleted) model.delete(key);
            else model.set(key, value);
            await (isDeleted ? txn.delete(key) : txn.put(key, value));
          }
        });
        await sleep(env.clock, 200);
        const snapshot = await db.snapshot();
        for (let i = 0; i < 15; i++) {
          const from = prng.int(0, 299);
          const [start, end] = [keyOf(from), prng.chance(0.2) ? undefined : keyOf(from + prng.pick([1, 10, 200]))];
          const [reverse, limit] = [prng.chance(0.7), prng.pick([1, 5, 300])];
          const keys = [...model.keys()].filter((key) => key >= start && key < (end ?? '~')).sort();
          const pairs = await Array.fromAsync(snapshot.scan({ start, ...(end && { end }), reverse, limit }));
          assert.deepEqual(
            pairs.map(({ key, value }) => [fromUtf8(key), fromUtf8(value)]),
            (reverse ? keys.reverse() : keys).slice(0, limit).map((key) => [key, model.get(key)]),
          );
        }
      }
      assert.ok((await db.pd.scanRegions(new Uint8Array(), new Uint8Array(), 100)).length > 3);
    };
    return withTime(env.clock, run());
  });
}
