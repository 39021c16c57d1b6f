import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ALL_KEYS, type KeyRange, Prng, rangeContains, rangeCovers, utf8 } from '@tessera/base';
import { sleep } from '@tessera/env';
import { TestCluster } from '../../../../tests/support/client/test-cluster.ts';
import { BulkCluster, Retry } from './bulk-cluster.ts';

const KEYS = Array.from({ length: 100 }, (_, i) => `k${100 + i}`);

test('visit: covers each key once within its bounds, under drawn splits, merges, errors and gaps in PD', async () => {
  for (let seed = 1; seed <= 10; seed++) {
    const random = new Prng(seed);
    const cluster = await TestCluster.start({ stores: 3, splits: KEYS.filter(() => random.chance(0.3)) });
    for (const region of cluster.regions) region.leaderStore = random.pick([1, 2, 3]);
    const misinformPd = (): void => {
      cluster.pd.regions = cluster.pd.regions.flatMap((one) =>
        random.chance(0.9) ? [one] : random.pick([[], [{ region: one.region }]]),
      );
      cluster.env.clock.setTimer(50, () => cluster.reportToPd());
    };
    cluster.reportToPd();
    misinformPd();
    const bounds = ['', ...KEYS.filter(() => random.chance(0.1)), ''].map((key) => utf8(key));
    const ranges = bounds
      .slice(1)
      .flatMap((endKey, i) => (random.chance(0.7) ? { startKey: bounds[i] as Uint8Array, endKey } : []));
    const options = {
      what: 'failed',
      form: 'raw',
      perStore: random.pick([1, 4]),
      batchSize: random.pick([1, 5]),
    } as const;
    const done: KeyRange[] = [];
    const running: number[] = [];
    const visiting = new BulkCluster(await cluster.client()).visit(ranges.toReversed(), options, async (parts) => {
      const { storeId } = parts[0].leader;
      assert.ok(parts.length <= options.batchSize && parts.every(({ leader }) => leader.storeId === storeId));
      assert.ok(running.filter((id) => id === storeId).length < options.perStore);
      running.push(storeId);
      await sleep(cluster.env.clock, random.pick([1, 20]));
      running.splice(running.indexOf(storeId), 1);
      if (random.chance(0.3)) cluster.disturb(random, random.pick(KEYS));
      if (random.chance(0.1)) misinformPd();
      if (random.chance(0.1)) throw new Retry('busy');
      return parts.flatMap(({ region, ranges: own }) => {
        assert.ok(own.every((range) => rangeCovers(region, range)));
        if (cluster.regions.find(({ id }) => id === region.id)?.version !== region.regionEpoch?.version) return own;
        done.push(...own.slice(0, 1));
        return own.slice(1);
      });
    });
    await cluster.until(visiting);
    const countsIn = (all: KeyRange[]) =>
      ['', ...KEYS].map((key) => all.filter((range) => rangeContains(range, utf8(key))).length);
    assert.deepEqual(countsIn(done), countsIn(ranges), `seed ${seed}`);
    await cluster.stop();
  }
});

test('visit: a failing store delays no other, and its error is thrown when the last call has ended', async () => {
  const cluster = await TestCluster.start({ stores: 2, splits: KEYS.slice(0, 9) });
  for (const region of cluster.regions.slice(5)) region.leaderStore = 2;
  cluster.reportToPd();
  let done = 0;
  const options = { what: 'failed', form: 'raw', perStore: 1 } as const;
  const visiting = new BulkCluster(await cluster.client(), 1000).visit([ALL_KEYS], options, async ([{ leader }]) => {
    if (leader.storeId === 1) throw new Retry('down');
    if (done === 3) await sleep(cluster.env.clock, 5000);
    done++;
    return [];
  });
  await cluster.until(assert.rejects(visiting, { code: 'Backup:Failed', message: 'failed: down' }));
  assert.equal(done, 4);
  await cluster.stop();
});
