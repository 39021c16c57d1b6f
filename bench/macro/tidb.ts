/**
 * `npm run bench -- tidb [sales] [events] [sales-cold] [sysbench] [tpcc]`: the same TiDB on Tessera and on TiKV.
 *
 *   sales, events   queries over two tables, on one store with all data cached; an operation is a row of the table
 *   sales-cold      the same with a block cache and memtables of 8 MiB
 *   sysbench        its OLTP workloads with 16 connections, on one store
 *   tpcc            two warehouses and eight connections, on three stores with default settings
 *
 * CPU time covers the stores and PD, and not TiDB. It needs `TIDB_BIN`, `TIKV_BIN`, `PD_BIN` and `TPC_BIN`
 * (tests/tidb/README.md), and `sysbench`. `TESSERA_BIN` selects an installed `tessera` in place of the sources.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { temporaryDirectory } from '../harness/loaded-cluster.ts';
import { BenchUnavailable, type Figures, type Row, row, summary } from '../harness/row.ts';
import { programOf, SqlCluster } from './tidb/sql-cluster.ts';
import { EVENTS, SALES, type ScanTable, statementsToLoad } from './tidb/tables.ts';

/** One more window comes first, to warm up. */
const WINDOWS = 3;
const CACHED = 'storage.block-cache.capacity = "1GiB"\n';
const COLD = [
  'storage.block-cache.capacity',
  'rocksdb.defaultcf.write-buffer-size',
  'rocksdb.writecf.write-buffer-size',
]
  .map((key) => `${key} = "8MiB"\n`)
  .join('');
const SYSBENCH = ['point_select', 'read_only', 'update_index', 'write_only', 'read_write'];

type Sides = readonly [tessera: SqlCluster, tikv: SqlCluster];
type Window = (cluster: SqlCluster) => Promise<{ readonly operations: number } & Partial<Figures>>;

const PARTS: Readonly<Record<string, { stores: number; storeConfig: string; run(sides: Sides): Promise<Row[]> }>> = {
  sales: { stores: 1, storeConfig: CACHED, run: (sides) => scans(sides, SALES, 'sales') },
  events: { stores: 1, storeConfig: CACHED, run: (sides) => scans(sides, EVENTS, 'events') },
  'sales-cold': { stores: 1, storeConfig: COLD, run: (sides) => scans(sides, SALES, 'cold') },
  sysbench: { stores: 1, storeConfig: CACHED, run: sysbench },
  tpcc: { stores: 3, storeConfig: '', run: tpcc },
};

export async function run(wanted: readonly string[]): Promise<Row[]> {
  const rows: Row[] = [];
  for (const name of wanted.length > 0 ? wanted : Object.keys(PARTS)) {
    const part = PARTS[name];
    if (part === undefined) throw new BenchUnavailable(`it has no part ${name}, only ${Object.keys(PARTS).join(', ')}`);
    await using parts = new AsyncDisposableStack();
    const options = { ...part, directory: temporaryDirectory(parts) };
    const sides: Sides = [
      await SqlCluster.start(parts, 'tessera', options),
      await SqlCluster.start(parts, 'tikv', options),
    ];
    const own = await part.run(sides);
    const share =
      own.reduce((product, { ours, peer }) => (product * ours.cpuUsPerOp) / peer.cpuUsPerOp, 1) ** (1 / own.length);
    const memory = sides.map(({ residentMib }) => residentMib).join(' and ');
    console.log(`${name}: ${share.toFixed(2)} of TiKV's CPU time (geometric mean); ${memory} MiB resident`);
    rows.push(...own);
  }
  return rows;
}

async function race(name: string, sides: Sides, window: Window): Promise<Row> {
  const windows: [Figures[], Figures[]] = [[], []];
  for (let round = 0; round <= WINDOWS; round++) {
    for (const [i, cluster] of sides.entries()) {
      const [startUs, startMs] = [cluster.cpuUs, performance.now()];
      const { operations, ...reported } = await window(cluster);
      const cpuUsPerOp = (cluster.cpuUs - startUs) / operations;
      const opsPerSec = (1000 * operations) / (performance.now() - startMs);
      if (round > 0) windows[i]?.push({ cpuUsPerOp, opsPerSec, p50Ms: 0, p99Ms: 0, ...reported });
    }
  }
  return row(name, summary(windows[0]), 'TiKV', summary(windows[1]));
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
  const seconds = 20;
  const call = ({ port }: SqlCluster, ...args: readonly string[]): Promise<string> =>
    outputOf(programOf('TPC_BIN'), ['tpcc', '-H', '127.0.0.1', '-P', `${port}`, '--warehouses', '2', ...args]);
  for (const cluster of sides) {
    await call(cluster, 'prepare', '-T', '2', '--no-check');
    await cluster.sql(...(await cluster.sql('show tables')).map(([name]) => `analyze table ${name}`));
  }
  const result = await race('tpcc', sides, async (cluster) => {
    const lines = (await call(cluster, 'run', '-T', '8', '--time', `${seconds}s`))
      .split('\n')
      .filter((line) => /^\[Summary\] [A-Z_]+(?<!_ERR) /.test(line));
    const operations = lines.reduce((sum, line) => sum + numberAfter('Count:', line), 0);
    const newOrder = lines.find((line) => line.includes('NEW_ORDER')) ?? '';
    const [p50Ms, p99Ms] = [numberAfter('50th(ms):', newOrder), numberAfter('99th(ms):', newOrder)];
    return { operations, opsPerSec: operations / seconds, p50Ms, p99Ms };
  });
  await call(sides[0], 'check');
  return [result];
}
