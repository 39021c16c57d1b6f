/** Tests lock resolution, splits during a commit, replica reads, old snapshots and garbage collection. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, latin1, utf8 } from '@tessera/base';
import { composeTimestamp, encodeBytes } from '@tessera/codec';
import { GrpcError, Status } from '@tessera/grpc';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import * as pdpb from '@tessera/proto/pdpb';
import type { Client } from '../../../../tests/support/client/test-cluster.ts';
import { TestCluster } from '../../../../tests/support/client/test-cluster.ts';
import { AbortedError, DeadlineExceededError, InvalidArgumentError } from '../common/errors.ts';
import type { CallOptions } from '../routing/router.ts';
import type { Transaction } from './transaction.ts';
import { KeyLockedError, SnapshotTooOldError, WriteConflictError } from './txn-errors.ts';

const text = (value: Uint8Array | undefined): string | undefined => value && fromUtf8(value);
const TWO_PHASES = { asyncCommit: false, onePc: false } as const;

async function put(client: Client, pairs: Readonly<Record<string, string>>, options = {}): Promise<bigint> {
  const txn = await client.begin(options);
  for (const [key, value] of Object.entries(pairs)) await txn.put(key, value);
  return await txn.commit();
}

/** Creates a transaction that is prewritten and whose commit is blocked. */
async function stuck(
  cluster: TestCluster,
  client: Client,
  keys: readonly string[],
  options = {},
): Promise<Transaction> {
  const txn = await client.begin({ ...TWO_PHASES, ...options });
  for (const key of keys) await txn.put(key, 'stuck');
  cluster.inject = ({ kind }) => (kind === 'commit' ? 'silent' : undefined);
  txn.commit().catch(() => {});
  await cluster.settle();
  return txn;
}

test('locks: a reader pushes the commit timestamp of a live transaction and reads below it', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  await put(client, { a: 'old', b: 'old' });
  await stuck(cluster, client, ['a', 'b']);
  const startedMs = cluster.env.clock.monotonicMs();
  const snapshot = await client.snapshot();
  assert.equal(text(await cluster.until(snapshot.get('a'))), 'old');
  assert.deepEqual((await cluster.until(snapshot.batchGet(['a', 'b']))).map(text), ['old', 'old']);
  const scanned: (string | undefined)[] = [];
  for await (const { value } of snapshot.scan()) scanned.push(text(value));
  assert.deepEqual(scanned, ['old', 'old']);
  assert.ok(cluster.env.clock.monotonicMs() - startedMs < 100, 'nobody waits');
  await cluster.stop();
});

test('locks: a read whose check of a lock gets no response fails as a read, without an unknown outcome', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  await stuck(cluster, await cluster.client(), ['a', 'b']);
  let checks = 0;
  cluster.inject = ({ kind }) => {
    if (kind !== 'checkTxnStatus') return undefined;
    checks++;
    return 'silent';
  };
  const snapshot = await client.snapshot();
  const reads: ((options: CallOptions) => Promise<unknown>)[] = [
    (options) => snapshot.get('a', options),
    (options) => snapshot.batchGet(['a', 'b'], options),
    (options) => snapshot.scan(options)[Symbol.asyncIterator]().next(),
  ];
  for (const read of reads) {
    checks = 0;
    await assert.rejects(cluster.until(read({ timeoutMs: 200 })), DeadlineExceededError);
    const controller = new AbortController();
    const aborted = assert.rejects(read({ signal: controller.signal }), AbortedError);
    await cluster.settle();
    controller.abort();
    await cluster.until(aborted);
    assert.equal(checks, 2);
  }
  await cluster.stop();
});

test('locks: concurrent readers ask once to resolve a large transaction in a region', async () => {
  const cluster = await TestCluster.start();
  const keys = Array.from({ length: 40 }, (_, i) => `k${i}`);
  const [dying, reader] = [await cluster.client(), await cluster.client()];
  await stuck(cluster, dying, keys);
  void dying.close();
  let resolves = 0;
  cluster.inject = ({ kind }) => {
    if (kind !== 'resolveLock') return undefined;
    resolves++;
    return 'silent';
  };
  cluster.env.clock.advance(30_000);
  const snapshot = await cluster.until(reader.snapshot());
  const values = await cluster.until(Promise.all(keys.slice(1).map((key) => snapshot.get(key))));
  assert.ok(values.every((value) => value === undefined));
  await cluster.settle();
  assert.equal(resolves, 1);
  await cluster.stop();
});

test('locks: the pushed transaction commits later than the read, with another timestamp', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  const txn = await client.begin(TWO_PHASES);
  await txn.put('a', 'new');
  let reading: bigint | undefined;
  cluster.inject = ({ kind }) => {
    if (kind !== 'commit' || reading !== undefined) return undefined;
    reading = 0n;
    return { message: 'later', maxTimestampNotSynced: {} };
  };
  const committing = txn.commit();
  await cluster.settle();
  const snapshot = await client.snapshot();
  assert.equal(await cluster.until(snapshot.get('a')), undefined);
  const commitTs = await cluster.until(committing);
  assert.ok(commitTs > snapshot.ts);
  assert.equal(await snapshot.get('a'), undefined);
  await cluster.stop();
});

test('locks: a writer waits for a live transaction until its deadline', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  // A transaction larger than 1 MiB sends heartbeats while it commits.
  const txn = await client.begin(TWO_PHASES);
  await txn.put('a', 'x'.repeat(2_000_000));
  cluster.inject = ({ kind }) => (kind === 'commit' ? 'silent' : undefined);
  txn.commit().catch(() => {});
  for (let i = 0; i < 20; i++) await cluster.settle();
  cluster.inject = () => undefined;
  const other = await client.begin(TWO_PHASES);
  await other.put('a', 'other');
  await assert.rejects(cluster.until(other.commit({ timeoutMs: 2000 })), (error) => {
    assert.ok(error instanceof KeyLockedError);
    assert.deepEqual([fromUtf8(error.key), error.lockTs], ['a', txn.startTs]);
    return true;
  });
  await cluster.stop();
});

test('locks: a transaction whose primary prewrite is in flight is not rolled back', async () => {
  const cluster = await TestCluster.start({ txnSplits: ['b'] });
  const [writer, reader] = [await cluster.client(), await cluster.client()];
  let held = true;
  cluster.inject = ({ kind, request }) => {
    const { mutations } = request as kvrpcpb.PrewriteRequest;
    const isHeld = held && kind === 'prewrite' && mutations.some(({ key }) => fromUtf8(key) === 'a');
    return isHeld ? { message: 'held', serverIsBusy: { reason: 'held' } } : undefined;
  };
  const commit = put(writer, { a: '1', c: '3' }, TWO_PHASES);
  await cluster.settle();
  assert.deepEqual(cluster.txn.locks(), ['c']);
  const read = (await reader.snapshot()).get('c');
  await cluster.settle();
  cluster.env.clock.advance(1000);
  await cluster.settle();
  held = false;
  await cluster.until(commit);
  assert.equal(text(await cluster.until(read)), undefined, 'as of before the commit');
  assert.equal(text(await (await reader.snapshot()).get('c')), '3');
  await cluster.stop();
});

test('locks: heartbeats that overtake a delayed prewrite go on, and keep its lock alive', async () => {
  const cluster = await TestCluster.start({ txnSplits: ['b'] });
  const client = await cluster.client();
  const busy = { message: 'held', serverIsBusy: { reason: 'held' } };
  const holdFor = async (held: string, seconds: number) => {
    cluster.inject = ({ kind }) => (kind === held ? busy : undefined);
    for (let i = 0; i < seconds; i++) {
      await cluster.settle();
      cluster.env.clock.advance(1000);
    }
  };
  const txn = await client.begin(TWO_PHASES);
  await txn.put('a', 'x'.repeat(1_100_000));
  await txn.put('c', '3');
  const commit = txn.commit({ timeoutMs: 600_000 });
  await holdFor('prewrite', 15);
  await holdFor('commit', 45);
  assert.deepEqual(cluster.txn.locks(), ['a', 'c']);
  await cluster.until(client.resolveLocks());
  cluster.inject = () => undefined;
  await cluster.until(commit);
  assert.equal(text(await (await client.snapshot()).get('c')), '3');
  await cluster.stop();
});

for (const keys of [['a'], ['a', 'c']]) {
  test(`locks: a small commit of ${keys.length} keys that takes longer than its TTL is not rolled back`, async () => {
    const cluster = await TestCluster.start({ txnSplits: ['b'] });
    const [writer, reader] = [await cluster.client(), await cluster.client()];
    await writer.snapshot().then((snapshot) => snapshot.batchGet(keys));
    cluster.inject = ({ kind }) =>
      kind === 'commit' ? { message: 'held', serverIsBusy: { reason: 'held' } } : undefined;
    const commit = put(writer, Object.fromEntries(keys.map((key) => [key, 'new'])), TWO_PHASES);
    for (let i = 0; i < 10; i++) {
      await cluster.settle();
      cluster.env.clock.advance(1000);
    }
    assert.equal(await cluster.until((await reader.snapshot()).get('a')), undefined);
    cluster.inject = () => undefined;
    await cluster.until(commit);
    assert.equal(text(await (await reader.snapshot()).get('a')), 'new');
    await cluster.stop();
  });
}

test('locks: a lock that was committed after the snapshot is not visible', async () => {
  const cluster = await TestCluster.start({ txnSplits: ['b'] });
  const [writer, reader] = [await cluster.client(), await cluster.client()];
  let held = true;
  cluster.inject = ({ kind, request }) => {
    // The reader that encounters the lock must decide its outcome.
    const isHeld = (kind === 'prewrite' && held) || kind === 'resolveLock';
    if (isHeld) return { message: 'held', serverIsBusy: { reason: 'held' } };
    const { keys } = request as kvrpcpb.CommitRequest;
    return kind === 'commit' && keys.some((key) => fromUtf8(key) === 'c') ? 'silent' : undefined;
  };
  const commit = put(writer, { a: '1', c: '3' }, TWO_PHASES);
  await cluster.settle();
  const snapshot = await reader.snapshot();
  held = false;
  const commitTs = await cluster.until(commit);
  assert.deepEqual([cluster.txn.locks(), commitTs > snapshot.ts], [['c'], true]);
  assert.equal(await cluster.until(snapshot.get('c')), undefined);
  assert.equal(text(await cluster.until((await reader.snapshot()).get('c'))), '3');
  await cluster.stop();
});

test('locks: many locks of a large dead transaction are resolved by region', async () => {
  const cluster = await TestCluster.start({ txnSplits: ['k050', 'k100'] });
  const [dying, living] = [await cluster.client(), await cluster.client()];
  const names = Array.from({ length: 150 }, (_, i) => `k${String(i).padStart(3, '0')}`);
  await stuck(cluster, dying, names);
  void dying.close();
  cluster.inject = () => undefined;
  cluster.env.clock.advance(30_000);
  const before = cluster.store(1).commands.length;
  const seen: string[] = [];
  await cluster.until(
    (async () => {
      for await (const { key } of (await living.snapshot()).scan()) seen.push(fromUtf8(key));
    })(),
  );
  await cluster.until(living.drain());
  assert.deepEqual(seen, []);
  // The reader was blocked only in the first region. After that it knew that it could ignore these locks.
  assert.equal(cluster.txn.locks().length, 100);
  assert.equal(await cluster.until(living.resolveLocks()), 100);
  assert.deepEqual(cluster.txn.locks(), []);
  const resolves = cluster
    .store(1)
    .commands.slice(before)
    .filter((kind) => kind === 'resolveLock').length;
  assert.ok(resolves <= 6, `${resolves} requests`);
  await cluster.stop();
});

for (const [name, options] of [
  ['two phases', TWO_PHASES],
  ['async commit', { onePc: false }],
  ['one phase', {}],
  ['pessimistic', { pessimistic: true }],
] as const) {
  test(`splits: ${name}, a region that splits before any step changes nothing`, async () => {
    for (let step = 1; step < 8; step++) {
      const cluster = await TestCluster.start();
      const client = await cluster.client();
      let steps = 0;
      cluster.inject = () => {
        if (++steps === step) {
          cluster.split(latin1(encodeBytes(utf8('b'))));
          cluster.reportToPd();
        }
        return undefined;
      };
      await cluster.until(put(client, { a: '1', b: '2', c: '3' }, options));
      const values = await cluster.until((await client.snapshot()).batchGet(['a', 'b', 'c']));
      assert.deepEqual(values.map(text), ['1', '2', '3']);
      await cluster.until(client.drain());
      assert.deepEqual(cluster.txn.locks(), []);
      await cluster.stop();
    }
  });
}

test('async commit: the client falls back to two-phase commit if a store does', async () => {
  const cluster = await TestCluster.start({ txnSplits: ['b'] });
  const client = await cluster.client();
  cluster.txn.alter = (kind, answer, request: kvrpcpb.PrewriteRequest) => {
    const isFirst = kind === 'prewrite' && request.mutations.some(({ key }) => fromUtf8(key) === 'a');
    return isFirst ? { ...answer, minCommitTs: 0n } : answer;
  };
  const commitTs = await cluster.until(put(client, { a: '1', c: '3' }, { onePc: false }));
  await cluster.until(client.drain());
  assert.equal(text(await (await client.snapshot(commitTs)).get('c')), '3');
  assert.deepEqual(cluster.txn.locks(), []);
  // The commit is not acknowledged before the primary key is committed.
  cluster.inject = ({ kind }) => (kind === 'commit' ? 'silent' : undefined);
  let isSettled = false;
  put(client, { a: '2', c: '4' }, { onePc: false }).then(
    () => (isSettled = true),
    () => {},
  );
  await cluster.settle();
  assert.equal(isSettled, false);
  await cluster.stop();
});

test('async commit: the transaction of a crashed client is rolled back if a secondary lock is missing', async () => {
  const cluster = await TestCluster.start({ txnSplits: ['b'] });
  const [dying, living] = [await cluster.client(), await cluster.client({ timeoutMs: 60_000 })];
  cluster.inject = ({ kind, request }) => {
    const { mutations } = request as kvrpcpb.PrewriteRequest;
    return kind === 'prewrite' && mutations.every(({ key }) => fromUtf8(key) !== 'a') ? 'silent' : undefined;
  };
  put(dying, { a: '1', c: '3' }, { onePc: false }).catch(() => {});
  await cluster.settle();
  assert.deepEqual(cluster.txn.locks(), ['a']);
  void dying.close();
  cluster.inject = () => undefined;
  const values = await cluster.until((await living.snapshot()).batchGet(['a', 'c']));
  assert.deepEqual(values, [undefined, undefined]);
  await cluster.until(living.drain());
  assert.deepEqual(cluster.txn.locks(), []);
  await cluster.stop();
});

test('async commit: the transaction of a crashed client commits at the highest minimum commit timestamp', async () => {
  const cluster = await TestCluster.start({ txnSplits: ['b'] });
  const [dying, living] = [await cluster.client(), await cluster.client({ timeoutMs: 60_000 })];
  let least = 0n;
  const commits: bigint[] = [];
  cluster.txn.alter = (kind, answer, request: kvrpcpb.ResolveLockRequest) => {
    if (kind === 'resolveLock') commits.push(request.commitVersion);
    if (kind !== 'checkSecondaryLocks') return answer;
    const { locks } = answer as unknown as kvrpcpb.CheckSecondaryLocksResponse;
    // This simulates another store, which has served a later read.
    for (const lock of locks) {
      lock.minCommitTs += 5n;
      least = lock.minCommitTs;
    }
    return answer;
  };
  await stuck(cluster, dying, ['a', 'c'], { asyncCommit: true });
  void dying.close();
  cluster.inject = () => undefined;
  cluster.env.clock.advance(30_000);
  const values = await cluster.until((await living.snapshot()).batchGet(['a', 'c']));
  assert.deepEqual(values.map(text), ['stuck', 'stuck']);
  await cluster.until(living.drain());
  assert.ok(least > 0n && commits.length >= 2);
  assert.deepEqual([...new Set(commits)], [least]);
  assert.deepEqual(cluster.txn.locks(), []);
  await cluster.stop();
});

test('requests: the contents of one-phase, async and two-phase commit requests', async () => {
  const cluster = await TestCluster.start({ txnSplits: ['b'] });
  const client = await cluster.client();
  const sent: kvrpcpb.PrewriteRequest[] = [];
  cluster.txn.alter = (kind, answer, request: kvrpcpb.PrewriteRequest) => {
    if (kind === 'prewrite') sent.push(request);
    return answer;
  };
  await put(client, { a: '1' });
  await put(client, { a: '1', c: '1', d: '1' });
  await put(client, { a: '1', c: '1' }, TWO_PHASES);
  await put(client, Object.fromEntries(Array.from({ length: 300 }, (_, i) => [`x${i}`, 'v'])), { onePc: false });
  const shown = sent.map((request) => [
    request.tryOnePc,
    request.useAsyncCommit,
    request.secondaries.map(fromUtf8).join(''),
    request.minCommitTs > request.startVersion,
  ]);
  assert.deepEqual(shown.slice(0, 5).sort(), [
    [false, false, '', true],
    [false, false, '', true],
    [false, true, '', true],
    [false, true, 'cd', true],
    [true, true, '', true],
  ]);
  assert.ok(shown.slice(5).every(([onePc, asyncCommit]) => onePc === false && asyncCommit === false));
  assert.ok(sent.every(({ context, txnSize }) => context?.isRetryRequest === false && txnSize > 0));
  await put(client, { a: '2' }, { pessimistic: true });
  assert.deepEqual(sent.at(-1)?.pessimisticActions, [1], 'the lock has to be there still');
  await cluster.stop();
});

test('replica reads: followers are used round-robin, with a fallback to the leader', async () => {
  const cluster = await TestCluster.start({ stores: 3 });
  const client = await cluster.client();
  await put(client, { a: '1' });
  const asked: number[] = [];
  cluster.inject = ({ storeId }) => {
    asked.push(storeId);
    return undefined;
  };
  const followers = await client.snapshot(undefined, { replicaRead: 'follower' });
  for (let i = 0; i < 4; i++) assert.equal(text(await followers.get('a')), '1');
  assert.deepEqual(new Set(asked), new Set([2, 3]));
  asked.length = 0;
  const any = await client.snapshot(undefined, { replicaRead: 'any' });
  for (let i = 0; i < 6; i++) await any.get('a');
  assert.deepEqual(new Set(asked), new Set([1, 2, 3]));
  asked.length = 0;
  await cluster.store(2).stop();
  for (let i = 0; i < 6; i++) assert.equal(text(await cluster.until(followers.get('a'))), '1');
  assert.ok(asked.includes(3) && asked.includes(1));
  await cluster.stop();
});

test('replica reads: the closest replica serves reads, or the leader if there is none or it is down', async () => {
  const cluster = await TestCluster.start({ stores: 3 });
  for (const { id, address } of cluster.stores)
    cluster.pd.stores.set(id, { id, address, labels: [{ key: 'zone', value: `z${id}` }] });
  const asked = new Set<number>();
  cluster.inject = ({ storeId }) => void asked.add(storeId);
  const servers = async (labels: Record<string, string>): Promise<number[]> => {
    const client = await cluster.client({ labels });
    await put(client, { a: '1' });
    const snapshot = await client.snapshot(undefined, { replicaRead: 'closest' });
    asked.clear();
    for (let i = 0; i < 4; i++) assert.equal(text(await cluster.until(snapshot.get('a'))), '1');
    return [...asked];
  };
  for (const id of [1, 2, 3]) assert.deepEqual(await servers({ zone: `z${id}` }), [id]);
  for (const labels of [{}, { zone: 'z9' }, { zone: 'z2', rack: 'r' }]) assert.deepEqual(await servers(labels), [1]);
  await cluster.store(2).stop();
  assert.deepEqual(await servers({ zone: 'z2' }), [1]);
  await assert.rejects(cluster.client({ labels: 'z2' as never }), /labels.*an object of strings/);
  await cluster.stop();
});

test('stale reads: a replica that is not ready sends the reader to the leader', async () => {
  const cluster = await TestCluster.start({ stores: 3 });
  const client = await cluster.client();
  const ts = await put(client, { a: '1' });
  const asked: (readonly [number, boolean])[] = [];
  cluster.inject = ({ storeId, request }) => {
    const { context } = request as kvrpcpb.GetRequest;
    asked.push([storeId, context?.staleRead === true]);
    return context?.staleRead === true && storeId === 2 ? { message: 'not ready', dataIsNotReady: {} } : undefined;
  };
  const snapshot = await client.snapshot(ts, { staleRead: true });
  for (let i = 0; i < 3; i++) assert.equal(text(await cluster.until(snapshot.get('a'))), '1');
  assert.ok(asked.some(([store, stale]) => store === 1 && !stale));
  assert.ok(asked.some(([store, stale]) => store === 3 && stale));
  await cluster.stop();
});

test('context: priority, isolation and the cache hint reach the store', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  const seen: (kvrpcpb.Context | undefined)[] = [];
  cluster.inject = ({ request }) => {
    seen.push((request as kvrpcpb.GetRequest).context);
    return undefined;
  };
  await (await client.snapshot(undefined, { priority: 'low', notFillCache: true, isolation: 'RC' })).get('a');
  await put(client, { a: '1' }, { priority: 'high' });
  assert.deepEqual([seen[0]?.priority, seen[0]?.notFillCache, seen[0]?.isolationLevel], [1, true, 1]);
  assert.equal(seen[1]?.priority, 2);
  await assert.rejects(client.begin({ priority: 'urgent' as never }), InvalidArgumentError);
  await cluster.stop();
});

for (const api of ['new', 'old'] as const) {
  test(`gc (${api} calls of PD): expired locks are resolved, and live transactions hold the safe point back`, async () => {
    const cluster = await TestCluster.start({ txnSplits: ['m'] });
    if (api === 'old') {
      cluster.pd.intercept = (path) => {
        if (path === pdpb.PD.GetGCState.path) throw new GrpcError(Status.UNIMPLEMENTED, 'unknown');
        return undefined;
      };
    }
    const [dying, living] = [await cluster.client(), await cluster.client()];
    await stuck(cluster, dying, ['a', 'z']);
    void dying.close();
    cluster.inject = () => undefined;
    cluster.env.clock.advance(30_000);
    const alive = await living.begin({ pessimistic: true });
    await cluster.until(alive.put('b', '1'));
    cluster.env.clock.advance(1000);
    const result = await cluster.until(living.gc({ keepMs: 0 }));
    assert.deepEqual(result, { safePoint: alive.startTs - 1n, resolvedLocks: 2 });
    assert.equal(cluster.pd.gcSafePoint, result.safePoint);
    assert.deepEqual(cluster.txn.locks(), ['b']);
    await cluster.until(alive.commit());
    cluster.env.clock.advance(600_000);
    const now = composeTimestamp(cluster.env.clock.wallMs() - 300_000, 0);
    assert.equal((await cluster.until(living.gc({ safePoint: now }))).safePoint, now);
    assert.equal((await cluster.until(living.gc({ safePoint: now - 5n }))).safePoint, now);
    await assert.rejects(living.gc({ safePoint: 2n ** 63n }), InvalidArgumentError);
    await assert.rejects(cluster.until((await living.snapshot(now - 1n)).get('a')), SnapshotTooOldError);
    // Another client finds out from PD.
    const third = await cluster.client();
    await assert.rejects(cluster.until((await third.snapshot(now - 1n)).batchGet(['a'])), SnapshotTooOldError);
    await cluster.stop();
  });
}

test('garbage collection: a recent snapshot is rejected after another client has advanced the safe point', async () => {
  const cluster = await TestCluster.start();
  const [reader, collector] = [await cluster.client(), await cluster.client()];
  const snapshot = await reader.snapshot();
  cluster.env.clock.advance(60_000);
  await cluster.until(collector.gc({ keepMs: 0 }));
  await assert.rejects(cluster.until(snapshot.get('a')), SnapshotTooOldError);
  await cluster.stop();
});

test('delete range: all versions are removed, across regions', async () => {
  const cluster = await TestCluster.start({ txnSplits: ['c', 'e'] });
  const client = await cluster.client();
  await put(client, { a: '1', b: '1', c: '1', d: '1', e: '1', f: '1' });
  await client.drain();
  await client.deleteRange('b', 'f');
  const left: string[] = [];
  for await (const { key } of (await client.snapshot()).scan()) left.push(fromUtf8(key));
  assert.deepEqual(left, ['a', 'f']);
  await assert.rejects(client.deleteRange('a', ''), InvalidArgumentError);
  await cluster.stop();
});

test('client.transaction: retries conflicts up to maxAttempts, and rethrows errors of the function', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  let runs = 0;
  const conflicting = async (txn: Transaction): Promise<number> => {
    await txn.put('k', String(++runs));
    if (runs <= 2) await txn.outside(() => put(client, { k: 'other' }));
    return runs;
  };
  assert.equal(await cluster.until(client.transaction(conflicting)), 3);
  runs = -100;
  await assert.rejects(cluster.until(client.transaction(conflicting, { maxAttempts: 3 })), WriteConflictError);
  assert.equal(runs, -97);
  await assert.rejects(
    client.transaction(async (txn) => {
      await txn.put('k', 'no');
      throw new Error('changed my mind');
    }),
    /changed my mind/,
  );
  assert.equal(text(await (await client.snapshot()).get('k')), 'other');
  const rolledBack = await client.transaction(async (txn) => {
    await txn.rollback();
    return 'fine';
  });
  assert.equal(rolledBack, 'fine');
  await cluster.stop();
});

test('API V2: transactional and raw keys coexist in a keyspace', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client({ apiVersion: 2, keyspace: 'team' });
  const keys: string[] = [];
  cluster.txn.alter = (kind, answer, request: kvrpcpb.PrewriteRequest) => {
    if (kind === 'prewrite') keys.push(...request.mutations.map(({ key }) => latin1(key)));
    return { ...answer, ...(kind === 'prewrite' ? { errors: [], onePcCommitTs: 77n } : {}) };
  };
  await put(client, { a: '1' });
  assert.deepEqual(keys, ['x\x00\x00\x07a']);
  await cluster.stop();
});

test('gc: a forged lock with the same start timestamp does not decide another transaction', async () => {
  const cluster = await TestCluster.start();
  const client = await cluster.client();
  const { ts: startVersion } = await client.snapshot();
  const region = cluster.regions[0] ?? assert.fail();
  const peer = region.peers.find(({ storeId }) => storeId === region.leaderStore);
  const context = { regionId: region.id, regionEpoch: cluster.meta(region).regionEpoch, peer };
  const send = (kind: string, request: object): Promise<unknown> =>
    cluster.until(new Promise((resolve) => cluster.txn.run(kind, request as never, resolve)));
  const prewrite = (names: readonly string[], txnSize: number): Promise<unknown> => {
    const mutations = names.map((name) => ({ key: utf8(name), value: utf8('new') }));
    const request = { context, mutations, primaryLock: mutations[0]?.key, startVersion, lockTtl: 1, txnSize };
    return send('prewrite', kvrpcpb.PrewriteRequest.decode(kvrpcpb.PrewriteRequest.encode(request)));
  };
  await prewrite(['real/primary', 'real/secondary'], 2);
  const commit = { context, keys: [utf8('real/primary')], startVersion, commitVersion: (await client.snapshot()).ts };
  await send('commit', kvrpcpb.CommitRequest.decode(kvrpcpb.CommitRequest.encode(commit)));
  // A large transaction size asks resolvers to resolve the whole region.
  await prewrite(['forged/primary', 'forged/secondary'], 1000);
  assert.deepEqual(cluster.txn.locks(), ['forged/primary', 'forged/secondary', 'real/secondary']);
  cluster.env.clock.advance(1000);

  await cluster.until(client.gc({ keepMs: 0 }));
  const values = await cluster.until((await client.snapshot()).batchGet(['real/secondary', 'forged/secondary']));
  assert.deepEqual(values.map(text), ['new', undefined]);
  await cluster.stop();
});

test('locks: a commit that backs off from a lock rejects as soon as its client closes', async () => {
  const cluster = await TestCluster.start();
  await stuck(cluster, await cluster.client(), ['a']);
  const client = await cluster.client();
  let failure: unknown;
  put(client, { a: 'later' }, TWO_PHASES).catch((error) => (failure = error));
  await cluster.settle();
  assert.equal(failure, undefined);
  void client.close();
  await cluster.settle();
  assert.match(String(failure), /ClosedError/);
  await cluster.stop();
});
