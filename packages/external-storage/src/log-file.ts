/**
 * Log backup files in BR's format. A file has many parts, each with the changes of one region, TiDB table and column
 * family. The metadata of the flush (`backup.Metadata`) records the offset and the checksums of each part:
 *
 *   events  --sha256-->  compressed (zstd)  -->  encrypted  --checksum-->  byte range of the file
 */

import { createCipheriv, createDecipheriv, createHash } from 'node:crypto';
import { zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import { compareBytes } from '@tessera/base';
import { type CipherInfoInit, CompressionType } from '@tessera/proto/backup';
import { EncryptionMethod, type FileEncryptionInfo, type FileEncryptionInfoInit } from '@tessera/proto/encryptionpb';
import { type ExternalStorage, StorageError } from './external-storage.ts';

const CIPHERS: Readonly<Record<number, string>> = {
  [EncryptionMethod.AES128_CTR]: 'aes-128-ctr',
  [EncryptionMethod.AES192_CTR]: 'aes-192-ctr',
  [EncryptionMethod.AES256_CTR]: 'aes-256-ctr',
};
const IV_BYTES = 16;
/** No store writes a larger part. */
const PART_BYTES_MAX = 1024 * 1024 * 1024;
/** The maximum size of a request for several parts. A cloud service transfers this in about the time of a round trip. */
const GROUP_BYTES_MAX = 4 * 1024 * 1024;
/** Unneeded bytes between two parts are fetched too, up to this size, which costs less than another request. */
const SKIPPED_BYTES_MAX = 4096;

/** The location and the checksums of a part. The field names match `import_sstpb.KVMeta`. */
export interface LogPart {
  readonly name: string;
  readonly rangeOffset: number;
  /** The stored length. 0 means the whole file. */
  readonly rangeLength: number;
  /** The uncompressed length. */
  readonly length: number;
  readonly sha256: Uint8Array;
  readonly compressionType: CompressionType;
  readonly fileEncryptionInfo: FileEncryptionInfo | undefined;
}

export interface CompressedPart {
  readonly bytes: Uint8Array;
  readonly sha256: Uint8Array;
  readonly fileEncryptionInfo: FileEncryptionInfoInit | undefined;
}

/** Compresses and encrypts a part. `iv` must return new random bytes for each part. */
export function compressLogPart(
  events: Uint8Array,
  compressionType: CompressionType,
  cipher: CipherInfoInit | undefined,
  iv: () => Uint8Array,
): CompressedPart {
  const sha256 = createHash('sha256').update(events).digest();
  const packed = compressionType === CompressionType.ZSTD ? zstdCompressSync(events) : events;
  const method = CIPHERS[cipher?.cipherType ?? 0];
  if (method === undefined || cipher?.cipherKey === undefined) {
    return { bytes: packed, sha256, fileEncryptionInfo: undefined };
  }
  const fileIv = iv();
  const bytes = createCipheriv(method, cipher.cipherKey, fileIv).update(packed);
  const checksum = createHash('sha256').update(bytes).digest();
  const fileEncryptionInfo: FileEncryptionInfoInit = {
    encryptionMethod: cipher.cipherType,
    fileIv,
    checksum,
    mode: { kind: 'plainTextDataKey', value: {} },
  };
  return { bytes, sha256, fileEncryptionInfo };
}

/** Divides parts, in their order, into groups of neighbors in a file that one request can fetch. */
export function* groupLogParts<T extends LogPart>(
  parts: Iterable<T>,
  countMax = Number.POSITIVE_INFINITY,
): Generator<T[]> {
  let group: T[] = [];
  for (const part of parts) {
    const [first = part, last = part] = [group[0], group.at(-1)];
    const isRanged = part.name === last.name && part.rangeLength > 0 && last.rangeLength > 0;
    const isNear = part.rangeOffset >= last.rangeOffset && part.rangeOffset - endOf(last) <= SKIPPED_BYTES_MAX;
    const fits = group.length < countMax && endOf(part) - first.rangeOffset <= GROUP_BYTES_MAX;
    if (group.length > 0 && !(isRanged && isNear && fits)) {
      yield group;
      group = [];
    }
    group.push(part);
  }
  if (group.length > 0) yield group;
}

function endOf({ rangeOffset, rangeLength }: LogPart): number {
  return rangeOffset + rangeLength;
}

/**
 * Fetches a group from {@link groupLogParts}. The result verifies one of its parts and returns the events. If the part
 * is corrupt, it throws a {@link StorageError} that names the file.
 */
export async function fetchLogParts(
  storage: ExternalStorage,
  group: readonly LogPart[],
  cipher: CipherInfoInit | undefined,
): Promise<(part: LogPart) => Uint8Array> {
  const { name, rangeOffset: start, rangeLength } = group[0] as LogPart;
  const end = group.reduce((last, part) => Math.max(last, endOf(part)), 0);
  const bytes = await (rangeLength === 0 ? storage.read(name) : storage.read(name, start, end - start));
  return (part) => {
    if (rangeLength === 0) return unpack(bytes, part, cipher);
    if (start + bytes.length < endOf(part))
      throw corrupt(name, `it ends at byte ${start + bytes.length}, not at ${end}`);
    return unpack(bytes.subarray(part.rangeOffset - start, endOf(part) - start), part, cipher);
  };
}

/** Yields each part with its verified events. */
export async function* readLogParts<T extends LogPart>(
  storage: ExternalStorage,
  parts: Iterable<T>,
  cipher: CipherInfoInit | undefined,
): AsyncGenerator<readonly [part: T, events: Uint8Array]> {
  for (const group of groupLogParts(parts)) {
    const eventsOf = await fetchLogParts(storage, group, cipher);
    for (const part of group) yield [part, eventsOf(part)];
  }
}

function unpack(
  stored: Uint8Array,
  { name, length, sha256, compressionType, fileEncryptionInfo: info }: LogPart,
  cipher: CipherInfoInit | undefined,
): Uint8Array {
  let bytes = stored;
  if (info !== undefined && info.encryptionMethod !== EncryptionMethod.UNKNOWN) {
    if (info.checksum.length > 0 && !isHashOf(info.checksum, bytes)) throw corrupt(name, 'its checksum differs');
    if (info.mode?.kind === 'masterKeyBased')
      throw corrupt(name, 'its key is encrypted by a master key, which is not supported');
    const method = CIPHERS[info.encryptionMethod];
    if (method === undefined || cipher?.cipherKey === undefined || cipher.cipherKey.length === 0) {
      throw new StorageError('Invalid', `${name} is encrypted: specify its encryption key`);
    }
    if (info.fileIv.length !== IV_BYTES) throw corrupt(name, 'it has no IV');
    bytes = createDecipheriv(method, cipher.cipherKey, info.fileIv).update(bytes);
  }
  if (compressionType === CompressionType.ZSTD) {
    try {
      bytes = zstdDecompressSync(bytes, { maxOutputLength: Math.min(PART_BYTES_MAX, Math.max(1, length)) });
    } catch (error) {
      throw corrupt(
        name,
        cipher === undefined ? 'decompression failed' : 'decompression failed; the encryption key may be wrong',
        error,
      );
    }
  } else if (compressionType !== CompressionType.UNKNOWN) {
    throw new StorageError('Invalid', `${name} is compressed with method ${compressionType}, which is not supported`);
  }
  if (sha256.length > 0 && !isHashOf(sha256, bytes)) throw corrupt(name, 'its sha256 differs');
  return bytes;
}

function isHashOf(hash: Uint8Array, bytes: Uint8Array): boolean {
  return compareBytes(createHash('sha256').update(bytes).digest(), hash) === 0;
}

function corrupt(name: string, flaw: string, cause?: unknown): StorageError {
  return new StorageError('Damaged', `${name} is damaged: ${flaw}`, cause);
}
