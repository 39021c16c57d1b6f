/** The effects of the features of raft and of transactions. */
import { equal } from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { cpSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { must } from '@tessera/base';
import type { Client } from '@tessera/client';
import { pause } from '../../../tests/support/cluster.ts';
import { eventually } from '../../../tests/support/eventually.ts';
import { temporaryDirectory } from '../../harness/loaded-cluster.ts';
import { keyOf, leadersBegun, post, splitAt } from '../../harness/many-regions.ts';
import { quantile } from '../../harness/row.ts';
import { cpuUsByThread } from '../../harness/server-process.ts';
import { ONE_REGION } from '../kv-load/contenders.ts';
import { Proxies } from '../write-gap/proxies.ts';
import {
  alternating,
  configure,
  type Effect,
  elapsedMs,
  eventLoopUs,
  growth,
  MAIN,
  onAndOff,
  repeat,
  type Started,
  start,
  sum,
  TIMEOUT_MS,
  times,
  underLoad,
} from './effect.ts';

const threads: Effect = {
  name: 'threads',
  feature: 'Multi-threaded raftstore and apply',
  measured:
    "With `--threads 2`, the busiest thread's share (%) of the CPU time under puts to eight scattered regions, without V8's compiler",
  baseline: '`--threads 1`',
  measure: onAndOff(async (parts, isOn) => {
    const count = isOn ? 2 : 1;
    const args = ['--threads', `${count}`, '--addr', '127.0.0.1:0'];
    const { cluster, client, store } = await start(parts, {
      status: false,
      argsOf: (name) => (name === 'pd' ? [] : args),
    });
    await store.program?.waitFor(new RegExp(`(ready: store .*\\n){${count}}`));
    await splitAt(
      cluster,
      times(7, (i) => keyOf(i + 1)),
    );
    await post(cluster, 'regions/scatter', { start_key: '', end_key: '', retry_limit: 5 });
    await eventually(async () => ((await cluster.ask('operators')) as unknown[]).length === 0, {
      timeoutMs: TIMEOUT_MS,
    });
    const write = () => repeat(30_000, 128, (i) => client.raw.put(`${keyOf(i % 8)}/${i}`, 'value'));
    await write();
    const before = cpuUsByThread(store.pid);
    await write();
    const tasks = `/proc/${store.pid}/task`;
    const after = cpuUsByThread(store.pid);
    const usedUs = readdirSync(tasks)
      .filter((thread) => !readFileSync(`${tasks}/${thread}/comm`, 'utf8').startsWith('V8'))
      .map((thread) => (after.get(thread) ?? 0) - (before.get(thread) ?? 0));
    return (100 * Math.max(...usedUs)) / sum(usedUs);
  }),
};

/** No setting disables pre-vote, so this changes a copy of the build. Returns the copy's `main.js`. */
function buildWithoutPreVote(parts: AsyncDisposableStack): string {
  const root = temporaryDirectory(parts);
  const copy = join(root, 'dist');
  cpSync(dirname(MAIN), copy, { recursive: true });
  for (const name of ['node_modules', 'package.json']) symlinkSync(join(dirname(MAIN), '..', name), join(root, name));
  const paths = readdirSync(copy, { recursive: true, encoding: 'utf8' })
    .map((name) => join(copy, name))
    .filter((path) => path.endsWith('.js') && readFileSync(path, 'utf8').includes('preVote:true'));
  if (paths.length === 0) throw new Error(`the build of ${MAIN} does not contain "preVote:true"`);
  for (const path of paths) writeFileSync(path, readFileSync(path, 'utf8').replaceAll('preVote:true', 'preVote:false'));
  return join(copy, basename(MAIN));
}

const preVote: Effect = {
  name: 'pre-vote',
  feature: 'Pre-vote',
  measured: 'Elections in 16 written regions when a follower is partitioned for 6 s and returns',
  baseline: 'A build without pre-vote',
  lane: 'waiting',
  measure: onAndOff(async (parts, isOn) => {
    const main = isOn ? MAIN : buildWithoutPreVote(parts);
    const proxies = parts.adopt(new Proxies(), (all) => all.close());
    for (const i of [1, 2, 3]) await proxies.listen(`store${i}`);
    const { cluster, client } = await start(parts, {
      stores: 3,
      mainOf: (name) => (name === 'pd' ? MAIN : main),
      argsOf: (name) => (name === 'pd' ? [] : ['--advertise-addr', proxies.addressOf(name)]),
      beforeStart: ({ members }) => {
        proxies.members = members;
      },
    });
    await splitAt(
      cluster,
      times(15, (i) => keyOf(i + 1)),
    );
    const write = () => Promise.all([client.raw.batchPut(times(16, (i) => [keyOf(i), 'value'] as const)), pause(200)]);
    await write();
    const partition = async (name: string): Promise<void> => {
      proxies.cut((from, to) => from === name || to === name);
      await pause(6000);
      proxies.cut(() => false);
      await pause(4000);
    };
    return await growth(
      () => leadersBegun(cluster),
      () => underLoad(1, write, () => partition('store3')),
    );
  }),
};

const membership: Effect = {
  name: 'membership',
  feature: 'Learners and joint consensus',
  measured: 'The longest put (ms) while a replica of 16 MiB moves to another store and back',
  baseline: 'The same time without moves',
  async measure(parts) {
    const { cluster, client, store } = await start(parts, { stores: 3 });
    await repeat(64, 1, (i) => client.raw.put(keyOf(i), randomBytes(2 ** 18)));
    await cluster.lead(store, TIMEOUT_MS);
    await (await cluster.newStore()).start();
    const [third, fourth] = await Promise.all(cluster.stores.slice(2).map((one) => cluster.idOf(one)));
    const region = async () => must((await cluster.regions()).at(-1), 'there is a region');
    const move = async (from_store_id?: number, to_store_id?: number): Promise<void> => {
      const operator = { name: 'transfer-peer', region_id: (await region()).id, from_store_id, to_store_id };
      await eventually(() => post(cluster, 'operators', operator), { timeoutMs: TIMEOUT_MS });
      await eventually(async () => !(await region()).peers?.some(({ store_id }) => store_id === from_store_id), {
        timeoutMs: TIMEOUT_MS,
      });
    };
    const latenciesMs: number[] = [];
    const put = async () => latenciesMs.push(await elapsedMs(() => client.raw.put('written', 'value')));
    const movesMs = await underLoad(1, put, () => elapsedMs(() => move(third, fourth).then(() => move(fourth, third))));
    const moving = latenciesMs.splice(0);
    await underLoad(1, put, () => pause(movesMs));
    return [quantile(moving, 1), quantile(latenciesMs, 1)];
  },
};

const numberOf = (value: Uint8Array | undefined): number => Number(Buffer.from(value ?? []).toString());

function increment(client: Client, key: string): Promise<void> {
  return client.transaction(async (txn) => txn.put(key, `${numberOf(await txn.getForUpdate(key)) + 1}`), {
    pessimistic: true,
    maxAttempts: 1000,
  });
}

/** Returns the stores' event loop time per increment, and the p50 and p99, all in milliseconds. */
async function increments({ cluster, client }: Started, count: number, callers: number, key?: string) {
  const latenciesMs: number[] = [];
  const usedUs = await growth(
    () => sum(cluster.stores.map(eventLoopUs)),
    () =>
      repeat(count, callers, async (i) => latenciesMs.push(await elapsedMs(() => increment(client, key ?? keyOf(i))))),
  );
  return { cpuMs: usedUs / count / 1000, p50Ms: quantile(latenciesMs, 0.5), p99Ms: quantile(latenciesMs, 0.99) };
}

const memoryLocks: Effect = {
  name: 'memory-locks',
  feature: 'In-memory pessimistic locks',
  measured: 'Event loop time (ms) of three stores per transaction of one caller',
  baseline: 'Off',
  async measure(parts) {
    const started = await start(parts, { stores: 3, storeConfig: ONE_REGION });
    return await alternating(async (isOn) => {
      for (const store of started.cluster.stores) await configure(store, { 'pessimistic-txn.in-memory': isOn });
      return (await increments(started, 150, 1)).cpuMs;
    });
  },
};

const contention: Effect = {
  name: 'contention',
  feature: 'Transaction conflicts',
  measured: [
    'Event loop time (ms) per commit with 100 pessimistic writers of one key',
    'The p99 of those transactions divided by their p50',
  ],
  baseline: 'One writer',
  async measure(parts) {
    const started = await start(parts, { storeConfig: ONE_REGION });
    const side = async (callers: number): Promise<number[]> => {
      const { cpuMs, p50Ms, p99Ms } = await increments(started, 800, callers, 'counter');
      return [cpuMs, p99Ms / p50Ms];
    };
    await side(100);
    const sides = [await side(100), await side(1)] as const;
    equal(numberOf(await started.client.transaction((txn) => txn.get('counter'))), 3 * 800);
    return sides;
  },
};

export const REPLICATION: readonly Effect[] = [threads, preVote, membership, memoryLocks, contention];
