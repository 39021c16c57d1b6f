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

test('flush speed: is the bytes that a flush freed divided by its duration', () => {
  assert.equal(speedAfter([1, 0, 60], [8, 1, 128], [1, 0, 64]), 8);
});

test('flush speed: ignores the flush of a nearly empty memtable, as after a start or a split', () => {
  assert.equal(speedAfter([1, 0, 0], [0.2, 1, 0.002], [1, 0, 0.001], [8, 1, 128], [1, 0, 64]), 8);
  assert.equal(speedAfter([1, 0, 60], [8, 1, 128], [1, 0, 64], [1, 0, 0], [0.2, 1, 0.002], [1, 0, 0.001]), 8);
});

test('flush speed: ignores the duration of a flush that ended while there were no writes', () => {
  assert.equal(speedAfter([1, 0, 60], [8, 1, 128], [1, 0, 64], [1, 1, 128], [600, 0, 64, false], [1, 0, 64]), 8);
});

test('flush speed: detects the end of a flush when another memtable fills up at the same time', () => {
  assert.equal(speedAfter([1, 0, 60], [8, 2, 192], [1, 2, 128]), 8);
});
