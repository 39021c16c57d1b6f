/** A cluster of processes with 10,000 regions (`BENCH_REGIONS`). */
import { setTimeout } from 'node:timers/promises';
import type { Cluster } from '../../tests/support/cluster.ts';
import { cpuUsOf, residentMib } from './server-process.ts';

export const REGIONS = Number(process.env['BENCH_REGIONS'] ?? 10_000);
const SPLIT_AT_ONCE = 500;
const REPLICATED_MS = 60_000;
const LED_MS = 180_000;
const BALANCED_MS = 300_000;
/** Leaders count as balanced when none has changed for this long. */
const CALM_MS = 3000;

/** Returns the start key of a region. */
export function keyOf(region: number): string {
  return `region/${String(region).padStart(6, '0')}`;
}

/** Posts to PD's HTTP API. Unlike `Cluster.ask`, it waits as long as a saturated machine needs. */
export async function post(cluster: Cluster, path: string, body: object): Promise<void> {
  const response = await cluster.fetch(cluster.pd.address, `/pd/api/v1/${path}`, {
    method: 'POST',
    body: JSON.stringify(body),
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`${path}: ${response.status} ${text}`);
}

export function splitAt(cluster: Cluster, keys: readonly (string | Uint8Array)[]): Promise<void> {
  return post(cluster, 'regions/split', {
    split_keys: keys.map((key) => Buffer.from(key).toString('hex')),
    retry_limit: 10,
  });
}

/** Resolves when the cluster has this many regions with stable leaders. The stores must have status ports. */
export async function split(
  cluster: Cluster,
  regions = REGIONS,
  startOf: (region: number) => string | Uint8Array = keyOf,
): Promise<void> {
  await cluster.replicated(cluster.stores.length, REPLICATED_MS);
  for (let from = 1; from < regions; from += SPLIT_AT_ONCE) {
    const count = Math.min(SPLIT_AT_ONCE, regions - from);
    await splitAt(
      cluster,
      Array.from({ length: count }, (_, i) => startOf(from + i)),
    );
  }
  await led(cluster, regions);
  await balanced(cluster);
}

/** Waits until every region has elected a leader. */
async function led(cluster: Cluster, regions: number): Promise<void> {
  for (const endMs = performance.now() + LED_MS; (await leadersBegun(cluster)) < regions;) {
    if (performance.now() > endMs) throw new Error(`some regions have no leader after ${LED_MS} ms`);
    await setTimeout(500);
  }
}

/** Waits for leader balancing. All leaders start on one store, and moving them costs more than the workload. */
async function balanced(cluster: Cluster): Promise<void> {
  const endMs = performance.now() + BALANCED_MS;
  for (let before = 0, now = await leadersBegun(cluster); now > before; now = await leadersBegun(cluster)) {
    if (performance.now() > endMs) throw new Error(`leaders still move after ${BALANCED_MS} ms`);
    before = now;
    await setTimeout(CALM_MS);
  }
}

export function cpuOf(cluster: Cluster): number {
  return cluster.members.reduce((sum, { pid }) => sum + cpuUsOf(pid), 0);
}

/** Returns the resident memory of the stores and PD together. */
export function residentMibOf(cluster: Cluster): number {
  return cluster.members.reduce((sum, { pid }) => sum + residentMib(pid), 0);
}

/** Counts leader changes, including the transfers that PD makes for balancing. */
export async function leadersBegun(cluster: Cluster): Promise<number> {
  let sum = 0;
  for (const { statusAddress } of cluster.stores) {
    const metrics = await (await cluster.fetch(statusAddress, '/metrics')).text();
    sum += Number(/^tessera_elections_won_total (\d+)/m.exec(metrics)?.[1] ?? 0);
  }
  return sum;
}
