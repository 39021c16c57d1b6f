/**
 * Encodes the repeated KvPair field of a response row by row. It is field 2 in the responses of RawBatchGet, RawScan,
 * RawBatchScan, KvBatchGet and KvScan. One object per pair would stay alive until the response is sent, which lengthens
 * V8's garbage collections, and encoding them all at the end would be one long step.
 */

import { copyPart, SPARE_CHUNK_BYTES, takeChunk } from '@tessera/base';
import { fieldBytes, type Writer } from '@tessera/proto';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import type { ReadFlow } from './read-load.ts';
import type { ReadMemory, Reply } from './reply.ts';
import { RESPONSE_BYTES_MAX, responseTooLarge } from './response-limit.ts';

const PAIR_TAG = (2 << 3) | 2;
const KEY_TAG = (2 << 3) | 2;
const VALUE_TAG = (3 << 3) | 2;
const COMMIT_TS_TAG = 4 << 3;
/** The field `has_more` of all responses that can be cut into pages. */
const HAS_MORE_TAG = 10_001 << 3;
/** Most responses fit into their first reservation. */
const FIRST_BYTES = 4096; // DRAWN: 64
/** The space for the tags, lengths and timestamp of a pair. */
const OVERHEAD_BYTES = 32;
/** Below this a loop is cheaper than the call into native code. */
const SHORT_BYTES = 64; // DRAWN: 4
/**
 * A large response is a list of chunks of this size. A single buffer would be copied whenever it grows, and again when
 * sent.
 */
const PIECE_BYTES = SPARE_CHUNK_BYTES;

export interface PairWriterOptions {
  /** Counts the keys and bytes that are added. */
  readonly reads?: ReadFlow;
  readonly memory?: ReadMemory | undefined;
  /**
   * The size at which the response ends with `has_more`, after at least one pair. With 0, it never does, because TiKV's
   * clients take a short response for the end of the range.
   */
  readonly pageBytes?: number;
}

// HOT: every scanned row passes here.
export class PairWriter {
  readonly #writer: Writer;
  readonly #reads: ReadFlow | undefined;
  readonly #bytesMax: number;
  readonly #memory: ReadMemory | undefined;
  readonly #pageBytes: number;
  /** The size up to which the response may grow without another check. */
  #reservedBytes = 0;
  #full = false;
  #hasMore = false;
  #pieces: Uint8Array[] | undefined;
  #piecesBytes = 0;
  count = 0;

  constructor(writer: Writer, { reads, memory, pageBytes = 0 }: PairWriterOptions = {}) {
    this.#writer = writer;
    this.#reads = reads;
    this.#memory = memory;
    this.#pageBytes = pageBytes || Number.POSITIVE_INFINITY;
    this.#bytesMax = Math.min(RESPONSE_BYTES_MAX, memory?.responseBytesMax ?? RESPONSE_BYTES_MAX);
  }

  get sizeBytes(): number {
    return this.#piecesBytes + this.#writer.position;
  }

  /** Whether the read must end, because a pair was left out. */
  get isClosed(): boolean {
    return this.#full || this.#hasMore;
  }

  /** True if the size limit was exceeded or memory is short, in which case the response must be an error. */
  get full(): boolean {
    return this.#full;
  }

  get fullText(): string {
    return responseTooLarge(this.#bytesMax, this.#bytesMax < RESPONSE_BYTES_MAX);
  }

  /** Adds a user key and the first `valueLength` bytes of `value`. */
  add(key: Uint8Array, value: Uint8Array | undefined, valueLength: number, commitTs = 0n): void {
    this.addPlaces(key, 0, key.length, value ?? key, 0, value === undefined ? 0 : valueLength, commitTs);
  }

  /** Like {@link add}, for a key and a value that are slices of larger buffers. */
  addPlaces(
    keys: Uint8Array,
    keyStart: number,
    keyLength: number,
    values: Uint8Array,
    valueStart: number,
    valueLength: number,
    commitTs = 0n,
  ): void {
    const writer = this.#writer;
    const bytes = this.sizeBytes + keyLength + valueLength;
    if (bytes > this.#reservedBytes && !this.#grow(bytes)) return;
    if (this.#reads !== undefined) {
      this.#reads.keysRead++;
      this.#reads.bytesRead += keyLength + valueLength;
    }
    const fits = writer.position + keyLength + valueLength + OVERHEAD_BYTES <= PIECE_BYTES;
    if (!fits && writer.position + keyLength + OVERHEAD_BYTES > PIECE_BYTES) this.#cut();
    writer.ensure(keyLength + (fits ? valueLength : 0) + OVERHEAD_BYTES);
    writer.buffer[writer.position++] = PAIR_TAG;
    const timestampBytes = commitTs === 0n ? 0 : 1 + varintBytes(commitTs);
    writer.unsigned(fieldBytes(keyLength) + fieldBytes(valueLength) + timestampBytes);
    if (keyLength > 0) addField(writer, KEY_TAG, keys, keyStart, keyLength);
    if (valueLength > 0) {
      if (fits) addField(writer, VALUE_TAG, values, valueStart, valueLength);
      else this.#addAcrossChunks(values, valueStart, valueLength);
    }
    if (commitTs !== 0n) {
      writer.tag(COMMIT_TS_TAG);
      writer.big(commitTs);
    }
    this.count++;
  }

  #addAcrossChunks(from: Uint8Array, start: number, length: number): void {
    const writer = this.#writer;
    writer.buffer[writer.position++] = VALUE_TAG;
    writer.unsigned(length);
    for (let at = start; at < start + length;) {
      if (writer.position === writer.buffer.length) this.#cut();
      const count = Math.min(start + length - at, writer.buffer.length - writer.position);
      copyPart(writer.buffer, writer.position, from, at, at + count);
      writer.position += count;
      at += count;
    }
  }

  /** Adds the error for a key that could not be read. */
  addError(error: kvrpcpb.KeyErrorInit): void {
    if (this.isClosed) return;
    const writer = this.#writer;
    writer.tag(PAIR_TAG);
    const at = writer.begin();
    kvrpcpb.KvPair.write({ error }, writer);
    writer.end(at);
    this.count++;
    this.#full = this.sizeBytes > this.#bytesMax;
  }

  /** Returns false if the response cannot grow to `bytes`. It then takes no further pair, however small. */
  #grow(bytes: number): boolean {
    if (this.isClosed) return false;
    this.#reservedBytes = -1;
    this.#hasMore = bytes > this.#pageBytes && this.count > 0;
    if (this.#hasMore) return false;
    const aheadBytes = Math.min(Math.max(bytes, FIRST_BYTES), PIECE_BYTES);
    const reservedBytes = Math.min(bytes + aheadBytes, Math.max(bytes, this.#pageBytes), this.#bytesMax);
    this.#full = bytes > this.#bytesMax || this.#memory?.reserveResponse?.(reservedBytes) === false;
    if (!this.#full) this.#reservedBytes = reservedBytes;
    return !this.#full;
  }

  /** Finishes the current chunk and continues in a new buffer. */
  #cut(): void {
    const piece = this.#writer.view();
    this.#pieces ??= [];
    this.#pieces.push(piece);
    this.#piecesBytes += piece.length;
    this.#writer.buffer = takeChunk();
    this.#writer.position = 0;
  }

  /** Sends the pairs as the response. */
  answer(reply: Pick<Reply<never>, 'doneEncoded'>): void {
    if (this.#hasMore) {
      this.#writer.unsigned(HAS_MORE_TAG);
      this.#writer.unsigned(1);
    }
    // The last part of a response is copied.
    if (this.#pieces !== undefined && this.#writer.position > PIECE_BYTES / 8) this.#cut();
    reply.doneEncoded(this.#writer.view(), this.#pieces);
  }
}

function varintBytes(value: bigint): number {
  let bytes = 1;
  for (let rest = value >> 7n; rest > 0n; rest >>= 7n) bytes++;
  return bytes;
}

/** The caller must have reserved the space. */
function addField(writer: Writer, tag: number, from: Uint8Array, start: number, length: number): void {
  writer.buffer[writer.position++] = tag;
  writer.unsigned(length);
  const { buffer, position } = writer;
  if (length > SHORT_BYTES) copyPart(buffer, position, from, start, start + length);
  else for (let i = 0; i < length; i++) buffer[position + i] = from[start + i] as number;
  writer.position = position + length;
}
