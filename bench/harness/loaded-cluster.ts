/**
 * Three stores and a PD as processes, loaded with the records of `workloads.ts`, and measurements of transactions on them.
 * `BENCH_RECORDS` and `BENCH_REGIONS` change the size. `BENCH_KEEP=DIR` keeps the data for later runs.
 */

import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Client, connect } from '@tessera/client';
import { encodeBytes } from '@tessera/codec';
import { Cluster, type ClusterOptions } from '../../tests/support/cluster.ts';
import { unpackRelease } from '../../tests/support/release.ts';
import type { Callers, Job } from './callers.ts';
import { cpuOf, split } from './many-regions.ts';
import { type Figures, quantile, summary } from './row.ts';
import { scaled } from './scaled.ts';
import { keyOf, load, WORKLOADS } from './workloads.ts';

/** During the warm-up, the client fills its region cache and V8 compiles the code. */
export const WARM_UP_MS: number = 1000 * Number(process.env['BENCH_WARM_SECS'] ?? 8);

export interface Shape {
  readonly records: number;
  readonly regions: number;
  /** The block cache of each store. A tenth of the data is the share on a large server. */
  readonly cacheMiB: number;
}

/** Applies the environment variables to a default shape. */
export function shapeOf({ records, regions, cacheMiB }: Shape): Shape {
  const { BENCH_RECORDS = records, BENCH_REGIONS = regions } = process.env;
  return { records: Number(BENCH_RECORDS), regions: Number(BENCH_REGIONS), cacheMiB };
}

/** A shape that is loaded in under a minute, for benchmarks that do not depend on the depth of the LSM tree. */
export const SMALL: Shape = shapeOf({ records: 200_000, regions: 200, cacheMiB: 4 });

export interface LoadedCluster {
  readonly cluster: Cluster;
  readonly directory: string;
  readonly client: Client;
  /** The cost of the load per record, or undefined if an earlier run has loaded the data. */
  readonly loaded: Figures | undefined;
}

/** The configurations are appended to the usual ones. */
interface Variant extends Omit<ClusterOptions, 'directory' | 'stores'> {
  /** The servers run this commit instead of the checkout. */
  readonly commit?: string;
}

export function temporaryDirectory(parts: AsyncDisposableStack): string {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-'));
  parts.defer(() => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));
  return directory;
}

export async function startLoaded(
  parts: AsyncDisposableStack,
  name: string,
  { records, regions, cacheMiB }: Shape,
  { commit, storeConfig = '', pdConfig = '', ...variant }: Variant = {},
): Promise<LoadedCluster> {
  const temporary = temporaryDirectory(parts);
  const main = commit === undefined ? undefined : unpackRelease(commit, join(temporary, 'release'));
  const options: ClusterOptions = {
    directory: join(process.env['BENCH_KEEP'] ?? temporary, `${name}-${records}-${regions}`),
    stores: 3,
    status: true,
    mainOf: () => main,
    pdConfig: `[schedule]\nmerge-schedule-limit = 0\n${pdConfig}`,
    storeConfig: `[storage]
reserve-space = "0KiB"
[storage.block-cache]
capacity = "${cacheMiB}MiB"
[rocksdb.defaultcf]
write-buffer-size = "${Math.max(cacheMiB / 4, 4)}MiB"
[split]
region-cpu-overload-threshold-ratio = 0
qps-threshold = 100000000
byte-threshold = 100000000000
${storeConfig}`,
    ...variant,
  };
  const cluster = await Cluster.start(options);
  parts.defer(() => cluster.stop('SIGKILL'));
  const client = parts.use(
    await connect({ pdEndpoints: cluster.pdEndpoints, timeoutMs: 60_000, ...options.credentials }),
  );
  const marker = join(options.directory, 'loaded');
  if (existsSync(marker)) return { cluster, directory: options.directory, client, loaded: undefined };
  console.log(`loading ${records} keys into ${name}`);
  // Region boundaries are in the memcomparable encoding of transactional keys.
  await split(cluster, regions, (region) => encodeBytes(Buffer.from(keyOf(Math.floor((region * records) / regions)))));
  const loaded = await figuresOf(
    () => cpuOf(cluster),
    () => load(client, records),
    records,
  );
  writeFileSync(marker, '');
  return { cluster, directory: options.directory, client, loaded };
}

/** Returns the workloads that the command line names, or all of them. */
export function selectWorkloads(wanted: readonly string[]): string[] {
  return Object.keys(WORKLOADS).filter((name) => wanted.length === 0 || wanted.includes(name));
}

/** Measures one window. The CPU time is that of the stores and PD. */
export function measure(cluster: Cluster, callers: Callers, job: Job, durationMs: number): Promise<Figures> {
  return figuresOf(
    () => cpuOf(cluster),
    async () => (await callers.run(job, durationMs)).transactionsMs,
  );
}

/** `work` resolves with the latencies of its transactions, each of which is one operation unless `operations` is given. */
export async function figuresOf(
  cpuUs: () => number,
  work: () => Promise<number[]>,
  operations?: number,
): Promise<Figures> {
  const startCpuUs = cpuUs();
  const startMs = performance.now();
  const latenciesMs = await work();
  const count = operations ?? latenciesMs.length;
  return {
    cpuUsPerOp: (cpuUs() - startCpuUs) / count,
    opsPerSec: Math.round((count * 1000) / (performance.now() - startMs)),
    p50Ms: quantile(latenciesMs, 0.5),
    p99Ms: quantile(latenciesMs, 0.99),
  };
}

interface Windows {
  readonly windows: number;
  readonly windowMs: number;
  /** Combines the windows of one side. The default takes the medians. */
  readonly combine?: (windows: readonly Figures[]) => Figures;
}

/** Warms up both sides, and measures them in alternating windows. */
export async function alternate<Side>(
  [first, second]: readonly [Side, Side],
  { windows, windowMs, combine = summary }: Windows,
  window: (side: Side, durationMs: number) => Promise<Figures>,
): Promise<[Figures, Figures]> {
  await window(first, WARM_UP_MS);
  await window(second, WARM_UP_MS);
  const [ofFirst, ofSecond]: [Figures[], Figures[]] = [[], []];
  for (let i = 0; i < scaled(windows); i++) {
    ofFirst.push(await window(first, windowMs));
    ofSecond.push(await window(second, windowMs));
  }
  return [combine(ofFirst), combine(ofSecond)];
}
