/**
 * The repeated KvPair field of a response, encoded row by row: field 2 in the answers of RawBatchGet, RawScan, RawBatchScan, KvBatchGet and KvScan.
 * An object a pair would live until the answer, which is what makes a collection of garbage long, and encoding them all at the end
 * would be one long step.
 */

import { copyPart } from '@tessera/base';
import { fieldBytes, type Writer } from '@tessera/proto';
import * as kvrpcpb from '@tessera/proto/kvrpcpb';
import type { ReadFlow } from './raft-kv.ts';
import type { Reply } from './reply.ts';
import { RESPONSE_BYTES_MAX, responseTooLarge } from './response-limit.ts';

const PAIR_TAG = (2 << 3) | 2;
const KEY_TAG = (2 << 3) | 2;
const VALUE_TAG = (3 << 3) | 2;
const COMMIT_TS_TAG = 4 << 3;
/** Tags and lengths of a pair, and a timestamp. */
const OVERHEAD_BYTES = 32;
/** Below this a loop is cheaper than the call into native code. */
const SHORT_BYTES = 64;
/** A large answer is a list of pieces of this size: a buffer for all of it would be copied each time that it grows, and again to be sent. */
const PIECE_BYTES = 256 * 1024;

// HOT: every scanned row passes here.
export class PairWriter {
  readonly #writer: Writer;
  readonly #reads: ReadFlow | undefined;
  readonly #bytesMax: number;
  #full = false;
  #pieces: Uint8Array[] | undefined;
  #piecesBytes = 0;
  count = 0;

  /** `reads`: where the pairs are counted, when nobody else does. */
  constructor(writer: Writer, reads?: ReadFlow, bytesMax = RESPONSE_BYTES_MAX) {
    this.#writer = writer;
    this.#reads = reads;
    this.#bytesMax = bytesMax;
  }

  get sizeBytes(): number {
    return this.#piecesBytes + this.#writer.position;
  }

  /** The next pair would not fit: the response must be an error. */
  get full(): boolean {
    return this.#full;
  }

  get fullText(): string {
    return responseTooLarge(this.#bytesMax);
  }

  /** The user's key; of `value` the first `valueLength` bytes are the user's. */
  add(key: Uint8Array, value: Uint8Array | undefined, valueLength: number, commitTs = 0n): void {
    this.addPlaces(key, 0, key.length, value ?? key, 0, value === undefined ? 0 : valueLength, commitTs);
  }

  /** The same of a key and a value that are parts of larger buffers. */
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
    if (writer.position >= PIECE_BYTES) this.#cut();
    if (this.sizeBytes + keyLength + valueLength > this.#bytesMax) {
      this.#full = true;
      return;
    }
    if (this.#reads !== undefined) {
      this.#reads.keysRead++;
      this.#reads.bytesRead += keyLength + valueLength;
    }
    writer.ensure(keyLength + valueLength + OVERHEAD_BYTES);
    writer.buffer[writer.position++] = PAIR_TAG;
    const timestampBytes = commitTs === 0n ? 0 : 1 + varintBytes(commitTs);
    writer.unsigned(fieldBytes(keyLength) + fieldBytes(valueLength) + timestampBytes);
    if (keyLength > 0) addField(writer, KEY_TAG, keys, keyStart, keyLength);
    if (valueLength > 0) addField(writer, VALUE_TAG, values, valueStart, valueLength);
    if (commitTs !== 0n) {
      writer.tag(COMMIT_TS_TAG);
      writer.big(commitTs);
    }
    this.count++;
  }

  /** A key that could not be read. */
  addError(error: kvrpcpb.KeyErrorInit): void {
    const writer = this.#writer;
    writer.tag(PAIR_TAG);
    const at = writer.begin();
    kvrpcpb.KvPair.write({ error }, writer);
    writer.end(at);
    this.count++;
    this.#full = this.sizeBytes > this.#bytesMax;
  }

  /** The writer goes on in a new buffer. */
  #cut(): void {
    const piece = this.#writer.view();
    this.#pieces ??= [];
    this.#pieces.push(piece);
    this.#piecesBytes += piece.length;
    this.#writer.buffer = Buffer.allocUnsafeSlow(PIECE_BYTES + PIECE_BYTES / 8);
    this.#writer.position = 0;
  }

  /** The pairs are the answer. */
  answer(reply: Pick<Reply<never>, 'doneEncoded'>): void {
    reply.doneEncoded(this.#writer.view(), this.#pieces);
  }
}

function varintBytes(value: bigint): number {
  let bytes = 1;
  for (let rest = value >> 7n; rest > 0n; rest >>= 7n) bytes++;
  return bytes;
}

/** Room is made. */
function addField(writer: Writer, tag: number, from: Uint8Array, start: number, length: number): void {
  writer.buffer[writer.position++] = tag;
  writer.unsigned(length);
  const { buffer, position } = writer;
  if (length > SHORT_BYTES) copyPart(buffer, position, from, start, start + length);
  else for (let i = 0; i < length; i++) buffer[position + i] = from[start + i] as number;
  writer.position = position + length;
}
