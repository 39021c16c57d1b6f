/**
 * Random clusters under random placement rules: every satisfiable rule is satisfied, and no region loses voters in the
 * process.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import * as metapb from '@tessera/proto/metapb';
import { mismatch, type Rule, readRule } from '../placement/rule.ts';
import { RuleSet } from '../placement/rule-set.ts';
import { ModelCluster, type ModelRegion } from '../testing/model-cluster.ts';

const FROM = Number(process.env['PD_FROM'] ?? 1);
const SEEDS = Number(process.env['PD_SEEDS'] ?? 12);

/** Up to three rules over zones; the first has a voter. */
function randomRules(prng: Prng): Rule[] {
  const count = prng.int(1, 3);
  return Array.from({ length: count }, (_, i) => {
    const role = i === 0 ? prng.pick(['voter', 'leader']) : prng.pick(['voter', 'follower', 'learner']);
    const zones = ['z1', 'z2', 'z3'].filter(() => prng.chance(0.5));
    const constraints = zones.length === 0 ? [] : [{ key: 'zone', op: prng.pick(['in', 'notIn']), values: zones }];
    const json = {
      group_id: 'g',
      id: `r${i}`,
      role,
      count: role === 'leader' ? 1 : prng.int(1, 3),
      label_constraints: constraints,
    };
    return readRule(json, { keyType: 'raw' });
  });
}

/**
 * Returns the maximum number of replica slots that the stores can fill, by bipartite matching with augmenting paths.
 */
function mostSeats(cluster: ModelCluster, rules: readonly Rule[]): number {
  const stores = cluster.views();
  const seats = rules.flatMap((rule) => Array.from({ length: rule.count }, () => rule));
  const sits = new Map<number, number>();
  const place = (seat: number, seen: Set<number>): boolean =>
    stores.some((store) => {
      if (seen.has(store.id) || mismatch(store, (seats[seat] as Rule).labelConstraints) !== undefined) return false;
      seen.add(store.id);
      const former = sits.get(store.id);
      if (former !== undefined && !place(former, seen)) return false;
      sits.set(store.id, seat);
      return true;
    });
  return seats.filter((_, seat) => place(seat, new Set())).length;
}

function liveVoters(cluster: ModelCluster, region: ModelRegion): number {
  const { Voter, IncomingVoter, DemotingVoter } = metapb.PeerRole;
  const live = (changing: number): number =>
    region.peers.filter(
      ({ role, storeId, readyMs }) =>
        (role === Voter || role === changing) && cluster.store(storeId).alive && readyMs <= cluster.nowMs,
    ).length;
  return Math.min(live(IncomingVoter), live(DemotingVoter));
}

for (let seed = FROM; seed < FROM + SEEDS; seed++) {
  test(`rules: random rules are satisfied where stores allow it, without losing voters (seed ${seed})`, () => {
    const prng = new Prng(seed);
    const stores = Array.from({ length: prng.int(3, 8) }, (_, i) => `z${prng.int(1, 3)}.h${i}`);
    const cluster = new ModelCluster({
      seed,
      stores,
      regions: 6,
      initial: [1, 2, 3],
      loss: prng.chance(0.5) ? 0.1 : 0,
    });
    cluster.schedule('balance-leader-scheduler', 'balance-region-scheduler');
    for (let round = 0; round < 3; round++) {
      const rules = randomRules(prng);
      cluster.rules = new RuleSet(rules, []);
      const voters = rules.filter(({ role }) => role !== 'learner').reduce((sum, { count }) => sum + count, 0);
      const least = new Map(
        [...cluster.regions.values()].map((region) => [region.id, Math.min(voters, liveVoters(cluster, region))]),
      );
      cluster.run(240_000, () => {
        for (const region of cluster.regions.values()) {
          assert.ok(cluster.hasQuorum(region), `region ${region.id} lost its majority`);
          const live = liveVoters(cluster, region);
          assert.ok(
            live >= (least.get(region.id) ?? 0),
            `region ${region.id} has ${live} voters\n${cluster.log.slice(-20).join('\n')}`,
          );
        }
      });
      const most = mostSeats(cluster, rules);
      const view = cluster.coordinator.view(true);
      for (const region of cluster.tree.all()) {
        const { fits, orphans } = view.fit(region);
        const seated = fits.reduce((sum, { peers }) => sum + peers.length, 0);
        const about = `region ${region.meta.id}: ${JSON.stringify(region.meta.peers)}, rules ${JSON.stringify(rules)}, stores ${stores}, ${cluster.coordinator.explain(region).why}`;
        assert.equal(seated, most, about);
        const all = rules.reduce((sum, { count }) => sum + count, 0);
        if (most < all) continue;
        assert.deepEqual([orphans, fits.flatMap(({ misfits }) => misfits)], [[], []], about);
      }
    }
  });
}
