/**
 * `npm run bench -- bulk replicas`: alternately loads two clusters of three stores, one by SST ingestion and one by
 * `batchPut`. CPU time covers this client, the stores and PD, including flushes and compactions. Rows: `import-3` has
 * incompressible values, and `import-3-text` has realistic records.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PairLoader } from '@tessera/backup';
import { type Client, connect } from '@tessera/client';
import { type Figures, type Row, row, summary } from '../../harness/row.ts';
import { scaled } from '../../harness/scaled.ts';
import { type Contender, startOurs } from '../kv-load/contenders.ts';
import { recordsOf } from './records.ts';
import { collect, partsOf } from './rounds.ts';

export interface Pair {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** Warm-up rounds, in which V8 compiles the code. A load of terabytes pays that cost only once. */
const WARM_UP = scaled(6);
const ROUNDS = scaled(5);
const BATCH = 2000;
/** An idle cluster uses less than this much CPU time per polling interval. */
const QUIET_US = 70_000;
const QUIET_MS = 250;

interface Side {
  readonly cluster: Contender;
  readonly client: Client;
  readonly figures: Figures[];
  load(pairs: readonly Pair[]): Promise<void>;
}

async function settle(cluster: Contender): Promise<void> {
  for (let cpuUs = Number.POSITIVE_INFINITY; cpuUs > QUIET_US;) {
    const before = cluster.cpuUs();
    await new Promise((resolve) => setTimeout(resolve, QUIET_MS));
    cpuUs = cluster.cpuUs() - before;
  }
}

async function round({ cluster, load }: Side, pairs: readonly Pair[]): Promise<Figures> {
  const startedMs = performance.now();
  const [servers, own] = [cluster.cpuUs(), process.cpuUsage()];
  await load(pairs);
  const ms = performance.now() - startedMs;
  const { user, system } = process.cpuUsage(own);
  await settle(cluster);
  const cpuUs = cluster.cpuUs() - servers + user + system;
  return {
    cpuUsPerOp: cpuUs / pairs.length,
    opsPerSec: Math.round((pairs.length * 1000) / ms),
    p50Ms: ms,
    p99Ms: ms,
  };
}

/** `wanted` may select a single row. */
export async function threeReplicas(wanted: readonly string[]): Promise<Row[]> {
  const bytesBy = (round: number): readonly Pair[] => partsOf(round).flat();
  const recordsBy = (round: number): readonly Pair[] => {
    const keys = bytesBy(round);
    const values = recordsOf(keys.length, round);
    return keys.map(({ key }, i) => ({ key, value: values[i] as Uint8Array }));
  };
  const all = [
    ['import-3', bytesBy],
    ['import-3-text', recordsBy],
  ] as const;
  const named = all.filter(([name]) => wanted.includes(name));
  const rows: Row[] = [];
  for (const [name, pairs] of named.length > 0 ? named : all) rows.push(await measured(name, pairs));
  return rows;
}

async function measured(name: string, pairsOf: (round: number) => readonly Pair[]): Promise<Row> {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-'));
  await using parts = new AsyncDisposableStack();
  parts.defer(() => rmSync(directory, { recursive: true, force: true }));
  const open = async (name: string, load: (client: Client) => Side['load']): Promise<Side> => {
    const cluster = await startOurs({ directory: join(directory, name), stores: 3 });
    parts.defer(() => cluster.stop());
    const client = await connect({
      pdEndpoints: [`127.0.0.1:${cluster.target.kind === 'tikv' ? cluster.target.pdPort : 0}`],
    });
    parts.defer(() => client.close());
    return { cluster, client, figures: [], load: load(client) };
  };
  const sides = [
    await open('tables', (client) => {
      const loader = new PairLoader(client, { raw: true });
      parts.defer(() => loader.close());
      return async (pairs) => await loader.load(pairs);
    }),
    await open('puts', (client) => async (pairs) => {
      for (let at = 0; at < pairs.length; at += BATCH) {
        await client.raw.batchPut(pairs.slice(at, at + BATCH).map(({ key, value }) => [key, value] as const));
      }
    }),
  ] as const;
  let pairBytes = 0;
  for (let i = -WARM_UP; i < ROUNDS; i++) {
    const pairs = pairsOf(i + WARM_UP);
    pairBytes = pairs.reduce((sum, { key, value }) => sum + key.length + value.length, 0) / pairs.length;
    for (const side of sides) {
      collect();
      const figures = await round(side, pairs);
      if (i >= 0) side.figures.push(figures);
    }
  }
  const [tables, puts] = sides;
  for (const [by, { figures }] of [
    ['tables', tables],
    ['batchPut', puts],
  ] as const) {
    const { cpuUsPerOp } = summary(figures);
    console.log(
      `${name}, by ${by}: ${Math.round(1e6 / cpuUsPerOp)} pairs, ${Math.round((pairBytes * 1e6) / cpuUsPerOp / 2 ** 20)} MiB per CPU second`,
    );
  }
  return row(name, summary(tables.figures), 'batchPut', summary(puts.figures));
}
