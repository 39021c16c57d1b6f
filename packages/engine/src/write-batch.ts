/**
 * A list of writes that apply together, encoded flat into one growing buffer, so that building and applying it costs no
 * object per key. The same bytes are the payload of a record of the write-ahead log.
 *
 * One operation:
 *   +----------------------+---------------+------------------+-----+------------------+
 *   | kind << 4 | family   | key length    | value length     | key | value / end key  |
 *   | 1 byte               | varint        | varint, no delete|     | absent in delete |
 *   +----------------------+---------------+------------------+-----+------------------+
 */
import { assert, copyPart, LONG_COPY_BYTES, viewOf } from '@tessera/base';
import type { ColumnFamily } from './column-family.ts';
import { EngineError } from './engine-error.ts';
import { copyRange } from './lsm/table/coding.ts';

export const BATCH_PUT = 0;
export const BATCH_DELETE = 1;
/** Key is the start, value the exclusive end. */
export const BATCH_DELETE_RANGE = 2;

/** Half of what a typed array's 32-bit offsets can address, and more than any command may carry. */
const MAX_BATCH_BYTES = 2 ** 30;

/** The same memory twice: short parts are copied from the view, long ones from the array. */
export interface SliceSource {
  readonly bytes: Uint8Array;
  readonly view: DataView;
}

// HOT: every written key passes here.
export class WriteBatch {
  #bytes: Uint8Array;
  #view: DataView | undefined;
  #length = 0;
  #count = 0;
  #hasRangeDeletions = false;

  constructor(capacityBytes = 1024) {
    this.#bytes = new Uint8Array(capacityBytes);
  }

  /** The batch whose {@link encoded} this is, which it takes over. Throws {@link EngineError} on bytes that are no batch. */
  static from(encoded: Uint8Array): WriteBatch {
    const batch = new WriteBatch(0);
    const cursor = new BatchCursor(encoded);
    while (cursor.next()) {
      batch.#count++;
      if (cursor.kind === BATCH_DELETE_RANGE) batch.#hasRangeDeletions = true;
    }
    batch.#bytes = encoded;
    batch.#length = encoded.length;
    return batch;
  }

  /** Operations in it. */
  get count(): number {
    return this.#count;
  }

  /** Whether it begins with the deletion of a range: those of storage hold nothing else then. */
  get deletesRange(): boolean {
    return this.#count > 0 && (this.#bytes[0] as number) >>> 4 === BATCH_DELETE_RANGE;
  }

  /** Whether there may be range deletions in it. */
  get hasRangeDeletions(): boolean {
    return this.#hasRangeDeletions;
  }

  /** Encoded size: keys, values and a few bytes each. */
  get sizeBytes(): number {
    return this.#length;
  }

  /** The encoding; borrowed until the batch changes. */
  encoded(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  /** Walks its operations; good until the batch changes. */
  cursor(): BatchCursor {
    return new BatchCursor(this.#bytes, this.#length);
  }

  /** Of the bytes that a {@link cursor}'s offsets count into: who copies short parts does that in words. Borrowed until the batch changes. */
  get view(): DataView {
    this.#view ??= viewOf(this.#bytes);
    return this.#view;
  }

  /** Copies key and value. */
  put(cf: ColumnFamily, key: Uint8Array, value: Uint8Array): void {
    this.#reserve(key.length + value.length + 11);
    this.#bytes[this.#length++] = (BATCH_PUT << 4) | cf;
    this.#varint(key.length);
    this.#varint(value.length);
    this.#append(key);
    this.#append(value);
    this.#count++;
  }

  /** As `put`, of parts of `source`, the key with `prefix` before it: for decoders, which then need no views. */
  putSlices(
    cf: ColumnFamily,
    prefix: number,
    source: SliceSource,
    keyStart: number,
    keyEnd: number,
    valueStart: number,
    valueEnd: number,
  ): void {
    this.#reserve(keyEnd - keyStart + valueEnd - valueStart + 12);
    this.#bytes[this.#length++] = (BATCH_PUT << 4) | cf;
    this.#varint(keyEnd - keyStart + 1);
    this.#varint(valueEnd - valueStart);
    this.#bytes[this.#length++] = prefix;
    this.#slice(source, keyStart, keyEnd);
    this.#slice(source, valueStart, valueEnd);
    this.#count++;
  }

  /** As `delete`, of a part of `source` with `prefix` before it. */
  deleteSlice(cf: ColumnFamily, prefix: number, source: SliceSource, keyStart: number, keyEnd: number): void {
    this.#reserve(keyEnd - keyStart + 7);
    this.#bytes[this.#length++] = (BATCH_DELETE << 4) | cf;
    this.#varint(keyEnd - keyStart + 1);
    this.#bytes[this.#length++] = prefix;
    this.#slice(source, keyStart, keyEnd);
    this.#count++;
  }

  delete(cf: ColumnFamily, key: Uint8Array): void {
    this.#reserve(key.length + 6);
    this.#bytes[this.#length++] = (BATCH_DELETE << 4) | cf;
    this.#varint(key.length);
    this.#append(key);
    this.#count++;
  }

  /** Deletes what is in `[start, end)` when the batch applies, earlier operations of this batch included. Empty range: nothing. */
  deleteRange(cf: ColumnFamily, start: Uint8Array, end: Uint8Array): void {
    this.#reserve(start.length + end.length + 11);
    this.#bytes[this.#length++] = (BATCH_DELETE_RANGE << 4) | cf;
    this.#varint(start.length);
    this.#varint(end.length);
    this.#append(start);
    this.#append(end);
    this.#count++;
    this.#hasRangeDeletions = true;
  }

  /** Adds all operations of `other` after ours. */
  append(other: WriteBatch): void {
    assert(other !== this, 'a batch is not appended to itself');
    this.#reserve(other.#length);
    this.#bytes.set(other.#bytes.subarray(0, other.#length), this.#length);
    this.#length += other.#length;
    this.#count += other.#count;
    if (other.#hasRangeDeletions) this.#hasRangeDeletions = true;
  }

  /** Drops everything that was added since the batch had `sizeBytes` and `count`. */
  rollback(sizeBytes: number, count: number): void {
    assert(sizeBytes <= this.#length && count <= this.#count, 'a batch is only ever cut');
    this.#length = sizeBytes;
    this.#count = count;
  }

  /** Empties it; the buffer is kept for the next use. */
  clear(): void {
    this.#length = 0;
    this.#count = 0;
    this.#hasRangeDeletions = false;
  }

  #reserve(bytes: number): void {
    const needed = this.#length + bytes;
    if (needed <= this.#bytes.length) return;
    if (needed > MAX_BATCH_BYTES) {
      throw new EngineError('KV:Engine:Invalid', `a write batch may not exceed ${MAX_BATCH_BYTES} bytes`);
    }
    const grown = new Uint8Array(Math.max(needed, this.#bytes.length * 2, 256));
    grown.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = grown;
    this.#view = undefined;
  }

  #varint(value: number): void {
    const bytes = this.#bytes;
    let rest = value;
    while (rest >= 0x80) {
      bytes[this.#length++] = (rest & 0x7f) | 0x80;
      rest >>>= 7;
    }
    bytes[this.#length++] = rest;
  }

  #slice({ bytes, view }: SliceSource, start: number, end: number): void {
    if (end - start >= LONG_COPY_BYTES) copyPart(this.#bytes, this.#length, bytes, start, end);
    else copyRange(this.view, this.#length, view, start, end - start);
    this.#length += end - start;
  }

  #append(source: Uint8Array): void {
    this.#bytes.set(source, this.#length);
    this.#length += source.length;
  }
}

/**
 * Walks an encoded batch without an object per operation: `next()` fills the fields, offsets count into `bytes`.
 * Throws {@link EngineError} on bytes that are no batch.
 */
export class BatchCursor {
  readonly bytes: Uint8Array;
  kind = 0;
  cf: ColumnFamily = 0;
  keyStart = 0;
  keyEnd = 0;
  /** Equal to `valueEnd` in a delete. */
  valueStart = 0;
  valueEnd = 0;
  #position = 0;
  readonly #end: number;

  constructor(encoded: Uint8Array, end = encoded.length) {
    this.bytes = encoded;
    this.#end = end;
  }

  next(): boolean {
    const { bytes } = this;
    if (this.#position >= this.#end) return false;
    const head = bytes[this.#position++] as number;
    this.kind = head >>> 4;
    if (this.kind > BATCH_DELETE_RANGE || (head & 15) > 3) this.#corrupt();
    this.cf = (head & 15) as ColumnFamily;
    const keyLength = this.#varint();
    const valueLength = this.kind === BATCH_DELETE ? 0 : this.#varint();
    this.keyStart = this.#position;
    this.keyEnd = this.keyStart + keyLength;
    this.valueStart = this.keyEnd;
    this.valueEnd = this.valueStart + valueLength;
    if (this.valueEnd > this.#end) this.#corrupt();
    this.#position = this.valueEnd;
    return true;
  }

  #varint(): number {
    const { bytes } = this;
    let value = 0;
    for (let shift = 0; shift <= 28; shift += 7) {
      const byte = bytes[this.#position++];
      // No batch is as long as 2^31 bytes.
      if (byte === undefined || (shift === 28 && byte > 7)) this.#corrupt();
      value |= (byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    this.#corrupt();
  }

  #corrupt(): never {
    throw new EngineError('KV:Engine:Corruption', `write batch is malformed near byte ${this.#position}`);
  }
}
