import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromUtf8, Prng, utf8 } from '@tessera/base';
import { txnDataKey } from '@tessera/codec';
import { CF } from '@tessera/engine';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import { at, errorNames, TxnFixture } from './testing/txn-fixture.ts';

const { Op, PrewriteRequest_PessimisticAction: Action } = kvrpcpb;

const mutations = (op: kvrpcpb.Op, keys: readonly string[]) => keys.map((key) => ({ op, key: utf8(key) }));

/** Returns the response's errors, or `wait` if the request would wait. */
function share(
  store: TxnFixture,
  startTs: bigint,
  keys: readonly string[],
  more: kvrpcpb.PessimisticLockRequestInit = {},
  forUpdateTs = startTs,
) {
  const init = { mutations: mutations(Op.SharedPessimisticLock, keys), ...more };
  const outcome = store.lock(startTs, forUpdateTs, `p${startTs}`, keys, init);
  return outcome.kind === 'wait' ? ['wait'] : errorNames(outcome.response.errors);
}

function lockAlone(store: TxnFixture, startTs: bigint, key: string, more: kvrpcpb.PessimisticLockRequestInit = {}) {
  const outcome = store.lock(startTs, startTs, `p${startTs}`, [key], more);
  return outcome.kind === 'wait' ? { locked: outcome.lock, waits: true } : (outcome.response.errors?.[0] ?? {});
}

function prewriteShared(
  store: TxnFixture,
  startTs: bigint,
  keys: readonly string[],
  more: kvrpcpb.PrewriteRequestInit = {},
) {
  const init = {
    mutations: mutations(Op.SharedLock, keys),
    forUpdateTs: startTs,
    pessimisticActions: keys.map(() => Action.DO_PESSIMISTIC_CHECK),
    ...more,
  };
  return store.prewrite(startTs, `p${startTs}`, {}, init);
}

const holders = (store: TxnFixture, key: string): string =>
  (store.sharedLockOf(key)?.locks() ?? []).map(({ startTs, kind }) => `${startTs}${kind[0]}`).join(' ');

test('shared locks: many transactions hold a key, and the first exclusive request blocks new holders', () => {
  const store = new TxnFixture();
  for (const ts of [10n, 30n, 20n]) assert.deepEqual(share(store, ts, ['a', 'b']), []);
  assert.equal(holders(store, 'a'), '10p 20p 30p');
  assert.equal(store.sharedLockOf('a')?.shrinkOnly, false);

  const first = lockAlone(store, 40n, 'a');
  assert.equal('waits' in first, false, 'the client is notified before it waits');
  assert.deepEqual([first.locked?.lockType, fromUtf8(first.locked?.key ?? utf8(''))], [Op.SharedLock, 'a']);
  assert.deepEqual(
    first.locked?.sharedLockInfos?.map((one) => [one.lockVersion, one.lockType, fromUtf8(one.key ?? utf8(''))]),
    [10n, 20n, 30n].map((ts) => [ts, Op.PessimisticLock, 'a']),
  );
  assert.equal(store.sharedLockOf('a')?.shrinkOnly, true);
  assert.equal('waits' in lockAlone(store, 40n, 'a'), true);
  assert.equal('waits' in lockAlone(store, 40n, 'a', { waitTimeout: -1 }), false);
  assert.deepEqual(share(store, 50n, ['a']), ['wait']);
  assert.deepEqual(share(store, 50n, ['a'], { waitTimeout: -1 }), ['locked']);
  assert.deepEqual(share(store, 20n, ['a'], {}, 60n), [], 'a holder may come again');
  assert.equal(store.sharedLockOf('a')?.get(20n)?.forUpdateTs, 60n);
  assert.deepEqual(share(store, 50n, ['b']), [], 'the other key is open');

  for (const ts of [10n, 20n, 30n]) store.pessimisticRollback(ts, 99n, ['a']);
  assert.deepEqual(store.lockOf('a'), undefined);
  assert.deepEqual(lockAlone(store, 40n, 'a'), {});
  assert.deepEqual(share(store, 50n, ['a']), ['wait'], 'an exclusive holder blocks shared lock requests');
  assert.deepEqual(share(store, 40n, ['a']), ['wait'], 'even itself: a lock is not made smaller');
});

test('shared locks: use TiKV’s encoding in the lock CF', () => {
  const store = new TxnFixture();
  share(store, 5n, ['a']);
  using snapshot = store.engine.snapshot();
  const value = snapshot.get(CF.lock, txnDataKey(utf8('a')));
  const record = '5304703505b8176600000000000000056c000000000000000001';
  assert.equal(Buffer.from(value ?? []).toString('hex'), `486801${(record.length).toString(16)}${record}`);
});

test('shared locks: return values and existence on every request', () => {
  const store = new TxnFixture();
  store.put(1n, 2n, { a: 'A' });
  for (const forUpdateTs of [10n, 10n, 12n]) {
    const init = { mutations: mutations(Op.SharedPessimisticLock, ['a', 'b']), returnValues: true };
    const outcome = store.lock(10n, forUpdateTs, 'p', ['a', 'b'], init);
    assert.ok(outcome.kind === 'done');
    const { values = [], notFounds } = outcome.response;
    assert.deepEqual(
      [values.map(fromUtf8), notFounds],
      [
        ['A', ''],
        [false, true],
      ],
    );
  }
  store.put(20n, 21n, { c: 'C' });
  assert.deepEqual(share(store, 10n, ['c']), ['conflict+retryable'], 'a newer commit is a conflict');
  assert.deepEqual(share(store, 30n, ['x'], { returnValues: true, lockOnlyIfExists: true }), []);
  assert.equal(store.sharedLockOf('x'), undefined);
  const force = { wakeUpMode: kvrpcpb.PessimisticLockWakeUpMode.WakeUpModeForceLock };
  assert.deepEqual(share(store, 30n, ['y'], force), ['abort']);
});

test('shared locks: block no read at any isolation level', () => {
  const store = new TxnFixture();
  store.put(1n, 2n, { a: 'A' });
  share(store, 10n, ['a']);
  prewriteShared(store, 10n, ['a']);
  for (const isolation of [kvrpcpb.IsolationLevel.SI, kvrpcpb.IsolationLevel.RC, kvrpcpb.IsolationLevel.RCCheckTS]) {
    assert.equal(store.get('a', 20n, { isolation }), 'A');
    assert.deepEqual(store.scan(20n, {}, { isolation }), [['a', 'A']]);
    assert.deepEqual(store.scan(20n, { reverse: true }, { isolation }), [['a', 'A']]);
  }
});

test('shared locks: prewrite converts the holder’s own lock, and commit writes a record for each holder', () => {
  const store = new TxnFixture();
  store.put(1n, 2n, { a: 'A' });
  for (const ts of [10n, 11n, 12n]) share(store, ts, ['a']);
  for (const _ of [1, 2]) assert.equal(prewriteShared(store, 10n, ['a']).errors, undefined);
  assert.equal(prewriteShared(store, 11n, ['a']).errors, undefined);
  assert.equal(holders(store, 'a'), '10l 11l 12p');
  for (const _ of [1, 2]) assert.equal(store.commit(11n, 21n, ['a']).error, undefined);
  assert.equal(holders(store, 'a'), '10l 12p');
  assert.equal(prewriteShared(store, 11n, ['a']).errors, undefined, 'a prewrite that comes again after the commit');
  store.commit(10n, 22n, ['a']);
  store.commit(12n, 23n, ['a']);
  assert.equal(store.lockOf('a'), undefined, 'a pessimistic lock is dropped by the commit');
  assert.deepEqual(store.writes('a'), ['L10@22', 'L11@21', 'P1@2']);
  assert.equal(store.get('a', 30n), 'A');
});

test('shared locks: prewrite rejects invalid requests', () => {
  const store = new TxnFixture();
  share(store, 10n, ['a', 'b']);
  const put = (startTs: bigint, more: kvrpcpb.PrewriteRequestInit = {}) =>
    errorNames(store.prewrite(startTs, 'p', { a: '1' }, more).errors);
  const pessimistic = { forUpdateTs: 20n, pessimisticActions: [Action.DO_PESSIMISTIC_CHECK] };
  assert.deepEqual(put(20n), ['locked']);
  assert.deepEqual(put(20n, pessimistic), ['locked']);
  assert.deepEqual(put(10n, pessimistic), ['abort'], 'a shared lock does not allow to write');
  const { errors } = prewriteShared(store, 11n, ['a']);
  assert.match(errors?.[0]?.abort ?? '', /PessimisticLockNotFound.*LockMissingAmendFail/);
  assert.deepEqual(errorNames(prewriteShared(store, 10n, ['none']).errors), ['abort'], 'a lost one is not amended');
  assert.deepEqual(errorNames(prewriteShared(store, 10n, ['a'], { tryOnePc: true }).errors), ['abort']);
  assert.deepEqual(errorNames(prewriteShared(store, 10n, ['a'], { useAsyncCommit: true }).errors), ['abort']);
  lockAlone(store, 30n, 'c');
  assert.deepEqual(errorNames(prewriteShared(store, 10n, ['c']).errors), ['locked']);
  assert.deepEqual(errorNames(store.flush(40n, 1, 'a', { a: '1' }).errors), ['locked']);
  assert.equal(holders(store, 'a'), '10p', 'nothing has changed');
});

test('shared locks: each kind of rollback removes one holder', () => {
  const store = new TxnFixture();
  for (const ms of [10, 20, 30, 40]) share(store, at(ms), ['a']);
  const living = store.cleanup(at(10), 'a', at(20)).error?.locked;
  assert.equal(living?.sharedLockInfos?.length, 4, 'it lives on');
  assert.equal(store.cleanup(at(10), 'a', at(5000)).error, undefined);
  assert.equal(store.rollback(at(20), ['a']).error, undefined);
  store.pessimisticRollback(at(30), at(30) - 1n, ['a']);
  assert.equal(store.sharedLockOf('a')?.size, 2, 'a lock that was renewed stays');
  store.pessimisticRollback(at(30), at(30), []);
  assert.deepEqual(store.sharedLockOf('a')?.holders, [at(40)]);
  assert.deepEqual(
    store.last.released.map(({ startTs, isShared }) => [startTs, isShared]),
    [[at(30), true]],
  );
  store.rollback(at(40), ['a']);
  assert.deepEqual(
    store.last.released.map(({ startTs, isShared }) => [startTs, isShared]),
    [[at(40), false]],
  );
  assert.equal(store.lockOf('a'), undefined);
  assert.deepEqual(errorNames([prewriteShared(store, at(40), ['a']).errors?.[0] ?? {}]), ['abort']);
});

test('shared locks: are resolved together, with or without keys', () => {
  for (const startVersion of [0n, 10n]) {
    const store = new TxnFixture();
    for (const ts of [10n, 11n, 12n, 13n]) {
      share(store, ts, ['a', 'b']);
      if (ts < 13n) prewriteShared(store, ts, ['a', 'b']);
    }
    const txnInfos = [
      { txn: 10n, status: 20n },
      { txn: 11n, status: 0n },
      { txn: 12n, status: 22n },
    ];
    store.resolve(startVersion === 0n ? { txnInfos } : { startVersion, commitVersion: 20n });
    assert.equal(holders(store, 'a'), startVersion === 0n ? '13p' : '11l 12l 13p');
    if (startVersion !== 0n) continue;
    assert.deepEqual(store.writes('b'), ['L12@22', 'L10@20', 'R11@11']);
    store.resolve({ startVersion: 13n, commitVersion: 0n, keys: [utf8('a')] });
    assert.equal(store.lockOf('a'), undefined);
    assert.equal(holders(store, 'b'), '13p');
  }
  const store = new TxnFixture();
  const many = Array.from({ length: 700 }, (_, i) => BigInt(i + 1));
  for (const ts of many) share(store, ts, ['a'], {}, 1000n);
  store.resolve({ txnInfos: many.map((txn) => ({ txn, status: 0n })) });
  assert.equal(store.lockOf('a'), undefined, 'more holders than one write may have');
});

test('shared locks: a shared key is never a primary, and does not affect the status of other transactions', () => {
  const store = new TxnFixture();
  store.put(5n, 6n, { a: '1' });
  share(store, 10n, ['a']);
  assert.equal(store.status(10n, 'a', 0n, 20n).error?.primaryMismatch?.lockInfo?.lockType, Op.SharedLock);
  assert.equal(store.heartBeat(10n, 'a', 9999).error?.primaryMismatch?.lockInfo?.sharedLockInfos?.length, 1);
  assert.equal(
    store.status(5n, 'a', 0n, 20n).commitVersion,
    6n,
    'its commit is found under the locks of other holders',
  );
  assert.equal(store.status(7n, 'a', 0n, 20n).action, kvrpcpb.Action.LockNotExistRollback);
  assert.deepEqual(errorNames([store.heartBeat(11n, 'a', 9999).error ?? {}]), ['txnNotFound']);
  assert.deepEqual(store.checkSecondaries(5n, ['a']).commitTs, 6n);
  assert.deepEqual(store.checkSecondaries(8n, ['a']), {});
  assert.deepEqual(store.writes('a'), ['R8@8p', 'R7@7p', 'P5@6']);
  assert.equal(holders(store, 'a'), '10p');
  assert.equal(store.info('a').lock?.startTs, 10n);
});

test('shared locks: a scan shows the holders that began in time, and counts them', () => {
  const store = new TxnFixture();
  for (const ts of [10n, 11n, 12n]) share(store, ts, ['a', 'b']);
  lockAlone(store, 9n, 'c');
  const seen = (maxVersion: bigint, limit = 0) =>
    (store.scanLock(maxVersion, limit).locks ?? []).map(({ key, lockVersion, sharedLockInfos }) => {
      const held = sharedLockInfos?.map((one) => one.lockVersion) ?? [lockVersion];
      return `${fromUtf8(key ?? utf8(''))} ${held.join(' ')}`;
    });
  assert.deepEqual(seen(8n), []);
  assert.deepEqual(seen(11n), ['a 10 11', 'b 10 11', 'c 9']);
  assert.deepEqual(seen(99n, 2), ['a 10 11']);
  assert.deepEqual(seen(99n, 5), ['a 10 11 12', 'b 10 11']);
  assert.deepEqual(seen(99n, 7), ['a 10 11 12', 'b 10 11 12', 'c 9']);
});

/** The expected state of a key: one exclusive holder or a set of shared holders. */
interface KeyModel {
  alone: bigint | undefined;
  shared: Map<bigint, 'pessimistic' | 'lock'>;
  shrinkOnly: boolean;
}

test('shared locks: agree with a model over random requests of many transactions', () => {
  for (let seed = 1; seed <= 60; seed++) {
    const prng = new Prng(seed);
    const store = new TxnFixture();
    if (prng.chance(0.3)) store.misses = new Prng(seed);
    const keys = new Map(['a', 'b'].map((key): [string, KeyModel] => [key, emptyKey()]));
    let now = 1n;
    const txns: bigint[] = [];
    for (let step = 0; step < 120; step++) {
      if (txns.length < 5) txns.push(now++);
      const ts = prng.pick(txns);
      const [name, key] = prng.pick([...keys]);
      const before = key.shared.size > 0 || key.alone !== undefined;
      const what = prng.int(0, 6);
      if (what === 0 || what === 1) {
        const alone = what === 0;
        const op = alone ? Op.PessimisticLock : Op.SharedPessimisticLock;
        const more = { mutations: mutations(op, [name]), waitTimeout: -1 };
        const outcome = store.lock(ts, now++, 'p', [name], more);
        assert.ok(outcome.kind === 'done');
        const got = (outcome.response.errors ?? []).length === 0;
        assert.equal(got, alone ? takeAlone(key, ts) : takeShared(key, ts), `seed ${seed} step ${step}`);
      } else if (what === 2) {
        if (key.shared.has(ts)) {
          assert.equal(prewriteShared(store, ts, [name]).errors, undefined);
          key.shared.set(ts, 'lock');
        } else if (key.alone === undefined) {
          assert.equal(prewriteShared(store, ts, [name]).errors?.length, 1);
        }
      } else if (what === 3) {
        store.pessimisticRollback(ts, now, [name]);
        if (key.alone === ts) key.alone = undefined;
        if (key.shared.get(ts) === 'pessimistic') leave(key, ts);
      } else {
        // The end of the transaction, on all keys.
        const commitTs = what === 4 && [...keys.values()].some(({ shared }) => shared.has(ts)) ? now++ : 0n;
        store.resolve({ startVersion: ts, commitVersion: commitTs });
        for (const one of keys.values()) {
          if (one.alone === ts) one.alone = undefined;
          if (one.shared.has(ts)) leave(one, ts);
        }
        txns.splice(txns.indexOf(ts), 1);
      }
      const isFree = key.shared.size === 0 && key.alone === undefined;
      const woken = store.last.released.some(({ isShared }) => !isShared);
      if (what === 3) assert.equal(woken, before && isFree, 'a waiter is woken when the key is free, and not before');
      for (const [one, { alone, shared, shrinkOnly }] of keys) {
        const held = store.locks();
        const found = Object.entries(held).filter(([text]) => text === one || text.startsWith(`${one}@`));
        const expected =
          alone === undefined ? [...shared].map(([txn, kind]) => `${txn} ${kind}`) : [`${alone} pessimistic`];
        assert.deepEqual(found.map(([, lock]) => `${lock.startTs} ${lock.kind}`).sort(), expected.sort());
        if (shared.size > 0) assert.equal(store.sharedLockOf(one)?.shrinkOnly, shrinkOnly);
      }
    }
  }
});

function emptyKey(): KeyModel {
  return { alone: undefined, shared: new Map(), shrinkOnly: false };
}

function takeAlone(key: KeyModel, ts: bigint): boolean {
  if (key.shared.size > 0) key.shrinkOnly = true;
  if (key.shared.size > 0 || (key.alone !== undefined && key.alone !== ts)) return false;
  key.alone = ts;
  return true;
}

function takeShared(key: KeyModel, ts: bigint): boolean {
  if (key.shared.has(ts)) return key.shared.get(ts) === 'pessimistic';
  if (key.alone !== undefined || key.shrinkOnly) return false;
  key.shared.set(ts, 'pessimistic');
  return true;
}

function leave(key: KeyModel, ts: bigint): void {
  key.shared.delete(ts);
  if (key.shared.size === 0) key.shrinkOnly = false;
}
