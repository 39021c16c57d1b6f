/** Large writes and reads of an embedded database under a small memory limit, on virtual time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Client, LockWaitTimeoutError, OverloadedError } from '@tessera/client';
import { createMemoryEnv, ManualClock, withTime } from '@tessera/env/memory';
import { openEmbedded } from './open-embedded.ts';

const MIB = 1024 * 1024;
/** The smallest limit. */
const storeConfig = { 'memory-usage-limit': '288MiB' };
const TABLE = { name: 'files', columns: { id: 'int', data: 'bytes' }, primaryKey: 'id' } as const;
const largeValue = (i: number): Uint8Array => new Uint8Array(2 * MIB).fill(i);
const many = <T>(length: number, call: (i: number) => T): T[] => Array.from({ length }, (_, i) => call(i));

async function withDatabase(work: (db: Client) => Promise<void>): Promise<void> {
  const clock = new ManualClock();
  const run = async (): Promise<void> => {
    await using db = await openEmbedded('/db', { env: createMemoryEnv({ clock }), storeConfig });
    await work(db);
  };
  await withTime(clock, run());
}

const WRITES: Record<
  string,
  (db: Client) => Promise<[(i: number) => Promise<unknown>, (i: number) => Promise<Uint8Array | undefined>]>
> = {
  'raw.put': async ({ raw }) => [(i) => raw.put(`k${i}`, largeValue(i)), (i) => raw.get(`k${i}`)],
  'raw.batchPut': async ({ raw }) => [(i) => raw.batchPut([[`k${i}`, largeValue(i)]]), (i) => raw.get(`k${i}`)],
  'raw.compareAndSwap': async ({ raw }) => [
    (i) => raw.compareAndSwap(`k${i}`, undefined, largeValue(i)),
    (i) => raw.get(`k${i}`),
  ],
  'raw.atomic': async ({ raw }) => [(i) => raw.atomic().put(`k${i}`, largeValue(i)).commit(), (i) => raw.get(`k${i}`)],
  'table.upsert': async (db) => {
    const table = await db.table(TABLE);
    return [(id) => table.upsert({ id, data: largeValue(id) }), async (id) => (await table.get(id))?.data];
  },
};

for (const [name, prepare] of Object.entries(WRITES)) {
  test(`embedded memory: ${name} is rejected while pending writes fill their share, and succeeds afterwards`, () =>
    withDatabase(async (db) => {
      const [write, read] = await prepare(db);
      const outcomes = await Promise.allSettled(many(48, write));
      const rejected = outcomes.flatMap((outcome, i) => (outcome.status === 'rejected' ? [i] : []));
      assert.ok(rejected.length > 0 && rejected.length < 44, `${rejected.length} writes were rejected`);
      for (const i of rejected) {
        const { reason } = outcomes[i] as PromiseRejectedResult;
        assert.ok(reason instanceof OverloadedError);
        assert.match(reason.message, /memory-usage-limit/);
        assert.equal(await read(i), undefined);
      }
      while (rejected.length > 0) await Promise.all(rejected.splice(0, 4).map(write));
      for (let i = 0; i < 48; i++) assert.equal(Buffer.compare((await read(i)) as Uint8Array, largeValue(i)), 0);
    }));
}

test('embedded memory: transactions wait for memory and run again, even if they catch the error', () =>
  withDatabase(async (db) => {
    let [open, openMax] = [0, 0];
    const write = async (i: number): Promise<void> => {
      await db.transaction(
        async (txn) => {
          await txn.put(`small${i}`, 'x');
          const isBuffered = await txn.put(`k${i}`, largeValue(i)).then(
            () => true,
            () => false,
          );
          if (isBuffered) openMax = Math.max(openMax, ++open);
        },
        { maxAttempts: 2 },
      );
      open--;
    };
    await Promise.all(many(48, write));
    assert.ok(openMax > 1 && openMax < 16, `${openMax} transactions held their values at once`);
    const snapshot = await db.snapshot();
    for (let i = 0; i < 48; i++)
      assert.equal(Buffer.compare((await snapshot.get(`k${i}`)) as Uint8Array, largeValue(i)), 0);
  }));

for (const kib of [20, 70, 135, 600]) {
  test(`embedded memory: transactions of ${kib} KiB are not rejected before their writes fill their share`, () =>
    withDatabase(async (db) => {
      const value = new Uint8Array(kib * 1024);
      const outcomes = await Promise.allSettled(
        many(Math.ceil((32 * MIB) / value.length), (i) =>
          db.transaction((txn) => txn.put(`k${i}`, value), { maxAttempts: 1 }),
        ),
      );
      const admitted = outcomes.findIndex(({ status }) => status === 'rejected');
      const { reason } = outcomes[admitted] as PromiseRejectedResult;
      assert.ok(reason instanceof OverloadedError);
      // Each transaction may take 9 KiB more than its value, for its key and its reservation ahead.
      const expected = Math.floor(Number(reason.details['limit']) / (value.length + 9 * 1024));
      assert.ok(admitted >= expected, `${admitted} transactions were admitted instead of ${expected}`);
    }));
}

test('embedded memory: a transaction that is larger than its share commits, and others wait until they time out', () =>
  withDatabase(async (db) => {
    const put = (options: object): Promise<void> => db.transaction((txn) => txn.put('other', largeValue(1)), options);
    await db.transaction(async (txn) => {
      await txn.batchPut(many(20, (i) => [`k${i}`, largeValue(i)] as const));
      await txn.outside(async () => {
        await assert.rejects(put({ timeoutMs: 500 }), OverloadedError);
        await assert.rejects(put({ maxAttempts: 1 }), OverloadedError);
        const controller = new AbortController();
        const aborted = put({ signal: controller.signal });
        await db.transaction((small) => small.put('small', 'x'));
        controller.abort();
        await assert.rejects(aborted, { name: 'AbortedError' });
      });
    });
    await put({ maxAttempts: 1 });
    assert.equal((await (await db.snapshot()).get('k19'))?.length, 2 * MIB);
  }));

test('embedded memory: closing the database settles the writes that wait for memory', () =>
  withDatabase(async (db) => {
    const writes = [
      ...many(20, (i) => db.raw.put(`k${i}`, largeValue(i))),
      ...many(30, (i) => db.transaction((txn) => txn.put(`t${i}`, largeValue(i)))),
    ];
    const outcomes = Promise.allSettled(writes);
    await writes[0];
    await db.close();
    const names = new Set(
      (await outcomes).flatMap((outcome) => (outcome.status === 'rejected' ? [outcome.reason.name] : [])),
    );
    assert.ok(names.has('ClosedError'));
    for (const name of names) assert.match(name, /^(Closed|Undetermined)Error$/);
  }));

test('embedded memory: batchGetForUpdate locks and reads more than fits into one response', () =>
  withDatabase(async (db) => {
    // The primary key is the last in key order, and every third key is missing.
    const keys = many(36, (i) => `k${99 - i}`);
    for (const [i, key] of keys.entries()) if (i % 3 > 0) await db.transaction((txn) => txn.put(key, largeValue(i)));
    await using txn = await db.begin({ pessimistic: true });
    assert.deepEqual(
      (await txn.batchGetForUpdate(keys)).map((value) => value && [value.length, value.at(-1)]),
      keys.map((_, i) => (i % 3 > 0 ? [2 * MIB, i] : undefined)),
    );
    await using other = await db.begin({ pessimistic: true });
    for (const key of keys) await assert.rejects(other.lockKeys([key], { lockWaitMs: 0 }), LockWaitTimeoutError);
    await txn.commit();
    await other.lockKeys(keys, { lockWaitMs: 0 });
  }));

for (const [name, prepare] of Object.entries(WRITES)) {
  test(`embedded memory: without a limit, ${name} is rejected only if the container is full`, async () => {
    const clock = new ManualClock();
    let residentBytes = 250 * MIB;
    const memory = { totalBytes: 512 * MIB, usedBytes: () => residentBytes, collect: () => {} };
    const run = async (): Promise<void> => {
      await using db = await openEmbedded('/db', { env: { ...createMemoryEnv({ clock }), memory } });
      const [write, read] = await prepare(db);
      await Promise.all(many(40, write));
      assert.equal(Buffer.compare((await read(39)) as Uint8Array, largeValue(39)), 0);
      residentBytes = 480 * MIB;
      const outcomes = await Promise.all(
        many(40, (i) =>
          write(40 + i).then(
            () => 'written',
            (error) => error.name,
          ),
        ),
      );
      assert.deepEqual(new Set(outcomes), new Set(['written', 'OverloadedError']));
    };
    await withTime(clock, run());
  });
}
