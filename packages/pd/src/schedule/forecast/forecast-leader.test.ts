import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ModelCluster } from '../../testing/model-cluster.ts';
import { ForecastLeader } from './forecast-leader.ts';
import { LoadHistory, PERIODS_MS, PHASES } from './load-history.ts';

const MINUTE = 60_000;
const PLAIN = ['balance-leader-scheduler', 'balance-region-scheduler', 'balance-hot-region-scheduler'];

/** Six groups of regions whose loads peak in sequence every ten minutes. All compared schedulers get the same load. */
function wave(id: number, ms: number): number {
  return 200 + 3000 * (0.5 + 0.5 * Math.sin(2 * Math.PI * (ms / (10 * MINUTE) + (id % 6) / 6))) ** 2;
}

/** Measures the last 20 of 50 minutes: the p99 imbalance between stores, and the number of moves. */
function judge(schedulers: readonly string[]): {
  readonly worst: number;
  readonly moves: number;
  readonly says: string;
} {
  const stores = ['a', 'b', 'c', 'd'];
  // Too large to be merged.
  const cluster = new ModelCluster({ seed: 4, stores, regions: 32, initial: [1, 2, 3], sizeMib: () => 96 });
  cluster.schedule(...schedulers);
  cluster.reads = ({ id }) => wave(id, cluster.nowMs);
  cluster.run(30 * MINUTE);
  const since = cluster.log.length;
  const found: number[] = [];
  for (let i = 0; i < 120; i++) {
    cluster.run(10_000);
    const reads = cluster.readsByStore();
    found.push((Math.max(...reads) * reads.length) / reads.reduce((sum, each) => sum + each, 0));
  }
  found.sort((a, b) => a - b);
  const moves = cluster.log.slice(since).filter((line) => line.includes('operator started')).length;
  const says = cluster.coordinator.schedulers.diagnosis('forecast-leader-scheduler')?.summary ?? '';
  return { worst: found[118] ?? 0, moves, says };
}

test('forecast: under periodic load, leaders are placed so that peaks need no moves', () => {
  const plain = judge(PLAIN);
  const forecast = judge([...PLAIN, 'forecast-leader-scheduler']);
  assert.match(forecast.says, /^load repeats every 10 min; forecast peaks: store 1: \d+\/s/);
  assert.ok(forecast.moves * 5 <= plain.moves, `${forecast.moves} moves, ${plain.moves} without`);
  assert.ok(forecast.worst <= plain.worst * 1.1, `${forecast.worst} times the mean, ${plain.worst} without`);
});

test('forecast: a period is trusted only after a full cycle, and the forecast follows growth', () => {
  const history = new LoadHistory();
  const load = (ms: number): number => 1000 + 500 * Math.sin((2 * Math.PI * ms) / (PERIODS_MS[0] ?? 1));
  for (let ms = 0; ms < 9 * MINUTE; ms += 10_000) history.observe(ms, load(ms));
  assert.equal(history.errorsOf(0), undefined);
  for (let ms = 9 * MINUTE; ms < 40 * MINUTE; ms += 10_000) history.observe(ms, load(ms));
  const { error, still } = history.errorsOf(0) ?? assert.fail('two rounds are over');
  assert.ok(error < 50, `${error}`);
  assert.ok(still > 100, 'as it was a minute ago is a bad guess');
  for (let ms = 40 * MINUTE; ms < 45 * MINUTE; ms += 10_000) {
    history.observe(ms, 2 * load(ms));
    history.next(0, ms);
  }
  const next = history.next(0, 45 * MINUTE);
  assert.equal(next.length, PHASES);
  assert.ok(Math.max(...next) > 2000, `a peak of ${Math.max(...next)}`);
});

test('forecast: a daily period is detected after two days, although the load changes slowly', () => {
  const history = new LoadHistory();
  const day = PERIODS_MS[2] ?? 0;
  const load = (ms: number): number => 1000 + 500 * Math.sin((2 * Math.PI * ms) / day) + 50 * Math.sin(ms);
  for (let ms = 0; ms < 2 * day; ms += 10_000) history.observe(ms, load(ms));
  const [minutes, , days] = [0, 1, 2].map((period) => history.errorsOf(period) ?? assert.fail('it was observed'));
  assert.ok(days !== undefined && days.error < days.still / 4, JSON.stringify(days));
  assert.ok(minutes !== undefined && minutes.error > minutes.still * 0.9, JSON.stringify(minutes));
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
