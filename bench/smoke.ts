/** Runs a small variant of each benchmark to its end, so that none breaks unnoticed. The figures mean nothing. */
import { join } from 'node:path';
import { Process } from '../tests/support/process.ts';

const LIMIT_MS = 15 * 60_000;
/** The exit code of a benchmark that lacks an outside program. */
export const UNAVAILABLE = 3;

const SMALL = {
  BENCH_SMOKE: '1',
  BENCH_GB: '0.005',
  BENCH_GIB: '0.01',
  BENCH_KEYS: '20000',
  BENCH_LOOPS: '1',
  BENCH_PAIRS: '10',
  BENCH_RECORDS: '5000',
  BENCH_REGIONS: '12',
  BENCH_ROUNDS: '1',
  BENCH_RUNS: '2',
  BENCH_STORES: '1',
  BENCH_WARM_SECS: '1',
  BENCH_WINDOW_SECS: '1',
} as const;

/** A benchmark without an entry runs its default rows. */
const ROWS: Readonly<Record<string, readonly string[]>> = {
  application: ['get-1'],
  clients: ['update'],
  deployment: ['update'],
  'disk-usage': ['large-values'],
  effects: ['tracing', 'encryption', 'region-metadata'],
  engine: ['100b'],
  fairness: ['shared-increment'],
  functions: ['1', 'Plus'],
  'idle-store': ['2'],
  insight: ['details-get'],
  neighbors: ['lock-waits'],
  network: ['rtt2-region-1'],
  'one-region': ['update'],
  'pd-regions': ['burst'],
  rawkv: ['get-64'],
  security: ['update'],
  spreading: ['9'],
  'table-shapes': ['1', '1'],
  txn: ['1pc-1-3'],
  'write-gap': ['kill-12', 'pd-kill'],
};

/** Returns the exit code. */
export async function smoke(names: readonly string[]): Promise<number> {
  // The benchmarks have their own process groups, which are killed when this process exits.
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));
  let exitCode = 0;
  for (const name of names) {
    const startMs = performance.now();
    const command = [process.execPath, join(import.meta.dirname, 'main.ts'), name, ...(ROWS[name] ?? [])];
    const bench = new Process(command, { env: { ...process.env, ...SMALL }, isGroup: true });
    using _limit = setTimeout(() => void bench.stop(), LIMIT_MS);
    const { code, out, err } = await bench.finished;
    const took = `${Math.round((performance.now() - startMs) / 1000)} s`;
    if (code === UNAVAILABLE) console.log(`skipped: ${err.trim()}`);
    else if (code === 0 && out !== '') console.log(`ok ${name} (${took})`);
    else {
      console.log(`FAIL ${name} (${took})\n${bench.output}`);
      exitCode = 1;
    }
  }
  return exitCode;
}
