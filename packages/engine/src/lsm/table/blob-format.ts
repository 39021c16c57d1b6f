/**
 * Blob files store large values outside the SST files, so that compactions do not rewrite them. The SST file stores a
 * blob index instead. Integers are little-endian. See also docs/internals/formats/engine-blobs.md.
 *
 *    file   = header record* footer
 *    header = "TSRBLOB1", version (u32), column family (u32), file number (u64), crc32 of these 24 bytes (u32)
 *    record = crc32 of the rest (u32), key size (u32), stored size (u32), value size (u32), compression (1 byte),
 *             key, place, value
 *    place  = "\xffTSRPLC\xfe", hash of the file number and the record's offset (u32)
 *    footer = record count (u64), total record bytes (u64), total value bytes (u64), crc32 of these 24 bytes (u32),
 *             "TSRBLOBE"
 *    index  = 1, file number, record offset, record size (varints), ratio (1 byte)
 *    ratio  = 128 + 8 * log2(value size / record size), rounded; or 0 if it is unknown
 *
 * The place reveals a misdirected write. It counts as part of the key, which reads ignore, so releases before
 * `SINCE.blobPlaces` can read these records. Their own records have no place.
 *
 * Records are in key order. A blob index uses RocksDB's encoding and entry kind (17), so that sst_dump can list it.
 * The ratio takes the place of RocksDB's compression type, which releases before `SINCE.blobRatios` set to 0 and ignore.
 */
import { compressZstd, crc32, KEPT_STREAM_BYTES_MAX, unpackZstd } from '@tessera/base';
import type { ColumnFamily } from '../../kv-engine.ts';
import { ByteReader, type ByteWriter, corruption, readU32, sameBytes, writeU32 } from '../common/coding.ts';
import { type Compression, checksumContextOf, placeOf } from './sealed-block.ts';

export const BLOB_HEADER_BYTES = 28;
export const BLOB_FOOTER_BYTES = 36;
export const BLOB_RECORD_BYTES = 17;
const VERSION = 1;
const MAGIC = [0x54, 0x53, 0x52, 0x42, 0x4c, 0x4f, 0x42, 0x31] as const;
const END_MAGIC = [0x54, 0x53, 0x52, 0x42, 0x4c, 0x4f, 0x42, 0x45] as const;
const PLACE_MAGIC = Uint8Array.of(0xff, 0x54, 0x53, 0x52, 0x50, 0x4c, 0x43, 0xfe);
const PLACE_BYTES = PLACE_MAGIC.length + 4;
/** Compression is kept only if it saves at least an eighth. */
const COMPRESSED_SHARE_MAX = 0.875;
/** The samples are spread evenly over a value, and together are at most an eighth of it. */
const SAMPLES = 8;
const SAMPLE_BYTES = 16 * 1024;

const INDEX_TYPE = 1;
const COMPRESSION_NONE = 0;
const COMPRESSION_ZSTD = 7;
const RATIO_ONE = 128;
const RATIO_MAX = 254;
/** Steps per doubling, which gives a value's size to within 5%. */
const RATIO_STEPS = 8;

export interface BlobReference {
  readonly number: number;
  readonly offset: number;
  /** The size of the whole record. */
  readonly size: number;
}

export function encodeBlobIndex(out: ByteWriter, { number, offset, size }: BlobReference, valueBytes = size): void {
  out.u8(INDEX_TYPE);
  out.varint(number);
  out.varint(offset);
  out.varint(size);
  out.u8(Math.min(RATIO_MAX, RATIO_ONE + Math.round(RATIO_STEPS * Math.log2(Math.max(1, valueBytes / size)))));
}

/** Returns the approximate size of the value of the blob index that ends at `end`, if the index records it. */
export function indexedValueBytes(bytes: Uint8Array, end: number, { size }: BlobReference): number | undefined {
  const ratio = bytes[end - 1] as number;
  return ratio < RATIO_ONE ? undefined : Math.round(size * 2 ** ((ratio - RATIO_ONE) / RATIO_STEPS));
}

/** Returns the unverified value size in the header of a record, or undefined if the record is not of this size. */
export function recordedValueBytes(header: Uint8Array, { size }: BlobReference): number | undefined {
  return blobRecordLength(header, 0) === size ? readU32(header, 12) : undefined;
}

/** HOT. Decodes `bytes[start, end)` in place, because creating a view would cost more than decoding. */
export function decodeBlobIndex(bytes: Uint8Array, start: number, end: number, file: string): BlobReference {
  const reader = new ByteReader(bytes, file, -start);
  reader.position = start;
  if (reader.u8() !== INDEX_TYPE) reader.fail('blob index of unknown type');
  const number = reader.varint();
  const offset = reader.varint();
  const size = reader.varint();
  reader.u8();
  if (reader.position !== end) reader.fail('blob index size mismatch');
  return { number, offset, size };
}

export function appendBlobHeader(out: ByteWriter, cf: ColumnFamily, number: number): void {
  const start = out.length;
  out.append(Uint8Array.from(MAGIC));
  out.u32(VERSION);
  out.u32(cf);
  out.u64(number);
  out.u32(crc32(out.bytes.subarray(start, start + 24)));
}

/** Appends the record at `offset` of file `number`, and returns its size. All buffers are borrowed. */
export function appendBlobRecord(
  out: ByteWriter,
  number: number,
  offset: number,
  compression: Compression,
  keyBytes: Uint8Array,
  keyStart: number,
  keyEnd: number,
  valueBytes: Uint8Array,
  valueStart: number,
  valueEnd: number,
): number {
  const valueLength = valueEnd - valueStart;
  let packed: Uint8Array | undefined;
  if (compression === 'zstd' && mayCompress(valueBytes, valueStart, valueEnd)) {
    // Copy the value, because zlib does not accept the shared memory of a memtable.
    packed = compressZstd(valueBytes.slice(valueStart, valueEnd));
    if (packed.length > valueLength * COMPRESSED_SHARE_MAX) packed = undefined;
  }
  const storedLength = packed?.length ?? valueLength;
  const start = out.length;
  const keyLength = keyEnd - keyStart + PLACE_BYTES;
  out.reserve(BLOB_RECORD_BYTES + keyLength + storedLength);
  out.u32(0);
  out.u32(keyLength);
  out.u32(storedLength);
  out.u32(valueLength);
  out.u8(packed === undefined ? COMPRESSION_NONE : COMPRESSION_ZSTD);
  out.append(keyBytes, keyStart, keyEnd);
  out.append(PLACE_MAGIC);
  out.u32(placeOf(checksumContextOf(number), offset) >>> 0);
  if (packed === undefined) out.append(valueBytes, valueStart, valueEnd);
  else out.append(packed);
  writeU32(out.bytes, start, crc32(out.bytes.subarray(start + 4, out.length)));
  return out.length - start;
}

/** Compressing a large value allocates twice its size, so it is tried only if one of its samples gets smaller. */
function mayCompress(bytes: Uint8Array, start: number, end: number): boolean {
  if (end - start <= KEPT_STREAM_BYTES_MAX) return true;
  const stepBytes = Math.floor((end - start - SAMPLE_BYTES) / (SAMPLES - 1));
  for (let i = 0, at = start; i < SAMPLES; i++, at += stepBytes) {
    if (compressZstd(bytes.slice(at, at + SAMPLE_BYTES)).length <= SAMPLE_BYTES * COMPRESSED_SHARE_MAX) return true;
  }
  return false;
}

/** Returns the unverified size of the record at `at`, or the size of a record header if `bytes` ends within it. */
export function blobRecordLength(bytes: Uint8Array, at: number): number {
  if (at + BLOB_RECORD_BYTES > bytes.length) return BLOB_RECORD_BYTES;
  return BLOB_RECORD_BYTES + readU32(bytes, at + 4) + readU32(bytes, at + 8);
}

/** Returns the size of the record at `at` without verifying it, or undefined if it extends past `bytes`. */
export function blobRecordSize(bytes: Uint8Array, at: number): number | undefined {
  const size = blobRecordLength(bytes, at);
  return at + size <= bytes.length ? size : undefined;
}

export interface BlobRecord {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/**
 * Verifies and decodes the record in `bytes[at, at + size)`, whose file offset is `offset`. An uncompressed value is a
 * view of `bytes`.
 */
export function readBlobRecord(
  bytes: Uint8Array,
  at: number,
  size: number,
  { path: file, number }: { readonly path: string; readonly number: number },
  offset: number,
): BlobRecord {
  const end = at + size;
  if (size < BLOB_RECORD_BYTES || end > bytes.length) throw corruption(file, offset, 'truncated blob record');
  if (readU32(bytes, at) !== crc32(bytes.subarray(at + 4, end)))
    throw corruption(file, offset, 'blob checksum mismatch');
  const keyEnd = at + BLOB_RECORD_BYTES + readU32(bytes, at + 4);
  if (keyEnd + readU32(bytes, at + 8) !== end) throw corruption(file, offset, 'blob record size mismatch');
  const placeAt = keyEnd - PLACE_BYTES;
  const hasPlace = placeAt >= at + BLOB_RECORD_BYTES && sameBytes(PLACE_MAGIC, 0, PLACE_MAGIC.length, bytes, placeAt);
  if (hasPlace && readU32(bytes, keyEnd - 4) !== placeOf(checksumContextOf(number), offset) >>> 0) {
    throw corruption(file, offset, 'misplaced blob record');
  }
  const stored = bytes.subarray(keyEnd, end);
  const length = readU32(bytes, at + 12);
  const kind = bytes[at + 16];
  let value = stored;
  if (kind === COMPRESSION_ZSTD) value = unpack(stored, length, file, offset);
  else if (kind !== COMPRESSION_NONE) throw corruption(file, offset, `unknown blob compression ${kind}`);
  if (value.length !== length) throw corruption(file, offset, 'blob value size mismatch');
  return { key: bytes.subarray(at + BLOB_RECORD_BYTES, hasPlace ? placeAt : keyEnd), value };
}

function unpack(stored: Uint8Array, length: number, file: string, offset: number): Uint8Array {
  const value = unpackZstd(stored, length);
  if (value === undefined) throw corruption(file, offset, 'blob decompression failed');
  return value;
}

export interface BlobTotals {
  readonly entries: number;
  /** The total size of all records. */
  readonly recordBytes: number;
  /** The total uncompressed size of all values. */
  readonly valueBytes: number;
}

export function appendBlobFooter(out: ByteWriter, { entries, recordBytes, valueBytes }: BlobTotals): void {
  const start = out.length;
  out.u64(entries);
  out.u64(recordBytes);
  out.u64(valueBytes);
  out.u32(crc32(out.bytes.subarray(start, start + 24)));
  out.append(Uint8Array.from(END_MAGIC));
}

/** Verifies the header and footer of a complete blob file. */
export function checkBlobFile(bytes: Uint8Array, file: string, number: number): BlobTotals & { readonly cf: number } {
  if (bytes.length < BLOB_HEADER_BYTES + BLOB_FOOTER_BYTES)
    throw corruption(file, 0, 'file is too short to be a blob file');
  if (MAGIC.some((byte, i) => bytes[i] !== byte)) throw corruption(file, 0, 'bad magic number for a blob file');
  const header = new ByteReader(bytes.subarray(8, BLOB_HEADER_BYTES), file, 8);
  const [version, cf, found, headerCrc] = [header.u32(), header.u32(), header.u64(), header.u32()];
  if (headerCrc !== crc32(bytes.subarray(0, 24))) throw corruption(file, 0, 'blob header checksum mismatch');
  if (version !== VERSION) throw corruption(file, 8, `blob format version ${version} is not supported`);
  if (found !== number) throw corruption(file, 16, `blob file is number ${found}, not ${number}`);
  const at = bytes.length - BLOB_FOOTER_BYTES;
  if (END_MAGIC.some((byte, i) => bytes[at + 28 + i] !== byte)) throw corruption(file, at, 'missing blob footer');
  const footer = new ByteReader(bytes.subarray(at, at + 28), file, at);
  const [entries, recordBytes, valueBytes, footerCrc] = [footer.u64(), footer.u64(), footer.u64(), footer.u32()];
  if (footerCrc !== crc32(bytes.subarray(at, at + 24))) throw corruption(file, at, 'blob footer checksum mismatch');
  if (recordBytes !== at - BLOB_HEADER_BYTES) throw corruption(file, at, 'blob footer does not match the file size');
  return { cf, entries, recordBytes, valueBytes };
}
