/** Runs drawn transactions twice: once with overlapping calls, and once awaiting each call. The results must be equal. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { connect } from '@tessera/client';
import { Sites } from '../../../tests/distance/sites.ts';
import { InProcessCluster } from '../../../tests/support/in-process-cluster.ts';
import { type Database, type KvTransaction, op, open } from './index.ts';

const USERS = {
  name: 'users',
  columns: { id: 'int', email: 'text?', n: 'int', until: 'datetime?' },
  primaryKey: 'id',
  generated: { id: 'increment' },
  indexes: { byN: ['n'] },
  uniqueIndexes: { byEmail: ['email'] },
  ttl: { column: 'until' },
} as const;
const range = (count: number): number[] => Array.from({ length: count }, (_, i) => i);

function scenario(
  title: string,
  work: (sites: Sites, openAs: (namespace: string) => Promise<Database>) => Promise<void>,
): void {
  test(`overlapping calls: ${title}`, () =>
    Sites.run(async (sites) => {
      await using parts = new AsyncDisposableStack();
      parts.use(await InProcessCluster.start({ env: sites.envAt('cluster') }));
      const env = sites.envAt('application');
      await work(sites, async (namespace) =>
        parts.use(await open('tessera://127.0.0.1:2379', { env, app: namespace })),
      );
    }));
}

/** Returns a function that makes the next call. Few keys and values make most calls depend on earlier ones. */
async function drawCalls(db: Database, random: Prng): Promise<(tx: KvTransaction) => Promise<unknown>> {
  const table = await db.table(USERS);
  const key = (): number => random.int(0, 5);
  const id = (): number => random.int(0, 12) - 6;
  const email = (): string | null => random.pick([...'abcdefgh', null]);
  const row = () => ({ email: email(), n: key(), until: random.pick([null, null, null, new Date(1000)]) });
  // A positive explicit ID advances the sequence as soon as its call is made.
  const keyedRow = () => ({ ...row(), id: -key() });
  const returning = true;
  return (tx) => {
    const [users, jobs] = [table.within(tx), db.queue('jobs').within(tx)];
    return random.pick<() => Promise<unknown>>([
      () => tx.get(key(), { forUpdate: random.pick([true, false]) }),
      () => tx.getMany([key(), key()]),
      () => tx.set(key(), random.pick([1, 2, 'not a number']), random.pick([{}, { ttlMs: 1e9 }])),
      () => tx.insert(key(), key()),
      () => tx.increment(key()),
      () => tx.delete(key()),
      async () => (await tx.list({ start: key(), limit: 1 + key() }).toArray()).map(({ key, value }) => [key, value]),
      async () => (await tx.tryLock(random.int(0, 10), { leaseMs: 1e9 })) !== undefined,
      // The end of a job's ID counts the jobs of its transaction.
      async () => (await jobs.enqueue(key(), { dedupeKey: email() ?? undefined })).slice(-6),
      () => users.insert(row(), { returning }),
      () => users.insert([keyedRow(), row()], { returning }),
      () => users.upsert(keyedRow(), { returning }),
      () => users.upsert([row(), row()], { onConflict: 'byEmail', returning }),
      () => users.patch(id(), { email: email(), n: op.increment(1) }, { returning }),
      () => users.delete(id(), { returning }),
      () => users.getMany([id(), id()]),
      () => users.filter({ n: key() }).all(),
      () => users.filter({ n: key() }).delete(),
    ])();
  };
}

scenario('drawn transactions have the results of their serial execution', async (sites, openAs) => {
  const run = async (seed: number, overlaps: boolean): Promise<unknown[]> => {
    await using db = await openAs(`${seed}-${overlaps}`);
    const random = new Prng(seed);
    const call = await drawCalls(db, random);
    const results: Promise<unknown>[] = [];
    sites.rttMs = overlaps ? 2 : 0;
    for (const isolation of ['snapshot', 'serializable', 'snapshot', 'snapshot'] as const) {
      const program = async (tx: KvTransaction): Promise<void> => {
        for (const _ of range(40)) {
          results.push(call(tx).catch((error: Error) => String(error).replace(`${seed}-${overlaps}`, '')));
          const awaited = random.float() < 0.15 ? results.at(-random.int(1, 10)) : undefined;
          if (!overlaps || awaited !== undefined) await (overlaps ? awaited : results.at(-1));
        }
        await Promise.all(results);
      };
      await db.transaction(program, { isolation, maxAttempts: 1 });
    }
    const users = await db.table('users');
    assert.ok((await users.check()).ok);
    return await Promise.all([...results, users.all(), db.getMany(range(6)), db.queue('jobs').counts()]);
  };
  for (const seed of range(Number(process.env['KV_SEEDS'] ?? 2)))
    assert.deepEqual(await run(seed, true), await run(seed, false), `seed ${seed}`);
});

scenario(
  'a key that was read ahead is validated, and is not read if an earlier call writes it',
  async (sites, openAs) => {
    const [db, rival] = [await openAs('n'), await openAs('n')];
    let attempts = 0;
    const work = async (tx: KvTransaction): Promise<void> => {
      await Promise.all([tx.get('a'), tx.get('b'), tx.set('c', 1)]);
      if (++attempts === 1) await rival.set('b', 'large'.repeat(10_000));
    };
    await db.transaction(work, { isolation: 'serializable' });
    assert.equal(attempts, 2);
    const { bytes } = await sites.measure(() =>
      db.transaction((tx) => Promise.all([tx.set('b', 1), tx.increment('b')])),
    );
    assert.ok(bytes < 5000, `${bytes} bytes`);
  },
);

scenario('generated IDs are unique across clients, ascend in each, and keep within maxInFlight', async (sites) => {
  const insert = async (site: string, maxInFlight: number): Promise<number[]> => {
    await using client = await connect({ pdEndpoints: ['127.0.0.1:2379'], env: sites.envAt(site), maxInFlight });
    const users = await client.table(USERS);
    const ids: number[] = [];
    for (const count of [1, 1, 3, 20]) {
      const rows = await client.transaction((txn) =>
        Promise.all(range(count).map((n) => users.within(txn).insert({ n }, { returning: true }))),
      );
      ids.push(...rows.map(({ id }) => id));
    }
    assert.deepEqual(
      ids,
      ids.toSorted((a, b) => a - b),
    );
    return ids;
  };
  sites.rttMs = 2;
  const ids = await Promise.all([insert('a', 4), insert('b', 400), insert('c', 100_000)]);
  assert.equal(new Set(ids.flat()).size, 75);
});

scenario('a write that is aborted after it has read ahead has no effect', async (sites, openAs) => {
  const db = await openAs('n');
  const table = await db.table(USERS);
  await table.insert([1, 2].map((id) => ({ id, n: 0 })));
  sites.rttMs = 10;
  await db.transaction(async (tx) => {
    const abort = new AbortController();
    await Promise.all([
      table.within(tx).patch(1, { email: 'takes two round trips' }),
      assert.rejects(table.within(tx).patch(2, { n: 1 }, { signal: abort.signal }), { name: 'AbortedError' }),
      sites.sleep(15).then(() => abort.abort()),
    ]);
  });
  assert.equal((await table.get(2))?.n, 0);
});
