import assert from 'node:assert/strict';
import { it } from 'node:test';
import { BlockBufferPool } from './block-buffer-pool.ts';

const BLOCK_BYTES = 16 * 1024;

it('rooms of blocks: used again once all snapshots have ended that were there when the block went', () => {
  const snapshots = { last: 3, oldest: 2 };
  const rooms = new BlockBufferPool(snapshots);
  const room = rooms.take(BLOCK_BYTES);
  assert.ok(room.byteLength >= BLOCK_BYTES);
  rooms.leave(room);
  assert.notEqual(rooms.take(BLOCK_BYTES), room, 'the second and third snapshot may look into it');
  snapshots.last = 5;
  snapshots.oldest = 3;
  assert.notEqual(rooms.take(BLOCK_BYTES), room, 'the third one still may');
  snapshots.oldest = 4;
  assert.equal(rooms.take(BLOCK_BYTES), room);
  rooms.leave(room);
  snapshots.oldest = Number.POSITIVE_INFINITY;
  assert.equal(rooms.take(BLOCK_BYTES), room, 'without snapshots at once');
  assert.notEqual(rooms.take(BLOCK_BYTES), room, 'and only once');
});

it('rooms of blocks: what is lent holds while a snapshot of then is there', () => {
  const snapshots = { last: 7, oldest: 7 };
  const rooms = new BlockBufferPool(snapshots);
  const lent = rooms.lend(5000);
  assert.notEqual(rooms.lend(5000), lent);
  snapshots.last = 8;
  snapshots.oldest = 8;
  assert.equal(rooms.lend(5000), lent);
});

it('rooms of blocks: one serves for about its size, whichever was left first', () => {
  const rooms = new BlockBufferPool({ last: 0, oldest: Number.POSITIVE_INFINITY });
  const [small, large] = [rooms.take(BLOCK_BYTES), rooms.take(16 * BLOCK_BYTES)];
  rooms.leave(small);
  rooms.leave(large);
  for (const bytes of [BLOCK_BYTES / 2, 2 * BLOCK_BYTES]) assert.ok(![small, large].includes(rooms.take(bytes)));
  assert.equal(rooms.take(16 * BLOCK_BYTES + 100), large);
  assert.equal(rooms.take(BLOCK_BYTES - 100), small);
});

it('rooms of blocks: 64 wait at most, and 16 MiB', () => {
  for (const [bytes, most] of [
    [BLOCK_BYTES, 64],
    [500 * 1024, 30],
  ] as const) {
    const rooms = new BlockBufferPool({ last: 0, oldest: Number.POSITIVE_INFINITY });
    const left = Array.from({ length: 100 }, () => rooms.take(bytes));
    for (const room of left) rooms.leave(room);
    assert.equal(left.filter(() => left.includes(rooms.take(bytes))).length, most);
  }
});
