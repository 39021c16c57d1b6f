/**
 * Compresses the payload of a large batch as independent Zstandard frames. An entry keeps its position in the
 * uncompressed batch, and reading it takes only the frames that it overlaps.
 */
import { zstdDecompressSync } from 'node:zlib';
import { unpackZstd } from '@tessera/base';
import { type Env, inlineCompressor } from '@tessera/env';
import { BATCH_HEADER_BYTES } from './format.ts';
import { FRAME_BYTES, type Frames, type PayloadWriter } from './items.ts';

/** A batch that does not shrink to this fraction is written as it is, which keeps its reads cheaper. */
const USEFUL_SHARE = 7 / 8;
/** After each useless attempt, twice as many large batches are skipped, up to this number. */
const SKIPPED_MAX = 15; // DRAWN: 1

export class BatchCompression {
  /** The minimum size of a payload that is compressed. 0 disables compression. */
  readonly thresholdBytes: number;
  readonly #env: Env;
  #skipped = 0;
  #skipsLeft = 0;
  #isRunning = false;

  constructor(env: Env, thresholdBytes: number) {
    this.#env = env;
    this.thresholdBytes = thresholdBytes;
  }

  /** Whether a batch is being compressed. */
  get isRunning(): boolean {
    return this.#isRunning;
  }

  /** Decides whether to try the next batch. */
  admits({ payloadBytes }: PayloadWriter): boolean {
    return this.thresholdBytes > 0 && payloadBytes >= this.thresholdBytes && this.#skipsLeft-- <= 0;
  }

  /** Replaces the items of `payload` with one compressed item. Returns undefined if it has left them unchanged. */
  async compress(payload: PayloadWriter): Promise<Frames | undefined> {
    const raw = payload.block(payload.position).subarray(BATCH_HEADER_BYTES);
    const frames = await this.#framesOf(raw);
    const isUseful = frames.reduce((sum, { length }) => sum + length, BATCH_HEADER_BYTES) <= raw.length * USEFUL_SHARE;
    this.#skipsLeft = isUseful ? 0 : this.#skipped;
    this.#skipped = isUseful ? 0 : Math.min(SKIPPED_MAX, 2 * this.#skipped + 1);
    return isUseful ? payload.replaceWithFrames(frames) : undefined;
  }

  async #framesOf(raw: Uint8Array): Promise<Uint8Array[]> {
    const { tasks, compressor = inlineCompressor } = this.#env;
    const frames: Uint8Array[] = [];
    this.#isRunning = true;
    for (let at = 0; at < raw.length; at += FRAME_BYTES) {
      if (at > 0) await tasks.raft.yield();
      frames.push(await compressor('zstd', raw.subarray(at, at + FRAME_BYTES)));
    }
    this.#isRunning = false;
    return frames;
  }
}

/** Returns the frame that holds the byte at `position` of the uncompressed batch. */
export function frameAt(position: number): number {
  return Math.floor((position - BATCH_HEADER_BYTES) / FRAME_BYTES);
}

/** Decompresses the frames `[first, end)`, with which `stored` begins. Returns undefined if one is corrupt. */
export function decompressFrames(
  stored: Uint8Array,
  { rawBytes, bounds }: Frames,
  first = 0,
  end = bounds.length - 1,
): Uint8Array | undefined {
  const raw = new Uint8Array(Math.min(rawBytes, end * FRAME_BYTES) - first * FRAME_BYTES);
  const startOf = (frame: number): number => (bounds[frame] as number) - (bounds[first] as number);
  for (let frame = first, at = 0; frame < end; frame++, at += FRAME_BYTES) {
    const length = Math.min(FRAME_BYTES, raw.length - at);
    const packed = stored.subarray(startOf(frame), startOf(frame + 1));
    const target = raw.subarray(at, at + length);
    const bytes = unpackZstd(packed, length, target) ?? decompressUnlessCorrupt(packed, length);
    if (bytes?.length !== length) return undefined;
    if (bytes !== target) target.set(bytes);
  }
  return raw;
}

/** The slow path. Unlike `unpackZstd`, it distinguishes a corrupt frame from an allocation failure. */
function decompressUnlessCorrupt(frame: Uint8Array, length: number): Uint8Array | undefined {
  try {
    return zstdDecompressSync(frame, { maxOutputLength: length, chunkSize: length + 64 });
  } catch (error) {
    // A lack of memory must not be taken for corruption.
    const { code = '' } = error as { code?: string };
    if (/^(ZSTD_error_(?!memory)|Z_BUF_ERROR|ERR_BUFFER_TOO_LARGE)/.test(code)) return undefined;
    throw error;
  }
}
