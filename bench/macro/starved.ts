/**
 * `npm run bench -- starved`: 32 clients read and write 10,000 regions (`BENCH_REGIONS`) on three stores before, during
 * and after CPU starvation by busy loops (two per core, or `BENCH_LOOPS`). A cluster that mistakes its own delays for
 * missed heartbeats would hold elections endlessly. Every 15 seconds, a line reports the leader changes, the slowest
 * request and the number of failures.
 *
 * Rows `loops` and `after` give the whole cluster's CPU time per request and the latency. The peer is the period before
 * the loops.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Client, connect } from '@tessera/client';
import { Cluster } from '../../tests/support/cluster.ts';
import { Process } from '../../tests/support/process.ts';
import { cpuOf, keyOf, leadersBegun, REGIONS, split } from '../harness/many-regions.ts';
import { type Figures, quantile, type Row, row, summary } from '../harness/row.ts';
import { scaled } from '../harness/scaled.ts';

const LOOPS = Number(process.env['BENCH_LOOPS'] ?? 2 * availableParallelism());
const STORES = 3;
const CLIENTS = 32;
/** A client's pause between a response and its next request, so that the busy loops are what consumes the CPUs. */
const PAUSE_MS = 20;
const WINDOW_MS = scaled(15_000);
const WINDOWS = { before: 1, loops: 6, after: 3 };

export async function run(): Promise<Row[]> {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-starved-'));
  const loops: Process[] = [];
  const cluster = await Cluster.start({ directory, stores: STORES, status: true });
  try {
    await split(cluster);
    await using client = await connect({ pdEndpoints: cluster.pdEndpoints, timeoutMs: 60_000 });
    const load = new Load(client);
    const before = await watch('before', WINDOWS.before, cluster, load);
    for (let i = 0; i < LOOPS; i++) loops.push(new Process([process.execPath, '-e', 'for (;;);']));
    const beside = await watch('loops', WINDOWS.loops, cluster, load);
    for (const loop of loops) await loop.stop();
    const after = await watch('after', WINDOWS.after, cluster, load);
    await load.end();
    return [row('loops', beside, 'before', before), row('after', after, 'before', before)];
  } finally {
    for (const loop of loops) await loop.stop();
    await cluster.stop('SIGKILL');
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Clients that write to any region and read what they wrote, one request after the other. */
class Load {
  latenciesMs: number[] = [];
  failures: unknown[] = [];
  #ended = false;
  readonly #clients: Promise<unknown>;

  constructor(client: Client) {
    this.#clients = Promise.all(Array.from({ length: CLIENTS }, (_, i) => this.#run(client, i)));
  }

  async #run(client: Client, name: number): Promise<void> {
    for (let round = 0; !this.#ended; round++) {
      const key = `${keyOf(Math.floor(Math.random() * REGIONS))}/${name}`;
      const wanted = `${round}`;
      try {
        await this.#timed(client.raw.put(key, wanted));
        const found = await this.#timed(client.raw.get(key));
        if (found === undefined || Buffer.from(found).toString() !== wanted) throw new Error(`${key} lost its value`);
      } catch (error) {
        this.failures.push(error);
      }
    }
  }

  async #timed<T>(request: Promise<T>): Promise<T> {
    const startMs = performance.now();
    const answer = await request;
    this.latenciesMs.push(performance.now() - startMs);
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    return answer;
  }

  async end(): Promise<void> {
    this.#ended = true;
    await this.#clients;
  }
}

async function watch(name: string, windows: number, cluster: Cluster, load: Load): Promise<Figures> {
  const all: Figures[] = [];
  for (let i = 0; i < windows; i++) {
    const [startMs, cpuUs, leaders] = [performance.now(), cpuOf(cluster), await leadersBegun(cluster)];
    load.latenciesMs = [];
    load.failures = [];
    await new Promise((resolve) => setTimeout(resolve, WINDOW_MS));
    const { latenciesMs, failures } = load;
    const seconds = (performance.now() - startMs) / 1000;
    const figures = {
      cpuUsPerOp: (cpuOf(cluster) - cpuUs) / latenciesMs.length,
      opsPerSec: Math.round(latenciesMs.length / seconds),
      p50Ms: quantile(latenciesMs, 0.5),
      p99Ms: quantile(latenciesMs, 0.99),
    };
    all.push(figures);
    const slowest = (quantile(latenciesMs, 1) / 1000).toFixed(1);
    const trouble = failures.length === 0 ? '0 failed' : `${failures.length} failed, such as ${String(failures[0])}`;
    const begun = (await leadersBegun(cluster)) - leaders;
    console.log(
      `${name}: ${figures.opsPerSec} requests per second, slowest ${slowest} s, ${trouble}; ${begun} leader changes; load average ${loadavg()[0]?.toFixed(0)}`,
    );
  }
  return summary(all);
}
