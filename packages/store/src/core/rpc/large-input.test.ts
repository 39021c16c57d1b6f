/** Extreme transactions over gRPC: unlimited TTLs, ten thousand locks, and a hundred megabytes. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { utf8 } from '@tessera/base';
import type { GrpcClient } from '@tessera/grpc';
import type { Method, Writer } from '@tessera/proto';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import {
  type AnyRequest,
  type AnyResponse,
  askBothWays,
  callUnaryAndBatched,
  type TxnKind,
} from '../../testing/both-ways.ts';
import { settle, TestBatch, TestCluster } from '../../testing/test-cluster.ts';

const cluster = new TestCluster();
let client: GrpcClient;
let context: kvrpcpb.ContextInit;

before(async () => {
  await cluster.startPd();
  await cluster.startStore();
  client = cluster.client();
  context = cluster.context();
});
after(() => cluster.close());

const MAX = 2n ** 64n - 1n;
const MIB = 1024 * 1024;
/** A TTL of 2^64-1 is clamped to this value, which is 285,000 years. */
const FOR_EVER_MS = Number.MAX_SAFE_INTEGER;
const key = utf8;
const ask = (kind: TxnKind, request: AnyRequest): Promise<AnyResponse> =>
  askBothWays(client, kind, { context, ...request });

function put(name: string, value: Uint8Array = utf8('v')): kvrpcpb.MutationInit {
  return { op: kvrpcpb.Op.Put, key: key(name), value };
}

/** The method, with 2^64-1 in a field of its requests that our own types cannot hold. */
function withGreatest<Q, QI, R, RI>(method: Method<Q, QI, R, RI>, field: number): Method<Q, QI, R, RI> {
  const write = (message: QI, writer: Writer): void => {
    method.request.write(message, writer);
    writer.tag(field << 3);
    writer.big(MAX);
  };
  return { ...method, request: { ...method.request, write } };
}

test('large responses: arrive intact with their execution details, unary and in a batch', async () => {
  const keys = Array.from({ length: 24 }, (_, i) => key(`large-${String(i).padStart(2, '0')}`));
  // Sizes around the chunk size, and far above it.
  const value = (i: number): Uint8Array => new Uint8Array([100, 30_000, 262_144, 700_000][i % 4] as number).fill(i);
  const start = { context, primaryLock: keys[0], startVersion: 5n, lockTtl: 3000 };
  const mutations = keys.map((name, i) => ({ op: kvrpcpb.Op.Put, key: name, value: value(i) }));
  assert.deepEqual((await client.unary(Tikv.KvPrewrite, { ...start, mutations })).errors, []);
  await client.unary(Tikv.KvCommit, { context, startVersion: 5n, commitVersion: 6n, keys });
  const range = { startKey: key('large-'), endKey: key('large-z'), limit: 1000, version: 7n };
  for (const answer of [await ask('scan', range), await ask('batchGet', { keys, version: 7n })]) {
    assert.equal(answer.pairs.length, keys.length);
    for (const [i, pair] of answer.pairs.entries()) {
      assert.equal(Buffer.compare(pair.key, keys[i] as Uint8Array), 0);
      assert.equal(Buffer.compare(pair.value, value(i)), 0);
    }
  }
  const [one, other] = await callUnaryAndBatched(client, 'batchGet', { context, keys, version: 7n });
  for (const { execDetailsV2 } of [one, other] as { execDetailsV2?: kvrpcpb.ExecDetailsV2 }[]) {
    assert.equal(execDetailsV2?.scanDetailV2?.processedVersions, keys.length);
  }
});

test('large responses: each request of a batch gets its own response, among other responses', async () => {
  const big = ['beside-1', 'beside-2'].map(key);
  const mutations = big.map((name) => ({ op: kvrpcpb.Op.Put, key: name, value: new Uint8Array(300_000) }));
  const start = { context, primaryLock: big[0], startVersion: 10n, lockTtl: 3000 };
  assert.deepEqual((await client.unary(Tikv.KvPrewrite, { ...start, mutations })).errors, []);
  await client.unary(Tikv.KvCommit, { context, startVersion: 10n, commitVersion: 11n, keys: big });
  const batch = new TestBatch(client);
  const asked = [[key('none')], big, [key('none')]];
  // All of them thus wait for the next event-loop iteration, and complete in it.
  const late = { ...context, priority: kvrpcpb.CommandPri.Low };
  await batch.send(asked.map((keys) => ({ kind: 'batchGet', value: { context: late, keys, version: 12n } }) as const));
  while (batch.answers.size < asked.length) await settle();
  const pairs = asked.map((_, i) => {
    const answer = batch.answers.get(i + 1);
    return answer?.kind === 'batchGet' ? answer.value.pairs.length : undefined;
  });
  assert.deepEqual(pairs, [0, 2, 0]);
  batch.stream.cancel();
});

test('time to live: the maximum TTL never expires, whichever command sets it', async () => {
  const start = { context, primaryLock: key('ttl'), startVersion: 10n << 18n };
  const prewrite = withGreatest(Tikv.KvPrewrite, 5);
  assert.deepEqual((await client.unary(prewrite, { ...start, mutations: [put('ttl')] })).errors, []);
  const status = { primaryKey: key('ttl'), lockTs: start.startVersion };
  for (const currentTs of [start.startVersion, MAX]) {
    const { lockTtl, action } = await ask('checkTxnStatus', { ...status, currentTs });
    assert.deepEqual([lockTtl, action], [FOR_EVER_MS, kvrpcpb.Action.NoAction], `at ${currentTs}`);
  }
  const cleanup = await ask('cleanup', { key: key('ttl'), startVersion: start.startVersion, currentTs: MAX });
  assert.equal(cleanup.error?.locked?.lockTtl, FOR_EVER_MS);
  assert.equal((await ask('batchRollback', { keys: [key('ttl')], startVersion: start.startVersion })).error, undefined);
});

test('time to live: a heartbeat and a pessimistic lock can also request the maximum TTL', async () => {
  const start = { context, primaryLock: key('p'), startVersion: 20n << 18n, lockTtl: 3000 };
  const mutations = [{ op: kvrpcpb.Op.PessimisticLock, key: key('p') }];
  const lock = { ...start, forUpdateTs: start.startVersion, mutations };
  assert.deepEqual((await client.unary(withGreatest(Tikv.KvPessimisticLock, 5), lock)).errors, []);
  const { startVersion } = start;
  const beat = { primaryLock: key('p'), startVersion };
  assert.equal((await ask('txnHeartBeat', { ...beat, adviseLockTtl: 5 }))['lockTtl'], FOR_EVER_MS);
  const more = { ...lock, pessimisticActions: [1], mutations: [put('p')] };
  assert.deepEqual((await ask('prewrite', more)).errors, [], 'a prewrite keeps the longer one');
  assert.equal((await ask('txnHeartBeat', { ...beat, adviseLockTtl: 5 }))['lockTtl'], FOR_EVER_MS);
  await ask('batchRollback', { keys: [key('p')], startVersion });
  const short = { ...start, primaryLock: key('q'), mutations: [put('q')] };
  assert.deepEqual((await ask('prewrite', short)).errors, []);
  const greatest = withGreatest(Tikv.KvTxnHeartBeat, 4);
  const answer = await client.unary(greatest, { context, primaryLock: key('q'), startVersion });
  assert.equal(answer.lockTtl, FOR_EVER_MS);
  const expired = { primaryKey: key('q'), lockTs: startVersion, currentTs: MAX };
  assert.equal((await ask('checkTxnStatus', expired))['lockTtl'], FOR_EVER_MS);
  await ask('batchRollback', { keys: [key('q')], startVersion });
});

test('ten thousand locks: reported individually, scanned, and resolved in batches', async () => {
  const names = Array.from({ length: 10_000 }, (_, i) => `lock${String(i).padStart(5, '0')}`);
  const primaryLock = key('lock00000');
  const request = { context, primaryLock, mutations: names.map((name) => put(name)), lockTtl: 3000 };
  const startVersion = 30n << 18n;
  assert.deepEqual((await client.unary(Tikv.KvPrewrite, { ...request, startVersion })).errors, []);
  const other = { ...request, startVersion: startVersion + 1n };
  assert.equal((await ask('prewrite', other)).errors.length, 10_000);
  const range = { startKey: key('lock'), endKey: key('locl') };
  const { pairs } = await ask('scan', { ...range, version: startVersion + 1n, limit: 20_000 });
  assert.deepEqual([pairs.length, pairs.every(({ error }) => error?.locked !== undefined)], [10_000, true]);
  assert.equal((await ask('scanLock', { ...range, maxVersion: MAX })).locks.length, 10_000);
  assert.equal((await ask('scanLock', { ...range, maxVersion: MAX, limit: 7 })).locks.length, 7);
  const keys = names.map(key);
  assert.equal((await ask('checkSecondaryLocks', { keys, startVersion })).locks.length, 10_000);
  assert.equal((await ask('batchGet', { keys, version: startVersion + 1n })).pairs.length, 10_000);
  assert.equal((await ask('resolveLock', { startVersion, commitVersion: startVersion + 5n })).error, undefined);
  assert.deepEqual((await ask('scanLock', { maxVersion: MAX })).locks, []);
  assert.equal((await ask('scan', { ...range, version: MAX, limit: 20_000, keyOnly: true })).pairs.length, 10_000);
});

test('a hundred megabytes: rejected in one request, and admitted in chunks one after another', async () => {
  const startVersion = 40n << 18n;
  const start = { context, startVersion, primaryLock: key('big00'), lockTtl: 3000 };
  const seven = new Uint8Array(7 * MIB);
  const all = Array.from({ length: 15 }, (_, i) => put(`big${String(i).padStart(2, '0')}`, seven));
  const { regionError } = await client.unary(Tikv.KvPrewrite, { ...start, mutations: all });
  assert.equal(regionError?.raftEntryTooLarge?.regionId, context.regionId);
  assert.ok((regionError?.raftEntryTooLarge?.entrySize ?? 0) > 100 * MIB);
  assert.deepEqual((await ask('scanLock', { maxVersion: MAX })).locks, [], 'nothing half done');

  const batch = new TestBatch(client);
  await batch.send(all.map((mutation) => ({ kind: 'prewrite', value: { ...start, mutations: [mutation] } })));
  for (let i = 0; i < 500 && batch.answers.size < all.length; i++) await settle();
  // The scheduler would reject some of them if more than 100 MiB were in flight at once.
  assert.deepEqual(
    [...batch.answers.values()].map((cmd) => cmd?.kind === 'prewrite' && [cmd.value.regionError, cmd.value.errors]),
    all.map(() => [undefined, []]),
  );
  batch.stream.cancel();
  assert.equal((await ask('scanLock', { maxVersion: MAX })).locks.length, 15);
  assert.equal((await ask('resolveLock', { startVersion })).error, undefined);
  assert.deepEqual((await ask('scanLock', { maxVersion: MAX })).locks, []);
});
