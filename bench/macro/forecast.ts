/**
 * The forecast scheduler on real stores. Two clusters of four stores get the same read load at the same time, and one of
 * them has the scheduler. The load is one of the simulator's, with a day compressed into ten minutes.
 *
 * Stores that share a machine have no capacity of their own. As in the simulator, a store's capacity is therefore defined
 * as 1.1 times its share of the highest peak, and its load is the request rate of the regions that it leads.
 */
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { toHex, utf8 } from '@tessera/base';
import { type Client, connect } from '@tessera/client';
import { PD } from '@tessera/proto/pdpb';
import { LOAD_NAMES, LOADS, MINUTE_MS, type RegionLoad } from '../../sim/balance/loads.ts';
import { Cluster, pause } from '../../tests/support/cluster.ts';
import { BenchUnavailable, type Row } from '../harness/row.ts';

const STORES = 4;
const REGIONS = 48;
const PERIOD_MS = 10 * MINUTE_MS;
/** The scheduler is added when the servers have compiled their code and keep up with the load. */
const WARM_UP_MS = 3 * MINUTE_MS;
const LEARN_MS = WARM_UP_MS + 1.5 * PERIOD_MS;
const MEASURED_MS = 2 * PERIOD_MS;
const SPARE = 1.1;
/** Two clusters on two cores can serve this share of the simulator's request rates. */
const RATE_SHARE = 1 / 15;
/** Large enough for the stores to report all but the quietest regions. */
const VALUE_BYTES = 1024;
const BURST_MS = 250;
const SAMPLE_MS = 2000;

const keyOf = (region: number): string => `r${String(region).padStart(2, '0')}`;
const sum = (values: readonly number[]): number => values.reduce((total, each) => total + each, 0);

function ratesAt(load: RegionLoad, atMs: number): number[] {
  const dayMs = (atMs * 24 * 60 * MINUTE_MS) / PERIOD_MS;
  return Array.from({ length: REGIONS }, (_, i) => load(i + 1, dayMs) * RATE_SHARE);
}

function post(cluster: Cluster, path: string, body: object): Promise<unknown> {
  return cluster.ask(path, { method: 'POST', body: JSON.stringify(body) });
}

async function prepare(cluster: Cluster): Promise<Client> {
  await post(cluster, 'config', { 'max-merge-region-size': 0 });
  await cluster.replicated(3, MINUTE_MS);
  const keys = Array.from({ length: REGIONS }, (_, i) => keyOf(i));
  const client = await connect({ pdEndpoints: cluster.pdEndpoints });
  await client.raw.batchPut(keys.map((key) => [key, new Uint8Array(VALUE_BYTES)] as const));
  await client.pd.call(PD.SplitAndScatterRegions, { splitKeys: keys.slice(1).map(utf8), retryLimit: 5 });
  return client;
}

/** Sends the load until `endMs`, whatever the latency is. Returns the share that failed after the warm-up. */
async function drive({ raw }: Client, load: RegionLoad, startMs: number, endMs: number): Promise<number> {
  const owed = new Array<number>(REGIONS).fill(0);
  let [sent, failed] = [0, 0];
  for (let atMs = startMs; atMs < endMs; atMs += BURST_MS) {
    await pause(atMs - performance.now());
    if (atMs - startMs < WARM_UP_MS) [sent, failed] = [0, 0];
    for (const [region, rate] of ratesAt(load, atMs - startMs).entries()) {
      let due = (owed[region] ?? 0) + (rate * BURST_MS) / 1000;
      for (; due >= 1; due--, sent++) raw.get(keyOf(region)).catch(() => failed++);
      owed[region] = due;
    }
  }
  return failed / sent;
}

/** Returns the load of each store at each sample. */
async function sample(cluster: Cluster, load: RegionLoad, startMs: number): Promise<number[][]> {
  const samples: number[][] = [];
  for (let atMs = LEARN_MS; atMs < LEARN_MS + MEASURED_MS; atMs += SAMPLE_MS) {
    await pause(startMs + atMs - performance.now());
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

async function measure(cluster: Cluster, client: Client, load: RegionLoad, startMs: number): Promise<string> {
  const operators = (): number => readFileSync(cluster.pd.logFile, 'utf8').split('operator started').length;
  const [failedShare, samples, before] = await Promise.all([
    drive(client, load, startMs, startMs + LEARN_MS + MEASURED_MS),
    sample(cluster, load, startMs),
    pause(LEARN_MS).then(operators),
  ]);
  const capacity = (SPARE * Math.max(...samples.map(sum))) / STORES;
  const imbalances = samples.map((loads) => (STORES * Math.max(...loads)) / sum(loads)).sort((a, b) => a - b);
  const over = samples.flat().filter((one) => one > capacity).length / (STORES * samples.length);
  return [
    imbalances[Math.floor(0.99 * imbalances.length)]?.toFixed(2),
    (sum(imbalances) / imbalances.length).toFixed(2),
    `${(100 * over).toFixed(1)} %`,
    operators() - before,
    `${(100 * failedShare).toFixed(2)} %`,
  ].join(' | ');
}

export async function run([wanted = 'days']: readonly string[]): Promise<Row[]> {
  const name = LOAD_NAMES.find((one) => one === wanted);
  if (name === undefined) throw new BenchUnavailable(`the loads are ${LOAD_NAMES.join(', ')}`);
  const load = LOADS[name].make(1);
  await using stack = new AsyncDisposableStack();
  const { path } = stack.use(mkdtempDisposableSync(join(tmpdir(), 'tessera-forecast-')));
  const sides: { title: string; cluster: Cluster; client: Client }[] = [];
  for (const title of ['default', 'forecast']) {
    const cluster = await Cluster.start({ directory: join(path, title), stores: STORES });
    stack.defer(() => cluster.stop());
    sides.push({ title, cluster, client: stack.use(await prepare(cluster)) });
    console.error(`${title}: PD at ${cluster.pd.address}`);
  }
  console.error(`learning for ${LEARN_MS / MINUTE_MS} minutes, then measuring for ${MEASURED_MS / MINUTE_MS}`);
  const startMs = performance.now();
  const lines = await Promise.all(
    sides.map(async ({ title, cluster, client }) => {
      const scheduler = { name: 'forecast-leader-scheduler' };
      const added = title === 'forecast' && pause(WARM_UP_MS).then(() => post(cluster, 'schedulers', scheduler));
      const [figures] = await Promise.all([measure(cluster, client, load, startMs), added]);
      return `| ${title} | ${figures} |`;
    }),
  );
  const head = '| schedulers | imbalance, p99 | mean | over capacity | moves | failed requests |';
  console.log([head, '|---|---|---|---|---|---|', ...lines].join('\n'));
  return [];
}
