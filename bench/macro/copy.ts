/**
 * `npm run bench -- copy [directory]`: `tessera copy` from a cluster of three stores, or from an embedded database that
 * this process has open, to a cluster of three stores. Every command runs as a process. All figures are durations.
 *
 *   initial   a verified copy of 360,000 pairs (143 MiB), compared with `tessera backup` plus `tessera restore`
 *   lag       from the acknowledgement of a transaction until a reader of the target sees it, at 500 transactions of
 *             two keys per second, compared with the goal of 2 s
 *   cutover   from the last write that the source acknowledged under that load to the first that the target
 *             acknowledged, compared with the goal of 5 s
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PairLoader } from '@tessera/backup';
import { type Client, connect, RequestRejectedError } from '@tessera/client';
import { openEmbedded } from '@tessera/embedded';
import { killAll, Program, run as runProgram } from '../../tests/integration/program.ts';
import { Cluster, pause } from '../../tests/support/cluster.ts';
import { type Figures, quantile, type Row } from '../harness/row.ts';
import { scaled } from '../harness/scaled.ts';
import { partsOf } from './bulk/rounds.ts';

const RATE = 500;
const WARM_UP_MS = scaled(15_000);
const MEASURED_MS = scaled(60_000);
const POLL_MS = 20;
/** Every tenth transaction is looked up in the target. */
const SAMPLING = 10;
const READY_MS = 120_000;

interface Database extends AsyncDisposable {
  readonly client: Client;
  readonly location: string;
  /** The options that select the database in `backup` and `restore`. */
  readonly flags: readonly string[];
}

async function startCluster(directory: string): Promise<Database> {
  const cluster = await Cluster.start({ directory, stores: 3 });
  await cluster.replicated(3, READY_MS);
  const client = await connect({ pdEndpoints: cluster.pdEndpoints });
  const { address } = cluster.pd;
  const stop = (): Promise<void> => client.close().then(() => cluster.stop('SIGKILL'));
  return { client, location: `tessera://${address}`, flags: ['--pd', address], [Symbol.asyncDispose]: stop };
}

async function openDirectory(directory: string): Promise<Database> {
  const client = await openEmbedded(directory, { exclusive: false });
  return { client, location: directory, flags: ['--embedded', directory], [Symbol.asyncDispose]: () => client.close() };
}

/** Returns the duration of the command. */
async function tessera(...args: string[]): Promise<number> {
  const startedMs = performance.now();
  const { code, err } = await runProgram(args);
  if (code !== 0) throw new Error(`tessera ${args.join(' ')} failed: ${err}`);
  return performance.now() - startedMs;
}

function durationRow(name: string, durationsMs: readonly number[], peerName: string, peerMs: number): Row {
  const figures = (p50Ms: number, p99Ms: number): Figures => ({ cpuUsPerOp: 0, opsPerSec: 0, p50Ms, p99Ms });
  const ours = figures(quantile(durationsMs, 0.5), quantile(durationsMs, 0.99));
  return { name, ours, peer: { name: peerName, ...figures(peerMs, peerMs) }, ratio: peerMs / ours.p99Ms };
}

async function initialCopy(source: Database, root: string): Promise<Row> {
  const withTarget = async (name: string, work: (target: Database) => Promise<number>): Promise<number> => {
    await using target = await startCluster(join(root, name));
    return await work(target);
  };
  const storage = join(root, 'backup');
  const peerMs = await withTarget('restored', async ({ flags }) => {
    return (await tessera('backup', ...source.flags, storage)) + (await tessera('restore', ...flags, storage));
  });
  const copyMs = await withTarget('copied', ({ location }) => tessera('copy', source.location, location));
  return durationRow('initial', [copyMs], 'backup and restore, or the goal', peerMs);
}

/** Starts transactions at a constant rate, whatever their latency, until the source rejects one. */
class Load {
  /** The sampled transactions that the target does not have yet, with the time of their acknowledgement. */
  readonly unseen = new Map<string, number>();
  acknowledged = 0;
  lastAcknowledgedMs = 0;
  readonly ended: Promise<void>;
  #error: unknown;

  constructor(client: Client) {
    this.ended = this.#run(client);
  }

  async #run(client: Client): Promise<void> {
    const startedMs = performance.now();
    for (let next = 0; this.#error === undefined; await pause(2)) {
      while (next < ((performance.now() - startedMs) * RATE) / 1000) void this.#write(client, next++);
    }
    if (!(this.#error instanceof RequestRejectedError)) throw this.#error;
  }

  async #write(client: Client, sequence: number): Promise<void> {
    const key = `order/${sequence}`;
    try {
      await client.transaction(async (txn) => {
        await txn.put(key, 'o'.repeat(100));
        await txn.put(`customer/${(sequence * 7919) % 10_000}`, key);
      });
      this.acknowledged++;
      this.lastAcknowledgedMs = performance.now();
      if (sequence % SAMPLING === 0) this.unseen.set(key, this.lastAcknowledgedMs);
    } catch (error) {
      this.#error ??= error;
    }
  }
}

async function lagsOf(load: Load, target: Client, durationMs: number): Promise<number[]> {
  const lagsMs: number[] = [];
  for (const endMs = performance.now() + durationMs; performance.now() < endMs; await pause(POLL_MS)) {
    const pending = [...load.unseen];
    const values = await (await target.snapshot()).batchGet(pending.map(([key]) => key));
    for (const [i, [key, acknowledgedMs]] of pending.entries()) {
      if (values[i] === undefined) continue;
      lagsMs.push(performance.now() - acknowledgedMs);
      load.unseen.delete(key);
    }
  }
  return [...lagsMs, ...[...load.unseen.values()].map((acknowledgedMs) => performance.now() - acknowledgedMs)];
}

async function firstWrite(client: Client): Promise<number> {
  for (; ; await pause(POLL_MS)) {
    try {
      await client.transaction((txn) => txn.put('opened', '1'));
      return performance.now();
    } catch (error) {
      if (!(error instanceof RequestRejectedError)) throw error;
    }
  }
}

async function followAndCutOver(source: Database, root: string): Promise<Row[]> {
  await using target = await startCluster(join(root, 'standby'));
  const follower = new Program(['copy', source.location, target.location, '--follow']);
  await follower.logged(/following changes/);
  const load = new Load(source.client);
  await lagsOf(load, target.client, WARM_UP_MS);
  const before = load.acknowledged;
  const lagsMs = await lagsOf(load, target.client, MEASURED_MS);
  console.log(`${Math.round(((load.acknowledged - before) * 1000) / MEASURED_MS)} transactions per second`);
  const opened = load.ended.then(() => firstWrite(target.client));
  const [openedMs] = await Promise.all([opened, tessera('copy', 'cutover', source.location, target.location)]);
  await follower.finished;
  return [
    durationRow('lag', lagsMs, 'the goal', 2000),
    durationRow('cutover', [openedMs - load.lastAcknowledgedMs], 'the goal', 5000),
  ];
}

export async function run(wanted: readonly string[]): Promise<Row[]> {
  const root = mkdtempSync(join(tmpdir(), 'tessera-bench-'));
  try {
    await using source = await (wanted.includes('directory') ? openDirectory : startCluster)(join(root, 'source'));
    const loader = new PairLoader(source.client, {});
    for (const pairs of partsOf(0)) await loader.load(pairs);
    loader.close();
    const all = !wanted.includes('initial') && !wanted.includes('lag');
    const initial = all || wanted.includes('initial') ? [await initialCopy(source, root)] : [];
    return [...initial, ...(all || wanted.includes('lag') ? await followAndCutOver(source, root) : [])];
  } finally {
    killAll();
    rmSync(root, { recursive: true, force: true });
  }
}
