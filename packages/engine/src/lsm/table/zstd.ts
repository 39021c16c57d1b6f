/**
 * Zstandard for blocks and values. Node's functions make a stream object, a context and several buffers for each call, which with their collection cost
 * more than the packing or unpacking. So each thread keeps its streams and calls their handles, as npm's tar does. The handle is not documented: where
 * it is missing, the input is large or anything fails, Node's functions do the work.
 */
import { constants, createZstdCompress, createZstdDecompress, zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import { unpackByZlib } from './decompress.ts';

/** A stream keeps memory that grows with its largest input, and a damaged length must not take much. */
export const KEPT_STREAM_BYTES_MAX = 1024 * 1024;
/** What does not pack grows by less than a 128th and this. */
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
  /** What the last call has left of the output, and of the input. */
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

  /** How many bytes of `to` it has filled with all of `from`; -1: it has not. `isAfresh`: nothing of earlier input may play a part. */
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
/** By level. */
const packers: Coder[] = [];

let packed = new Uint8Array(0);

/** What `frame` unpacks to, or undefined when that is not `length` bytes. It lies in `target`, which has that length, or in new memory. */
export function unpackZstd(frame: Uint8Array, length: number, target?: Uint8Array): Uint8Array | undefined {
  if (length <= KEPT_STREAM_BYTES_MAX) {
    const unpacked = target ?? new Uint8Array(length);
    // A frame that was cut off would take the next one for its rest.
    if (unpacker.run(frame, unpacked, true) === length) return unpacked;
  }
  return unpackByZlib(zstdDecompressSync, frame, length);
}

/** One frame, borrowed until the next call. Level 0 is the library's own choice. */
export function packZstd(contents: Uint8Array, level = 0): Uint8Array {
  const { length } = contents;
  const bytesMax = length + (length >>> 7) + PACKED_EXTRA_BYTES;
  if (length <= KEPT_STREAM_BYTES_MAX) {
    if (packed.length < bytesMax) packed = new Uint8Array(2 * bytesMax);
    packers[level] ??= new Coder(() => createZstdCompress({ params: paramsOf(level) }));
    const frameBytes = packers[level].run(contents, packed, false);
    if (frameBytes >= 0) return packed.subarray(0, frameBytes);
  }
  // Knowing the size, it takes no memory for a long stream.
  return zstdCompressSync(contents, { pledgedSrcSize: length, chunkSize: bytesMax, params: paramsOf(level) });
}

function paramsOf(level: number): Record<number, number> {
  return { [constants.ZSTD_c_compressionLevel]: level };
}
