/** A cluster of processes with 10,000 regions (`BENCH_REGIONS`). */
import { setTimeout } from 'node:timers/promises';
import type { Cluster } from '../../tests/support/cluster.ts';
import { cpuUsOf } from './server-process.ts';

export const REGIONS = Number(process.env['BENCH_REGIONS'] ?? 10_000);
const SPLIT_AT_ONCE = 500;
const REPLICATED_MS = 60_000;
const LED_MS = 180_000;
const BALANCED_MS = 300_000;
/** Without a new leader for so long, they are balanced. */
const CALM_MS = 3000;

/** Where a region begins. */
export function keyOf(region: number): string {
  return `region/${String(region).padStart(6, '0')}`;
}

/** Resolves when the cluster has {@link REGIONS} regions whose leaders have settled. Its stores need status ports. */
export async function split(cluster: Cluster): Promise<void> {
  await cluster.replicated(cluster.stores.length, REPLICATED_MS);
  for (let from = 1; from < REGIONS; from += SPLIT_AT_ONCE) {
    const count = Math.min(SPLIT_AT_ONCE, REGIONS - from);
    const split_keys = Array.from({ length: count }, (_, i) => Buffer.from(keyOf(from + i)).toString('hex'));
    const body = JSON.stringify({ split_keys, retry_limit: 10 });
    const response = await fetch(`http://${cluster.pd.address}/pd/api/v1/regions/split`, { method: 'POST', body });
    if (!response.ok) throw new Error(`regions cannot be split: ${await response.text()}`);
  }
  await led(cluster);
  await balanced(cluster);
}

/** Every region has had a leader. */
async function led(cluster: Cluster): Promise<void> {
  for (const endMs = performance.now() + LED_MS; (await leadersBegun(cluster)) < REGIONS; ) {
    if (performance.now() > endMs) throw new Error(`not all regions are led within ${LED_MS} ms`);
    await setTimeout(500);
  }
}

/** All regions begin with one leader's store; moving them costs more than the load. */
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

/** Those that the placement driver's balance moves count, too. */
export async function leadersBegun(cluster: Cluster): Promise<number> {
  let sum = 0;
  for (const { statusAddress } of cluster.stores) {
    const metrics = await (await fetch(`http://${statusAddress}/metrics`)).text();
    sum += Number(/^tessera_elections_won_total (\d+)/m.exec(metrics)?.[1] ?? 0);
  }
  return sum;
}
