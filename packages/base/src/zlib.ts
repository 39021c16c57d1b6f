/**
 * Synchronous compression through `node:zlib`, for blocks, values and the raft log. Node's functions create a stream, a
 * context and several buffers per call, which costs more than compressing a small input. Each thread therefore keeps its
 * Zstandard streams and calls their handles directly, as npm's tar does. The handle is undocumented, so Node's functions
 * are used if it is missing, the input is large, or anything fails.
 */
import {
  constants,
  createZstdCompress,
  createZstdDecompress,
  inflateRawSync,
  zstdCompressSync,
  zstdDecompressSync,
} from 'node:zlib';

/**
 * Maximum input size for the shared streams. A stream's memory grows with its largest input, and a corrupt length must
 * not allocate much.
 */
export const KEPT_STREAM_BYTES_MAX = 1024 * 1024;
/** Maximum size of an output chunk, because the expected length may be corrupt. */
const CHUNK_BYTES_MAX = 16 * 1024 * 1024;
/** Incompressible data grows by less than 1/128 of its size plus this many bytes. */
const PACKED_EXTRA_BYTES = 512;

interface Handle {
  writeSync(
    flush: number,
    from: Uint8Array,
    fromAt: number,
    fromBytes: number,
    to: Uint8Array,
    toAt: number,
    toBytes: number,
  ): void;
  reset(): void;
}

interface Stream {
  /** Null after an error. */
  readonly _handle?: Handle | null;
  /** The output space and the input bytes that remain after the last call. */
  readonly _writeState?: Uint32Array;
  readonly destroyed: boolean;
  on(event: 'error', listener: () => void): unknown;
  destroy(): unknown;
}

// HOT
class Coder {
  readonly #create: () => Stream;
  #stream: Stream | undefined;

  constructor(create: () => Stream) {
    this.#create = create;
  }

  /**
   * Processes all of `from` and returns the number of bytes written to `to`, or -1 on failure. `isAfresh` resets the
   * stream first.
   */
  run(from: Uint8Array, to: Uint8Array, isAfresh: boolean): number {
    if (this.#stream === undefined) {
      this.#stream = this.#create();
      this.#stream.on('error', () => {});
    }
    const { _handle: handle, _writeState: state } = this.#stream;
    if (typeof handle?.writeSync !== 'function' || state === undefined) return -1;
    if (isAfresh) handle.reset();
    handle.writeSync(constants.ZSTD_e_end, from, 0, from.length, to, 0, to.length);
    if (!this.#stream.destroyed && state[1] === 0) return to.length - (state[0] as number);
    this.#stream.destroy();
    this.#stream = undefined;
    return -1;
  }
}

const unpacker = new Coder(createZstdDecompress);
/** Indexed by compression level. */
const packers: Coder[] = [];

let packed = new Uint8Array(0);

/** Decompresses `frame` into `target` or a new buffer. Returns undefined if the result is not `length` bytes. */
export function unpackZstd(frame: Uint8Array, length: number, target?: Uint8Array): Uint8Array | undefined {
  if (length <= KEPT_STREAM_BYTES_MAX) {
    const unpacked = target ?? new Uint8Array(length);
    // Reset the stream, or an earlier truncated frame would treat this one as its continuation.
    if (unpacker.run(frame, unpacked, true) === length) return unpacked;
  }
  return unpackByZlib(zstdDecompressSync, frame, length);
}

/** Compresses `contents` into one frame, which is borrowed until the next call. Level 0 is the library's default. */
export function compressZstd(contents: Uint8Array, level = 0): Uint8Array {
  const { length } = contents;
  const bytesMax = length + (length >>> 7) + PACKED_EXTRA_BYTES;
  if (length <= KEPT_STREAM_BYTES_MAX) {
    if (packed.length < bytesMax) packed = new Uint8Array(2 * bytesMax);
    packers[level] ??= new Coder(() => createZstdCompress({ params: paramsOf(level) }));
    const frameBytes = packers[level].run(contents, packed, false);
    // On Node.js 26, a stream that has ended a frame writes none for an empty input.
    if (frameBytes > 0) return packed.subarray(0, frameBytes);
  }
  // With a pledged size, zstd does not allocate memory for a long stream.
  return zstdCompressSync(contents, { pledgedSrcSize: length, chunkSize: bytesMax, params: paramsOf(level) });
}

function paramsOf(level: number): Record<number, number> {
  return { [constants.ZSTD_c_compressionLevel]: level };
}

/** Decompresses raw deflate. Returns undefined if the result is not `length` bytes. */
export function unpackDeflate(packed: Uint8Array, length: number): Uint8Array | undefined {
  return unpackByZlib(inflateRawSync, packed, length);
}

function unpackByZlib(
  unpack: (packed: Uint8Array, options: { maxOutputLength: number; chunkSize: number }) => Uint8Array,
  packed: Uint8Array,
  length: number,
): Uint8Array | undefined {
  // Small chunks would fragment glibc's heap. The extra byte is needed because Node allocates another chunk when one is full.
  const chunkSize = Math.min(Math.max(length + 1, constants.Z_DEFAULT_CHUNK), CHUNK_BYTES_MAX);
  try {
    const { buffer, byteOffset, byteLength } = unpack(packed, { maxOutputLength: Math.max(1, length), chunkSize });
    return byteLength === length ? new Uint8Array(buffer, byteOffset, length) : undefined;
  } catch {
    // A decompression failure and a wrong length are both corruption.
    return undefined;
  }
}
