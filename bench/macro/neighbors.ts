/**
 * `npm run build && npm run bench -- neighbors [ROW...]`: a light load of point reads and writes beside a heavy neighbor.
 * The peer is the same load while the neighbor uses another cluster, so the comparison shows interference inside the
 * servers, and not competition for the machine. `neighbors/kinds.ts` has the rows.
 *
 * `BENCH_SEED` draws the order of the neighbors, their sizes and their concurrency. `BENCH_STORES` (3) is the size of each
 * cluster, `BENCH_WINDOW_SECS` (8) the length of a window, and `BENCH_MAIN` the `main.js` of another build.
 */

import { randomInt } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { Prng } from '@tessera/base';
import { type Client, connect } from '@tessera/client';
import { Cluster } from '../../tests/support/cluster.ts';
import { Process } from '../../tests/support/process.ts';
import { ROOT } from '../../tools/house.ts';
import { figuresOf, temporaryDirectory } from '../harness/loaded-cluster.ts';
import { cpuOf } from '../harness/many-regions.ts';
import { BenchUnavailable, type Row, round, row } from '../harness/row.ts';
import { NEIGHBORS, type Order } from './neighbors/kinds.ts';

const { BENCH_SEED, BENCH_STORES = 3, BENCH_WINDOW_SECS = 8, BENCH_MAIN = join(ROOT, 'dist/main.js') } = process.env;
const WINDOW_MS = 1000 * Number(BENCH_WINDOW_SECS);
/** The light load is open: it sends a read at this interval, and a write with every tenth, whatever their latency. */
const READ_EVERY_MS = 5;

async function lightLoad(client: Client, failures: unknown[]): Promise<number[]> {
  const latenciesMs: number[] = [];
  const calls: Promise<unknown>[] = [];
  const fail = (error: unknown): number => failures.push(error);
  for (let i = 0, endMs = performance.now() + WINDOW_MS; performance.now() < endMs; i++) {
    const startMs = performance.now();
    const read = client.snapshot().then((snapshot) => snapshot.get(`light/${i % 100}`));
    calls.push(read.then(() => latenciesMs.push(performance.now() - startMs), fail));
    if (i % 10 === 0) calls.push(client.transaction((txn) => txn.put(`light/written/${i}`, `${i}`)).catch(fail));
    await setTimeout(READ_EVERY_MS);
  }
  await Promise.all(calls);
  return latenciesMs;
}

/** Returns the sum of the terms of the regions that have existed from the start. Only elections change it. */
async function termsOf({ stores: [store] }: Cluster, regionIds: readonly number[]): Promise<number> {
  let sum = 0;
  for (const id of regionIds) {
    const status = await (await fetch(`http://${store?.statusAddress}/region/${id}`)).text();
    sum += Number(/"term":\s*(\d+)/.exec(status)?.[1]);
  }
  return sum;
}

export async function run(wanted: readonly string[]): Promise<Row[]> {
  if (!existsSync(BENCH_MAIN)) throw new BenchUnavailable(`${BENCH_MAIN} does not exist; run npm run build first`);
  await using parts = new AsyncDisposableStack();
  const directory = temporaryDirectory(parts);
  const stores = Number(BENCH_STORES);
  const start = async (name: string): Promise<Cluster> => {
    const probe = `NODE_OPTIONS=--import=${import.meta.resolve('./neighbors/stall-probe.ts')}`;
    const cluster = await Cluster.start({
      directory: join(directory, name),
      stores,
      status: true,
      mainOf: () => BENCH_MAIN,
      within: ['env', probe, `STALLS_FILE=${join(directory, `${name}.stalls`)}`],
      // Transfers and merges would look like elections.
      pdConfig: '[schedule]\nleader-schedule-limit = 0\nhot-region-schedule-limit = 0\nmerge-schedule-limit = 0',
    });
    parts.defer(() => cluster.stop('SIGKILL'));
    await cluster.replicated(Math.min(3, stores), 120_000);
    return cluster;
  };
  const [ours, other] = [await start('ours'), await start('other')];
  const regionIds = (await ours.regions()).map(({ id }) => id);
  const client = parts.use(await connect({ pdEndpoints: ours.pdEndpoints }));
  await client.transaction((txn) => txn.batchPut(Array.from({ length: 100 }, (_, i) => [`light/${i}`, 'x'] as const)));
  await lightLoad(client, []);
  const neighbor = parts.use(
    await Process.interactive(process.execPath, [join(import.meta.dirname, 'neighbors/process.ts')]),
  );
  const stallsMs = (): number[] =>
    readFileSync(join(directory, 'ours.stalls'), 'utf8').split('\n').slice(0, -1).map(Number);

  const seed = Number(BENCH_SEED ?? randomInt(2 ** 30));
  const prng = new Prng(seed);
  console.log(`BENCH_SEED=${seed}`);
  const drawn = Object.keys(NEIGHBORS).map((kind) => ({ kind, seed: prng.u32() }));
  const rows: Row[] = [];
  for (const { kind, seed } of drawn.sort((a, b) => a.seed - b.seed)) {
    if (wanted.length > 0 && !wanted.includes(kind)) continue;
    const failures: unknown[] = [];
    const beside = async ({ pd }: Cluster) => {
      await neighbor.request(JSON.stringify({ pd: pd.address, kind, seed, directory } satisfies Order));
      const figures = await figuresOf(
        () => cpuOf(ours),
        () => lightLoad(client, failures),
      );
      return { figures, done: await neighbor.request('stop') };
    };
    const peer = await beside(other);
    const [terms, earlierStalls] = [await termsOf(ours, regionIds), stallsMs().length];
    const { figures, done } = await beside(ours);
    console.log(
      `${kind} (${done}): p99 ${round(figures.p99Ms, 1)} ms instead of ${round(peer.figures.p99Ms, 1)}, ` +
        `longest stall ${Math.max(0, ...stallsMs().slice(earlierStalls))} ms of CPU time, ` +
        `${(await termsOf(ours, regionIds)) - terms} elections, ${failures.length} failed requests`,
    );
    rows.push(row(kind, figures, 'the neighbor on another cluster', peer.figures));
  }
  for (const { name, logFile } of ours.members) {
    for (const [line] of readFileSync(logFile, 'utf8').matchAll(/\[cause=(code|gc)\].*/g)) console.log(name, line);
  }
  return rows;
}
