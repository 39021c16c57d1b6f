import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, Prng, silentLogger, utf8 } from '@tessera/base';
import { TS_MAX } from '@tessera/codec';
import { ManualClock } from '@tessera/env/memory';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { settle, TxnRig } from '../scheduler/testing/txn-rig.ts';
import { type MaxTsConfig, MaxTsLimit } from './max-ts-limit.ts';

const MS = 1n << 18n;
const SECOND = 1000n * MS;
const { RequestOriginTessera, RequestOriginTiDB } = kvrpcpb.RequestOrigin;

class Oracle {
  readonly clock = new ManualClock(0);
  readonly config: MaxTsConfig = { maxDriftMs: 60_000, syncIntervalMs: 15_000, refuses: true };
  now: bigint | undefined = 1000n * SECOND;
  asked = 0;
  readonly limit = new MaxTsLimit({
    clock: this.clock,
    log: silentLogger,
    config: this.config,
    timestamp: async () => {
      this.asked++;
      return this.now ?? Promise.reject(new Error('the oracle is away'));
    },
  });
}

test('max ts limit: is the last TSO timestamp plus the elapsed time and the drift', async () => {
  const oracle = new Oracle();
  const { limit, clock } = oracle;
  assert.equal(limit.exceedsLimit(1n << 62n), false, 'nothing is known yet');
  limit.start();
  await settle();
  assert.equal(limit.limit, 1060n * SECOND + MS);
  assert.deepEqual([limit.exceedsLimit(1060n * SECOND), limit.exceedsLimit(TS_MAX)], [false, false]);
  assert.equal(limit.exceedsLimit(1061n * SECOND), true);
  const { message } = (await limit.validateWithTso(1061n * SECOND)) ?? assert.fail();
  assert.equal(message, `invalid max_ts update: ${1061n * SECOND} exceeds the limit ${1060n * SECOND + MS}`);
  clock.advance(5000);
  assert.equal(limit.limit, 1065n * SECOND + MS);
  // The TSO becomes unreachable, but time still passes.
  const now = oracle.now;
  oracle.now = undefined;
  clock.advance(100_000);
  await settle();
  assert.equal(limit.limit, 1165n * SECOND + MS);
  oracle.now = now;
  oracle.config.refuses = false;
  assert.equal(await limit.validateWithTso(2000n * SECOND), undefined);
  assert.equal(limit.invalid, 2);
  limit.close();
});

test('max ts limit: a valid timestamp passes immediately, and all waiting requests share one TSO query', async () => {
  const oracle = new Oracle();
  const r = await new TxnRig().lead();
  r.storage.concurrency.limit = oracle.limit;
  oracle.limit.start();
  await settle();
  r.write(10n, 20n, { k: 'v' });
  const before = oracle.asked;
  assert.equal(r.read('k', 1000n * SECOND), 'v', 'the common case does not wait');
  oracle.now = 5000n * SECOND;
  const answers = [r.get('k', 4000n * SECOND), r.get('k', 4001n * SECOND)];
  assert.deepEqual(
    answers.map(({ value }) => value),
    [undefined, undefined],
  );
  await settle();
  for (const { now } of answers) assert.deepEqual([now.regionError, fromUtf8(now.value)], [undefined, 'v']);
  assert.equal(oracle.asked, before + 1);
  oracle.limit.close();
});

test('max ts limit: no request is rejected while the TSO is unreachable', async () => {
  const oracle = new Oracle();
  const r = await new TxnRig().lead();
  r.storage.concurrency.limit = oracle.limit;
  oracle.limit.start();
  await settle();
  oracle.now = undefined;
  const answer = r.get('k', 4000n * SECOND);
  await settle();
  assert.equal(answer.now.notFound, true);
  assert.equal(r.storage.concurrency.maxTs, 4000n * SECOND);
  oracle.limit.close();
});

test('max ts limit: every command that would raise maxTs too far is rejected without effect', async () => {
  const oracle = new Oracle();
  const r = await new TxnRig().lead();
  r.storage.concurrency.limit = oracle.limit;
  oracle.limit.start();
  await settle();
  const bad = 9000n * SECOND;
  const invalid = /^invalid max_ts update: /;
  r.write(10n, 20n, { k: 'v' });
  const refused = async (
    request: unknown,
    response: unknown,
    run: unknown,
    init: object,
  ): Promise<string | undefined> => {
    const call = (...[storage, query, reply]: unknown[]): void =>
      Reflect.apply(run as (...args: unknown[]) => void, storage, [query, reply]);
    const answer = r.send(request as never, response as never, call as never, init as never);
    await settle();
    return (answer.now as { regionError?: { message: string } }).regionError?.message;
  };
  const mutation = (op: kvrpcpb.Op) => [{ op, key: utf8('n'), value: utf8('v') }];
  const S = r.storage;
  const cases: readonly (readonly [string, unknown, unknown, unknown, object])[] = [
    ['get', kvrpcpb.GetRequest, kvrpcpb.GetResponse, S.get, { key: utf8('k'), version: bad }],
    ['batchGet', kvrpcpb.BatchGetRequest, kvrpcpb.BatchGetResponse, S.batchGet, { keys: [utf8('k')], version: bad }],
    ['scan', kvrpcpb.ScanRequest, kvrpcpb.ScanResponse, S.scan, { version: bad, limit: 1 }],
    ['scanLock', kvrpcpb.ScanLockRequest, kvrpcpb.ScanLockResponse, S.scanLock, { maxVersion: bad, limit: 1 }],
    ['cleanup', kvrpcpb.CleanupRequest, kvrpcpb.CleanupResponse, S.cleanup, { key: utf8('k'), startVersion: bad }],
    [
      'checkTxnStatus',
      kvrpcpb.CheckTxnStatusRequest,
      kvrpcpb.CheckTxnStatusResponse,
      S.checkTxnStatus,
      { primaryKey: utf8('k'), lockTs: 10n, callerStartTs: bad },
    ],
    [
      'checkSecondaryLocks',
      kvrpcpb.CheckSecondaryLocksRequest,
      kvrpcpb.CheckSecondaryLocksResponse,
      S.checkSecondaryLocks,
      { keys: [utf8('k')], startVersion: bad },
    ],
    [
      'prewrite',
      kvrpcpb.PrewriteRequest,
      kvrpcpb.PrewriteResponse,
      S.prewrite,
      { mutations: mutation(kvrpcpb.Op.Insert), primaryLock: utf8('n'), startVersion: bad },
    ],
    [
      'pessimisticLock',
      kvrpcpb.PessimisticLockRequest,
      kvrpcpb.PessimisticLockResponse,
      S.pessimisticLock,
      {
        mutations: mutation(kvrpcpb.Op.PessimisticLock),
        primaryLock: utf8('n'),
        startVersion: 30n,
        forUpdateTs: bad,
        returnValues: true,
      },
    ],
  ];
  for (const [name, request, response, run, init] of cases) {
    assert.match((await refused(request, response, run, init)) ?? '', invalid, name);
  }
  assert.ok(r.storage.concurrency.maxTs < bad);
  const stale = r.get('k', bad, { staleRead: true }).now;
  assert.ok(stale.regionError?.dataIsNotReady);
  oracle.limit.close();
});

async function guarded(): Promise<{ readonly oracle: Oracle; readonly r: TxnRig; readonly now: bigint }> {
  const oracle = new Oracle();
  const r = await new TxnRig().lead();
  r.storage.concurrency.limit = oracle.limit;
  oracle.limit.start();
  await settle();
  return { oracle, r, now: 1000n * SECOND };
}

function checkStatus(r: TxnRig, init: kvrpcpb.CheckTxnStatusRequestInit) {
  const { CheckTxnStatusRequest, CheckTxnStatusResponse } = kvrpcpb;
  return r.send(CheckTxnStatusRequest, CheckTxnStatusResponse, (s, q, reply) => s.checkTxnStatus(q, reply), init);
}

test('max ts limit: no commit is acknowledged ahead of the TSO, whatever timestamp was sent before', async () => {
  const outcomes = new Set<string>();
  for (let seed = 1; seed <= 300; seed++) {
    const prng = new Prng(seed);
    const { oracle, r, now } = await guarded();
    const ahead = prng.pick([1000n, MS, 5n * MS, 50n * MS, 99n * MS, SECOND, 30n * SECOND]);
    const early = now + ahead;
    const context = ahead > MS && prng.chance(0.3) ? { requestOrigin: RequestOriginTiDB } : {};
    const own = prng.pick([{}, {}, {}, { minCommitTs: early + 2n * MS }, { forUpdateTs: early + 2n * MS }]);
    if (Object.keys(own).length === 0)
      prng.pick<() => unknown>([
        () => r.get('other', early, context),
        () => r.scanLock(early),
        () => r.storage.checkMemoryLocks([], early),
        () => checkStatus(r, { primaryKey: utf8('other'), lockTs: 10n, currentTs: early, context }),
      ])();
    await settle();
    const mode = prng.pick([{ tryOnePc: true }, { useAsyncCommit: true }]);
    const answer = r.prewrite(now, 'k', { k: 'v' }, { ...mode, ...own });
    await settle();
    let waitedMs = 0n;
    for (; answer.value === undefined; waitedMs++) {
      assert.ok(waitedMs < 110n, `seed ${seed}: the commit waits for too long`);
      oracle.now = now + (waitedMs + 1n) * MS;
      oracle.clock.advance(1);
      await settle();
    }
    const { errors, regionError, onePcCommitTs, minCommitTs } = answer.now;
    assert.deepEqual([errors, regionError], [[], undefined]);
    const commitTs = onePcCommitTs + minCommitTs;
    assert.ok(commitTs <= now + waitedMs * MS + 1n, `seed ${seed}: later reads miss the commit`);
    outcomes.add(commitTs === 0n ? 'two phases' : waitedMs > 0n ? 'waited' : 'at once');
    oracle.limit.close();
  }
  assert.equal(outcomes.size, 3);
});

test('max ts limit: commits need no query after reads of TiDB and of our client, and one after other reads', async () => {
  const contexts = [
    [{ requestOrigin: RequestOriginTessera }, 0],
    [{ requestOrigin: RequestOriginTiDB }, 0],
    [{ requestSource: 'leader_external_Select' }, 0],
    [{}, 1],
  ] as const;
  for (const [context, queries] of contexts) {
    const { oracle, r, now } = await guarded();
    oracle.clock.advance(5000);
    const startTs = now + 5n * SECOND;
    oracle.now = startTs + 9n;
    const before = oracle.asked;
    r.get('other', startTs + 7n, context);
    const answer = r.prewrite(startTs, 'k', { k: 'v' }, { tryOnePc: true });
    await settle();
    assert.deepEqual([answer.now.onePcCommitTs, oracle.asked - before], [startTs + 8n, queries]);
    oracle.limit.close();
  }
});

test('max ts limit: lock scans, status checks and commits are allowed no drift', async () => {
  const { oracle, r, now } = await guarded();
  const early = now + SECOND;
  r.prewrite(now, 'k', { k: 'v' }, { minCommitTs: now + 1n });
  const status = { primaryKey: utf8('k'), lockTs: now, callerStartTs: early, currentTs: now };
  const answers = [
    r.scanLock(early),
    checkStatus(r, status),
    checkStatus(r, { ...status, currentTs: TS_MAX }),
    r.commit(now, early, ['k']),
  ];
  await settle();
  for (const { now } of answers) assert.match(now.regionError?.message ?? '', /^invalid max_ts update/);
  assert.notEqual(await r.storage.concurrency.refusalOf(early), undefined);
  // TiDB's check is served, but does not push the transaction into the future.
  const { action, lockInfo } = checkStatus(r, { ...status, context: { requestOrigin: RequestOriginTiDB } }).now;
  assert.deepEqual([action, lockInfo?.minCommitTs], [kvrpcpb.Action.NoAction, now + 1n]);
  oracle.limit.close();
});

test('max ts limit: a commit waits for the estimate while the TSO is unreachable', async () => {
  const { oracle, r, now } = await guarded();
  oracle.now = undefined;
  r.get('other', now + 50n * MS);
  const answer = r.prewrite(now, 'k', { k: 'v' }, { tryOnePc: true });
  for (const isAnswered of [false, false, true]) {
    await settle();
    assert.equal(answer.value !== undefined, isAnswered);
    oracle.clock.advance(100);
  }
  oracle.limit.close();
});
