/**
 * A process with one embedded database that is loaded in rounds, for `bench -- bulk`. Each load method has its own
 * process, as in real use. In a shared process, every allocation would make the garbage collector scan the live objects
 * of both, which doubles the cost of SST ingestion.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PairLoader } from '@tessera/backup';
import { openEmbedded } from '@tessera/embedded';
import type { Pair } from './replicas.ts';
import { collect, PAIRS, PARTS, partsOf, settle } from './rounds.ts';

const BATCH = 2000;

export type Way = 'batchPut' | 'tables';

/** The measurements of one round, per `PAIRS` key-value pairs. */
export interface LoadedRound {
  readonly ms: number;
  readonly cpuUs: number;
}

const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-loading-'));
const db = await openEmbedded(directory);
const loader = new PairLoader(db, { raw: true });

async function put(pairs: readonly Pair[]): Promise<void> {
  for (let at = 0; at < PAIRS; at += BATCH) {
    await db.raw.batchPut(pairs.slice(at, at + BATCH).map(({ key, value }) => [key, value] as const));
  }
}

async function load(way: Way, round: number): Promise<LoadedRound> {
  const parts = partsOf(round);
  collect();
  const startedMs = performance.now();
  const cpu = process.cpuUsage();
  for (const pairs of parts) await (way === 'tables' ? loader.load(pairs) : put(pairs));
  const ms = performance.now() - startedMs;
  await settle();
  const { user, system } = process.cpuUsage(cpu);
  return { ms: ms / PARTS, cpuUs: (user + system) / PARTS };
}

process.on('message', ({ way, round }: { way: Way; round: number }) => {
  load(way, round).then(
    (done) => process.send?.(done),
    (error) => {
      console.error(error);
      process.exit(1);
    },
  );
});
process.on('disconnect', async () => {
  loader.close();
  await db.close();
  rmSync(directory, { recursive: true, force: true });
  process.exit();
});
