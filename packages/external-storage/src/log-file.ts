/**
 * Log backup files in BR's format. A file has many parts, each with the changes of one region, TiDB table and column
 * family. The metadata of the flush (`backup.Metadata`) records the offset and the checksums of each part:
 *
 *   events  --sha256-->  compressed (zstd)  -->  encrypted  --checksum-->  byte range of the file
 */
import { createCipheriv, createDecipheriv, createHash } from 'node:crypto';
import { zstdCompressSync, zstdDecompressSync } from 'node:zlib';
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

/**
 * Reads and verifies the events of a part. If it is corrupt, rejects with a {@link StorageError} that names the file.
 */
export async function readLogPart(
  storage: ExternalStorage,
  part: LogPart,
  cipher: CipherInfoInit | undefined,
): Promise<Uint8Array> {
  const { name, rangeOffset, rangeLength } = part;
  const bytes = await (rangeLength === 0 ? storage.read(name) : storage.read(name, rangeOffset, rangeLength));
  if (rangeLength !== 0 && bytes.length !== rangeLength) {
    throw corrupt(name, `it ends at byte ${rangeOffset + bytes.length}, not at ${rangeOffset + rangeLength}`);
  }
  return unpack(bytes, part, cipher);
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
  return Buffer.compare(createHash('sha256').update(bytes).digest(), hash) === 0;
}

function corrupt(name: string, flaw: string, cause?: unknown): StorageError {
  return new StorageError('Damaged', `${name} is damaged: ${flaw}`, cause);
}
