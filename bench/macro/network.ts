/**
 * `npm run bench -- network [ROW...]`: the latency of a commit when the network and the disks are slow. A proxy delays all
 * traffic between the client, PD and the stores, and a preloaded library delays the syncs. It needs Linux and a C
 * compiler.
 *
 * A row is a condition, a key range and a number of callers, such as `rtt20-regions-64`. Each part selects rows too.
 *
 *   rtt2, rtt20            round trips of 2 ms or 20 ms
 *   sync5                  syncs take 5 ms longer
 *   rtt2+sync5, rtt20+sync5
 *   regions, region        the keys are spread over all regions, or are in one region
 *
 * Each caller updates one key per transaction. Its commit needs three round trips (for a timestamp, to the leader, and
 * from the leader to a follower) and one sync. The floor is their sum plus the p50 of the same callers without delays,
 * which is the peer in the table. The goal is a p50 within 1.25 times the floor, while the CPUs are not saturated.
 *
 * `BENCH_BESIDE=COMMIT` measures the servers of that commit instead, and `BENCH_CLIENT=go` uses client-go.
 */

import { availableParallelism } from 'node:os';
import { setTimeout } from 'node:timers/promises';
import { must } from '@tessera/base';
import { unusedPort } from '../../tests/support/cluster.ts';
import { Process } from '../../tests/support/process.ts';
import { type Callers, goCallers, type Job, typeScriptCallers } from '../harness/callers.ts';
import { figuresOf, SMALL, startLoaded, temporaryDirectory, WARM_UP_MS } from '../harness/loaded-cluster.ts';
import { cpuOf } from '../harness/many-regions.ts';
import { buildCProgram, withDiskFaults } from '../harness/programs.ts';
import { type Figures, type Row, row } from '../harness/row.ts';
import { cpuUsOf } from '../harness/server-process.ts';

interface Condition {
  readonly roundTripMs: number;
  readonly syncMs: number;
}

const LOOPBACK: Condition = { roundTripMs: 0, syncMs: 0 };
const CONDITIONS: Readonly<Record<string, Condition>> = {
  rtt2: { roundTripMs: 2, syncMs: 0 },
  sync5: { roundTripMs: 0, syncMs: 5 },
  'rtt2+sync5': { roundTripMs: 2, syncMs: 5 },
  rtt20: { roundTripMs: 20, syncMs: 0 },
  'rtt20+sync5': { roundTripMs: 20, syncMs: 5 },
};
/** The number of keys that the callers choose from. All keys after the loaded ones are in the last region. */
const RANGES = { regions: SMALL.records, region: 1000 * SMALL.records };
const JOBS = Object.entries(RANGES).flatMap(([range, records]) =>
  [256, 64, 16, 4, 1].map((callers) => ({
    name: `${range}-${callers}`,
    job: { workload: 'update', records, callers },
  })),
);
/** The stores take this long to tell a millisecond of additional latency from queueing. */
const ADAPTATION_MS = 200;
const COMMIT_ROUND_TRIPS = 3;
const WINDOW_MS = 1200;
const MEMBERS = ['pd', 'store1', 'store2', 'store3'];

interface Bench {
  /** The CPU time is that of all processes, including the client and the proxy. The latencies are those of commits. */
  measure(condition: Condition, job: Job, durationMs: number): Promise<Figures>;
}

export async function run(wanted: readonly string[]): Promise<Row[]> {
  await using parts = new AsyncDisposableStack();
  const bench = await start(parts);
  await bench.measure(LOOPBACK, { workload: 'update', records: SMALL.records, callers: 64 }, WARM_UP_MS);
  const plan = Object.entries(CONDITIONS).flatMap(([conditionName, condition]) =>
    JOBS.map(({ name, job }) => ({ name: `${conditionName}-${name}`, condition, job })),
  );
  const selected = plan.filter(
    ({ name }) => wanted.length === 0 || wanted.some((word) => `-${name}-`.includes(`-${word}-`)),
  );
  const results: Figures[] = [];
  for (const { condition, job } of selected) results.push(await bench.measure(condition, job, WINDOW_MS));
  // Loopback is measured last, so that code which V8 has not compiled yet cannot raise the floor.
  const onLoopback = new Map<Job, Figures>();
  const rows: Row[] = [];
  printLine('row', ['protocol ms', 'loopback ms', 'floor ms', 'p50 ms', 'p50 / floor', 'commits/s', 'CPUs used']);
  for (const [i, { name, condition, job }] of selected.entries()) {
    const loopback = onLoopback.get(job) ?? (await bench.measure(LOOPBACK, job, WINDOW_MS));
    onLoopback.set(job, loopback);
    const delayed = must(results[i], 'the row was measured');
    printComparison(name, condition, loopback, delayed);
    rows.push(row(name, delayed, 'loopback', loopback));
  }
  return rows;
}

async function start(parts: AsyncDisposableStack): Promise<Bench> {
  const directory = temporaryDirectory(parts);
  const { within, setRule } = withDiskFaults(directory);
  const proxyProgram = buildCProgram('delay-proxy', directory);
  const proxyPorts = new Map<string, number>();
  for (const name of MEMBERS) proxyPorts.set(name, await unusedPort());
  const addressOf = (name: string): string => `127.0.0.1:${proxyPorts.get(name)}`;
  const started = Promise.withResolvers<Process>();
  const commit = process.env['BENCH_BESIDE'];
  const {
    cluster,
    directory: dataDirectory,
    client,
  } = await startLoaded(parts, commit ?? 'checkout', SMALL, {
    ...(commit !== undefined && { commit }),
    within,
    argsOf: (name) =>
      name === 'pd'
        ? ['--advertise-client-urls', `http://${addressOf(name)}`]
        : ['--advertise-addr', addressOf(name), '--pd', addressOf('pd')],
    beforeStart: ({ members }) => {
      const routes = members.map(({ name, port }) => `${proxyPorts.get(name)}:${port}`);
      started.resolve(Process.interactive(proxyProgram, routes).then((program) => parts.use(program)));
    },
  });
  const proxy = await started.promise;
  // Clients send their requests to the addresses that PD and the stores advertise.
  const callers: Callers =
    process.env['BENCH_CLIENT'] === 'go'
      ? parts.use(await goCallers(directory, [addressOf('pd')]))
      : typeScriptCallers(client);
  const cpuUs = (): number => cpuOf(cluster) + cpuUsOf(callers.pid) + cpuUsOf(proxy.pid);
  let previousMs = 0;
  return {
    measure: async ({ roundTripMs, syncMs }, job, durationMs) => {
      await proxy.request(String((1000 * roundTripMs) / 2));
      setRule(syncMs === 0 ? undefined : `sync ${syncMs} ${dataDirectory}/`);
      await setTimeout(ADAPTATION_MS * Math.max(0, roundTripMs + syncMs - previousMs));
      previousMs = roundTripMs + syncMs;
      return await figuresOf(cpuUs, async () => (await callers.run(job, durationMs)).commitsMs);
    },
  };
}

function printComparison(name: string, { roundTripMs, syncMs }: Condition, loopback: Figures, delayed: Figures): void {
  const protocolMs = COMMIT_ROUND_TRIPS * roundTripMs + syncMs;
  const floorMs = protocolMs + loopback.p50Ms;
  const cpuPercent = (delayed.cpuUsPerOp * delayed.opsPerSec) / 10_000 / availableParallelism();
  printLine(name, [
    ...[protocolMs, loopback.p50Ms, floorMs, delayed.p50Ms].map((ms) => ms.toFixed(1)),
    (delayed.p50Ms / floorMs).toFixed(2),
    String(delayed.opsPerSec),
    `${Math.round(cpuPercent)} %`,
  ]);
}

function printLine(name: string, cells: readonly string[]): void {
  console.log(name.padEnd(28) + cells.map((cell) => cell.padStart(13)).join(''));
}
