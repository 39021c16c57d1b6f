/** The 128-bit x64 variant of MurmurHash3 with seed 0, which TiDB's sketches use. It computes on 32-bit halves. */
import type { Budget, Work } from '@tessera/datum/budget';
import { i32leAt } from '@tessera/datum/byte-source';

const BLOCK = 16;
/** Longer input is hashed in parts of this size, with yields in between. */
export const HASH_PART_BYTES: number = 16 * 1024;

/** Three 64-bit registers, each with its low half first. A and B are the state, and K is the block being mixed in. */
const registers = new Int32Array(6);
const A = 0;
const B = 2;
const K = 4;

const lowOf = (register: number): number => registers[register] as number;
const highOf = (register: number): number => registers[register + 1] as number;

function set(register: number, high: number, low: number): void {
  registers[register] = low;
  registers[register + 1] = high;
}

// HOT
function multiply(register: number, high: number, low: number): void {
  const x = lowOf(register);
  const product = Math.imul(x, low);
  // The error of the double product is far below 2^32, so rounding gives the exact upper half.
  const carry = ((x >>> 0) * (low >>> 0) - (product >>> 0)) * 2 ** -32 + 0.5;
  set(register, (carry >>> 0) + Math.imul(x, high) + Math.imul(highOf(register), low), product);
}

function add(register: number, high: number, low: number): void {
  const x = lowOf(register);
  const sum = (x + low) | 0;
  set(register, highOf(register) + high + (((x & low) | ((x | low) & ~sum)) >>> 31), sum);
}

/** `bits` is between 1 and 31. */
function rotate(register: number, high: number, low: number, bits: number): void {
  set(register, (high << bits) | (low >>> (32 - bits)), (low << bits) | (high >>> (32 - bits)));
}

function mixIntoA(high: number, low: number): void {
  set(K, high, low);
  multiply(K, 0x87c3_7b91 | 0, 0x1142_53d5);
  rotate(K, highOf(K), lowOf(K), 31);
  multiply(K, 0x4cf5_ad43, 0x2745_937f);
  set(A, highOf(A) ^ highOf(K), lowOf(A) ^ lowOf(K));
}

function mixIntoB(high: number, low: number): void {
  set(K, high, low);
  multiply(K, 0x4cf5_ad43, 0x2745_937f);
  // Swapping the halves rotates by 32 more bits.
  rotate(K, lowOf(K), highOf(K), 1);
  multiply(K, 0x87c3_7b91 | 0, 0x1142_53d5);
  set(B, highOf(B) ^ highOf(K), lowOf(B) ^ lowOf(K));
}

function stir(register: number, other: number, bits: number, constant: number): void {
  rotate(register, highOf(register), lowOf(register), bits);
  add(register, highOf(other), lowOf(other));
  multiply(register, 0, 5);
  add(register, 0, constant);
}

function avalanche(register: number): void {
  registers[register] = lowOf(register) ^ (highOf(register) >>> 1);
  multiply(register, 0xff51_afd7 | 0, 0xed55_8ccd | 0);
  registers[register] = lowOf(register) ^ (highOf(register) >>> 1);
  multiply(register, 0xc4ce_b9fe | 0, 0x1a85_ec53);
  registers[register] = lowOf(register) ^ (highOf(register) >>> 1);
}

/** Returns the offset after the last whole block. */
function addBlocks(bytes: Uint8Array, start: number, end: number): number {
  let at = start;
  for (; at + BLOCK <= end; at += BLOCK) {
    mixIntoA(i32leAt(bytes, at + 4), i32leAt(bytes, at));
    stir(A, B, 27, 0x52dc_e729);
    mixIntoB(i32leAt(bytes, at + 12), i32leAt(bytes, at + 8));
    stir(B, A, 31, 0x3849_5ab5);
  }
  return at;
}

/** Reads a little-endian word that is padded with zeros after `end`. */
function wordAt(bytes: Uint8Array, at: number, end: number): number {
  let word = 0;
  for (let i = Math.min(end, at + 4) - 1; i >= at; i--) word = (word << 8) | (bytes[i] as number);
  return word;
}

function finish(bytes: Uint8Array, start: number, end: number, length: number): void {
  const at = addBlocks(bytes, start, end);
  if (end - at > 8) mixIntoB(wordAt(bytes, at + 12, end), wordAt(bytes, at + 8, end));
  if (end > at) mixIntoA(wordAt(bytes, at + 4, end), wordAt(bytes, at, end));
  registers[A] = lowOf(A) ^ length;
  registers[B] = lowOf(B) ^ length;
  add(A, highOf(B), lowOf(B));
  add(B, highOf(A), lowOf(A));
  avalanche(A);
  avalanche(B);
  add(A, highOf(B), lowOf(B));
  add(B, highOf(A), lowOf(A));
}

/** Two 64-bit numbers as four halves, each number with its low half first. */
export type Hash128 = Int32Array;

/** Hashes at most {@link HASH_PART_BYTES} without allocating. The result is valid until the next call or yield. */
export function murmur3Short(bytes: Uint8Array, start: number, end: number): Hash128 {
  set(A, 0, 0);
  set(B, 0, 0);
  finish(bytes, start, end, end - start);
  return registers;
}

/** The work of hashing a short value. */
export const HASH_UNITS = 32;

export function* murmur3(bytes: Uint8Array, budget: Budget): Work<Hash128> {
  const state = new Int32Array(registers.length);
  let at = 0;
  for (; bytes.length - at > HASH_PART_BYTES; at += HASH_PART_BYTES) {
    registers.set(state);
    addBlocks(bytes, at, at + HASH_PART_BYTES);
    state.set(registers);
    if (budget.spend(HASH_PART_BYTES)) yield;
  }
  if (budget.spend(HASH_UNITS + bytes.length - at)) yield;
  registers.set(state);
  finish(bytes, at, bytes.length, bytes.length);
  state.set(registers);
  return state;
}
