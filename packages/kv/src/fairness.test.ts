/** No waiter starves: neither a call that waits for a lock, nor a large transaction among small ones. */
import assert from 'node:assert/strict';
import { Prng } from '@tessera/base';
import { type Database, KeyExistsError, LockTimeoutError, op } from './index.ts';
import { startScenarios } from './testing/scenarios.ts';

const { cluster, pause, scenario } = await startScenarios();
const { clock } = cluster.env;
const range = (count: number): number[] => Array.from({ length: count }, (_, i) => i);

scenario('lock: handles take turns, however eager they are and however many calls they have', async (db, another) => {
  const [second, third] = [await another(), await another()];
  const owners: string[] = [];
  const work = async (handle: Database, name: string): Promise<void> => {
    while (owners.length < 30) {
      await using _lock = name === 'polls' ? await handle.tryLock('l') : await handle.lock('l');
      if (_lock !== undefined) owners.push(name);
      await pause(100);
    }
  };
  await Promise.all([...range(5).map(() => work(db, 'a')), work(second, 'b'), work(third, 'c'), work(db, 'polls')]);
  for (let i = 3; i < 27; i++) assert.deepEqual(owners.slice(i, i + 3).sort(), ['a', 'b', 'c'], owners.join());
});

scenario('lock: waiters are served in the order of their calls, also after a long hold', async (db, another) => {
  const held = await db.lock('l');
  const served: number[] = [];
  const waits: Promise<unknown>[] = [];
  for (const i of range(4)) {
    waits.push((await another()).lock('l').then((lock) => lock.release().then(() => served.push(i))));
    await pause(100);
  }
  await pause(10_000);
  await held.release();
  await Promise.all(waits);
  assert.deepEqual(served, range(4));
});

scenario('lock: a waiter that leaves delays no other call, and one that crashes only briefly', async (db, another) => {
  const aborting = new AbortController();
  const leave: ((waiter: Database) => Promise<unknown>)[] = [
    (waiter) => assert.rejects(waiter.lock('l', { waitMs: 500 }), LockTimeoutError),
    (waiter) =>
      Promise.all([
        assert.rejects(waiter.lock('l', { signal: aborting.signal }), { name: 'AbortedError' }),
        pause(500).then(() => aborting.abort()),
      ]),
    (waiter) =>
      Promise.all([assert.rejects(waiter.lock('l'), { name: 'ClosedError' }), pause(500).then(() => waiter.close())]),
  ];
  let held = await db.lock('l');
  for (const wait of leave) {
    await wait(await another());
    await held.release();
    held = (await db.tryLock('l')) ?? assert.fail('a waiter was left behind');
  }
  const crashing = await another();
  crashing.lock('l').catch(() => {});
  await pause(500);
  cluster.crash(crashing);
  await held.release();
  assert.equal(await db.tryLock('l'), undefined);
  await db.lock('l', { waitMs: 3500 });
});

/** Starts a write every 10 ms without waiting for the last one, until `work` ends. Returns the number of writes. */
async function besideWrites(write: (draw: number) => Promise<unknown>, work: Promise<unknown>): Promise<number> {
  const random = new Prng(1);
  const writes: Promise<unknown>[] = [];
  let isDone = false;
  const done = work.finally(() => {
    isDone = true;
  });
  done.catch(() => {});
  for (; !isDone; await pause(10)) writes.push(write(random.int(0, 2 ** 30)));
  await Promise.all([done, ...writes]);
  return writes.length;
}

for (const where of ['the same handle', 'another handle']) {
  scenario(`transaction: one over 2,000 rows commits beside small writes of ${where}`, async (db, another) => {
    const columns = { id: 'int', n: 'int' } as const;
    const definition = {
      name: where.replaceAll(' ', '_'),
      columns,
      primaryKey: 'id',
      indexes: { byN: ['n'] },
    } as const;
    const writer = where === 'another handle' ? await another() : db;
    const [table, writersTable] = [await db.table(definition), await writer.table(definition)];
    await table.insert(range(2000).map((id) => ({ id, n: 0 })));
    let attempts = 0;
    const large = db.transaction(async (tx) => {
      assert.ok(++attempts <= 5, 'the transaction starves');
      const rows = await table.within(tx).all();
      await pause(200);
      await table.within(tx).upsert(rows.map(({ id, n }) => ({ id, n: n + 1000 })));
    });
    const add = (id: number): Promise<unknown> =>
      writer.transaction(async (tx) => {
        const { n } = (await writersTable.within(tx).get(id)) ?? assert.fail();
        await writersTable.within(tx).upsert({ id, n: n + 1 });
      });
    const writes = await besideWrites((draw) => add(draw % 2000), large);
    const rows = await table.all();
    assert.equal(
      rows.reduce((sum, { n }) => sum + n, 0),
      2000 * 1000 + writes,
    );
    assert.equal(await table.filter({ n: op.gte(0) }).count(), 2000);
  });
}

scenario(
  'transaction: overlapping large ones and a serializable scan all commit, and lose no write',
  async (db, another) => {
    const [writer, rival, scanner] = [await another(), await another(), await another()];
    const addTo = (handle: Database, keys: readonly number[]): Promise<void> =>
      handle.transaction(
        async (tx) => {
          await pause(100);
          for (const key of keys) await tx.increment(['n', key]);
        },
        { maxAttempts: 10 },
      );
    await addTo(db, range(150));
    const scan = scanner.transaction(
      async (tx) => {
        const entries = await tx.list({ prefix: ['n'] }).toArray();
        await pause(100);
        await tx.set('count', entries.length);
      },
      { isolation: 'serializable', maxAttempts: 10 },
    );
    const large = Promise.all([addTo(db, range(100)), addTo(rival, range(150).slice(50)), scan]);
    const writes = await besideWrites((draw) => writer.increment(['n', draw % 150]), large);
    const entries = await db.list<number>({ prefix: ['n'] }).toArray();
    assert.equal(
      entries.reduce((sum, { value }) => sum + value, 0),
      350 + writes,
    );
  },
);

/** Makes a transaction over 100 keys lose twice, and then runs `locked` in its third attempt. */
async function withLockedKeys(
  db: Database,
  rival: Database,
  locked: (tx: Parameters<Parameters<Database['transaction']>[0]>[0]) => Promise<unknown>,
): Promise<number> {
  let attempts = 0;
  await db.transaction(async (tx) => {
    for (const key of range(100)) await tx.increment(['n', key]);
    if (++attempts <= 2) await rival.set(['n', attempts], 0);
    if (attempts === 3) await locked(tx);
  });
  return attempts;
}

scenario('pessimistic retry: conflicts are detected on other keys and after a lost lock', async (db, another) => {
  const rival = await another();
  assert.equal(await withLockedKeys(db, rival, (tx) => tx.insert('new', 1)), 3);
  await assert.rejects(
    withLockedKeys(db, rival, (tx) => tx.insert('new', 2)),
    KeyExistsError,
  );
  const other = await withLockedKeys(db, rival, (tx) => Promise.all([tx.set('other', 1), rival.set('other', 2)]));
  assert.deepEqual([other, await db.get('other')], [4, 2]);
  const beganMs = clock.monotonicMs();
  assert.equal(await withLockedKeys(db, rival, () => rival.set(['n', 50], 1000)), 4);
  assert.deepEqual([await db.get(['n', 50]), clock.monotonicMs() - beganMs < 5000], [1001, true]);
});

scenario('pessimistic retry: the keys of a crashed process become writable again', async (db, another) => {
  const crashing = await another();
  await assert.rejects(withLockedKeys(crashing, db, async () => cluster.crash(crashing)));
  const beganMs = clock.monotonicMs();
  await db.transaction((tx) => Promise.all(range(100).map((key) => tx.increment(['n', key]))));
  assert.deepEqual([await db.get(['n', 50]), clock.monotonicMs() - beganMs < 5000], [1, true]);
});
