/**
 * The last 53 bytes of a table, as we write them and RocksDB does up to format 5:
 *   +---------------+------------------+--------------+----------------+---------+-----------+
 *   | checksum kind | metaindex handle | index handle | zeros up to 41 | version | magic u64 |
 *   | 1 byte        | 2 varints        | 2 varints    |                | u32 LE  | LE        |
 *   +---------------+------------------+--------------+----------------+---------+-----------+
 * In formats 6 and 7 (RocksDB, table/format.cc) the metaindex lies right before the footer and names the index. In place of the handles, u32 LE:
 *   +-------------+---------------------------------------+----------------------+-----------------------+----------------+
 *   | 3e 00 7a 00 | checksum of the footer with this zero | context of checksums | size of the metaindex | zeros up to 41 |
 *   +-------------+---------------------------------------+----------------------+-----------------------+----------------+
 */
import { ByteReader, type ByteWriter, corruption, readU32 } from './coding.ts';
import { BLOCK_BYTES_MAX, BLOCK_TRAILER_BYTES, Checksum, checksumOf, placeOf } from './sealed-block.ts';
import { type BlockHandle, readHandle, writeHandle } from './table-format.ts';

export const FOOTER_BYTES = 53;
export const FORMAT_VERSION = 5;
const MAGIC_LOW = 0x85f4cff7;
const MAGIC_HIGH = 0x88e241b7;
const EXTENDED_MAGIC = 0x007a003e;

export interface Footer {
  /** Of every block of the file. */
  readonly checksum: Checksum;
  /** See `placeOf`. */
  readonly context: number;
  readonly metaindex: BlockHandle;
  /** Undefined: the metaindex says where it is. */
  readonly index: BlockHandle | undefined;
}

export function writeFooter(target: ByteWriter, checksum: Checksum, metaindex: BlockHandle, index: BlockHandle): void {
  const start = target.length;
  target.u8(checksum);
  writeHandle(target, metaindex);
  writeHandle(target, index);
  target.reserve(FOOTER_BYTES);
  target.bytes.fill(0, target.length, start + FOOTER_BYTES);
  target.length = start + FOOTER_BYTES - 12;
  target.u32(FORMAT_VERSION);
  target.u32(MAGIC_LOW);
  target.u32(MAGIC_HIGH);
}

/** `bytes` are the last 53 of the file, from `offset`. */
export function readFooter(bytes: Uint8Array, file: string, offset: number): Footer {
  if (readU32(bytes, 45) !== MAGIC_LOW || readU32(bytes, 49) !== MAGIC_HIGH) {
    throw corruption(file, offset, 'no table footer');
  }
  const version = readU32(bytes, 41);
  if (version < 2 || version > 7) throw corruption(file, offset, `table format version ${version} is not supported`);
  const reader = new ByteReader(bytes.subarray(0, 41), file, offset);
  const checksum = reader.u8();
  if (checksum !== Checksum.crc32c && checksum !== Checksum.xxh3) {
    throw corruption(file, offset, `checksum kind ${checksum} is not supported`);
  }
  if (version > 5) return readCheckedFooter(bytes, checksum, file, offset);
  const metaindex = readHandle(reader);
  const index = readHandle(reader);
  while (!reader.done) if (reader.u8() !== 0) reader.fail('footer padding is not zero');
  for (const handle of [metaindex, index]) {
    if (handle.offset + handle.size + BLOCK_TRAILER_BYTES > offset) reader.fail('footer names a block beyond the file');
  }
  return { checksum, context: 0, metaindex, index };
}

function readCheckedFooter(bytes: Uint8Array, checksum: Checksum, file: string, offset: number): Footer {
  const context = readU32(bytes, 9);
  const sum = checksumOf(Uint8Array.from(bytes).fill(0, 5, 9), 0, FOOTER_BYTES - 1, checksum);
  if (readU32(bytes, 1) !== EXTENDED_MAGIC || (sum + placeOf(context, offset)) >>> 0 !== readU32(bytes, 5)) {
    throw corruption(file, offset, 'footer checksum mismatch');
  }
  if (bytes.subarray(17, 41).some((byte) => byte !== 0)) throw corruption(file, offset, 'footer padding is not zero');
  const size = readU32(bytes, 13);
  const metaindex = { offset: offset - BLOCK_TRAILER_BYTES - size, size };
  if (metaindex.offset < 0 || size > BLOCK_BYTES_MAX)
    throw corruption(file, offset, 'footer names a block beyond the file');
  return { checksum, context, metaindex, index: undefined };
}
