/**
 * The stored form of a block: its contents, optionally compressed, followed by this trailer.
 *    +------------------+----------------------------------------------------+
 *    | compression byte | checksum of block and compression byte, u32 LE     |
 *    +------------------+----------------------------------------------------+
 * The engine's own files use XXH3, which takes half the time of CRC-32C. Files for RocksDB use masked CRC-32C. The
 * footer specifies the checksum type.
 */
import { compressZstd, crc32c, KEPT_STREAM_BYTES_MAX, unpackDeflate, unpackZstd, xxh3Low } from '@tessera/base';
import { ByteReader, type ByteWriter, corruption, maskCrc, readU32 } from '../common/coding.ts';
import { type AllocateBuffer, bytesOf } from './block-buffer-pool.ts';
import { type Unpack, unpackLz4, unpackSnappy } from './decompress.ts';

export const BLOCK_TRAILER_BYTES = 5;
/** A larger block size is treated as corruption. */
export const BLOCK_BYTES_MAX = 2 ** 30;

export type Compression = 'none' | 'zstd';

/** RocksDB's `ChecksumType`, as stored in the footer. */
export const Checksum = { crc32c: 1, xxh3: 4 } as const;
export type Checksum = (typeof Checksum)[keyof typeof Checksum];

/** RocksDB's `CompressionType`, as stored in the trailer. */
const Packing = { none: 0, snappy: 1, deflate: 2, lz4: 4, lz4hc: 5, zstd: 7 } as const;

const UNPACK = new Map<number, Unpack>([
  [Packing.snappy, unpackSnappy],
  [Packing.deflate, unpackDeflate],
  [Packing.lz4, unpackLz4],
  [Packing.lz4hc, unpackLz4],
  [Packing.zstd, unpackZstd],
]);

/** Folds the compression byte into XXH3 of the block before it (RocksDB, table/format.cc). */
const LAST_BYTE_FACTOR = 0x6b9083d9;

/**
 * Compresses the bytes of `target` from `start` on, if that saves an eighth, and appends the trailer. Returns the block
 * size without the trailer. `place` is the result of {@link placeOf}.
 */
export function sealBlock(
  target: ByteWriter,
  start: number,
  checksum: Checksum,
  compression: Compression,
  level = 0,
  place = 0,
): number {
  let kind: number = Packing.none;
  const length = target.length - start;
  if (compression === 'zstd' && length > 64) {
    const packed = compressZstd(target.bytes.subarray(start, target.length), level);
    if (packed.length < length - length / 8) {
      kind = Packing.zstd;
      target.length = start;
      target.varint(length);
      target.append(packed);
    }
  }
  const size = target.length - start;
  target.u8(kind);
  target.u32((checksumOf(target.bytes, start, start + size, checksum) + place) >>> 0);
  return size;
}

/** Whether the block in `raw`, which includes its trailer, is compressed. */
export function isPacked(raw: Uint8Array): boolean {
  return raw[raw.length - BLOCK_TRAILER_BYTES] !== Packing.none;
}

/**
 * Returns the modifier that RocksDB adds to checksums from format version 6 on, so that a block is valid only at its
 * own offset in its own file. `context` comes from the footer, and 0 means no modifier.
 */
export function placeOf(context: number, offset: number): number {
  return context === 0 ? 0 : context ^ (offset + Math.floor(offset / 2 ** 32));
}

/** Returns the checksum context of the engine's file `number`. The odd factor gives every file a different one. */
export function checksumContextOf(number: number): number {
  return Math.imul(number, 0x9e3779b1) >>> 0;
}

export function checkBlock(raw: Uint8Array, checksum: Checksum, file: string, offset: number, context = 0): void {
  const size = raw.length - BLOCK_TRAILER_BYTES;
  if ((checksumOf(raw, 0, size, checksum) + placeOf(context, offset)) >>> 0 !== readU32(raw, size + 1)) {
    throw corruption(file, offset, 'block checksum mismatch');
  }
}

/**
 * Verifies and decompresses the block in `raw`, which includes its trailer. The result is a view of `raw`, of a buffer
 * from `allocate`, or of a new buffer.
 */
export function openBlock(
  raw: Uint8Array,
  checksum: Checksum,
  file: string,
  offset: number,
  context = 0,
  allocate?: AllocateBuffer,
): Uint8Array {
  const size = raw.length - BLOCK_TRAILER_BYTES;
  checkBlock(raw, checksum, file, offset, context);
  const kind = raw[size] as number;
  if (kind === Packing.none) return raw.subarray(0, size);
  const unpack = UNPACK.get(kind);
  if (unpack === undefined) throw corruption(file, offset, `block compression ${kind} is not supported`);
  const reader = new ByteReader(raw.subarray(0, size), file, offset);
  const length = reader.varint();
  if (length > BLOCK_BYTES_MAX) reader.fail(`block size ${length} is too large`);
  const buffer = kind === Packing.zstd && length <= KEPT_STREAM_BYTES_MAX ? allocate?.(length) : undefined;
  const target = buffer && bytesOf(buffer, length);
  const unpacked = unpack(raw.subarray(reader.position, size), length, target);
  if (unpacked === undefined) throw corruption(file, offset, 'block decompression failed');
  return unpacked;
}

/** Returns the checksum of the block `bytes[start, end)` and the compression byte that follows it. */
export function checksumOf(bytes: Uint8Array, start: number, end: number, checksum: Checksum): number {
  if (checksum === Checksum.crc32c) return maskCrc(crc32c(bytes, start, end + 1));
  return (xxh3Low(bytes, start, end) ^ Math.imul(bytes[end] as number, LAST_BYTE_FACTOR)) >>> 0;
}

/**
 * Maximum number of blocks for which compression is skipped after an incompressible one. Compression costs more than
 * everything else combined.
 */
const UNTRIED_BLOCKS_MAX = 16; // DRAWN: 1

/** Decides which blocks to try to compress, backing off exponentially on incompressible data. */
export class PackingTrials {
  #untried = 0;
  /** The number of blocks skipped after the last failed attempt. */
  #untriedNext = 0;

  isNext(): boolean {
    if (this.#untried === 0) return true;
    this.#untried--;
    return false;
  }

  tried(isPacked: boolean): void {
    this.#untriedNext = isPacked ? 0 : Math.min(this.#untriedNext * 2 + 1, UNTRIED_BLOCKS_MAX);
    this.#untried = this.#untriedNext;
  }
}
