/** Streaming decompression of gzip and Zstandard input. The format is detected from the content, not the file name. */

import { Readable, type Transform } from 'node:stream';
import { createGunzip, createZstdDecompress } from 'node:zlib';
import { UsageError } from '@tessera/base';

const ZSTD_MAGIC = 0xfd2fb528;
/** The low four bits of a skippable frame's magic number are free. */
const ZSTD_SKIPPABLE_MAGIC = 0x184d2a50;
const CHUNK_BYTES = 256 * 1024;

/** Reads a byte stream in pieces of a requested size. */
export class ByteReader {
  readonly #chunks: AsyncIterator<Uint8Array>;
  #buffered: Buffer = Buffer.alloc(0);

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.#chunks = chunks[Symbol.asyncIterator]();
  }

  /** Returns the next `length` bytes without consuming them, or fewer at the end of the stream. */
  async peek(length: number): Promise<Buffer> {
    while (this.#buffered.length < length) {
      const next = await this.#chunks.next();
      if (next.done === true) break;
      this.#buffered = Buffer.concat([this.#buffered, next.value]);
    }
    return this.#buffered.subarray(0, length);
  }

  async take(length: number): Promise<Buffer> {
    const bytes = await this.peek(length);
    if (bytes.length < length) throw new Error('unexpected end of file');
    this.#buffered = this.#buffered.subarray(length);
    return bytes;
  }

  async *rest(): AsyncGenerator<Uint8Array> {
    if (this.#buffered.length > 0) yield this.#buffered;
    for (let next = await this.#chunks.next(); next.done !== true; next = await this.#chunks.next()) yield next.value;
  }
}

/** Input that is not compressed passes through. `name` is for error messages. */
export async function* decompressed(chunks: AsyncIterable<Uint8Array>, name: string): AsyncGenerator<Uint8Array> {
  const reader = new ByteReader(chunks);
  const head = await reader.peek(4);
  const magic = head.length === 4 ? head.readUInt32LE() : 0;
  try {
    if (head[0] === 0x1f && head[1] === 0x8b) yield* through(reader.rest(), createGunzip({ chunkSize: CHUNK_BYTES }));
    else if (magic === ZSTD_MAGIC || isSkippable(magic)) yield* zstdFrames(reader);
    else yield* reader.rest();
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

/**
 * Node's Zstandard stream reports neither a truncated frame nor reliably reads the frames after the first, and either
 * would lose records silently. So the frames are delimited here (RFC 8878, section 3.1) and decompressed one by one.
 */
async function* zstdFrames(reader: ByteReader): AsyncGenerator<Uint8Array> {
  while ((await reader.peek(1)).length > 0) {
    const magic = await reader.take(4);
    if (magic.readUInt32LE() === ZSTD_MAGIC) {
      yield* through(zstdFrame(magic, reader), createZstdDecompress({ chunkSize: CHUNK_BYTES }));
    } else if (isSkippable(magic.readUInt32LE())) {
      const length = (await reader.take(4)).readUInt32LE();
      for (let left = length; left > 0; left -= CHUNK_BYTES) await reader.take(Math.min(left, CHUNK_BYTES));
    } else throw new Error('unknown data follows a Zstandard frame');
  }
}

async function* zstdFrame(magic: Buffer, reader: ByteReader): AsyncGenerator<Uint8Array> {
  const descriptor = await reader.take(1);
  const flags = descriptor.readUInt8();
  const isSingleSegment = (flags & 0x20) !== 0;
  const contentSizeBytes = flags >> 6 === 0 ? Number(isSingleSegment) : 1 << (flags >> 6);
  const dictionaryIdBytes = (1 << (flags & 3)) >> 1;
  const rest = await reader.take(Number(!isSingleSegment) + dictionaryIdBytes + contentSizeBytes);
  yield Buffer.concat([magic, descriptor, rest]);
  for (let isLast = false; !isLast;) {
    const header = await reader.take(3);
    const bits = header.readUIntLE(0, 3);
    isLast = (bits & 1) !== 0;
    const isRunLength = ((bits >> 1) & 3) === 1;
    const checksumBytes = isLast && (flags & 4) !== 0 ? 4 : 0;
    yield Buffer.concat([header, await reader.take((isRunLength ? 1 : bits >> 3) + checksumBytes)]);
  }
}
