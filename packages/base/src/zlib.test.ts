import assert from 'node:assert/strict';
import { test } from 'node:test';
import { zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import { Prng } from './prng.ts';
import { compressZstd, KEPT_STREAM_BYTES_MAX, unpackZstd } from './zlib.ts';

const compressibleBytes = (length: number, seed: number): Uint8Array =>
  new Prng(seed).fill(new Uint8Array(length)).map((byte) => 97 + (byte & 3));

test('zstd: frames are compatible with node:zlib for any size and compressibility', () => {
  for (const length of [0, 1, 65, 16_400, 300_000, KEPT_STREAM_BYTES_MAX, KEPT_STREAM_BYTES_MAX + 1, 70]) {
    for (const contents of [compressibleBytes(length, length), new Prng(length).fill(new Uint8Array(length))]) {
      assert.ok(zstdDecompressSync(compressZstd(contents, 1)).equals(contents), `packs ${length}`);
      assert.deepEqual(unpackZstd(zstdCompressSync(contents), length), contents, `unpacks ${length}`);
    }
  }
});

test('zstd: a large frame is decompressed whether or not it fits into one chunk, and only to its own length', () => {
  for (const length of [6 << 20, (16 << 20) - 1, 16 << 20, (16 << 20) + 1]) {
    const contents = Buffer.alloc(length, 'some text');
    const frame = compressZstd(contents);
    assert.ok(contents.equals(unpackZstd(frame, length) ?? new Uint8Array(0)), `unpacks ${length}`);
    for (const wrong of [length - 1, length + 1, 2 ** 32 - 1]) assert.ok(unpackZstd(frame, wrong) === undefined);
  }
});

test('zstd: a frame is decompressed into the given buffer', () => {
  const target = new Uint8Array(5000);
  assert.equal(unpackZstd(compressZstd(compressibleBytes(5000, 1)), 5000, target), target);
  assert.deepEqual(target, compressibleBytes(5000, 1));
});

test('zstd: a corrupt frame is rejected and does not affect the next one', () => {
  const contents = compressibleBytes(200_000, 1);
  const frame = compressZstd(contents).slice();
  const damaged = [
    [frame.subarray(0, frame.length - 1), contents.length],
    [frame.subarray(0, frame.length >> 1), contents.length],
    [frame.subarray(0, 3), contents.length],
    [frame.subarray(1), contents.length],
    [frame, contents.length - 1],
    [frame, contents.length + 1],
  ] as const;
  for (const [i, [bytes, length]] of damaged.entries()) {
    assert.equal(unpackZstd(bytes, length), undefined, `damage ${i}`);
    const target = new Uint8Array(contents.length);
    assert.equal(unpackZstd(frame, contents.length, target), target, `after damage ${i}`);
    assert.deepEqual(target, contents);
  }
});
