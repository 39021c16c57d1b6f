/** Compresses in libuv's thread pool, without taking all of its threads from the disk. */
import { promisify } from 'node:util';
import { deflate, gzip, zstdCompress } from 'node:zlib';
import { type Compressor, compressionOptions, inlineCompressor } from '../compression.ts';
import { Lane, readLane } from './thread-pool.ts';

/** Handing a smaller input to another thread costs the event loop more than compressing it, about 0.2 ms. */
const INLINE_BYTES_MAX = { gzip: 16 << 10, deflate: 16 << 10, zstd: 32 << 10 };
/** The pool has four threads by default. */
const JOBS_MAX = 2;

const COMPRESS = { gzip: promisify(gzip), deflate: promisify(deflate), zstd: promisify(zstdCompress) };

const logLane = new Lane(() => JOBS_MAX);
const messageLane = new Lane(() => JOBS_MAX);

/** The raft log uses zstd. The other formats use the threads of reads, so that it does not wait for the chunks of snapshots. */
export const nodeCompressor: Compressor = (format, bytes) => {
  if (bytes.length <= INLINE_BYTES_MAX[format]) return inlineCompressor(format, bytes);
  const compress = () => COMPRESS[format](bytes, compressionOptions(format, bytes.length));
  return format === 'zstd'
    ? logLane.run(format, compress)
    : messageLane.run(format, () => readLane.run(format, compress));
};
