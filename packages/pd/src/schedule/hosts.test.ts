/**
 * Random topologies (zones, hosts, several stores on a host) under random rules. Once scheduling has settled, no host
 * holds a quorum of a region if some placement that meets the rules avoids it, and `explain` reports the others.
 * For a long run with fresh seeds: `PD_FROM=$RANDOM PD_SEEDS=2000 node --test packages/pd/src/schedule/hosts.test.ts`.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import type { StoreView } from '../cluster/store-view.ts';
import { labelOf, mismatch, type Rule, readRule } from '../placement/rule.ts';
import { RuleSet } from '../placement/rule-set.ts';
import { ModelCluster } from '../testing/model-cluster.ts';
import { votersOf } from './steps.ts';

const FROM = Number(process.env['PD_FROM'] ?? 1);
const SEEDS = Number(process.env['PD_SEEDS'] ?? 16);
const LABELS = [[], ['zone'], ['host'], ['zone', 'host']];

function randomRules(prng: Prng): Rule[] {
  const shape = prng.pick([
    ['voter:3'],
    ['voter:3'],
    ['voter:5'],
    ['leader:1', 'follower:2'],
    ['voter:2', 'voter:1'],
    ['voter:3', 'learner:1'],
  ]);
  return shape.map((text, i) => {
    const [role, count] = text.split(':');
    const constraints = prng.chance(0.4) ? [{ key: 'zone', op: 'in', values: [`z${prng.int(1, 3)}`] }] : [];
    const json = {
      group_id: 'g',
      id: `r${i}`,
      role,
      count: Number(count),
      label_constraints: constraints,
      location_labels: prng.pick(LABELS),
    };
    return readRule(json, { keyType: 'raw' });
  });
}

function hasHostQuorum(voters: readonly StoreView[]): boolean {
  const hosts = voters.map((store) => labelOf(store, 'host'));
  return hosts.some((host) => 2 * hosts.filter((other) => other === host).length > hosts.length);
}

/** Searches all placements that meet the rules for one in which no host holds a quorum. */
function canAvoid(seats: readonly Rule[], free: readonly StoreView[], voters: readonly StoreView[] = []): boolean {
  const [seat, ...rest] = seats;
  if (seat === undefined) return !hasHostQuorum(voters);
  return free.some((store) => {
    if (mismatch(store, seat.labelConstraints) !== undefined) return false;
    return canAvoid(
      rest,
      free.filter((other) => other !== store),
      seat.role === 'learner' ? voters : [...voters, store],
    );
  });
}

for (let seed = FROM; seed < FROM + SEEDS; seed++) {
  test(`placement, seed ${seed}: no host holds a quorum that other hosts could relieve`, () => {
    const prng = new Prng(seed);
    const stores = Array.from({ length: prng.int(2, 6) }, (_, host) => {
      return Array<string>(prng.int(host === 0 ? 2 : 1, 4)).fill(`z${prng.int(1, 3)}.h${host}`);
    }).flat();
    const config = { 'replication.location-labels': prng.pick(LABELS) };
    const cluster = new ModelCluster({ seed, stores, regions: 6, initial: [1, 2, 3], config, stepMs: 500 });
    cluster.schedule('balance-leader-scheduler', 'balance-region-scheduler');
    if (prng.chance(0.8)) cluster.rules = new RuleSet(randomRules(prng), []);
    cluster.run(120_000);
    const orders = cluster.orders;
    cluster.run(30_000);
    const view = cluster.coordinator.view(true);
    for (const region of cluster.tree.all()) {
      const rules = view.rulesOf(region);
      const voters = view.storesOf(votersOf(region));
      const explanation = cluster.coordinator.explain(region).why;
      const about = `${explanation}; voters ${voters.map(({ id }) => id)} of ${stores}; ${JSON.stringify(rules)}`;
      assert.equal(cluster.orders, orders, `scheduling did not settle: ${about}`);
      if (voters.length < 2 || !hasHostQuorum(voters)) continue;
      const seats = rules.flatMap((rule) => Array<Rule>(rule.count).fill(rule));
      assert.ok(!canAvoid(seats, view.stores), about);
      assert.match(explanation, /a majority of the voters is on host/);
    }
  });
}
