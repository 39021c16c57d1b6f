/** Compresses in libuv's thread pool, without taking all of its threads from the disk. */
import { promisify } from 'node:util';
import { deflate, gzip, zstdCompress } from 'node:zlib';
import { type Compressor, compressionOptions, inlineCompressor } from '../compression.ts';

/** Handing a smaller input to another thread costs the event loop more than compressing it, about 0.2 ms. */
const INLINE_BYTES_MAX = { gzip: 16 << 10, deflate: 16 << 10, zstd: 32 << 10 };
/** The pool has four threads by default. */
const JOBS_MAX = 2;

const COMPRESS = { gzip: promisify(gzip), deflate: promisify(deflate), zstd: promisify(zstdCompress) };

/** Runs jobs in FIFO order. Each caller waits for its jobs, which bounds the queue. */
class Lane {
  #running = 0;
  readonly #waiting: (() => void)[] = [];

  async run<T>(job: () => Promise<T>): Promise<T> {
    if (this.#running < JOBS_MAX) this.#running++;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      return await job();
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#running--;
      else next();
    }
  }
}

/** Each format has its own queue, so that a commit does not wait for the chunks of snapshots. */
const LANES = { gzip: new Lane(), deflate: new Lane(), zstd: new Lane() };

export const nodeCompressor: Compressor = (format, bytes) =>
  bytes.length <= INLINE_BYTES_MAX[format]
    ? inlineCompressor(format, bytes)
    : LANES[format].run(() => COMPRESS[format](bytes, compressionOptions(format, bytes.length)));
