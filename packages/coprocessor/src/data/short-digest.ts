/** MD5 (RFC 1321) and SHA-1 (RFC 3174) of short strings, for which a call to `node:crypto` costs more than the digest. */
import { LastView } from '@tessera/base';
import type { ByteSink } from '@tessera/datum/byte-sink';
import type { Span } from '@tessera/datum/span';

const BLOCK_WORDS = 16;
/** With its padding, a string of this size fills two blocks. */
export const SHORT_TEXT_BYTES_MAX = 119;

const message = new Int32Array(2 * BLOCK_WORDS);
const schedule = new Int32Array(80);
const state = new Int32Array(5);
const INITIAL = Int32Array.of(0x6745_2301, 0xefcd_ab89, 0x98ba_dcfe, 0x1032_5476, 0xc3d2_e1f0);
const SINES = Int32Array.from({ length: 64 }, (_, i) => Math.floor(Math.abs(Math.sin(i + 1)) * 2 ** 32));
const ROTATIONS = [7, 12, 17, 22, 5, 9, 14, 20, 4, 11, 16, 23, 6, 10, 15, 21];
/** For each step, the index of its word << 5, and its rotation. */
const MD5_STEPS = Int32Array.from({ length: 64 }, (_, i) => {
  const index = [i, 5 * i + 1, 3 * i + 5, 7 * i][i >> 4] as number;
  return ((index & 15) << 5) | (ROTATIONS[4 * (i >> 4) + (i & 3)] as number);
});
const DIGITS = Uint16Array.from({ length: 256 }, (_, byte) =>
  Buffer.from(byte.toString(16).padStart(2, '0')).readUInt16BE(),
);
const [SOURCE, TARGET] = [new LastView(), new LastView()];

/** Returns the four hexadecimal digits of two bytes. */
const hexOf = (a: number, b: number): number => ((DIGITS[a & 0xff] as number) << 16) | (DIGITS[b & 0xff] as number);
const rotated = (word: number, bits: number): number => (word << bits) | (word >>> (32 - bits));

function addToState(a: number, b: number, c: number, d: number, e: number): void {
  state[0] = (state[0] as number) + a;
  state[1] = (state[1] as number) + b;
  state[2] = (state[2] as number) + c;
  state[3] = (state[3] as number) + d;
  state[4] = (state[4] as number) + e;
}

// HOT
function addMd5Block(first: number): void {
  let a = state[0] as number;
  let b = state[1] as number;
  let c = state[2] as number;
  let d = state[3] as number;
  for (let i = 0; i < 64; i++) {
    const mixed = i < 16 ? d ^ (b & (c ^ d)) : i < 32 ? c ^ (d & (b ^ c)) : i < 48 ? b ^ c ^ d : c ^ (b | ~d);
    const step = MD5_STEPS[i] as number;
    const sum = (a + (SINES[i] as number) + (message[first + (step >> 5)] as number) + mixed) | 0;
    a = d;
    d = c;
    c = b;
    b = (b + rotated(sum, step & 31)) | 0;
  }
  addToState(a, b, c, d, 0);
}

// HOT
function addSha1Block(first: number): void {
  let a = state[0] as number;
  let b = state[1] as number;
  let c = state[2] as number;
  let d = state[3] as number;
  let e = state[4] as number;
  for (let i = 0; i < 80; i++) {
    let word: number;
    if (i < BLOCK_WORDS) word = message[first + i] as number;
    else {
      const near = (schedule[i - 3] as number) ^ (schedule[i - 8] as number);
      word = rotated(near ^ (schedule[i - 14] as number) ^ (schedule[i - 16] as number), 1);
    }
    schedule[i] = word;
    let mixed: number;
    if (i < 20) mixed = ((d ^ (b & (c ^ d))) + 0x5a82_7999) | 0;
    else if (i < 40) mixed = ((b ^ c ^ d) + 0x6ed9_eba1) | 0;
    else if (i < 60) mixed = (((b & c) | (d & (b | c))) - 0x70e4_4324) | 0;
    else mixed = ((b ^ c ^ d) - 0x359d_3e2a) | 0;
    const sum = (rotated(a, 5) + mixed + e + word) | 0;
    e = d;
    d = c;
    c = rotated(b, 30);
    b = a;
    a = sum;
  }
  addToState(a, b, c, d, e);
}

/** Writes the digest of at most {@link SHORT_TEXT_BYTES_MAX} bytes in hexadecimal. */
// HOT
export function writeShortDigest(algorithm: 'md5' | 'sha1', { bytes, start, end }: Span, out: ByteSink): ByteSink {
  const isMd5 = algorithm === 'md5';
  const length = end - start;
  const words = length + 9 <= 4 * BLOCK_WORDS ? BLOCK_WORDS : 2 * BLOCK_WORDS;
  // MD5 is little-endian, and SHA-1 is big-endian.
  const source = SOURCE.of(bytes);
  const whole = length >> 2;
  for (let i = 0; i < whole; i++) message[i] = source.getInt32(start + 4 * i, isMd5);
  let last = 0;
  for (let i = 4 * whole; i <= length; i++) {
    last |= (i < length ? (bytes[start + i] as number) : 0x80) << (8 * (isMd5 ? i & 3 : 3 - (i & 3)));
  }
  message[whole] = last;
  for (let i = whole + 1; i < words; i++) message[i] = 0;
  message[words - (isMd5 ? 2 : 1)] = 8 * length;
  for (let i = 0; i < state.length; i++) state[i] = INITIAL[i] as number;
  for (let first = 0; first < words; first += BLOCK_WORDS) {
    if (isMd5) addMd5Block(first);
    else addSha1Block(first);
  }
  const digestWords = isMd5 ? 4 : 5;
  out.reserve(8 * digestWords);
  const target = TARGET.of(out.bytes);
  for (let i = 0; i < digestWords; i++, out.length += 8) {
    const word = state[i] as number;
    target.setInt32(out.length, hexOf(isMd5 ? word : word >> 24, isMd5 ? word >> 8 : word >> 16));
    target.setInt32(out.length + 4, hexOf(isMd5 ? word >> 16 : word >> 8, isMd5 ? word >> 24 : word));
  }
  return out;
}
