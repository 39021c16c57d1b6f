/**
 * Row `large` of `pd-regions`: three PD members with 1,600 stand-in stores on 100 hosts and a million regions
 * (`large-stores.ts`; `BENCH_PDS`, `BENCH_HOSTS`, `BENCH_REGIONS`). With `BENCH_SCATTERED=1`, the replicas start on random stores,
 * so that PD moves them into store groups throughout.
 */

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { must, silentLogger } from '@tessera/base';
import { createNodeEnv } from '@tessera/env/node';
import { PdClient } from '@tessera/pd-client';
import { type Cluster, type Member, pause } from '../../../tests/support/cluster.ts';
import { Process } from '../../../tests/support/process.ts';
import { quantile } from '../../harness/row.ts';
import { cpuUsOf } from '../../harness/server-process.ts';
import { REGIONS } from './large-layout.ts';

const WINDOW_MS = 1000 * Number(process.env['BENCH_WINDOW_SECS'] ?? 20);
/** The time that PD gets to process the first reports of the stores, and to sync them to its followers. */
const SETTLE_MS = 8000;
/** The requests of the console's overview, regions, operators and events pages, and of Prometheus. */
const PAGES = [
  ...['', 'api/overview', 'api/load', 'api/regions', 'api/operators', 'api/events'].map((page) => `/dashboard/${page}`),
  '/metrics',
];

/** Runs before the members start. */
export function writeRegionFiles({ pds }: Cluster): void {
  execFileSync(process.execPath, [join(import.meta.dirname, 'large-files.ts'), ...pds.map(({ dataDir }) => dataDir)]);
}

export async function large(cluster: Cluster): Promise<void> {
  const configure = (settings: object): Promise<unknown> =>
    cluster.ask('config', { method: 'POST', body: JSON.stringify(settings) });
  // PD would merge the store groups while they have only their first stores.
  await configure({ 'max-store-group-size': 0 });
  const script = join(import.meta.dirname, 'large-stores.ts');
  // The stand-ins represent other machines, so they get only the CPU time that PD and the client do not use.
  const args = ['--idle', '0', process.execPath, script, cluster.pdEndpoints.join()];
  await using stores = new Process(['chrt', ...args], { isInteractive: true });
  const ask = async (command: string): Promise<number> => Number(await stores.request(command));
  const client = await PdClient.connect(createNodeEnv({ log: silentLogger }), { endpoints: cluster.pdEndpoints });
  try {
    await stores.line();
    await configure({ 'max-store-group-size': 32 });
    const connectedMs = performance.now();
    await ask('connect');
    await logged(cluster.pds, /scheduling starts/);
    console.log(`large: PD schedules ${since(connectedMs)} after the stores have connected`);
    await pause(SETTLE_MS);
    const leader = await leaderOf(cluster);
    await ask('disturb');
    const before = await ask('count');
    console.log(`heartbeats and scheduling: ${await timestamps(client, leader, pause(WINDOW_MS))}`);
    console.log(`  the stores executed ${(await ask('count')) - before} commands`);
    console.log(`with the console and Prometheus: ${await timestamps(client, leader, browse(leader))}`);
    if (cluster.pds.length > 1) await failOver(cluster, client);
  } finally {
    client.close();
  }
}

function since(startedMs: number): string {
  return `${((performance.now() - startedMs) / 1000).toFixed(1)} s`;
}

async function leaderOf(cluster: Cluster): Promise<Member> {
  const { name } = (await cluster.ask('leader')) as { readonly name: string };
  return must(
    cluster.pds.find((member) => member.name === name),
    'the leader is a member',
  );
}

async function logged(members: readonly Member[], pattern: RegExp): Promise<void> {
  while (!members.some(({ logFile }) => pattern.test(readFileSync(logFile, 'utf8')))) await pause(200);
}

/**
 * Requests a timestamp every 2 ms until `end`, without waiting for the previous one. A pause of PD therefore delays as
 * many requests as it would in a cluster.
 */
async function timestamps(client: PdClient, { pid }: Member, end: Promise<void>): Promise<string> {
  const requests: Promise<number>[] = [];
  const [startedUs, startedMs] = [cpuUsOf(pid), performance.now()];
  const timer = setInterval(() => {
    const requestedMs = performance.now();
    requests.push(client.getTimestamp().then(() => performance.now() - requestedMs));
  }, 2);
  await end.finally(() => clearInterval(timer));
  const cores = (cpuUsOf(pid) - startedUs) / 1000 / (performance.now() - startedMs);
  const latenciesMs = await Promise.all(requests);
  const at = (share: number): string => `${quantile(latenciesMs, share).toFixed(1)} ms`;
  const [, kib = ''] = /^VmRSS:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? [];
  return (
    `timestamps at p50 ${at(0.5)}, p99 ${at(0.99)}, p99.9 ${at(0.999)}, at most ${Math.max(...latenciesMs).toFixed(0)} ms; ` +
    `the leader uses ${cores.toFixed(2)} cores and ${Math.round(Number(kib) / 1024)} MiB`
  );
}

/** Requests each page every 10 s for one window, and prints its slowest and largest response. */
async function browse({ address }: Member): Promise<void> {
  const worst = new Map(PAGES.map((path) => [path, { ms: 0, bytes: 0 }]));
  for (let elapsedMs = 0; elapsedMs < WINDOW_MS; elapsedMs += 10_000) {
    const interval = pause(10_000);
    for (const [path, figures] of worst) {
      const startedMs = performance.now();
      const response = await fetch(`http://${address}${path}`);
      let bytes = 0;
      for await (const chunk of response.body ?? []) bytes += chunk.length;
      if (!response.ok) throw new Error(`${path}: HTTP ${response.status}`);
      figures.ms = Math.max(figures.ms, performance.now() - startedMs);
      figures.bytes = Math.max(figures.bytes, bytes);
    }
    await interval;
  }
  for (const [path, { ms, bytes }] of worst)
    console.log(`  ${path}: ${ms.toFixed(0)} ms, ${Math.ceil(bytes / 1024)} KiB`);
}

async function failOver(cluster: Cluster, client: PdClient): Promise<void> {
  const leader = await leaderOf(cluster);
  const killedMs = performance.now();
  await leader.stop('SIGKILL');
  const served = async (): Promise<boolean> => {
    await client.getTimestamp();
    return (await client.getRegion(Buffer.from(`t${String(REGIONS >> 1).padStart(29, '0')}`))) !== undefined;
  };
  while (!(await served().catch(() => false))) await pause(20);
  console.log(`failover: a new leader serves timestamps and regions ${since(killedMs)} after the kill`);
  const successor = await leaderOf(cluster);
  const figures = await timestamps(client, successor, logged([successor], /scheduling starts/));
  console.log(`  it schedules after ${since(killedMs)}; while all regions report: ${figures}`);
  const logs = cluster.pds.map(({ logFile }) => readFileSync(logFile, 'utf8')).join('');
  console.log(`  PD has had ${logs.match(/is now the PD leader/g)?.length} leaders, of which two were intended`);
}
