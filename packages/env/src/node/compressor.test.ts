import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gunzipSync, inflateSync, zstdDecompressSync } from 'node:zlib';
import { Prng } from '@tessera/base';
import { nodeCompressor } from './compressor.ts';

test('compressor: concurrent inputs of any size round-trip, and only zstd and small ones are compressed on the event loop', async () => {
  const prng = new Prng(1);
  for (const [format, decompress] of [
    ['gzip', gunzipSync],
    ['deflate', inflateSync],
    ['zstd', zstdDecompressSync],
  ] as const) {
    const inputs = [40_000, 1, 300_000, 5000, 70_000, 90_000].map((length) =>
      prng.fill(new Uint8Array(length)).fill(7, length >> 1),
    );
    const finished: number[] = [];
    const results = inputs.map((input) => nodeCompressor(format, input).finally(() => finished.push(input.length)));
    for (let i = 0; i < 100; i++) await undefined;
    assert.deepEqual(finished, format === 'zstd' ? inputs.map(({ length }) => length) : [1, 5000]);
    assert.deepEqual(
      (await Promise.all(results)).map((result) => new Uint8Array(decompress(result))),
      inputs,
    );
  }
});
