/** Work in progress keeps its history, and work that has lost it is rejected. The clusters run on virtual time. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { inspect } from 'node:util';
import { fromUtf8, must, Prng, silentLogger, utf8 } from '@tessera/base';
import { type ConnectOptions, connect, SnapshotTooOldError, UndeterminedError } from '@tessera/client';
import { coreOf } from '@tessera/client/testing/internals';
import { type Clock, type Network, replaceFile, type Socket, sleep } from '@tessera/env';
import { createMemoryEnv } from '@tessera/env/memory';
import { createNodeEnv } from '@tessera/env/node';
import { storageOf } from '@tessera/external-storage';
import { GrpcClient } from '@tessera/grpc';
import { type Database, open } from '@tessera/kv';
import { TesseraLevel } from '@tessera/kv/level';
import { Backup } from '@tessera/proto/backup';
import { ChangeData } from '@tessera/proto/cdcpb';
import { MetaStorage } from '@tessera/proto/meta_storagepb';
import { PD } from '@tessera/proto/pdpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { createStore, parseStoreConfig } from '@tessera/store';
import { eventually } from '../support/eventually.ts';
import { type ClusterOptions, InProcessCluster } from '../support/in-process-cluster.ts';

const [MINUTE, HOUR] = [60_000, 3_600_000];
/** Within this time, a store polls a safe point and begins to use it. */
const LEARNED_MS = 35_000;
const CLUSTER_TOKEN = 'f'.repeat(64);
const SECURE = { 'security.users': true, 'security.cluster-token-path': '/token' };
const TOO_OLD = /GC life time is shorter/;
/** Without the compaction filter, every version disappears as soon as it may. */
const EAGER = { 'gc.enable-compaction-filter': false };

async function start(env: ReturnType<typeof createMemoryEnv>, options: ClusterOptions, parts: AsyncDisposableStack) {
  const cluster = parts.use(await InProcessCluster.start({ env, storeConfig: EAGER, ...options }));
  const apiVersion = options.api === 'V2' ? 2 : 1;
  const client = async (more: Partial<ConnectOptions> = {}) =>
    parts.adopt(await connect({ pdEndpoints: [cluster.pdUrl], env, apiVersion, ...more }), (one) => one.close());
  const admin = await client();
  const wait = (ms: number) => sleep(env.clock, ms);
  return {
    env,
    cluster,
    client,
    admin,
    wait,
    open: async (more = {}) => parts.use(await open('tessera://127.0.0.1:2379', { env, onError: () => {}, ...more })),
    store: (index: number) =>
      parts.adopt(new GrpcClient({ ...env, host: '127.0.0.1', port: 20_160 + index }), (one) => one.close()),
    jump: (ms: number) => env.clock.setWallMs(env.clock.wallMs() + ms),
    holders: async () =>
      (await admin.pd.call(PD.GetGCState, {})).gcState?.gcBarriers.map(({ barrierId }) => barrierId) ?? [],
    async collect(): Promise<bigint> {
      const { safePoint } = await admin.gc({ keepMs: 0 });
      await wait(LEARNED_MS);
      return safePoint;
    },
  };
}

type Site = Awaited<ReturnType<typeof start>>;

function scenario(title: string, options: ClusterOptions, work: (site: Site) => Promise<void>): void {
  test(title, async () => {
    const env = createMemoryEnv();
    const run = async () => {
      await using parts = new AsyncDisposableStack();
      await work(await start(env, options, parts));
    };
    let isDone = false;
    const result = run().finally(() => (isDone = true));
    result.catch(() => {});
    for (await setImmediate(); !isDone; await setImmediate()) {
      assert.ok(env.clock.monotonicMs() < 20 * MINUTE, 'the scenario has not finished');
      // No virtual time passes while a module is loading.
      if (!process.getActiveResourcesInfo().some((kind) => kind.includes('Req'))) env.clock.advance(50);
    }
    await result;
  });
}

/** The timers of a stopped process do not fire. */
function stoppable(clock: Clock): Clock & { isStopped: boolean } {
  return {
    isStopped: false,
    wallMs: () => clock.wallMs(),
    monotonicMs: () => clock.monotonicMs(),
    setTimer(delayMs, callback) {
      const fire = (): void => {
        if (this.isStopped) timer = clock.setTimer(1000, fire);
        else callback();
      };
      let timer = clock.setTimer(delayMs, fire);
      return { cancel: () => timer.cancel() };
    },
  };
}

/** The connections of one process to one port. */
class Link {
  readonly network: Network;
  readonly #sockets: Socket[] = [];
  #isCut = false;

  constructor(network: Network, port: number) {
    this.network = {
      listen: (options) => network.listen(options),
      request: (url, init) => network.request(url, init),
      connect: async (options) => {
        // Nothing listens on port 1.
        const socket = await network.connect(this.#isCut && options.port === port ? { ...options, port: 1 } : options);
        if (options.port === port) this.#sockets.push(socket);
        return socket;
      },
    };
  }

  dropResponses(): void {
    for (const socket of this.#sockets) socket.pause();
  }

  cut(): void {
    this.#isCut = true;
    for (const socket of this.#sockets.splice(0)) socket.destroy();
  }

  heal(): void {
    this.#isCut = false;
  }
}

const USERS = {
  name: 'users',
  columns: { id: 'int', team: 'int', note: 'text' },
  primaryKey: 'id',
  indexes: { byTeam: ['team'] },
} as const;
const IDS = Array.from({ length: 12 }, (_, id) => id);

const LOOPS: Record<string, (db: Database) => Promise<AsyncIterable<unknown>>> = {
  listing: async (db) => db.list({ prefix: ['entry'] }),
  query: async (db) => (await db.table(USERS)).filter({}),
  'index query': async (db) => (await db.table(USERS)).filter({ team: 1 }),
  level: async (db) => new TesseraLevel(db).iterator(),
  scan: async (db) => (await db.client.snapshot()).scan({ prefix: 'plain/' }),
  transaction: async (db) =>
    (async function* () {
      await using txn = await db.client.begin();
      for (const id of IDS) yield must(await txn.get(`plain/${id}`), 'the key existed at the start');
    })(),
};

for (const api of ['V1', 'V2'] as const) {
  scenario(`gc hold: a slow loop sees its snapshot, and releases it at its end (${api})`, { api }, async (site) => {
    const db = await site.open();
    const users = await db.table(USERS);
    coreOf(db.client).limitBatchSize(2);
    const prng = new Prng(api.charCodeAt(1));
    for (const [name, loop] of Object.entries(LOOPS)) {
      await users.insert(IDS.map((id) => ({ id, team: 1, note: name })));
      for (const id of IDS) await db.set(['entry', id], id);
      if (name === 'level') for (const id of IDS) await new TesseraLevel(db).put(`${id}`, name);
      await db.client.transaction((txn) => txn.batchPut(IDS.map((id) => [`plain/${id}`, name])));
      assert.deepEqual(await site.holders(), [], 'short work sets no barrier');
      let seen = 0;
      const slowAt = prng.int(1, 5);
      for await (const _ of await loop(db)) {
        if (++seen !== slowAt) continue;
        await users.filter({}).delete();
        for (const id of IDS) await db.delete(['entry', id]);
        await db.client.transaction((txn) => Promise.all(IDS.map((id) => txn.delete(`plain/${id}`))));
        await site.wait(8000);
        site.jump(prng.int(0, 20) * HOUR);
        await site.collect();
        assert.equal((await site.holders()).length, 1, name);
      }
      assert.equal(seen, IDS.length, name);
      await site.wait(3000);
    }
    assert.deepEqual(await site.holders(), []);
  });
}

scenario(
  'gc hold: forgotten work is named, and loses its hold to newer work',
  { pdConfig: { 'gc.max-wait-time': '1h' } },
  async (site) => {
    const client = await site.client({ name: 'mailer' });
    const forgotten = await client.begin();
    site.jump(40 * MINUTE);
    const newer = await client.begin();
    await site.wait(8000);
    assert.ok((await site.collect()) < forgotten.startTs);
    const { body } = await site.env.network.request(`${site.cluster.pdUrl}/dashboard/api/overview`, {
      timeoutMs: MINUTE,
    });
    assert.match(fromUtf8(body), /tessera-client-mailer-\w+” holds MVCC garbage collection back/);
    site.jump(30 * MINUTE);
    await site.collect();
    await assert.rejects(forgotten.get('a'), /Start again at a newer timestamp/);
    assert.equal(await site.collect(), newer.startTs - 1n);
    await client.close();
    assert.deepEqual(await site.holders(), []);
  },
);

// Tokens are hashed on another thread, so this test runs on real time.
test('gc hold: a restricted user can set a limited hold, but no other barrier', async () => {
  const env = { ...createMemoryEnv(), clock: createNodeEnv({ log: silentLogger }).clock };
  await replaceFile(env.disk, '/token', utf8(CLUSTER_TOKEN));
  await using cluster = await InProcessCluster.start({ env, stores: 0, pdConfig: SECURE });
  const { body } = await env.network.request(`${cluster.pdUrl}/pd/api/v1/users`, {
    method: 'POST',
    headers: { authorization: `Bearer ${CLUSTER_TOKEN}` },
    body: JSON.stringify({ name: 'ann', grants: [{ role: 'read', prefix: '61' }] }),
  });
  await using ann = await connect({ pdEndpoints: [cluster.pdUrl], env, token: JSON.parse(fromUtf8(body)).token });
  const txn = await ann.begin();
  await eventually(async () => {
    const { gcState } = await ann.pd.call(PD.GetGCState, {});
    assert.equal(gcState?.gcBarriers[0]?.barrierTs, txn.startTs - 1n);
  });
  const set = (barrierId: string) =>
    ann.pd.call(PD.SetGCBarrier, { barrierId, barrierTs: txn.startTs, ttlSeconds: 10n ** 9n });
  assert.ok(must((await set('tessera-client-x')).newBarrierInfo, 'it was set').ttlSeconds <= 600n);
  await assert.rejects(set('backup'), /permission denied/);
  await assert.rejects(ann.pd.call(PD.DeleteGCBarrier, { barrierId: 'backup' }), /permission denied/);
});

scenario('gc hold: a stopped worker loses its hold, and its transactions run again', {}, async (site) => {
  const clock = stoppable(site.env.clock);
  const [worker, other] = [await site.open({ env: { ...site.env, clock } }), await site.open()];
  await other.set('coupon', 'unused');
  await other.queue('payments').enqueue('invoice');
  const job = must(await worker.queue('payments').take(), 'a job is due');
  const lock = await worker.lock('report', { autoRenew: false });
  const resumed = Promise.withResolvers<void>();
  const stall = (guard: Parameters<Database['transaction']>[0]) =>
    worker.transaction(async (tx) => {
      if ((await guard(tx)) !== false) await tx.set(['effect', ++effects], true);
      await resumed.promise;
    });
  let effects = 0;
  const outcomes = Promise.allSettled([
    stall((tx) => lock.within(tx).check()),
    stall((tx) => job.within(tx).ack()),
    stall(async (tx) => (await tx.get('coupon')) !== undefined && (await tx.set('coupon', 'used'))),
  ]);
  await site.wait(8000);
  assert.deepEqual([effects, (await site.holders()).length], [3, 1]);
  clock.isStopped = true;
  site.jump(15 * MINUTE);
  await (await other.lock('report')).release();
  await (await other.queue('payments').take())?.ack();
  await other.delete('coupon');
  await site.wait(LEARNED_MS);
  assert.deepEqual(await site.holders(), []);
  await site.collect();
  clock.isStopped = false;
  resumed.resolve();
  const errors = (await outcomes).map((outcome) => (outcome.status === 'rejected' ? outcome.reason.name : undefined));
  assert.deepEqual(errors, ['LeaseLostError', 'LeaseLostError', undefined]);
  assert.deepEqual(await other.list({ prefix: ['effect'] }).toArray(), []);
});

scenario('gc threshold: a commit whose response and record are both lost is undetermined', {}, async (site) => {
  const link = new Link(site.env.network, 20_160);
  const client = await site.client({ env: { ...site.env, network: link.network }, maxGcHoldMs: 1, timeoutMs: HOUR });
  let attempts = 0;
  const outcome = client.transaction(async (txn) => {
    await txn.put('paid', `${await txn.get('paid')}`);
    if (++attempts === 1) link.dropResponses();
  });
  const rejection = assert.rejects(outcome, UndeterminedError);
  await site.wait(2000);
  link.cut();
  await site.admin.transaction(async (txn) => {
    assert.ok(await txn.get('paid'));
    await txn.delete('paid');
  });
  await site.wait(1000);
  await site.collect();
  link.heal();
  await rejection;
  assert.equal(attempts, 1);
});

scenario('gc barrier: the time for which PD is stopped or suspended does not count against a TTL', {}, async (site) => {
  const ts = await site.admin.pd.getTimestamp();
  await site.admin.pd.updateServiceGcSafePoint(utf8('feed'), 120n, ts);
  await site.cluster.close();
  site.jump(60 * HOUR);
  await site.cluster.addPd();
  await site.cluster.addStore();
  assert.equal((await site.admin.gc()).safePoint, ts);
  site.jump(60 * HOUR);
  assert.equal((await site.admin.gc()).safePoint, ts);
  await site.wait(3 * MINUTE);
  assert.ok((await site.admin.gc()).safePoint > ts);
  const { kvs } = await site.admin.pd.call(MetaStorage.Get, { key: utf8('/'), rangeEnd: utf8('0') });
  const keys = kvs.map(({ key }) => fromUtf8(key));
  assert.deepEqual(
    [keys.some((key) => key.endsWith('/gc/safe_point')), keys.some((key) => key.endsWith('/feed'))],
    [true, false],
  );
});

scenario('gc threshold: change feeds, backups and flashbacks from before it are rejected', {}, async (site) => {
  const { pd } = site.admin;
  const old = await site.admin.snapshot();
  await site.wait(100);
  const safePoint = await site.collect();
  await assert.rejects(old.get('a'), SnapshotTooOldError);
  const { region, leader } = must(await pd.getRegion(utf8('')), 'every key has a region');
  const context = { regionId: region.id, regionEpoch: region.regionEpoch, peer: leader };
  const store = site.store(0);
  const firstResponse = (method: typeof Backup.backup | typeof ChangeData.EventFeed, request: object) =>
    new Promise<string>((resolve, end) => {
      const message = (response: unknown) => resolve(inspect(response, { depth: 9 }));
      const stream = store.stream(method as typeof ChangeData.EventFeed, { message, end });
      stream.send(request);
      if (method === Backup.backup) stream.halfClose();
    });
  const now = await pd.getTimestamp();
  for (const ts of [safePoint - 1n, safePoint]) {
    const storageBackend = storageOf(`/backup-${ts}`);
    const responses = [
      await firstResponse(ChangeData.EventFeed, { ...context, requestId: 1, checkpointTs: ts }),
      await firstResponse(Backup.backup, { storageBackend, endVersion: ts }),
      await firstResponse(Backup.backup, { storageBackend, startVersion: ts, endVersion: now }),
      (await store.unary(Tikv.KvPrepareFlashbackToVersion, { context, version: ts, startTs: now })).error,
    ];
    for (const response of responses) assert.equal(TOO_OLD.test(response), ts < safePoint, response);
  }
});

scenario(
  'gc threshold: a store learns it without PD, and still has it after a restart',
  { stores: 2 },
  async (site) => {
    const { cluster, admin, env } = site;
    const link = new Link(env.network, 2379);
    const cutOff = { env: { ...env, network: link.network } };
    await cluster.addStore({}, cutOff);
    const voters = async () => (await admin.pd.getRegion(utf8('')))?.region.peers.filter(({ role }) => role === 0);
    while ((await voters())?.length !== 3) await site.wait(1000);
    const version = await admin.pd.getTimestamp();
    const read = async () => (await site.store(2).unary(Tikv.KvGet, { key: utf8('a'), version })).error?.abort ?? '';
    assert.equal(await read(), '');
    await site.wait(100);
    link.cut();
    await site.collect();
    await admin.transaction((txn) => txn.put('a', '1'));
    await site.wait(5000);
    assert.match(await read(), TOO_OLD);
    // No other store could send the threshold again. This one serves while it is waiting for them.
    await cluster.close();
    const stop = new AbortController();
    const settings = {
      'server.addr': '127.0.0.1:20162',
      'server.status-addr': '',
      'storage.data-dir': cluster.storeDirectory(2),
    };
    const starting = createStore(env, parseStoreConfig('', settings), { processMetrics: false, signal: stop.signal });
    await site.wait(15_000);
    assert.match(await read(), TOO_OLD);
    stop.abort();
    await starting.then(
      (store) => store.close(),
      () => {},
    );
  },
);

scenario('gc: a collector succeeds if another one passes its safe point meanwhile', {}, async ({ admin }) => {
  const now = await admin.pd.getTimestamp();
  for (const { safePoint } of await Promise.all([0n, 1n, 2n].map((lag) => admin.gc({ safePoint: now - lag }))))
    assert.ok(safePoint >= now - 2n);
});
