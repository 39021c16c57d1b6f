import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ModelCluster } from '../testing/model-cluster.ts';
import { DEFAULT_SCHEDULERS } from './schedulers/schedulers.ts';

const MINUTE = 60_000;

test('scheduling: one store keeps one replica; the second and the third get theirs as they join', () => {
  const model = new ModelCluster({ seed: 1, stores: ['a'], regions: 1 });
  model.run(MINUTE);
  model.checkReplicated(1);
  assert.equal(model.orders, 0);
  model.addStore('b');
  model.run(10_000);
  model.checkReplicated(2);
  model.addStore('c');
  model.run(10_000);
  model.checkReplicated(3);
});

test('scheduling: stores that join together get their replicas in one operator', () => {
  const model = new ModelCluster({ seed: 1, stores: ['a', 'b', 'c'], regions: 1 });
  model.run(10_000);
  model.checkReplicated(3);
  assert.equal(model.coordinator.operators.records(0).length, 1);
  assert.match(
    model.coordinator.operators.records(0)[0]?.describe() ?? '',
    /make-up-replica \{add peer: store \[2, 3\]\}/,
  );
});

test('scheduling: a store that is deleted is drained and a dead one replaced after max-store-down-time', () => {
  const config = { 'schedule.max-store-down-time': 5 * MINUTE };
  const model = new ModelCluster({ seed: 3, stores: ['a', 'b', 'c', 'd'], regions: 20, config });
  model.run(MINUTE);
  model.checkReplicated(3);
  const [first] = [...model.regions.values()].flatMap(({ peers }) => peers.map(({ storeId }) => storeId));
  model.store(first as number).offline = true;
  model.run(2 * MINUTE);
  model.checkReplicated(3);
  model.addStore('e');
  model.store(2).alive = false;
  model.run(4 * MINUTE);
  assert.ok(model.counts('peers').length > 0);
  model.run(4 * MINUTE);
  model.checkReplicated(3);
});

test('scheduling: without an eligible store, a region is unchanged and the reason is reported', () => {
  const model = new ModelCluster({ seed: 4, stores: ['a', 'b'], regions: 1 });
  model.run(10_000);
  const region = model.tree.byId(1);
  assert.ok(region);
  assert.match(
    model.coordinator.explain(region).why,
    /^replica: 2 of 3 replicas, but no store can take another peer: store 1 already has a peer; store 2 already has a peer$/,
  );
});

test('balance: regions and leaders are balanced over all stores, and then scheduling stops', () => {
  const model = new ModelCluster({
    seed: 5,
    stores: ['a', 'b', 'c', 'd', 'e'],
    regions: 60,
    sizeMib: () => 10,
    initial: [1, 2, 3],
  });
  model.schedule(...DEFAULT_SCHEDULERS);
  model.run(5 * MINUTE);
  model.checkReplicated(3);
  const [peers, leaders] = [model.counts('peers'), model.counts('leaders')];
  assert.ok(Math.max(...peers) - Math.min(...peers) <= 2, `peers ${peers}`);
  assert.ok(Math.max(...leaders) - Math.min(...leaders) <= 3, `leaders ${leaders}`);
  const { orders } = model;
  model.run(5 * MINUTE);
  assert.equal(model.orders, orders, 'a balanced cluster is left alone');
});

/**
 * Injects faults for a while and then stops. The cluster must become replicated, isolated and balanced again, and never
 * lose a quorum.
 */
function surviveTrouble(seed: number): void {
  const hosts = ['a', 'a', 'b', 'b', 'c', 'c', 'd'];
  const config = { 'schedule.max-store-down-time': 2 * MINUTE };
  const model = new ModelCluster({
    seed,
    stores: hosts,
    regions: 30,
    loss: 0.1,
    config,
    sizeMib: (prng) => prng.int(1, 60),
  });
  model.schedule(...DEFAULT_SCHEDULERS);
  model.run(3 * MINUTE);
  const { prng } = model;
  const safe = (): void => {
    for (const region of model.regions.values()) {
      if (!model.hasQuorum(region))
        assert.fail(`region ${region.id} lost its majority: ${JSON.stringify(region.peers)}`);
    }
  };
  for (let round = 0; round < 3; round++) {
    const victim = model.store(prng.int(1, model.stores.size + 1));
    const drained = prng.chance(0.3) && ![...model.stores.values()].some(({ offline }) => offline);
    if (drained) victim.offline = true;
    else victim.alive = false;
    if (prng.chance(0.4)) model.addStore(prng.pick(['c', 'd', 'e']));
    // Only one store is down at a time. It returns or is fully replaced before the next one fails.
    model.run(prng.chance(0.5) ? 10 * MINUTE : prng.int(5000, MINUTE), safe);
    victim.alive = true;
    victim.lastBeatMs = model.nowMs;
    model.run(5 * MINUTE, safe);
  }
  model.run(10 * MINUTE, safe);
  model.checkReplicated(3);
  const leaders = model.counts('leaders');
  assert.ok(Math.max(...leaders) - Math.min(...leaders) <= 4, `seed ${seed}: leaders ${leaders}`);
}

/** `PD_SEEDS=n` runs n seeds, starting at `PD_FROM`. */
const [from, seeds] = [Number(process.env['PD_FROM'] ?? 1), Number(process.env['PD_SEEDS'] ?? 4)];
for (let seed = from; seed < from + seeds; seed++) {
  test(`scheduling: a cluster with faults keeps its quorums and recovers (seed ${seed})`, () => surviveTrouble(seed));
}

test('scheduling: an explanation distinguishes progress, a limit that passes, a limit of zero and a lack of stores', () => {
  for (const hasRules of [false, true]) {
    const kinds = (stores: readonly string[], limit: number): string[] => {
      const config = { 'replication.enable-placement-rules': hasRules, 'schedule.replica-schedule-limit': limit };
      const model = new ModelCluster({ seed: 1, stores, regions: 8, config });
      const seen = new Set<string>();
      model.run(2000, () => {
        for (const id of model.regions.keys()) {
          const region = model.tree.byId(id);
          if (region !== undefined && region.meta.peers.length < 3) seen.add(model.coordinator.explain(region).kind);
        }
      });
      return [...seen].sort();
    };
    assert.deepEqual(kinds(['a', 'b', 'c'], 1), ['moving', 'throttled']);
    assert.deepEqual(kinds(['a', 'b', 'c'], 0), ['disabled']);
    assert.deepEqual(kinds(['a'], 1), ['blocked']);
  }
});
