/** The counts of every call of the application API. Each measurement has a handle, a namespace and tables of its own. */
import { test } from 'node:test';
import { must } from '@tessera/base';
import { connect, op } from '@tessera/client';
import { type Database, type KvTransaction, open, PermanentJobError, type Queue } from '@tessera/kv';
import { InProcessCluster } from '../support/in-process-cluster.ts';
import { checkCounts, checkManual } from './count-table.ts';
import { type Counts, Sites } from './sites.ts';

/** Calls end before periodic work begins, such as the renewal of a table's definition. */
const RTT_MS = 20;
/** The first requests to a new cluster wait for it. */
const STARTUP_MS = 1000;
const URL = 'tessera://127.0.0.1:2379';

interface Fixture {
  readonly sites: Sites;
  readonly db: Database;
  readonly n: number;
  /** The numbers from 1 to N. */
  readonly ids: number[];
  readonly namespace: string;
  /** Opens a further handle on the same data. */
  another(): Promise<Database>;
  /** Measures `work` instead of the whole row. */
  only(work: () => Promise<unknown>): Promise<void>;
}

type Calls<T> = Record<string, (fixture: Fixture & T) => Promise<unknown>>;

/** `sizes` has the N of the rows for which it is not 2. */
function section<T>(
  name: string,
  prepare: (fixture: Fixture) => Promise<T>,
  calls: Calls<T>,
  sizes: Record<string, number> = {},
): void {
  test(`round trips: no count of "${name}" has risen`, () =>
    Sites.run(async (sites) => {
      await using _cluster = await InProcessCluster.start({
        env: sites.envAt('cluster'),
        api: name.startsWith('Raw') ? 'V2' : 'V1',
      });
      await sites.sleep(STARTUP_MS);
      let runs = 100;
      const rows = Object.entries(calls).map(([call, run]) => ({
        call,
        size: sizes[call] ?? 2,
        async measure(n: number) {
          await using handles = new AsyncDisposableStack();
          const namespace = `n${runs++}`;
          const options = { env: sites.envAt('application'), app: namespace };
          const another = async (): Promise<Database> => handles.use(await open(URL, options));
          let part: Counts | undefined;
          const only: Fixture['only'] = async (work) => {
            part = await sites.measure(work, RTT_MS);
          };
          const ids = Array.from({ length: n }, (_, i) => i + 1);
          const fixture = { sites, db: await another(), n, ids, namespace, another, only };
          const prepared = await prepare(fixture);
          const whole = await sites.measure(() => run({ ...fixture, ...prepared }), RTT_MS);
          return part ?? whole;
        },
      }));
      await checkCounts(name, rows);
    }));
}

/** Makes one call for each ID in a transaction, without awaiting them in between. */
function together({ db, ids }: Fixture, call: (tx: KvTransaction, id: number) => Promise<unknown>): Promise<unknown> {
  return db.transaction((tx) => Promise.all(ids.map((id) => call(tx, id))));
}

async function watching({ only }: Fixture, start: () => AsyncDisposable & { ready: Promise<void> }): Promise<void> {
  await using watches = new AsyncDisposableStack();
  await only(() => watches.use(start()).ready);
}

async function drain(items: AsyncIterable<unknown>): Promise<void> {
  for await (const _ of items);
}

async function transfer(tx: KvTransaction): Promise<void> {
  const [from = 0, to = 0] = await tx.getMany<number>([1, 2]);
  await tx.set(1, from - 1);
  await tx.set(2, to + 1);
}

section(
  'Entries',
  (f) => together(f, (tx, id) => tx.set(id, id)).then(() => ({})),
  {
    '`open`': ({ another }) => another(),
    '`db.close`': ({ db }) => db.close(),
    '`db.get`': ({ db }) => db.get(1),
    '`db.getEntry`': ({ db }) => db.getEntry(1),
    '`db.getMany` of N keys': ({ db, ids }) => db.getMany(ids),
    '`db.list` of N entries': ({ db }) => db.list().toArray(),
    '`db.list`, a page after a cursor': async ({ db, only }) => {
      const { cursor } = await db.list({ limit: 1 }).page();
      await only(() => db.list({ limit: 1, cursor }).page());
    },
    '`db.set`': ({ db }) => db.set(1, 0),
    '`db.set` with a TTL': ({ db }) => db.set(1, 0, { ttlMs: 60_000 }),
    '`db.insert`': ({ db }) => db.insert(0, 0),
    '`db.delete`': ({ db }) => db.delete(1),
    '`db.increment`': ({ db }) => db.increment(1),
    '`db.watch`, until it is ready': (f) => watching(f, () => f.db.watch()),
    '`db.removeExpired` of N entries': async (f) => {
      await together(f, (tx, id) => tx.set(id, id, { ttlMs: 1 }));
      await f.sites.sleep(200);
      await f.only(() => f.db.removeExpired());
    },
    'N concurrent sets': ({ db, ids }) => Promise.all(ids.map((id) => db.set(id, 0))),
    'N concurrent sets, each followed by a listing': ({ db, ids }) =>
      Promise.all(ids.flatMap((id) => [db.set(id, 0), db.list({ limit: 1 }).toArray()])),
    '`db.transaction` that reads once and writes': ({ db }) => db.transaction(transfer),
    '`db.transaction` that reads one key and writes another': ({ db }) =>
      db.transaction(async (tx) => tx.set(0, await tx.get(1))),
    'The same with snapshot isolation': ({ db }) =>
      db.transaction(async (tx) => tx.set(0, await tx.get(1)), { isolation: 'snapshot' }),
    'Transaction with N concurrent gets': (f) => together(f, (tx, id) => tx.get(id)),
    'Transaction with N concurrent increments': (f) => together(f, (tx, id) => tx.increment(id)),
    'Transaction with N concurrent listings': (f) => together(f, (tx, start) => tx.list({ start, limit: 1 }).toArray()),
    'Transaction that writes N values of 10 KB': (f) => together(f, (tx, id) => tx.set(id, new Uint8Array(10_000))),
  },
  {
    '`db.list` of N entries': 100,
    'Transaction with N concurrent gets': 3,
    'Transaction that writes N values of 10 KB': 50,
  },
);

section('Locks', async ({ db }) => ({ lock: await db.lock('held') }), {
  '`db.lock`': ({ db }) => db.lock('free'),
  '`db.tryLock` of a held lock': ({ db }) => db.tryLock('held'),
  '`lock.release`, until a waiting handle has the lock': async ({ sites, lock, another, only }) => {
    const waiting = (await another()).lock('held');
    await sites.sleep(5 * RTT_MS);
    await only(() => Promise.all([lock.release(), waiting]));
  },
  '`lock.check`': ({ lock }) => lock.check(),
  '`lock.renew`': ({ lock }) => lock.renew(),
  '`lock.release`': ({ lock }) => lock.release(),
  'Transaction with N concurrent `tryLock` calls': (f) => together(f, (tx, id) => tx.tryLock(id)),
});

async function bury(queue: Queue): Promise<string> {
  const job = must(await queue.take(), 'a job is due');
  await job.fail(Object.assign(new PermanentJobError('failed'), { stack: '' }));
  return job.id;
}

section(
  'Queues',
  async (f) => {
    const queue = f.db.queue('jobs');
    await together({ ...f, ids: [0, 0, ...f.ids] }, (tx, id) => queue.within(tx).enqueue(id));
    await queue.repeat('hourly', 0, { everyMs: 3_600_000 });
    return { queue, deadId: await bury(queue), job: must(await queue.take(), 'a job is due') };
  },
  {
    '`queue.enqueue`': ({ queue }) => queue.enqueue(0),
    '`queue.enqueue` with a `dedupeKey`': ({ queue }) => queue.enqueue(0, { dedupeKey: 'key' }),
    'Transaction with N concurrent enqueues with a `dedupeKey`': (f) =>
      together(f, (tx, id) => f.queue.within(tx).enqueue(id, { dedupeKey: `${id}` })),
    '`queue.take`': ({ queue }) => queue.take(),
    '`queue.take` from an empty queue': ({ db }) => db.queue('empty').take(),
    '`queue.take` with rate limits, of a job in a group': async ({ queue, only }) => {
      await queue.setRateLimits({ queue: { max: 9, perMs: 1000 }, group: { max: 1, perMs: 1000 } });
      await queue.enqueue(0, { group: 'a', priority: 1 });
      await only(() => queue.take());
    },
    '`queue.consume` of N jobs, one at a time': async ({ queue, n, only }) => {
      await only(async () => {
        const { promise, resolve } = Promise.withResolvers<void>();
        await using _consumer = queue.consume(() => --n === 0 && resolve());
        await promise;
      });
    },
    '`job.ack`': ({ job }) => job.ack(),
    '`job.fail`': ({ job }) => job.fail('failed'),
    '`job.release`': ({ job }) => job.release(),
    '`job.renew`': ({ job }) => job.renew(),
    '`queue.get`': ({ queue, job }) => queue.get(job.id),
    '`queue.list`': ({ queue }) => queue.list(),
    '`queue.counts`': ({ queue }) => queue.counts(),
    '`queue.cancel`': ({ queue, job }) => queue.cancel(job.id),
    '`queue.dead`': ({ queue }) => queue.dead(),
    '`queue.revive`': ({ queue, deadId }) => queue.revive(deadId),
    '`queue.discard`': ({ queue, deadId }) => queue.discard(deadId),
    '`queue.pause`': ({ queue }) => queue.pause(),
    '`queue.resume`': ({ queue, only }) => queue.pause().then(() => only(() => queue.resume())),
    '`queue.isPaused`': ({ queue }) => queue.isPaused(),
    '`queue.repeat`': ({ queue }) => queue.repeat('hourly', 1, { everyMs: 3_600_000 }),
    '`queue.repeats`': ({ queue }) => queue.repeats(),
    '`queue.cancelRepeat`': ({ queue }) => queue.cancelRepeat('hourly'),
    '`db.queues` with N queues': async (f) => {
      await together(f, (tx, id) =>
        f.db
          .queue(id === 1 ? 'jobs' : `${id}`)
          .within(tx)
          .enqueue(0),
      );
      await f.only(() => f.db.queues());
    },
  },
);

const USERS = {
  name: 'users',
  columns: { id: 'int', email: 'text', age: 'int', seen: 'datetime?' },
  primaryKey: 'id',
  generated: { id: 'increment' },
  indexes: { byAge: ['age'] },
  uniqueIndexes: { byEmail: ['email'] },
} as const;
const user = (id: number) => ({ id, email: `${id}@example.com`, age: id });
const newUser = (id: number) => ({ email: `new-${id}@example.com`, age: id });
/** After this time, a handle must read the definition of a table again, and reserves one ID at a time. */
const IDLE_MS = 4200;

async function withUsers({ db, ids }: Fixture) {
  const users = await db.table(USERS);
  await users.insert(ids.map(user));
  return { users };
}

section(
  'Tables',
  withUsers,
  {
    '`table.get`': ({ users }) => users.get(1),
    '`table.get` after a pause': ({ users, sites, only }) => sites.sleep(IDLE_MS).then(() => only(() => users.get(1))),
    '`table.getMany` of N rows': ({ users, ids }) => users.getMany(ids),
    '`table.insert`': ({ users }) => users.insert(user(0)),
    '`table.insert` of N rows': ({ users, ids }) => users.insert(ids.map((id) => user(-id))),
    '`table.insert` with a generated ID': ({ users }) => users.insert(newUser(0)),
    '`table.insert` with a generated ID after a pause': ({ users, sites, only }) =>
      sites.sleep(IDLE_MS).then(() => only(() => users.insert(newUser(0)))),
    'N concurrent inserts with generated IDs': ({ users, ids }) =>
      Promise.all(ids.map((id) => users.insert(newUser(id)))),
    '`table.upsert` of N rows': ({ users, ids }) => users.upsert(ids.map((id) => ({ ...user(id), age: 0 }))),
    '`table.upsert` by a unique index': ({ users }) => users.upsert({ ...user(1), age: 0 }, { onConflict: 'byEmail' }),
    '`table.patch`': ({ users }) => users.patch(1, { age: 0 }),
    '`table.patch` of a unique column': ({ users }) => users.patch(1, { email: 'other' }),
    '`table.delete`': ({ users }) => users.delete(1),
    '`table.watch`, until it is ready': (f) => watching(f, () => f.users.watch()),
    '`query.all` of N rows': ({ users }) => users.all(),
    '`query.all` of N rows by an index': ({ users }) => users.filter({ age: op.gt(0) }).all(),
    '`query.all` of N rows with `include`': ({ users }) => users.include('same', users, { id: 'id' }).all(),
    '`query.first` by a unique index': ({ users }) => users.filter({ email: user(1).email }).first(),
    '`query.page`': ({ users }) => users.page({ limit: 1 }),
    '`query.pages` of N rows': ({ users }) => drain(users.pages()),
    '`query.count`': ({ users }) => users.count(),
    '`query.aggregate`, `query.sum`, `query.avg`, `query.min` and `query.max` together': ({ users }) =>
      Promise.all([
        users.aggregate({ rows: 'count' }),
        users.sum('age'),
        users.avg('age'),
        users.min('age'),
        users.max('age'),
      ]),
    '`query.groupBy`': ({ users }) => users.groupBy('age').aggregate({ rows: 'count' }),
    '`query.explain`': ({ users }) => users.explain(),
    '`query.patch` of N rows': ({ users }) => users.filter({ id: op.gt(0) }).patch({ age: 0 }),
    '`query.delete` of N rows': ({ users }) => users.filter({ id: op.gt(0) }).delete(),
    'Transaction with N concurrent gets of rows': (f) => together(f, (tx, id) => f.users.within(tx).get(id)),
    'Transaction with N concurrent inserts': (f) => together(f, (tx, id) => f.users.within(tx).insert(user(-id))),
    'Transaction with N concurrent inserts with generated IDs': (f) =>
      together(f, (tx, id) => f.users.within(tx).insert(newUser(id))),
    'Transaction with N concurrent updates of a unique column': (f) =>
      together(f, (tx, id) => f.users.within(tx).patch(id, newUser(id))),
    'Transaction with N concurrent upserts by a unique index': (f) =>
      together(f, (tx, id) => f.users.within(tx).upsert({ ...user(id), age: 0 }, { onConflict: 'byEmail' })),
    'Transaction with N concurrent deletes of rows': (f) => together(f, (tx, id) => f.users.within(tx).delete(id)),
  },
  { '`table.insert` of N rows': 100 },
);

const TTL = { column: 'seen' } as const;
const migrationsOf = (ids: number[]) => ids.map((id) => ({ name: `${id}`, up: async () => {} }));

/** N rooms, each with one booking. */
async function withBookings({ db, ids }: Fixture) {
  const rooms = await db.table({ name: 'rooms', columns: { id: 'int' }, primaryKey: 'id' });
  const definition = { columns: { id: 'int', room: 'int', from: 'int', to: 'int' }, primaryKey: 'id' } as const;
  const references = { room: { columns: ['room'], table: 'rooms', onDelete: 'cascade' } } as const;
  const children = await db.table({ ...definition, name: 'children', references });
  const exclusions = { free: { equal: ['room'], range: ['from', 'to'] } } as const;
  const bookings = await db.table({ ...definition, name: 'bookings', exclusions });
  await rooms.insert([0, ...ids].map((id) => ({ id })));
  for (const table of [children, bookings]) await table.insert(ids.map((id) => ({ id, room: id, from: 0, to: 1 })));
  await rooms.delete(0);
  return { rooms, children, bookings, next: (room: number) => ({ id: -room, room, from: 1, to: 2 }) };
}

section('Constraints', withBookings, {
  '`table.insert` of N rows with a reference': ({ children, ids, next }) => children.insert(ids.map(next)),
  '`table.insert` of N rows with an exclusion': ({ bookings, ids, next }) => bookings.insert(ids.map(next)),
  '`query.delete` of N rows with a cascade': ({ rooms }) => rooms.filter({ id: op.gt(0) }).delete(),
  'Transaction with N concurrent inserts with a reference': (f) =>
    together(f, (tx, id) => f.children.within(tx).insert(f.next(id))),
});

section('Schemas', withUsers, {
  '`db.table` that exists': ({ db }) => db.table(USERS),
  '`db.table` that is new': ({ db }) => db.table({ ...USERS, name: 'new' }),
  '`db.tables`': ({ db }) => db.tables(),
  '`db.migrate` with N migrations that are applied already': ({ db, ids, only }) =>
    db.migrate(migrationsOf(ids)).then(() => only(() => db.migrate(migrationsOf(ids)))),
  '`db.migrate` with one new, empty migration': ({ db }) => db.migrate(migrationsOf([1])),
  '`db.migrations`': ({ db }) => db.migrations(),
  '`table.describe`': ({ users }) => users.describe(),
  '`table.check`': ({ users }) => users.check(),
  '`table.renameColumn`': ({ users }) => users.renameColumn('age', 'years'),
  '`table.renameIndex`': ({ users }) => users.renameIndex('byAge', 'byYears'),
  '`table.makeNullable`': ({ users }) => users.makeNullable('age'),
  '`table.dropColumn`': ({ users }) => users.dropColumn('seen'),
  '`table.setTtl`': ({ users }) => users.setTtl(TTL),
  '`table.dropTtl`': ({ users, only }) => users.setTtl(TTL).then(() => only(() => users.dropTtl())),
  '`table.deleteExpired` of N rows': async ({ users, ids, only }) => {
    await users.setTtl(TTL);
    await users.upsert(ids.map((id) => ({ ...user(id), seen: new Date(1000) })));
    await only(() => users.deleteExpired());
  },
  // A table that has been written also waits for the leases of other clients, which is a time and not a count.
  '`table.dropIndex` of an unused table': ({ db, only }) =>
    db.table({ ...USERS, name: 'new' }).then((table) => only(() => table.dropIndex('byAge'))),
  '`table.drop` of an unused table': ({ db, only }) =>
    db.table({ ...USERS, name: 'new' }).then((table) => only(() => table.drop())),
});

function keysOf({ db, ids, namespace }: Fixture) {
  const keys = ids.map((id) => `${namespace}/${id}`);
  const pairs = keys.map((key) => [key, 'value'] as const);
  const range = { start: `${namespace}/`, end: `${namespace}0` };
  return { client: db.client, raw: db.client.raw, key: `${namespace}/1`, keys, pairs, range };
}

section('Raw key-value API', (f) => f.db.client.raw.batchPut(keysOf(f).pairs).then(() => keysOf(f)), {
  '`connect`': async ({ sites }) =>
    (await connect({ pdEndpoints: ['127.0.0.1:2379'], env: sites.envAt('application') })).close(),
  '`raw.get`': ({ raw, key }) => raw.get(key),
  '`raw.getTtl`': ({ raw, key }) => raw.getTtl(key),
  '`raw.compareAndDelete`': ({ raw, key }) => raw.compareAndDelete(key, 'value'),
  '`raw.put`': ({ raw, key }) => raw.put(key, 'other'),
  '`raw.delete`': ({ raw, key }) => raw.delete(key),
  '`raw.compareAndSwap`': ({ raw, key }) => raw.compareAndSwap(key, 'value', 'other'),
  '`raw.atomic` with N puts': ({ raw, keys }) =>
    keys.reduce((batch, key) => batch.put(key, 'other'), raw.atomic()).commit(),
  '`raw.batchGet` of N keys': ({ raw, keys }) => raw.batchGet(keys),
  '`raw.batchPut` of N keys': ({ raw, pairs }) => raw.batchPut(pairs),
  '`raw.batchDelete` of N keys': ({ raw, keys }) => raw.batchDelete(keys),
  '`raw.scan` of N keys': ({ raw, range }) => drain(raw.scan(range)),
  '`raw.batchScan` of N ranges': ({ raw, keys }) =>
    raw.batchScan(
      keys.map((prefix) => ({ prefix })),
      1,
    ),
  '`raw.checksum`': ({ raw, range }) => raw.checksum(range),
  '`raw.deleteRange`': ({ raw, range }) => raw.deleteRange(range.start, range.end),
  '`raw.watch`, until it is ready': (f) => watching(f, () => f.raw.watch(f.range)),
});

section(
  'Transactions of the client',
  async (f) => {
    const given = keysOf(f);
    const { client, pairs } = given;
    await client.transaction((txn) => txn.batchPut(pairs));
    return { ...given, txn: await client.begin(), locking: await client.begin({ pessimistic: true }) };
  },
  {
    '`client.resolveLocks`': ({ client }) => client.resolveLocks(),
    '`client.gc`': ({ client }) => client.gc(),
    '`client.begin`': ({ client }) => client.begin(),
    '`client.snapshot`': ({ client }) => client.snapshot(),
    '`client.transaction` that writes N keys': ({ client, pairs }) => client.transaction((txn) => txn.batchPut(pairs)),
    '`client.deleteRange`': ({ client, range }) => client.deleteRange(range.start, range.end),
    '`client.watch`, until it is ready': (f) => watching(f, () => f.client.watch(f.range)),
    '`txn.get`': ({ txn, key }) => txn.get(key),
    '`txn.batchGet` of N keys': ({ txn, keys }) => txn.batchGet(keys),
    '`txn.scan` of N keys': ({ txn, range }) => drain(txn.scan(range)),
    '`txn.put`, `txn.insert` and `txn.delete`': ({ txn, key }) =>
      Promise.all([txn.put(key, 'other'), txn.delete(key), txn.insert(key, 'new')]),
    '`txn.getForUpdate` of a key that it has written': ({ txn, key }) =>
      txn.put(key, 'other').then(() => txn.getForUpdate(key)),
    '`txn.commit` of N keys': ({ txn, pairs }) => txn.batchPut(pairs).then(() => txn.commit()),
    'Pessimistic `txn.batchGetForUpdate` of N keys': ({ locking, keys }) => locking.batchGetForUpdate(keys),
    'Pessimistic `txn.getForUpdate` of a key that it has written': ({ locking, key, only }) =>
      locking.put(key, 'other').then(() => only(() => locking.getForUpdate(key))),
    'Pessimistic `txn.batchGetForShare` of N keys': ({ locking, range, keys, only }) =>
      locking.put(range.start, 'primary').then(() => only(() => locking.batchGetForShare(keys))),
    'Pessimistic `txn.lockKeys` of N keys, and `txn.rollback`': ({ locking, keys }) =>
      locking.lockKeys(keys).then(() => locking.rollback()),
    'N concurrent pessimistic puts': ({ locking, keys }) => Promise.all(keys.map((key) => locking.put(key, 'other'))),
  },
);

test('round trips: the manual has the counts of the table', checkManual);
