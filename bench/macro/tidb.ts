/**
 * `npm run bench -- tidb [PART...]`: the same TiDB on Tessera and on TiKV, or on two builds of Tessera.
 * Except in `tpcc-alone`, both sides run at the same time, so that other load on the machine affects them alike.
 *
 *   sales, events, members
 *                   queries over one table, on one store with all data cached; an operation is a row of the table
 *   sales-cold      `sales` with a block cache and memtables of 8 MiB
 *   drawn           three drawn tables for each seed, with drawn queries that are timed from their first execution on
 *   sysbench        its OLTP workloads with 16 connections, on one store
 *   tpcc            loads two warehouses and runs eight connections, on three stores with default settings
 *   tpcc-alone      `tpcc` with 1, 8 and 64 connections, on one side after the other. It needs a quiet machine.
 *   tpcc-cold       four warehouses, with a memory limit of 1 GiB and a block cache of 64 MiB for each store
 *   tikv-build      only if named: `events` on TiKV beside MariaDB, whose programs must be on the `PATH`
 *
 * CPU time covers the stores and PD, and not TiDB. It needs `TIDB_BIN`, `TIKV_BIN`, `PD_BIN` and `TPC_BIN`
 * (tests/tidb/README.md), and `sysbench`. `TESSERA_BIN` selects an installed `tessera` in place of the sources.
 *
 *   BENCH_BESIDE    a commit, or the path of an installed `tessera`, as the peer in place of TiKV and its PD.
 *                   With `none`, `drawn` runs on Tessera alone.
 *   BENCH_SEEDS     the seeds of `drawn`, separated by commas (1). Each has new clusters, and one run.
 *   BENCH_ROWS      the rows of each drawn table (65,536)
 *   BENCH_RUNS      the number of runs on new clusters (3). A row is their median, and its `cost` has their spread.
 *   BENCH_WINDOWS   the length of a run (3). A window is 4 s of sysbench, 20 s of TPC-C, or two executions of a query
 *                   (one in `drawn`).
 *                   TPC-C needs at least 15 to include flushes and compactions, and 60 to include GC.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { MAIN } from '../../tests/integration/program.ts';
import { unpackRelease } from '../../tests/support/release.ts';
import { temporaryDirectory } from '../harness/loaded-cluster.ts';
import { pairedChange } from '../harness/paired.ts';
import { BenchUnavailable, type Figures, type Row, row, summary } from '../harness/row.ts';
import { type DrawnScan, measureDrawn, printDrawnSummary } from './tidb/drawn-scans.ts';
import { drawTables } from './tidb/drawn-tables.ts';
import { MARIADB, programOf, SqlCluster, TIKV } from './tidb/sql-cluster.ts';
import { EVENTS, MEMBERS, SALES, type ScanTable, statementsToLoad } from './tidb/tables.ts';

const BESIDE = process.env['BENCH_BESIDE'];
const PEER = BESIDE ?? TIKV;
const RUNS = Number(process.env['BENCH_RUNS'] ?? 3);
/** One more window comes first, to warm up. */
const WINDOWS = Number(process.env['BENCH_WINDOWS'] ?? 3);
const SEEDS = (process.env['BENCH_SEEDS'] ?? '1').split(',').map(Number);
const DRAWN_ROWS = Number(process.env['BENCH_ROWS'] ?? 2 ** 16);
const DRAWN = 'drawn';
const NO_PEER = 'none';
const CACHED = 'storage.block-cache.capacity = "1GiB"\n';
const COLD = [
  'storage.block-cache.capacity',
  'rocksdb.defaultcf.write-buffer-size',
  'rocksdb.writecf.write-buffer-size',
]
  .map((key) => `${key} = "8MiB"\n`)
  .join('');
const LIMITED = 'memory-usage-limit = "1GiB"\nstorage.block-cache.capacity = "64MiB"\n';
const CONNECTIONS = [1, 8, 64];
/** The commits of secondary keys, splits and compactions that follow a load count as its cost. */
const SETTLE_MS = 10_000;
const SYSBENCH = ['point_select', 'read_only', 'update_index', 'write_only', 'read_write'];

type Sides = readonly [ours: SqlCluster, peer: SqlCluster];
type Measured = { readonly operations: number; readonly p50Ms?: number; readonly p99Ms: number };
type FiguresByRow = Map<string, Figures | undefined>;
type Workload = (cluster: SqlCluster, windows: number) => Promise<Measured>;

type Part = {
  readonly stores: number;
  readonly storeConfig: string;
  /** The two sides, if they are not Tessera and its peer. */
  readonly mains?: readonly [string, string];
} & (
  | { run(sides: Sides): Promise<Row[]> }
  /** Measures one side while the other has no process. */
  | { runAlone(cluster: SqlCluster): Promise<FiguresByRow> }
);

const PARTS: Readonly<Record<string, Part>> = {
  sales: { stores: 1, storeConfig: CACHED, run: (sides) => scans(sides, SALES, 'sales') },
  events: { stores: 1, storeConfig: CACHED, run: (sides) => scans(sides, EVENTS, 'events') },
  members: { stores: 1, storeConfig: CACHED, run: (sides) => scans(sides, MEMBERS, 'members') },
  'sales-cold': { stores: 1, storeConfig: COLD, run: (sides) => scans(sides, SALES, 'cold') },
  sysbench: { stores: 1, storeConfig: CACHED, run: sysbench },
  tpcc: { stores: 3, storeConfig: '', run: (sides) => tpcc(sides, 2, 'tpcc') },
  'tpcc-alone': { stores: 3, storeConfig: '', runAlone: tpccAlone },
  'tpcc-cold': { stores: 3, storeConfig: LIMITED, run: (sides) => tpcc(sides, 4, 'tpcc, cold') },
  'tikv-build': { stores: 1, storeConfig: CACHED, mains: [TIKV, MARIADB], run: (sides) => scans(sides, EVENTS, TIKV) },
};

export async function run(wanted: readonly string[]): Promise<Row[]> {
  await using parts = new AsyncDisposableStack();
  const ours = process.env['TESSERA_BIN'] ?? MAIN;
  const isCommit = PEER !== TIKV && PEER !== NO_PEER && !existsSync(PEER);
  const peer = isCommit ? unpackRelease(PEER, temporaryDirectory(parts)) : PEER;
  const names = [DRAWN, ...Object.keys(PARTS)];
  const rows: Row[] = [];
  for (const name of wanted.length > 0 ? wanted : names.filter((one) => !PARTS[one]?.mains)) {
    if (name === DRAWN) {
      rows.push(...(await drawn(peer === NO_PEER ? [ours] : [ours, peer])));
      continue;
    }
    const part = PARTS[name];
    if (part === undefined) throw new BenchUnavailable(`it has no part ${name}, only ${names.join(', ')}`);
    if (peer === NO_PEER) throw new BenchUnavailable(`the part ${name} needs a peer; unset BENCH_BESIDE`);
    const runs: Row[][] = [];
    for (let i = 0; i < RUNS; i++) runs.push(await runPart(name, part, part.mains ?? [ours, peer], i % 2 === 1));
    for (const { name: rowName } of runs[0] as Row[]) {
      const own = runs.flat().filter((one) => one.name === rowName);
      const [first, second] = [summary(own.map((one) => one.ours)), summary(own.map((one) => one.peer))];
      const merged = row(rowName, first, part.mains?.[1] ?? PEER, second);
      rows.push({ ...merged, cost: pairedChange(own.map((one) => [one.ours.cpuUsPerOp, one.peer.cpuUsPerOp])) });
    }
  }
  return rows;
}

/** Runs a part on new clusters. A process keeps its compiled code for life, so only new ones show all of the noise. */
async function runPart(
  name: string,
  part: Part,
  mains: readonly [string, string],
  isPeerFirst: boolean,
): Promise<Row[]> {
  if ('runAlone' in part) {
    const alone = async (main: string): Promise<FiguresByRow> => {
      await using own = new AsyncDisposableStack();
      return await part.runAlone(await SqlCluster.start(own, main, { ...part, directory: temporaryDirectory(own) }));
    };
    const early = isPeerFirst ? await alone(mains[1]) : undefined;
    const [ours, peer] = [await alone(mains[0]), early ?? (await alone(mains[1]))];
    return [...ours].map(([rowName, figures]) => rowOf(rowName, [figures, peer.get(rowName)]));
  }
  await using parts = new AsyncDisposableStack();
  const start = (main: string): Promise<SqlCluster> =>
    SqlCluster.start(parts, main, { ...part, directory: temporaryDirectory(parts) });
  const early = isPeerFirst ? await start(mains[1]) : undefined;
  const sides: Sides = [await start(mains[0]), early ?? (await start(mains[1]))];
  const rows = await part.run(sides);
  const shares = rows.map(({ ours, peer }) => ours.cpuUsPerOp / peer.cpuUsPerOp);
  const mean = shares.reduce((product, share) => product * share, 1) ** (1 / rows.length);
  const memory = sides.map(({ residentMib }) => residentMib).join(' and ');
  const each = shares.map((share) => share.toFixed(2)).join(' ');
  console.log(
    `${name}: ${mean.toFixed(3)} of the CPU time of ${part.mains?.[1] ?? PEER} (geometric mean of ${each}); ${memory} MiB resident`,
  );
  return rows;
}

/** Runs `work` on all clusters at once. The figures are totals, so that they include flushes and compactions. */
async function measure(
  clusters: readonly SqlCluster[],
  work: (cluster: SqlCluster) => Promise<Measured>,
  settleMs = 0,
): Promise<Figures[]> {
  const startMs = performance.now();
  const timed = async (cluster: SqlCluster) => {
    const startUs = cluster.cpuUs;
    return { cluster, startUs, ...(await work(cluster)), tookMs: performance.now() - startMs };
  };
  const measured = await Promise.all(clusters.map(timed));
  await sleep(settleMs);
  return measured.map(({ cluster, startUs, operations, p50Ms = 0, p99Ms, tookMs }) => ({
    cpuUsPerOp: (cluster.cpuUs - startUs) / operations,
    opsPerSec: (1000 * operations) / tookMs,
    p50Ms,
    p99Ms,
  }));
}

function rowOf(name: string, [ours, peer]: readonly (Figures | undefined)[]): Row {
  return row(name, ours as Figures, PEER, peer as Figures);
}

async function race(name: string, sides: Sides, workload: Workload): Promise<Row> {
  await Promise.all(sides.map((cluster) => workload(cluster, 1)));
  return rowOf(name, await measure(sides, (cluster) => workload(cluster, WINDOWS)));
}

async function scans(sides: Sides, table: ScanTable, label: string): Promise<Row[]> {
  await Promise.all(sides.map((cluster) => cluster.sql(...statementsToLoad(table))));
  const rows: Row[] = [];
  for (const [name, query] of Object.entries(table.queries)) {
    let expected: unknown;
    const workload: Workload = async (cluster, windows) => {
      const [startMs, times] = [performance.now(), 2 * windows];
      const result = (await cluster.sql(...new Array(times).fill(query))).map(String);
      expected ??= result;
      assert.deepEqual(result, expected, `the results of "${name}" differ`);
      const tookMs = (performance.now() - startMs) / times;
      return { operations: times * table.rows, p50Ms: tookMs, p99Ms: tookMs };
    };
    rows.push(await race(`${label}: ${name}`, sides, workload));
  }
  return rows;
}

async function drawn(mains: readonly string[]): Promise<Row[]> {
  if (!SEEDS.every(Number.isSafeInteger) || !Number.isSafeInteger(DRAWN_ROWS) || DRAWN_ROWS < 1)
    throw new BenchUnavailable('BENCH_SEEDS must be a list of integers, and BENCH_ROWS a positive integer');
  const measured: DrawnScan[] = [];
  for (const seed of SEEDS) {
    await using parts = new AsyncDisposableStack();
    const clusters: SqlCluster[] = [];
    for (const main of mains)
      clusters.push(
        await SqlCluster.start(parts, main, { stores: 1, storeConfig: CACHED, directory: temporaryDirectory(parts) }),
      );
    for (const table of drawTables(seed, DRAWN_ROWS)) measured.push(...(await measureDrawn(clusters, table, WINDOWS)));
  }
  printDrawnSummary(measured, mains.length > 1 ? PEER : undefined);
  for (const { name, query, results } of measured)
    assert.deepEqual(results.at(-1), results[0], `the results of "${name}" differ: ${query}`);
  if (mains.length === 1) return [];
  return measured.flatMap(({ name, first, later }) => [rowOf(`${name}, first`, first), rowOf(name, later)]);
}

async function outputOf(program: string, args: readonly string[]): Promise<string> {
  return (await promisify(execFile)(program, args, { maxBuffer: 2 ** 26 })).stdout;
}

function numberAfter(label: string, text: string): number {
  const [, number] = /^ *([\d.]+)/.exec(text.split(label)[1] ?? '') ?? [];
  assert.ok(number !== undefined, `the output has no "${label}":\n${text}`);
  return Number(number);
}

async function sysbench(sides: Sides): Promise<Row[]> {
  const call = ({ port }: SqlCluster, ...args: readonly string[]): Promise<string> =>
    outputOf('sysbench', [
      ...['--mysql-host=127.0.0.1', `--mysql-port=${port}`, '--mysql-user=root', '--mysql-db=test'],
      ...['--table-size=100000', '--rand-type=uniform', '--mysql-ignore-errors=1213,1062', ...args],
    ]);
  await Promise.all(sides.map((cluster) => call(cluster, 'oltp_common', 'prepare')));
  const rows: Row[] = [];
  for (const name of SYSBENCH) {
    const workload: Workload = async (cluster, windows) => {
      const text = await call(
        cluster,
        '--threads=16',
        `--time=${4 * windows}`,
        '--percentile=99',
        `oltp_${name}`,
        'run',
      );
      return { operations: numberAfter('transactions:', text), p99Ms: numberAfter('99th percentile:', text) };
    };
    rows.push(await race(name, sides, workload));
  }
  return rows;
}

function callTpcc({ port }: SqlCluster, warehouses: number, ...args: readonly string[]): Promise<string> {
  const target = ['-H', '127.0.0.1', '-P', `${port}`, '--warehouses', `${warehouses}`];
  return outputOf(programOf('TPC_BIN'), ['tpcc', ...target, ...args]);
}

/** An operation is a loaded row. The specification has 100,000 items, and on average 499,011 rows for each warehouse. */
async function loadTpcc(clusters: readonly SqlCluster[], warehouses: number): Promise<Figures[]> {
  const load = async (cluster: SqlCluster): Promise<Measured> => {
    await callTpcc(cluster, warehouses, 'prepare', '-T', '2', '--no-check');
    return { operations: 100_000 + 499_011 * warehouses, p99Ms: 0 };
  };
  const figures = await measure(clusters, load, SETTLE_MS);
  for (const cluster of clusters)
    await cluster.sql(...(await cluster.sql('show tables')).map(([name]) => `analyze table ${name}`));
  return figures;
}

/** The latencies are those of the transaction `NEW_ORDER`. */
async function runTpcc(
  cluster: SqlCluster,
  warehouses: number,
  connections: number,
  windows: number,
): Promise<Measured> {
  const lines = (await callTpcc(cluster, warehouses, 'run', '-T', `${connections}`, '--time', `${20 * windows}s`))
    .split('\n')
    .filter((line) => /^\[Summary\] [A-Z_]+(?<!_ERR) /.test(line));
  const operations = lines.reduce((sum, line) => sum + numberAfter('Count:', line), 0);
  const newOrder = lines.find((line) => line.includes('NEW_ORDER')) ?? '';
  return { operations, p50Ms: numberAfter('50th(ms):', newOrder), p99Ms: numberAfter('99th(ms):', newOrder) };
}

async function tpcc(sides: Sides, warehouses: number, label: string): Promise<Row[]> {
  const load = rowOf(`${label}: load`, await loadTpcc(sides, warehouses));
  const writtenKib = new Map<SqlCluster, number>();
  const result = await race(label, sides, async (cluster, windows) => {
    const { writtenBytes } = cluster;
    const measured = await runTpcc(cluster, warehouses, 8, windows);
    writtenKib.set(cluster, Math.round((cluster.writtenBytes - writtenBytes) / measured.operations / 1024));
    return measured;
  });
  const written = sides.map((cluster) => writtenKib.get(cluster)).join(' and ');
  const disk = sides.map(({ diskMib }) => diskMib).join(' and ');
  console.log(`${label}: ${written} KiB written per transaction; ${disk} MiB on disk`);
  // The check fills the caches, so it runs on both sides before their memory is compared.
  await Promise.all(sides.map((cluster) => callTpcc(cluster, warehouses, 'check')));
  return [load, result];
}

async function tpccAlone(cluster: SqlCluster): Promise<FiguresByRow> {
  const warehouses = 2;
  const rows = new Map([['tpcc, alone: load', (await loadTpcc([cluster], warehouses))[0]]]);
  await runTpcc(cluster, warehouses, 8, 1);
  for (const count of CONNECTIONS) {
    const [figures] = await measure([cluster], () => runTpcc(cluster, warehouses, count, WINDOWS));
    rows.set(`tpcc, alone: ${count}`, figures);
  }
  await callTpcc(cluster, warehouses, 'check');
  return rows;
}
