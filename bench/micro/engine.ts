/**
 * `npm run bench -- engine [SHAPE...]`: compares the LSM engine with native RocksDB (`db_bench`), the RocksDB binding
 * and LMDB, one after the other in separate processes. Rows are named OPERATION-SHAPE-PEER (the shape is omitted for
 * `100b`). Operations that a peer lacks are skipped. Shapes:
 *
 * - 100b: 300,000 keys of 28 bytes with 100-byte values.
 * - 16b, 1k, 16k, 256k: other value sizes, 37 MiB in total. With `-blob` (1k and above), Tessera and RocksDB use value
 *   separation.
 * - churn-100b to churn-16k-blob: small memtables, and every key is overwritten three times at random. Reports the CPU
 *   time per write with all flushes and compactions, write and space amplification, and peak memory against the
 *   configured limit. CPU time is for compiled code; `firstPassUs` includes thread startup and compilation.
 * - large-100b to large-256k-blob: ten million keys (`BENCH_KEYS`) or 2 GiB (`BENCH_MIB`), whichever is less. Reports
 *   the rows of 100b, writes with all flushes and compactions, amplification and memory. Takes several CPU minutes per
 *   shape and subject.
 *
 * The default is 100b and churn-100b, about one CPU minute. `all` selects every shape except the large ones, and
 * `large` selects those. `BENCH_ROUNDS` sets the number of alternating rounds, whose medians are shown (default 1).
 * `BENCH_SUBJECTS=native` selects peers among native, binding and lmdb. For the binding, run `npm install --prefix DIR
 * @nxtedition/rocksdb` and set `BENCH_PEERS=DIR`; LMDB is loaded from there or from the project. `get-cold` uses a
 * cache of a quarter of the data, with the files in the page cache. Progress goes to stderr.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Figures, median, type Row, row } from '../harness/row.ts';
import { type Measured, NOT_INSTALLED } from './engine/measured.ts';
import { measureNative } from './engine/native.ts';
import { type Shape, shapes } from './engine/shape.ts';

const PEERS: readonly (readonly [suffix: string, name: string])[] = [
  ['native', 'rocksdb db_bench'],
  ['binding', '@nxtedition/rocksdb'],
  ['lmdb', 'lmdb'],
];
const DEFAULT_SHAPES = ['100b', 'churn-100b'];

export async function run(wanted: readonly string[]): Promise<Row[]> {
  const names = wanted.length === 0 ? DEFAULT_SHAPES : wanted;
  const chosen = shapes().filter(
    ({ name, kind }) => names.includes(name) || names.includes(kind === 'large' ? 'large' : 'all'),
  );
  if (chosen.length === 0) throw new Error(`no such shape: ${shapes().map(({ name }) => name)}`);
  const root = mkdtempSync(join(tmpdir(), 'tessera-bench-engine-'));
  try {
    return chosen.flatMap((shape) => measure(shape, root));
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
}

function measure(shape: Shape, root: string): Row[] {
  const rounds = Number(process.env['BENCH_ROUNDS'] ?? 1);
  const wanted = (process.env['BENCH_SUBJECTS'] ?? PEERS.map(([suffix]) => suffix).join()).split(',');
  const found = new Map<string, Measured[]>();
  // Fill the compile cache first. Compiling new code takes 30 MiB, which would distort the memory figure.
  if (shape.kind === 'churn') runIn(root, 'ours', shape);
  for (let round = 0; round < rounds; round++) {
    for (const subject of ['ours', ...wanted]) {
      console.error(`${shape.name}, ${shape.keys} keys: ${subject}, round ${round + 1} of ${rounds}`);
      const measured = runIn(root, subject, shape);
      if (measured !== undefined) found.set(subject, [...(found.get(subject) ?? []), measured]);
    }
  }
  const ours = found.get('ours') ?? [];
  printNotes(shape, found);
  const suffix = shape.name === '100b' ? '' : `-${shape.name}`;
  return PEERS.flatMap(([peer, peerName]) => {
    const theirs = found.get(peer) ?? [];
    return Object.keys(ours[0]?.rows ?? {})
      .filter((name) => theirs[0]?.rows[name] !== undefined)
      .map((name) => row(`${name}${suffix}-${peer}`, figures(ours, name), peerName, figures(theirs, name)));
  });
}

function runIn(root: string, subject: string, shape: Shape): Measured | undefined {
  const directory = mkdtempSync(join(root, `${subject}-`));
  try {
    return subject === 'native' ? measureNative(shape, directory) : inProcess(subject, shape, directory);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Returns undefined if the subject is not installed. */
function inProcess(subject: string, shape: Shape, directory: string): Measured | undefined {
  const script = join(import.meta.dirname, 'engine/measure.ts');
  // Use a compile cache as the server does, because type stripping alone takes 20 MB per thread.
  const env = { ...process.env, NODE_COMPILE_CACHE: join(tmpdir(), 'tessera-bench-compiled') };
  const child = spawnSync(process.execPath, ['--expose-gc', script, subject, shape.name, directory], {
    encoding: 'utf8',
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  if (child.status === 0) return JSON.parse(child.stdout) as Measured;
  if (child.status !== NOT_INSTALLED) throw new Error(`${subject} ended with ${child.status ?? child.signal}`);
  console.error(`  ${subject} is not installed`);
  return undefined;
}

function figures(runs: readonly Measured[], name: string): Figures {
  const cpuUsPerOp = Number(median(runs.map(({ rows }) => rows[name]?.cpuUs ?? 0)).toFixed(4));
  const p99Ms = Number(median(runs.map(({ rows }) => rows[name]?.p99Ms ?? 0)).toFixed(6));
  return { cpuUsPerOp, opsPerSec: Math.round(1e6 / cpuUsPerOp), p50Ms: cpuUsPerOp / 1000, p99Ms };
}

function printNotes(shape: Shape, found: ReadonlyMap<string, readonly Measured[]>): void {
  for (const [subject, runs] of found) {
    const notes = Object.keys(runs[0]?.notes ?? {}).map(
      (name) => `${name} ${median(runs.map(({ notes }) => notes[name] ?? 0)).toFixed(2)}`,
    );
    if (notes.length > 0) console.log(`${shape.name} ${subject}: ${notes.join(', ')}`);
  }
}
