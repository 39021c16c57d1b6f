/**
 * `npm run bench -- watch`: another process writes 10,000 keys per second to one store with 1,000 regions, and a watch
 * covers all of them. CPU time is the extra cost per change in the store and PD, relative to windows without the watch
 * (the peer). Latency runs from the commit timestamp until the application receives the change, in commit order.
 */

import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from '@tessera/client';
import { encodeBytes } from '@tessera/codec';
import { type Figures, median, quantile, type Row, row } from '../harness/row.ts';
import { scaled } from '../harness/scaled.ts';
import { startOurs } from './kv-load/contenders.ts';
import { regionKey, type Writing } from './watch/writer.ts';

const REGIONS = scaled(1000);
const KEYS_PER_SECOND = scaled(10_000);
/** Flushes and garbage collections hit arbitrary windows, so many windows are needed. */
const WINDOWS = 13;
/** V8 compiles the code during these windows. */
const WARM_UP_WINDOWS = 1;
const WINDOW_MS = scaled(6000);

interface Written {
  readonly keys: number;
  readonly elapsedMs: number;
  readonly problem?: string;
}

export async function run(): Promise<Row[]> {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-watch-'));
  await using parts = new AsyncDisposableStack();
  parts.defer(() => rmSync(directory, { recursive: true, force: true }));
  const store = await startOurs({ directory, stores: 1 });
  parts.defer(() => store.stop());
  const writer = fork(join(import.meta.dirname, 'watch/writer.ts'));
  parts.defer(() => void writer.kill());
  const pd = store.target.kind === 'tikv' ? `127.0.0.1:${store.target.pdPort}` : '';
  await using client = await connect({ pdEndpoints: [pd] });
  await split(pd);
  const write = async (ms: number): Promise<{ cpuUs: number } & Written> => {
    const before = store.cpuUs();
    const answer = once(writer, 'message');
    writer.send({ pd, regions: REGIONS, keysPerSecond: KEYS_PER_SECOND, ms } satisfies Writing);
    const [done] = (await answer) as [Written];
    if (done.problem !== undefined) throw new Error(done.problem);
    return { ...done, cpuUs: store.cpuUs() - before };
  };
  const [alone, followed]: [number[], number[]] = [[], []];
  const lags: number[] = [];
  const rates: number[] = [];
  for (let i = -WARM_UP_WINDOWS; i < WINDOWS; i++) {
    if (i === 0) for (const list of [alone, followed, lags, rates]) list.length = 0;
    const without = await write(WINDOW_MS);
    alone.push(without.cpuUs / without.keys);
    const watch = client.watch();
    const reading = (async () => {
      for await (const change of watch) {
        if (change.kind !== 'gap') lags.push(Date.now() - Number(change.commitTs >> 18n));
      }
    })();
    // Wait until the watch covers all regions.
    const began = await watch.startTs;
    while (BigInt(watch.token?.match(/^\d+/)?.[0] ?? 0) <= began)
      await new Promise((resolve) => setTimeout(resolve, 50));
    const done = await write(WINDOW_MS);
    followed.push(done.cpuUs / done.keys);
    rates.push((done.keys * 1000) / done.elapsedMs);
    await new Promise((resolve) => setTimeout(resolve, 2000));
    await watch.close();
    await reading;
  }
  const extras = followed.map((cpuUs, i) => cpuUs - (alone[i] ?? 0));
  console.log(
    `${Math.round(median(rates))} keys per second; a watched change costs the store ${median(extras).toFixed(1)} us more (${Math.min(...extras).toFixed(1)} to ${Math.max(...extras).toFixed(1)})`,
  );
  const figures = (cpuUsPerOp: number, of: readonly number[]): Figures => ({
    cpuUsPerOp,
    opsPerSec: Math.round(median(rates)),
    p50Ms: quantile(of, 0.5),
    p99Ms: quantile(of, 0.99),
  });
  return [row('watched', figures(median(followed), lags), 'not watched', figures(median(alone), []))];
}

async function split(pd: string): Promise<void> {
  const keys = Array.from({ length: REGIONS - 1 }, (_, i) =>
    Buffer.from(encodeBytes(Buffer.from(regionKey(i + 1)))).toString('hex'),
  );
  for (let at = 0; at < keys.length; at += 100) {
    const body = JSON.stringify({ split_keys: keys.slice(at, at + 100), retry_limit: 3 });
    const answer = await fetch(`http://${pd}/pd/api/v1/regions/split`, { method: 'POST', body });
    if (!answer.ok) throw new Error(`regions were not split: ${answer.status} ${await answer.text()}`);
  }
}
