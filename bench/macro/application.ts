/**
 * `npm run build && npm run bench -- application [ROW...]`: the operations of a typical application, with 100,000 keys and
 * 100,000 rows. Each side runs in its own process. It measures the built package, because loading TypeScript sources would
 * dominate the start and the memory. `BENCH_MODULE` names the `embedded.js` of another build.
 *
 * The first table compares `open` of `tessera-kv/kv`, and then the lower-level client of `openEmbedded`, with Node's SQLite
 * (WAL, `synchronous = FULL`). `BENCH_BESIDE=lmdb` or `classic-level` compares the rows of keys with that package instead.
 * The second table compares `TesseraLevel` with `classic-level`, whose writes are not synced by default. Those packages
 * must be installed here or in the directory `BENCH_PEERS`.
 *
 * Rows: `open` (a new database) and `reopen`, in milliseconds of CPU time since the process started and as medians of several
 * processes; `load`, `get-1`, `get-64`, `scan20-1`, `set-1`, `set-64`, `update-1`, `update-64`, `insert-rows`, `row-by-key`,
 * `row-by-unique`, `rows20-by-index`, `delete`, `level-load`, `level-get-1`, `level-scan20-1`, `level-clear` (microseconds of CPU
 * time per operation or key), and `memory` (MiB resident before `delete`). The number after a hyphen counts concurrent callers.
 */

import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire, stripTypeScriptTypes } from 'node:module';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { ROOT } from '../../tools/house.ts';
import { BenchUnavailable, type Row } from '../harness/row.ts';
import { scaled } from '../harness/scaled.ts';

type Figures = Record<string, number>;

const STARTS = ['open', 'reopen'];
const PROCESSES_PER_START = scaled(7);

const KEY_ROWS = ['get-1', 'get-64', 'update-1', 'update-64'];
const LEVEL_ROWS = ['level-load', 'level-get-1', 'level-scan20-1', 'level-clear'];
const { BENCH_BESIDE: PEER = 'sqlite', BENCH_PEERS = ROOT } = process.env;

export async function run(wanted: readonly string[]): Promise<Row[]> {
  const rows = PEER === 'sqlite' ? wanted.filter((name) => !LEVEL_ROWS.includes(name)) : KEY_ROWS;
  const levelRows = LEVEL_ROWS.filter((name) => wanted.length === 0 || wanted.includes(name));
  const module = resolve(process.env['BENCH_MODULE'] ?? join(import.meta.dirname, '../../dist/embedded.js'));
  if (!existsSync(module)) throw new BenchUnavailable(`${module} does not exist; run npm run build first`);
  const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-application-'));
  try {
    // The measured processes must not pay for removing the types.
    const program = join(directory, 'workload.mjs');
    const source = readFileSync(new URL('./application/workload.ts', import.meta.url), 'utf8');
    writeFileSync(program, stripTypeScriptTypes(source));
    const measure = (side: string, data: string, names: readonly string[]): Figures => {
      const args = ['--no-warnings', program, side, module, data, ...names];
      return JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8', cwd: BENCH_PEERS }));
    };
    const fresh = (): string => mkdtempSync(join(directory, 'data'));
    const measureSide = (side: string): Figures => {
      const figures: Figures = {};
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
    if (wanted.length === 0 || rows.length > 0)
      print({ open: measureSide('open'), client: measureSide('client') }, PEER, measureSide(PEER));
    if (levelRows.length === 0) return [];
    const peer = isInstalled('classic-level') ? measure('classic-level', fresh(), levelRows) : {};
    print({ TesseraLevel: measure('TesseraLevel', fresh(), levelRows) }, 'classic-level', peer);
    return [];
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

function isInstalled(name: string): boolean {
  const directories = createRequire(resolve(BENCH_PEERS, 'index.js')).resolve.paths(name) ?? [];
  const isFound = directories.some((directory) => existsSync(join(directory, name)));
  if (!isFound) console.log(`${name} is not installed; install it in a directory, and name that in BENCH_PEERS`);
  return isFound;
}

/** Prints the figures of each side with its ratio to the peer's. */
function print(sides: Record<string, Figures>, peer: string, peerFigures: Figures): void {
  const short = (value = Number.NaN): number => Number(value.toPrecision(3));
  const table: Record<string, Figures> = {};
  for (const [side, figures] of Object.entries(sides)) {
    for (const [name, value] of Object.entries(figures)) {
      const theirs = peerFigures[name] ?? Number.NaN;
      table[name] = {
        [peer]: short(theirs),
        ...table[name],
        [side]: short(value),
        [`${side} ratio`]: short(value / theirs),
      };
    }
  }
  console.table(table);
}
