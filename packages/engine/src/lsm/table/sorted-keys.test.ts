import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fromLatin1, Prng } from '@tessera/base';
import { SortedKeys } from './sorted-keys.ts';

it('sorted keys: match a sorted array, with or without a common prefix, duplicates and empty keys', () => {
  const random = new Prng(5);
  const text = (lengthMax: number): string =>
    Array.from({ length: random.int(0, lengthMax + 1) }, () => random.pick(['\0', 'a', '\x80', '\xff'])).join('');
  for (let round = 0; round < 2000; round++) {
    const prefix = text(4);
    const keys = Array.from({ length: random.int(0, 12) }, () => prefix + text(3)).sort();
    const sorted = new SortedKeys(keys);
    assert.deepEqual(
      Array.from({ length: sorted.count }, (_, i) => sorted.at(i)),
      keys,
    );
    for (const key of [...keys, text(6), prefix + text(4), prefix.slice(0, -1)]) {
      const expected = keys.filter((other) => other < key).length;
      assert.equal(sorted.lowerBound(fromLatin1(key)), expected);
      assert.equal(sorted.lowerBound(fromLatin1(`xy${key}\xff`), 2, 2 + key.length), expected);
    }
  }
});

it('sorted keys: the common prefix is stored once', () => {
  const keys = Array.from({ length: 100 }, (_, i) => `${'p'.repeat(200)}${100 + i}`);
  assert.ok(new SortedKeys(keys).sizeBytes < 1000);
});
