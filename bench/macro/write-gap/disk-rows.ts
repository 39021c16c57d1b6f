/**
 * The rows of `write-gap` for disk faults and planned stops. They need Linux, a C compiler and Go.
 *
 * Each row has its own cluster, in which one store leads all regions. Both clients run at the same time (`callers.ts`).
 * A row's figure is its longest transaction. `BENCH_BESIDE=COMMIT` measures the servers of that commit instead.
 */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { must } from '@tessera/base';
import { type Client, connect } from '@tessera/client';
import { largest } from '../../../tests/integration/files.ts';
import { Cluster, type Member, pause } from '../../../tests/support/cluster.ts';
import { unpackRelease } from '../../../tests/support/release.ts';
import { buildGoProgram, withDiskFaults } from '../../harness/programs.ts';
import { type Row, round } from '../../harness/row.ts';
import { type Call, KEYS, startGoCallers, startTypeScriptCallers } from './callers.ts';

interface Scene {
  readonly cluster: Cluster;
  readonly client: Client;
  readonly victim: Member;
  /** Activates a rule of `disk-faults.c`. */
  inject(rule: string): void;
}

interface DiskRow {
  readonly targetMs: number;
  readonly pds?: number;
  readonly inlineReads?: boolean;
  /** If set, the figure is the time from the fault until the last transaction that takes longer than this has ended. */
  readonly normalMs?: number;
  start(scene: Scene): Promise<void> | void;
}

const FAULT_MS = 20_000;
const WARM_UP_MS = 4000;
const SETUP_MS_MAX = 180_000;
const BATCH_KEYS = 500;

const hangReads: DiskRow['start'] = ({ victim, inject }) => inject(`read -1 ${victim.dataDir}/`);

const ROWS: Readonly<Record<string, DiskRow>> = {
  'syncs-hang': { targetMs: 5000, start: ({ victim, inject }) => inject(`sync -1 ${victim.dataDir}/`) },
  'pd-syncs-hang': {
    targetMs: 5000,
    pds: 3,
    start: async ({ cluster, inject }) => {
      const { client_urls: urls } = (await cluster.ask('leader')) as { client_urls: string[] };
      const leader = cluster.pds.find(({ address }) => urls.includes(`http://${address}`));
      inject(`sync -1 ${must(leader, 'PD has a leader').dataDir}/`);
    },
  },
  'data-disk-hangs': { targetMs: 10_000, start: ({ victim, inject }) => inject(`sync -1 ${victim.dataDir}/db`) },
  'slow-syncs': {
    targetMs: 10_000,
    normalMs: 400,
    start: ({ victim, inject }) => inject(`sync 500 ${victim.dataDir}/`),
  },
  'bad-sector': {
    targetMs: 5000,
    start: async ({ victim, client, inject }) => {
      const file = largest(victim.dataDir, /\.sst$/);
      inject(`sector ${statSync(file).size >> 1} ${file}`);
      // Random reads could miss the sector.
      for (const keys of batches()) await client.transaction((txn) => txn.batchGet(keys));
      const response = await fetch(`http://${victim.statusAddress}/repair`);
      const { replacedFiles } = (await response.json()) as { replacedFiles: number };
      if (replacedFiles === 0) throw new Error(`the bad sector of ${file} was not detected`);
    },
  },
  'reads-hang': { targetMs: 5000, start: hangReads },
  'pooled-reads-hang': { targetMs: 5000, inlineReads: false, start: hangReads },
  'rolling-restart': {
    targetMs: 1000,
    start: async ({ cluster }) => {
      await cluster.ask('config', { method: 'POST', body: '{"leader-schedule-limit":4}' });
      for (const store of cluster.stores) {
        await store.stop('SIGTERM');
        await store.start();
      }
    },
  },
};

/** `wanted` holds names of rows, or `disks` for all of them. */
export async function measureDiskRows(wanted: readonly string[]): Promise<Row[]> {
  const isWanted = (name: string): boolean => wanted.length === 0 || wanted.includes('disks') || wanted.includes(name);
  const selected = Object.entries(ROWS).filter(([name]) => isWanted(name));
  if (selected.length === 0) return [];
  const directory = mkdtempSync(join(tmpdir(), 'tessera-disk-faults-'));
  try {
    const goProgram = buildGoProgram('latency', directory);
    const commit = process.env['BENCH_BESIDE'];
    const main = commit === undefined ? undefined : unpackRelease(commit, join(directory, 'release'));
    const rows: Row[] = [];
    for (const [name, row] of selected) rows.push(...(await measure(directory, goProgram, main, name, row)));
    return rows;
  } finally {
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  }
}

function* batches(): Generator<string[]> {
  for (let from = 0; from < KEYS; from += BATCH_KEYS)
    yield Array.from({ length: BATCH_KEYS }, (_, i) => `data/${from + i}`);
}

async function measure(
  directory: string,
  goProgram: string,
  main: string | undefined,
  name: string,
  row: DiskRow,
): Promise<Row[]> {
  const { within, setRule } = withDiskFaults(directory);
  // Small memtables and a small cache keep the store flushing and reading throughout.
  const storeConfig = `[storage]
reserve-space = "0KiB"
${row.inlineReads === false ? 'inline-reads = false' : ''}
block-cache.capacity = "4MiB"
[rocksdb.defaultcf]
write-buffer-size = "1MiB"
`;
  const cluster = await Cluster.start({
    directory: join(directory, name),
    stores: 3,
    pds: row.pds ?? 1,
    status: true,
    storeConfig,
    mainOf: () => main,
    within,
  });
  try {
    await cluster.replicated(3, SETUP_MS_MAX);
    await using client = await connect({ pdEndpoints: cluster.pdEndpoints });
    for (const keys of batches())
      await client.transaction((txn) => txn.batchPut(keys.map((key) => [key, randomBytes(1000)])));
    const victim = must(cluster.stores[0], 'the cluster has a store');
    await cluster.ask('config', { method: 'POST', body: '{"hot-region-schedule-limit":0}' });
    await cluster.lead(victim, SETUP_MS_MAX);
    const callers = {
      ts: startTypeScriptCallers(client),
      go: startGoCallers(goProgram, cluster.pdEndpoints),
    };
    await pause(WARM_UP_MS);
    const startMs = Date.now();
    const [started] = await Promise.allSettled([
      row.start({ cluster, client, victim, inject: setRule }),
      pause(FAULT_MS),
    ]);
    const results = Object.entries(callers).map(async ([by, stop]) =>
      rowOf(`${name}-${by}`, row, startMs, await stop()),
    );
    setRule(undefined);
    const rows = await Promise.all(results);
    if (started.status === 'rejected') throw started.reason;
    return rows;
  } finally {
    await cluster.stop('SIGKILL');
  }
}

function rowOf(name: string, { targetMs, normalMs }: DiskRow, faultMs: number, all: readonly Call[]): Row {
  const calls = all.filter(({ endMs }) => endMs >= faultMs);
  const figureOf = ({ startMs, endMs }: Call): number => {
    if (normalMs === undefined) return endMs - startMs;
    return endMs - startMs > normalMs ? endMs - faultMs : 0;
  };
  const worstOf = (wanted: string): number => Math.max(0, ...calls.filter(({ kind }) => kind === wanted).map(figureOf));
  const [writeMs, readMs] = [worstOf('write'), worstOf('read')];
  const failed = calls.filter(({ hasFailed }) => hasFailed).length;
  console.log(`${name}: writes ${writeMs} ms, reads ${readMs} ms; ${failed} of ${calls.length} transactions failed`);
  const worstMs = Math.max(writeMs, readMs);
  const ours = { cpuUsPerOp: 0, opsPerSec: 0, p50Ms: worstMs, p99Ms: worstMs };
  const peer = { ...ours, name: 'the target', p50Ms: targetMs, p99Ms: targetMs };
  return { name, ours, peer, ratio: failed > 0 ? 0 : round(targetMs / worstMs, 2) };
}
