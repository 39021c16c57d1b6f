/** A call waits only for the calls that it conflicts with, and overlapping queries have the results of their order. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { OverloadedError } from '@tessera/client';
import { PARTS } from '@tessera/client/testing/internals';
import { Sites } from '../../../tests/distance/sites.ts';
import { InProcessCluster, type Settings } from '../../../tests/support/in-process-cluster.ts';
import { scopeOf } from './database.ts';
import { type Database, type KvTransaction, op, open } from './index.ts';
import { TesseraLevel } from './level.ts';

const USERS = {
  name: 'users',
  columns: { tenant: 'int', id: 'int', email: 'text', state: 'int', n: 'int' },
  primaryKey: ['tenant', 'id'],
  uniqueIndexes: { byEmail: ['tenant', 'email'] },
} as const;
const range = (count: number): number[] => Array.from({ length: count }, (_, i) => i);
const userOf = (tenant: number, id: number) => ({ tenant, id, email: `e${id}`, state: 0, n: 0 });
const ADD = { n: op.increment(1) };

function scenario(
  title: string,
  work: (db: Database, sites: Sites) => Promise<void>,
  storeConfig: Settings = {},
): void {
  test(`waiting: ${title}`, () =>
    Sites.run(async (sites) => {
      await using _cluster = await InProcessCluster.start({ env: sites.envAt('cluster'), storeConfig });
      await using db = await open('tessera://127.0.0.1:2379', { env: sites.envAt('application'), onError: () => {} });
      await work(db, sites);
    }));
}

scenario('drawn queries and writes have the results of their serial execution', async (db, sites) => {
  const users = await db.table(USERS);
  const run = async (seed: number, overlaps: boolean): Promise<unknown[]> => {
    const [random, tenant] = [new Prng(seed), 2 * seed + Number(overlaps)];
    const [id, state] = [() => random.int(0, 6), () => random.int(0, 3)];
    const selected = () =>
      users.filter(
        random.pick([
          { tenant, email: `e${id()}` },
          { tenant, state: state() },
          { tenant, n: op.gt(state()) },
          op.and<typeof USERS.columns>({ tenant, id: op.gte(id()) }, op.not({ state: state() })),
        ]),
      );
    const changes = () => random.pick([ADD, { state: state() }]);
    const draw = random.pick.bind(random)<() => Promise<unknown>>;
    const call = (): Promise<unknown> =>
      draw([
        () => users.upsert({ ...userOf(tenant, id()), state: state() }),
        () => users.patch([tenant, id()], changes()),
        () => users.delete([tenant, id()]),
        () => selected().patch(changes()),
        () => selected().patch(changes()),
        () => selected().orderBy('id').limit(1).patch(changes()),
        () => selected().delete(),
        () => selected().orderBy('id').select('id', 'state', 'n').all(),
        async () => (await users.get([tenant, id()]))?.n,
      ])();
    await users.insert(range(5).map((i) => userOf(tenant, i)));
    const results: Promise<unknown>[] = [];
    sites.rttMs = overlaps ? 2 : 0;
    for (const i of range(40)) {
      results.push(call());
      if (!overlaps || i % 10 === 9) await Promise.all(results);
      else if (i % 7 === 3) await sites.sleep(seed % 12);
    }
    return [...(await Promise.all(results)), await users.filter({ tenant }).select('id', 'state', 'n').all()];
  };
  for (const seed of range(Number(process.env['KV_SEEDS'] ?? 6)))
    assert.deepEqual(await run(seed, true), await run(seed, false), `seed ${seed}`);
});

scenario('calls on different rows run concurrently, however they select them', async (db, sites) => {
  const users = await db.table(USERS);
  await users.insert(range(60).map((id) => userOf(1, id)));
  const calls = [
    (id: number) => users.filter({ tenant: 1, email: `e${id}` }).patch(ADD),
    (id: number) => users.insert(userOf(1, 100 + id)),
    (id: number) => users.filter({ tenant: 1, email: `e${id}` }).patch({ email: `new${id}` }),
    (id: number) => Promise.all([users.upsert(userOf(1, id)), users.filter({ tenant: 1, email: `e${id}` }).patch(ADD)]),
    (id: number) => users.patch([1, id], ADD),
    (id: number) => users.filter({ tenant: 1, email: `e${id}` }).first(),
    (id: number) => users.filter({ tenant: 1, id: op.between(id, id), state: 0 }).delete(),
  ];
  const { roundTrips } = await sites.measure(() => Promise.all(range(60).map((id) => calls[id % calls.length]?.(id))));
  assert.ok(roundTrips <= 16, `${roundTrips} round trips`);
});

scenario('a locked row delays only the writes of that row, and they keep their order', async (db, sites) => {
  const users = await db.table(USERS);
  await users.insert(range(4).map((id) => userOf(1, id)));
  await using txn = await db.client.begin({ pessimistic: true });
  await users.within(txn).patch([1, 0], ADD);
  sites.rttMs = 2;
  const blocked = [
    users.filter({ tenant: 1, email: 'e0' }).patch({ state: 1 }),
    users.patch([1, 0], { state: 2 }),
    users.upsert([0, 3].map((id) => ({ ...userOf(1, id), state: 3 }))),
  ];
  const others = [
    users.count(),
    users.get([1, 0]),
    users.get([1, 3]),
    users.filter({ tenant: 1, email: 'e1' }).patch(ADD),
    users.patch([1, 2], ADD),
    users.insert(userOf(1, 4)),
  ];
  await Promise.all(others);
  assert.equal(txn.state, 'active');
  await txn.commit();
  await Promise.all(blocked);
  assert.equal((await users.get([1, 0]))?.state, 3);
});

scenario('calls that a callback makes outside its transaction do not starve it', async (db, sites) => {
  sites.rttMs = 2;
  let isOver = false;
  const count = async (): Promise<void> => {
    while (!isOver) await db.transaction((tx) => Promise.all([tx.increment(['n', 0]), tx.set('log', 1)]));
  };
  const increment = async (): Promise<void> => {
    while (!isOver) await db.increment(['n', 0]);
  };
  const rivals = Promise.all([count(), increment()]);
  const outside = [
    () => db.get(['n', 0]),
    () => db.list().toArray(),
    () => db.client.transaction((txn) => txn.put('x', '')),
  ];
  for (const call of outside) {
    const work = (tx: KvTransaction) =>
      tx
        .increment(['n', 0])
        .then(() => sites.sleep(30))
        .then(() => tx.outside<unknown>(call));
    await db.transaction(work, { maxAttempts: 4 });
  }
  isOver = true;
  await rivals;
});

scenario('the deletions of a Level batch and of clear cost no round trip each', async (db, sites) => {
  const level = new TesseraLevel(db);
  await level.batch(range(200).map((i) => ({ type: 'put', key: `${i}`, value: 'value' })));
  const { roundTrips } = await sites.measure(async () => {
    await level.batch(range(100).map((i) => ({ type: 'del', key: `${i}` })));
    await level.clear({ limit: 99 });
  });
  assert.ok(roundTrips <= 12, `${roundTrips} round trips`);
  assert.deepEqual(await level.keys().all(), ['199']);
});

scenario('a hot key and a listing behind it do not delay the writes of other tasks', async (db, sites) => {
  await db.set(['t', 0], 0);
  sites.rttMs = 2;
  let isListed = false;
  const other = sites.sleep(5).then(() => db.set(['t', 1], 1).then(() => assert.ok(!isListed)));
  const increments = range(30).map(() => db.increment(['t', 0]));
  const listing = db
    .list({ prefix: ['t'] })
    .toArray()
    .finally(() => (isListed = true));
  await sites.sleep(5);
  await Promise.all([other, ...increments, db.set(['t', 2], 2)]);
  assert.deepEqual(
    (await listing).map(({ value }) => value),
    [30, 1],
  );
});

scenario('raw batches that share a key do not run one at a time', async ({ client: { raw } }, sites) => {
  await raw.get('last');
  const put = (i: number) => raw.batchPut([`k${i}`, 'last'].map((key) => [key, `${i}`]));
  const { roundTrips } = await sites.measure(() => Promise.all(range(300).map(put)));
  assert.ok(roundTrips <= 3, `${roundTrips} round trips`);
  assert.deepEqual(await raw.get('last'), await raw.get('k299'));
});

scenario(
  'watches beyond the stream limit of a connection deliver, and block no other call',
  async (db) => {
    const watches = range(50).map((i) => db.watch({ key: i }));
    await Promise.all(watches.map(({ ready }) => ready));
    await db.transaction((tx) => Promise.all(range(50).map((i) => tx.set(i, i))));
    for (const [i, watch] of watches.entries()) assert.equal((await watch.next()).value?.value, i);
    assert.equal((await db.client.raw.compareAndSwap('flag', undefined, 'set')).swapped, true);
  },
  { 'server.grpc-concurrent-stream': 8 },
);

scenario('a watch beyond the limit of a client fails with an error that names it', async (db) => {
  const { watches } = scopeOf(db).context.client[PARTS].watching.router;
  while (watches.size < 20_000) watches.add({ fail: () => {} });
  await assert.rejects(
    db.watch().ready,
    (error) => error instanceof OverloadedError && /20000 open/.test(error.message),
  );
});

scenario('idle consumers share their polls, and find a job of another handle within one', async (db, sites) => {
  await using other = await open('tessera://127.0.0.1:2379', { env: sites.envAt('other') });
  const handled = Promise.withResolvers<void>();
  const bytesOf = async (consumers: number): Promise<number> => {
    for (const _ of range(consumers)) db.queue('jobs').consume(() => handled.resolve());
    await sites.sleep(1000);
    return (await sites.measure(() => sites.sleep(2000), 1)).bytes;
  };
  const [one, many] = [await bytesOf(1), await bytesOf(20)];
  assert.ok(many < 1.5 * one, `${many} bytes instead of ${one}`);
  await other.queue('jobs').enqueue(1);
  assert.ok((await sites.measure(() => handled.promise, 1)).roundTrips < 280);
});

scenario('an unfinished iterator does not hold GC after its transaction has ended', async (db, sites) => {
  await db.transaction((tx) => Promise.all(range(300).map((i) => tx.set(i, i))));
  await db.transaction((tx) => tx.list()[Symbol.asyncIterator]().next());
  await db.client.transaction((txn) => txn.scan().next());
  await sites.sleep(10_000);
  assert.deepEqual((await db.client.pd.getGcState()).gcBarriers, []);
});
