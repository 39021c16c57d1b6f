/**
 * MySQL's binary JSON format. A value is a type byte and a payload. Numbers are little-endian.
 *
 *   array     count u32 | total size u32 | an entry for each element | the elements
 *   object    count u32 | total size u32 | offset u32 and length u16 of each key | an entry for each value
 *             | the keys | the values
 *   entry     type u8 | offset u32 from the start of the container, or an inline literal
 *   string    varint length | UTF-8
 *   opaque    column type u8 | varint length | bytes
 */
import { fromUtf8 } from '@tessera/base';
import type { ByteSink } from './byte-sink.ts';
import { ByteSource, compareSpans, i32leAt, u16leAt } from './byte-source.ts';
import { Duration } from './duration.ts';
import { invalidData } from './eval-error.ts';
import { Time } from './time.ts';

export const JsonType = {
  object: 0x01,
  array: 0x03,
  literal: 0x04,
  int: 0x09,
  uint: 0x0a,
  double: 0x0b,
  string: 0x0c,
  opaque: 0x0d,
  date: 0x0e,
  datetime: 0x0f,
  timestamp: 0x10,
  time: 0x11,
} as const;

export const LITERAL_NULL = 0;
export const LITERAL_TRUE = 1;
export const LITERAL_FALSE = 2;

const NUMBER_BYTES = 8;
const TIME_BYTES = 12;
const HEADER_BYTES = 8;
const KEY_BYTES = 6;
const ENTRY_BYTES = 5;

/** Returns the size of a container's header, including its key and value entries. */
function headerBytes(type: number, count: number): number {
  return HEADER_BYTES + count * (type === JsonType.object ? KEY_BYTES + ENTRY_BYTES : ENTRY_BYTES);
}

/**
 * Returns the end of the payload that starts at `start`. It returns -1 if the payload is malformed, extends beyond
 * `limit`, or is of a rare kind that only {@link Json.read} handles.
 */
export function jsonEnd(type: number, bytes: Uint8Array, start: number, limit: number): number {
  if (start >= limit) return -1;
  let size = NUMBER_BYTES;
  if (type === JsonType.object || type === JsonType.array) {
    if (start + HEADER_BYTES > limit) return -1;
    const count = i32leAt(bytes, start);
    size = i32leAt(bytes, start + 4);
    if (count < 0 || headerBytes(type, count) > size) return -1;
  } else if (type === JsonType.string) {
    const first = bytes[start] as number;
    if (first < 0x80) size = 1 + first;
    else if ((bytes[start + 1] as number) < 0x80) size = 2 + (first & 0x7f) + ((bytes[start + 1] as number) << 7);
    else return -1;
  } else if (type === JsonType.literal) size = 1;
  else if (type < JsonType.int || type > JsonType.double) return -1;
  return start + size <= limit ? start + size : -1;
}

/** Returns the offset of the text in the string payload at `start`. */
export function jsonTextStart(bytes: Uint8Array, start: number): number {
  let at = start;
  while ((bytes[at] as number) >= 0x80) at++;
  return at + 1;
}

/**
 * Descends into a document without allocating. A move returns false if the document is malformed or has a rare kind of
 * value. The position is then undefined, and the caller must use {@link Json}.
 */
// HOT
export class JsonCursor {
  /** The type of the current value, or 0 after a move to a child that does not exist. */
  type = 0;
  bytes: Uint8Array = new Uint8Array(0);
  /** The offsets of the current value's payload. */
  start = 0;
  end = 0;

  /** The number of elements or members. */
  get count(): number {
    return i32leAt(this.bytes, this.start);
  }

  /** Moves from an object to the value of a member. */
  toMember(key: Uint8Array): boolean {
    const { bytes, start, count } = this;
    let low = 0;
    let high = count;
    let found = -1;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const entry = start + HEADER_BYTES + middle * KEY_BYTES;
      const keyStart = start + i32leAt(bytes, entry);
      const keyEnd = keyStart + u16leAt(bytes, entry + 4);
      if (keyStart < start || keyEnd > this.end) return false;
      const order = compareSpans(bytes, keyStart, keyEnd, key, 0, key.length);
      if (order < 0) low = middle + 1;
      else {
        high = middle;
        found = order === 0 ? middle : -1;
      }
    }
    if (found >= 0) return this.#toEntry(start + HEADER_BYTES + count * KEY_BYTES + found * ENTRY_BYTES);
    this.type = 0;
    return true;
  }

  /** Moves from an array to an element. */
  toItem(index: number): boolean {
    if (index >= 0 && index < this.count) return this.#toEntry(this.start + HEADER_BYTES + index * ENTRY_BYTES);
    this.type = 0;
    return true;
  }

  #toEntry(at: number): boolean {
    const { bytes } = this;
    const type = bytes[at] as number;
    const offset = i32leAt(bytes, at + 1);
    if (type !== JsonType.literal && offset < headerBytes(this.type, this.count)) return false;
    this.type = type;
    this.start = type === JsonType.literal ? at + 1 : this.start + offset;
    this.end = jsonEnd(type, bytes, this.start, this.end);
    return this.end >= 0;
  }
}

export class Json {
  readonly type: number;
  /** The payload, without the type byte. */
  readonly value: Uint8Array;

  constructor(type: number, value: Uint8Array) {
    this.type = type;
    this.value = value;
  }

  static read(source: ByteSource): Json {
    return Json.#take(source.u8(), source);
  }

  static #take(type: number, source: ByteSource): Json {
    const start = source.at;
    switch (type) {
      case JsonType.object:
      case JsonType.array: {
        const count = source.u32le();
        const size = source.u32le();
        if (headerBytes(type, count) > size)
          throw invalidData(`a JSON container of ${size} bytes cannot hold ${count} entries`);
        source.at = start;
        source.raw(size);
        break;
      }
      case JsonType.string:
        source.raw(Number(source.varU64()));
        break;
      case JsonType.opaque:
        source.u8();
        source.raw(Number(source.varU64()));
        break;
      case JsonType.literal:
        source.u8();
        break;
      case JsonType.time:
        source.raw(TIME_BYTES);
        break;
      default:
        if (type < JsonType.int || type > JsonType.timestamp) throw invalidData('unexpected JSON type');
        source.raw(NUMBER_BYTES);
    }
    return new Json(type, source.bytes.subarray(start, source.at));
  }

  write(sink: ByteSink): void {
    sink.u8(this.type);
    sink.raw(this.value);
  }

  /** Only the number 0 is false in a condition. */
  get isZero(): boolean {
    return this.isNumber && this.number === 0;
  }

  get isNumber(): boolean {
    return this.type >= JsonType.int && this.type <= JsonType.double;
  }

  get isContainer(): boolean {
    return this.type === JsonType.object || this.type === JsonType.array;
  }

  get isNull(): boolean {
    return this.type === JsonType.literal && this.value[0] === LITERAL_NULL;
  }

  #source(at = 0): ByteSource {
    return new ByteSource(this.value, at);
  }

  /** The value of an int or a uint. */
  get integer(): bigint {
    const bits = this.#source().u64le();
    return this.type === JsonType.int ? BigInt.asIntN(64, bits) : bits;
  }

  get number(): number {
    return this.type === JsonType.double ? this.#source().f64le() : Number(this.integer);
  }

  get text(): string {
    return fromUtf8(this.textBytes);
  }

  get textBytes(): Uint8Array {
    const source = this.#source();
    return source.raw(Number(source.varU64()));
  }

  /** The column type from which an opaque value was cast. */
  get opaqueType(): number {
    return this.value[0] as number;
  }

  get opaqueBytes(): Uint8Array {
    const source = this.#source(1);
    return source.raw(Number(source.varU64()));
  }

  get time(): Time {
    return Time.fromCoreBits(this.#source().u64le());
  }

  get duration(): Duration {
    const source = this.#source();
    return Duration.fromNanos(BigInt.asIntN(64, source.u64le()), source.u32le());
  }

  /** The number of elements or members. */
  get count(): number {
    return this.#source().u32le();
  }

  item(index: number): Json {
    return this.#entry(HEADER_BYTES + index * ENTRY_BYTES);
  }

  keyBytes(index: number): Uint8Array {
    const source = this.#source(HEADER_BYTES + index * KEY_BYTES);
    const offset = source.u32le();
    return this.value.subarray(offset, offset + source.u16le());
  }

  key(index: number): string {
    return fromUtf8(this.keyBytes(index));
  }

  /** Returns the value of the member with the given index. */
  member(index: number): Json {
    return this.#entry(HEADER_BYTES + this.count * KEY_BYTES + index * ENTRY_BYTES);
  }

  /** Returns the index of the member with this key, or -1. Keys are sorted bytewise. */
  find(key: Uint8Array): number {
    let low = 0;
    let high = this.count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (Buffer.compare(this.keyBytes(middle), key) < 0) low = middle + 1;
      else high = middle;
    }
    return low < this.count && Buffer.compare(this.keyBytes(low), key) === 0 ? low : -1;
  }

  /** Returns an element of an array, or the value of a member of an object. */
  child(index: number): Json {
    return this.type === JsonType.array ? this.item(index) : this.member(index);
  }

  #entry(at: number): Json {
    const source = this.#source(at);
    const type = source.u8();
    if (type === JsonType.literal) return new Json(type, this.value.subarray(at + 1, at + 2));
    const offset = source.u32le();
    // This makes every child smaller than its parent, so that a value cannot contain itself.
    if (offset < headerBytes(this.type, this.count))
      throw invalidData(`a JSON value at offset ${offset} overlaps the header of its container`);
    return Json.#take(type, this.#source(offset));
  }
}
