/**
 * `npm run bench -- bulk`: bulk transfers into and out of an embedded database. CPU time covers the client, PD and the
 * store. One operation is a key-value pair of 16 + 400 bytes that compresses poorly. MiB per CPU second are printed
 * above the table.
 *
 * Rows: `import` (SST ingestion) and `restore` (from a directory) are compared with `batchPut`, and `backup` (to a
 * directory) with a full scan.
 * Finally, gets are timed during a backup; `npm run bench -- bulk gets` runs only that part. It needs two cores, one of
 * them for the backup.
 * `npm run bench -- bulk replicas` measures clusters of three store processes: `import-3` with the same data, and
 * `import-3-text` with text records.
 */

import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { backup, PairLoader, restore } from '@tessera/backup';
import type { Client } from '@tessera/client';
import { openEmbedded } from '@tessera/embedded';
import { openStorage, storageOf } from '@tessera/external-storage';
import { type Figures, quantile, type Row, row } from '../harness/row.ts';
import { scaled } from '../harness/scaled.ts';
import type { LoadedRound } from './bulk/loading.ts';
import { threeReplicas } from './bulk/replicas.ts';
import { collect, env, keysOf, PAIR_BYTES, PAIRS, pairsOf, rangeOf, settle } from './bulk/rounds.ts';

/** Warm-up rounds, in which V8 compiles the code. */
const WARM_UP = scaled(4);
const ROUNDS = scaled(7);
/** The length of a window without a backup, about as long as a backup takes. */
const QUIET_MS = 1500;

interface Contender {
  readonly name: string;
  readonly work: (round: number) => Promise<unknown>;
  /** Whether the contender writes, and so causes flushes and compactions. */
  readonly settles?: boolean;
}

/** Alternates the contenders, because the machine is shared, and returns the median of the rounds after the warm-up. */
async function measured(contenders: readonly Contender[]): Promise<Map<string, Figures>> {
  const rounds = contenders.map((): LoadedRound[] => []);
  for (let round = 0; round < WARM_UP + ROUNDS; round++) {
    for (const [i, { work, settles = false }] of contenders.entries()) {
      // Do not charge this contender for the garbage of the previous one.
      collect();
      const startedMs = performance.now();
      const cpu = process.cpuUsage();
      await work(round);
      if (settles) await settle();
      const { user, system } = process.cpuUsage(cpu);
      if (round >= WARM_UP) rounds[i]?.push({ ms: performance.now() - startedMs, cpuUs: user + system });
    }
  }
  return new Map(contenders.map(({ name }, i) => [name, figuresOf(name, rounds[i] ?? [])]));
}

function figuresOf(name: string, rounds: readonly LoadedRound[]): Figures {
  const median = (of: 'ms' | 'cpuUs'): number =>
    rounds.map((round) => round[of]).sort((a, b) => a - b)[ROUNDS >> 1] ?? 0;
  const [ms, cpuUs] = [median('ms'), median('cpuUs')];
  const mib = (PAIRS * PAIR_BYTES) / 2 ** 20;
  console.log(
    `${name}: ${Math.round((mib * 1e6) / cpuUs)} MiB per CPU second, ${Math.round((PAIRS * 1e6) / cpuUs)} pairs`,
  );
  return { cpuUsPerOp: cpuUs / PAIRS, opsPerSec: Math.round((PAIRS * 1000) / ms), p50Ms: ms, p99Ms: ms };
}

/** Alternates between two processes, which `loading.ts` describes. */
async function measuredLoads(): Promise<Map<string, Figures>> {
  const ways = (['batchPut', 'tables'] as const).map((way) => {
    const rounds: LoadedRound[] = [];
    return { way, rounds, child: fork(join(import.meta.dirname, 'bulk/loading.ts')) };
  });
  try {
    for (let round = 0; round < WARM_UP + ROUNDS; round++) {
      for (const { way, rounds, child } of ways) {
        const answer = once(child, 'message');
        child.send({ way, round });
        const [done] = (await answer) as [LoadedRound];
        if (round >= WARM_UP) rounds.push(done);
      }
    }
  } finally {
    for (const { child } of ways) {
      const ended = once(child, 'exit');
      child.disconnect();
      await ended;
    }
  }
  return new Map(ways.map(({ way, rounds }) => [way, figuresOf(way, rounds)]));
}

/**
 * Prints how much slower sequential gets in this process become while `work` runs. Busy and idle windows alternate, and
 * medians are reported as in {@link measured}.
 */
async function beside(db: Client, work: (round: number) => Promise<unknown>): Promise<void> {
  const p99Of = async (end: Promise<unknown>): Promise<number> => {
    const times: number[] = [];
    let isOver = false;
    void end.then(() => {
      isOver = true;
    });
    for (let i = 0; !isOver; i++) {
      const startedMs = performance.now();
      await db.raw.get(`${keysOf(i % ROUNDS)}${String((i * 7919) % PAIRS).padStart(11, '0')}`);
      times.push(performance.now() - startedMs);
      await new Promise((resolve) => setTimeout(resolve, 1));
    }
    return quantile(times, 0.99);
  };
  const idle: number[] = [];
  const busy: number[] = [];
  for (let round = 0; round < WARM_UP + ROUNDS; round++) {
    const [quiet, beside] = [
      await p99Of(new Promise((resolve) => setTimeout(resolve, QUIET_MS))),
      await p99Of(work(round)),
    ];
    if (round < WARM_UP) continue;
    idle.push(quiet);
    busy.push(beside);
  }
  console.log(
    `gets during a backup: p99 ${quantile(busy, 0.5).toFixed(2)} ms, without ${quantile(idle, 0.5).toFixed(2)} ms`,
  );
}

export async function run(wanted: readonly string[]): Promise<Row[]> {
  const root = mkdtempSync(join(tmpdir(), 'tessera-bench-'));
  if (wanted.includes('replicas')) {
    rmSync(root, { recursive: true, force: true });
    return await threeReplicas(wanted);
  }
  const placeOf = (round: number) => {
    const place = storageOf(join(root, `backup-${round}`));
    return { place, storage: openStorage(env, place), random: env.random };
  };
  const isForGets = wanted.includes('gets');
  const loads = isForGets ? new Map<string, Figures>() : await measuredLoads();
  const [loaded, restored] = [await openEmbedded(join(root, 'loaded')), await openEmbedded(join(root, 'restored'))];
  try {
    const loader = new PairLoader(loaded, { raw: true });
    const getsBeside = (): Promise<void> =>
      beside(loaded, (round) => backup(loaded, { ...placeOf(WARM_UP + ROUNDS + round), raw: true }));
    for (let round = 0; round < WARM_UP + ROUNDS; round++) await loader.load(pairsOf(round));
    loader.close();
    await settle();
    if (isForGets) {
      await getsBeside();
      return [];
    }
    const copies = await measured([
      { name: 'backup', work: (round) => backup(loaded, { ...placeOf(round), raw: true, range: rangeOf(round) }) },
      {
        name: 'scan',
        work: async (round) => {
          const { startKey: start, endKey: end } = rangeOf(round);
          for await (const page of loaded.raw.scanPages({ start, end, pageSize: 5000 })) if (page.length === 0) break;
        },
      },
      {
        name: 'restore',
        settles: true,
        work: (round) => restore(restored, { ...placeOf(round), allowNonEmpty: true, checksum: false }),
      },
    ]);
    const of = (name: string): Figures => (loads.get(name) ?? copies.get(name)) as Figures;
    await getsBeside();
    return [
      row('import', of('tables'), 'batchPut', of('batchPut')),
      row('restore', of('restore'), 'batchPut', of('batchPut')),
      row('backup', of('backup'), 'scan', of('scan')),
    ];
  } finally {
    for (const db of [loaded, restored]) await db.close();
    rmSync(root, { recursive: true, force: true });
  }
}
