import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '@tessera/base';
import { kvrpcpb } from '../common/messages.ts';
import { TestRegion } from '../testing/test-region.ts';
import { settle, TxnRig } from './testing/txn-rig.ts';
import { TxnScheduler } from './txn-scheduler.ts';

const KEYS = 2000;
const keys = Array.from({ length: KEYS }, (_, i) => `key-${String(i).padStart(5, '0')}`);
const changes = (value: string) => Object.fromEntries(keys.map((key) => [key, value]));

test('a command of thousands of keys: other requests run between its steps, and those for its keys wait', async () => {
  const r = await new TxnRig(new TestRegion(utf8(''), utf8(''))).lead();
  r.runDeferred();
  r.write(5n, 6n, { other: '0' });
  const prewrite = r.prewrite(10n, keys[0] as string, changes('1'));
  const rival = r.prewrite(12n, keys[7] as string, { [keys[7] as string]: '2' });
  let runDeferred = 0;
  for (let task = r.deferred.shift(); prewrite.value === undefined; task = r.deferred.shift()) {
    assert.ok(task !== undefined, 'the action continues automatically');
    task();
    runDeferred++;
    if (prewrite.value === undefined) assert.equal(rival.value, undefined);
    assert.equal(r.read('other', 20n), '0');
  }
  assert.ok(runDeferred > 3, `${runDeferred} runDeferred`);
  assert.deepEqual(prewrite.now.errors, []);
  assert.equal(rival.now.errors[0]?.locked?.lockVersion, 10n);
  const commit = r.commit(10n, 30n, keys);
  assert.equal(commit.value, undefined);
  r.runDeferred();
  assert.equal(commit.now.commitVersion, 30n);
  assert.deepEqual([r.read(keys[0] as string, 40n), r.read(keys[KEYS - 1] as string, 40n)], ['1', '1']);
});

test('a command of thousands of keys: writes nothing if it fails halfway', async () => {
  const r = await new TxnRig(new TestRegion(utf8(''), utf8(''))).lead();
  r.runDeferred();
  r.write(50n, 60n, { [keys[1500] as string]: 'newer' });
  const prewrite = r.prewrite(10n, keys[0] as string, changes('1'));
  r.runDeferred();
  assert.equal(prewrite.now.errors[0]?.conflict?.conflictCommitTs, 60n);
  assert.deepEqual(r.scanLock(100n).now.locks, []);
});

test('resolve lock of a region: skips thousands of unrelated locks over several event-loop iterations', async () => {
  const r = await new TxnRig(new TestRegion(utf8(''), utf8(''))).lead();
  r.runDeferred();
  for (let at = 0; at < 5000; at += 500) {
    r.prewrite(10n, 'a00000', Object.fromEntries(Array.from({ length: 500 }, (_, i) => [`a${at + i}`, '1'])));
  }
  r.runDeferred();
  r.prewrite(11n, 'z', { z: '1' });
  const init = { startVersion: 11n, commitVersion: 20n };
  const resolve = r.send(
    kvrpcpb.ResolveLockRequest,
    kvrpcpb.ResolveLockResponse,
    (s, q, a) => s.resolveLock(q, a),
    init,
  );
  let runDeferred = 0;
  for (; resolve.value === undefined; runDeferred++) {
    assert.ok(runDeferred < 100, 'it makes progress');
    r.runDeferred();
    await settle();
  }
  assert.ok(runDeferred >= 2, `${runDeferred} runDeferred`);
  assert.equal(r.read('z', 20n), '1');
});

test('resolve lock of a region: concurrent requests read in time slices, so that one iteration runs only a few', async (t) => {
  const r = await new TxnRig(new TestRegion(utf8(''), utf8(''))).lead();
  r.runDeferred();
  r.prewrite(10n, keys[0] as string, changes('1'));
  r.runDeferred();
  const reads = t.mock.method(TxnScheduler.prototype, 'readerOf').mock;
  const init = { startVersion: 10n, commitVersion: 20n };
  const all = Array.from({ length: 100 }, () =>
    r.send(kvrpcpb.ResolveLockRequest, kvrpcpb.ResolveLockResponse, (s, q, a) => s.resolveLock(q, a), init),
  );
  for (let iterations = 0; all.some(({ value }) => value === undefined); iterations++) {
    await settle();
    assert.ok(reads.callCount() < 30 && iterations < 10_000, `${reads.callCount()} reads in iteration ${iterations}`);
    reads.resetCalls();
    for (const task of r.deferred.splice(0)) task();
  }
  assert.equal(r.read(keys[KEYS - 1] as string, 20n), '1');
});

test('large writes: they wait for the slices of long requests, and a small write overtakes them', async () => {
  for (const [count, valueBytes] of [
    [48, 1],
    [1, 17_000],
  ] as const) {
    const r = await new TxnRig(new TestRegion(utf8(''), utf8(''))).lead();
    r.runDeferred();
    const large = Array.from({ length: 20 }, (_, i) => {
      const own = keys.slice(i * count, (i + 1) * count);
      return r.prewrite(10n, keys[0] as string, Object.fromEntries(own.map((key) => [key, 'v'.repeat(valueBytes)])));
    });
    assert.deepEqual([r.prewrite(11n, 'small', { small: 'v' }).now.errors, large.at(-1)?.value], [[], undefined]);
    r.runDeferred();
    assert.deepEqual(large.at(-1)?.now.errors, []);
  }
});
