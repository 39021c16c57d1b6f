/**
 * `npm run bench -- pd-regions [ROW...]`: PD with many regions. Row `burst` measures sequential timestamp requests and
 * region lookups while 50,000 regions send heartbeats as fast as possible; the peer has no heartbeats. Row `million`
 * takes several minutes. It prints how long a killed PD needs to serve a million regions again, and its memory usage at
 * that point. Row `large` has 1,600 stores as well (`pd-regions/large.ts`). Row `rebalance` runs the schedulers on
 * virtual time, and prints how long they need to balance the leaders of 100,000 regions after a store has restarted, and
 * when that store has its share of the load, which is on a tenth of the regions.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Prng, silentLogger } from '@tessera/base';
import { createNodeEnv } from '@tessera/env/node';
import { LargeCluster } from '@tessera/pd/testing';
import { PdClient } from '@tessera/pd-client';
import { killAll } from '../../tests/integration/program.ts';
import { Cluster } from '../../tests/support/cluster.ts';
import { Process } from '../../tests/support/process.ts';
import { type Figures, quantile, type Row, row, summary } from '../harness/row.ts';
import { scaled } from '../harness/scaled.ts';
import { cpuUsOf, residentMib } from '../harness/server-process.ts';
import { large, writeRegionFiles } from './pd-regions/large.ts';

const BURST = scaled(50_000);
const MILLION = 1_000_000;
const WINDOWS = scaled(5);
const CALM_MS = 1000;
/** PD persists a region one second after it changes. */
const STORED_MS = 5000;

interface Stores {
  /** Makes all regions send a heartbeat, and resolves when they have. The first call registers the regions. */
  report(): Promise<void>;
  stop(): void;
}

function startStores(pd: string, count: number): Stores {
  const script = join(import.meta.dirname, 'pd-regions/stores.ts');
  const stores = new Process([process.execPath, script, pd, String(count)], { isInteractive: true });
  let reports = 0;
  return {
    report: async () => void (await (reports++ === 0 ? stores.line() : stores.request(''))),
    stop: () => void stores.stop(),
  };
}

/** Alternately requests a timestamp and a region until `end`. */
async function window(client: PdClient, pid: number, end: Promise<void>): Promise<Figures> {
  const latenciesMs: number[] = [];
  let isOver = false;
  const ending = end.finally(() => {
    isOver = true;
  });
  const [startedUs, startedMs] = [cpuUsOf(pid), performance.now()];
  for (let i = 0; !isOver; i++) {
    const requestedMs = performance.now();
    if (i % 2 === 0) await client.getTimestamp();
    else await client.getRegion(Buffer.from(`t${i}`));
    latenciesMs.push(performance.now() - requestedMs);
  }
  await ending;
  const seconds = (performance.now() - startedMs) / 1000;
  return {
    cpuUsPerOp: (cpuUsOf(pid) - startedUs) / latenciesMs.length,
    opsPerSec: latenciesMs.length / seconds,
    p50Ms: quantile(latenciesMs, 0.5),
    p99Ms: quantile(latenciesMs, 0.99),
  };
}

const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

async function burst(cluster: Cluster): Promise<Row> {
  const { address, pid } = cluster.pd;
  const stores = startStores(address, BURST);
  const client = await PdClient.connect(createNodeEnv({ log: silentLogger }), { endpoints: [address] });
  try {
    await stores.report();
    const [busy, calm]: [Figures[], Figures[]] = [[], []];
    for (let i = 0; i < WINDOWS; i++) {
      calm.push(await window(client, pid, pause(CALM_MS)));
      busy.push(await window(client, pid, stores.report()));
    }
    return row('burst', summary(busy), 'nobody reports', summary(calm));
  } finally {
    client.close();
    stores.stop();
  }
}

async function million(cluster: Cluster): Promise<void> {
  const { pd } = cluster;
  const stores = startStores(pd.address, MILLION);
  try {
    await stores.report();
    await pause(STORED_MS);
    console.log(`million: ${residentMib(pd.pid)} MiB when all have reported`);
  } finally {
    stores.stop();
  }
  await pd.stop('SIGKILL');
  const startedMs = performance.now();
  await pd.start();
  const [tookMs, cpuMs] = [performance.now() - startedMs, cpuUsOf(pd.pid) / 1000];
  const { count } = (await cluster.ask('regions/count')) as { readonly count: number };
  console.log(
    `million: ${count} regions are served ${(tookMs / 1000).toFixed(1)} s after the start, which took ${(cpuMs / 1000).toFixed(1)} s of CPU time; ${residentMib(pd.pid)} MiB`,
  );
}

function rebalance(): void {
  for (const [hosts, storesPerHost] of [
    [3, 1],
    [10, 1],
    [100, 16],
  ] as const) {
    const cluster = new LargeCluster({ hosts, storesPerHost, regions: 100_000, limit: 15 });
    const prng = new Prng(1);
    const works = new Map(
      [...cluster.tree.all()].map(({ meta }) => [
        meta.id,
        prng.chance(0.1) ? prng.int(20, 60) * cluster.stores.length : 0,
      ]),
    );
    cluster.workOf = (id) => works.get(id) ?? 0;
    cluster.run(90_000);
    cluster.setState([1], 'Disconnected');
    cluster.run(30_000);
    cluster.setState([1], 'Up');
    const loadedMs = cluster.run(600_000, () => cluster.shareOf(1) >= 0.8);
    const ledThen = cluster.tree.byStore.loadOf(1).leaders;
    const tookMs = loadedMs + cluster.run(600_000, () => cluster.isBalanced('leaders', 0.02));
    console.log(
      `rebalance: ${hosts * storesPerHost} stores are within 2 % or 2 leaders of the mean ${tookMs / 1000} s after the restart; ` +
        `the restarted store leads ${cluster.tree.byStore.loadOf(1).leaders} regions and has ${cluster.shareOf(1).toFixed(2)} times the mean load; ` +
        `it had 0.8 times after ${loadedMs / 1000} s, with ${ledThen} regions`,
    );
  }
}

export async function run(wanted: readonly string[]): Promise<Row[]> {
  const rows: Row[] = [];
  if (wanted.length === 0 || wanted.includes('rebalance')) rebalance();
  for (const name of ['burst', 'million', 'large']) {
    if (wanted.length > 0 && !wanted.includes(name)) continue;
    const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-pd-regions-'));
    const cluster = await Cluster.start({
      directory,
      stores: 0,
      ...(name === 'large' && { pds: Number(process.env['BENCH_PDS'] ?? 3), beforeStart: writeRegionFiles }),
    });
    try {
      if (name === 'burst') rows.push(await burst(cluster));
      else await (name === 'large' ? large : million)(cluster);
    } finally {
      await cluster.stop();
      killAll();
      rmSync(directory, { recursive: true, force: true });
    }
  }
  return rows;
}
