import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32 as nodeCrc32 } from 'node:zlib';
import { crc32, crc32OfRange } from './crc32.ts';

test('crc32: matches the standard check value, and Node for chunks of any length', () => {
  assert.equal(crc32(new TextEncoder().encode('123456789')), 0xcbf43926);
  const bytes = Uint8Array.from({ length: 5000 }, (_, i) => (i * 31) ^ (i >> 3));
  for (const length of [0, 1, 7, 64, 255, 4096]) {
    const first = bytes.subarray(3, 3 + length);
    const rest = bytes.subarray(3 + length);
    assert.equal(crc32(rest, crc32(first)), nodeCrc32(bytes.subarray(3)));
  }
});

test('crc32: a range of any length has the checksum of its bytes', () => {
  const bytes = Uint8Array.from({ length: 400 }, (_, i) => (i * 31) ^ (i >> 3));
  for (let end = 5; end <= bytes.length; end++)
    assert.equal(crc32OfRange(bytes, 5, end), nodeCrc32(bytes.subarray(5, end)), `up to ${end}`);
});
