import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, utf8 } from '@tessera/base';
import { encodeLockRecord, LOCK_DEFAULTS, SharedLocks, txnDataKey } from '@tessera/codec';
import { CF, WriteBatch } from '@tessera/engine';
import type { Client } from '../../../../tests/support/client/test-cluster.ts';
import { TestCluster } from '../../../../tests/support/client/test-cluster.ts';
import { InvalidArgumentError } from '../common/errors.ts';
import type { Transaction } from './transaction.ts';
import { LockWaitTimeoutError, WriteConflictError } from './txn-errors.ts';

const PESSIMISTIC = { pessimistic: true } as const;
const text = (value: Uint8Array | undefined): string | undefined => value && fromUtf8(value);

async function start(): Promise<{ cluster: TestCluster; client: Client }> {
  const cluster = await TestCluster.start({ txnSplits: ['m'] });
  const client = await cluster.client({ timeoutMs: 60_000 });
  await cluster.until(client.transaction((txn) => txn.put('parent', '0')));
  return { cluster, client };
}

test('shared locks: many readers hold a key, and a writer waits for all of them', async () => {
  const { cluster, client } = await start();
  const readers = await Promise.all([1, 2, 3].map(() => client.begin(PESSIMISTIC)));
  for (const [i, reader] of readers.entries()) {
    await reader.put(`child${i}`, 'c');
    assert.equal(text(await reader.getForShare('parent')), '0');
    assert.deepEqual((await reader.batchGetForShare(['parent', 'none'])).map(text), ['0', undefined]);
    await reader.lockKeys(['parent'], { shared: true });
  }
  const writer = await client.begin(PESSIMISTIC);
  await assert.rejects(cluster.until(writer.put('parent', '1', { lockWaitMs: 0 })), LockWaitTimeoutError);
  let isWritten = false;
  const waiting = writer.put('parent', '1').then(() => {
    isWritten = true;
  });
  const late = await client.begin(PESSIMISTIC);
  await late.put('late', 'c');
  await cluster.settle();
  await assert.rejects(cluster.until(late.getForShare('parent', { lockWaitMs: 0 })), LockWaitTimeoutError);
  for (const [i, reader] of readers.entries()) {
    assert.equal(isWritten, false);
    if (i === 1) await cluster.until(reader.rollback());
    else await cluster.until(reader.commit());
    await cluster.until(client.drain());
    await cluster.settle();
  }
  await cluster.until(waiting);
  await cluster.until(writer.commit());
  assert.equal(text(await cluster.until(late.getForShare('parent'))), '1');
  await cluster.until(late.commit());
  const snapshot = await client.snapshot();
  const names = ['child0', 'child1', 'child2', 'late', 'parent'];
  assert.deepEqual((await snapshot.batchGet(names)).map(text), ['c', undefined, 'c', 'c', '1']);
  await cluster.until(client.drain());
  assert.deepEqual(cluster.txn.locks(), []);
  await cluster.stop();
});

const READS = {
  getForShare: (txn: Transaction, key: string) => txn.getForShare(key),
  batchGetForShare: async (txn: Transaction, key: string) => (await txn.batchGetForShare(['none', key]))[1],
};

for (const [name, read] of Object.entries(READS)) {
  test(`${name}: a pessimistic transaction reads the newest commit, and shares its lock only with readers`, async () => {
    const { cluster, client } = await start();
    const [first, second, writer] = [
      await client.begin(PESSIMISTIC),
      await client.begin(PESSIMISTIC),
      await client.begin(PESSIMISTIC),
    ];
    await cluster.until(client.transaction((txn) => txn.put('parent', '1')));
    for (const [i, txn] of [first, second].entries()) {
      await txn.put(`child${i}`, 'c');
      assert.equal(text(await cluster.until(txn.get('parent'))), '0');
      assert.equal(text(await cluster.until(read(txn, 'parent'))), '1');
    }
    await assert.rejects(cluster.until(writer.put('parent', '2', { lockWaitMs: 0 })), LockWaitTimeoutError);
    await cluster.stop();
  });

  test(`${name}: an optimistic transaction reads its snapshot, and fails if the key has changed`, async () => {
    const { cluster, client } = await start();
    const txn = await client.begin();
    await cluster.until(client.transaction((other) => other.put('parent', '1')));
    assert.equal(text(await cluster.until(read(txn, 'parent'))), '0');
    await txn.put('child', 'c');
    await assert.rejects(cluster.until(txn.commit()), WriteConflictError);
    assert.equal(await cluster.until((await client.snapshot()).get('child')), undefined);
    await cluster.stop();
  });

  for (const pessimistic of [false, true]) {
    test(`${name}: it sees earlier writes that were not awaited, and no later ones (pessimistic: ${pessimistic})`, async () => {
      const { cluster, client } = await start();
      const txn = await client.begin({ pessimistic });
      const calls = [txn.put('parent', 'earlier'), read(txn, 'parent'), txn.put('parent', 'later')] as const;
      assert.equal(text((await cluster.until(Promise.all(calls)))[1]), 'earlier');
      await cluster.stop();
    });
  }
}

test('shared locks: unsupported uses are rejected before anything is sent', async () => {
  const { cluster, client } = await start();
  const txn = await client.begin(PESSIMISTIC);
  await assert.rejects(txn.getForShare('parent'), InvalidArgumentError);
  await txn.put('mine', '1');
  await txn.getForShare('parent');
  await assert.rejects(txn.put('parent', '1'), /locked in share mode/);
  await assert.rejects(txn.getForUpdate('parent'), InvalidArgumentError);
  // In the opposite order, the lock remains exclusive.
  assert.equal(text(await txn.getForShare('mine')), '1');
  await txn.put('mine', '2');
  await cluster.until(txn.commit());
  await cluster.until(
    client.transaction(async (optimistic) => {
      assert.equal(text(await optimistic.getForShare('parent')), '0');
      await optimistic.put('mine', '3');
    }),
  );
  assert.equal(text(await (await client.snapshot()).get('mine')), '3');
  await cluster.stop();
});

test('shared locks: the locks of crashed clients are resolved at every stage of their commit', async () => {
  for (const lastStep of ['lock', 'prewrite', 'commit'] as const) {
    const { cluster, client } = await start();
    const [dying, other] = [await cluster.client(), await cluster.client()];
    const lives = await client.begin(PESSIMISTIC);
    await lives.put('a', '1');
    await lives.getForShare('parent');
    const dead = await dying.begin(PESSIMISTIC);
    await dead.put('b', 'dead');
    await dead.getForShare('parent');
    let committed = false;
    if (lastStep !== 'lock') {
      // In the second phase, either only the primary or nothing is committed.
      cluster.inject = ({ kind }) =>
        kind === 'commit' && (lastStep === 'prewrite' || committed) ? 'silent' : undefined;
      const end = dead.commit().then(
        () => {
          committed = true;
        },
        () => {},
      );
      for (let i = 0; i < 20; i++) await cluster.settle();
      void dying.close();
      await end;
      cluster.inject = () => undefined;
    } else {
      void dying.close();
    }
    const writer = await other.begin(PESSIMISTIC);
    const waiting = writer.put('parent', '1', { timeoutMs: 60_000 });
    await cluster.until(lives.commit());
    await cluster.until(waiting, 60_000);
    await cluster.until(writer.commit());
    const found = (await (await client.snapshot()).batchGet(['a', 'b', 'parent'])).map(text);
    assert.deepEqual(found, ['1', committed ? 'dead' : undefined, '1'], lastStep);
    await cluster.until(other.drain());
    await cluster.until(client.drain());
    assert.deepEqual(cluster.txn.locks(), []);
    await cluster.stop();
  }
});

test('shared locks: garbage collection finds every holder of a key', async () => {
  const { cluster, client } = await start();
  const dying = await cluster.client();
  for (let i = 0; i < 5; i++) {
    const txn = await dying.begin(PESSIMISTIC);
    await txn.put(`child${i}`, 'c');
    await txn.lockKeys(['parent'], { shared: true });
  }
  void dying.close();
  cluster.env.clock.advance(60_000);
  await cluster.settle();
  const { resolvedLocks } = await cluster.until(client.gc({ keepMs: 0 }));
  assert.equal(resolvedLocks, 10);
  assert.deepEqual(cluster.txn.locks(), []);
  await cluster.stop();
});

test('shared locks: garbage collection finds every holder of the last key in a page of locks', async () => {
  const { cluster, client } = await start();
  const lock = { ...LOCK_DEFAULTS, primary: utf8('gone'), ttlMs: 1 };
  const batch = new WriteBatch();
  // One transaction holds one lock less than a full page.
  for (let i = 0; i < 1023; i++) {
    const key = txnDataKey(utf8(`a${i}`));
    batch.put(CF.lock, key, encodeLockRecord({ ...lock, kind: 'lock', startTs: 1n }));
  }
  const holders = [2n, 3n, 4n].map(
    (startTs) => ({ ...lock, kind: 'pessimistic', startTs, forUpdateTs: startTs }) as const,
  );
  const shared = holders.reduce((all, one) => all.with(one), SharedLocks.NONE);
  batch.put(CF.lock, txnDataKey(utf8('b')), shared.encode());
  cluster.txn.engine.write(batch);
  const { resolvedLocks } = await cluster.until(client.gc({ keepMs: 0 }), 120_000);
  assert.equal(resolvedLocks, 1026);
  assert.deepEqual(cluster.txn.locks(), []);
  await cluster.stop();
});

test('shared locks: a writer in a keyspace waits for a holder there', async () => {
  const cluster = await TestCluster.start({ api: 'V2' });
  const client = await cluster.client({ apiVersion: 2, keyspace: 'team', timeoutMs: 60_000 });
  const reader = await client.begin(PESSIMISTIC);
  await cluster.until(reader.put('child', 'c'));
  await cluster.until(reader.lockKeys(['parent'], { shared: true }));
  const writer = await client.begin(PESSIMISTIC);
  await assert.rejects(cluster.until(writer.put('parent', '1', { lockWaitMs: 0 })), LockWaitTimeoutError);
  await cluster.until(reader.commit());
  await cluster.until(writer.put('parent', '1'));
  await cluster.until(writer.commit());
  await cluster.until(client.drain());
  assert.deepEqual(cluster.txn.locks(), []);
  await cluster.stop();
});
