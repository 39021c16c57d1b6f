import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, utf8 } from '@tessera/base';
import { encodeBytes } from '@tessera/codec';
import { kvrpcpb } from '../common/messages.ts';
import { notLeader } from '../common/region-errors.ts';
import type { Answer } from '../testing/answer.ts';
import { TestRegion } from '../testing/test-region.ts';
import { TxnRig } from './testing/txn-rig.ts';

type LockAnswer = Answer<kvrpcpb.PessimisticLockResponse>;

const waits = { waitTimeout: 0 };
const fair = { ...waits, wakeUpMode: kvrpcpb.PessimisticLockWakeUpMode.WakeUpModeForceLock };

async function rig(): Promise<TxnRig> {
  const r = await new TxnRig(new TestRegion(utf8(''), utf8(''))).lead();
  r.runDeferred();
  return r;
}

function share(r: TxnRig, ts: bigint, keys: readonly string[], more: kvrpcpb.PessimisticLockRequestInit = {}) {
  const mutations = keys.map((key) => ({ op: kvrpcpb.Op.SharedPessimisticLock, key: utf8(key) }));
  return r.lock(ts, ts, keys, { mutations, primaryLock: utf8(`p${ts}`), ...more });
}

function rollBack(r: TxnRig, startVersion: bigint, keys: readonly string[]): void {
  const init = { startVersion, forUpdateTs: 1n << 60n, keys: keys.map(utf8) };
  const [Q, R] = [kvrpcpb.PessimisticRollbackRequest, kvrpcpb.PessimisticRollbackResponse];
  assert.deepEqual(r.send(Q, R, (s, q, a) => s.pessimisticRollback(q, a), init).now.errors, []);
}

/** Marks shared locks as shrink-only, as a request for an exclusive lock does first. */
function close(r: TxnRig, ...keys: readonly string[]): void {
  for (const key of keys) assert.match(stateOf(r.lock(999n, 999n, [key], waits)), /^locked by/);
}

/** `-` still waits, `ok`, or the kind of error. */
function stateOf(answer: LockAnswer): string {
  if (answer.value === undefined) return '-';
  const error = answer.value.errors[0];
  if (error === undefined) return 'ok';
  const { locked, conflict, deadlock } = error;
  if (locked !== undefined) {
    const holders = locked.sharedLockInfos.length > 0 ? locked.sharedLockInfos : [locked];
    return `locked by ${holders.map(({ lockVersion }) => lockVersion).join(' ')}`;
  }
  if (conflict !== undefined) return `conflict ${conflict.conflictTs}`;
  return deadlock === undefined ? error.abort : `deadlock with ${deadlock.lockTs}`;
}

test('waiting for a shared lock: lasts until the last holder releases it', async () => {
  const r = await rig();
  for (const ts of [10n, 11n, 12n]) share(r, ts, ['a']);
  close(r, 'a');
  const [waiter, patient] = [r.lock(20n, 20n, ['a'], { waitTimeout: 100 }), r.lock(21n, 21n, ['a'], fair)];
  rollBack(r, 10n, ['a']);
  r.clock.advance(30);
  assert.deepEqual([waiter, patient].map(stateOf), ['-', '-']);
  r.clock.advance(80);
  assert.equal(stateOf(waiter), 'locked by 11 12');
  // The lock was not acquired during the wait, so the client checks whether its holders are alive.
  assert.equal(waiter.now.errors[0]?.locked?.sharedLockInfos[0]?.durationToLastUpdateMs, 0);
  rollBack(r, 11n, ['a']);
  assert.equal(stateOf(patient), '-');
  rollBack(r, 12n, ['a']);
  assert.equal(stateOf(patient), 'ok');
  assert.equal(r.storage.waits.waiting, 0);
  assert.equal(r.storage.detector.size, 0);
});

test('waiting to share: adjacent shared waiters are woken together', async () => {
  const r = await rig();
  r.lock(10n, 10n, ['a']);
  const shared = [11n, 12n].map((ts) => share(r, ts, ['a'], waits));
  const alone = r.lock(13n, 13n, ['a'], waits);
  const last = share(r, 14n, ['a'], waits);
  rollBack(r, 10n, ['a']);
  assert.deepEqual([...shared, alone, last].map(stateOf), ['conflict 10', 'conflict 10', '-', '-']);
  r.clock.advance(20);
  assert.deepEqual(
    [alone, last].map(stateOf),
    ['conflict 10', '-'],
    'the woken waiter did not return, so the next one is woken',
  );
  r.clock.advance(20);
  assert.equal(stateOf(last), 'conflict 10');
});

test('fair locking: a woken request that finds the key shared again receives its holders, and the other waiters keep waiting', async () => {
  const r = await rig();
  r.lock(10n, 10n, ['a']);
  const [first, second] = [r.lock(11n, 11n, ['a'], fair), r.lock(12n, 12n, ['a'], fair)];
  // The release and the new request arrive in one iteration, so the new request is ahead of the woken one at the latch.
  r.region.heldWrites = [];
  const init = { startVersion: 10n, forUpdateTs: 10n, keys: [utf8('a')] };
  const [Q, R] = [kvrpcpb.PessimisticRollbackRequest, kvrpcpb.PessimisticRollbackResponse];
  r.send(Q, R, (s, q, a) => s.pessimisticRollback(q, a), init);
  share(r, 20n, ['a']);
  r.region.heldWrites.shift()?.();
  while (r.region.heldWrites.length > 0) r.region.heldWrites.shift()?.();
  assert.deepEqual([first, second].map(stateOf), ['locked by 20', '-']);
  r.region.heldWrites = undefined;
  rollBack(r, 20n, ['a']);
  assert.equal(stateOf(second), 'ok');
});

test('deadlock: a wait for a shared lock adds an edge for each holder', async () => {
  for (const closing of [10n, 11n]) {
    const r = await rig();
    for (const ts of [10n, 11n]) share(r, ts, ['a']);
    close(r, 'a');
    r.lock(30n, 30n, ['b']);
    const other = r.lock(closing, closing, ['b'], waits);
    const victim = r.lock(30n, 30n, ['a'], waits);
    assert.deepEqual([other, victim].map(stateOf), ['-', `deadlock with ${closing}`]);
    const { waitChain = [] } = victim.now.errors[0]?.deadlock ?? {};
    assert.deepEqual(
      waitChain.map(({ txn, waitForTxn, key }) => `${txn}>${waitForTxn} ${fromUtf8(key)}`),
      [`${closing}>30 b`, `30>${closing} a`],
    );
    assert.equal(r.storage.detector.size, 1, 'of the victim nothing is left');
    rollBack(r, 30n, ['b']);
    assert.equal(stateOf(other), 'conflict 30');
  }
});

test('deadlock: two holders that both request an exclusive lock', async () => {
  const r = await rig();
  for (const ts of [10n, 11n]) share(r, ts, ['a']);
  close(r, 'a');
  const [first, second] = [r.lock(10n, 10n, ['a'], waits), r.lock(11n, 11n, ['a'], waits)];
  assert.deepEqual([first, second].map(stateOf), ['-', 'deadlock with 10']);
  r.clock.advance(5000);
  assert.equal(stateOf(first), 'locked by 10 11', 'a lock is not upgraded');
});

test('deadlock: is detected when a shared lock changes holders during a wait', async () => {
  const r = await rig();
  for (const ts of [10n, 11n]) share(r, ts, ['a']);
  close(r, 'a');
  const heir = r.lock(30n, 30n, ['a'], fair);
  const waiter = r.lock(40n, 40n, ['a'], fair);
  assert.deepEqual(
    r.storage.waits.entries().map(({ txn, waitForTxn }) => `${txn}>${waitForTxn}`),
    ['30>10', '30>11', '40>10', '40>11'],
  );
  rollBack(r, 10n, ['a']);
  assert.equal(r.storage.detector.size, 2, 'a holder that left is removed from the wait-for graph');
  rollBack(r, 11n, ['a']);
  assert.deepEqual([heir, waiter].map(stateOf), ['ok', '-']);
  r.lock(40n, 40n, ['b']);
  assert.equal(stateOf(r.lock(30n, 30n, ['b'], waits)), 'deadlock with 40');
});

test('shared locks: go through Raft, are acknowledged before they are applied, and survive a leader change', async () => {
  const r = await rig();
  r.region.heldWrites = [];
  const pipelined = share(r, 10n, ['a']);
  assert.deepEqual([stateOf(pipelined), r.region.heldWrites.length], ['ok', 1]);
  r.region.heldWrites.shift()?.();
  assert.equal(r.storage.memoryLockBytes, 0);
  assert.equal(r.storage.observer.beforeTransfer(2), undefined, 'there is nothing to write back');
  const moving = share(r, 11n, ['a']);
  assert.equal(stateOf(moving), '-', 'leadership is about to move: the proposal may be dropped');
  r.region.refusal = notLeader(2, undefined);
  r.region.heldWrites.shift()?.();
  assert.ok(moving.now.regionError?.notLeader);
  r.region.refusal = undefined;
  r.region.heldWrites = undefined;
  r.region.term = 7;
  r.storage.observer.leaderChanged(r.region.region, 1, 1, 7);
  assert.deepEqual(
    r.scanLock(100n).now.locks.map(({ lockType, sharedLockInfos }) => [lockType, sharedLockInfos.length]),
    [[kvrpcpb.Op.SharedLock, 1]],
  );
});

test('shared locks: survive a split or merge, and do not delay stale reads', async () => {
  const r = await rig();
  share(r, 10n, ['a', 'm']);
  const { observer } = r.storage;
  const { region } = r.region;
  const part = (changes: object): typeof region =>
    Object.assign(Object.create(Object.getPrototypeOf(region)), region, changes);
  const border = encodeBytes(utf8('k'));
  observer.split(part({ endKey: border }), [part({ id: 3, startKey: border })]);
  r.runDeferred();
  assert.equal(observer.beforeTransfer(3), undefined, 'nothing to write in the new region');

  assert.equal(observer.beforeMerge(2), undefined, 'nor before a merge');
  r.region.heldWrites = [];
  const during = share(r, 11n, ['a']);
  assert.equal(stateOf(during), '-', 'the proposal may be rejected, so it is not acknowledged early');
  r.region.heldWrites.shift()?.();
  assert.equal(stateOf(during), 'ok');
  r.region.heldWrites = undefined;
  observer.mergeOver(2);
  observer.merged(region, region);
  assert.deepEqual(
    r.scanLock(100n).now.locks.map(({ key, sharedLockInfos }) => `${fromUtf8(key)} ${sharedLockInfos.length}`),
    ['a 2', 'm 1'],
  );

  const snapshot = r.region.readLocal(new kvrpcpb.Context());
  assert.ok(snapshot.kind === 'snapshot');
  assert.equal(await r.storage.resolve(snapshot, 200n), 200n);
  close(r, 'a');
  const writer = r.lock(20n, 20n, ['a'], waits);
  for (const ts of [10n, 11n]) rollBack(r, ts, ['a', 'm']);
  assert.equal(stateOf(writer), 'conflict 11');
});
