import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@tessera/base';
import { Budget } from '@tessera/datum/budget';
import { HASH_PART_BYTES, murmur3, murmur3Short } from './murmur3.ts';

const u64 = (value: bigint): bigint => BigInt.asUintN(64, value);
const rotated = (value: bigint, bits: bigint): bigint => u64((u64(value) << bits) | (u64(value) >> (64n - bits)));
const [C1, C2] = [0x87c3_7b91_1142_53d5n, 0x4cf5_ad43_2745_937fn];

function mixed(value: bigint): bigint {
  let result = value;
  for (const factor of [0xff51_afd7_ed55_8ccdn, 0xc4ce_b9fe_1a85_ec53n, 1n])
    result = u64((result ^ (result >> 33n)) * factor);
  return result;
}

function reference(bytes: Uint8Array): bigint[] {
  const padded = Buffer.concat([bytes, new Uint8Array(16)]);
  let [a, b] = [0n, 0n];
  for (let at = 0; at <= bytes.length; at += 16) {
    const isWhole = at + 16 <= bytes.length;
    a ^= u64(rotated(padded.readBigUInt64LE(at) * C1, 31n) * C2);
    if (isWhole) a = u64((rotated(a, 27n) + b) * 5n + 0x52dc_e729n);
    b ^= u64(rotated(padded.readBigUInt64LE(at + 8) * C2, 33n) * C1);
    if (isWhole) b = u64((rotated(b, 31n) + a) * 5n + 0x3849_5ab5n);
  }
  [a, b] = [a ^ BigInt(bytes.length), b ^ BigInt(bytes.length)];
  [a, b] = [mixed(u64(a + b)), mixed(u64(a + 2n * b))];
  return [u64(a + b), u64(a + 2n * b)];
}

const numbersOf = (hash: Int32Array): bigint[] => [...new BigUint64Array(hash.slice().buffer)];

test('murmur3: ranges and prefixes of every length hash like a plain implementation', () => {
  assert.deepEqual(reference(Buffer.from('hello')), [0xcbd8_a7b3_41bd_9b02n, 0x5b1e_906a_48ae_1d19n]);
  const random = new Prng(1);
  const bytes = random.fill(new Uint8Array(3 * HASH_PART_BYTES));
  const long = [0, 1, 128, 129, HASH_PART_BYTES + 17].map((more) => HASH_PART_BYTES + more);
  for (const length of [...long, ...Array.from({ length: 300 }, (_, i) => 299 - i)]) {
    const start = random.int(0, 100);
    const expected = reference(bytes.subarray(start, start + length));
    const work = murmur3(bytes.subarray(start), new Budget(undefined), length);
    let step = work.next();
    while (step.done !== true) step = work.next();
    assert.deepEqual(numbersOf(step.value), expected, `${length} bytes`);
    if (length <= HASH_PART_BYTES) assert.deepEqual(numbersOf(murmur3Short(bytes, start, start + length)), expected);
  }
});
