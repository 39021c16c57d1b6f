/**
 * `npm run bench -- repair [ROW...]`: a 64 MiB SST file of the leading store becomes corrupt while clients read and
 * write.
 * Row `bit` flips one bit, and row `file` overwrites the whole file with zeros. The result, in the p50 column, is the
 * time from the fault until the store has a complete copy again. It includes detection, by a client's read or by a
 * scrub that starts with the fault. The baseline is the budget of 60 seconds. A failed request or a wrong value fails
 * the benchmark.
 */

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Prng } from '@tessera/base';
import { type Client, connect } from '@tessera/client';
import { flip, largest } from '../../tests/integration/files.ts';
import { Cluster, type Member, pause } from '../../tests/support/cluster.ts';
import { type Row, round } from '../harness/row.ts';
import { scaled } from '../harness/scaled.ts';

const KEYS = scaled(65_536);
const VALUE_BYTES = 1024;
const BATCH_KEYS = 512;
const CLIENTS = 8;
const BUDGET_MS = 60_000;
const WAIT_MS = 5 * BUDGET_MS;
/** All keys fit into one memtable, and so into one SST file. */
const STORE_CONFIG = '[rocksdb.defaultcf]\nwrite-buffer-size = "256MB"\n[rocksdb]\nwrite-buffer-limit = "1GB"\n';

const keyOf = (i: number): string => `key/${String(i).padStart(6, '0')}`;
const valueFor = (i: number): Uint8Array => new Prng(i).fill(new Uint8Array(VALUE_BYTES));

export async function run(wanted: readonly string[]): Promise<Row[]> {
  const rows: Row[] = [];
  for (const name of ['bit', 'file'].filter((one) => wanted.length === 0 || wanted.includes(one))) {
    const directory = mkdtempSync(join(tmpdir(), 'tessera-repair-'));
    const cluster = await Cluster.start({ directory, stores: 3, status: true, storeConfig: STORE_CONFIG });
    try {
      const ms = await measure(cluster, name);
      const figures = (p50Ms: number) => ({ cpuUsPerOp: 0, opsPerSec: 0, p50Ms, p99Ms: p50Ms });
      const peer = { name: 'the budget', ...figures(BUDGET_MS) };
      rows.push({ name, ours: figures(ms), peer, ratio: round(BUDGET_MS / ms, 2) });
    } finally {
      await cluster.stop('SIGKILL');
      rmSync(directory, { recursive: true, force: true });
    }
  }
  return rows;
}

async function measure(cluster: Cluster, fault: string): Promise<number> {
  await cluster.replicated(3, WAIT_MS);
  await using client = await connect({ pdEndpoints: cluster.pdEndpoints });
  for (let first = 0; first < KEYS; first += BATCH_KEYS) {
    await client.raw.batchPut(Array.from({ length: BATCH_KEYS }, (_, i) => [keyOf(first + i), valueFor(first + i)]));
  }
  const store = cluster.stores[0] as Member;
  await cluster.lead(store, WAIT_MS);
  // A clean shutdown flushes the memtable.
  await store.stop('SIGTERM');
  await store.start();
  await cluster.lead(store, WAIT_MS);
  const file = largest(store.dataDir, /\.sst$/);
  const { size } = statSync(file);
  assert.ok(size >= KEYS * VALUE_BYTES, `${file} has only ${size} bytes`);
  if (fault === 'bit') flip(file, () => size >> 1);
  else writeFileSync(file, new Uint8Array(size), { flag: 'r+' });

  const startMs = performance.now();
  const repair = awaitRepair(store).then(() => performance.now() - startMs);
  const [ms, ...latencies] = await Promise.all([
    repair,
    ...Array.from({ length: CLIENTS }, (_, i) => load(client, i, repair)),
  ]);
  const all = latencies.flat();
  const slowest = all.reduce((most, one) => Math.max(most, one), 0);
  console.log(
    `${fault}: repaired after ${ms.toFixed(0)} ms; ${all.length} requests, the slowest ${slowest.toFixed(0)} ms`,
  );

  await cluster.lead(store, WAIT_MS);
  for (let first = 0; first < KEYS; first += BATCH_KEYS) {
    const values = await client.raw.batchGet(Array.from({ length: BATCH_KEYS }, (_, i) => keyOf(first + i)));
    for (const [i, value] of values.entries()) checkValue(first + i, value);
  }
  return ms;
}

function checkValue(i: number, value: Uint8Array | undefined): void {
  assert.ok(value !== undefined && Buffer.compare(value, valueFor(i)) === 0, `${keyOf(i)} is wrong`);
}

async function awaitRepair({ statusAddress }: Member): Promise<void> {
  await (await fetch(`http://${statusAddress}/repair/scrub`, { method: 'POST' })).text();
  for (const endMs = performance.now() + WAIT_MS; performance.now() < endMs; await pause(50)) {
    const response = await fetch(`http://${statusAddress}/repair`);
    const { replacedFiles, lostRanges } = (await response.json()) as { replacedFiles: number; lostRanges: number };
    if (replacedFiles > 0 && lostRanges === 0) return;
  }
  throw new Error(`the file was not repaired within ${WAIT_MS} ms`);
}

/** Reads and writes random keys until `end` settles, and returns the latencies. */
async function load(client: Client, seed: number, end: Promise<unknown>): Promise<number[]> {
  const random = new Prng(seed);
  const latencies: number[] = [];
  let isOver = false;
  const stop = (): void => {
    isOver = true;
  };
  end.then(stop, stop);
  while (!isOver) {
    const i = random.int(0, KEYS);
    const startMs = performance.now();
    if (random.chance(0.2)) await client.raw.put(keyOf(i), valueFor(i));
    else checkValue(i, await client.raw.get(keyOf(i)));
    latencies.push(performance.now() - startMs);
  }
  return latencies;
}
