/**
 * `npm run bench -- large`: writes ten million records of 100 bytes (`BENCH_RECORDS`) to one store over gRPC, in random
 * key order, in batches of 500 with eight batches in flight. Regions split as they grow. At 1, 3 and 10 million records
 * it prints the store's memory, open files, disk usage and region count.
 *
 * Row `put` is the store's CPU time per record, including flushes and compactions. Row `get` measures point reads of
 * random keys, 64 in flight, after compactions have finished; a separate line reports reads before that. The peer is
 * the same measurement at one million records. With ten million, nearly every read misses the block cache.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Client, connect } from '@tessera/client';
import { Cluster } from '../../tests/support/cluster.ts';
import { type Figures, quantile, type Row, row } from '../harness/row.ts';
import { cpuUsOf, threadCpuUsOf } from '../harness/server-process.ts';

const MILLION = 1_000_000;
const RECORDS = Number(process.env['BENCH_RECORDS'] ?? 10 * MILLION);
const MARKS = [MILLION, 3 * MILLION, 10 * MILLION, RECORDS].filter((mark) => mark <= RECORDS);
const BATCH = 500;
const BATCHES_IN_FLIGHT = 8;
const READS = 50_000;
/** Compactions count as finished when the helper threads use less than this share of a core. */
const RESTING_SHARE = 0.02;
const REST_SECONDS_MAX = 180;
const READERS = 64;
const VALUE = Buffer.alloc(100, 'v');

export async function run(): Promise<Row[]> {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-large-'));
  const cluster = await Cluster.start({ directory, stores: 1 });
  try {
    await using client = await connect({ pdEndpoints: [cluster.pd.address], timeoutMs: 120_000 });
    const pid = cluster.stores[0]?.pid ?? -1;
    const rows: Row[] = [];
    let first: { readonly put: Figures; readonly get: Figures } | undefined;
    let from = 0;
    for (const mark of [...new Set(MARKS)].sort((a, b) => a - b)) {
      const put = await measured(pid, mark - from, BATCH, (take) => write(client, from, mark, take));
      const reads = (): Promise<Figures> => measured(pid, READS, 1, (take) => read(client, mark, take));
      const early = await reads();
      const seconds = await rest(pid);
      const get = await reads();
      first ??= { put, get };
      const regions = (await cluster.regions()).length;
      console.log(`${mark / MILLION} million records: ${holdings(pid, join(directory, 'store1'))}, ${regions} regions`);
      console.log(
        `  immediate reads: ${early.cpuUsPerOp.toFixed(1)} us, ${early.opsPerSec} per second, p99 ${early.p99Ms.toFixed(1)} ms; compactions finish ${seconds} s later`,
      );
      rows.push(row(`put-${mark / MILLION}m`, put, 'the first million', first.put));
      rows.push(row(`get-${mark / MILLION}m`, get, 'the first million', first.get));
      from = mark;
    }
    return rows;
  } finally {
    await cluster.stop('SIGKILL');
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Scatters the numbers below 2^24. Multiplication by an odd factor is a bijection. */
function keyOf(i: number): string {
  return `record/${(Math.imul(i, 0x9e3779b1) & 0xffffff).toString(16).padStart(6, '0')}/${i >>> 24}`;
}

async function write(client: Client, from: number, to: number, take: (ms: number) => void): Promise<void> {
  let next = from;
  await together(BATCHES_IN_FLIGHT, async () => {
    while (next < to) {
      const start = next;
      next = Math.min(to, start + BATCH);
      const pairs = Array.from({ length: next - start }, (_, i) => [keyOf(start + i), VALUE] as const);
      const startMs = performance.now();
      await client.raw.batchPut(pairs);
      take(performance.now() - startMs);
    }
  });
}

async function read(client: Client, records: number, take: (ms: number) => void): Promise<void> {
  let left = READS;
  await together(READERS, async () => {
    while (left-- > 0) {
      const key = keyOf(Math.floor(Math.random() * records));
      const startMs = performance.now();
      if ((await client.raw.get(key)) === undefined) throw new Error(`${key} is missing`);
      take(performance.now() - startMs);
    }
  });
}

async function together(count: number, run: () => Promise<void>): Promise<void> {
  await Promise.all(Array.from({ length: count }, run));
}

/** Waits until compactions have finished and returns the elapsed seconds. */
async function rest(pid: number): Promise<number> {
  for (let seconds = 0, last = helpersUs(pid); ; ) {
    await new Promise((resolve) => setTimeout(resolve, 1000));
    seconds++;
    const now = helpersUs(pid);
    if (now - last < RESTING_SHARE * MILLION || seconds === REST_SECONDS_MAX) return seconds;
    last = now;
  }
}

function helpersUs(pid: number): number {
  return threadCpuUsOf(pid).get('WorkerThread') ?? 0;
}

async function measured(
  pid: number,
  operations: number,
  batch: number,
  work: (take: (ms: number) => void) => Promise<void>,
): Promise<Figures> {
  const latenciesMs: number[] = [];
  const cpuUs = cpuUsOf(pid);
  const startMs = performance.now();
  await work((ms) => void latenciesMs.push(ms));
  const seconds = (performance.now() - startMs) / 1000;
  console.log(`  ${operations} in ${seconds.toFixed(0)} s${batch === 1 ? '' : `, ${batch} at a time`}`);
  return {
    cpuUsPerOp: (cpuUsOf(pid) - cpuUs) / operations,
    opsPerSec: Math.round(operations / seconds),
    p50Ms: quantile(latenciesMs, 0.5),
    p99Ms: quantile(latenciesMs, 0.99),
  };
}

function holdings(pid: number, directory: string): string {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  const kib = (name: string): number => Number(new RegExp(`^${name}:\\s+(\\d+)`, 'm').exec(status)?.[1] ?? 0);
  const files = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  let bytes = 0;
  for (const { parentPath, name } of files) {
    bytes += statSync(join(parentPath, name), { throwIfNoEntry: false })?.size ?? 0;
  }
  const mib = (count: number): string => `${Math.round(count / 1024 / 1024)} MiB`;
  const open = readdirSync(`/proc/${pid}/fd`).length;
  const memory = `${mib(kib('VmRSS') * 1024)} of memory (peak ${mib(kib('VmHWM') * 1024)})`;
  return `${memory}, ${open} open files, ${mib(bytes)} on disk in ${files.length} files`;
}
