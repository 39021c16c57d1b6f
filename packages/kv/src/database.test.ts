import assert from 'node:assert/strict';
import { tracingChannel } from 'node:diagnostics_channel';
import { test } from 'node:test';
import { sleep } from '@tessera/env';
import { withTime } from '@tessera/env/memory';
import * as v from 'valibot';
import {
  type Database,
  KeyExistsError,
  LeaseLostError,
  LockTimeoutError,
  type OpenOptions,
  op,
  open,
  type Span,
} from './index.ts';
import { startScenarios } from './testing/scenarios.ts';
import { VirtualCluster } from './testing/virtual-cluster.ts';

const { cluster, pause, scenario } = await startScenarios();

scenario('options: unknown and invalid ones are rejected with advice', async (db) => {
  await assert.rejects(db.set('a', 1, { ttl: 5 } as never), /no option "ttl"; did you mean "ttlMs"/);
  await assert.rejects(db.set('a', 1, 5 as never), /expected an object with options, not 5/);
  await assert.rejects(db.set('a', 1, { ttlMs: Number.NaN }), /ttlMs must be a number of milliseconds/);
  await assert.rejects(db.set([], 1), /at least one part/);
  await assert.rejects(db.get('x'.repeat(5000)), /the limit is 4096/);
  await assert.rejects(db.get('a', { forUpdate: true }), /needs a transaction/);
  assert.throws(() => db.list({ prefix: 'user:' as never }), /prefix must be an array/);
  assert.throws(() => db.list({ prefix: ['a'], start: [5] }), /start \[ 5 \] must be a whole key/);
  assert.throws(() => db.list({ cursor: 'nonsense' }), /invalid cursor/);
  assert.throws(() => db.queue('q', { maxAtempts: 1 } as never), /did you mean "maxAttempts"/);
  await db.set('text', 'x');
  await assert.rejects(db.increment('text'), /is 'x', which is not a number/);
  await db.set('large', Number.MAX_SAFE_INTEGER);
  await assert.rejects(db.increment('large'), /use a bigint counter/);
  assert.equal(await db.increment('big', 2n ** 70n), 2n ** 70n);
});

scenario('collection: the schema types and validates writes', async (db) => {
  const schema = v.object({ name: v.string(), role: v.optional(v.string(), 'reader') });
  const users = db.collection('users', { schema, ttlMs: 1000 });
  await users.set(1, { name: 'Ada' });
  const role: string | undefined = (await users.get(1))?.role;
  assert.equal(role, 'reader');
  // @ts-expect-error The name must be a string.
  await assert.rejects(users.set(2, { name: 5 }), /\[ 'users', 2 \] does not match the schema: name: Invalid type/);
  const slow = db.collection('slow', {
    schema: v.pipeAsync(
      v.number(),
      v.checkAsync(async (n) => n < 2, 'too many'),
    ),
  });
  await slow.increment('n');
  await assert.rejects(slow.increment('n'), /too many/);
  assert.deepEqual(
    (await users.list().toArray()).map(({ key }) => key),
    [[1]],
  );
  await pause(1000);
  assert.equal(await db.get(['users', 1]), undefined);
});

scenario('transaction: overlapping calls are ordered, and a failure writes nothing', async (db) => {
  assert.deepEqual(
    await db.transaction((tx) => Promise.all([tx.increment('n'), tx.increment('n'), tx.get('n')])),
    [1, 2, 2],
  );
  const table = await db.table({ name: 'rows', columns: { id: 'int' }, primaryKey: ['id'] });
  const failing = db.transaction(async (tx) => {
    await table.within(tx).insert({ id: 1 });
    await db.queue('q').within(tx).enqueue('job');
    await tx.tryLock('lock');
    await tx.insert('n', 0);
  });
  await assert.rejects(failing, KeyExistsError);
  assert.deepEqual([await table.count(), await db.queue('q').take()], [0, undefined]);
  assert.ok(await db.tryLock('lock'));
  const leaked = await db.transaction((tx) => {
    void tx.increment('n');
    return tx;
  });
  assert.equal(await db.get('n'), 3);
  await assert.rejects(leaked.set('n', 0), /await every call/);
  await Promise.all(Array.from({ length: 100 }, () => db.increment('n')));
  assert.equal(await db.get('n'), 103);
});

scenario('order: overlapping calls on a row or a lock take effect in call order', async (db) => {
  const table = await db.table({ name: 'ordered', columns: { id: 'int', n: 'int' }, primaryKey: 'id' });
  const abort = new AbortController();
  const results = Promise.all([
    table.upsert([
      { id: 1, n: 1 },
      { id: 2, n: 1 },
    ]),
    table.delete(1, { signal: abort.signal }).catch((error: Error) => error.name),
    table.patch(1, { n: op.increment(1) }),
    table.get(1),
    table.delete(2),
    table.insert({ id: 2, n: 7 }),
    table.getMany([2]),
  ]);
  abort.abort();
  assert.deepEqual(await results, [
    undefined,
    'AbortedError',
    true,
    { id: 1, n: 2 },
    true,
    undefined,
    [{ id: 2, n: 7 }],
  ]);
  void (await db.lock('l')).release();
  assert.ok(await db.tryLock('l'));
});

scenario('order: a schema may read the key whose value it validates', async (db) => {
  const grows = v.checkAsync(async (n: number) => {
    await pause(10);
    return n > ((await db.get<number>(['growing', 1])) ?? 0);
  });
  const growing = db.collection('growing', { schema: v.pipeAsync(v.number(), grows) });
  await growing.set(1, 5);
  assert.equal(await growing.increment(1), 6);
});

scenario('transaction: forUpdate prevents write skew', async (db) => {
  const claim = (mine: string, other: string): Promise<void> =>
    db.transaction(async (tx) => {
      if ((await tx.get(other, { forUpdate: true })) === undefined) await tx.set(mine, true);
    });
  await Promise.all([claim('a', 'b'), claim('b', 'a')]);
  assert.equal((await db.list().toArray()).length, 1);
});

scenario('list: a long iteration reads one snapshot', async (db) => {
  await db.transaction((tx) => Promise.all(Array.from({ length: 300 }, (_, i) => tx.set(['k', i], i))));
  let count = 0;
  for await (const { value } of db.list({ prefix: ['k'] })) {
    if (count === 0) await db.delete(['k', 299]);
    assert.equal(value, count++);
  }
  assert.equal(count, 300);
});

scenario('ttl: the timestamp decides, not the clock of the process', async (db) => {
  const { clock } = cluster.env;
  const wrong = { wallMs: () => 0, monotonicMs: () => clock.monotonicMs(), setTimer: clock.setTimer.bind(clock) };
  await using skewed = await cluster.open({ app: 'skew', env: { ...cluster.env, clock: wrong } });
  await skewed.set('a', 1, { ttlMs: 500 });
  assert.equal(await skewed.get('a'), 1);
  await pause(500);
  assert.equal(await skewed.get('a'), undefined);
  await db.set('a', 1, { ttlMs: 100 });
  await db.transaction(async (tx) => {
    await pause(200);
    assert.deepEqual([await tx.get('a'), await tx.outside(() => db.get('a'))], [1, undefined]);
  });
});

const SESSIONS = {
  name: 'sessions',
  columns: { id: 'int', token: 'text', at: 'datetime' },
  primaryKey: 'id',
  uniqueIndexes: { byToken: ['token'] },
  ttl: { column: 'at', seconds: 2 },
} as const;
const DAY_MS = 86_400_000;

scenario('ttl: rows expire at the same time for clients whose clocks are wrong', async () => {
  const { clock } = cluster.env;
  for (const skewMs of [DAY_MS, -DAY_MS]) {
    const wrong = {
      wallMs: () => clock.wallMs() + skewMs,
      monotonicMs: () => clock.monotonicMs(),
      setTimer: clock.setTimer.bind(clock),
    };
    await using db = await cluster.open({ env: { ...cluster.env, clock: wrong } });
    const table = await db.table(SESSIONS);
    const row = { id: 1, token: 't', at: new Date(clock.wallMs()) };
    const seen = () => Promise.all([table.get(1), table.filter({ token: 't' }).first(), table.count()]);
    await table.insert(row);
    await assert.rejects(table.insert({ ...row, id: 2 }), { name: 'DuplicateRowError' });
    assert.deepEqual([await table.deleteExpired(), await seen()], [0, [row, row, 1]]);
    await pause(2000);
    assert.deepEqual(await seen(), [undefined, undefined, 0]);
  }
});

scenario('ttl: the locks of a client whose clock is behind stay alive', async (db) => {
  const { clock } = cluster.env;
  const wrong = { wallMs: () => 0, monotonicMs: () => clock.monotonicMs(), setTimer: clock.setTimer.bind(clock) };
  await using slow = await cluster.open({ env: { ...cluster.env, clock: wrong } });
  const txn = await slow.client.begin({ pessimistic: true });
  await txn.put('held', '');
  await pause(25_000);
  await db.client.resolveLocks();
  await txn.commit();
});

scenario('scan: a transaction of the client does not see the writes of its loop', async ({ client }) => {
  await client.transaction((txn) => txn.batchPut(['s/a', 's/b', 's/c'].map((key) => [key, 'old'])));
  await using txn = await client.begin();
  await txn.put('s/d', 'own');
  const seen: string[] = [];
  for await (const { value } of txn.scan({ prefix: 's/', pageSize: 1 })) {
    seen.push(Buffer.from(value).toString());
    await Promise.all([txn.delete('s/c'), txn.put('s/d', 'new'), txn.put('s/e', 'new')]);
  }
  assert.deepEqual(seen, ['old', 'old', 'old', 'own']);
});

for (const location of ['/ahead', 'tessera://127.0.0.1']) {
  test(`ttl: after the clock of ${location} was a day ahead, nothing expires early or stops expiring`, async (t) => {
    const warn = t.mock.method(process, 'emitWarning', () => {});
    await using own = await VirtualCluster.start();
    const { env } = own;
    const visit = <T>(work: (db: Database) => Promise<T>): Promise<T> =>
      own.run(open(location, { env }).then((db) => work(db).finally(() => db.close())));
    env.clock.setWallMs(env.clock.wallMs() + DAY_MS);
    await visit((db) => db.set('a', 1));
    env.clock.setWallMs(env.clock.wallMs() - DAY_MS);
    await visit(async (db) => {
      const table = await db.table(SESSIONS);
      await table.insert({ id: 1, token: 't', at: new Date(env.clock.wallMs()) });
      await Promise.all([db.set('short', 1, { ttlMs: 2000 }), db.set('long', 1, { ttlMs: 10_000 })]);
      await sleep(env.clock, 1500);
      assert.deepEqual([await table.deleteExpired(), await table.count(), await db.get('short')], [0, 1, 1]);
      await sleep(env.clock, 600);
      assert.deepEqual([await table.count(), await db.get('short')], [0, undefined]);
    });
    assert.equal(warn.mock.callCount(), 1);
    assert.match(String(warn.mock.calls[0]?.arguments[0]), /864\d\d s ahead of its clock/);
    await own.run(sleep(env.clock, 9000), 100);
    assert.equal(await visit((db) => db.get('long')), undefined);
  });
}

scenario('watch: reports sets, deletions and expiry, and resumes', async (db) => {
  const watch = db.watch({ prefix: ['w'] });
  await using single = db.watch({ key: ['w', 1] });
  await Promise.all([watch.ready, single.ready]);
  await db.set(['w', 1, 'child'], 'a', { ttlMs: 100 });
  await db.delete(['w', 'absent']);
  await db.set(['w', 1], 'b');
  await db.delete(['w', 1]);
  assert.equal((await watch.next()).value?.kind, 'set');
  await watch.close();
  assert.deepEqual((await single.next()).value, { kind: 'set', key: ['w', 1], value: 'b', previous: undefined });
  const changes = [];
  for await (const change of db.collection('w').watch({ from: watch.token })) if (changes.push(change) === 3) break;
  assert.deepEqual(changes, [
    { kind: 'set', key: [1], value: 'b', previous: undefined },
    { kind: 'delete', key: [1], previous: 'b' },
    { kind: 'expire', key: [1, 'child'] },
  ]);
});

scenario('lock: it is renewed until its owner crashes, and a takeover fences the old owner', async (db, another) => {
  const owner = await another();
  const first = await owner.lock('l', { leaseMs: 300 });
  await assert.rejects(db.lock('l', { waitMs: 1000 }), LockTimeoutError);
  // Renewals do not conflict with a transaction that checked the lock.
  await owner.transaction(
    (tx) =>
      first
        .within(tx)
        .check()
        .then(() => pause(500)),
    { maxAttempts: 1 },
  );
  cluster.crash(owner);
  const second = await db.lock('l', { leaseMs: 300, autoRenew: false });
  assert.ok(second.token > first.token && first.signal.aborted);
  const fenced = db.transaction(async (tx) => {
    await second.within(tx).check();
    await tx.set('guarded', true);
    await tx.outside(() => db.lock('l'));
  });
  await assert.rejects(fenced, LeaseLostError);
  assert.deepEqual(
    [await db.get('guarded'), await second.release(), await db.tryLock('l')],
    [undefined, false, undefined],
  );
});

scenario('queue: delays, retries, lost leases and dead jobs', async (db) => {
  const queue = db.queue<string>('q', { leaseMs: 300, maxAttempts: 3, backoffMs: 200 });
  const id = await queue.enqueue('late', { delayMs: 100 });
  assert.equal(await queue.take(), undefined);
  await pause(100);
  const first = await queue.take();
  assert.deepEqual([first?.id, first?.value, await queue.take()], [id, 'late', undefined]);
  await pause(300);
  const second = await queue.take();
  await assert.rejects(async () => await first?.ack(), LeaseLostError);
  await second?.fail(new Error('no'));
  await pause(300);
  assert.equal(await queue.take(), undefined);
  await pause(100);
  assert.equal((await queue.take())?.attempt, 3);
  await pause(300);
  assert.equal(await queue.take(), undefined);
  const error = 'the lease expired before the job was acknowledged';
  const failedAt = (await queue.get(id))?.failedAt ?? assert.fail('no time of the failure');
  assert.deepEqual(await queue.dead(), [{ id, value: 'late', attempts: 3, error, failedAt }]);
  assert.deepEqual([await queue.revive(id), await queue.discard(id), (await queue.take())?.attempt], [true, false, 1]);
});

scenario('queue: a consumer takes jobs in order, renews their leases and reports failures', async (db) => {
  const queue = db.queue<number>('q', { leaseMs: 150, maxAttempts: 1 });
  for (const n of [1, 2, 3]) await queue.enqueue(n);
  const seen: number[] = [];
  const handler = async ({ value }: { value: number }): Promise<void> => {
    seen.push(value);
    await pause(400);
    if (value === 2) throw new Error('bad job');
  };
  const consumer = queue.consume(handler, { concurrency: 2 });
  await pause(200);
  assert.deepEqual(seen, [1, 2]);
  await pause(400);
  await consumer.stop();
  assert.deepEqual(seen, [1, 2, 3]);
  assert.deepEqual(
    (await queue.dead()).map(({ value, error }) => [value, error]),
    [[2, 'Error: bad job']],
  );
  assert.equal(cluster.errors.splice(0).length, 1);
});

scenario('tracing: each operation is a span', async (db) => {
  const events: string[] = [];
  const note = (name: string) => (span: Span) => void events.push(`${name} ${span.operation} ${span.key ?? ''}`.trim());
  const subscribers = { start: note('start'), asyncEnd: note('end'), error: note('error') } as never;
  tracingChannel('tessera-kv').subscribe(subscribers);
  await db.transaction((tx) => tx.set(['a', 1], 1));
  await assert.rejects(db.insert(['a', 1], 1));
  tracingChannel('tessera-kv').unsubscribe(subscribers);
  const transaction = ['start transaction', 'start set a,1', 'end set a,1', 'end transaction'];
  assert.deepEqual(events, [...transaction, 'start insert a,1', 'error insert a,1', 'end insert a,1']);
});

scenario('ids: they are UUIDs that increase within a millisecond', async (db) => {
  const ids = Array.from({ length: 5000 }, () => db.newId());
  assert.deepEqual([...new Set(ids)].sort(), ids);
  assert.match(ids[0] ?? '', /^[\da-f]{8}-[\da-f]{4}-7[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/);
});

test('gc: an embedded database is collected by default, and a cluster only on request', async () => {
  const { env } = cluster;
  const collects = async (location: string, options: OpenOptions): Promise<boolean> => {
    let ts: bigint;
    {
      await using db = await open(location, { env, ...options });
      ({ ts } = await db.client.snapshot());
    }
    env.clock.setWallMs(env.clock.wallMs() + 3_600_000);
    await using db = await open(location, { env, ...options });
    await pause(100);
    return (await db.client.pd.getGcSafePoint()) > ts;
  };
  assert.equal(await cluster.run(collects('/collected', {})), true);
  for (const keepVersionsMs of [Infinity, 86_400_000]) {
    assert.equal(await cluster.run(collects('/collected', { keepVersionsMs })), false);
    assert.equal(await cluster.run(collects('/collected', {})), false, 'the directory has recorded the option');
  }
  assert.equal(await cluster.run(collects('/collected', { keepVersionsMs: 600_000 })), true);
  assert.equal(await cluster.run(collects('/collected', {})), true);
  assert.equal(await cluster.run(collects('tessera://127.0.0.1', {})), false);
  assert.equal(await cluster.run(collects('tessera://127.0.0.1', { keepVersionsMs: 600_000 })), true);
});

test('ttl: a run that closes at once still removes the expired entries', async () => {
  const { env } = cluster;
  const runs = async (): Promise<number> => {
    const first = await open('/short-runs', { env });
    await first.transaction(async (tx) => {
      for (let i = 0; i < 300; i++) await tx.set([i], i, { ttlMs: 60_000 });
    });
    await first.close();
    env.clock.setWallMs(env.clock.wallMs() + 3_600_000);
    await (await open('/short-runs', { env })).close();
    // Another namespace does not sweep these entries.
    await using db = await open('/short-runs', { env, app: 'other' });
    let keys = 0;
    for await (const _ of (await db.client.snapshot()).scan()) keys++;
    return keys;
  };
  assert.equal(await withTime(env.clock, runs(), 1), 0);
});
