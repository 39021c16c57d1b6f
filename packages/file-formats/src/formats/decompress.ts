/** Streaming decompression of gzip and Zstandard input. The format is detected from the content, not the file name. */

import { Readable, type Transform } from 'node:stream';
import { createGunzip, createZstdDecompress } from 'node:zlib';
import { UsageError } from '@tessera/base';

const ZSTD_MAGIC = 0xfd2fb528;
/** The low four bits of a skippable frame's magic number are free. */
const ZSTD_SKIPPABLE_MAGIC = 0x184d2a50;
/** Bytes after the last frame may be the start of a truncated one, so they are an error. */
const OPTIONS = { chunkSize: 256 * 1024, rejectGarbageAfterEnd: true };

/** Returns the first `length` bytes of a stream, or fewer if it is shorter, and the whole stream. */
export async function peek(
  chunks: AsyncIterable<Uint8Array>,
  length: number,
): Promise<[head: Buffer, whole: AsyncIterable<Uint8Array>]> {
  const iterator = chunks[Symbol.asyncIterator]();
  let start = Buffer.alloc(0);
  while (start.length < length) {
    const next = await iterator.next();
    if (next.done === true) break;
    start = Buffer.concat([start, next.value]);
  }
  async function* whole(): AsyncGenerator<Uint8Array> {
    yield start;
    yield* { [Symbol.asyncIterator]: () => iterator };
  }
  return [start.subarray(0, length), whole()];
}

/** Input that is not compressed passes through. `name` is for error messages. */
export async function* decompressed(chunks: AsyncIterable<Uint8Array>, name: string): AsyncGenerator<Uint8Array> {
  const [head, whole] = await peek(chunks, 4);
  const magic = head.length === 4 ? head.readUInt32LE() : 0;
  try {
    if (head[0] === 0x1f && head[1] === 0x8b) yield* through(whole, createGunzip(OPTIONS));
    else if (magic === ZSTD_MAGIC || isSkippable(magic)) yield* through(whole, createZstdDecompress(OPTIONS));
    else yield* whole;
  } catch (error) {
    if (error instanceof UsageError) throw error;
    throw new UsageError(`cannot decompress ${name}, which is corrupt or truncated: ${(error as Error).message}`);
  }
}

async function* through(chunks: AsyncIterable<Uint8Array>, transform: Transform): AsyncGenerator<Uint8Array> {
  const source = Readable.from(chunks, { highWaterMark: 1 });
  source.on('error', (error) => transform.destroy(error));
  yield* source.pipe(transform);
}

function isSkippable(magic: number): boolean {
  return (magic & ~0xf) === ZSTD_SKIPPABLE_MAGIC;
}
