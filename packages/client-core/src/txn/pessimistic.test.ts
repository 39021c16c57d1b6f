import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, utf8 } from '@tessera/base';
import { txnDataKey } from '@tessera/codec';
import { CF, WriteBatch } from '@tessera/engine';
import { sleep } from '@tessera/env';
import { PessimisticLockRequest } from '@tessera/proto/kvrpcpb';
import type { Client } from '../../../../tests/support/client/test-cluster.ts';
import { TestCluster } from '../../../../tests/support/client/test-cluster.ts';
import { AbortedError } from '../common/errors.ts';
import type { Transaction } from './transaction.ts';
import {
  DeadlockError,
  LockWaitTimeoutError,
  TransactionAbortedError,
  TransactionEndedError,
  TransactionError,
} from './txn-errors.ts';

const PESSIMISTIC = { pessimistic: true } as const;
const text = (value: Uint8Array | undefined): string | undefined => value && fromUtf8(value);

async function start(txnSplits: readonly string[] = ['m']): Promise<{ cluster: TestCluster; client: Client }> {
  const cluster = await TestCluster.start({ txnSplits });
  const client = await cluster.client();
  await cluster.until(client.transaction((txn) => txn.put('k', '0')));
  return { cluster, client };
}

/** Drops the lock, as a failover does to an in-memory lock. */
function loseLock(cluster: TestCluster, key: string): void {
  const gone = new WriteBatch();
  gone.delete(CF.lock, txnDataKey(utf8(key)));
  cluster.txn.engine.write(gone);
}

test('pessimistic: a writer waits for the lock, then sees the newest value', async () => {
  const { cluster, client } = await start();
  const [a, b] = [await client.begin(PESSIMISTIC), await client.begin({ ...PESSIMISTIC, isolation: 'snapshot' })];
  assert.equal(text(await a.getForUpdate('k')), '0');
  await a.put('k', '1');
  let isLocked = false;
  const waiting = b.getForUpdate('k').then((value) => {
    isLocked = true;
    return text(value);
  });
  await cluster.settle();
  assert.equal(isLocked, false);
  await cluster.until(a.commit());
  assert.equal(await cluster.until(waiting), '1');
  assert.equal(text(await b.get('k')), '0', 'plain reads stay at the start');
  await b.put('k', '2');
  await cluster.until(b.commit());
  assert.equal(text(await (await client.snapshot()).get('k')), '2');
  await cluster.stop();
});

test('pessimistic: lockWaitMs limits or disables the wait for a lock', async () => {
  const { cluster, client } = await start();
  const [a, b] = [await client.begin(PESSIMISTIC), await client.begin(PESSIMISTIC)];
  await a.lockKeys(['k']);
  const nowMs = (): number => cluster.env.clock.monotonicMs();
  const startedMs = nowMs();
  await assert.rejects(cluster.until(b.put('k', 'b', { lockWaitMs: 0 })), (error) => {
    assert.ok(error instanceof LockWaitTimeoutError);
    assert.deepEqual([fromUtf8(error.key), error.lockTs, error.retryable], ['k', a.startTs, false]);
    return true;
  });
  assert.ok(nowMs() - startedMs < 100);
  await assert.rejects(cluster.until(b.put('k', 'b', { lockWaitMs: 2500 })), LockWaitTimeoutError);
  const waitedMs = nowMs() - startedMs;
  assert.ok(waitedMs >= 2400 && waitedMs < 4000, `${waitedMs} ms`);
  await assert.rejects(cluster.until(b.put('k', 'b', { timeoutMs: 3000 })), LockWaitTimeoutError);
  // The transaction is unchanged.
  await b.put('l', 'b');
  await cluster.until(b.commit());
  await cluster.until(a.rollback());
  await cluster.until(client.drain());
  assert.deepEqual(cluster.txn.locks(), []);
  await cluster.stop();
});

test('pessimistic: an abort cancels a lock wait immediately', async () => {
  const { cluster, client } = await start();
  const [a, b] = [await client.begin(PESSIMISTIC), await client.begin(PESSIMISTIC)];
  await a.lockKeys(['k']);
  const stop = new AbortController();
  const waiting = b.lockKeys(['k'], { signal: stop.signal });
  await cluster.settle();
  stop.abort();
  await assert.rejects(waiting, AbortedError);
  await cluster.stop();
});

test('pessimistic: a deadlock fails one transaction, and the other continues', async () => {
  const { cluster, client } = await start();
  const [a, b] = [await client.begin(PESSIMISTIC), await client.begin(PESSIMISTIC)];
  await a.lockKeys(['x']);
  await b.lockKeys(['y']);
  const first = a.lockKeys(['y']);
  await cluster.settle();
  await assert.rejects(cluster.until(b.lockKeys(['x'])), (error) => {
    assert.ok(error instanceof DeadlockError);
    assert.deepEqual([fromUtf8(error.key), error.lockTs, error.retryable], ['x', a.startTs, true]);
    assert.ok(error.waitChain.length > 0);
    return true;
  });
  await cluster.until(b.rollback());
  await cluster.until(first);
  await cluster.until(a.commit());
  await cluster.until(client.drain());
  assert.deepEqual(cluster.txn.locks(), []);
  await cluster.stop();
});

/** Fails one of two transactions that wait for each other, well before their deadline, and lets the other commit. */
async function assertDeadlockEnds(cluster: TestCluster, results: readonly Promise<unknown>[]): Promise<void> {
  const startedMs = cluster.env.clock.monotonicMs();
  const outcomes = await cluster.until(Promise.allSettled(results));
  const errors = outcomes.flatMap((outcome) => (outcome.status === 'rejected' ? [outcome.reason] : []));
  assert.equal(errors.length, 1, String(errors));
  assert.ok(errors[0] instanceof TransactionError && errors[0].retryable, String(errors));
  assert.ok(cluster.env.clock.monotonicMs() - startedMs < 10_000);
}

async function lockAndCommit(txn: Transaction, keys: readonly string[]): Promise<void> {
  await using _ = txn;
  await txn.lockKeys(keys);
  await txn.commit();
}

test('pessimistic: a deadlock is detected in a first call whose keys are in several regions', async () => {
  const { cluster, client } = await start();
  const [a, b] = [await client.begin(PESSIMISTIC), await client.begin(PESSIMISTIC)];
  await b.lockKeys(['x']);
  const first = lockAndCommit(a, ['a', 'x']);
  await cluster.settle();
  await assertDeadlockEnds(cluster, [first, lockAndCommit(b, ['a'])]);
  await cluster.stop();
});

test('pessimistic: the victim of a deadlock stops waiting in its other regions', async () => {
  const { cluster, client } = await start();
  const [a, b, c] = [await client.begin(PESSIMISTIC), await client.begin(PESSIMISTIC), await client.begin(PESSIMISTIC)];
  await Promise.all([a.lockKeys(['a']), b.lockKeys(['b']), c.lockKeys(['x'])]);
  const first = lockAndCommit(a, ['b']);
  await cluster.settle();
  await assertDeadlockEnds(cluster, [first, lockAndCommit(b, ['a', 'x'])]);
  await cluster.until(c.rollback());
  await cluster.stop();
});

const putBoth = (txn: Transaction): Promise<void> => txn.batchPut(['a', 'x'].map((key) => [key, '1'] as const));

test('pessimistic: a deadlock with an optimistic commit that can be retried ends when its locks expire', async () => {
  const { cluster, client } = await start();
  const pessimistic = await client.begin(PESSIMISTIC);
  await pessimistic.lockKeys(['x']);
  const first = client.transaction(putBoth);
  await cluster.settle();
  await cluster.until(Promise.all([first, lockAndCommit(pessimistic, ['a'])]), 10_000);
  await cluster.stop();
});

for (const [name, commit] of Object.entries({
  'from begin': (client: Client) => client.begin().then((txn) => putBoth(txn).then(() => txn.commit())),
  'in its last attempt': (client: Client) => client.transaction(putBoth, { maxAttempts: 1 }),
})) {
  test(`pessimistic: an optimistic commit ${name} keeps its locks while it waits for one`, async () => {
    const { cluster, client } = await start();
    const holder = await client.begin(PESSIMISTIC);
    await holder.lockKeys(['x']);
    const committed = commit(client);
    await cluster.until(sleep(cluster.env.clock, 8000));
    // A reader rolls back a lock that has expired.
    const read = client.transaction((txn) => txn.get('a'));
    await cluster.until(sleep(cluster.env.clock, 1000));
    await cluster.until(Promise.all([holder.rollback(), committed, read]));
    await cluster.stop();
  });
}

test('pessimistic: heartbeats keep the locks of a slow transaction alive', async () => {
  const { cluster, client } = await start();
  const slow = await client.begin(PESSIMISTIC);
  await slow.put('k', 'slow');
  await slow.put('z', 'slow');
  // Advance a minute in steps, so that keep-alive pings get their responses.
  for (let i = 0; i < 60; i++) {
    cluster.env.clock.advance(1000);
    await cluster.settle();
  }
  const other = await client.begin(PESSIMISTIC);
  await assert.rejects(cluster.until(other.put('k', 'other', { lockWaitMs: 1000 })), LockWaitTimeoutError);
  await cluster.until(slow.commit());
  assert.equal(text(await (await client.snapshot()).get('z')), 'slow');
  await cluster.stop();
});

test('pessimistic: without heartbeats the locks expire, and the commit is rejected', async () => {
  const { cluster, client } = await start();
  cluster.inject = ({ kind }) => (kind === 'txnHeartBeat' ? 'silent' : undefined);
  const lost = await client.begin(PESSIMISTIC);
  await lost.put('k', 'lost');
  for (let i = 0; i < 30; i++) {
    cluster.env.clock.advance(1000);
    await cluster.settle();
  }
  const other = await client.begin(PESSIMISTIC);
  await cluster.until(other.put('k', 'other'));
  await cluster.until(other.commit());
  await assert.rejects(
    cluster.until(lost.commit()),
    (error) => error instanceof TransactionAbortedError && error.retryable,
  );
  assert.equal(text(await (await client.snapshot()).get('k')), 'other');
  await cluster.stop();
});

for (const [way, keys] of Object.entries({ alone: ['k'], 'with another key': ['j', 'k'] })) {
  test(`pessimistic: reading a key again does not reacquire its lost lock above a newer commit, ${way}`, async () => {
    const { cluster, client } = await start();
    await cluster.until(client.transaction((txn) => txn.put('k', '1')));
    const lost = await client.begin(PESSIMISTIC);
    assert.equal(text(await cluster.until(lost.getForUpdate('k'))), '1');
    assert.equal(text((await cluster.until(lost.batchGetForUpdate(keys))).at(-1)), '1', 'while it is held');
    await lost.put('k', '1 and more');
    loseLock(cluster, 'k');
    await cluster.until(client.transaction((txn) => txn.put('k', '2')));
    await assert.rejects(cluster.until(lost.batchGetForUpdate(keys)), { name: 'WriteConflictError', retryable: true });
    await assert.rejects(cluster.until(lost.commit()));
    assert.equal(text(await (await client.snapshot()).get('k')), '2');
    await cluster.stop();
  });
}

test('pessimistic: reading a key again does not reacquire its lost shared lock above a newer commit', async () => {
  const { cluster, client } = await start();
  const lost = await client.begin(PESSIMISTIC);
  await cluster.until(lost.put('j', 'depends on k'));
  assert.equal(text(await cluster.until(lost.getForShare('k'))), '0');
  assert.equal(text(await cluster.until(lost.getForShare('k'))), '0', 'while it is held');
  loseLock(cluster, 'k');
  await cluster.until(client.transaction((txn) => txn.put('k', '1')));
  await assert.rejects(cluster.until(lost.getForShare('k')), { name: 'WriteConflictError' });
  await assert.rejects(cluster.until(lost.commit()));
  assert.equal(await (await client.snapshot()).get('j'), undefined);
  await cluster.stop();
});

test('pessimistic: concurrent calls lock the same key at one timestamp', async () => {
  const { cluster, client } = await start();
  const txn = await client.begin(PESSIMISTIC);
  await cluster.until(txn.put('j', 'the primary'));
  const versions: bigint[] = [];
  cluster.txn.alter = (kind, answer, request) => {
    if (kind === 'pessimisticLock') versions.push((request as PessimisticLockRequest).forUpdateTs);
    return answer;
  };
  const values = await cluster.until(Promise.all([txn.getForUpdate('k'), txn.getForUpdate('k')]));
  assert.deepEqual(values.map(text), ['0', '0']);
  // With a newer timestamp, the second call would reacquire a lock that the first one had lost.
  assert.deepEqual(versions, [versions[0], versions[0]]);
  await cluster.until(txn.commit());
  await cluster.stop();
});

test('pessimistic: a failed call does not release a key that another call has locked', async () => {
  const { cluster, client } = await start();
  const [holder, txn] = [await client.begin(PESSIMISTIC), await client.begin(PESSIMISTIC)];
  await cluster.until(holder.put('z', 'in the way'));
  await cluster.until(txn.put('j', 'the primary'));
  const calls = [txn.lockKeys(['k', 'z'], { lockWaitMs: 200 }), txn.lockKeys(['k'])];
  const ends = await cluster.until(Promise.allSettled(calls));
  assert.deepEqual(
    ends.map(({ status }) => status),
    ['rejected', 'fulfilled'],
  );
  await cluster.settle();
  await assert.rejects(cluster.until(holder.lockKeys(['k'], { lockWaitMs: 0 })), LockWaitTimeoutError);
  await cluster.stop();
});

test('pessimistic: a lost lock that a delayed request reacquired does not protect the key', async () => {
  const { cluster, client } = await start();
  await cluster.until(client.transaction((txn) => txn.put('k', '1')));
  const sent: Uint8Array[] = [];
  cluster.txn.alter = (kind, answer, request) => {
    if (kind === 'pessimisticLock') sent.push(PessimisticLockRequest.encode(request));
    return answer;
  };
  const lost = await client.begin(PESSIMISTIC);
  assert.equal(text(await cluster.until(lost.getForUpdate('k'))), '1');
  const request = PessimisticLockRequest.decode(sent[0] ?? assert.fail('no lock was asked for'));
  loseLock(cluster, 'k');
  await cluster.until(client.transaction((txn) => txn.put('k', '2')));
  await cluster.until(new Promise<object>((resolve) => cluster.txn.run('pessimisticLock', request as never, resolve)));
  await lost.put('k', '1 and more');
  await assert.rejects(
    cluster.until(lost.commit()),
    (error) => error instanceof TransactionAbortedError && error.retryable,
  );
  assert.equal(text(await (await client.snapshot()).get('k')), '2');
  await cluster.stop();
});

test('pessimistic: a wait that was aborted leaves no lock behind', async () => {
  const { cluster, client } = await start();
  const holder = await client.begin(PESSIMISTIC);
  await cluster.until(holder.put('k', '1'));
  const aborting = new AbortController();
  const waiter = await client.begin(PESSIMISTIC);
  const waiting = waiter.put('k', '2', { signal: aborting.signal });
  await cluster.settle();
  aborting.abort();
  await assert.rejects(cluster.until(waiting), AbortedError);
  await cluster.until(client.drain());
  await cluster.until(holder.commit());
  const other = await client.begin(PESSIMISTIC);
  await cluster.until(other.put('k', '3', { lockWaitMs: 500 }));
  await cluster.until(other.commit());
  await cluster.stop();
});

test('pessimistic: concurrent calls of one transaction share its primary', async () => {
  const { cluster, client } = await start(['d', 'g', 'm']);
  const txn = await client.begin(PESSIMISTIC);
  const names = [...'abcdefghijklmnop'];
  await cluster.until(Promise.all(names.map((name) => txn.put(name, 'v'))));
  await cluster.until(txn.commit());
  assert.deepEqual(
    (await (await client.snapshot()).batchGet(names)).map(text),
    names.map(() => 'v'),
  );
  await cluster.until(client.drain());
  assert.deepEqual(cluster.txn.locks(), []);
  await cluster.stop();
});

test('pessimistic: concurrent increments of counters lose no updates', async () => {
  const { cluster, client } = await start();
  const increment = (): Promise<void> =>
    client.transaction(async (txn) => {
      const value = Number(text(await txn.getForUpdate('k')));
      await txn.put('k', String(value + 1));
    }, PESSIMISTIC);
  await cluster.until(Promise.all(Array.from({ length: 30 }, increment)), 120_000);
  assert.equal(text(await (await client.snapshot()).get('k')), '30');
  await cluster.stop();
});

test('pessimistic: a causally consistent commit is visible to later transactions, even if it is ahead of the TSO', async () => {
  const { cluster, client } = await start();
  const first = await client.begin(PESSIMISTIC);
  await first.getForUpdate('k');
  const second = await client.begin({ ...PESSIMISTIC, causalConsistency: true });
  const locked = second.getForUpdate('k');
  await first.put('k', '1');
  await cluster.until(first.commit());
  assert.equal(text(await cluster.until(locked)), '1');
  await second.put('k', '2');
  const commitTs = await cluster.until(second.commit());
  const { startTs } = await client.begin();
  assert.ok(startTs >= commitTs, `${startTs} after ${commitTs}`);
  await cluster.stop();
});

test('pessimistic: a write that was not awaited is part of the commit, and leaves no lock behind', async () => {
  const { cluster, client } = await start();
  const written: Promise<void>[] = [];
  const commitTs = await cluster.until(
    client.transaction(async (txn) => {
      written.push(txn.put('k', '1'), txn.put('z', '1'), txn.delete('none'));
      return txn.startTs;
    }, PESSIMISTIC),
  );
  await Promise.all(written);
  assert.ok(commitTs > 0n);
  await client.drain();
  assert.deepEqual((await (await client.snapshot()).batchGet(['k', 'z'])).map(text), ['1', '1']);
  assert.deepEqual(cluster.txn.locks(), []);
  await cluster.stop();
});

test('pessimistic: a lock that is granted after the rollback is released', async () => {
  const { cluster, client } = await start();
  const [a, b] = [await client.begin(PESSIMISTIC), await client.begin(PESSIMISTIC)];
  await cluster.until(a.lockKeys(['k']));
  const waiting = assert.rejects(b.put('k', 'b'), TransactionEndedError);
  await cluster.settle();
  await b.rollback();
  await cluster.until(a.rollback());
  await cluster.until(waiting);
  await cluster.until(client.drain());
  assert.deepEqual(cluster.txn.locks(), []);
  await cluster.stop();
});

test('pessimistic: the timeout and signal of a transaction apply to its calls', async () => {
  const { cluster, client } = await start();
  const a = await client.begin(PESSIMISTIC);
  await cluster.until(a.lockKeys(['k']));
  const startedMs = cluster.env.clock.monotonicMs();
  const short = client.transaction((txn) => txn.put('k', '1'), { ...PESSIMISTIC, timeoutMs: 1500 });
  await assert.rejects(cluster.until(short), LockWaitTimeoutError);
  assert.ok(cluster.env.clock.monotonicMs() - startedMs < 5000);
  const stop = new AbortController();
  const stopped = client.transaction((txn) => txn.put('k', '1'), { ...PESSIMISTIC, signal: stop.signal });
  const rejected = assert.rejects(stopped, AbortedError);
  await cluster.settle();
  stop.abort();
  await cluster.until(rejected);
  await cluster.until(a.rollback());
  await cluster.stop();
});
