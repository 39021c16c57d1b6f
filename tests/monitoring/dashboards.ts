/**
 * `npm run suite -- dashboards [--verbose] [FILE...]` runs a cluster of real processes with TiDB under SQL load, lets
 * Prometheus scrape it, and evaluates every query of the official dashboards. It fails if a panel is empty without a reason.
 */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { must } from '@tessera/base';
import { REASONS } from '../../tools/manual/metrics-ledger.ts';
import { baseName } from '../../tools/manual/monitoring.ts';
import { type Cluster, pause, until, unusedPort } from '../support/cluster.ts';
import { needed, officialFile } from '../support/official-inputs.ts';
import { Process } from '../support/process.ts';
import { startTidb, type Tidb } from '../tidb/tidb.ts';

interface Panel {
  readonly title?: string;
  readonly targets?: readonly { readonly expr?: string; readonly hide?: boolean }[];
  readonly panels?: readonly Panel[];
  readonly rows?: readonly Panel[];
}

/** Several scrapes and heartbeats, and the delay after which PD takes a region for hot. */
const LOAD_MS = 75_000;

/** Panels that show events which this run does not cause. */
const EVENTS = new Set([
  'gRPC message error',
  'gRPC message failed',
  'Schedule operator timeout',
  'Schedulers reach limit',
  'Direction of hotspot move peer',
  'Direction of hotspot transfer leader',
  'Selector read events',
  'Selector write events',
  'Split Bucket scheduler',
  'Slow Store Scheduler',
  'Region heartbeat report error',
  'Heartbeat stream report error',
  // A new store serves at once, without the state Preparing.
  'Online store progress',
]);

const METRIC = /\b(?:tikv|pd|etcd|tso|grpc_server|raft_engine|process|service_member)_\w+/g;

function* panelsOf({ panels = [], rows = [] }: Panel): Generator<Panel> {
  for (const panel of [...panels, ...rows]) {
    yield panel;
    yield* panelsOf(panel);
  }
}

/** Returns why a query cannot have data, or undefined if it should. */
function excuseOf(query: string): string | undefined {
  // Names in braces and after `by` are labels, not metrics.
  const metrics = query.replace(/\{[^}]*\}|\bby\s*\([^)]*\)/g, ' ').match(METRIC) ?? [];
  if (/\bgo_|tikv_thread_cpu_seconds_total\s*\{[^}]*name=/.test(query)) return 'thread pools and the Go runtime';
  if (metrics.length === 0 || /job="ticdc"/.test(query)) return 'other components';
  return metrics.some((name) => REASONS.has(name) || REASONS.has(baseName(name))) ? 'listed as unsupported' : undefined;
}

/** Replaces Grafana's variables. Where a query wants one instance, it is the PD leader. */
function withVariables(query: string, pdLeader: string): string {
  return query
    .replace(/="\$(k8s|tidb)_cluster"/g, '=""')
    .replaceAll('instance="$instance"', `instance="${pdLeader}"`)
    .replaceAll('$db', 'kv')
    .replaceAll('$command', 'prewrite')
    .replace(/\$(__rate_interval|__interval|interval)/g, '1m')
    .replaceAll('$additional_groupby', 'instance')
    .replaceAll('$optional_quantile', '0.99')
    .replace(/\$[a-z]\w*/g, '.*');
}

/** Scatters regions, adds a store and a placement rule, cancels an operator, and begins to remove a store. */
async function administer(cluster: Cluster): Promise<void> {
  // PD retries for six seconds if it cannot scatter a region.
  const post = (path: string, body: object): Promise<unknown> =>
    cluster.ask(path, { method: 'POST', body: JSON.stringify(body), signal: AbortSignal.timeout(LOAD_MS) });
  const added = await cluster.newStore();
  await added.start();
  // A rate needs two samples of a counter, which appears with its first event.
  for (let round = 0; round < 3; round++) {
    await pause(LOAD_MS / 8);
    const ids = (await cluster.regions()).map(({ id }) => id);
    await post('regions/scatter', { regions_id: ids.slice(-8), group: `${round}` });
    await cluster.ask('operators', { method: 'DELETE' });
  }
  await post('config/rule', { group_id: 'pd', id: 'all', start_key: '', end_key: '', role: 'learner', count: 1 });
  await pause(LOAD_MS / 8);
  await cluster.ask('config/rule/pd/all', { method: 'DELETE' });
  // Small regions move faster than Prometheus scrapes, so the removal is paused after the first ones.
  const store = `store/${await cluster.idOf(must(cluster.stores[0], 'there are stores'))}`;
  const replicas = async () => ((await cluster.ask(store)) as { status: { region_count: number } }).status.region_count;
  await post('config', { 'replica-schedule-limit': 1 });
  await cluster.ask(store, { method: 'DELETE' });
  const before = await replicas();
  await until('replicas leave the store', LOAD_MS, async () => (await replicas()) < before - 2, 100);
  await post('config', { 'replica-schedule-limit': 0 });
  await pause(LOAD_MS / 3);
}

async function load(tidb: Tidb): Promise<void> {
  await tidb.sql(
    'create table t (id int auto_increment primary key, k int, pad text, key (k))',
    'split table t between (0) and (10000) regions 8',
  );
  const rows = Array.from({ length: 20 }, (_, k) => `(${k}, repeat('x', 1000))`);
  for (const endMs = performance.now() + LOAD_MS; performance.now() < endMs; await pause(300)) {
    await tidb.sql(
      `insert into t (k, pad) values ${rows}`,
      'update t set pad = upper(pad) where id = 1',
      'select sum(length(pad)) from t',
      'select count(*) from t where k = 3',
    );
  }
}

const isVerbose = process.argv.includes('--verbose');
const given = process.argv.slice(2).filter((word) => word !== '--verbose');
const files =
  given.length > 0
    ? given
    : [
        officialFile('TIDB', 'grafana/overview.json'),
        officialFile('TIKV', 'grafana/tikv_summary.json'),
        officialFile('PD', 'grafana/pd.json'),
      ];
const prometheus = needed('PROMETHEUS_BIN');
needed('TIDB_BIN');

await using stack = new AsyncDisposableStack();
const directory = mkdtempSync(join(tmpdir(), 'tessera-dashboards-'));
stack.defer(async () => rmSync(directory, { recursive: true }));
// Without a capacity, PD would move no replica on a machine whose disk is mostly full.
const storeConfig = `raftstore = { pd-heartbeat-tick-interval = "5s", capacity = "10GiB" }
coprocessor = { enable-region-bucket = true, region-bucket-size = "1MiB" }`;
const tidb = stack.use(await startTidb({ directory, stores: 3, pds: 3, storeConfig }));
const { cluster } = tidb;

// The jobs are those of TiUP. Some panels expect the names of TiDB Operator's pods as instances.
const job = (name: string, targets: readonly (readonly [instance: string, address: string])[]): object => ({
  job_name: name,
  static_configs: targets.map(([instance, address]) => ({ targets: [address], labels: { instance } })),
});
const jobs = [
  job(
    'pd',
    cluster.pds.map(({ name, address }) => [name, address]),
  ),
  job(
    'tikv',
    cluster.stores.map(({ name, statusAddress }) => [name, statusAddress]),
  ),
  job('tidb', [['tidb', `127.0.0.1:${tidb.statusPort}`]]),
];
const config = join(directory, 'prometheus.yml');
writeFileSync(config, JSON.stringify({ global: { scrape_interval: '5s' }, scrape_configs: jobs }));
const address = `127.0.0.1:${await unusedPort()}`;
const flags = [`--config.file=${config}`, `--storage.tsdb.path=${directory}/tsdb`, `--web.listen-address=${address}`];
stack.use(new Process([prometheus, ...flags]));

async function hasData(query: string): Promise<boolean> {
  const end = Date.now() / 1000;
  const body = new URLSearchParams({ query, start: `${end - LOAD_MS / 1000}`, end: `${end}`, step: '15' });
  const response = await fetch(`http://${address}/api/v1/query_range`, { method: 'POST', body });
  const { data, error } = (await response.json()) as { data?: { result: { values: unknown[][] }[] }; error?: string };
  if (data === undefined) console.log(`Prometheus rejects ${query}: ${error}`);
  return data?.result.some(({ values }) => values.some(([, value]) => value !== 'NaN')) ?? false;
}

await Promise.all([load(tidb), administer(cluster)]);
// A sample that Prometheus cannot parse fails the whole scrape.
if (!(await hasData('min(up) == 1'))) throw new Error('Prometheus could not scrape all servers');
const { name: pdLeader } = (await cluster.ask('leader')) as { name: string };
for (const file of files) {
  const counts = new Map<string, number>();
  for (const { title = '', targets = [] } of panelsOf(JSON.parse(readFileSync(file, 'utf8')) as Panel)) {
    const queries = targets.flatMap(({ expr, hide }) => (expr && !hide ? [expr] : []));
    if (queries.length === 0) continue;
    const results = await Promise.all(queries.map((query) => hasData(withVariables(query, pdLeader))));
    const excuses = queries.map(excuseOf);
    let outcome = results.includes(true) ? 'data' : excuses.includes(undefined) ? 'EMPTY' : `${excuses[0]}`;
    if (outcome === 'EMPTY' && EVENTS.has(title)) outcome = 'no such event';
    counts.set(outcome, (counts.get(outcome) ?? 0) + 1);
    if (outcome === 'EMPTY') process.exitCode = 1;
    if (outcome === 'EMPTY' || (isVerbose && outcome !== 'data')) console.log(`  ${title}: ${outcome}`);
  }
  console.log(`${basename(file)}: ${[...counts].map(([outcome, count]) => `${count} ${outcome}`).join(', ')}`);
}
