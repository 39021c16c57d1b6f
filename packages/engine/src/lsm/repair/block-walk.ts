/**
 * Finds the data blocks of an SST file whose index or footer is unreadable. Blocks are stored back to back from offset
 * 0 without a length, so the end of each one is inferred from its contents and confirmed by its checksum. This works
 * for uncompressed and zstd blocks, which are the kinds that Tessera writes.
 */
import { readU32 } from '../common/coding.ts';
import { BLOCK_TRAILER_BYTES, Checksum, checksumOf, placeOf } from '../table/sealed-block.ts';

const ZSTD_MAGIC = 0xfd2fb528;

export interface FoundBlock {
  /** The offset after the block's trailer. */
  readonly end: number;
  readonly checksum: Checksum;
  readonly context: number;
}

/** Returns the intact block that starts at `start`, if any. Its checksum has the given `context` or none. */
export function blockAt(file: Uint8Array, start: number, context: number): FoundBlock | undefined {
  const confirm = (end: number): FoundBlock | undefined => {
    if (end + BLOCK_TRAILER_BYTES > file.length) return undefined;
    if ((checksumOf(file, start, end, Checksum.xxh3) + placeOf(context, start)) >>> 0 === readU32(file, end + 1)) {
      return { end: end + BLOCK_TRAILER_BYTES, checksum: Checksum.xxh3, context };
    }
    const checksum = [Checksum.xxh3, Checksum.crc32c].find(
      (kind) => checksumOf(file, start, end, kind) === readU32(file, end + 1),
    );
    return checksum && { end: end + BLOCK_TRAILER_BYTES, checksum, context: 0 };
  };
  const frameEnd = zstdEnd(file, start);
  if (frameEnd !== undefined) return confirm(frameEnd);
  // An uncompressed block is a series of entries, followed by the offsets of its restart points and their number.
  // Only the first offset is 0, and no entry starts with four zero bytes, because a key has at least its trailer.
  let at = start;
  const varint = (): number => {
    let value = 0;
    for (let scale = 1; at < file.length; scale *= 128) {
      const byte = file[at++] as number;
      value += (byte & 127) * scale;
      if (byte < 128) break;
    }
    return value;
  };
  let entries = 0;
  for (; at + 4 <= file.length && readU32(file, at) !== 0; entries++) {
    varint();
    const length = varint() + varint();
    at += length;
  }
  for (let restarts = 1; restarts <= entries && at + 4 * restarts + 4 <= file.length; restarts++) {
    const found = readU32(file, at + 4 * restarts) === restarts ? confirm(at + 4 * restarts + 4) : undefined;
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Returns the end of a compressed block, which is a varint followed by one zstd frame (RFC 8878, section 3.1.1). */
function zstdEnd(file: Uint8Array, start: number): number | undefined {
  // An uncompressed block starts with 0, because its first key shares no prefix.
  if ((file[start] ?? 0) === 0) return undefined;
  let at = start;
  while ((file[at++] ?? 0) >= 128);
  if (at + 5 > file.length || readU32(file, at) !== ZSTD_MAGIC) return undefined;
  const descriptor = file[at + 4] as number;
  const isSingleSegment = (descriptor & 32) !== 0;
  const sizeBytes = descriptor >> 6 === 0 ? Number(isSingleSegment) : 1 << (descriptor >> 6);
  at += 5 + Number(!isSingleSegment) + ((1 << (descriptor & 3)) >> 1) + sizeBytes;
  while (at + 4 <= file.length) {
    const header = readU32(file, at) & 0xffffff;
    const isRunLength = ((header >> 1) & 3) === 1;
    at += 3 + (isRunLength ? 1 : header >> 3);
    if ((header & 1) === 1) return at + (descriptor & 4);
  }
  return undefined;
}
