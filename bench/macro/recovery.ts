/**
 * `npm run build && npm run bench -- recovery`: a disaster recovery drill on real processes.
 * The source has 1 GB (`BENCH_GB`) of random
 * values of 2 KB in 2,000 regions (`BENCH_REGIONS`), and every cluster has three stores (`BENCH_STORES`). The bucket and
 * the standby are 50 ms away. It prints the duration of each command, and checks the data of each target.
 *
 * With `BR_BIN`, `br backup txn` and `br restore txn` do the same jobs on the same kind of cluster.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { flushLog, PairLoader } from '@tessera/backup';
import { EMPTY_BYTES, fromUtf8, utf8 } from '@tessera/base';
import { type Client, connect, RequestRejectedError } from '@tessera/client';
import { encodeBytes } from '@tessera/codec';
import { killAll, Program } from '../../tests/integration/program.ts';
import { Cluster, type ClusterOptions, pause, unusedPort } from '../../tests/support/cluster.ts';
import { Process } from '../../tests/support/process.ts';
import { startBucket } from '../harness/bucket.ts';
import { temporaryDirectory } from '../harness/loaded-cluster.ts';
import { keyOf, split } from '../harness/many-regions.ts';
import { buildCProgram } from '../harness/programs.ts';
import { BenchUnavailable, type Row } from '../harness/row.ts';
import { MAIN } from './effects/effect.ts';

const REGIONS = Number(process.env['BENCH_REGIONS'] ?? 2000);
const STORES = Number(process.env['BENCH_STORES'] ?? 3);
const VALUE_BYTES = 2000;
const REGION_KEYS = Math.ceil((Number(process.env['BENCH_GB'] ?? 1) * 1e9) / VALUE_BYTES / REGIONS);
const RTT_MS = 50;
const LOG_FLUSHES = 5;
const WAIT_MS = 1_800_000;
/** The first key of each region, whose value names the last round of writes. */
const MARKS = Array.from({ length: REGIONS }, (_, region) => keyOf(region));

async function startCluster(parts: AsyncDisposableStack, options: Partial<ClusterOptions> = {}) {
  const directory = temporaryDirectory(parts);
  // Small regions stand in for full ones, so they must not be merged.
  const pdConfig = '[schedule]\nmerge-schedule-limit = 0\n';
  const cluster = parts.use(
    await Cluster.start({ directory, stores: STORES, status: true, mainOf: () => MAIN, pdConfig, ...options }),
  );
  await cluster.replicated(Math.min(3, STORES), WAIT_MS);
  const client = parts.use(await connect({ pdEndpoints: cluster.pdEndpoints, timeoutMs: WAIT_MS }));
  return { cluster, client, pd: cluster.pd.address };
}

/** The servers advertise the ports of a delaying proxy, so the traffic among them is delayed too. */
async function startStandby(parts: AsyncDisposableStack) {
  const program = buildCProgram('delay-proxy', temporaryDirectory(parts));
  const free: number[] = [];
  for (let i = 0; i <= STORES; i++) free.push(await unusedPort());
  const ports = new Map<string, number | undefined>();
  const portOf = (name: string) => ports.get(name) ?? ports.set(name, free.pop()).get(name);
  const proxy = Promise.withResolvers<Process>();
  const { client } = await startCluster(parts, {
    argsOf: (name) =>
      name === 'pd'
        ? ['--advertise-client-urls', `http://127.0.0.1:${portOf(name)}`]
        : ['--advertise-addr', `127.0.0.1:${portOf(name)}`],
    beforeStart: ({ members }) => {
      const routes = members.map(({ name, port }) => `${portOf(name)}:${port}`);
      proxy.resolve(Process.interactive(program, routes).then((started) => parts.use(started)));
    },
  });
  await (await proxy.promise).request(String((1000 * RTT_MS) / 2));
  return { client, pd: `127.0.0.1:${portOf('pd')}` };
}

async function load(client: Client): Promise<void> {
  const loader = new PairLoader(client);
  const pairsOf = (mark: string) =>
    Array.from({ length: REGION_KEYS }, (_, i) => ({
      key: utf8(`${mark}/${1e6 + i}`),
      value: randomBytes(VALUE_BYTES),
    }));
  const step = Math.ceil(10_000 / REGION_KEYS);
  for (let at = 0; at < REGIONS; at += step) await loader.load(MARKS.slice(at, at + step).flatMap(pairsOf));
  loader.close();
}

async function mark(client: Client, round: string): Promise<void> {
  await client.transaction((txn) => txn.batchPut(MARKS.map((key) => [key, round] as const)));
  await client.drain();
}

/** Checks the marks and the number of keys. */
async function check(client: Client, round: string): Promise<void> {
  const snapshot = await client.snapshot();
  for (const value of await snapshot.batchGet(MARKS)) assert.equal(value && fromUtf8(value), round);
  let count = 0;
  for await (const _ of snapshot.scan({ start: keyOf(0), keyOnly: true, pageSize: 8192 })) count++;
  assert.equal(count, REGIONS * (REGION_KEYS + 1));
}

async function outputOf({ finished }: Process): Promise<string> {
  const { code, out, err } = await finished;
  assert.equal(code, 0, out + err);
  return out;
}

const tessera = (...args: string[]): Promise<string> => outputOf(new Program(args, [], MAIN));

export async function run(): Promise<Row[]> {
  if (!existsSync(MAIN)) throw new BenchUnavailable(`${MAIN} does not exist; run npm run build first`);
  await using parts = new AsyncDisposableStack();
  parts.defer(killAll);
  const bucket = parts.use(await startBucket(RTT_MS));
  const timed = async <T>(name: string, work: () => Promise<T>): Promise<T> => {
    const [startMs, before] = [performance.now(), bucket.requests];
    const result = await work();
    console.log(
      `${name}: ${((performance.now() - startMs) / 1000).toFixed(1)} s, ${bucket.requests - before} bucket requests`,
    );
    return result;
  };
  const restore = async (name: string, round: string, work: (pd: string) => Promise<unknown>): Promise<void> => {
    await using own = new AsyncDisposableStack();
    const { client, pd } = await startCluster(own);
    await timed(name, () => work(pd));
    const regions = await client.pd.scanRegions(EMPTY_BYTES, EMPTY_BYTES, 0);
    const leaders = Map.groupBy(regions, ({ leader }) => leader?.storeId);
    console.log(`  leaders by store: ${Array.from(leaders.values(), ({ length }) => length).join(', ')}`);
    await check(client, round);
  };
  const brProgram = process.env['BR_BIN'];
  const brFlags = [
    '-s',
    bucket.urlOf('br'),
    '--check-requirements=false',
    '--log-file',
    join(temporaryDirectory(parts), 'br.log'),
  ];
  const br = (command: string, pd: string) =>
    outputOf(new Process([`${brProgram}`, command, 'txn', '--pd', pd, ...brFlags]));
  const [full, log] = [bucket.urlOf('full'), bucket.urlOf('log')];

  const sites = parts.use(new AsyncDisposableStack());
  const { cluster, client, pd } = await startCluster(sites);
  await timed('split', () => split(cluster, REGIONS, (region) => encodeBytes(utf8(keyOf(region)))));
  await timed('load', () => load(client));
  await mark(client, '0');
  await timed('backup log start', () => tessera('backup', 'log', 'start', log, '--pd', pd));
  await timed('backup', () => tessera('backup', full, '--pd', pd));
  if (brProgram !== undefined) await timed('br backup txn', () => br('backup', pd));
  for (let round = 1; round <= LOG_FLUSHES; round++) {
    await mark(client, `${round}`);
    await flushLog(client);
  }
  const to = `${await client.pd.getTimestamp()}`;
  await mark(client, 'last');
  await tessera('backup', 'log', 'stop', '--pd', pd);

  const standby = await startStandby(sites);
  const ends = [`tessera://${pd}`, `tessera://${standby.pd}`];
  const follower = new Program(['copy', ...ends, '--follow'], [], MAIN);
  await timed('initial copy', () => follower.logged(/following changes/));
  let acknowledged = 0;
  const writing = assert.rejects(async () => {
    for (; ; acknowledged++, await pause(20))
      await client.transaction((txn) => txn.put('counter', `${acknowledged + 1}`));
  }, RequestRejectedError);
  const [output] = await timed('cutover', () => Promise.all([tessera('copy', 'cutover', ...ends), writing]));
  console.log(output.trim());
  await outputOf(follower);
  assert.deepEqual(await (await standby.client.snapshot()).get('counter'), utf8(`${acknowledged}`));
  await check(standby.client, 'last');
  await sites.disposeAsync();

  await restore('restore to a point in time', `${LOG_FLUSHES}`, (target) =>
    tessera('restore', full, '--log', log, '--to', to, '--pd', target),
  );
  await restore('restore', '0', (target) => tessera('restore', full, '--pd', target));
  if (brProgram !== undefined) await restore('br restore txn', '0', (target) => br('restore', target));
  return [];
}
