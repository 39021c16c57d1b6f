/**
 * A list of writes that are applied atomically. They are encoded into one growing buffer, so building and applying a
 * batch allocates no object per key. The same bytes are the payload of a write-ahead log record.
 *
 * Each operation is encoded as follows. A delete has neither a value length nor a value.
 *    +----------------+------------+--------------+-----+-----------------+
 *    | kind << 4 | CF | key length | value length | key | value / end key |
 *    | 1 byte         | varint     | varint       |     |                 |
 *    +----------------+------------+--------------+-----+-----------------+
 */
import { assert, copyPart, copyRange, LONG_COPY_BYTES, viewOf } from '@tessera/base';
import type { ColumnFamily } from './column-family.ts';
import { EngineError } from './engine-error.ts';

export const BATCH_PUT = 0;
export const BATCH_DELETE = 1;
/** The key is the start of the range, and the value is its exclusive end. */
export const BATCH_DELETE_RANGE = 2;

/** Half of what a typed array's 32-bit offsets can address, and more than any command may carry. */
const MAX_BATCH_BYTES = 2 ** 30;
/** A store has several batches that it reuses for life, and its memory budget records none of them. */
const KEPT_BYTES_MAX = 4 * 1024 * 1024;

/** Two views of the same memory. Short slices are copied from `view`, and long slices from `bytes`. */
export interface SliceSource {
  readonly bytes: Uint8Array;
  readonly view: DataView;
}

// HOT: called for every written key.
export class WriteBatch {
  #bytes: Uint8Array;
  #view: DataView | undefined;
  #length = 0;
  #count = 0;
  #hasRangeDeletions = false;

  constructor(capacityBytes = 1024) {
    this.#bytes = new Uint8Array(capacityBytes);
  }

  /** Wraps an {@link encoded} batch and takes ownership of it. Throws {@link EngineError} if it is malformed. */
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

  /** The number of operations. */
  get count(): number {
    return this.#count;
  }

  /** Whether the first operation is a range deletion. The storage layer puts nothing else in such a batch. */
  get deletesRange(): boolean {
    return this.#count > 0 && (this.#bytes[0] as number) >>> 4 === BATCH_DELETE_RANGE;
  }

  /** Whether the batch may contain range deletions. */
  get hasRangeDeletions(): boolean {
    return this.#hasRangeDeletions;
  }

  /** The encoded size, which includes a few bytes of overhead per operation. */
  get sizeBytes(): number {
    return this.#length;
  }

  /** The encoding; borrowed until the batch changes. */
  encoded(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  /** Returns a cursor over the operations, which is valid until the batch changes. */
  cursor(): BatchCursor {
    return new BatchCursor(this.#bytes, this.#length);
  }

  /**
   * A view of the buffer that {@link cursor} offsets refer to, for word-wise copies. Borrowed until the batch changes.
   */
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

  /**
   * Like `put`, but copies slices of `source` and prepends the byte `prefix` to the key. Decoders use it to avoid
   * creating views.
   */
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

  /** Like `delete`, but copies a slice of `source` and prepends the byte `prefix`. */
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

  /**
   * Deletes all keys in `[start, end)`, including those written earlier in this batch. An empty range has no effect.
   */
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

  /** Appends all operations of `other`. */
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
    assert(sizeBytes <= this.#length && count <= this.#count, 'a rollback only shortens a batch');
    this.#length = sizeBytes;
    this.#count = count;
  }

  /** Empties the batch and keeps its buffer for reuse, unless that is large. */
  clear(): void {
    if (this.#bytes.length > KEPT_BYTES_MAX) {
      this.#bytes = new Uint8Array(0);
      this.#view = undefined;
    }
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
 * Iterates over an encoded batch without allocating. `next()` sets the fields, whose offsets refer to `bytes`. Throws
 * {@link EngineError} if the batch is malformed.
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
      // A length of 2^31 bytes or more cannot be valid.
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
