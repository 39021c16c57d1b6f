import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, utf8 } from '@tessera/base';
import { encodeBytes, fingerprint64 } from '@tessera/codec';
import type { EngineSignals } from '@tessera/engine';
import { ManualClock } from '@tessera/env/memory';
import { kvrpcpb, metapb } from '../common/messages.ts';
import { epochNotMatch, notLeader } from '../common/region-errors.ts';
import { FlowControlledKv } from '../flow-control/flow-controlled-kv.ts';
import type { Answer } from '../testing/answer.ts';
import { TestRegion } from '../testing/test-region.ts';
import { settle, TxnRig } from './testing/txn-rig.ts';

type LockAnswer = Answer<kvrpcpb.PessimisticLockResponse>;

async function rig(changes: ConstructorParameters<typeof TxnRig>[1] = {}): Promise<TxnRig> {
  const r = await new TxnRig(new TestRegion(utf8(''), utf8('')), changes).lead();
  r.runDeferred();
  return r;
}

const FAIR = { wakeUpMode: kvrpcpb.PessimisticLockWakeUpMode.WakeUpModeForceLock };
const waits = { waitTimeout: 0 };

function rollBack(r: TxnRig, startVersion: bigint, keys: readonly string[]): void {
  const init = { startVersion, forUpdateTs: 1n << 60n, keys: keys.map(utf8) };
  const [Q, R] = [kvrpcpb.PessimisticRollbackRequest, kvrpcpb.PessimisticRollbackResponse];
  assert.deepEqual(r.send(Q, R, (s, q, a) => s.pessimisticRollback(q, a), init).now.errors, []);
}

/** `-` still waits, `ok`, or the kind of error. */
function stateOf(answer: LockAnswer): string {
  if (answer.value === undefined) return '-';
  const error = answer.value.errors[0];
  if (error === undefined) return 'ok';
  if (error.locked !== undefined) return `locked by ${error.locked.lockVersion}`;
  if (error.conflict !== undefined) return `conflict ${error.conflict.conflictTs}@${error.conflict.conflictCommitTs}`;
  return error.deadlock === undefined ? error.abort : 'deadlock';
}

test('waiting: lasts no longer than requested, and never longer than the limit', async () => {
  const r = await rig();
  r.lock(10n, 10n, ['a']);
  assert.equal(stateOf(r.lock(11n, 11n, ['a'], { waitTimeout: -1 })), 'locked by 10');
  const [short, long] = [r.lock(12n, 12n, ['a'], { waitTimeout: 150 }), r.lock(13n, 13n, ['a'], { waitTimeout: 9000 })];
  r.clock.advance(149);
  assert.equal(stateOf(short), '-');
  r.clock.advance(12);
  assert.equal(stateOf(short), 'locked by 10');
  assert.equal(
    short.now.errors[0]?.locked?.durationToLastUpdateMs,
    0,
    'no other transaction was seen to acquire the lock',
  );
  r.clock.advance(838);
  assert.equal(stateOf(long), '-');
  r.clock.advance(22);
  assert.equal(stateOf(long), 'locked by 10');
  assert.equal(r.storage.waits.waiting, 0);
  assert.equal(r.storage.waits.queues, 0);
});

test('waiting: a timeout reports how long ago the lock was acquired, if that was during the wait', async () => {
  const r = await rig();
  r.lock(10n, 10n, ['a']);
  const late = r.lock(12n, 12n, ['a'], { waitTimeout: 500 });
  r.clock.advance(100);
  rollBack(r, 10n, ['a']);
  assert.equal(stateOf(late), 'conflict 10@0');
  r.lock(11n, 11n, ['a']);
  const [fair, next] = [13n, 14n].map((ts) => r.lock(ts, ts, ['a'], { waitTimeout: 500, ...FAIR }));
  r.clock.advance(200);
  rollBack(r, 11n, ['a']);
  assert.equal(stateOf(fair as LockAnswer), 'ok');
  r.clock.advance(310);
  assert.equal(stateOf(next as LockAnswer), 'locked by 13');
  const { durationToLastUpdateMs = 0 } = next?.now.errors[0]?.locked ?? {};
  assert.ok(durationToLastUpdateMs >= 300 && durationToLastUpdateMs <= 310, String(durationToLastUpdateMs));
});

test('waiting: the oldest waiter is woken with a conflict, and the key is reserved for its retry', async () => {
  const r = await rig();
  r.lock(10n, 10n, ['a']);
  const [young, old, middle] = [13n, 11n, 12n].map((ts) => r.lock(ts, ts, ['a'], waits)) as [
    LockAnswer,
    LockAnswer,
    LockAnswer,
  ];
  rollBack(r, 10n, ['a']);
  assert.deepEqual([old, middle, young].map(stateOf), ['conflict 10@0', '-', '-']);
  const newcomer = r.lock(20n, 20n, ['a'], waits);
  assert.equal(stateOf(newcomer), '-', 'an earlier waiter is served first');
  assert.equal(stateOf(r.lock(11n, 21n, ['a'], waits)), 'ok');
  r.clock.advance(500);
  assert.deepEqual([middle, young, newcomer].map(stateOf), ['-', '-', '-'], 'the key is taken: they wait on');
  assert.deepEqual(
    r.storage.waits.entries().map(({ txn, waitForTxn }) => `${txn}>${waitForTxn}`),
    ['12>11', '13>11', '20>11'],
  );
  r.prewrite(11n, 'a', { a: '1' }, { forUpdateTs: 21n, pessimisticActions: [1] });
  r.commit(11n, 30n, ['a']);
  assert.deepEqual([middle, young, newcomer].map(stateOf), ['conflict 11@30', '-', '-']);
  assert.equal(middle.now.errors[0]?.conflict?.reason, kvrpcpb.WriteConflict_Reason.PessimisticRetry);
});

test('waiting: if the woken transaction does not retry, the next is woken, and a new request gets its lock', async () => {
  const r = await rig();
  r.lock(10n, 10n, ['a']);
  const [first, second] = [11n, 12n].map((ts) => r.lock(ts, ts, ['a'], waits)) as [LockAnswer, LockAnswer];
  rollBack(r, 10n, ['a']);
  const newcomer = r.lock(13n, 13n, ['a', 'b'], waits);
  assert.equal(r.storage.detector.size, 0, 'there is no wait-for edge to a transaction without locks');
  r.clock.advance(20);
  assert.deepEqual([first, second, newcomer].map(stateOf), ['conflict 10@0', 'conflict 10@0', '-']);
  r.clock.advance(20);
  assert.equal(stateOf(newcomer), 'ok', 'no conflict is reported, because there was none');
  rollBack(r, 13n, ['a', 'b']);
  r.clock.advance(20);
  assert.equal(r.storage.waits.queues, 0);
});

test('waiting: a request that does not wait, or whose deadline has passed, takes a reserved key', async () => {
  const r = await rig();
  r.lock(10n, 10n, ['a']);
  const first = r.lock(11n, 11n, ['a'], waits);
  rollBack(r, 10n, ['a']);
  const hasty = r.lock(12n, 12n, ['a'], { waitTimeout: 5 });
  r.clock.advance(15);
  assert.deepEqual([first, hasty].map(stateOf), ['conflict 10@0', 'ok']);
  const second = r.lock(13n, 13n, ['a'], waits);
  rollBack(r, 12n, ['a']);
  assert.deepEqual([second, r.lock(14n, 14n, ['a'], { waitTimeout: -1 })].map(stateOf), ['conflict 12@0', 'ok']);
});

test('waiting: a retry waits for an optimistic transaction that has locked the key in the meantime', async () => {
  const r = await rig();
  r.lock(10n, 10n, ['a']);
  r.lock(11n, 11n, ['a'], waits);
  rollBack(r, 10n, ['a']);
  r.prewrite(20n, 'a', { a: '1' });
  const again = r.lock(11n, 21n, ['a'], waits);
  r.clock.advance(500);
  assert.equal(stateOf(again), '-');
  r.commit(20n, 30n, ['a']);
  assert.equal(stateOf(again), 'conflict 20@30');
});

test('waiting: a hundred writers of one key are served fairly in either wake-up mode', async () => {
  for (const more of [waits, { ...waits, ...FAIR }]) {
    const r = await rig();
    let ts = 100n;
    const ask = (startTs: bigint): LockAnswer => r.lock(startTs, ++ts, ['a'], more);
    const writers = Array.from({ length: 100 }, () => ({ startTs: ++ts, answer: ask(ts), commits: 0 }));
    for (let round = 0; round < 350; round++) {
      const holder =
        writers.find(({ answer }) => stateOf(answer) === 'ok') ?? assert.fail('no transaction holds the lock');
      r.prewrite(holder.startTs, 'a', { a: '1' }, { forUpdateTs: ts, pessimisticActions: [1] });
      r.commit(holder.startTs, ++ts, ['a']);
      holder.commits++;
      // The holder starts a new transaction before the woken one can retry.
      holder.startTs = ++ts;
      holder.answer = ask(ts);
      for (const writer of writers) {
        if (stateOf(writer.answer).startsWith('conflict')) writer.answer = ask(writer.startTs);
      }
    }
    const commits = writers.map((writer) => writer.commits);
    assert.deepEqual([Math.min(...commits), Math.max(...commits)], [3, 4]);
  }
});

test('fair locking: waiters acquire the lock directly, one after another', async () => {
  const r = await rig();
  r.write(1n, 2n, { a: '0' });
  r.lock(10n, 10n, ['a']);
  const [second, third] = [12n, 11n].map((ts) => r.lock(ts, ts, ['a'], { ...waits, ...FAIR })) as [
    LockAnswer,
    LockAnswer,
  ];
  r.prewrite(10n, 'a', { a: '1' }, { forUpdateTs: 10n, pessimisticActions: [1] });
  assert.deepEqual([second, third].map(stateOf), ['-', '-']);
  r.commit(10n, 30n, ['a']);
  assert.deepEqual([third, second].map(stateOf), ['ok', '-']);
  const [result] = third.now.results;
  assert.equal(result?.type, kvrpcpb.PessimisticLockKeyResultType.LockResultLockedWithConflict);
  assert.deepEqual([result?.lockedWithConflictTs, fromUtf8(result?.value ?? utf8('none'))], [30n, '1']);
  rollBack(r, 11n, ['a']);
  assert.equal(stateOf(second), 'ok');
  r.clock.advance(5000);
  assert.equal(r.storage.waits.waiting, 0);
});

test('fair locking: a transaction that abandons its locks does not acquire one that it is still waiting for', async () => {
  const r = await rig();
  r.lock(10n, 10n, ['a']);
  const [gone, next] = [11n, 12n].map((ts) => r.lock(ts, ts, ['a'], { ...waits, ...FAIR })) as [LockAnswer, LockAnswer];
  rollBack(r, 11n, ['a']);
  assert.deepEqual([gone, next].map(stateOf), ['locked by 10', '-']);
  rollBack(r, 10n, ['a']);
  assert.equal(stateOf(next), 'ok');
});

test('fair locking: a resumed request that fails leaves the key to the next', async () => {
  const r = await rig();
  r.lock(10n, 10n, ['a']);
  const insert = [{ op: kvrpcpb.Op.PessimisticLock, key: utf8('a'), assertion: kvrpcpb.Assertion.NotExist }];
  const first = r.lock(11n, 40n, ['a'], { ...waits, ...FAIR, mutations: insert });
  const second = r.lock(12n, 40n, ['a'], { ...waits, ...FAIR });
  r.prewrite(10n, 'a', { a: '1' }, { forUpdateTs: 10n, pessimisticActions: [1] });
  r.commit(10n, 30n, ['a']);
  assert.ok(first.now.errors[0]?.alreadyExist);
  assert.equal(stateOf(second), 'ok');
});

test('deadlock: with two or three transactions, the newest wait is the victim and receives the chain', async () => {
  const r = await rig();
  for (const [ts, key] of [
    [10n, 'a'],
    [11n, 'b'],
    [12n, 'c'],
  ] as const)
    r.lock(ts, ts, [key], { isFirstLock: true });
  const tag = utf8('tag');
  const [first, second] = [
    r.lock(10n, 10n, ['b'], { ...waits, context: { resourceGroupTag: tag } }),
    r.lock(11n, 11n, ['c'], waits),
  ];
  const victim = r.lock(12n, 12n, ['a'], waits);
  assert.deepEqual([first, second, victim].map(stateOf), ['-', '-', 'deadlock']);
  const { lockTs, lockKey, deadlockKeyHash, deadlockKey, waitChain } = victim.now.errors[0]?.deadlock ?? assert.fail();
  assert.deepEqual([lockTs, fromUtf8(lockKey), fromUtf8(deadlockKey)], [10n, 'a', 'c']);
  assert.equal(deadlockKeyHash, fingerprint64(utf8('c')));
  assert.deepEqual(
    waitChain.map(({ txn, waitForTxn, key }) => `${txn}>${waitForTxn} ${fromUtf8(key)}`),
    ['10>11 b', '11>12 c', '12>10 a'],
  );
  assert.equal(fromUtf8(waitChain[0]?.resourceGroupTag ?? utf8('')), 'tag');
  rollBack(r, 12n, ['c']);
  assert.equal(stateOf(second), 'conflict 12@0');
  assert.equal(r.storage.detector.size, 1, 'only the first still waits');
});

test('deadlock: is detected when a lock changes holders during a wait', async () => {
  const r = await rig();
  r.lock(10n, 10n, ['a']);
  r.lock(12n, 12n, ['b']);
  const waiter = r.lock(12n, 12n, ['a'], waits);
  const heir = r.lock(11n, 11n, ['a'], { ...waits, ...FAIR });
  rollBack(r, 10n, ['a']);
  assert.deepEqual([heir, waiter].map(stateOf), ['ok', '-']);
  assert.equal(stateOf(r.lock(11n, 11n, ['b'], waits)), 'deadlock');
  rollBack(r, 11n, ['a']);
  assert.equal(stateOf(waiter), 'conflict 11@0');
});

test('lock wait info: lists the waiter, the holder, the key and the wait time', async () => {
  const r = await rig();
  r.lock(10n, 10n, ['a']);
  r.lock(11n, 11n, ['a'], waits);
  r.clock.advance(300);
  const [entry] = r.storage.waits.entries();
  assert.deepEqual([entry?.txn, entry?.waitForTxn, entry?.waitTime], [11n, 10n, 300]);
  assert.equal(entry?.keyHash, fingerprint64(utf8('a')));
});

test('region events: waiters are rejected when the leader of their region changes', async () => {
  const r = await rig();
  r.lock(10n, 10n, ['a']);
  const context = { regionId: 2 };
  const waiter = r.lock(11n, 11n, ['a'], { ...waits, context });
  r.storage.observer.regionChanged(r.region.region);
  r.runDeferred();
  assert.equal(stateOf(waiter), '-', 'its context still fits');
  r.region.refusal = notLeader(2, undefined);
  r.storage.observer.leaderChanged(r.region.region, 1, 3, 7);
  assert.equal(stateOf(waiter), '-', 'not inside the turn of the regions');
  r.runDeferred();
  assert.equal(waiter.now.regionError?.notLeader?.regionId, 2);
});

test('locks in memory: are not written, are visible to all commands, and are replaced by a prewrite', async () => {
  const r = await rig();
  r.region.heldWrites = [];
  assert.equal(stateOf(r.lock(10n, 10n, ['a', 'b'])), 'ok');
  assert.equal(r.region.heldWrites.length, 0);
  assert.deepEqual(
    r.scanLock(100n).now.locks.map(({ key, lockType }) => `${fromUtf8(key)}${lockType}`),
    [`a${kvrpcpb.Op.PessimisticLock}`, `b${kvrpcpb.Op.PessimisticLock}`],
  );
  assert.equal(r.prewrite(11n, 'a', { a: '1' }).now.errors[0]?.locked?.lockVersion, 10n);
  assert.equal(r.get('a', 50n).now.notFound, true, 'they stop no read');
  const prewrite = r.prewrite(10n, 'a', { a: '1', b: '2' }, { forUpdateTs: 10n, pessimisticActions: [1, 1] });
  assert.equal(r.storage.observer.beforeTransfer(2), undefined, 'a lock that is being replaced is not written back');
  r.region.heldWrites.shift()?.();
  assert.deepEqual(prewrite.now.errors, []);
  r.region.heldWrites = undefined;
  assert.equal(r.commit(10n, 20n, ['a', 'b']).now.error, undefined);
  assert.equal(r.read('b', 30n), '2');
  assert.equal(r.storage.memoryLockBytes, 0);
});

test('locks in memory: are kept when a proposal fails', async () => {
  const r = await rig();
  r.lock(10n, 10n, ['a']);
  r.region.heldWrites = [];
  const prewrite = r.prewrite(10n, 'a', { a: '1' }, { forUpdateTs: 10n, pessimisticActions: [1] });
  r.region.refusal = notLeader(2, undefined);
  r.region.heldWrites.shift()?.();
  assert.ok(prewrite.now.regionError?.notLeader);
  r.region.refusal = undefined;
  assert.equal(r.scanLock(100n).now.locks.length, 1);
  assert.equal(r.storage.observer.beforeTransfer(2)?.count, 1);
});

test('locks in memory: are not replaced by a proposal for an older region epoch', async () => {
  const r = await rig();
  r.lock(10n, 10n, ['a']);
  r.region.heldWrites = [];
  r.prewrite(10n, 'a', { a: '1' }, { forUpdateTs: 10n, pessimisticActions: [1] });
  assert.equal(r.storage.observer.beforeMerge(2), undefined, 'it is being replaced');
  r.storage.observer.mergeOver(2);
  const regionEpoch = Object.assign(new metapb.RegionEpoch(), { version: 1 });
  r.storage.observer.regionChanged(Object.assign(new metapb.Region(), r.region.region, { regionEpoch }));
  assert.equal(
    r.storage.observer.beforeMerge(2)?.count,
    1,
    'the prewrite is rejected, and the lock moves with the merge',
  );
  r.region.heldWrites.shift()?.();
});

test('locks in memory: are not replaced while flow control delays the write', async () => {
  const clock = new ManualClock(1_700_000_000_000);
  const region = new TestRegion(utf8(''), utf8(''));
  const signals = (): EngineSignals => ({
    immutableMemtables: 0,
    memtableBytes: 0,
    level0Files: [0, 0, 39, 0],
    pendingCompactionBytes: [0, 0, 0, 0],
  });
  const limits = { softPendingCompactionBytesLimit: 1e12, hardPendingCompactionBytesLimit: 1e12 };
  const config = { enable: true, memtablesThreshold: 5, l0FilesThreshold: 20, ...limits };
  const kv = new FlowControlledKv({ kv: region, clock, signals, config });
  const r = await new TxnRig(region, { kv, clock }).lead();
  const value = 'x'.repeat(10_000);
  const write = (n: number) => r.prewrite(BigInt(n), `other ${n}`, { [`other ${n}`]: value });
  let others = 100;
  r.lock(10n, 10n, ['a']);
  while (write(others).value !== undefined) others++;
  const prewrite = r.prewrite(10n, 'a', { a: '1' }, { forUpdateTs: 10n, pessimisticActions: [1] });
  assert.equal(prewrite.value, undefined, 'it waits');
  const written = r.storage.observer.beforeMerge(2);
  assert.equal(written?.count, 1, 'the merge takes the lock along');
  region.refusal = epochNotMatch(undefined, region.region, []);
  clock.advance(20_000);
  assert.ok(prewrite.now.regionError?.epochNotMatch);
  region.refusal = undefined;
  assert.equal(r.scanLock(50n).now.locks.length, 1, 'the lock is still there');
  kv.close();
});

test('locks in memory: go through Raft when memory is full, during a leader transfer, or when disabled', async () => {
  const pessimistic = {
    waitForLockTimeoutMs: 1000,
    wakeUpDelayMs: 20,
    pipelined: true,
    inMemory: true,
    peerSizeLimitBytes: 250,
    instanceSizeLimitBytes: 1e9,
  };
  const r = await rig({ pessimistic });
  r.region.heldWrites = [];
  r.lock(10n, 10n, ['a']);
  assert.equal(r.region.heldWrites.length, 0);
  const full = r.lock(11n, 11n, ['b']);
  assert.equal(r.region.heldWrites.length, 1);
  assert.equal(stateOf(full), 'ok', 'a pipelined lock is acknowledged before it is applied');
  pessimistic.pipelined = false;
  const written = r.lock(12n, 12n, ['c']);
  assert.equal(stateOf(written), '-');
  for (const apply of r.region.heldWrites.splice(0)) apply();
  assert.equal(stateOf(written), 'ok');
  pessimistic.pipelined = true;
  pessimistic.peerSizeLimitBytes = 1e9;
  const batch = r.storage.observer.beforeTransfer(2) ?? assert.fail();
  r.region.engine.write(batch);
  const leaving = r.lock(13n, 13n, ['d']);
  assert.equal(r.region.heldWrites.length, 1, 'leadership is about to move');
  assert.equal(stateOf(leaving), '-', 'the proposal may be dropped, so it is not acknowledged early');
  r.region.heldWrites.shift()?.();
  assert.equal(stateOf(leaving), 'ok');
  r.clock.advance(10_000);
  r.lock(14n, 14n, ['e']);
  assert.equal(r.region.heldWrites.length, 0, 'it did not');
  pessimistic.inMemory = false;
  r.region.changingRange = true;
  const behind = r.lock(15n, 15n, ['f']);
  assert.equal(stateOf(behind), '-', 'a proposal after a split is rejected, so it is not acknowledged early');
  r.region.refusal = epochNotMatch(undefined, r.region.region, []);
  r.region.heldWrites.shift()?.();
  assert.ok(behind.now.regionError?.epochNotMatch);
  r.region.refusal = undefined;
  r.region.changingRange = false;
  pessimistic.inMemory = true;
  r.region.heldWrites = undefined;
  r.region.term = 7;
  r.storage.observer.leaderChanged(r.region.region, 1, 1, 7);
  assert.deepEqual(
    r.scanLock(100n).now.locks.map(({ key }) => fromUtf8(key)),
    ['a', 'b', 'c', 'd'],
    'only persisted locks survive into a new term',
  );
});

test('locks in memory: move to the new region in a split if this store leads it', async () => {
  const r = await rig();
  r.lock(10n, 10n, ['a']);
  r.lock(11n, 11n, ['m']);
  const { region } = r.region;
  const epoch = (version: number) => Object.assign(new (Object.getPrototypeOf(region).constructor)(), { version });
  const left = Object.assign(Object.create(Object.getPrototypeOf(region)), region, {
    endKey: encodeBytes(utf8('k')),
    regionEpoch: epoch(2),
  });
  const right = Object.assign(Object.create(Object.getPrototypeOf(region)), region, {
    id: 3,
    startKey: encodeBytes(utf8('k')),
    regionEpoch: epoch(2),
  });
  r.storage.observer.split(left, [right]);
  r.runDeferred();
  const before = r.storage.memoryLockBytes;
  assert.ok(before > 0);
  // The new region is campaigning and has no leader yet.
  r.storage.observer.leaderChanged(right, 9, 0, 6);
  r.storage.observer.leaderChanged(right, 9, 9, 6);
  assert.equal(r.storage.memoryLockBytes, before);
  assert.equal(r.storage.observer.beforeTransfer(2)?.count, 1);
  assert.equal(r.storage.observer.beforeTransfer(3)?.count, 1);
  r.storage.observer.leaderChanged(right, 9, 4, 7);
  r.storage.observer.destroyed(2, 1);
  assert.equal(r.storage.memoryLockBytes, 0);
  await settle();
});

test('merge: in-memory locks are persisted once, and no new ones are kept in memory until the merge ends', async () => {
  const r = await rig();
  r.lock(10n, 10n, ['a']);
  const { observer } = r.storage;
  assert.equal(observer.beforeMerge(2)?.count, 1);
  const kept = r.storage.memoryLockBytes;
  r.lock(11n, 11n, ['b']);
  assert.equal(r.storage.memoryLockBytes, kept);
  observer.mergeOver(2);
  r.lock(12n, 12n, ['c']);
  assert.ok(r.storage.memoryLockBytes > kept);
  // The merged region does not know the timestamps at which the source was read.
  const { region } = r.region;
  await settle();
  assert.ok(r.storage.syncedTerm(2) > 0);
  observer.merged(region, region);
  assert.equal(r.storage.syncedTerm(2), 0);
  await settle();
  assert.ok(r.storage.syncedTerm(2) > 0);
});

test('read index: raises maxTs and reports prewrites in flight', async () => {
  const r = await rig();
  r.region.heldWrites = [];
  r.prewrite(10n, 'b', { b: '1' }, { useAsyncCommit: true, minCommitTs: 11n });
  const check = (startKey: string, endKey: string, ts: bigint) =>
    r.storage.checkMemoryLocks(
      [
        Object.assign(new kvrpcpb.KeyRange(), {
          startKey: encodeBytes(utf8(startKey)),
          endKey: endKey === '' ? utf8('') : encodeBytes(utf8(endKey)),
        }),
      ],
      ts,
    );
  assert.equal(check('a', 'b', 50n), undefined);
  assert.equal(check('a', '', 50n)?.lockVersion, 10n);
  assert.equal(check('a', '', 5n), undefined);
  assert.equal(r.storage.concurrency.maxTs, 50n);
});

test('close: all waiters get a response', async () => {
  const r = await rig();
  r.lock(10n, 10n, ['a']);
  const waiter = r.lock(11n, 11n, ['a'], waits);
  r.storage.close();
  assert.equal(stateOf(waiter), 'locked by 10');
});

test('waiting: the commit of many keys wakes the waiter for one of them', async () => {
  const r = await rig();
  const keys = Array.from({ length: 40 }, (_, i) => `k${i}`);
  r.prewrite(10n, 'k0', Object.fromEntries(keys.map((key) => [key, 'v'])));
  const waiter = r.lock(11n, 11n, ['k39'], waits);
  assert.equal(stateOf(waiter), '-');
  r.commit(10n, 20n, keys);
  assert.equal(stateOf(waiter), 'conflict 10@20');
});
