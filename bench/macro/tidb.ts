/**
 * `npm run bench -- tidb [sales] [events] [sales-cold] [sysbench] [tpcc]`: the same TiDB on Tessera and on TiKV,
 * or on two builds of Tessera. Both sides run at the same time, so that other load on the machine affects them alike.
 *
 *   sales, events   queries over two tables, on one store with all data cached; an operation is a row of the table
 *   sales-cold      the same with a block cache and memtables of 8 MiB
 *   sysbench        its OLTP workloads with 16 connections, on one store
 *   tpcc            two warehouses and eight connections, on three stores with default settings
 *
 * CPU time covers the stores and PD, and not TiDB. It needs `TIDB_BIN`, `TIKV_BIN`, `PD_BIN` and `TPC_BIN`
 * (tests/tidb/README.md), and `sysbench`. `TESSERA_BIN` selects an installed `tessera` in place of the sources.
 *
 *   BENCH_BESIDE    a commit, or the path of an installed `tessera`, as the peer in place of TiKV and its PD
 *   BENCH_RUNS      the number of runs on new clusters (3). A row is their median, and its `cost` has their spread.
 *   BENCH_WINDOWS   the length of a run (3). A window is 4 s of sysbench, 20 s of TPC-C, or two executions of a query.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { promisify } from 'node:util';
import { MAIN } from '../../tests/integration/program.ts';
import { unpackRelease } from '../../tests/support/release.ts';
import { temporaryDirectory } from '../harness/loaded-cluster.ts';
import { pairedChange } from '../harness/paired.ts';
import { BenchUnavailable, type Figures, type Row, row, summary } from '../harness/row.ts';
import { programOf, SqlCluster } from './tidb/sql-cluster.ts';
import { EVENTS, SALES, type ScanTable, statementsToLoad } from './tidb/tables.ts';

const BESIDE = process.env['BENCH_BESIDE'];
const PEER = BESIDE ?? 'TiKV';
const RUNS = Number(process.env['BENCH_RUNS'] ?? 3);
/** One more window comes first, to warm up. */
const WINDOWS = Number(process.env['BENCH_WINDOWS'] ?? 3);
const CACHED = 'storage.block-cache.capacity = "1GiB"\n';
const COLD = [
  'storage.block-cache.capacity',
  'rocksdb.defaultcf.write-buffer-size',
  'rocksdb.writecf.write-buffer-size',
]
  .map((key) => `${key} = "8MiB"\n`)
  .join('');
const SYSBENCH = ['point_select', 'read_only', 'update_index', 'write_only', 'read_write'];

type Sides = readonly [ours: SqlCluster, peer: SqlCluster];
type Measured = { readonly operations: number; readonly p50Ms?: number; readonly p99Ms: number };
type Window = (cluster: SqlCluster) => Promise<Measured>;

const PARTS: Readonly<Record<string, { stores: number; storeConfig: string; run(sides: Sides): Promise<Row[]> }>> = {
  sales: { stores: 1, storeConfig: CACHED, run: (sides) => scans(sides, SALES, 'sales') },
  events: { stores: 1, storeConfig: CACHED, run: (sides) => scans(sides, EVENTS, 'events') },
  'sales-cold': { stores: 1, storeConfig: COLD, run: (sides) => scans(sides, SALES, 'cold') },
  sysbench: { stores: 1, storeConfig: CACHED, run: sysbench },
  tpcc: { stores: 3, storeConfig: '', run: tpcc },
};

export async function run(wanted: readonly string[]): Promise<Row[]> {
  await using parts = new AsyncDisposableStack();
  const ours = process.env['TESSERA_BIN'] ?? MAIN;
  const peer = BESIDE === undefined || existsSync(BESIDE) ? BESIDE : unpackRelease(BESIDE, temporaryDirectory(parts));
  const rows: Row[] = [];
  for (const name of wanted.length > 0 ? wanted : Object.keys(PARTS)) {
    const runs: Row[][] = [];
    for (let i = 0; i < RUNS; i++) runs.push(await runPart(name, [ours, peer], i % 2 === 1));
    for (const { name: rowName } of runs[0] as Row[]) {
      const own = runs.flat().filter((one) => one.name === rowName);
      const merged = row(rowName, summary(own.map((one) => one.ours)), PEER, summary(own.map((one) => one.peer)));
      rows.push({ ...merged, cost: pairedChange(own.map((one) => [one.ours.cpuUsPerOp, one.peer.cpuUsPerOp])) });
    }
  }
  return rows;
}

/** Runs a part on new clusters. A process keeps its compiled code for life, so only new ones show all of the noise. */
async function runPart(
  name: string,
  mains: readonly [string, string | undefined],
  isPeerFirst: boolean,
): Promise<Row[]> {
  const part = PARTS[name];
  if (part === undefined) throw new BenchUnavailable(`it has no part ${name}, only ${Object.keys(PARTS).join(', ')}`);
  await using parts = new AsyncDisposableStack();
  const start = (main: string | undefined): Promise<SqlCluster> =>
    SqlCluster.start(parts, main, { ...part, directory: temporaryDirectory(parts) });
  const early = isPeerFirst ? await start(mains[1]) : undefined;
  const sides: Sides = [await start(mains[0]), early ?? (await start(mains[1]))];
  const rows = await part.run(sides);
  const shares = rows.map(({ ours, peer }) => ours.cpuUsPerOp / peer.cpuUsPerOp);
  const mean = shares.reduce((product, share) => product * share, 1) ** (1 / rows.length);
  const memory = sides.map(({ residentMib }) => residentMib).join(' and ');
  const each = shares.map((share) => share.toFixed(2)).join(' ');
  console.log(
    `${name}: ${mean.toFixed(3)} of the CPU time of ${PEER} (geometric mean of ${each}); ${memory} MiB resident`,
  );
  return rows;
}

/** The CPU time is the total of all windows, so that it includes the flushes and compactions in and between them. */
async function race(name: string, sides: Sides, window: Window): Promise<Row> {
  await Promise.all(sides.map(window));
  const [startUs, startMs] = [sides.map(({ cpuUs }) => cpuUs), performance.now()];
  const rounds: Measured[][] = [];
  for (let i = 0; i < WINDOWS; i++) rounds.push(await Promise.all(sides.map(window)));
  const figuresOf = (side: 0 | 1): Figures => {
    const windows = rounds.map((both) => both[side] as Measured);
    const operations = windows.reduce((sum, one) => sum + one.operations, 0);
    const totals = {
      cpuUsPerOp: (sides[side].cpuUs - (startUs[side] as number)) / operations,
      opsPerSec: (1000 * operations) / (performance.now() - startMs),
    };
    return summary(windows.map(({ p50Ms = 0, p99Ms }) => ({ ...totals, p50Ms, p99Ms })));
  };
  return row(name, figuresOf(0), PEER, figuresOf(1));
}

async function scans(sides: Sides, table: ScanTable, label: string): Promise<Row[]> {
  await Promise.all(sides.map((cluster) => cluster.sql(...statementsToLoad(table))));
  const rows: Row[] = [];
  for (const [name, query] of Object.entries(table.queries)) {
    let expected: unknown;
    const window: Window = async (cluster) => {
      const startMs = performance.now();
      const result = await cluster.sql(query, query);
      expected ??= result;
      assert.deepEqual(result, expected, `the results of "${name}" differ`);
      const tookMs = (performance.now() - startMs) / 2;
      return { operations: 2 * table.rows, p50Ms: tookMs, p99Ms: tookMs };
    };
    rows.push(await race(`${label}: ${name}`, sides, window));
  }
  return rows;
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
    const window: Window = async (cluster) => {
      const text = await call(cluster, '--threads=16', '--time=4', '--percentile=99', `oltp_${name}`, 'run');
      return { operations: numberAfter('transactions:', text), p99Ms: numberAfter('99th percentile:', text) };
    };
    rows.push(await race(name, sides, window));
  }
  return rows;
}

/** The latencies are those of the transaction `NEW_ORDER`. */
async function tpcc(sides: Sides): Promise<Row[]> {
  const call = ({ port }: SqlCluster, ...args: readonly string[]): Promise<string> =>
    outputOf(programOf('TPC_BIN'), ['tpcc', '-H', '127.0.0.1', '-P', `${port}`, '--warehouses', '2', ...args]);
  for (const cluster of sides) {
    await call(cluster, 'prepare', '-T', '2', '--no-check');
    await cluster.sql(...(await cluster.sql('show tables')).map(([name]) => `analyze table ${name}`));
  }
  const result = await race('tpcc', sides, async (cluster) => {
    const lines = (await call(cluster, 'run', '-T', '8', '--time', '20s'))
      .split('\n')
      .filter((line) => /^\[Summary\] [A-Z_]+(?<!_ERR) /.test(line));
    const operations = lines.reduce((sum, line) => sum + numberAfter('Count:', line), 0);
    const newOrder = lines.find((line) => line.includes('NEW_ORDER')) ?? '';
    const [p50Ms, p99Ms] = [numberAfter('50th(ms):', newOrder), numberAfter('99th(ms):', newOrder)];
    return { operations, p50Ms, p99Ms };
  });
  await call(sides[0], 'check');
  return [result];
}
