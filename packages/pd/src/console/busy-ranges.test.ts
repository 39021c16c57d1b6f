/** Tests the detection of narrow key ranges that receive most requests. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toHex, utf8 } from '@tessera/base';
import { busyRanges, type KeySample } from './busy-ranges.ts';

const key = (word: string, number: number): string => toHex(utf8(`${word}/${String(number).padStart(6, '0')}`));
const sample = (at: string, reads = false, regionId = 2): KeySample => ({
  key: at,
  regionId,
  storeId: 5,
  reads,
  rate: 2,
});
const shown = (samples: readonly KeySample[]): unknown =>
  busyRanges(samples).map(({ first, last, share }) => [first, last, Math.round(share * 100)]);

const WORDS = ['account', 'cart', 'invoice', 'order', 'price', 'session', 'user'];
const calm = Array.from({ length: 70 }, (_, i) => sample(key(WORDS[i % 7] ?? '', (i * 379) % 2000), true));

test('busy ranges: finds a hot range between cold keys', () => {
  const hot = Array.from({ length: 280 }, (_, i) => sample(key('order', 500 + ((i * 37) % 100)), i % 4 === 0));
  assert.deepEqual(shown([...calm, ...hot]), [[key('order', 500), key('order', 599), 80]]);
  const [range] = busyRanges([...calm, ...hot]);
  assert.deepEqual([range?.rate, range?.reads, range?.regionIds], [560, 0.25, [2]]);
});

test('busy ranges: a single hot key, two hot ranges, and no hot spot', () => {
  const one = Array.from({ length: 300 }, () => sample(key('user', 7)));
  assert.deepEqual(shown([...calm, ...one]), [[key('user', 7), key('user', 7), 81]]);
  const other = Array.from({ length: 200 }, (_, i) => sample(key('cart', (i * 13) % 2000)));
  assert.deepEqual(
    busyRanges([...one, ...other]).map(({ first }) => first.slice(0, 8)),
    [key('user', 7).slice(0, 8), key('cart', 0).slice(0, 8)],
  );
  const even = Array.from({ length: 400 }, (_, i) => sample(toHex(Uint8Array.of((i * 7) % 256, i % 256))));
  assert.equal(busyRanges(even).length, 1);
  assert.deepEqual(busyRanges(calm.slice(0, 9)), []);
  assert.deepEqual(busyRanges([]), []);
});

test('busy ranges: a run of hot keys is reported whole and without the cold keys next to it', () => {
  // A key with a name and a number, as the key-value API encodes it. The numbers 0, 1 and 2 differ in their first byte.
  const tuple = (name: string, number: number): string => {
    const bytes = Buffer.alloc(8);
    bytes.writeDoubleBE(number);
    bytes[0] = (bytes[0] ?? 0) ^ 0x80;
    return `${toHex(utf8(name))}0003${toHex(bytes)}`;
  };
  for (const name of ['counters', 'totals', 'users', 'visits']) {
    for (const keyOf of [tuple, key]) {
      const hot = Array.from({ length: 240 }, (_, i) => sample(keyOf(name, i % 12)));
      const cold = Array.from({ length: 100 }, (_, i) => sample(keyOf('users', 12 + ((i * 379) % 2000)), true));
      const [range] = busyRanges([...hot, ...cold]);
      assert.deepEqual([range?.first, range?.last, range?.storeIds], [keyOf(name, 0), keyOf(name, 11), [5]], name);
    }
  }
});
