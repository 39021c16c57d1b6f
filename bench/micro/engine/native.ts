/**
 * Native RocksDB: `db_bench` from Debian's rocksdb-tools, with one thread, no WAL, no compression, and the same keys,
 * values, batches and cache as Tessera. No calls cross a language boundary. Figures are CPU time and include key
 * generation, like Tessera's. For memtable-only writes it prints only wall time, which is scaled by the process's CPU
 * share.
 */
import { spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { BenchUnavailable } from '../../harness/row.ts';
import { directoryBytes, MIB } from './fill-shape.ts';
import type { Measured } from './measured.ts';
import {
  BATCH,
  CHURN_ROUNDS,
  coldReadsOf,
  coldSizesOf,
  drawnOf,
  READ_SECONDS,
  readsOf,
  rowBytes,
  type Shape,
  singlesOf,
  sizesOf,
} from './shape.ts';

export function measureNative(shape: Shape, directory: string): Measured {
  return shape.kind === 'churn' ? churn(shape, directory) : speed(shape, directory);
}

const RUNS_MAX = 500;
/** Blob values share the cache with blocks, as in Tessera. */
const BLOB_OPTIONS = [
  '--enable_blob_files=1',
  '--min_blob_size=1024',
  '--enable_blob_garbage_collection=1',
  '--use_blob_cache=1',
];

interface Run {
  readonly output: string;
  readonly cpuUs: number;
  /** CPU time divided by wall time. */
  readonly share: number;
}

/**
 * Equivalent to Tessera's `settle`. Without the flush, the statistics would miss the last memtable, and the time would
 * miss the compaction that it causes.
 */
export const SETTLE = 'flush,waitforcompaction,stats';

/**
 * As many memtables as Tessera fills before its writer waits. More would allocate more memory, and flushing several
 * together writes less.
 */
export const MEMTABLES = '--max_write_buffer_number=6';

/**
 * Each process needs a seed of its own. With the same one, `overwrite` would draw the very keys of `fillrandom`, and
 * RocksDB would hold 63 % of the keys where ours holds 89 %. The benchmarks of a process count on from its seed.
 */
let seed = 0;
const SEED_STEP = 1000;

function nextSeed(): string {
  seed += SEED_STEP;
  return `--seed=${seed}`;
}

function dbBench(given: readonly string[]): Run {
  const args = [...given, nextSeed()];
  const timed = spawnSync('bash', ['-c', 'TIMEFORMAT="%R %U %S"; time db_bench "$@"', 'db_bench', ...args], {
    encoding: 'utf8',
    maxBuffer: 64 * MIB,
  });
  const times = /([\d.]+) ([\d.]+) ([\d.]+)\s*$/.exec(timed.stderr);
  if (timed.status !== 0 || times === null) {
    throw new BenchUnavailable('db_bench is missing: apt-get install rocksdb-tools');
  }
  const [wall, user, system] = times.slice(1).map(Number) as [number, number, number];
  return {
    output: timed.stdout,
    cpuUs: (user + system) * 1e6,
    share: Math.min(1, (user + system) / wall),
  };
}

/** `benchmark[,benchmark]` with the row of each. */
function rowsOf(
  args: readonly string[],
  wanted: readonly (readonly [benchmark: string, row: string])[],
): Measured['rows'] {
  const run = dbBench([`--benchmarks=${wanted.map(([benchmark]) => benchmark).join(',')}`, '--histogram=1', ...args]);
  const found = [...run.output.matchAll(/^(\w+)\s+:\s+([\d.]+) micros\/op[\s\S]*?P99: ([\d.]+)/gm)];
  const rows: Measured['rows'] = {};
  wanted.forEach(([, row], i) => {
    const [, , micros, p99] = found[i] ?? [];
    rows[row] = { cpuUs: Number(micros) * run.share, p99Ms: Number(p99) / 1000 };
  });
  return rows;
}

function options(shape: Shape, db: string, sizes = sizesOf(shape)): string[] {
  return [
    `--db=${db}`,
    `--key_size=${rowBytes(shape) - shape.valueBytes}`,
    `--value_size=${shape.valueBytes}`,
    `--write_buffer_size=${sizes.memtableBytes}`,
    `--max_bytes_for_level_base=${sizes.levelBaseBytes}`,
    ...[
      `--cache_size=${sizes.cacheBytes}`,
      '--disable_wal=1',
      '--compression_type=none',
      '--bloom_bits=10',
      '--threads=1',
    ],
    MEMTABLES,
    '--block_size=16384',
    '--max_background_jobs=2',
    `--target_file_size_base=${8 * MIB}`,
    ...(shape.blobs ? BLOB_OPTIONS : []),
  ];
}

function speed(shape: Shape, directory: string): Measured {
  const db = join(directory, 'native');
  const keys = `--num=${shape.keys}`;
  const fresh = [...options(shape, db), keys, `--batch_size=${BATCH}`];
  const old = [...options(shape, db), keys, '--use_existing_db=1'];
  const { rows, notes } = shape.kind === 'large' ? largeWrites(shape, db, fresh, old) : writes(shape, fresh, old);
  dbBench([...old, '--benchmarks=compact']);
  const reads = [...old, `--reads=${readsOf(shape)}`, '--histogram=1'];
  const cold = [...options(shape, db, coldSizesOf(shape)), keys, '--use_existing_db=1', '--histogram=1'];
  Object.assign(rows, {
    'get-hot': read(reads, 'readseq', 'readrandom'),
    'get-missing': read(reads, 'readseq', 'readmissing'),
    seek: read(reads, 'readseq', 'seekrandom'),
    'scan-forward': read(old, 'readseq', 'readseq'),
    'scan-reverse': read(old, 'readseq', 'readreverse'),
    'get-cold': read([...cold, `--reads=${coldReadsOf(shape)}`], 'readrandom', 'readrandom'),
  });
  rmSync(db, { recursive: true, force: true });
  return { rows, notes };
}

/** Prints the process's CPU time so far, in ticks, after each result. */
const WATCHED = `exec db_bench "$@" > >(grep --line-buffered -E 'micros/op|P99:' | while read -r line; do
  echo "$line"
  [[ $line == *micros/op* ]] && read -ra stat < /proc/$$/stat && echo "ticks $((stat[13] + stat[14]))"
done)`;
const TICK_US = 10_000;

/**
 * Measures the CPU time of many runs of a benchmark after `filling` has warmed the cache. Scaling by CPU share would be
 * wrong here, because such a short process spends much of its time waiting for the disk while it opens the database.
 */
function read(args: readonly string[], filling: string, benchmark: string): Measured['rows'][string] {
  const once = dbBench([...args, `--benchmarks=${filling},${benchmark}`]);
  const last = [...once.output.matchAll(/([\d.]+) seconds (\d+) operations/g)].at(-1) ?? [];
  const [seconds, operations] = [Number(last[1]), Number(last[2])];
  const runs = Math.ceil(READ_SECONDS / Math.max(seconds, READ_SECONDS / RUNS_MAX));
  // Add one run, because the process may have exited by the time its last result is read.
  const benchmarks = `--benchmarks=${filling}${`,${benchmark}`.repeat(runs + 1)}`;
  const { stdout } = spawnSync('bash', ['-c', WATCHED, 'db_bench', ...args, benchmarks, nextSeed()], {
    encoding: 'utf8',
    maxBuffer: 64 * MIB,
  });
  const ticks = [...stdout.matchAll(/^ticks (\d+)$/gm)].map(([, each]) => Number(each)).slice(0, runs + 1);
  const cpuUs = (((ticks.at(-1) ?? 0) - (ticks[0] ?? 0)) * TICK_US) / ((ticks.length - 1) * operations);
  return { cpuUs, p99Ms: Number([...stdout.matchAll(/P99: ([\d.]+)/g)].at(-1)?.[1] ?? 0) / 1000 };
}

function writes(shape: Shape, fresh: readonly string[], old: readonly string[]): Measured {
  const rows = {
    ...rowsOf(fresh, [
      ['fillseq', 'insert-sequential-100'],
      ['fillrandom', 'insert-100'],
      ['overwrite', 'overwrite-100'],
    ]),
    ...rowsOf([...old, '--batch_size=1', `--writes=${singlesOf(shape)}`], [['overwrite', 'insert-1']]),
  };
  return { rows, notes: {} };
}

/** Measures the CPU time of whole processes, including flushes and compactions, minus that of an idle process. */
function largeWrites(shape: Shape, db: string, fresh: readonly string[], old: readonly string[]): Measured {
  const rows: Measured['rows'] = {};
  const startUs = dbBench([...fresh, '--benchmarks=stats']).cpuUs;
  let written = 0;
  for (const [benchmark, row, count, args] of [
    ['fillseq', 'insert-sequential-100', shape.keys, fresh],
    ['fillrandom', 'insert-100', shape.keys, fresh],
    ['overwrite', 'overwrite-100', shape.keys, [...old, `--batch_size=${BATCH}`]],
    ['overwrite', 'insert-1', singlesOf(shape), [...old, '--batch_size=1']],
  ] as const) {
    const benchmarks = `--benchmarks=${benchmark},${SETTLE}`;
    const run = dbBench([...args, benchmarks, `--writes=${count}`, '--histogram=1']);
    const p99Ms = Number(/P99: ([\d.]+)/.exec(run.output)?.[1] ?? 0) / 1000;
    const cpuUs = (run.cpuUs - startUs) / count;
    rows[row] = { cpuUs, p99Ms };
    if (benchmark !== 'fillseq') written += writtenMib(run.output) * MIB;
    console.error(`  ${row}: ${cpuUs.toPrecision(3)} us`);
  }
  const draws = 2 * shape.keys + singlesOf(shape);
  return { rows, notes: amplification(shape, db, draws, written) };
}

function amplification(shape: Shape, db: string, draws: number, written: number): Measured['notes'] {
  return {
    spaceAmplification: directoryBytes(db) / (drawnOf(shape, draws) * rowBytes(shape)),
    writeAmplification: written / (draws * rowBytes(shape)),
  };
}

function churn(shape: Shape, directory: string): Measured {
  const db = join(directory, 'native');
  const draws = shape.keys * CHURN_ROUNDS;
  const run = dbBench([
    ...options(shape, db),
    `--num=${shape.keys}`,
    `--writes=${draws}`,
    `--batch_size=${BATCH}`,
    `--benchmarks=fillrandom,${SETTLE}`,
  ]);
  const notes = amplification(shape, db, draws, writtenMib(run.output) * MIB);
  rmSync(db, { recursive: true, force: true });
  return { rows: { fill: { cpuUs: run.cpuUs / draws, p99Ms: 0 } }, notes };
}

/**
 * Returns the MiB written by flushes and compactions, from the write rate (13) and wall time (14) of the last summary.
 * The printed sizes are rounded to 0.1 GB.
 */
function writtenMib(output: string): number {
  const sums = [...output.matchAll(/^ Sum .*$/gm)].map(([line]) => line.trim().split(/\s+/));
  if (sums.length === 0) throw new BenchUnavailable('db_bench prints no statistics');
  const sum = sums.filter((cells) => cells.length > 15 && Number(cells[14]) > 0).at(-1);
  // There is no summary if nothing was flushed.
  return sum === undefined ? 0 : Number(sum[13]) * Number(sum[14]);
}
