/** Compares scheduling with and without the forecast on model stores, under drawn loads with a period of ten minutes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { ModelCluster } from '@tessera/pd/testing';
import { LOADS, MINUTE_MS } from './loads.ts';

const DEFAULT = ['balance-leader-scheduler', 'balance-region-scheduler', 'balance-hot-region-scheduler'];
const REGIONS = 48;
/** These factors compress the period of each load into ten minutes. */
const SPEEDUPS = { days: 144, jobs: 6 } as const;

interface Outcome {
  /** The load of the busiest store divided by the mean, averaged over time. */
  readonly imbalance: number;
  readonly moves: number;
}

/** Measures three periods, beginning just before the forecast can be trusted. */
function measure(seed: number, busyRegions: number, withForecast: boolean): Outcome {
  const cluster = new ModelCluster({
    seed,
    stores: ['a', 'b', 'c'],
    regions: REGIONS,
    initial: [1, 2, 3],
    sizeMib: () => 96,
    stepMs: 5000,
  });
  cluster.schedule(...DEFAULT, ...(withForecast ? ['forecast-leader-scheduler'] : []));
  for (const name of ['replica', 'rule', 'merge']) cluster.coordinator.checkers.pause(name, Number.POSITIVE_INFINITY);
  const shape = seed % 2 === 0 ? 'days' : 'jobs';
  const load = LOADS[shape].make(seed);
  cluster.reads = ({ id }) => (id <= busyRegions ? load(id, cluster.nowMs * SPEEDUPS[shape]) : 0);
  cluster.run(12 * MINUTE_MS);
  const since = cluster.log.length;
  let [sum, samples] = [0, 0];
  cluster.run(30 * MINUTE_MS, () => {
    const reads = cluster.readsByStore();
    sum += (Math.max(...reads) * reads.length) / reads.reduce((total, each) => total + each);
    samples++;
  });
  const moves = cluster.log.slice(since).filter((line) => line.includes('operator started')).length;
  return { imbalance: sum / samples, moves };
}

test('forecast: with few busy regions, it neither adds moves nor worsens the balance', () => {
  const harmed: string[] = [];
  for (let seed = 11; seed <= 22; seed++) {
    const busy = 6 + Math.floor(15 * new Prng(seed).float());
    const [on, off] = [measure(seed, busy, true), measure(seed, busy, false)];
    if (on.moves > off.moves || on.imbalance > off.imbalance) harmed.push(JSON.stringify({ seed, busy, on, off }));
  }
  assert.deepEqual(harmed, []);
});

test('forecast: with many busy regions, it improves the balance and saves moves', () => {
  let saved = 0;
  for (let seed = 11; seed <= 14; seed++) {
    const [on, off] = [measure(seed, REGIONS, true), measure(seed, REGIONS, false)];
    assert.ok(on.imbalance < off.imbalance, JSON.stringify({ seed, on, off }));
    saved += off.moves - on.moves;
  }
  assert.ok(saved > 0, `${-saved} more moves`);
});
