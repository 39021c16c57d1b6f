/** The port that compresses buffers on other threads. It is for work of a millisecond, where a helper job is too costly. */
import { constants, deflateSync, gzipSync, zstdCompressSync } from 'node:zlib';

/** `deflate` is zlib's format. */
export type CompressionFormat = 'gzip' | 'deflate' | 'zstd';

/** Compresses at the fastest level. `bytes` is borrowed until the result settles. */
export type Compressor = (format: CompressionFormat, bytes: Uint8Array) => Promise<Uint8Array>;

/** The options of `node:zlib` with which an input of `length` bytes is compressed in one step. */
export function compressionOptions(format: CompressionFormat, length: number) {
  const chunkSize = length + (length >>> 7) + 512;
  if (format !== 'zstd') return { chunkSize, level: 1 };
  return { chunkSize, pledgedSrcSize: length, params: { [constants.ZSTD_c_compressionLevel]: 1 } };
}

const COMPRESS = { gzip: gzipSync, deflate: deflateSync, zstd: zstdCompressSync };

/** Compresses on the calling thread, which keeps a simulation deterministic. */
export const inlineCompressor: Compressor = async (format, bytes) =>
  COMPRESS[format](bytes, compressionOptions(format, bytes.length));
