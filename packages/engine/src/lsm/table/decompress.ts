/**
 * Decompresses blocks in the formats that RocksDB uses. Node provides deflate and zstd (`zlib.ts` of `base`). LZ4 and Snappy, the
 * defaults of TiKV and RocksDB, are small enough to implement here. Malformed input returns `undefined` and never
 * produces more than `length` bytes.
 */

/**
 * Decompresses `packed`, or returns undefined if the result is not `length` bytes. It may write into `target`, which
 * has that length.
 */
export type Unpack = (packed: Uint8Array, length: number, target?: Uint8Array) => Uint8Array | undefined;

/** Maximum compression ratios. A declared length above them is invalid, and is rejected before memory is allocated. */
const LZ4_RATIO_MAX = 256;
const SNAPPY_RATIO_MAX = 64;

/** See github.com/lz4/lz4, doc/lz4_Block_format.md. Each run of literals except the last is followed by a match. */
export const unpackLz4: Unpack = (packed, length) => {
  if (length > packed.length * LZ4_RATIO_MAX) return undefined;
  const target = new Output(length);
  let at = 0;
  const extended = (short: number): number => {
    let total = short;
    if (short === 15) {
      let more = 255;
      while (more === 255) {
        more = packed[at++] ?? -1;
        if (more < 0) return -1;
        total += more;
      }
    }
    return total;
  };
  while (at < packed.length) {
    const token = packed[at++] as number;
    const literals = extended(token >> 4);
    if (literals < 0 || !target.append(packed, at, literals)) return undefined;
    at += literals;
    if (at === packed.length) return target.whole();
    const distance = (packed[at] as number) | ((packed[at + 1] ?? 0) << 8);
    at += 2;
    const copied = extended(token & 15);
    if (copied < 0 || !target.repeat(distance, copied + 4)) return undefined;
  }
  return target.whole();
};

/** See github.com/google/snappy, format_description.txt. `packed` excludes the length preamble. */
export const unpackSnappy: Unpack = (packed, length) => {
  if (length > packed.length * SNAPPY_RATIO_MAX) return undefined;
  const target = new Output(length);
  let at = 0;
  const little = (bytes: number): number => {
    let value = 0;
    for (let i = 0; i < bytes; i++) value += (packed[at + i] ?? 0) * 256 ** i;
    at += bytes;
    return value;
  };
  while (at < packed.length) {
    const tag = packed[at++] as number;
    const upper = tag >> 2;
    if ((tag & 3) === 0) {
      const literals = (upper < 60 ? upper : little(upper - 59)) + 1;
      if (!target.append(packed, at, literals)) return undefined;
      at += literals;
    } else if ((tag & 3) === 1) {
      const distance = ((tag >> 5) << 8) | little(1);
      if (!target.repeat(distance, ((tag >> 2) & 7) + 4)) return undefined;
    } else if (!target.repeat(little((tag & 3) === 2 ? 2 : 4), upper + 1)) return undefined;
  }
  return target.whole();
};

/** A fixed-size output buffer that is filled with literals and back-references. */
class Output {
  readonly #bytes: Uint8Array;
  #length = 0;

  constructor(length: number) {
    this.#bytes = new Uint8Array(length);
  }

  /** Appends literals. Returns false if `source` or the buffer is too short. */
  append(source: Uint8Array, from: number, count: number): boolean {
    if (from + count > source.length || this.#length + count > this.#bytes.length) return false;
    this.#bytes.set(source.subarray(from, from + count), this.#length);
    this.#length += count;
    return true;
  }

  /**
   * Appends `count` bytes starting `distance` bytes before the end. The source may overlap the appended bytes. Returns
   * false if the distance is invalid or the buffer is too short.
   */
  repeat(distance: number, count: number): boolean {
    const bytes = this.#bytes;
    let to = this.#length;
    if (distance === 0 || distance > to || to + count > bytes.length) return false;
    const end = to + count;
    for (let from = to - distance; to < end; from++, to++) bytes[to] = bytes[from] as number;
    this.#length = end;
    return true;
  }

  /** Returns the output, or undefined if it is incomplete. */
  whole(): Uint8Array | undefined {
    return this.#length === this.#bytes.length ? this.#bytes : undefined;
  }
}
