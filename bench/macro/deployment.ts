/**
 * `npm run bench -- deployment [ROW...]`: the headline benchmark, in the shape of a real deployment. Three stores hold
 * 3 million keys (`BENCH_RECORDS`) with values of 200 bytes in 1,000 regions (`BENCH_REGIONS`), ten times more than their
 * block caches. 64 callers run transactions on keys from the whole range, and check every value that they read.
 *
 *   load       the initial load, per key, in transactions of 500 keys from 8 callers
 *   get        one key, uniformly distributed
 *   get-zipf   one key, with a Zipfian distribution
 *   scan       50 consecutive rows
 *   mixed      95 % gets and 5 % updates
 *   update     a write of one key
 *   transfer   reads and writes of two keys
 *
 * CPU time covers the stores and PD. The peer is a cluster of the last release, or of `BENCH_BESIDE=COMMIT`. On two
 * cores, the load takes seven minutes and the other rows four. `BENCH_KEEP=DIR` keeps the data for later runs, which then
 * have no `load` row.
 */
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { type Client, connect } from '@tessera/client';
import { encodeBytes } from '@tessera/codec';
import { Cluster } from '../../tests/support/cluster.ts';
import { hasRelease, RELEASES, unpackRelease } from '../../tests/support/release.ts';
import { cpuOf, split } from '../harness/many-regions.ts';
import { BenchUnavailable, type Figures, quantile, type Row, row, summary } from '../harness/row.ts';
import { keyOf, load, RECORDS, WORKLOADS, type Workload } from './deployment/workloads.ts';

const REGIONS = Number(process.env['BENCH_REGIONS'] ?? 1000);
const CALLERS = 64;
/** During the warm-up, the client fills its region cache and V8 compiles the code. */
const WARM_UP_MS = 1000 * Number(process.env['BENCH_WARM_SECS'] ?? 8);
const WINDOWS = 3;
const WINDOW_MS = 4000;
/** The time for the compactions that the load leaves behind. */
const SETTLE_MS = 15_000;

/** The cache and the memtables are small, so that they hold the same share of the data as on a large server. */
const STORE_CONFIG = `[storage]
reserve-space = "0KiB"
[storage.block-cache]
capacity = "64MiB"
[rocksdb.defaultcf]
write-buffer-size = "16MiB"
[split]
qps-threshold = 100000000
byte-threshold = 100000000000
`;
const PD_CONFIG = '[schedule]\nmerge-schedule-limit = 0\n';

interface Subject {
  readonly cluster: Cluster;
  readonly client: Client;
  /** Undefined if an earlier run has loaded the data. */
  readonly loaded: Figures | undefined;
}

export async function run(wanted: readonly string[]): Promise<Row[]> {
  const commit = process.env['BENCH_BESIDE'] ?? RELEASES['0.2.0'];
  if (!hasRelease(commit)) throw new BenchUnavailable(`this clone lacks commit ${commit}; fetch the full history`);
  await using parts = new AsyncDisposableStack();
  const ours = await start(parts);
  const peer = await start(parts, commit);
  await setTimeout(SETTLE_MS);
  const rows = ours.loaded && peer.loaded ? [row('load', ours.loaded, commit, peer.loaded)] : [];
  for (const [name, workload] of Object.entries(WORKLOADS)) {
    if (wanted.length > 0 && !wanted.includes(name)) continue;
    console.log(`measuring ${name}`);
    const [mine, others]: [Figures[], Figures[]] = [[], []];
    await window(ours, workload, WARM_UP_MS);
    await window(peer, workload, WARM_UP_MS);
    for (let i = 0; i < WINDOWS; i++) {
      mine.push(await window(ours, workload, WINDOW_MS));
      others.push(await window(peer, workload, WINDOW_MS));
    }
    rows.push(row(name, summary(mine), commit, summary(others)));
  }
  return rows;
}

async function start(parts: AsyncDisposableStack, commit?: string): Promise<Subject> {
  const temporary = mkdtempSync(join(tmpdir(), 'tessera-bench-deployment-'));
  parts.defer(() => rmSync(temporary, { recursive: true, force: true }));
  const main = commit === undefined ? undefined : unpackRelease(commit, join(temporary, 'release'));
  const directory = join(process.env['BENCH_KEEP'] ?? temporary, commit ?? 'checkout');
  const configs = { storeConfig: STORE_CONFIG, pdConfig: PD_CONFIG };
  const cluster = await Cluster.start({ directory, stores: 3, status: true, mainOf: () => main, ...configs });
  parts.defer(() => cluster.stop('SIGKILL'));
  const client = parts.use(await connect({ pdEndpoints: cluster.pdEndpoints, timeoutMs: 60_000 }));
  const marker = join(directory, `loaded-${RECORDS}-${REGIONS}`);
  if (existsSync(marker)) return { cluster, client, loaded: undefined };
  console.log(`loading ${RECORDS} keys into ${commit ?? 'this checkout'}`);
  await split(cluster, REGIONS, (region) => regionKeyOf(Math.floor((region * RECORDS) / REGIONS)));
  const loaded = await measure(cluster, () => load(client), RECORDS);
  writeFileSync(marker, '');
  return { cluster, client, loaded };
}

/** Region boundaries are in the memcomparable encoding of transactional keys. */
function regionKeyOf(record: number): Uint8Array {
  return encodeBytes(Buffer.from(keyOf(record)));
}

function window({ cluster, client }: Subject, workload: Workload, ms: number): Promise<Figures> {
  return measure(cluster, async () => {
    const latenciesMs: number[] = [];
    const endMs = performance.now() + ms;
    const caller = async (): Promise<void> => {
      for (let startMs = performance.now(); startMs < endMs; startMs = performance.now()) {
        await client.transaction(workload);
        latenciesMs.push(performance.now() - startMs);
      }
    };
    await Promise.all(Array.from({ length: CALLERS }, caller));
    return latenciesMs;
  });
}

/** `work` resolves with the latencies of its transactions, each of which is one operation unless `operations` is given. */
async function measure(cluster: Cluster, work: () => Promise<number[]>, operations?: number): Promise<Figures> {
  const cpuUs = cpuOf(cluster);
  const startMs = performance.now();
  const latenciesMs = await work();
  const count = operations ?? latenciesMs.length;
  return {
    cpuUsPerOp: (cpuOf(cluster) - cpuUs) / count,
    opsPerSec: Math.round((count * 1000) / (performance.now() - startMs)),
    p50Ms: quantile(latenciesMs, 0.5),
    p99Ms: quantile(latenciesMs, 0.99),
  };
}
