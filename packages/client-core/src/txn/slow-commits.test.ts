/** Commits of several requests, of which some arrive late. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, latin1, utf8 } from '@tessera/base';
import { encodeBytes } from '@tessera/codec';
import { sleep } from '@tessera/env';
import type * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { TestCluster } from '../../../../tests/support/client/test-cluster.ts';
import { WriteConflictError } from './txn-errors.ts';

/** The keys "a" and "z" are in different regions. Prewrites are rejected as long as `isLate` selects them. */
async function start(isLate: (key: string, startTs: bigint) => boolean): Promise<TestCluster> {
  const cluster = await TestCluster.start();
  cluster.split(latin1(encodeBytes(utf8('m'))));
  cluster.reportToPd();
  cluster.inject = ({ kind, request }) => {
    const { mutations, startVersion } = request as kvrpcpb.PrewriteRequest;
    if (kind !== 'prewrite' || !mutations.some(({ key }) => isLate(fromUtf8(key), startVersion))) return undefined;
    return { message: 'later', maxTimestampNotSynced: {} };
  };
  return cluster;
}

for (const asyncCommit of [true, false]) {
  test(`slow commit: readers neither roll it back nor wait for its primary key, asyncCommit ${asyncCommit}`, async () => {
    let isHeld = true;
    const cluster = await start((key) => key === 'a' && isHeld);
    const [writer, reader] = [await cluster.client(), await cluster.client()];
    const txn = await writer.begin({ asyncCommit, timeoutMs: 60_000 });
    await txn.batchPut([
      ['a', '1'],
      ['z', '1'],
    ]);
    const committing = txn.commit();
    let snapshot = await reader.snapshot();
    for (let seconds = 0; seconds < 30; seconds += 2) {
      await cluster.until(sleep(cluster.env.clock, 2000));
      snapshot = await cluster.until(reader.snapshot());
      assert.equal(await cluster.until(snapshot.get('z', { timeoutMs: 500 })), undefined);
    }
    isHeld = false;
    assert.ok((await cluster.until(committing)) > snapshot.ts);
    await cluster.stop();
  });
}

test('slow commit: a deadlock between two optimistic commits fails one of them at once', async () => {
  const late = new Map<bigint, string>();
  const cluster = await start((key, startTs) => late.get(startTs) === key);
  const client = await cluster.client();
  const txns = [await client.begin(), await client.begin()];
  for (const [i, txn] of txns.entries()) {
    late.set(txn.startTs, i === 0 ? 'a' : 'z');
    await txn.batchPut([
      ['a', `${i}`],
      ['z', `${i}`],
    ]);
  }
  const outcomes = Promise.allSettled(txns.map((txn) => txn.commit()));
  await cluster.until(sleep(cluster.env.clock, 10));
  late.clear();
  const failures = (await cluster.until(outcomes, 500)).flatMap((one) => (one.status === 'rejected' ? one.reason : []));
  assert.equal(failures.length, 1);
  assert.ok(failures[0] instanceof WriteConflictError);
  await cluster.stop();
});

test('slow commit: a deadlock with a pessimistic transaction fails one of the two at once', async () => {
  const cluster = await start(() => false);
  const client = await cluster.client();
  const [locking, committing] = [await client.begin({ pessimistic: true }), await client.begin()];
  await cluster.until(locking.put('z', 'pessimistic'));
  await committing.batchPut([
    ['a', 'optimistic'],
    ['z', 'optimistic'],
  ]);
  const commit = committing.commit();
  commit.catch(() => {});
  await cluster.until(sleep(cluster.env.clock, 10));
  const other = locking
    .put('a', 'pessimistic')
    .then(() => locking.commit())
    .finally(() => locking.rollback());
  const outcomes = await cluster.until(Promise.allSettled([commit, other]), 500);
  assert.deepEqual(outcomes.map(({ status }) => status).sort(), ['fulfilled', 'rejected']);
  await cluster.stop();
});
