/** The 128-bit x64 variant of MurmurHash3 with seed 0, which TiDB's sketches use. */
import type { Budget, Work } from '@tessera/datum/budget';

const C1 = 0x87c3_7b91_1142_53d5n;
const C2 = 0x4cf5_ad43_2745_937fn;
const BLOCK = 16;

const u64 = (value: bigint): bigint => BigInt.asUintN(64, value);
const rotate = (value: bigint, bits: bigint): bigint => u64(value << bits) | (value >> (64n - bits));

function mix(value: bigint): bigint {
  let mixed = value ^ (value >> 33n);
  mixed = u64(mixed * 0xff51_afd7_ed55_8ccdn);
  mixed ^= mixed >> 33n;
  mixed = u64(mixed * 0xc4ce_b9fe_1a85_ec53n);
  return mixed ^ (mixed >> 33n);
}

export type Hash128 = readonly [first: bigint, second: bigint];

/** The work of hashing one block with bigint arithmetic. */
const BLOCK_UNITS = 256;

export function* murmur3(bytes: Uint8Array, budget: Budget): Work<Hash128> {
  const data = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const whole = data.length - (data.length % BLOCK);
  let [a, b] = [0n, 0n];
  for (let at = 0; at < whole; at += BLOCK) {
    a ^= u64(rotate(u64(data.readBigUInt64LE(at) * C1), 31n) * C2);
    a = u64((rotate(a, 27n) + b) * 5n + 0x52dc_e729n);
    b ^= u64(rotate(u64(data.readBigUInt64LE(at + 8) * C2), 33n) * C1);
    b = u64((rotate(b, 31n) + a) * 5n + 0x3849_5ab5n);
    if (budget.spend(BLOCK_UNITS)) yield;
  }
  if (budget.spend(BLOCK_UNITS)) yield;
  if (whole < data.length) {
    const tail = Buffer.alloc(BLOCK);
    data.copy(tail, 0, whole);
    if (data.length - whole > 8) b ^= u64(rotate(u64(tail.readBigUInt64LE(8) * C2), 33n) * C1);
    a ^= u64(rotate(u64(tail.readBigUInt64LE(0) * C1), 31n) * C2);
  }
  const length = BigInt(data.length);
  a ^= length;
  b ^= length;
  a = u64(a + b);
  b = u64(b + a);
  a = mix(a);
  b = mix(b);
  a = u64(a + b);
  return [a, u64(b + a)];
}
