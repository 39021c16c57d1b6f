/**
 * The 128-bit x64 variant of MurmurHash3 with seed 0, which TiDB's sketches use. V8 compiles bigint arithmetic to machine
 * instructions if every result is truncated to 64 bits at once, so the operations are written out instead of being called.
 */
import { LastView, viewOf } from '@tessera/base';
import type { Budget, Work } from '@tessera/datum/budget';

const BLOCK = 16;
/** Longer input is hashed in parts of this size, with yields in between. */
export const HASH_PART_BYTES: number = 16 * 1024;

/** The two numbers of the state, and their halves. */
const state = new BigUint64Array(2);
const halves = new Int32Array(state.buffer);
const input = new LastView();
/** Input up to this size is copied, because a view of its array costs more. */
const COPIED_BYTES_MAX = 128;
/** The last bytes of the input, padded with zeros. */
const tail = new Uint8Array(new ArrayBuffer(COPIED_BYTES_MAX + BLOCK));
const tailView = viewOf(tail);

/** Mixes whole blocks into the state. The padded tail is mixed in without stirring. */
// HOT
function addBlocks(view: DataView, start: number, end: number, stirs: boolean): void {
  for (let at = start; at < end; at += BLOCK) {
    const x = BigInt.asUintN(64, view.getBigUint64(at, true) * 0x87c3_7b91_1142_53d5n);
    const y = BigInt.asUintN(64, view.getBigUint64(at + 8, true) * 0x4cf5_ad43_2745_937fn);
    const a = BigInt.asUintN(64, (state[0] as bigint) ^ (((x << 31n) | (x >> 33n)) * 0x4cf5_ad43_2745_937fn));
    const before = state[1] as bigint;
    const b = BigInt.asUintN(64, before ^ (((y << 33n) | (y >> 31n)) * 0x87c3_7b91_1142_53d5n));
    const stirred = BigInt.asUintN(64, (((a << 27n) | (a >> 37n)) + before) * 5n + 0x52dc_e729n);
    if (stirs) {
      state[0] = stirred;
      state[1] = BigInt.asUintN(64, (((b << 31n) | (b >> 33n)) + stirred) * 5n + 0x3849_5ab5n);
    } else {
      state[0] = a;
      state[1] = b;
    }
  }
}

function avalanche(index: number): void {
  const x = state[index] as bigint;
  const y = BigInt.asUintN(64, (x ^ (x >> 33n)) * 0xff51_afd7_ed55_8ccdn);
  const z = BigInt.asUintN(64, (y ^ (y >> 33n)) * 0xc4ce_b9fe_1a85_ec53n);
  state[index] = BigInt.asUintN(64, z ^ (z >> 33n));
}

function addToEachOther(): void {
  state[0] = BigInt.asUintN(64, (state[0] as bigint) + (state[1] as bigint));
  state[1] = BigInt.asUintN(64, (state[0] as bigint) + (state[1] as bigint));
}

function finish(bytes: Uint8Array, start: number, end: number, length: number): void {
  const rest = end - start > COPIED_BYTES_MAX ? end - ((end - start) % BLOCK) : start;
  if (rest > start) addBlocks(input.of(bytes), start, rest, true);
  const whole = end - rest - ((end - rest) % BLOCK);
  for (let i = 0; i < BLOCK; i += 4) tailView.setInt32(whole + i, 0);
  for (let i = rest; i < end; i++) tail[i - rest] = bytes[i] as number;
  if (whole > 0) addBlocks(tailView, 0, whole, true);
  addBlocks(tailView, whole, whole + BLOCK, false);
  halves[0] = (halves[0] as number) ^ length;
  halves[2] = (halves[2] as number) ^ length;
  addToEachOther();
  avalanche(0);
  avalanche(1);
  addToEachOther();
}

/** Two 64-bit numbers as four halves, each number with its low half first. */
export type Hash128 = Int32Array;

/** Hashes at most {@link HASH_PART_BYTES} without allocating. The result is valid until the next call or yield. */
export function murmur3Short(bytes: Uint8Array, start: number, end: number): Hash128 {
  for (let i = 0; i < halves.length; i++) halves[i] = 0;
  finish(bytes, start, end, end - start);
  return halves;
}

/** The work of hashing a short value. */
export const HASH_UNITS = 32;

/** Hashes the first `length` bytes. */
export function* murmur3(bytes: Uint8Array, budget: Budget, length = bytes.length): Work<Hash128> {
  const saved = new Int32Array(halves.length);
  let at = 0;
  for (; length - at > HASH_PART_BYTES; at += HASH_PART_BYTES) {
    halves.set(saved);
    addBlocks(viewOf(bytes), at, at + HASH_PART_BYTES, true);
    saved.set(halves);
    if (budget.spend(HASH_PART_BYTES)) yield;
  }
  if (budget.spend(HASH_UNITS + length - at)) yield;
  for (let i = 0; i < saved.length; i++) halves[i] = saved[i] as number;
  finish(bytes, at, length, length);
  for (let i = 0; i < saved.length; i++) saved[i] = halves[i] as number;
  return saved;
}
