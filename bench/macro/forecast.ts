/**
 * The forecast scheduler on real stores. Two clusters of four stores get the same read load at the same time, and one of
 * them has the scheduler. The load is one of the simulator's, with a day compressed into ten minutes.
 *
 * Stores that share a machine have no capacity of their own. As in the simulator, a store's capacity is therefore defined
 * as 1.1 times its share of the highest peak, and its load is the request rate of the regions that it leads.
 */
import { readFileSync } from 'node:fs';
import { Prng, toHex, utf8 } from '@tessera/base';
import { type Client, connect } from '@tessera/client';
import { LOAD_NAMES, LOADS, MINUTE_MS, type RegionLoad } from '../../sim/balance/loads.ts';
import { Cluster, pause } from '../../tests/support/cluster.ts';
import { eventually } from '../../tests/support/eventually.ts';
import { temporaryDirectory } from '../harness/loaded-cluster.ts';
import { post, splitAt } from '../harness/many-regions.ts';
import { BenchUnavailable, quantile, type Row } from '../harness/row.ts';
import { scaled } from '../harness/scaled.ts';

const STORES = 4;
const REGIONS = 48;
const PERIOD_MS = scaled(10 * MINUTE_MS);
const SPARE = 1.1;
/** Two clusters on two cores can serve this share of the simulator's request rates. */
const RATE_SHARE = 1 / 15;
/** Large enough for the stores to report all but the quietest regions. */
const VALUE_BYTES = 1024;
const BURST_MS = 250;
const SAMPLE_MS = 2000;

/** Times count from the start of the load. */
interface Trial {
  readonly load: RegionLoad;
  /** The scheduler is added when the servers have compiled their code and keep up with the load. */
  readonly warmUpMs: number;
  readonly learnedMs: number;
  readonly endMs: number;
}

/** An imbalance is the load of the busiest store divided by the mean. */
interface Outcome {
  readonly imbalanceP99: number;
  readonly imbalanceMean: number;
  readonly overShare: number;
  readonly moves: number;
  readonly failedShare: number;
}

const keyOf = (region: number): string => `r${String(region).padStart(2, '0')}`;
const pauseUntil = (atMs: number): Promise<void> => pause(Math.max(0, atMs - performance.now()));
const sum = (values: readonly number[]): number => values.reduce((total, each) => total + each, 0);

function ratesAt(load: RegionLoad, atMs: number): number[] {
  const dayMs = (atMs * 24 * 60 * MINUTE_MS) / PERIOD_MS;
  return Array.from({ length: REGIONS }, (_, i) => load(i + 1, dayMs) * RATE_SHARE);
}

/** Gives every store equally many replicas and leaders, in a random placement that is the same in every cluster. */
async function place(cluster: Cluster): Promise<void> {
  const ids = await Promise.all(cluster.stores.map((store) => cluster.idOf(store)));
  await eventually(async () => {
    const regions = await cluster.regions();
    const prng = new Prng(1);
    const shuffled = regions.map((region) => ({ region, draw: prng.float() })).sort((a, b) => a.draw - b.draw);
    let misplaced = 0;
    for (const [rank, { region }] of shuffled.entries()) {
      const { id, leader, peers = [] } = region;
      const stores = [0, 1, 2].map((replica) => ids[(rank + replica) % ids.length]);
      if (leader?.store_id === stores[0] && peers.every(({ store_id }) => stores.includes(store_id))) continue;
      misplaced++;
      const roles = ['leader', 'voter', 'voter'];
      const operator = { name: 'transfer-region', region_id: id, to_store_ids: stores, peer_roles: roles };
      await post(cluster, 'operators', operator);
    }
    return misplaced === 0;
  });
}

async function prepare(cluster: Cluster): Promise<Client> {
  const limits = { 'leader-schedule-limit': 0, 'region-schedule-limit': 0 };
  await post(cluster, 'config', { 'max-merge-region-size': 0, ...limits });
  await cluster.replicated(3, MINUTE_MS);
  const keys = Array.from({ length: REGIONS }, (_, i) => keyOf(i));
  const client = await connect({ pdEndpoints: cluster.pdEndpoints });
  await client.raw.batchPut(keys.map((key) => [key, new Uint8Array(VALUE_BYTES)] as const));
  await splitAt(cluster, keys.slice(1));
  await place(cluster);
  await post(cluster, 'config', { 'leader-schedule-limit': 4, 'region-schedule-limit': 2048 });
  return client;
}

/** Sends the load until `endMs`, whatever the latency is. Returns the share that failed after the warm-up. */
async function drive({ raw }: Client, { load, warmUpMs, endMs }: Trial, startMs: number): Promise<number> {
  const owed = new Array<number>(REGIONS).fill(0);
  let [sent, failed] = [0, 0];
  for (let atMs = startMs; atMs < startMs + endMs; atMs += BURST_MS) {
    await pauseUntil(atMs);
    if (atMs - startMs < warmUpMs) [sent, failed] = [0, 0];
    for (const [region, rate] of ratesAt(load, atMs - startMs).entries()) {
      let due = (owed[region] ?? 0) + (rate * BURST_MS) / 1000;
      for (; due >= 1; due--, sent++) raw.get(keyOf(region)).catch(() => failed++);
      owed[region] = due;
    }
  }
  return failed / sent;
}

/** Returns the load of each store at each sample. */
async function sample(cluster: Cluster, { load, learnedMs, endMs }: Trial, startMs: number): Promise<number[][]> {
  const samples: number[][] = [];
  for (let atMs = learnedMs; atMs < endMs; atMs += SAMPLE_MS) {
    await pauseUntil(startMs + atMs);
    const regions = await cluster.regions().catch(() => undefined);
    if (regions === undefined) continue;
    const byStore = new Map<number | undefined, number>();
    for (const [i, rate] of ratesAt(load, atMs).entries()) {
      const key = toHex(utf8(keyOf(i)));
      const store = regions.findLast(({ start_key = '' }) => start_key <= key)?.leader?.store_id;
      byStore.set(store, (byStore.get(store) ?? 0) + rate);
    }
    samples.push([...byStore.values()]);
  }
  return samples;
}

/** Runs the load on a new cluster, with or without the forecast scheduler. */
export async function runForecastTrial(cluster: Cluster, trial: Trial, hasScheduler: boolean): Promise<Outcome> {
  await using client = await prepare(cluster);
  const operators = (): number => readFileSync(cluster.pd.logFile, 'utf8').split('operator started').length;
  const startMs = performance.now();
  const [failedShare, samples, before] = await Promise.all([
    drive(client, trial, startMs),
    sample(cluster, trial, startMs),
    pause(trial.learnedMs).then(operators),
    hasScheduler &&
      pause(trial.warmUpMs).then(() => post(cluster, 'schedulers', { name: 'forecast-leader-scheduler' })),
  ]);
  const stores = cluster.stores.length;
  const capacity = (SPARE * Math.max(...samples.map(sum))) / stores;
  const imbalances = samples.map((loads) => (stores * Math.max(...loads)) / sum(loads));
  return {
    imbalanceP99: quantile(imbalances, 0.99),
    imbalanceMean: sum(imbalances) / imbalances.length,
    overShare: samples.flat().filter((one) => one > capacity).length / (stores * samples.length),
    moves: operators() - before,
    failedShare,
  };
}

export async function run([wanted = 'days']: readonly string[]): Promise<Row[]> {
  const name = LOAD_NAMES.find((one) => one === wanted);
  if (name === undefined) throw new BenchUnavailable(`the loads are ${LOAD_NAMES.join(', ')}`);
  const warmUpMs = scaled(3 * MINUTE_MS);
  const learnedMs = warmUpMs + 1.5 * PERIOD_MS;
  const trial = { load: LOADS[name].make(1), warmUpMs, learnedMs, endMs: learnedMs + 2 * PERIOD_MS };
  await using parts = new AsyncDisposableStack();
  console.error(
    `learning until minute ${learnedMs / MINUTE_MS}, then measuring until minute ${trial.endMs / MINUTE_MS}`,
  );
  const lines = await Promise.all(
    ['default', 'forecast'].map(async (title) => {
      const cluster = parts.use(await Cluster.start({ directory: temporaryDirectory(parts), stores: STORES }));
      console.error(`${title}: PD at ${cluster.pd.address}`);
      const outcome = await runForecastTrial(cluster, trial, title === 'forecast');
      const figures = [
        outcome.imbalanceP99.toFixed(2),
        outcome.imbalanceMean.toFixed(2),
        `${(100 * outcome.overShare).toFixed(1)} %`,
        outcome.moves,
        `${(100 * outcome.failedShare).toFixed(2)} %`,
      ];
      return `| ${title} | ${figures.join(' | ')} |`;
    }),
  );
  const head = '| schedulers | imbalance, p99 | mean | over capacity | moves | failed requests |';
  console.log([head, '|---|---|---|---|---|---|', ...lines].join('\n'));
  return [];
}
