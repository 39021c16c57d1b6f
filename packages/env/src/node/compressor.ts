/** Compresses in libuv's thread pool, without taking all of its threads from the disk. */
import { promisify } from 'node:util';
import { deflate, gzip } from 'node:zlib';
import { type Compressor, compressionOptions, inlineCompressor } from '../compression.ts';
import { Lane, readLane } from './thread-pool.ts';

/** Handing a smaller input to another thread costs the event loop more than compressing it, about 0.2 ms. */
const INLINE_BYTES_MAX = 16 << 10;
/** The pool has four threads by default. */
const JOBS_MAX = 2;

const COMPRESS = { gzip: promisify(gzip), deflate: promisify(deflate) };

const lane = new Lane(() => JOBS_MAX);

/**
 * Uses the threads of reads, so that the raft log does not wait for the chunks of snapshots. Zstandard stays on the
 * calling thread, because a frame of the raft log takes little longer than handing it over.
 */
export const nodeCompressor: Compressor = (format, bytes) => {
  if (format === 'zstd' || bytes.length <= INLINE_BYTES_MAX) return inlineCompressor(format, bytes);
  return lane.run(format, () => readLane.run(format, () => COMPRESS[format](bytes, compressionOptions(bytes.length))));
};
