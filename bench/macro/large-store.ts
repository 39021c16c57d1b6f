/**
 * `npm run bench -- large-store [ROW...]`: one store with about `BENCH_GB` (default 0.4) of compacted transactional data, in
 * 200-byte values. At 20 GB, its only setting is a memory limit of 1 GiB. Below that, the block cache, levels and files
 * shrink in proportion, so the tree has the same shape. `BENCH_KEEP=DIR` keeps the data for later runs.
 *
 *   start    from the start of the process until the first get returns, with an empty page cache (p50: until ready)
 *   get      uniformly distributed keys from 64 callers; every value is checked
 *   absent   keys that do not exist, between those that do
 *   space    only if named: the engine alone under overwrites.
 *            It rewrites the data many times, so use a small size such as 0.01
 *   build    only writes the data
 *
 * Both sides run from source, unless `BENCH_PROGRAMS=OURS,PEER` names the `bin/tessera.js` of two installed packages.
 * The peer is the previous release, or `BENCH_BESIDE=COMMIT`, on the same directory. CPU time is that of the store. File
 * reads, memory and space are printed above the table.
 */

import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Client, connect } from '@tessera/client';
import { composeTimestamp, encodeBytes } from '@tessera/codec';
import { Cluster, type Member } from '../../tests/support/cluster.ts';
import { hasRelease, PREVIOUS_RELEASE, RELEASES, unpackRelease } from '../../tests/support/release.ts';
import { split } from '../harness/many-regions.ts';
import { BenchUnavailable, type Figures, quantile, type Row, row } from '../harness/row.ts';
import { scaled } from '../harness/scaled.ts';
import { cpuUsOf } from '../harness/server-process.ts';
import {
  below,
  ingestLayers,
  isCurrent,
  keyOf,
  newValue,
  OVERWRITTEN,
  STORED_RECORD_BYTES,
} from './large-store/data.ts';
import { measureSpace } from './large-store/space.ts';

const MIB = 1024 * 1024;
const GB = Number(process.env['BENCH_GB'] ?? 0.4);
const SCALE = Math.min(1, GB / 20);
const RECORDS = Math.round((GB * 1e9) / STORED_RECORD_BYTES);
const REGIONS = Math.ceil(RECORDS / 1_000_000);
const CALLERS = 64;
/** The warm-up lets V8 compile the code, and has enough gets to load the index of nearly every file. */
const WARM_UP_MS = 1000 * Number(process.env['BENCH_WARM_SECS'] ?? 10);
const WARM_UP_GETS = scaled(25_000);
const WINDOW_MS = scaled(6000);
/** Enough for a compaction of level 0, and for new files in it. */
const OVERWRITTEN_SHARE = 0.004;
const TRANSACTION_KEYS = 250;

/** What a store with a limit of 1 GiB uses, scaled down. Files shrink less, because each has a fixed cost. */
const SIZES = {
  memtableBytes: Math.round(25 * MIB * SCALE),
  blockCacheBytes: Math.round(270 * MIB * SCALE),
  levelBaseBytes: Math.round(256 * MIB * SCALE),
  tableBytes: Math.round(8 * MIB * Math.min(1, 4 * SCALE)),
};
const SCALED_CONFIG = `[storage.block-cache]
capacity = ${SIZES.blockCacheBytes}
[rocksdb.defaultcf]
write-buffer-size = ${Math.max(MIB, SIZES.memtableBytes)}
max-bytes-for-level-base = ${Math.max(MIB, SIZES.levelBaseBytes)}
target-file-size-base = ${SIZES.tableBytes}
`;
const STORE_CONFIG = `memory-usage-limit = "1GiB"
[storage]
reserve-space = "0KiB"
[split]
region-cpu-overload-threshold-ratio = 0
qps-threshold = 100000000
byte-threshold = 100000000000
${SCALE < 1 ? SCALED_CONFIG : ''}`;
const PD_CONFIG = '[schedule]\nmerge-schedule-limit = 0\n[replication]\nmax-replicas = 1\n';

type Read = (client: Client) => Promise<void>;

const READS: Readonly<Record<'get' | 'absent', Read>> = {
  get: async (client) => {
    const record = below(RECORDS);
    const value = await client.transaction((txn) => txn.get(keyOf(record)));
    if (!isCurrent(record, value)) throw new Error(`wrong value for ${keyOf(record)}`);
  },
  absent: async (client) => {
    const key = `${keyOf(below(RECORDS))}-`;
    if ((await client.transaction((txn) => txn.get(key))) !== undefined) throw new Error(`${key} has a value`);
  },
};

export async function run(wanted: readonly string[]): Promise<Row[]> {
  if (wanted.includes('space')) await printSpace();
  if (wanted.length > 0 && wanted.every((name) => name === 'space')) return [];
  const commit = process.env['BENCH_BESIDE'] ?? RELEASES[PREVIOUS_RELEASE];
  if (!wanted.includes('build') && !hasRelease(commit))
    throw new BenchUnavailable(`this clone lacks commit ${commit}; fetch the full history`);
  await using parts = new AsyncDisposableStack();
  const temporary = mkdtempSync(join(tmpdir(), 'tessera-bench-large-store-'));
  parts.defer(() => rmSync(temporary, { recursive: true, force: true }));
  const directory = join(process.env['BENCH_KEEP'] ?? temporary, `large-store-${GB}`);
  const configs = { storeConfig: STORE_CONFIG, pdConfig: PD_CONFIG };
  const cluster = await Cluster.start({ directory, stores: 1, status: true, ...configs });
  parts.defer(() => cluster.stop('SIGKILL'));
  const store = cluster.stores[0] as Member;
  const marker = join(directory, 'compacted-bytes');
  if (!existsSync(marker)) writeFileSync(marker, String(await build(cluster, store)));
  await describe(store, Number(readFileSync(marker, 'utf8')));
  if (wanted.includes('build')) return [];
  const [ourMain, peerMain] = process.env['BENCH_PROGRAMS']?.split(',') ?? [];
  store.main = ourMain;
  const ours = await measure(cluster, store, wanted);
  store.main = peerMain ?? unpackRelease(commit, join(temporary, 'release'));
  console.log(`${commit}:`);
  const peer = await measure(cluster, store, wanted);
  return [...ours].map(([name, figures]) => row(name, figures, commit, peer.get(name) as Figures));
}

async function printSpace(): Promise<void> {
  const { amplification, writeAmplification, levels } = await measureSpace(RECORDS, SIZES);
  console.log(
    `space: up to ${amplification.toFixed(2)} times the compacted size in ${levels} levels below level 0, ` +
      `write amplification ${writeAmplification.toFixed(1)}`,
  );
}

/** Returns the compacted size of the data. */
async function build(cluster: Cluster, store: Member): Promise<number> {
  console.log(`writing ${RECORDS} keys in ${REGIONS} regions`);
  const regionKeys = Math.floor(RECORDS / REGIONS);
  await split(cluster, REGIONS, (region) => encodeBytes(Buffer.from(keyOf(region * regionKeys))));
  await store.stop('SIGTERM');
  const commitTs = composeTimestamp(Date.now() - 1000, 0);
  const compactedBytes = await ingestLayers(store.dataDir, { records: RECORDS, fileBytes: SIZES.tableBytes, commitTs });
  await store.start();
  await using client = await connect({ pdEndpoints: cluster.pdEndpoints, timeoutMs: 60_000 });
  let left = RECORDS * OVERWRITTEN_SHARE;
  const writer = async (): Promise<void> => {
    while (left > 0) {
      left -= TRANSACTION_KEYS;
      const first = below(REGIONS) * regionKeys;
      await client.transaction(async (txn) => {
        for (let i = 0; i < TRANSACTION_KEYS; i++) {
          const record = first + below(regionKeys);
          await txn.put(keyOf(record), newValue(record, OVERWRITTEN));
        }
      });
    }
  };
  await Promise.all([writer(), writer()]);
  return compactedBytes;
}

async function describe(store: Member, compactedBytes: number): Promise<void> {
  const files = [...(await metricsOf(store)).matchAll(/^tikv_engine_num_files_at_level\{.*cf="write".*\} (\d+)/gm)];
  const paths = readdirSync(store.dataDir, { recursive: true, encoding: 'utf8' });
  const bytes = paths.reduce(
    (sum, path) => sum + (statSync(join(store.dataDir, path), { throwIfNoEntry: false })?.size ?? 0),
    0,
  );
  console.log(
    `${(compactedBytes / 1e9).toFixed(2)} GB when compacted, ${(bytes / 1e9).toFixed(2)} GB in the directory, ` +
      `SST files by level: ${files.map((match) => match[1]).join(' ')}`,
  );
}

async function measure(cluster: Cluster, store: Member, wanted: readonly string[]): Promise<Map<string, Figures>> {
  await store.stop('SIGTERM');
  dropFromPageCache(store.dataDir);
  const startMs = performance.now();
  await store.start();
  const readyMs = performance.now() - startMs;
  await using client = await connect({ pdEndpoints: cluster.pdEndpoints, timeoutMs: 60_000 });
  await READS.get(client);
  const start = { cpuUsPerOp: cpuUsOf(store.pid), opsPerSec: 0, p50Ms: readyMs, p99Ms: performance.now() - startMs };
  const results = new Map<string, Figures>([['start', start]]);
  for (const [name, read] of Object.entries(READS)) {
    if (wanted.length > 0 && !wanted.includes(name)) continue;
    for (let gets = 0; gets < WARM_UP_GETS;) gets += (await window(client, read, WARM_UP_MS)).length;
    const before = await usageOf(store);
    const latenciesMs = await window(client, read, WINDOW_MS);
    const after = await usageOf(store);
    const each = (field: keyof typeof after): number => (after[field] - before[field]) / latenciesMs.length;
    const reads = Number.isNaN(after.reads) ? '' : `${each('reads').toFixed(2)} file reads, `;
    console.log(
      `${name}: ${reads}${(each('readBytes') / 1024).toFixed(1)} KiB read, of which ${(each('deviceBytes') / 1024).toFixed(1)} ` +
        `from the device; at most ${Math.round(after.residentKib / 1024)} MiB resident`,
    );
    results.set(name, {
      cpuUsPerOp: each('cpuUs'),
      opsPerSec: Math.round((latenciesMs.length * 1000) / WINDOW_MS),
      p50Ms: quantile(latenciesMs, 0.5),
      p99Ms: quantile(latenciesMs, 0.99),
    });
  }
  return results;
}

async function window(client: Client, read: Read, ms: number): Promise<number[]> {
  const latenciesMs: number[] = [];
  const endMs = performance.now() + ms;
  const caller = async (): Promise<void> => {
    for (let startMs = performance.now(); startMs < endMs; startMs = performance.now()) {
      await read(client);
      latenciesMs.push(performance.now() - startMs);
    }
  };
  await Promise.all(Array.from({ length: CALLERS }, caller));
  return latenciesMs;
}

/** `reads` is NaN for a release without that metric. */
async function usageOf(store: Member) {
  const text = `${await metricsOf(store)}\n${['io', 'status'].map((name) => readFileSync(`/proc/${store.pid}/${name}`)).join('\n')}`;
  const field = (name: string): number => Number(new RegExp(`^${name}:?\\s+(\\d+)`, 'm').exec(text)?.[1]);
  return {
    cpuUs: cpuUsOf(store.pid),
    reads: field('tessera_engine_file_reads_total'),
    readBytes: field('rchar'),
    deviceBytes: field('read_bytes'),
    residentKib: field('VmHWM'),
  };
}

async function metricsOf({ statusAddress }: Member): Promise<string> {
  return await (await fetch(`http://${statusAddress}/metrics`)).text();
}

/** Node.js has no `posix_fadvise`, but GNU dd calls it. */
function dropFromPageCache(directory: string): void {
  execFileSync('find', [
    directory,
    '-type',
    'f',
    '-exec',
    'dd',
    'if={}',
    'iflag=nocache',
    'count=0',
    'status=none',
    ';',
  ]);
}
