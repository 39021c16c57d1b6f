import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, Prng } from '@tessera/base';
import { TestCluster } from '../../../../tests/support/client/test-cluster.ts';
import type { KvPair } from './kv-pair.ts';

const KEYS = Array.from({ length: 200 }, (_, i) => `k${100 + i}`);

async function keysOf(scan: AsyncIterable<KvPair>): Promise<string[]> {
  const keys: string[] = [];
  for await (const { key } of scan) keys.push(fromUtf8(key));
  return keys;
}

test('scan: reading ahead returns every key once and in order, under drawn splits, merges and errors', async () => {
  for (let seed = 1; seed <= 10; seed++) {
    const random = new Prng(seed);
    const cluster = await TestCluster.start({ stores: 2, splits: KEYS.filter(() => random.chance(0.3)) });
    const density = random.pick([0.02, 0.3, 1]);
    const stored = KEYS.filter((_, i) => random.chance(i % 100 < 20 ? 1 : density));
    cluster.load(stored);
    const client = await cluster.client({ timeoutMs: 600_000 });
    cluster.inject = () => {
      if (random.chance(0.1)) cluster.disturb(random, random.pick(KEYS));
      return random.chance(0.03) ? { staleCommand: {} } : undefined;
    };
    for (const reverse of [false, true, random.chance(0.5)]) {
      const [start, end] = [random.pick(KEYS.slice(0, 40)), random.pick(KEYS.slice(160))];
      const [limit, pageSize] = [random.pick([7, 25, 1000]), random.pick([2, 8, 256])];
      const found = await cluster.until(keysOf(client.raw.scan({ start, end, reverse, limit, pageSize })));
      const wanted = stored.filter((key) => key >= start && key < end);
      assert.deepEqual(found, (reverse ? wanted.reverse() : wanted).slice(0, limit), `seed ${seed}`);
      assert.equal(client.inFlight, 0);
    }
    await cluster.stop();
  }
});

test('scan: reading ahead stays within a small maxInFlight, and hides the errors of regions beyond the limit', async () => {
  const cluster = await TestCluster.start({ splits: KEYS });
  cluster.load(['k200']);
  cluster.inject = ({ key }) => (key > 'k200' ? { flashbackInProgress: {} } : undefined);
  for (const options of [{ maxInFlight: 1 }, {}]) {
    const { raw } = await cluster.client(options);
    assert.equal((await cluster.until(keysOf(raw.scan({ limit: 1 })))).length, 1);
  }
  await cluster.stop();
});
