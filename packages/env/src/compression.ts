/** The port that compresses buffers. It is for work of a millisecond, where a helper job is too costly. */
import { deflateSync, gzipSync, type ZlibOptions } from 'node:zlib';
import { compressZstd } from '@tessera/base';

/** `deflate` is zlib's format. */
export type CompressionFormat = 'gzip' | 'deflate' | 'zstd';

/** Compresses at the fastest level. `bytes` is borrowed until the result settles. */
export type Compressor = (format: CompressionFormat, bytes: Uint8Array) => Promise<Uint8Array>;

/** The options of `node:zlib` with which an input of `length` bytes is compressed in one step. */
export function compressionOptions(length: number): ZlibOptions {
  return { chunkSize: length + (length >>> 7) + 512, level: 1 };
}

const COMPRESS = { gzip: gzipSync, deflate: deflateSync };

/** Compresses on the calling thread, which keeps a simulation deterministic. */
export const inlineCompressor: Compressor = async (format, bytes) =>
  format === 'zstd' ? compressZstd(bytes, 1).slice() : COMPRESS[format](bytes, compressionOptions(bytes.length));
