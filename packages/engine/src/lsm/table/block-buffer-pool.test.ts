import assert from 'node:assert/strict';
import { it } from 'node:test';
import { BlockBufferPool } from './block-buffer-pool.ts';

const BLOCK_BYTES = 16 * 1024;

it('buffer pool: a buffer is reused after all snapshots from before its release are disposed', () => {
  const snapshots = { last: 3, oldest: 2 };
  const pool = new BlockBufferPool(snapshots);
  const buffer = pool.take(BLOCK_BYTES);
  assert.ok(buffer.byteLength >= BLOCK_BYTES);
  pool.leave(buffer);
  assert.notEqual(pool.take(BLOCK_BYTES), buffer, 'the second and third snapshot may look into it');
  snapshots.last = 5;
  snapshots.oldest = 3;
  assert.notEqual(pool.take(BLOCK_BYTES), buffer, 'the third one still may');
  snapshots.oldest = 4;
  assert.equal(pool.take(BLOCK_BYTES), buffer);
  pool.leave(buffer);
  snapshots.oldest = Number.POSITIVE_INFINITY;
  assert.equal(pool.take(BLOCK_BYTES), buffer, 'without snapshots at once');
  assert.notEqual(pool.take(BLOCK_BYTES), buffer, 'and only once');
});

it('buffer pool: a lent buffer stays valid while an earlier snapshot is live', () => {
  const snapshots = { last: 7, oldest: 7 };
  const pool = new BlockBufferPool(snapshots);
  const lent = pool.lend(5000);
  assert.notEqual(pool.lend(5000), lent);
  snapshots.last = 8;
  snapshots.oldest = 8;
  assert.equal(pool.lend(5000), lent);
});

it('buffer pool: a request gets the oldest buffer of a similar size', () => {
  const pool = new BlockBufferPool({ last: 0, oldest: Number.POSITIVE_INFINITY });
  const [small, large] = [pool.take(BLOCK_BYTES), pool.take(16 * BLOCK_BYTES)];
  pool.leave(small);
  pool.leave(large);
  for (const bytes of [BLOCK_BYTES / 2, 2 * BLOCK_BYTES]) assert.ok(![small, large].includes(pool.take(bytes)));
  assert.equal(pool.take(16 * BLOCK_BYTES + 100), large);
  assert.equal(pool.take(BLOCK_BYTES - 100), small);
});

it('buffer pool: holds at most 512 buffers and 16 MiB', () => {
  for (const [bytes, most] of [
    [BLOCK_BYTES, 512],
    [500 * 1024, 30],
  ] as const) {
    const pool = new BlockBufferPool({ last: 0, oldest: Number.POSITIVE_INFINITY });
    const left = Array.from({ length: 3 * most }, () => pool.take(bytes));
    for (const buffer of left) pool.leave(buffer);
    assert.equal(left.filter(() => left.includes(pool.take(bytes))).length, most);
  }
});

it('buffer pool: a buffer of several megabytes is not kept', () => {
  const pool = new BlockBufferPool({ last: 1, oldest: Number.POSITIVE_INFINITY });
  const buffer = pool.lend(5 * 1024 * 1024);
  assert.ok(pool.take(5 * 1024 * 1024) !== buffer);
});

it('buffer pool: keeps at most half the capacity of a cache that has shrunk', () => {
  const MIB = 1024 * 1024;
  const cache = { capacityBytes: 256 * MIB };
  const pool = new BlockBufferPool({ last: 0, oldest: Number.POSITIVE_INFINITY }, cache);
  const reused = (): number => {
    const buffers = Array.from({ length: 12 }, (): DataView => new DataView(new ArrayBuffer(MIB)));
    for (const buffer of buffers) pool.leave(buffer);
    return buffers.filter(() => buffers.includes(pool.take(MIB))).length;
  };
  assert.equal(reused(), 12);
  cache.capacityBytes = 8 * MIB;
  assert.equal(reused(), 4);
});
