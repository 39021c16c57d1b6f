/** The execution details of responses, which are the same for unary calls and in a batch. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Prng, silentLogger, utf8 } from '@tessera/base';
import { ManualClock } from '@tessera/env/memory';
import type { GrpcClient } from '@tessera/grpc';
import { Writer } from '@tessera/proto';
import { type ExecDetailsV2, GetResponse, Op, PrewriteResponse } from '@tessera/proto/kvrpcpb';
import { Tikv } from '@tessera/proto/tikvpb';
import { WorkTimes } from '@tessera/storage';
import type { Store } from '../../store-api.ts';
import { type AnyRequest, callUnaryAndBatched, type TxnKind } from '../../testing/both-ways.ts';
import { lsmOnly, TestCluster } from '../../testing/test-cluster.ts';
import { RequestMetrics } from '../metrics/request-metrics.ts';
import { SlowLog } from '../metrics/slow-log.ts';
import { writeExecDetails } from './exec-details.ts';

const cluster = new TestCluster();
let client: GrpcClient;
let store: Store;
const VALUE = utf8('v'.repeat(100));
/** `k` in memcomparable form. */
const KEY_BYTES = 9;

before(async () => {
  await cluster.startPd();
  store = await cluster.startStore();
  client = cluster.client();
  const context = cluster.context();
  const mutations = ['k', 'l'].map((name) => ({ op: Op.Put, key: utf8(name), value: VALUE }));
  const prewrite = { context, mutations, primaryLock: utf8('k'), startVersion: 10n, lockTtl: 3000 };
  assert.deepEqual((await client.unary(Tikv.KvPrewrite, prewrite)).errors, []);
  const keys = mutations.map(({ key }) => key);
  const commit = { context, startVersion: 10n, commitVersion: 20n, keys };
  assert.equal((await client.unary(Tikv.KvCommit, commit)).error, undefined);
});
after(() => cluster.close());

async function details(kind: TxnKind, request: AnyRequest): Promise<ExecDetailsV2 | undefined> {
  const answers = await callUnaryAndBatched(client, kind, { context: cluster.context(), ...request });
  const [one, other] = answers.map((answer) => answer['execDetailsV2'] as ExecDetailsV2 | undefined);
  assert.deepEqual(one, other);
  return one;
}

test('exec details: each read reports its own scan details', async () => {
  const one = { version: 30n, key: utf8('k') };
  for (let i = 0; i < 2; i++) {
    const scan = (await details('get', one))?.scanDetailV2;
    assert.deepEqual([scan?.processedVersions, scan?.totalVersions], [1, 1]);
    assert.equal(scan?.processedVersionsSize, KEY_BYTES + VALUE.length);
  }
  const none = (await details('get', { ...one, key: utf8('nothing') }))?.scanDetailV2;
  assert.deepEqual([none?.processedVersions, none?.processedVersionsSize], [0, 0]);
  const many = (await details('batchGet', { version: 30n, keys: [utf8('k'), utf8('l')] }))?.scanDetailV2;
  assert.deepEqual([many?.processedVersions, many?.processedVersionsSize], [2, 2 * (KEY_BYTES + VALUE.length)]);
  const refused = await details('get', { ...one, context: { ...cluster.context(), regionId: 999 } });
  assert.ok(refused?.timeDetailV2 !== undefined && refused.scanDetailV2 === undefined);
});

test('exec details: writes report their lock wait time and total time', async () => {
  const context = cluster.context();
  const lock = (startVersion: bigint, waitTimeout: number) =>
    client.unary(Tikv.KvPessimisticLock, {
      context,
      startVersion,
      forUpdateTs: startVersion,
      primaryLock: utf8('m'),
      lockTtl: 3000,
      waitTimeout,
      mutations: [{ op: Op.PessimisticLock, key: utf8('m') }],
    });
  assert.ok((await lock(40n, -1)).execDetailsV2?.writeDetail);
  const { errors, execDetailsV2 } = await cluster.withTime(lock(41n, 200), 100);
  assert.equal(errors.length, 1);
  const waitedNs = execDetailsV2?.writeDetail?.pessimisticLockWaitNanos ?? 0;
  assert.ok(waitedNs >= 200e6 && waitedNs <= 400e6, String(waitedNs));
  assert.ok((execDetailsV2?.timeDetailV2?.totalRpcWallTimeNs ?? 0) >= waitedNs);
  assert.equal(execDetailsV2?.timeDetailV2?.processWallTimeNs, 0, 'waiting is no work');
  assert.ok((execDetailsV2?.timeDetail?.waitWallTimeMs ?? 0) >= 200);
});

test('exec details: the time of a read event is divided among its responses', () => {
  const clock = new ManualClock(0);
  const metrics = new RequestMetrics(clock, new SlowLog(clock, silentLogger));
  clock.advance(10);
  metrics.begin(10);
  clock.advance(3);
  assert.equal(metrics.workedMs(10, undefined), 3);
  clock.advance(2);
  assert.equal(metrics.workedMs(10, undefined), 2);
  metrics.endEvent();
  clock.advance(50);
  assert.equal(metrics.workedMs(10, undefined), 0, 'an asynchronous response has no known processing time');
  assert.equal(metrics.workedMs(10, 61), 4);
  assert.equal(metrics.workedMs(10, -1), 0);
});

test('exec details: the first get of a read event is measured, and later gets use an estimate', () => {
  const clock = new ManualClock(0);
  const metrics = new RequestMetrics(clock, new SlowLog(clock, silentLogger));
  const accountedNs = (): number => {
    assert.ok(metrics.quickGet(clock.monotonicMs()));
    return metrics.accountedNs;
  };
  metrics.begin(0);
  clock.advance(0.01);
  assert.deepEqual(
    [accountedNs(), accountedNs(), accountedNs()],
    [10_000, 20_000, 30_000],
    'nothing else is known yet',
  );
  clock.advance(0.008);
  metrics.endEvent();
  assert.equal(metrics.quickGet(clock.monotonicMs()), false, 'responded asynchronously');

  const beganMs = clock.monotonicMs();
  metrics.begin(beganMs);
  clock.advance(0.01);
  assert.deepEqual([accountedNs(), accountedNs(), accountedNs()], [10_000, 14_000, 18_000]);
  clock.advance(0.02);
  assert.equal(
    Math.round(metrics.workedMs(beganMs, undefined) * 1e6),
    12_000,
    'the remainder is charged to the next measurement',
  );
});

test('exec details: a read reports the same fields regardless of its duration', () => {
  const prng = new Prng(1);
  const clock = new ManualClock(0);
  const metrics = new RequestMetrics(clock, new SlowLog(clock, silentLogger));
  for (let i = 0; i < 2000; i++) {
    const startMs = clock.monotonicMs();
    metrics.begin(startMs);
    const [waitNs, processNs] = [prng.int(0, 2) * prng.int(0, 2 ** prng.int(1, 31)), prng.int(0, 2 ** prng.int(1, 31))];
    clock.advance(waitNs / 1e6);
    const startedMs = clock.monotonicMs();
    clock.advance(processNs / 1e6);
    const size = (): number => prng.int(0, 2 ** prng.int(1, 31));
    const [totalVersions, processedVersions, processedBytes] = [size(), size(), size()];
    // A request that ran immediately has no times, and is encoded by another code path.
    const times = i % 2 === 0 && waitNs === 0 ? undefined : Object.assign(new WorkTimes(), { startedMs });
    const writer = new Writer(prng.int(1, 100));
    const [blocksUsed, keysSkipped, deletesSkipped] = [size(), size(), size()];
    const work = { totalVersions, processedVersions, processedBytes, blocksUsed, keysSkipped, deletesSkipped, times };
    const all = { ...work, keysRequested: 0, writtenBytes: 0, blockReads: 0, blockReadBytes: 0 };
    writeExecDetails(writer, { tag: (6 << 3) | 2, reads: true, isPointGet: true }, all, startMs, metrics, false);
    metrics.endEvent();
    const reported = GetResponse.decode(writer.finish()).execDetailsV2;
    const scan = reported?.scanDetailV2;
    assert.deepEqual(
      [scan?.totalVersions, scan?.processedVersions, scan?.processedVersionsSize],
      [totalVersions, processedVersions, processedBytes],
    );
    assert.deepEqual(
      [scan?.rocksdbBlockCacheHitCount, scan?.rocksdbKeySkippedCount, scan?.rocksdbDeleteSkippedCount],
      [blocksUsed, keysSkipped, deletesSkipped],
    );
    assert.equal(reported?.ruV2?.storageProcessedKeysGet, 1);
    const { timeDetail, timeDetailV2: ns } = reported ?? {};
    // The clock counts in milliseconds, so that a nanosecond may be rounded away.
    const near = (got: number | undefined, want: number): void => {
      assert.ok(Math.abs((got ?? Number.NaN) - want) <= 2, `${got}, not ${want}`);
    };
    near(ns?.waitWallTimeNs, waitNs);
    near(ns?.processWallTimeNs, processNs);
    near(ns?.kvReadWallTimeNs, waitNs + processNs);
    near(ns?.totalRpcWallTimeNs, waitNs + processNs);
    near(timeDetail?.totalRpcWallTimeNs, waitNs + processNs);
    near(timeDetail?.processWallTimeMs, Math.floor(processNs / 1e6));
    near(timeDetail?.kvReadWallTimeMs, Math.floor((waitNs + processNs) / 1e6));
  }
});

test('exec details: a write reports the same fields regardless of its duration and waits', () => {
  const prng = new Prng(2);
  const clock = new ManualClock(0);
  const metrics = new RequestMetrics(clock, new SlowLog(clock, silentLogger));
  for (let i = 0; i < 2000; i++) {
    // Multiples of a 64th are exact as nanoseconds too.
    const ms = (): number => prng.int(0, 2 ** prng.int(1, 13)) / 64;
    const count = (): number => prng.int(0, 2 ** prng.int(1, 9));
    const rare = (value: number): number => (prng.int(0, 12) === 0 ? value : 0);
    const stages = { processMs: ms(), latchWaitMs: ms(), proposeMs: ms(), commitMs: ms(), applyMs: ms() };
    const waits = { throttleMs: rare(ms()), lockWaitMs: rare(ms()), snapshotMs: rare(ms()) };
    const times = Object.assign(new WorkTimes(), stages, waits, { persistMs: stages.commitMs / 2 });
    const totalMs = Object.values({ ...stages, ...waits }).reduce((sum, part) => sum + part);
    const work = {
      totalVersions: count(),
      processedVersions: count(),
      processedBytes: count() ** 2,
      blocksUsed: count(),
      keysSkipped: rare(count()),
      deletesSkipped: rare(count()),
      keysRequested: 0,
      writtenBytes: count() ** 4,
      blockReads: 0,
      blockReadBytes: 0,
      times,
    };
    const receivedMs = clock.monotonicMs();
    clock.advance(totalMs);
    const writer = new Writer(prng.int(1, 100));
    writeExecDetails(writer, { tag: (5 << 3) | 2, reads: false, isPointGet: false }, work, receivedMs, metrics, false);
    const ns = (valueMs: number): number => Math.floor(valueMs * 1e6);
    const execDetailsV2 = {
      timeDetail: {
        waitWallTimeMs: Math.floor(totalMs - times.processMs),
        processWallTimeMs: Math.floor(times.processMs),
        totalRpcWallTimeNs: ns(totalMs),
      },
      timeDetailV2: {
        waitWallTimeNs: ns(totalMs - times.processMs),
        processWallTimeNs: ns(times.processMs),
        totalRpcWallTimeNs: ns(totalMs),
      },
      scanDetailV2: {
        processedVersions: work.processedVersions,
        processedVersionsSize: work.processedBytes,
        totalVersions: work.totalVersions,
        rocksdbBlockCacheHitCount: work.blocksUsed,
        rocksdbKeySkippedCount: work.keysSkipped,
        rocksdbDeleteSkippedCount: work.deletesSkipped,
        getSnapshotNanos: ns(times.snapshotMs),
      },
      writeDetail: {
        proposeSendWaitNanos: ns(times.proposeMs),
        persistLogNanos: ns(times.persistMs),
        raftDbSyncLogNanos: ns(times.persistMs),
        commitLogNanos: ns(times.commitMs),
        applyLogNanos: ns(times.applyMs),
        latchWaitNanos: ns(times.latchWaitMs),
        processNanos: ns(times.processMs),
        throttleNanos: ns(times.throttleMs),
        pessimisticLockWaitNanos: ns(times.lockWaitMs),
      },
      ruV2: { raftstoreStoreWriteTriggerWbBytes: work.writtenBytes },
    };
    const expected = PrewriteResponse.decode(PrewriteResponse.encode({ execDetailsV2 }));
    assert.deepEqual(PrewriteResponse.decode(writer.finish()), expected);
  }
});

test('exec details: every response has them if it does in TiKV', async () => {
  const key = utf8('life');
  const times = { startVersion: 100n, lockTtl: 3000 };
  const lock = { ...times, mutations: [{ op: Op.PessimisticLock, key }], primaryLock: key, forUpdateTs: 100n };
  const put = { ...times, mutations: [{ op: Op.Put, key, value: VALUE }], primaryLock: key };
  const check = { primaryKey: key, lockTs: 100n, callerStartTs: 0n, currentTs: 100n };
  const steps: [TxnKind, AnyRequest][] = [
    ['pessimisticLock', lock],
    ['pessimisticRollback', { startVersion: 100n, forUpdateTs: 100n, keys: [key] }],
    ['prewrite', put],
    ['txnHeartBeat', { startVersion: 100n, primaryLock: key, adviseLockTtl: 4000 }],
    ['checkTxnStatus', check],
    ['checkSecondaryLocks', { startVersion: 100n, keys: [key] }],
    ['scanLock', { maxVersion: 200n, limit: 10 }],
    ['bufferBatchGet', { version: 100n, keys: [key] }],
    ['resolveLock', { startVersion: 100n, commitVersion: 110n }],
    ['commit', { startVersion: 100n, commitVersion: 110n, keys: [key] }],
    ['batchRollback', { startVersion: 120n, keys: [key] }],
  ];
  for (const [kind, request] of steps) {
    for (const answer of await callUnaryAndBatched(client, kind, { context: cluster.context(), ...request })) {
      assert.deepEqual([answer.regionError, answer.error, answer.errors ?? []], [undefined, undefined, []], kind);
      const reported = answer['execDetailsV2'] as ExecDetailsV2 | undefined;
      assert.ok(reported?.timeDetail && reported.timeDetailV2 && reported.scanDetailV2, kind);
    }
  }
});

test(
  'exec details: writes report their bytes, batches their keys, and cold reads their disk reads',
  lsmOnly(),
  async () => {
    const context = cluster.context();
    const key = utf8('versions');
    for (let ts = 1000n; ts < 1040n; ts += 2n) {
      const put = {
        context,
        mutations: [{ op: Op.Put, key, value: VALUE }],
        primaryLock: key,
        startVersion: ts,
        lockTtl: 3000,
      };
      assert.deepEqual((await client.unary(Tikv.KvPrewrite, put)).errors, []);
      const { execDetailsV2, error } = await client.unary(Tikv.KvCommit, {
        context,
        startVersion: ts,
        commitVersion: ts + 1n,
        keys: [key],
      });
      assert.equal(error, undefined);
      assert.ok((execDetailsV2?.ruV2?.raftstoreStoreWriteTriggerWbBytes ?? 0) > key.length);
    }
    const batch = { context, version: 2000n, keys: [key, utf8('k'), utf8('l')] };
    const warm = (await client.unary(Tikv.KvBatchGet, batch)).execDetailsV2;
    assert.deepEqual([warm?.scanDetailV2?.processedVersions, warm?.ruV2?.storageProcessedKeysBatchGet], [3, 3]);
    await cluster.withTime(store.close(), 1000);
    store = await cluster.startStore();
    const cold = (await client.unary(Tikv.KvGet, { context, key, version: 2000n })).execDetailsV2?.scanDetailV2;
    assert.ok((cold?.rocksdbBlockReadCount ?? 0) > 0 && (cold?.rocksdbBlockReadByte ?? 0) > 0, JSON.stringify(cold));
    const again = (await client.unary(Tikv.KvGet, { context, key, version: 2000n })).execDetailsV2?.scanDetailV2;
    assert.deepEqual([again?.rocksdbBlockReadCount, (again?.rocksdbBlockCacheHitCount ?? 0) > 0], [0, true]);
  },
);
