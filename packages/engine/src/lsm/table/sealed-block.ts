/**
 * A block as it lies in a table: packed or not, behind it its trailer.
 *   +------------------+----------------------------------------------------+
 *   | compression byte | checksum of block and compression byte, u32 LE     |
 *   +------------------+----------------------------------------------------+
 * Ours have XXH3, which takes half the time of crc32c, and those that travel to any RocksDB masked crc32c. The footer says which.
 */
import { crc32c, xxh3Low } from '@tessera/base';
import { bytesOf, type RoomFor } from './block-buffer-pool.ts';
import { ByteReader, type ByteWriter, corruption, maskCrc, readU32 } from './coding.ts';
import { type Unpack, unpackDeflate, unpackLz4, unpackSnappy } from './decompress.ts';
import { KEPT_STREAM_BYTES_MAX, packZstd, unpackZstd } from './zstd.ts';

export const BLOCK_TRAILER_BYTES = 5;
/** No block of ours or of any sane RocksDB is larger; a size above it is damage, not data. */
export const BLOCK_BYTES_MAX = 2 ** 30;

export type Compression = 'none' | 'zstd';

/** As the footer names it: RocksDB's `ChecksumType`. */
export const Checksum = { crc32c: 1, xxh3: 4 } as const;
export type Checksum = (typeof Checksum)[keyof typeof Checksum];

/** As the trailer names it: RocksDB's `CompressionType`. */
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

/** Makes a block with its trailer of what `target` holds from `start` on; compression is kept only when it saves an eighth. Its size without the trailer. */
export function sealBlock(
  target: ByteWriter,
  start: number,
  checksum: Checksum,
  compression: Compression,
  level = 0,
): number {
  let kind: number = Packing.none;
  const length = target.length - start;
  if (compression === 'zstd' && length > 64) {
    const packed = packZstd(target.bytes.subarray(start, target.length), level);
    if (packed.length < length - length / 8) {
      kind = Packing.zstd;
      target.length = start;
      target.varint(length);
      target.append(packed);
    }
  }
  const size = target.length - start;
  target.u8(kind);
  target.u32(checksumOf(target.bytes, start, start + size, checksum));
  return size;
}

/** Whether the block in `raw`, which holds its trailer too, must be unpacked. */
export function isPacked(raw: Uint8Array): boolean {
  return raw[raw.length - BLOCK_TRAILER_BYTES] !== Packing.none;
}

/** What RocksDB adds to a checksum from format 6 on, so that a block is right only at its place in its file. `context` is in the footer; 0: none. */
export function placeOf(context: number, offset: number): number {
  return context === 0 ? 0 : context ^ (offset + Math.floor(offset / 2 ** 32));
}

export function checkBlock(raw: Uint8Array, checksum: Checksum, file: string, offset: number, context = 0): void {
  const size = raw.length - BLOCK_TRAILER_BYTES;
  if ((checksumOf(raw, 0, size, checksum) + placeOf(context, offset)) >>> 0 !== readU32(raw, size + 1)) {
    throw corruption(file, offset, 'block checksum mismatch');
  }
}

/** Checks and unpacks the block in `raw`, which holds its trailer too. The result is a view of `raw`, of what `roomFor` gave, or of new memory. */
export function openBlock(
  raw: Uint8Array,
  checksum: Checksum,
  file: string,
  offset: number,
  context = 0,
  roomFor?: RoomFor,
): Uint8Array {
  const size = raw.length - BLOCK_TRAILER_BYTES;
  checkBlock(raw, checksum, file, offset, context);
  const kind = raw[size] as number;
  if (kind === Packing.none) return raw.subarray(0, size);
  const unpack = UNPACK.get(kind);
  if (unpack === undefined) throw corruption(file, offset, `block compression ${kind} is not supported`);
  const reader = new ByteReader(raw.subarray(0, size), file, offset);
  const length = reader.varint();
  if (length > BLOCK_BYTES_MAX) reader.fail(`block of ${length} bytes`);
  const room = kind === Packing.zstd && length <= KEPT_STREAM_BYTES_MAX ? roomFor?.(length) : undefined;
  const target = room && bytesOf(room, length);
  const unpacked = unpack(raw.subarray(reader.position, size), length, target);
  if (unpacked === undefined) throw corruption(file, offset, 'block does not unpack');
  return unpacked;
}

/** Of the block `bytes[start, end)` and the byte behind it. */
export function checksumOf(bytes: Uint8Array, start: number, end: number, checksum: Checksum): number {
  if (checksum === Checksum.crc32c) return maskCrc(crc32c(bytes, start, end + 1));
  return (xxh3Low(bytes, start, end) ^ Math.imul(bytes[end] as number, LAST_BYTE_FACTOR)) >>> 0;
}

/** After data that does not pack so many blocks at most are not tried: packing costs more than all the rest. */
const UNTRIED_BLOCKS_MAX = 16;

/** Which blocks of a table are worth an attempt to pack them. */
export class PackingTrials {
  #untried = 0;
  /** How many they were after the last miss. */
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
