import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareBytes, Prng, toHex } from '@tessera/base';
import { compareEncoded, encodeBytes, keyAtBoundary } from './memcomparable.ts';

/** Uses few distinct bytes, so that keys and boundaries often coincide. */
function bytesOf(random: Prng, all: readonly number[]): Uint8Array {
  return Uint8Array.from({ length: random.int(0, 20) }, () => random.pick(all));
}

test('memcomparable: any boundary splits encoded keys as its decoded key splits the plain keys', () => {
  const random = new Prng(11);
  const bytes = [0, 1, 0x31, 0xf6, 0xf7, 0xf8, 0xfe, 0xff];
  for (let i = 0; i < 10_000; i++) {
    const key = bytesOf(random, bytes);
    const encoded = encodeBytes(key);
    // The boundary is another encoded key, a truncated one, or not an encoding at all.
    const other = encodeBytes(bytesOf(random, bytes));
    const cut = (random.chance(0.5) ? encoded : other).subarray(0, random.int(0, 28));
    const border = random.pick([other, cut, bytesOf(random, bytes), Uint8Array.from([...cut, random.pick(bytes)])]);
    const at = keyAtBoundary(border);
    const text = `key ${toHex(key)}, border ${toHex(border)}, its key ${toHex(at)}`;
    assert.equal(compareBytes(key, at) < 0, compareBytes(encoded, border) < 0, text);
    assert.equal(Math.sign(compareEncoded(key, border)), Math.sign(compareBytes(encoded, border)), text);
    assert.equal(compareEncoded(key, encoded), 0, text);
    assert.deepEqual(keyAtBoundary(encoded), key);
  }
});
