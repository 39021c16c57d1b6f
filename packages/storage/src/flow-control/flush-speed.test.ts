import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FlushSpeed } from './flush-speed.ts';

const MIB = 1024 * 1024;

/** Each state lasts for its seconds, in which it is observed as often as under writes. */
function speedAfter(...states: [seconds: number, waiting: number, mib: number, isObserved?: boolean][]): number {
  const speed = new FlushSpeed();
  let nowMs = 0;
  for (const [seconds, immutableMemtables, mib, isObserved = true] of states) {
    const signals = { immutableMemtables, memtableBytes: mib * MIB, level0Files: [], pendingCompactionBytes: [] };
    for (const endMs = nowMs + seconds * 1000; nowMs < endMs; nowMs += 50)
      if (isObserved) speed.observe(signals, nowMs);
  }
  return Math.round(speed.bytesPerSec / MIB);
}

test('flush speed: is what a flush freed in the time that it took', () => {
  assert.equal(speedAfter([1, 0, 60], [8, 1, 128], [1, 0, 64]), 8);
});

test('flush speed: the flush of a nearly empty memtable, as at a start or a split, tells nothing', () => {
  assert.equal(speedAfter([1, 0, 0], [0.2, 1, 0.002], [1, 0, 0.001], [8, 1, 128], [1, 0, 64]), 8);
  assert.equal(speedAfter([1, 0, 60], [8, 1, 128], [1, 0, 64], [1, 0, 0], [0.2, 1, 0.002], [1, 0, 0.001]), 8);
});

test('flush speed: a flush that ended while nobody wrote did not take all that time', () => {
  assert.equal(speedAfter([1, 0, 60], [8, 1, 128], [1, 0, 64], [1, 1, 128], [600, 0, 64, false], [1, 0, 64]), 8);
});

test('flush speed: a flush is seen to end when another memtable became full at that moment', () => {
  assert.equal(speedAfter([1, 0, 60], [8, 2, 192], [1, 2, 128]), 8);
});
