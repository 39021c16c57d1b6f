/**
 * The last 53 bytes of an SST file, up to format version 5, in which Tessera writes the files that leave a store:
 *    +---------------+------------------+--------------+----------------+---------+-----------+
 *    | checksum kind | metaindex handle | index handle | zeros up to 41 | version | magic u64 |
 *    | 1 byte        | 2 varints        | 2 varints    |                | u32 LE  | LE        |
 *    +---------------+------------------+--------------+----------------+---------+-----------+
 * In format versions 6 and 7 (RocksDB, table/format.cc), the metaindex directly precedes the footer and contains the
 * index handle. These u32 LE fields replace the handles:
 *    +-------------+---------------------------------------+------------------+----------------+----------------+
 *    | 3e 00 7a 00 | footer checksum (with this field 0)   | checksum context | metaindex size | zeros up to 41 |
 *    +-------------+---------------------------------------+------------------+----------------+----------------+
 */
import { ByteReader, type ByteWriter, corruption, readU32, writeU32 } from '../common/coding.ts';
import { BLOCK_BYTES_MAX, BLOCK_TRAILER_BYTES, Checksum, checksumOf, placeOf } from './sealed-block.ts';
import { type BlockHandle, readHandle, writeHandle } from './table-format.ts';

export const FOOTER_BYTES = 53;
export const FORMAT_VERSION = 5;
/** The version of the engine's own files, whose checksums depend on the file and the offset. */
export const POSITIONAL_FORMAT_VERSION = 6;
const MAGIC_LOW = 0x85f4cff7;
const MAGIC_HIGH = 0x88e241b7;
const EXTENDED_MAGIC = 0x007a003e;

export interface Footer {
  /** The checksum type of every block in the file. */
  readonly checksum: Checksum;
  /** See `placeOf`. */
  readonly context: number;
  readonly metaindex: BlockHandle;
  /** Undefined if the index handle is stored in the metaindex. */
  readonly index: BlockHandle | undefined;
}

export function writeFooter(target: ByteWriter, checksum: Checksum, metaindex: BlockHandle, index: BlockHandle): void {
  const start = target.length;
  target.u8(checksum);
  writeHandle(target, metaindex);
  writeHandle(target, index);
  finishFooter(target, start, FORMAT_VERSION);
}

/** Writes a footer of format version 6, which directly follows the metaindex. */
export function writeCheckedFooter(
  target: ByteWriter,
  checksum: Checksum,
  metaindex: BlockHandle,
  context: number,
): void {
  const start = target.length;
  target.u8(checksum);
  for (const field of [EXTENDED_MAGIC, 0, context, metaindex.size]) target.u32(field);
  finishFooter(target, start, POSITIONAL_FORMAT_VERSION);
  const place = placeOf(context, metaindex.offset + metaindex.size + BLOCK_TRAILER_BYTES);
  writeU32(target.bytes, start + 5, (checksumOf(target.bytes, start, target.length - 1, checksum) + place) >>> 0);
}

function finishFooter(target: ByteWriter, start: number, version: number): void {
  target.reserve(FOOTER_BYTES);
  target.bytes.fill(0, target.length, start + FOOTER_BYTES);
  target.length = start + FOOTER_BYTES - 12;
  target.u32(version);
  target.u32(MAGIC_LOW);
  target.u32(MAGIC_HIGH);
}

/** Parses the last 53 bytes of a file, which start at `offset`. */
export function readFooter(bytes: Uint8Array, file: string, offset: number): Footer {
  if (readU32(bytes, 45) !== MAGIC_LOW || readU32(bytes, 49) !== MAGIC_HIGH) {
    throw corruption(file, offset, 'missing SST footer');
  }
  const version = readU32(bytes, 41);
  if (version < 2 || version > 7) throw corruption(file, offset, `SST format version ${version} is not supported`);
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
    if (handle.offset + handle.size + BLOCK_TRAILER_BYTES > offset) reader.fail('footer points outside the file');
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
  if (metaindex.offset < 0 || size > BLOCK_BYTES_MAX) throw corruption(file, offset, 'footer points outside the file');
  return { checksum, context, metaindex, index: undefined };
}
