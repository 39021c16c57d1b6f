import assert from 'node:assert/strict';
import { test } from 'node:test';
import { concatBytes, utf8 } from '@tessera/base';
import * as fc from 'fast-check';
import {
  CodecError,
  decodeLock,
  decodeLockRecord,
  encodeLockRecord,
  LOCK_DEFAULTS,
  type LockRecord,
  SharedLocks,
} from './index.ts';

const hex = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text.replaceAll(' ', ''), 'hex'));
const toHex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

const holder = (startTs: bigint, kind: 'lock' | 'pessimistic' = 'pessimistic'): LockRecord => ({
  ...LOCK_DEFAULTS,
  kind,
  primary: utf8('pk'),
  startTs,
  ttlMs: 3000,
  forUpdateTs: startTs + 1n,
});

function shared(...locks: LockRecord[]): SharedLocks {
  return locks.reduce((all, lock) => all.with(lock), SharedLocks.NONE);
}

test('shared locks: known bytes', () => {
  const first = '53 04706b 05 b817 66 0000000000000006';
  const second = '4c 04706b 07 b817 66 0000000000000008';
  const both = shared(holder(5n), holder(7n, 'lock'));
  assert.equal(toHex(both.encode()), toHex(hex(`48 68 02 20 ${first} 20 ${second}`)));
  assert.equal(toHex(both.closed().encode()), toHex(hex(`48 69 01 68 02 20 ${first} 20 ${second}`)));
  const read = decodeLock(hex(`48 69 01 68 02 20 ${second} 20 ${first} ff 00`));
  assert.ok(read.kind === 'shared' && read.shrinkOnly);
  assert.deepEqual(read.locks(), [holder(5n), holder(7n, 'lock')]);
  assert.equal(toHex(encodeLockRecord(holder(5n))), toHex(hex(first)));
  assert.deepEqual(decodeLock(hex(first)), holder(5n));
});

test('shared locks: behave as a set of holders, read from bytes or not', async () => {
  const change = fc.record({ startTs: fc.bigInt({ min: 1n, max: 9n }), remove: fc.boolean(), reread: fc.boolean() });
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 30 }), fc.boolean(), (changes, closed) => {
      let locks = closed ? SharedLocks.NONE.closed() : SharedLocks.NONE;
      const model = new Map<bigint, LockRecord>();
      for (const [i, { startTs, remove, reread }] of changes.entries()) {
        const before = locks;
        const size = model.size;
        const lock = { ...holder(startTs), ttlMs: i };
        if (remove) model.delete(startTs);
        else model.set(startTs, lock);
        locks = remove ? locks.without(startTs) : locks.with(lock);
        assert.equal(before.size, size, 'the locks of other holders do not change');
        if (reread) locks = SharedLocks.decode(Uint8Array.from(locks.encode()));
        assert.deepEqual(locks.get(startTs), model.get(startTs));
        assert.equal(locks.has(startTs), model.has(startTs));
      }
      const oldestFirst = [...model.values()].sort((a, b) => Number(a.startTs - b.startTs));
      assert.deepEqual(locks.locks(), oldestFirst);
      assert.deepEqual([...locks.holders].sort(), [...model.keys()].sort());
      assert.equal(locks.shrinkOnly, closed);
      const odd = locks.filter(({ startTs }) => startTs % 2n === 1n, 2);
      assert.deepEqual(odd.locks(), oldestFirst.filter(({ startTs }) => startTs % 2n === 1n).slice(0, 2));
    }),
  );
});

test('shared locks: invalid bytes throw a CodecError', async () => {
  const first = '53 04706b 05 b817';
  for (const bad of [
    '48 69',
    '48 69 02 68 00',
    '48 68 ffffffff0f',
    `48 68 02 0e ${first}`,
    '48 68 01 02 50',
    '48 68 01 10 50 04706b 05 b817 ff',
    '48 68 01 06 48 6800',
  ]) {
    assert.throws(() => decodeLock(hex(bad)), CodecError, bad);
  }
  assert.throws(() => decodeLockRecord(hex('48 68 00')), CodecError);
  assert.throws(() => SharedLocks.decode(encodeLockRecord(holder(5n))), CodecError);
  const whole = Uint8Array.from(shared(holder(5n), holder(7n)).encode());
  await fc.assert(
    fc.property(fc.nat({ max: whole.length }), fc.uint8Array({ maxLength: 20 }), (cut, tail) => {
      try {
        const read = decodeLock(concatBytes(whole.subarray(0, cut), tail));
        if (read.kind === 'shared') read.locks();
      } catch (thrown) {
        assert.ok(thrown instanceof CodecError, String(thrown));
      }
    }),
    { numRuns: 1000 },
  );
});
