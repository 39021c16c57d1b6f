import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { ModelCluster } from '../../testing/model-cluster.ts';
import { FORECAST_LEADER, ForecastLeader } from './forecast-leader.ts';
import { LoadHistory, PERIODS_MS, PHASES } from './load-history.ts';

const MINUTE = 60_000;
const DEFAULT = ['balance-leader-scheduler', 'balance-region-scheduler', 'balance-hot-region-scheduler'];
type Load = (id: number, ms: number) => number;

/** Six groups of regions whose loads peak in sequence every ten minutes. */
function wave(id: number, ms: number): number {
  return 200 + 3000 * (0.5 + 0.5 * Math.sin(2 * Math.PI * (ms / (10 * MINUTE) + (id % 6) / 6))) ** 2;
}

/** Returns a cluster that has run under the load for half an hour. */
function trained(load: Load, withForecast: boolean): ModelCluster {
  const stores = ['a', 'b', 'c', 'd'];
  // The regions are too large to be merged.
  const cluster = new ModelCluster({
    seed: 4,
    stores,
    regions: 32,
    initial: [1, 2, 3],
    sizeMib: () => 96,
    stepMs: 5000,
  });
  cluster.schedule(...DEFAULT, ...(withForecast ? [FORECAST_LEADER] : []));
  cluster.reads = ({ id }) => load(id, cluster.nowMs);
  cluster.run(30 * MINUTE);
  return cluster;
}

function imbalanceOf(cluster: ModelCluster): number {
  const reads = cluster.readsByStore();
  return (Math.max(...reads) * reads.length) / reads.reduce((sum, each) => sum + each, 0);
}

/** Returns the highest imbalance and the number of moves of the next 20 minutes. */
function measure(cluster: ModelCluster): { readonly worst: number; readonly moves: number } {
  const since = cluster.log.length;
  let worst = 0;
  cluster.run(20 * MINUTE, () => {
    worst = Math.max(worst, imbalanceOf(cluster));
  });
  return { worst, moves: cluster.log.slice(since).filter((line) => line.includes('operator started')).length };
}

function summaryOf(cluster: ModelCluster): string {
  return cluster.coordinator.schedulers.diagnosis(FORECAST_LEADER)?.summary ?? '';
}

test('forecast: under a periodic load, the stores are better balanced with fewer moves', () => {
  const cluster = trained(wave, true);
  const [forecast, reactive] = [measure(cluster), measure(trained(wave, false))];
  assert.match(summaryOf(cluster), /^load repeats every 10 min; forecast peaks: store 1: \d+\/s/);
  assert.ok(forecast.moves * 2 <= reactive.moves, `${forecast.moves} moves, ${reactive.moves} without`);
  assert.ok(forecast.worst < reactive.worst, `${forecast.worst} times the mean, ${reactive.worst} without`);
});

test('forecast: under a load without a period, scheduling is exactly as without forecasts', () => {
  const random: Load = (id, ms) => 200 + 3000 * new Prng(id * 1000 + Math.floor(ms / (2 * MINUTE))).float();
  assert.deepEqual(trained(random, true).log, trained(random, false).log);
});

test('forecast: when the load breaks its pattern, the reactive schedulers take over', () => {
  const cluster = trained(wave, true);
  const ledByFirst = new Set([...cluster.tree.byStore.regionsOf(1, 'leader')]);
  cluster.reads = ({ id }) => (ledByFirst.has(id) ? 5000 : 500);
  cluster.run(MINUTE);
  assert.match(summaryOf(cluster), /past periods do not predict the current load/);
  cluster.run(3 * MINUTE);
  assert.ok(imbalanceOf(cluster) < 1.3, String(cluster.readsByStore()));
});

test('forecast: a period is trusted only after a full cycle, and the forecast follows growth', () => {
  const history = new LoadHistory();
  const load = (ms: number): number => 1000 + 500 * Math.sin((2 * Math.PI * ms) / (PERIODS_MS[0] ?? 1));
  for (let ms = 0; ms < 11 * MINUTE; ms += 10_000) history.observe(ms, load(ms));
  assert.equal(history.errorsOf(0), undefined);
  for (let ms = 11 * MINUTE; ms < 40 * MINUTE; ms += 10_000) history.observe(ms, load(ms));
  const { forecast, baseline } = history.errorsOf(0) ?? assert.fail('three cycles are complete');
  assert.ok(forecast < baseline / 100, `${forecast}, ${baseline}`);
  for (let ms = 40 * MINUTE; ms < 45 * MINUTE; ms += 10_000) history.observe(ms, 2 * load(ms));
  const next = history.next(0, 45 * MINUTE);
  assert.equal(next.length, PHASES);
  assert.ok(Math.abs((next[0] ?? 0) - 2000) < 100, `${next[0]}`);
});

test('forecast: a daily period is detected after two days, although the load changes slowly', () => {
  const history = new LoadHistory();
  const day = PERIODS_MS[2] ?? 0;
  const noise = new Prng(1);
  const load = (ms: number): number => 950 + 500 * Math.sin((2 * Math.PI * ms) / day) + 100 * noise.float();
  for (let ms = 0; ms < 2 * day; ms += 10_000) history.observe(ms, load(ms));
  const [minutes, , days] = [0, 1, 2].map((period) => history.errorsOf(period) ?? assert.fail('it was observed'));
  assert.ok(days !== undefined && days.forecast < days.baseline / 5, JSON.stringify(days));
  assert.ok(minutes !== undefined && minutes.forecast > minutes.baseline / 2, JSON.stringify(minutes));
});

test('forecast: the learned state survives a restart of the scheduler', () => {
  const old = new ForecastLeader();
  const history = new LoadHistory();
  for (let ms = 0; ms < 30 * MINUTE; ms += 10_000) history.observe(ms, wave(1, ms));
  old.memory = { 7: history.saved() };
  const young = new ForecastLeader();
  young.memory = JSON.parse(JSON.stringify(old.memory));
  assert.deepEqual(young.memory, { 7: history.saved() });
});
