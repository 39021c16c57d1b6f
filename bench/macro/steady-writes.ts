/**
 * `npm run bench -- steady-writes`: write throughput per second while flushes and compactions are limited to 8 MiB/s
 * (`BENCH_MIB_PER_SEC`). 64 unthrottled writers put 4 KiB values to random keys for 75 seconds (`BENCH_SECONDS`). Flow
 * control should slow them to the disk's rate without ever stalling them. One line per second is printed above the
 * table. The peer is the first ten seconds, before the disk falls behind.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openEmbedded } from '@tessera/embedded';
import { type Figures, quantile, type Row, row } from '../harness/row.ts';

const MIB = 1024 * 1024;
const RATE = Number(process.env['BENCH_MIB_PER_SEC'] ?? 8) * MIB;
const SECONDS = Number(process.env['BENCH_SECONDS'] ?? 75);
const WRITERS = 64;
const KEYS = 200_000;
const BAR_PUTS = 100;

interface Second {
  readonly puts: number;
  readonly cpuUs: number;
  readonly latenciesMs: readonly number[];
}

export async function run(): Promise<Row[]> {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-steady-'));
  try {
    const seconds = await writeFor(directory);
    const silent = seconds.filter(({ puts }) => puts === 0).length;
    const least = Math.min(...seconds.map(({ puts }) => puts));
    console.log(`${silent} of ${seconds.length} seconds without a put, ${least} puts in the slowest`);
    return [row('put-64-4k', figuresOf(seconds.slice(10)), 'the first ten seconds', figuresOf(seconds.slice(0, 10)))];
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

async function writeFor(directory: string): Promise<Second[]> {
  await using db = await openEmbedded(directory, { storeConfig: { 'rocksdb.rate-bytes-per-sec': RATE } });
  const seconds: Second[] = [];
  let latenciesMs: number[] = [];
  let isOver = false;
  const value = new Uint8Array(4096);
  const writer = async (number: number): Promise<void> => {
    for (let i = number; !isOver; i += WRITERS) {
      const startMs = performance.now();
      await db.raw.put(`key-${(i * 7919) % KEYS}`, value).catch(() => {});
      latenciesMs.push(performance.now() - startMs);
    }
  };
  const writers = Array.from({ length: WRITERS }, (_, number) => writer(number));
  let cpu = process.cpuUsage();
  while (seconds.length < SECONDS) {
    await new Promise((resolve) => setTimeout(resolve, 1000));
    const used = process.cpuUsage(cpu);
    cpu = process.cpuUsage();
    seconds.push({ puts: latenciesMs.length, cpuUs: used.user + used.system, latenciesMs });
    console.log(
      `${String(seconds.length).padStart(3)} s ${String(latenciesMs.length).padStart(7)} ${bar(latenciesMs)}`,
    );
    latenciesMs = [];
  }
  isOver = true;
  await Promise.all(writers);
  return seconds;
}

function bar({ length }: readonly unknown[]): string {
  return '#'.repeat(Math.ceil(length / BAR_PUTS));
}

function figuresOf(seconds: readonly Second[]): Figures {
  const latencies = seconds.flatMap((second) => second.latenciesMs);
  const puts = latencies.length;
  return {
    cpuUsPerOp: seconds.reduce((sum, { cpuUs }) => sum + cpuUs, 0) / Math.max(1, puts),
    opsPerSec: Math.round(puts / seconds.length),
    p50Ms: quantile(latencies, 0.5),
    p99Ms: quantile(latencies, 0.99),
  };
}
