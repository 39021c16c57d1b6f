/**
 * `npm run bench -- overload [ROW...]`: three stores with a memory limit of 768 MiB under ten times the callers with which
 * they reach their best throughput. The peer of a row is that best throughput. A line for each row reports the leader
 * changes, the failed calls, and the time from the last new call until a small write is fast again.
 * `TESSERA_BIN` selects an installed `tessera` in place of the sources.
 */

import { randomBytes, randomInt } from 'node:crypto';
import { type Client, connect } from '@tessera/client';
import { Cluster } from '../../tests/support/cluster.ts';
import { figuresOf, temporaryDirectory } from '../harness/loaded-cluster.ts';
import { cpuOf, leadersBegun, split } from '../harness/many-regions.ts';
import { type Figures, type Row, row } from '../harness/row.ts';
import { scaled } from '../harness/scaled.ts';

const REGIONS = 32;
const KEYS_PER_REGION = 16;
const FACTOR = 10;
const SEARCH_MS = scaled(5000);
const OVERLOAD_MS = scaled(20_000);
/** The cluster has recovered when a small write takes less than this. */
const RECOVERED_MS = 100;

interface Load {
  readonly valueBytes: number;
  /** The numbers of callers among which the best one is searched. */
  readonly callers: readonly number[];
  call(client: Client, value: Uint8Array): Promise<unknown>;
}

/** PD splits at the memcomparable encoding of a key, which equals the key only in its first eight bytes. */
const prefixOf = (region: number): string => `o${String(region).padStart(2, '0')}`;
const keyAt = (i: number): string => `${prefixOf(i % REGIONS)}/${Math.floor(i / REGIONS)}`;
const put: Load['call'] = (client, value) => client.raw.put(keyAt(randomInt(REGIONS * KEYS_PER_REGION)), value);
const LOADS: Readonly<Record<string, Load>> = {
  'put-1k': { valueBytes: 1024, callers: [64, 256, 1024], call: put },
  'put-64k': { valueBytes: 64 * 1024, callers: [16, 64, 256], call: put },
  'put-1m': { valueBytes: 1024 * 1024, callers: [4, 16, 64], call: put },
  'scan-64k': {
    valueBytes: 64 * 1024,
    callers: [4, 16, 64],
    call: async (client) => {
      let bytes = 0;
      for await (const { value } of client.raw.scan({ prefix: `${prefixOf(randomInt(REGIONS))}/` }))
        bytes += value.length;
      return bytes;
    },
  },
};

export async function run(wanted: readonly string[]): Promise<Row[]> {
  const rows: Row[] = [];
  for (const [name, load] of Object.entries(LOADS)) {
    if (wanted.length === 0 || wanted.includes(name)) rows.push(await overload(name, load));
  }
  return rows;
}

async function overload(name: string, load: Load): Promise<Row> {
  await using parts = new AsyncDisposableStack();
  const cluster = await Cluster.start({
    directory: temporaryDirectory(parts),
    stores: 3,
    status: true,
    storeConfig:
      'memory-usage-limit = "768MiB"\nsplit.region-cpu-overload-threshold-ratio = 0\nsplit.qps-threshold = 100000000\nsplit.byte-threshold = 100000000000',
    // Without scheduling, every leader change is an election.
    pdConfig: '[schedule]\nmerge-schedule-limit = 0\nleader-schedule-limit = 0\nhot-region-schedule-limit = 0',
    mainOf: () => process.env['TESSERA_BIN'],
  });
  parts.defer(() => cluster.stop('SIGKILL'));
  await split(cluster, REGIONS, prefixOf);
  const client = parts.use(await connect({ pdEndpoints: cluster.pdEndpoints, timeoutMs: 120_000 }));
  const value = randomBytes(load.valueBytes);
  for (let i = 0; i < REGIONS * KEYS_PER_REGION; i++) await client.raw.put(keyAt(i), value);

  let failures = 0;
  const window = (callers: number, durationMs: number): Promise<Figures> =>
    figuresOf(
      () => cpuOf(cluster),
      async () => {
        const latenciesMs: number[] = [];
        const endMs = performance.now() + durationMs;
        const caller = async (): Promise<void> => {
          for (let startMs = performance.now(); startMs < endMs; startMs = performance.now()) {
            await load.call(client, value).then(
              () => latenciesMs.push(performance.now() - startMs),
              () => failures++,
            );
          }
        };
        await Promise.all(Array.from({ length: callers }, caller));
        return latenciesMs;
      },
    );

  await window(load.callers[0] as number, SEARCH_MS);
  const tried: [callers: number, Figures][] = [];
  for (const callers of load.callers) tried.push([callers, await window(callers, SEARCH_MS)]);
  const [bestCallers, best] = tried.reduce((a, b) => (b[1].opsPerSec > a[1].opsPerSec ? b : a));
  const [leaders, endMs] = [await leadersBegun(cluster), performance.now() + OVERLOAD_MS];
  const overloaded = await window(FACTOR * bestCallers, OVERLOAD_MS);
  await recovered(client);
  console.log(
    `${name}: ${Math.round((100 * overloaded.opsPerSec) / best.opsPerSec)} % of the best throughput with ` +
      `${FACTOR * bestCallers} callers; recovered after ${((performance.now() - endMs) / 1000).toFixed(1)} s; ` +
      `${(await leadersBegun(cluster)) - leaders} leader changes; ${failures} failed calls`,
  );
  return row(name, overloaded, 'the best number of callers', best);
}

async function recovered(client: Client): Promise<void> {
  for (;;) {
    const startMs = performance.now();
    await client.raw.put('probe', 'x');
    if (performance.now() - startMs < RECOVERED_MS) return;
  }
}
