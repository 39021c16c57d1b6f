/**
 * `npm run build && npm run bench -- disk-usage [ROW...]`: the size of an embedded database whose application replaces
 * its data once an hour, compared with the bound of three times the live data plus 16 MiB. The wall clock is shifted
 * instead of waiting. `BENCH_RUNS` sets the number of runs (40), and `BENCH_MODULE` names the `kv.js` of another build.
 *
 * Each run is a process, except in the row `server`, which stays open and takes three minutes.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { BenchUnavailable, type Row } from '../harness/row.ts';
import type { Run } from './disk-usage/run.ts';

const MIB = 1024 * 1024;
const LARGE = { keys: 100, valueBytes: 40_000 };
const SHAPES: Readonly<Record<string, Pick<Run, 'keys' | 'valueBytes' | 'end' | 'expires'>>> = {
  'large-values': { ...LARGE, end: 'close' },
  'small-values': { keys: 10_000, valueBytes: 200, end: 'close' },
  'expiring-keys': { keys: 2000, valueBytes: 2000, end: 'close', expires: true },
  'without-close': { ...LARGE, end: 'return' },
  'process-exit': { ...LARGE, end: 'exit' },
  server: { ...LARGE, end: 'stay' },
};

function sizeOf(directory: string): number {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' });
  return names.reduce((sum, name) => sum + statSync(join(directory, name)).blocks * 512, 0);
}

export async function run(rows: readonly string[]): Promise<Row[]> {
  const module = resolve(process.env['BENCH_MODULE'] ?? join(import.meta.dirname, '../../dist/kv.js'));
  if (!existsSync(module)) throw new BenchUnavailable(`${module} does not exist; run npm run build first`);
  const runs = Number(process.env['BENCH_RUNS'] ?? 40);
  const table: Record<string, unknown> = {};
  for (const [name, shape] of Object.entries(SHAPES)) {
    if (rows.length > 0 && !rows.includes(name)) continue;
    const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-disk-usage-'));
    const sizes: number[] = [];
    const opensMs: number[] = [];
    const rounds = shape.end === 'stay' ? runs : 1;
    try {
      for (let hour = 0; hour < runs; hour += rounds) {
        const settings: Run = { ...shape, module, directory, hour, rounds };
        const args = [join(import.meta.dirname, 'disk-usage/run.ts'), JSON.stringify(settings)];
        opensMs.push(Number(execFileSync(process.execPath, args, { encoding: 'utf8' })));
        sizes.push(sizeOf(directory));
      }
    } finally {
      rmSync(directory, { recursive: true, force: true });
    }
    const mib = (bytes: number): number => Number((bytes / MIB).toFixed(1));
    const median = (values: number[]): number | undefined => values.sort((a, b) => a - b)[values.length >> 1];
    const liveBytes = shape.keys * shape.valueBytes;
    table[name] = {
      'live MiB': mib(liveBytes),
      'bound MiB': mib(3 * liveBytes + 16 * MIB),
      'largest MiB': mib(Math.max(...sizes)),
      'first opens, CPU ms': median(opensMs.slice(0, 5)),
      'last opens, CPU ms': median(opensMs.slice(-5)),
    };
  }
  console.table(table);
  return [];
}
