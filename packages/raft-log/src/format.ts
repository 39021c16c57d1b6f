/**
 * The format of a segment file (also described in docs/internals/formats/raft-log.md). Integers are little-endian.
 *
 * A segment is a header block followed by batches, each starting at a multiple of 512 bytes:
 *
 *   header   0  8  magic "TSRAFTLG"
 *            8  4  format version: 2 if batches may be compressed, otherwise 1
 *           12  4  crc32 of bytes 16..32
 *           16  8  segment id
 *           24  8  nonce, random
 *           32  1  1 if the rest of the file was all zeros when the header was written (not checksummed)
 *           33     zeros to 512
 *
 *   batch    0  4  magic "TRLB"
 *            4  4  crc32 of bytes 8..32+length
 *            8  8  nonce of the segment
 *           16  8  batch sequence, one more than that of the previous batch
 *           24  4  payload length
 *           28  4  item count
 *           32     payload, then zeros to the next multiple of 512
 *
 * The nonce ensures that neither the old contents of a recycled file nor a user value that imitates a batch is mistaken
 * for a valid batch. The checksum is zlib's CRC-32, whose native code is ten times faster than our TypeScript checksum.
 *
 * Each batch is one write and one sync, and records how many of the preceding batches were not synced when it was
 * written (`items.ts`). A power loss can tear only such batches. An unreadable batch therefore indicates corruption if a
 * readable one was written after its sync.
 */
import { crc32, TesseraError } from '@tessera/base';

export const ALIGNMENT = 512;
/** One block, so that the first batch is aligned too. */
export const HEADER_BYTES = 512;
export const BATCH_HEADER_BYTES = 32;
const VERSION = 1;
/** Such a segment can have compressed batches. A log from before `SINCE.compressedBatches` has none. */
const COMPRESSED_VERSION = 2;
const VERSIONS = [VERSION, COMPRESSED_VERSION];
const SEGMENT_MAGIC = [0x54, 0x53, 0x52, 0x41, 0x46, 0x54, 0x4c, 0x47] as const;
export const BATCH_MAGIC = 0x424c5254;

/** Has a code `KV:RaftLog:<Name>`: Corruption (the details contain the file and offset), Failed, Closed or Invalid. */
export class RaftLogError extends TesseraError {
  override name = 'RaftLogError';
}

export function corruption(file: string, offset: number, what: string): RaftLogError {
  return new RaftLogError('KV:RaftLog:Corruption', `${file}: ${what} at offset ${offset}`, {
    details: { file, offset },
  });
}

export function alignUp(bytes: number): number {
  return Math.ceil(bytes / ALIGNMENT) * ALIGNMENT;
}

const FILE_NAME = /^(\d{16})\.raftlog$/;

export function segmentFileName(id: number): string {
  return `${String(id).padStart(16, '0')}.raftlog`;
}

/** Returns the segment id, or undefined if `name` is not a segment file name. */
export function parseSegmentFileName(name: string): number | undefined {
  const match = FILE_NAME.exec(name);
  return match === null ? undefined : Number(match[1]);
}

function view(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

export interface SegmentHeader {
  readonly id: number;
  readonly nonce: bigint;
  /** Whether the segment may contain compressed batches. */
  readonly isCompressed: boolean;
}

export const ZERO_FILLED_OFFSET = 32;

export function encodeSegmentHeader(header: SegmentHeader, isZeroFilled = false): Uint8Array {
  const block = new Uint8Array(HEADER_BYTES);
  block[ZERO_FILLED_OFFSET] = isZeroFilled ? 1 : 0;
  block.set(SEGMENT_MAGIC);
  const data = view(block);
  data.setUint32(8, header.isCompressed ? COMPRESSED_VERSION : VERSION, true);
  data.setBigUint64(16, BigInt(header.id), true);
  data.setBigUint64(24, header.nonce, true);
  data.setUint32(12, crc32(block.subarray(16, 32)), true);
  return block;
}

/** Returns undefined if the block is not a valid header (torn, zeroed or foreign). Throws on an unknown version. */
export function decodeSegmentHeader(file: string, block: Uint8Array): SegmentHeader | undefined {
  if (block.length < HEADER_BYTES || SEGMENT_MAGIC.some((byte, i) => block[i] !== byte)) return undefined;
  const data = view(block);
  if (data.getUint32(12, true) !== crc32(block.subarray(16, 32))) return undefined;
  const version = data.getUint32(8, true);
  // The checksum does not cover the version. A single flipped bit is corruption, so later formats must avoid such
  // numbers (3, 5, 6, 9 and so on).
  if (VERSIONS.some((known) => version !== known && isPowerOfTwo((version ^ known) >>> 0))) return undefined;
  if (!VERSIONS.includes(version)) {
    throw new RaftLogError(
      'KV:RaftLog:Invalid',
      `${file}: unsupported format version ${version} (this release reads versions ${VERSIONS.join(' and ')})`,
    );
  }
  return {
    id: Number(data.getBigUint64(16, true)),
    nonce: data.getBigUint64(24, true),
    isCompressed: version === COMPRESSED_VERSION,
  };
}

function isPowerOfTwo(value: number): boolean {
  return (value & (value - 1)) === 0;
}

/** Fills in the header of a batch whose payload starts at byte 32 of `block`. */
export function sealBatch(
  block: Uint8Array,
  batch: { readonly nonce: bigint; readonly sequence: number; readonly payloadBytes: number; readonly items: number },
): void {
  const data = view(block);
  data.setUint32(0, BATCH_MAGIC, true);
  data.setBigUint64(8, batch.nonce, true);
  data.setBigUint64(16, BigInt(batch.sequence), true);
  data.setUint32(24, batch.payloadBytes, true);
  data.setUint32(28, batch.items, true);
  data.setUint32(4, crc32(block.subarray(8, BATCH_HEADER_BYTES + batch.payloadBytes)), true);
}

export interface BatchHeader {
  readonly sequence: number;
  readonly payloadBytes: number;
  readonly items: number;
}

/**
 * Decodes the header of the batch at `offset` in the segment `bytes`. Returns undefined unless the batch is complete,
 * has a valid checksum and carries `nonce`. An undefined `nonce` matches any.
 */
export function decodeBatchHeader(
  bytes: Uint8Array,
  offset: number,
  nonce: bigint | undefined,
): BatchHeader | undefined {
  if (offset + BATCH_HEADER_BYTES > bytes.length) return undefined;
  const data = view(bytes);
  if (data.getUint32(offset, true) !== BATCH_MAGIC) return undefined;
  if (nonce !== undefined && data.getBigUint64(offset + 8, true) !== nonce) return undefined;
  const payloadBytes = data.getUint32(offset + 24, true);
  const end = offset + BATCH_HEADER_BYTES + payloadBytes;
  if (end > bytes.length || data.getUint32(offset + 4, true) !== crc32(bytes.subarray(offset + 8, end)))
    return undefined;
  return {
    sequence: Number(data.getBigUint64(offset + 16, true)),
    payloadBytes,
    items: data.getUint32(offset + 28, true),
  };
}
