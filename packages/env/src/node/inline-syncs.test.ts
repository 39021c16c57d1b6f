import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InlineSyncs } from './inline-syncs.ts';

/** Returns a function that makes `count` writes, and returns how many of them have blocked. */
function writer() {
  const syncs = new InlineSyncs();
  let nowMs = 0;
  return (count: number, { syncMs = 0.2, pauseMs = 0.1, bytes = 512 } = {}): number => {
    let blocked = 0;
    for (let i = 0; i < count; i++) {
      nowMs += pauseMs;
      if (syncs.allows(bytes, nowMs)) blocked++;
      syncs.record(nowMs, nowMs + syncMs);
      nowMs += syncMs;
    }
    return blocked;
  };
}

test('inline syncs: a loop of small commits blocks once the disk has proved to be fast', () => {
  const write = writer();
  assert.equal(write(10), 0);
  write(10);
  assert.equal(write(100), 100);
});

test('inline syncs: a slow disk, separate commits and large writes never block', () => {
  assert.equal(writer()(1000, { syncMs: 1.5 }), 0);
  assert.equal(writer()(1000, { pauseMs: 1 }), 0);
  assert.equal(writer()(1000, { bytes: 4096 }), 0);
});

test('inline syncs: a disk that stalls blocks only once, and is trusted again after it has recovered', () => {
  const write = writer();
  write(100);
  assert.equal(write(100, { syncMs: 50 }), 1);
  assert.equal(write(50), 0);
  write(50);
  assert.equal(write(100), 100);
});
