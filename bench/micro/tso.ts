/**
 * `npm run bench -- tso`: timestamp allocation by a single PD member, compared with three members (the peer). Each
 * member is a separate process, and CPU time covers all members.
 *
 * Rows: in `batch-10000`, each of four clients requests 10,000 timestamps at a time, as busy transactional clients do.
 * `batch-1000` uses smaller batches, and `single` is one client with one request in flight.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger } from '@tessera/base';
import { createNodeEnv } from '@tessera/env/node';
import { PdClient } from '@tessera/pd-client';
import { killAll } from '../../tests/integration/program.ts';
import { Cluster } from '../../tests/support/cluster.ts';
import { type Figures, quantile, type Row, row, summary } from '../harness/row.ts';
import { scaled } from '../harness/scaled.ts';
import { cpuUsOf } from '../harness/server-process.ts';

const WINDOW_MS = 1000;
const WINDOWS = scaled(5);
const CASES = [
  { name: 'batch-10000', clients: 4, batch: 10_000 },
  { name: 'batch-1000', clients: 4, batch: 1000 },
  { name: 'single', clients: 1, batch: 1 },
];

interface Subject {
  readonly cluster: Cluster;
  readonly clients: readonly PdClient[];
}

/** Runs one client for one window with `batch` concurrent callers, as if that many transactions began at once. */
async function ask(client: PdClient, batch: number, untilMs: number, latenciesMs: number[]): Promise<number> {
  let count = 0;
  let last = 0n;
  while (performance.now() < untilMs) {
    const startedMs = performance.now();
    const asked: Promise<bigint>[] = [];
    for (let i = 0; i < batch; i++) asked.push(client.getTimestamp());
    const got = await Promise.all(asked);
    latenciesMs.push(performance.now() - startedMs);
    const newest = got[got.length - 1] as bigint;
    if (newest <= last) throw new Error('timestamps went back');
    last = newest;
    count += got.length;
  }
  return count;
}

async function window({ cluster, clients }: Subject, asking: number, batch: number): Promise<Figures> {
  const latenciesMs: number[] = [];
  const cpuUs = (): number => cluster.pds.reduce((sum, { pid }) => sum + cpuUsOf(pid), 0);
  const startedUs = cpuUs();
  const startedMs = performance.now();
  const until = startedMs + WINDOW_MS;
  const counts = await Promise.all(clients.slice(0, asking).map((client) => ask(client, batch, until, latenciesMs)));
  const seconds = (performance.now() - startedMs) / 1000;
  const count = counts.reduce((sum, n) => sum + n, 0);
  return {
    cpuUsPerOp: (cpuUs() - startedUs) / count,
    opsPerSec: count / seconds,
    p50Ms: quantile(latenciesMs, 0.5),
    p99Ms: quantile(latenciesMs, 0.99),
  };
}

async function start(directory: string, pds: number): Promise<Subject> {
  const cluster = await Cluster.start({ directory: join(directory, `${pds}`), stores: 0, pds });
  const env = createNodeEnv({ log: silentLogger });
  const clients: PdClient[] = [];
  for (let i = 0; i < 4; i++) clients.push(await PdClient.connect(env, { endpoints: cluster.pdEndpoints }));
  return { cluster, clients };
}

export async function run(): Promise<Row[]> {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-tso-'));
  const subjects: Subject[] = [];
  try {
    for (const pds of [1, 3]) subjects.push(await start(directory, pds));
    const rows: Row[] = [];
    for (const { name, clients, batch } of CASES) {
      const figures = subjects.map((): Figures[] => []);
      // The first window warms up.
      for (let i = 0; i <= WINDOWS; i++) {
        for (const [at, subject] of subjects.entries()) {
          const found = await window(subject, clients, batch);
          if (i > 0) figures[at]?.push(found);
        }
      }
      const [one = [], three = []] = figures;
      rows.push(row(name, summary(one), 'three members', summary(three)));
    }
    return rows;
  } finally {
    for (const { clients } of subjects) for (const client of clients) client.close();
    for (const { cluster } of subjects) await cluster.stop();
    killAll();
    rmSync(directory, { recursive: true, force: true });
  }
}
