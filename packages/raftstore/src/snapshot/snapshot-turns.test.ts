import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SnapshotTurns } from './snapshot-turns.ts';

test('snapshot slots: a denied peer gets the next free slot, however often other peers retry', () => {
  const turns = new SnapshotTurns(10);
  assert.ok(turns.take(1, 1));
  assert.equal(turns.take(2, 0), false);
  assert.equal(turns.take(3, 0), false);
  for (let again = 0; again < 3; again++) assert.equal(turns.take(1, 1), false, 'two wait');
  assert.equal(turns.take(3, 1), false);
  assert.ok(turns.take(3, 2), 'there is room for both');
  assert.ok(turns.take(2, 1));
  assert.ok(turns.take(1, 1));
});

test('snapshot slots: a peer that stops retrying blocks no other peer', () => {
  const turns = new SnapshotTurns(3);
  turns.take(2, 0);
  turns.take(3, 0);
  for (let tick = 0; tick < 4; tick++) {
    turns.tick();
    assert.equal(turns.take(3, 1), tick === 3, `after ${tick + 1} ticks`);
  }
});
