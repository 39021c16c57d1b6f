/**
 * `npm run bench -- spread`: raw gets and puts on three stores, 64 in flight, each to any of 10,000 regions
 * (`BENCH_REGIONS`). Most requests find their region hibernated and its lease expired, and no two share a Raft entry.
 * CPU time covers the stores and PD.
 *
 * The peer is the same cluster with all requests in one region. With `BENCH_BESIDE=COMMIT`, it is a cluster built from
 * that commit under the same load.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { type Client, connect } from '@tessera/client';
import { Cluster } from '../../tests/support/cluster.ts';
import { unpackRelease } from '../../tests/support/release.ts';
import { cpuOf, keyOf, REGIONS, split } from '../harness/many-regions.ts';
import { type Figures, quantile, type Row, row, summary } from '../harness/row.ts';
import { ONE_REGION } from './kv-load/contenders.ts';

const IN_FLIGHT = 64;
const VALUE = Buffer.alloc(100, 'v');
/** During the warm-up, the client fills its region cache and V8 compiles the code. */
const WARM_UP_MS = 20_000;
const WINDOWS = 3;
const WINDOW_MS = 5000;
/** The pause before a window, in which the regions of the previous window hibernate. */
const REST_MS = 3000;
const NO_MERGES = '[schedule]\nmerge-schedule-limit = 0\n';

type Verb = 'get' | 'put';

interface Subject {
  readonly cluster: Cluster;
  readonly client: Client;
  /** The number of regions that receive load. */
  readonly regions: number;
}

export async function run(): Promise<Row[]> {
  await using parts = new AsyncDisposableStack();
  const commit = process.env['BENCH_BESIDE'];
  const ours = await start(parts);
  const peer = commit === undefined ? { ...ours, regions: 1 } : await start(parts, commit);
  const rows: Row[] = [];
  for (const verb of ['put', 'get'] as const) {
    await window(ours, verb, WARM_UP_MS);
    await window(peer, verb, WARM_UP_MS);
    const [mine, others]: [Figures[], Figures[]] = [[], []];
    for (let i = 0; i < WINDOWS; i++) {
      mine.push(await window(ours, verb, WINDOW_MS));
      others.push(await window(peer, verb, WINDOW_MS));
    }
    rows.push(row(`${verb}-${IN_FLIGHT}`, summary(mine), commit ?? 'one region', summary(others)));
  }
  return rows;
}

async function start(parts: AsyncDisposableStack, commit?: string): Promise<Subject> {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-spread-'));
  parts.defer(() => rmSync(directory, { recursive: true, force: true }));
  const main = commit === undefined ? undefined : unpackRelease(commit, join(directory, 'release'));
  const options = { directory, stores: 3, status: true, storeConfig: ONE_REGION, pdConfig: NO_MERGES };
  const cluster = await Cluster.start(main === undefined ? options : { ...options, mainOf: () => main });
  parts.defer(() => cluster.stop('SIGKILL'));
  await split(cluster);
  const client = parts.use(await connect({ pdEndpoints: cluster.pdEndpoints, timeoutMs: 60_000 }));
  return { cluster, client, regions: REGIONS };
}

async function window({ cluster, client, regions }: Subject, verb: Verb, ms: number): Promise<Figures> {
  await setTimeout(REST_MS);
  const latenciesMs: number[] = [];
  const cpuUs = cpuOf(cluster);
  const endMs = performance.now() + ms;
  const loop = async (_: unknown, name: number): Promise<void> => {
    for (let startMs = performance.now(); startMs < endMs; startMs = performance.now()) {
      const key = `${keyOf(Math.floor(Math.random() * regions))}/${name}`;
      await (verb === 'put' ? client.raw.put(key, VALUE) : client.raw.get(key));
      latenciesMs.push(performance.now() - startMs);
    }
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, loop));
  return {
    cpuUsPerOp: (cpuOf(cluster) - cpuUs) / latenciesMs.length,
    opsPerSec: Math.round((latenciesMs.length * 1000) / ms),
    p50Ms: quantile(latenciesMs, 0.5),
    p99Ms: quantile(latenciesMs, 0.99),
  };
}
