import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng, utf8 } from '@tessera/base';
import { SizeSample } from './size-sample.ts';

test('size sample: estimates stay within a quarter through writes and deletions of mixed sizes', () => {
  const prng = new Prng(1);
  const sample = new SizeSample();
  const sizes = Array<number>(60_000).fill(0);
  const keyOf = (i: number) => utf8(String(i).padStart(200, '0'));
  for (let n = 0; n < 100_000; n++) {
    const i = prng.int(0, sizes.length);
    sizes[i] = prng.pick([0, 300, 400, i < 20_000 ? 5000 : 250]);
    sample.set(keyOf(i), sizes[i] as number);
  }
  for (let from = 0; from < sizes.length; from += 3000) {
    const live = sizes.slice(from, from + 3000).filter((size) => size > 0);
    const totalBytes = live.reduce((sum, size) => sum + size);
    const { sizeBytes, keys } = sample.stats(keyOf(from), keyOf(from + 3000));
    assert.ok(Math.abs(sizeBytes / totalBytes - 1) < 0.25 && Math.abs(keys / live.length - 1) < 0.25, `from ${from}`);
    const [middle] = sample.splitKeys(keyOf(from), keyOf(from + 3000), sizeBytes / 2);
    assert.ok(Math.abs(Number(middle) - from - 1500) < 500, `${Number(middle)} halves the range from ${from}`);
  }
});
