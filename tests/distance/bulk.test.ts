/** The counts of the bulk commands. Each size has one history, in which the commands build on each other. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  backup,
  flashback,
  holdRegions,
  PairLoader,
  restoreChain,
  startLog,
  stopLog,
  truncateLog,
  verifyChain,
} from '@tessera/backup';
import { type CopyOptions, copy, promote, reopen } from '@tessera/backup/copy';
import { latin1, must, Prng, utf8 } from '@tessera/base';
import { type Client, connect, type KvPair, op, RequestRejectedError } from '@tessera/client';
import { encodeBytes } from '@tessera/codec';
import { openStorage, storageOf } from '@tessera/external-storage';
import { PD } from '@tessera/proto/pdpb';
import { InProcessCluster } from '../support/in-process-cluster.ts';
import { checkCounts } from './count-table.ts';
import { type Counts, Sites } from './sites.ts';

const REGIONS = 3;
const RTT_MS = 100;
const VALUE_BYTES = 2000;
const NAMES = { sourceName: 'source', targetName: 'target' };

class History extends AsyncDisposableStack {
  readonly counts = new Map<string, Counts>();
  readonly sites: Sites;
  /** One key for each region. */
  readonly keys: readonly Uint8Array[];
  #port = 3000;

  constructor(sites: Sites, regions: number) {
    super();
    this.sites = sites;
    this.keys = Array.from({ length: regions }, (_, i) => utf8(`k${10_000 + i}`));
  }

  /** Starts a cluster, and returns a function that connects to it, by default from the operator's site. */
  async cluster(site = 'far'): Promise<(from?: string) => Promise<Client>> {
    const port = (this.#port += 2);
    const { pdUrl } = this.use(
      await InProcessCluster.start({
        env: this.sites.envAt(site),
        directory: `/cluster-${port}`,
        pdConfig: { 'client-urls': `http://127.0.0.1:${port}`, 'schedule.merge-schedule-limit': 0 },
        storeConfig: { 'server.addr': `127.0.0.1:${port + 1}` },
      }),
    );
    return async (from = 'operator') => this.use(await connect({ pdEndpoints: [pdUrl], env: this.sites.envAt(from) }));
  }

  async split({ pd }: Client): Promise<void> {
    await pd.call(PD.SplitRegions, { splitKeys: this.keys.slice(1).map((key) => encodeBytes(key)), retryLimit: 5 });
  }

  /** Returns a new value for each key, which cannot be compressed. */
  pairs(): { key: Uint8Array; value: Uint8Array }[] {
    const { random } = this.sites.envAt('operator');
    return this.keys.map((key) => ({ key, value: random.fill(new Uint8Array(VALUE_BYTES)) }));
  }

  async write(client: Client): Promise<void> {
    await client.transaction((txn) => txn.batchPut(this.pairs().map(({ key, value }) => [key, value] as const)));
    await client.drain();
  }

  location(name: string) {
    const [env, place] = [this.sites.envAt('operator'), storageOf(`/${name}`)];
    return { place, storage: openStorage(env, place), random: env.random };
  }

  async measure<T>(call: string, work: () => Promise<T>): Promise<T> {
    let result: T | undefined;
    this.counts.set(call, await this.sites.measure(async () => (result = await work()), RTT_MS));
    return result as T;
  }
}

async function dump(client: Client, reverse = false): Promise<KvPair[]> {
  const pairs: KvPair[] = [];
  for await (const pair of (await client.snapshot()).scan({ reverse })) pairs.push(pair);
  return pairs;
}

function section(name: string, play: (history: History) => Promise<void>): void {
  test(`round trips: no count of "${name}" has risen`, async () => {
    const run = (regions: number) =>
      Sites.run(async (sites) => {
        await using history = new History(sites, regions);
        await play(history);
        return history.counts;
      });
    const [small, large] = [await run(REGIONS), await run(10 * REGIONS)];
    const rows = Array.from(small.keys(), (call) => ({
      call,
      size: REGIONS,
      measure: async (size: number) => must((size === REGIONS ? small : large).get(call), 'both sizes have the row'),
    }));
    await checkCounts(name, rows);
  });
}

section('Bulk commands on N regions of 2 KB, each with a new client', async (h) => {
  const [source, target, other] = [await h.cluster(), await h.cluster(), await h.cluster()];
  const [full, increment, log] = [h.location('full'), h.location('increment'), h.location('log')];
  const near = await source('far');
  await h.split(near);
  await h.measure('`import` by SST ingestion', async () => {
    await h.adopt(new PairLoader(await source()), (loader) => loader.close()).load(h.pairs());
  });
  const first = await h.measure('A scan, as in `export`', async () => dump(await source()));
  assert.deepEqual(await h.measure('A reverse scan', async () => dump(await source(), true)), first.toReversed());
  await h.measure('`backup log start`', async () => startLog(await source(), { ...log, name: 'log' }));
  const { meta } = await h.measure('`backup`', async () => backup(await source(), full));
  const since = must(meta.endVersion, 'a backup has a timestamp');
  await h.write(near);
  await h.measure('An incremental backup', async () => backup(await source(), { ...increment, since }));
  const { checkpoint } = await h.measure('`backup log stop`', async () => stopLog(await source()));
  await h.measure('`backup verify` with a log', () => verifyChain({ backups: [full], log }));
  await h.measure('`restore`', async () => restoreChain(await target(), { backups: [full] }));
  await h.measure('`restore` of an increment', async () => restoreChain(await target(), { backups: [increment] }));
  await h.measure('`restore --log`', async () => restoreChain(await other(), { backups: [full], log }));
  for (const restored of [target, other]) assert.deepEqual(await dump(await restored()), await dump(near));
  await h.measure('`backup log truncate`', () => truncateLog(log.storage, checkpoint));
  await h.measure('`flashback`', async () => flashback(await source(), { version: since }));
  assert.deepEqual(await dump(near), first);
  await h.measure('The preparation of volume snapshots', async () => (await holdRegions(await source())).release());
  await h.measure('Garbage collection', async () => (await source()).gc());
});

section('Queries on a table of N regions', async (h) => {
  const source = await h.cluster();
  const definition = { name: 'numbers', columns: { id: 'int', rest: 'int' }, primaryKey: 'id' } as const;
  const rows = Array.from({ length: 10 * h.keys.length }, (_, id) => ({ id, rest: id % 7 }));
  const near = await source('far');
  const local = await near.table(definition);
  const before = new Set((await dump(near)).map(({ key }) => latin1(key)));
  await local.insert(rows);
  const keys = (await dump(near)).flatMap(({ key }) => (before.has(latin1(key)) ? [] : [encodeBytes(key)]));
  const split = (splitKeys: Uint8Array[]) => near.pd.call(PD.SplitRegions, { splitKeys, retryLimit: 5 });
  await split(keys.filter((_, i) => i > 0 && i % 10 === 0));
  const table = await (await source()).table(definition);
  const matching = rows.filter(({ rest }) => rest === 3);
  const query = table.filter({ rest: 3 });
  assert.deepEqual(await h.measure('A filter, with a new client', () => query.all()), matching);
  const reversed = await h.measure('A filter in descending order', () => query.orderBy('id', 'desc').all());
  assert.deepEqual(reversed, matching.toReversed());
  assert.equal(await h.measure('A count', () => query.count()), matching.length);

  // Reading ahead returns the same rows with outdated routes, gaps and limits.
  const prng = new Prng(rows.length);
  for (let round = 0; round < 30; round++) {
    await split([prng.pick(keys)]);
    const [from, limit, order] = [prng.int(0, 20), prng.int(1, rows.length), prng.pick(['asc', 'desc'] as const)];
    const hasGaps = prng.chance(0.5);
    const wanted = rows.filter(({ id }) => (hasGaps ? prng.chance(0.2) : id >= from));
    const id = hasGaps ? op.in(wanted.map((row) => row.id)) : op.gte(from);
    const found = await table.filter({ id }).orderBy('id', order).limit(limit).all();
    assert.deepEqual(found, (order === 'asc' ? wanted : wanted.toReversed()).slice(0, limit));
  }
});

/** Returns when the standby is complete, and stops following. */
async function follow(source: Client, target: Client): Promise<void> {
  const stop = new AbortController();
  const onEvent: CopyOptions['onEvent'] = ({ kind }) => kind === 'verified' && stop.abort();
  await assert.rejects(copy(source, target, { ...NAMES, mode: 'follow', signal: stop.signal, onEvent }), {
    name: 'AbortError',
  });
}

section('Copies of N regions of 2 KB', async (h) => {
  const [source, target, standby] = [await h.cluster('source'), await h.cluster('target'), await h.cluster('target')];
  const near = await source('source');
  await h.split(near);
  await h.write(near);
  await h.measure('`copy --follow` at the source, until it is complete', async () =>
    follow(await source('source'), await standby('source')),
  );
  await h.measure('`copy --follow` at the target, until it is complete', async () =>
    follow(await source('target'), await target('target')),
  );
  for (const [site, destination] of [
    ['source', standby],
    ['target', target],
  ] as const) {
    const writing = assert.rejects(async () => {
      for (let i = 0; ; i++) {
        await near.transaction((txn) =>
          txn.batchPut([
            ['a', `${i}`],
            ['z', `${i}`],
          ]),
        );
        await h.sites.sleep(2 * RTT_MS);
      }
    }, RequestRejectedError);
    const { pausedMs = 0 } = await h.measure(`\`copy cutover\` at the ${site}, during writes`, async () =>
      copy(await source(site), await destination(site), { ...NAMES, mode: 'cutover' }),
    );
    await writing;
    h.counts.set(`The pause of a cutover at the ${site}`, {
      roundTrips: Math.round(pausedMs / RTT_MS),
      bucketRequests: 0,
      bytes: 0,
    });
    assert.deepEqual(await dump(await destination()), await dump(near));
    await h.measure('`copy reopen`', async () => reopen(await source()));
  }
  const last = await h.cluster();
  await follow(await target(), await last());
  // The link becomes much slower than the cutover has measured, so the lag stays above its bound.
  const onEvent: CopyOptions['onEvent'] = ({ kind }) => kind === 'verified' && (h.sites.rttMs = 900);
  if (h.keys.length === REGIONS) {
    await assert.rejects(
      copy(await target(), await last(), { ...NAMES, mode: 'cutover', onEvent }),
      /did not start.* not catching up/,
    );
    h.sites.rttMs = 0;
    await h.write(await target());
  }
  await h.measure('`copy promote`', async () => promote(await last()));
});

section('Copies of one region of N MiB', async (h) => {
  const [source, target] = [await h.cluster('source'), await h.cluster('target')];
  const { random } = h.sites.envAt('source');
  const pairs = Array.from({ length: (h.keys.length << 20) / VALUE_BYTES }, (_, i) => ({
    key: utf8(`k${100_000 + i}`),
    value: random.fill(new Uint8Array(VALUE_BYTES)),
  }));
  const near = await source('source');
  await h.adopt(new PairLoader(near), (loader) => loader.close()).load(pairs);
  await h.measure('The initial copy at the target', async () => follow(await source('target'), await target('target')));
  await near.raw.put('z', 'a raw key after all long values');
  const other = await h.cluster('target');
  await assert.rejects(copy(near, await other(), { ...NAMES, mode: 'follow' }), /raw keys/);
});
