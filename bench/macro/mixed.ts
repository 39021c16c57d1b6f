/**
 * `npm run bench -- mixed [ROW...]`: point gets (KvGet on four connections, with 1 ms between gets) on a store whose
 * other clients repeatedly read a whole table of 100,000 rows. The peer is an idle store while the same clients load
 * another store, so the comparison shows interference inside the store and not competition for CPUs. The relevant
 * column is `p99 ms`. The lines above the table relate it to the peer and to an idle store on an idle machine, and show
 * how long the store waited for a CPU.
 *
 * If `taskset` is available, the store gets its own CPU. When run as root, the process that sends the gets has the
 * highest priority; otherwise the kernel makes it wait several milliseconds at a time for the scanning clients.
 *
 *   sum-2, sum-8     two and eight clients that push down a filtered sum of a column
 *   scan-2, scan-8   two and eight clients that fetch all rows with KvScan
 *   backup-1, restore-1, import-1, export-1   one client that transfers raw entries of 416 bytes
 */
import { fork, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { cpus, tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Figures, type Row, row, summary } from '../harness/row.ts';
import { Loader, startOurs } from './kv-load/contenders.ts';
import type { Scanning } from './mixed/scanners.ts';

const ROWS = ['sum-2', 'sum-8', 'scan-2', 'scan-8', 'backup-1', 'restore-1', 'import-1', 'export-1'] as const;
/** The gets are paced, because otherwise they would starve the scanning clients of CPU. */
const GETS = { connections: 4, inFlight: 1, valueBytes: 100, pauseMs: 1 };
const WINDOWS = 5;
const WINDOW_MS = 1500;
const WARM_UP_MS = 1000;

type Store = Awaited<ReturnType<typeof startOurs>>;

const pdOf = ({ target }: Store): string => (target.kind === 'tikv' ? `127.0.0.1:${target.pdPort}` : '');

/** Returns how many milliseconds the main thread was runnable but waiting for a CPU. */
function waitedMs(pid: number): number {
  const [, waitedNs] = readFileSync(`/proc/${pid}/task/${pid}/schedstat`, 'latin1').split(' ');
  return Number(waitedNs) / 1e6;
}

/** Pins all threads of a process to the given CPUs. Its future child processes inherit the affinity. */
function pin(pid: number, processors: string): void {
  if (cpus().length > 1) spawnSync('taskset', ['-apc', processors, String(pid)]);
}

export async function run(wanted: readonly string[]): Promise<Row[]> {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-mixed-'));
  await using parts = new AsyncDisposableStack();
  parts.defer(() => rmSync(directory, { recursive: true, force: true }));
  pin(process.pid, `1-${cpus().length - 1}`);
  const loader = new Loader();
  parts.defer(() => loader.stop());
  const stores: Store[] = [];
  for (const name of ['one', 'other']) {
    const store = await startOurs({ directory: join(directory, name), stores: 1 });
    parts.defer(() => store.stop());
    stores.push(store);
  }
  const [store, other] = stores as [Store, Store];
  // Pin only the main thread, because garbage collection threads would occupy that CPU for milliseconds at a time.
  spawnSync('taskset', ['-pc', '0', String(store.stores?.[0]?.pid)]);
  spawnSync('chrt', ['-a', '--rr', '-p', '1', String(loader.pid)]);
  const scanners = fork(join(import.meta.dirname, 'mixed/scanners.ts'));
  parts.defer(() => void scanners.kill());
  const scan = async (of: Store, clients: number, kind: Scanning['kind'] = 'sum'): Promise<number> => {
    const answer = once(scanners, 'message');
    scanners.send({ pd: pdOf(of), clients, kind, directory } satisfies Scanning);
    const [passes] = (await answer) as [number];
    return passes;
  };
  const gets = (ms = WINDOW_MS): Promise<Figures> => loader.window(store, 'txn-get', GETS, ms);
  await loader.fill(store, 'txn-1pc', { ...GETS, inFlight: 64, pauseMs: 0 });
  for (const one of stores) await scan(one, 0);
  await gets(WARM_UP_MS);
  const rows: Row[] = [];
  for (const name of ROWS) {
    if (wanted.length > 0 && !wanted.includes(name)) continue;
    const [kind, clients] = name.split('-') as [Scanning['kind'], string];
    const busy: Figures[] = [];
    const idle: Figures[] = [];
    const alone: Figures[] = [];
    let waited = 0;
    let passes = 0;
    for (let i = 0; i < WINDOWS; i++) {
      alone.push(await gets());
      await scan(other, Number(clients), kind);
      idle.push(await gets());
      await scan(store, Number(clients), kind);
      const before = waitedMs(store.stores?.[0]?.pid ?? 0);
      busy.push(await gets());
      waited += waitedMs(store.stores?.[0]?.pid ?? 0) - before;
      passes += await scan(store, 0);
    }
    const [ours, peer] = [summary(busy), summary(idle)];
    const times = (figures: Figures): string => (ours.p99Ms / figures.p99Ms).toFixed(1);
    console.log(
      `${name}: p99 is ${times(peer)} times that of an idle store beside them, ${times(summary(alone))} times that of one on an idle machine; ` +
        `the store waited ${((100 * waited) / (WINDOWS * WINDOW_MS)).toFixed(0)} % of the time for a CPU; the table was read ${passes.toFixed(0)} times`,
    );
    rows.push(row(name, ours, 'an idle store beside them', peer));
  }
  return rows;
}
