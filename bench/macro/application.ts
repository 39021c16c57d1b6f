/**
 * `npm run build && npm run bench -- application [ROW...]`: the operations of a typical application on the embedded
 * database and on Node's SQLite (WAL, `synchronous = FULL`), with 100,000 keys and 100,000 rows. Each side runs in its
 * own process. It measures the built package, because loading TypeScript sources would dominate the start and the
 * memory.
 * `BENCH_MODULE` names the `embedded.js` of another build. `BENCH_BESIDE=lmdb` or `classic-level` compares the rows
 * of keys with that package instead, which must be installed here or in the directory `BENCH_PEERS`.
 *
 * Rows: `open` (a new database), `reopen` and `open-kv` (a new database, with `open` of `tessera-kv/kv`), in milliseconds
 * of CPU time since the process started and as medians of several processes; `load`, `get-1`, `get-64`, `scan20-1`, `update-1`,
 * `update-64`, `insert-rows`, `row-by-key`, `row-by-unique`, `rows20-by-index` (microseconds of CPU time per
 * operation), and `memory` (MiB resident at the end). The number after a hyphen counts concurrent callers.
 */

import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { ROOT } from '../../tools/house.ts';
import { BenchUnavailable, type Row } from '../harness/row.ts';
import { scaled } from '../harness/scaled.ts';

const STARTS = ['open', 'reopen', 'open-kv'];
const PROCESSES_PER_START = scaled(7);

const KEY_ROWS = ['get-1', 'get-64', 'update-1', 'update-64'];
const { BENCH_BESIDE: PEER = 'sqlite', BENCH_PEERS = ROOT } = process.env;

export async function run(wanted: readonly string[]): Promise<Row[]> {
  const rows = PEER === 'sqlite' ? wanted : KEY_ROWS;
  const module = resolve(process.env['BENCH_MODULE'] ?? join(import.meta.dirname, '../../dist/embedded.js'));
  if (!existsSync(module)) throw new BenchUnavailable(`${module} does not exist; run npm run build first`);
  const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-application-'));
  try {
    // The measured processes must not pay for removing the types.
    const program = join(directory, 'workload.mjs');
    const source = readFileSync(new URL('./application/workload.ts', import.meta.url), 'utf8');
    writeFileSync(program, stripTypeScriptTypes(source));
    const measure = (side: string, data: string, names: readonly string[]): Record<string, number> => {
      const args = ['--no-warnings', program, side, module, data, ...names];
      return JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8', cwd: BENCH_PEERS }));
    };
    const fresh = (): string => mkdtempSync(join(directory, 'data'));
    const measureSide = (side: string): Record<string, number> => {
      const figures: Record<string, number> = {};
      for (const name of STARTS.filter((name) => rows.length === 0 || rows.includes(name))) {
        const existing = fresh();
        if (name === 'reopen') measure(side, existing, [name]);
        const start = (): number => measure(side, name === 'reopen' ? existing : fresh(), [name])[name] ?? Number.NaN;
        const times = Array.from({ length: PROCESSES_PER_START }, start).sort((a, b) => a - b);
        figures[name] = times[PROCESSES_PER_START >> 1] ?? Number.NaN;
      }
      const others = rows.filter((name) => !STARTS.includes(name));
      return rows.length > 0 && others.length === 0 ? figures : { ...figures, ...measure(side, fresh(), others) };
    };
    const [ours, theirs] = [measureSide('tessera'), measureSide(PEER)];
    const short = (value: number): number => Number(value.toPrecision(3));
    const table = Object.entries(ours).map(([name, tessera]) => {
      const peer = theirs[name] ?? Number.NaN;
      return [name, { tessera: short(tessera), [PEER]: short(peer), ratio: short(tessera / peer) }];
    });
    console.table(Object.fromEntries(table));
    return [];
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
