/**
 * `npm run bench -- regions`: the cost of idle regions, and the effect of the region count on writes. It runs three
 * stores in this process (`harness/raft-cluster.ts`) and reports figures per store.
 *
 * Rows `idle-1000` and `idle-10000` are the CPU time per region and second. The peer is the same region without
 * hibernation (not run with 10,000 regions, which would need more than a core). Rows `put-64-r1000` and `put-64-r10000`
 * spread 100 B writes over all regions, 64 in flight, and count the CPU time of all three stores; the peer has one
 * region. CPU share and memory are printed above the table.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { RaftCluster } from '../harness/raft-cluster.ts';
import { type Figures, quantile, type Row, round, row, summary } from '../harness/row.ts';
import { scaled } from '../harness/scaled.ts';

const STORES = 3;
const FEW = scaled(1000);
const IDLE_SECONDS = scaled(8);
const WINDOWS = scaled(5);
const WRITES = scaled(4000);
const NONE: Figures = { cpuUsPerOp: Number.NaN, opsPerSec: 0, p50Ms: 0, p99Ms: 0 };

export async function run(): Promise<Row[]> {
  const root = mkdtempSync(join(process.cwd(), 'bench-regions-'));
  try {
    const one = await RaftCluster.open(join(root, 'one'));
    const rows: Row[] = [];
    const awake = await awakeIdle(join(root, 'awake'), FEW);
    for (const count of [FEW, 10 * FEW]) {
      const before = memory();
      const cluster = await RaftCluster.open(join(root, String(count)));
      const regions = await cluster.grow(count);
      await cluster.until(() => cluster.asleep);
      const grown = memory();
      const idle = await idleCost(count);
      const share = (idle.cpuUsPerOp * count) / 10_000;
      const perRegion = (grown.heap - before.heap) / count / STORES / 1024;
      console.log(
        `${count} hibernated regions: ${share.toFixed(2)} % of a core and ${perRegion.toFixed(1)} KiB of heap per region, for one store; process of three stores: ${grown.rss.toFixed(0)} MiB`,
      );
      rows.push(row(`idle-${count}`, idle, 'kept awake', count === FEW ? awake : NONE));
      const ours: Figures[] = [];
      const peer: Figures[] = [];
      for (let window = 0; window < WINDOWS; window++) {
        ours.push(await writeCost(cluster, regions));
        peer.push(await writeCost(one, [1]));
      }
      rows.push(row(`put-64-r${count}`, summary(ours), 'one region', summary(peer)));
      await cluster.close();
    }
    await one.close();
    return rows;
  } finally {
    rmSync(root, { recursive: true });
  }
}

async function awakeIdle(directory: string, count: number): Promise<Figures> {
  const cluster = await RaftCluster.open(directory, { hibernateTicks: 0 });
  await cluster.grow(count);
  const cost = await idleCost(count);
  await cluster.close();
  return cost;
}

/** One operation is a region of one store for one second. */
async function idleCost(count: number): Promise<Figures> {
  const windows: Figures[] = [];
  for (let second = 0; second < IDLE_SECONDS; second++) {
    const cpu = process.cpuUsage();
    const start = performance.now();
    await new Promise((resolve) => setTimeout(resolve, 1000));
    const used = process.cpuUsage(cpu);
    const operations = (count * STORES * (performance.now() - start)) / 1000;
    windows.push({ ...NONE, cpuUsPerOp: (used.user + used.system) / operations });
  }
  return summary(windows);
}

async function writeCost(cluster: RaftCluster, regions: readonly number[]): Promise<Figures> {
  const value = Buffer.alloc(100, 'v');
  const cpu = process.cpuUsage();
  const start = performance.now();
  const latencies = await cluster.write(regions, WRITES, 64, value);
  const used = process.cpuUsage(cpu);
  return {
    cpuUsPerOp: (used.user + used.system) / WRITES,
    opsPerSec: (WRITES * 1000) / (performance.now() - start),
    p50Ms: quantile(latencies, 0.5),
    p99Ms: quantile(latencies, 0.99),
  };
}

function memory(): { readonly heap: number; readonly rss: number } {
  const { heapUsed, external, rss } = process.memoryUsage();
  return { heap: heapUsed + external, rss: round(rss / 1024 / 1024, 0) };
}
