/** Garbage collection on a real store, including the locks that crashed clients left behind. */

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { fromUtf8, must, utf8 } from '@tessera/base';
import { type Client, connect } from '@tessera/client';
import { portsOf } from '@tessera/client/extension';

import { encodeBytes } from '@tessera/codec';
import { openEmbedded } from '@tessera/embedded';
import { sleep } from '@tessera/env';
import { createMemoryEnv, ManualClock, withTime } from '@tessera/env/memory';
import { GrpcClient } from '@tessera/grpc';
import { type ContextInit, Op } from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';

const ROOT = await mkdtemp(join(tmpdir(), 'tessera-garbage-'));
after(() => rm(ROOT, { recursive: true, force: true }));

const PD = '127.0.0.1:2379';

/** Leaves the transaction of a client that crashed after committing only its primary key, or earlier. */
async function halfCommitted(
  client: Client,
  keys: readonly [string, ...string[]],
  { lockTtl = 1, isCommitted = true } = {},
): Promise<void> {
  const { context: clientContext, pd } = client;
  const store = new GrpcClient({ ...clientContext.env, host: '127.0.0.1', port: 20160 });
  const storeKeys = keys.map((key) => clientContext.withPrefix(utf8(key), false)) as [Uint8Array, ...Uint8Array[]];
  const [primaryLock] = storeKeys;
  /** Retries if the region was split concurrently. */
  const run = async <T extends { readonly regionError: unknown }>(
    key: Uint8Array,
    send: (context: ContextInit) => Promise<T>,
  ): Promise<T> => {
    for (;;) {
      const found = await pd.getRegion(encodeBytes(key));
      const { region, leader } = must(found, 'every key has a region');
      const { apiVersion } = clientContext;
      const answer = await send({ regionId: region.id, regionEpoch: region.regionEpoch, peer: leader, apiVersion });
      if (answer.regionError === undefined) return answer;
      await sleep(clientContext.env.clock, 20);
    }
  };
  try {
    const startVersion = await pd.getTimestamp();
    for (const key of storeKeys) {
      const mutations = [{ op: Op.Put, key, value: utf8('of the dead') }];
      const lock = { mutations, primaryLock, startVersion, lockTtl };
      assert.deepEqual((await run(key, (context) => store.unary(Tikv.KvPrewrite, { context, ...lock }))).errors, []);
    }
    if (!isCommitted) return;
    const commit = { keys: [primaryLock], startVersion, commitVersion: await pd.getTimestamp() };
    const done = await run(primaryLock, (context) => store.unary(Tikv.KvCommit, { context, ...commit }));
    assert.equal(done.error, undefined);
  } finally {
    store.close();
  }
}

test('garbage: transactions of other keyspaces stay atomic after garbage collection', async () => {
  await using db = await openEmbedded(join(ROOT, 'keyspaces'), { apiVersion: 2 });
  const env = portsOf(db);
  const body = utf8(JSON.stringify({ name: 'other' }));
  const made = await env.network.request(`http://${PD}/pd/api/v2/keyspaces`, {
    method: 'POST',
    body,
    timeoutMs: 60_000,
  });
  assert.equal(made.status, 200, fromUtf8(made.body));
  await using other = await connect({ pdEndpoints: [PD], env, apiVersion: 2, keyspace: 'other' });
  await halfCommitted(other, ['a', 'b']);
  // The commit record is now garbage.
  await other.transaction((txn) => txn.put('a', 'later'));
  const { resolvedLocks } = await db.gc({ keepMs: 0 });
  assert.equal(resolvedLocks, 1);
  const snapshot = await other.snapshot();
  assert.equal(fromUtf8((await snapshot.get('b')) ?? utf8('nothing')), 'of the dead');
});

test('garbage: the locks of a killed application block nothing when its database is reopened', async () => {
  const clock = new ManualClock();
  const env = createMemoryEnv({ clock });
  const inTime = <T>(work: Promise<T>): Promise<T> => withTime(clock, work);
  const open = () => inTime(openEmbedded('/db', { env, timeoutMs: 5000 }));
  const killed = await open();
  const lockTtl = 3_600_000;
  await inTime(halfCommitted(killed, ['a', 'b'], { lockTtl }));
  await inTime(halfCommitted(killed, ['c', 'd'], { lockTtl, isCommitted: false }));
  await inTime(killed.close());
  const db = await open();
  const snapshot = await inTime(db.snapshot());
  const values = await inTime(snapshot.batchGet(['a', 'b', 'c', 'd']));
  assert.deepEqual(
    values.map((value) => value && fromUtf8(value)),
    ['of the dead', 'of the dead', undefined, undefined],
  );
  await inTime(db.transaction((txn) => txn.put('d', 'of the living')));
  // A watch delivers nothing until all earlier transactions have finished.
  const watch = db.watch({ from: snapshot.ts });
  const { value } = await inTime(watch[Symbol.asyncIterator]().next());
  assert.equal(value?.kind === 'put' && fromUtf8(value.value), 'of the living');
  assert.ok(clock.monotonicMs() < lockTtl / 2);
  await inTime(db.close());
});

test('garbage: the lock of a crashed client does not block a watch of other keys in its region', async () => {
  const clock = new ManualClock();
  const inTime = <T>(work: Promise<T>): Promise<T> => withTime(clock, work);
  const db = await inTime(openEmbedded('/db', { env: createMemoryEnv({ clock }) }));
  const watch = db.watch({ prefix: 'watched/' });
  await inTime(watch.ready);
  await inTime(halfCommitted(db, ['other'], { isCommitted: false }));
  await inTime(db.transaction((txn) => txn.put('watched/a', 'of the living')));
  const next = watch.next();
  await inTime(Promise.race([next, sleep(clock, 5000)]));
  await inTime(watch.close());
  assert.equal((await next).value?.kind, 'put');
  await inTime(db.close());
});

test('garbage: a short watch resolves the old locks of all crashed clients in its range', async () => {
  const clock = new ManualClock();
  const inTime = <T>(work: Promise<T>): Promise<T> => withTime(clock, work);
  const db = await inTime(openEmbedded('/db', { env: createMemoryEnv({ clock }) }));
  const { ts: from } = await inTime(db.snapshot());
  for (const key of ['a', 'b', 'c']) await inTime(halfCommitted(db, [key], { isCommitted: false }));
  await inTime(db.transaction((txn) => txn.put('d', 'of the living')));
  await inTime(sleep(clock, 11_000));
  const watch = db.watch({ from });
  const next = watch.next();
  await inTime(Promise.race([next, sleep(clock, 5000)]));
  await inTime(watch.close());
  assert.equal((await next).value?.kind, 'put');
  await inTime(db.close());
});

test('garbage: a live transaction can still read', async () => {
  const clock = new ManualClock();
  const env = createMemoryEnv({ clock });
  const inTime = <T>(work: Promise<T>): Promise<T> => withTime(clock, work, 1000);
  const db = await inTime(openEmbedded('/db', { env }));
  await inTime(db.transaction((txn) => txn.put('k', 'old')));
  const txn = await inTime(db.begin({ pessimistic: true, isolation: 'snapshot' }));
  await inTime(txn.put('report', 'begun'));
  await inTime(db.transaction((other) => other.put('k', 'new')));
  const { ts: later } = await inTime(db.snapshot());
  await inTime(db.gc({ keepMs: 0 }));
  // Wait for the longest interval at which clients refresh the safe point.
  await inTime(sleep(clock, 30_000));
  assert.equal(fromUtf8((await inTime(txn.get('k'))) ?? utf8('nothing')), 'old');
  await inTime(txn.commit());
  const { safePoint } = await inTime(db.gc({ keepMs: 0 }));
  assert.ok(safePoint > later);
  await inTime(db.close());
});

for (const apiVersion of [1, 2] as const) {
  const open = async (keepVersionsMs?: number) => {
    const clock = new ManualClock();
    const env = createMemoryEnv({ clock });
    const inTime = <T>(work: Promise<T>): Promise<T> => withTime(clock, work, 1000);
    const db = await inTime(openEmbedded('/db', { env, apiVersion, ...(keepVersionsMs && { keepVersionsMs }) }));
    await inTime(db.transaction((txn) => txn.put('k', 'old')));
    const before = await inTime(db.snapshot());
    await inTime(db.transaction((txn) => txn.put('k', 'new')));
    await inTime(halfCommitted(db, ['a', 'b']));
    await inTime(sleep(clock, 25 * 60_000));
    return { db, before, inTime };
  };

  test(`garbage: is collected automatically if a GC lifetime is set, API V${apiVersion}`, async () => {
    const { db, before, inTime } = await open(15 * 60_000);
    assert.equal(await inTime(db.resolveLocks()), 0);
    // A small database writes nothing while it is idle. It collects soon after the call that has woken it.
    await inTime(sleep(portsOf(db).clock, 5000));
    await assert.rejects(inTime(before.get('k')), { name: 'SnapshotTooOldError' });
    const { gcSafePoint } = await inTime(db.pd.getGcState(undefined));
    assert.ok(gcSafePoint > before.ts);
    await inTime(db.close());
  });

  test(`garbage: without a GC lifetime, only transactions of crashed clients are resolved, API V${apiVersion}`, async () => {
    const { db, before, inTime } = await open();
    assert.equal(await inTime(db.resolveLocks()), 0);
    assert.equal(fromUtf8((await inTime(before.get('k'))) ?? utf8('nothing')), 'old');
    await inTime(db.close());
  });
}
