/**
 * CRC-64/XZ (ECMA-182 polynomial, reflected, initial value and final XOR all ones), and TiKV's checksum of a set of
 * key-value pairs. That checksum is the XOR of the CRCs of key + value, so order does not matter and partial results
 * can be combined.
 *
 * The 64 bits are held as two int32 halves, because bigint would cost 20 times more per byte.
 */
import { u64OfHalves } from './fixed64.ts';

const LOW = new Int32Array(1024);
const HIGH = new Int32Array(1024);
for (let i = 0; i < 256; i++) {
  let low = i;
  let high = 0;
  for (let bit = 0; bit < 8; bit++) {
    const carry = low & 1;
    low = (low >>> 1) | (high << 31);
    high >>>= 1;
    if (carry) {
      low ^= 0xd7870f42;
      high ^= 0xc96c5795;
    }
  }
  LOW[i] = low;
  HIGH[i] = high;
}

/** `LOW[256 * n + byte]` is the CRC of `byte` followed by `n` zero bytes, so that one step processes four bytes. */
for (let i = 256; i < 1024; i++) {
  const low = LOW[i - 256] as number;
  const high = HIGH[i - 256] as number;
  LOW[i] = ((low >>> 8) | (high << 24)) ^ (LOW[low & 0xff] as number);
  HIGH[i] = (high >>> 8) ^ (HIGH[low & 0xff] as number);
}

/**
 * The CRC of a pair up to this length is deferred. A CRC is linear, so the XOR of the CRCs of many pairs can be derived
 * from the CRC of the XOR of their right-aligned bytes. Longer pairs are checksummed immediately.
 */
const LAID_BYTES = 16 * 1024;

/** An order-independent checksum of key-value pairs. `pairs` and `bytes` are counted as in TiKV's RawChecksum. */
export class Crc64Xor {
  pairs = 0;
  bytes = 0;
  #low = 0;
  #high = 0;
  readonly #laid = new DataView(new ArrayBuffer(LAID_BYTES));
  /** Cached views of the buffers of the last key and the last value, because many pairs share the same buffers. */
  #keys: DataView<ArrayBufferLike> = this.#laid;
  #values: DataView<ArrayBufferLike> = this.#laid;
  /** The parity of the number of pairs of each length. It determines the contribution of the all-ones initial value. */
  readonly #odd = new Uint8Array(LAID_BYTES + 1);

  add(key: Uint8Array, value: Uint8Array, valueLength = value.length): void {
    this.addParts(key, 0, key.length, value, 0, valueLength);
  }

  /** HOT. */
  addParts(
    keyBytes: Uint8Array,
    keyStart: number,
    keyEnd: number,
    valueBytes: Uint8Array,
    valueStart: number,
    valueEnd: number,
  ): void {
    const length = keyEnd - keyStart + valueEnd - valueStart;
    this.pairs++;
    this.bytes += length;
    if (length <= LAID_BYTES) {
      this.#odd[length] = (this.#odd[length] as number) ^ 1;
      if (keyBytes.buffer !== this.#keys.buffer) this.#keys = new DataView(keyBytes.buffer);
      if (valueBytes.buffer !== this.#values.buffer) this.#values = new DataView(valueBytes.buffer);
      const [keyAt, valueAt] = [keyBytes.byteOffset, valueBytes.byteOffset];
      this.#lay(LAID_BYTES - length, this.#keys, keyAt + keyStart, keyAt + keyEnd);
      this.#lay(LAID_BYTES - valueEnd + valueStart, this.#values, valueAt + valueStart, valueAt + valueEnd);
      return;
    }
    const crc = new Crc64(-1);
    crc.update(keyBytes, keyStart, keyEnd);
    crc.update(valueBytes, valueStart, valueEnd);
    this.#low ^= ~crc.low;
    this.#high ^= ~crc.high;
  }

  /** XORs `source[start, last)` into the accumulation buffer at offset `at`. */
  #lay(at: number, source: DataView<ArrayBufferLike>, start: number, last: number): void {
    const laid = this.#laid;
    let to = at;
    let from = start;
    // These 64-bit DataView operations stay in registers. The loop is unrolled four times to reduce its overhead.
    for (; from + 32 <= last; from += 32, to += 32) {
      laid.setBigInt64(to, laid.getBigInt64(to) ^ source.getBigInt64(from));
      laid.setBigInt64(to + 8, laid.getBigInt64(to + 8) ^ source.getBigInt64(from + 8));
      laid.setBigInt64(to + 16, laid.getBigInt64(to + 16) ^ source.getBigInt64(from + 16));
      laid.setBigInt64(to + 24, laid.getBigInt64(to + 24) ^ source.getBigInt64(from + 24));
    }
    for (; from + 8 <= last; from += 8, to += 8) {
      laid.setBigInt64(to, laid.getBigInt64(to) ^ source.getBigInt64(from));
    }
    for (; from < last; from++, to++) laid.setUint8(to, laid.getUint8(to) ^ source.getUint8(from));
  }

  get checksum(): bigint {
    const crc = new Crc64(0);
    crc.update(new Uint8Array(this.#laid.buffer), 0, LAID_BYTES);
    let { low, high } = crc;
    const ones = new Crc64(-1);
    for (let length = 0; length <= LAID_BYTES; length++) {
      if (this.#odd[length] === 1) {
        low ^= ~ones.low;
        high ^= ~ones.high;
      }
      ones.zero();
    }
    return u64OfHalves(this.#high ^ high, this.#low ^ low);
  }
}

/** The CRC register, without the final complement. */
class Crc64 {
  low: number;
  high: number;

  constructor(start: 0 | -1) {
    this.low = start;
    this.high = start;
  }

  /** Processes one zero byte. */
  zero(): void {
    const index = this.low & 0xff;
    this.low = ((this.low >>> 8) | (this.high << 24)) ^ (LOW[index] as number);
    this.high = (this.high >>> 8) ^ (HIGH[index] as number);
  }

  // HOT
  update(bytes: Uint8Array, start: number, end: number): void {
    let { low, high } = this;
    let i = start;
    for (; i + 4 <= end; i += 4) {
      const word =
        (bytes[i] as number) |
        ((bytes[i + 1] as number) << 8) |
        ((bytes[i + 2] as number) << 16) |
        ((bytes[i + 3] as number) << 24);
      const x = low ^ word;
      const a = 768 + (x & 0xff);
      const b = 512 + ((x >>> 8) & 0xff);
      const c = 256 + ((x >>> 16) & 0xff);
      const d = x >>> 24;
      low = high ^ (LOW[a] as number) ^ (LOW[b] as number) ^ (LOW[c] as number) ^ (LOW[d] as number);
      high = (HIGH[a] as number) ^ (HIGH[b] as number) ^ (HIGH[c] as number) ^ (HIGH[d] as number);
    }
    for (; i < end; i++) {
      const index = (low ^ (bytes[i] as number)) & 0xff;
      low = ((low >>> 8) | (high << 24)) ^ (LOW[index] as number);
      high = (high >>> 8) ^ (HIGH[index] as number);
    }
    this.low = low;
    this.high = high;
  }
}

export function crc64(bytes: Uint8Array): bigint {
  const crc = new Crc64(-1);
  crc.update(bytes, 0, bytes.length);
  return u64OfHalves(~crc.high, ~crc.low);
}
