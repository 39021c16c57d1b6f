import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SnapshotSendQueue } from './snapshot-send-queue.ts';

test('snapshot slots: a denied peer gets the next free slot, however often other peers retry', () => {
  const queue = new SnapshotSendQueue(10);
  assert.ok(queue.take(1, 1));
  assert.equal(queue.take(2, 0), false);
  assert.equal(queue.take(3, 0), false);
  for (let again = 0; again < 3; again++) assert.equal(queue.take(1, 1), false, 'two wait');
  assert.equal(queue.take(3, 1), false);
  assert.ok(queue.take(3, 2), 'there is room for both');
  assert.ok(queue.take(2, 1));
  assert.ok(queue.take(1, 1));
});

test('snapshot slots: a peer that stops retrying blocks no other peer', () => {
  const queue = new SnapshotSendQueue(3);
  queue.take(2, 0);
  queue.take(3, 0);
  for (let tick = 0; tick < 4; tick++) {
    queue.tick();
    assert.equal(queue.take(3, 1), tick === 3, `after ${tick + 1} ticks`);
  }
});
