import assert from 'node:assert/strict';
import { test } from 'node:test';
import { leaveBuffer, takeBuffer } from './spare-buffers.ts';

/** Leaves `count` used buffers of a size that no query has, and returns how many of them are taken again. */
function reused(bytes: number, count: number): number {
  const left = Array.from({ length: count }, () => new Int32Array(bytes / 4).fill(7));
  for (const array of left) leaveBuffer(array);
  assert.equal(takeBuffer(bytes + 4).byteLength, bytes + 4);
  const taken = new Set(left.map(() => takeBuffer(bytes)));
  assert.equal(taken.size, count, 'a buffer has one user');
  for (const buffer of taken) assert.ok(Buffer.from(buffer).equals(Buffer.alloc(bytes)), 'a buffer is cleared');
  return left.filter(({ buffer }) => taken.has(buffer)).length;
}

test('spare buffers: large ones are reused, cleared, and limited in total', () => {
  const MIB = 2 ** 20;
  assert.deepEqual([reused(1000, 2), reused(100_000, 2), reused(5 * MIB, 1)], [0, 2, 0]);
  assert.deepEqual([reused(3 * MIB, 7), reused(3 * MIB, 5)], [5, 5]);
});
