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
import type { ByteSink } from './byte-sink.ts';
import { ByteSource, compareSpans, f64leAt, i32leAt, u16leAt } from './byte-source.ts';
import { Duration } from './duration.ts';
import { invalidData } from './eval-error.ts';
import { type Int, isExact } from './int.ts';
import { Span } from './span.ts';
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
const NULL_PAYLOAD = Uint8Array.of(LITERAL_NULL);

/** Returns the size of a container's header, including its key and value entries. */
function headerBytes(type: number, count: number): number {
  return HEADER_BYTES + count * (type === JsonType.object ? KEY_BYTES + ENTRY_BYTES : ENTRY_BYTES);
}

const u32leAt = (bytes: Uint8Array, at: number): number => i32leAt(bytes, at) >>> 0;

/** Returns the end of the payload that starts at `start`, or -1 if it is malformed or extends beyond `limit`. */
export function jsonEnd(type: number, bytes: Uint8Array, start: number, limit: number): number {
  let end = start + NUMBER_BYTES;
  if (type === JsonType.object || type === JsonType.array) {
    if (start + HEADER_BYTES > limit) return -1;
    end = start + u32leAt(bytes, start + 4);
    if (start + headerBytes(type, u32leAt(bytes, start)) > end) return -1;
  } else if (type === JsonType.string || type === JsonType.opaque) {
    let length = 0;
    end = type === JsonType.opaque ? start + 1 : start;
    for (let unit = 1, byte = 0x80; byte >= 0x80; unit *= 0x80) {
      if (end >= limit || unit > 2 ** 63) return -1;
      byte = bytes[end++] as number;
      length += (byte & 0x7f) * unit;
    }
    end += length;
  } else if (type === JsonType.literal) end = start + 1;
  else if (type === JsonType.time) end = start + TIME_BYTES;
  else if (type < JsonType.int || type > JsonType.timestamp) return -1;
  return end <= limit ? end : -1;
}

function checkedEnd(type: number, bytes: Uint8Array, start: number, limit: number): number {
  const end = jsonEnd(type, bytes, start, limit);
  if (end >= 0) return end;
  if (!Object.values<number>(JsonType).includes(type)) throw invalidData('unexpected JSON type');
  if (type <= JsonType.array && start + HEADER_BYTES <= limit) {
    const [count, size] = [u32leAt(bytes, start), u32leAt(bytes, start + 4)];
    if (headerBytes(type, count) > size)
      throw invalidData(`a JSON container of ${size} bytes cannot hold ${count} entries`);
  }
  throw invalidData('unexpected end of data');
}

/** The payload is `bytes[start, end)`, and has passed {@link jsonEnd}. Only the owner of a value may move it. */
// HOT
export class Json {
  declare type: number;
  declare bytes: Uint8Array;
  start = 0;
  declare end: number;

  constructor(type: number = JsonType.literal, payload: Uint8Array = NULL_PAYLOAD) {
    this.type = type;
    this.bytes = payload;
    this.end = payload.length;
  }

  set(type: number, bytes: Uint8Array, start: number, end: number): this {
    this.type = type;
    this.bytes = bytes;
    this.start = start;
    this.end = end;
    return this;
  }

  static read(source: ByteSource): Json {
    const type = source.u8();
    return new Json(type, source.raw(checkedEnd(type, source.bytes, source.at, source.end) - source.at));
  }

  write(sink: ByteSink): void {
    sink.u8(this.type);
    sink.raw(this.bytes, this.start, this.end);
  }

  /** A view of the payload, without the type byte. */
  get value(): Uint8Array {
    return this.bytes.subarray(this.start, this.end);
  }

  /** The size of the payload. */
  get length(): number {
    return this.end - this.start;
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
    return this.type === JsonType.literal && this.bytes[this.start] === LITERAL_NULL;
  }

  get isTrue(): boolean {
    return this.type === JsonType.literal && this.bytes[this.start] === LITERAL_TRUE;
  }

  #source(): ByteSource {
    return new ByteSource(this.bytes, this.start, this.end);
  }

  /** The value of an int or a uint. */
  get integer(): Int {
    const { number } = this;
    if (isExact(number)) return number;
    const bits = this.#source().u64le();
    return this.type === JsonType.int ? BigInt.asIntN(64, bits) : bits;
  }

  /** The nearest double of any number. */
  get number(): number {
    const { type, bytes, start } = this;
    if (type === JsonType.double) return f64leAt(bytes, start);
    const high = i32leAt(bytes, start + 4);
    return (type === JsonType.int ? high : high >>> 0) * 2 ** 32 + u32leAt(bytes, start);
  }

  /** The offset of the contents of a string or an opaque value, which end with the payload. */
  get textStart(): number {
    let at = this.type === JsonType.opaque ? this.start + 1 : this.start;
    while ((this.bytes[at] as number) >= 0x80) at++;
    return at + 1;
  }

  get textSpan(): Span {
    return new Span(this.bytes, this.textStart, this.end);
  }

  get text(): string {
    return this.textSpan.toString();
  }

  /** The column type from which an opaque value was cast. */
  get opaqueType(): number {
    return this.bytes[this.start] as number;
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
    return i32leAt(this.bytes, this.start);
  }

  /** A corrupt key ends with its object. */
  #keyStart(index: number): number {
    const offset = i32leAt(this.bytes, this.start + HEADER_BYTES + index * KEY_BYTES);
    return offset < 0 || offset > this.length ? this.end : this.start + offset;
  }

  #keyEnd(index: number, start: number): number {
    return Math.min(this.end, start + u16leAt(this.bytes, this.start + HEADER_BYTES + index * KEY_BYTES + 4));
  }

  keySpan(index: number, out: Span = new Span()): Span {
    const start = this.#keyStart(index);
    return out.set(this.bytes, start, this.#keyEnd(index, start));
  }

  /** Returns the index of the member with this key, or -1. */
  find(key: Span): number {
    return Math.max(-1, this.search(key));
  }

  /** Returns the index of a key, or else the complement of the index that it would have. Keys are sorted bytewise. */
  search(key: Span): number {
    let isFound = false;
    let low = 0;
    for (let high = this.count; low < high;) {
      const middle = (low + high) >>> 1;
      const at = this.#keyStart(middle);
      const order = compareSpans(this.bytes, at, this.#keyEnd(middle, at), key.bytes, key.start, key.end);
      if (order < 0) low = middle + 1;
      else {
        high = middle;
        isFound = order === 0;
      }
    }
    return isFound ? low : ~low;
  }

  /** Returns an element of an array, or the value of a member of an object. `out` may be this value. */
  child(index: number, out: Json = new Json()): Json {
    const { bytes, start, count } = this;
    const at = start + HEADER_BYTES + (this.type === JsonType.object ? count * KEY_BYTES : 0) + index * ENTRY_BYTES;
    const type = bytes[at] as number;
    if (type === JsonType.literal) return out.set(type, bytes, at + 1, at + 2);
    const offset = u32leAt(bytes, at + 1);
    // This makes every child smaller than its parent, so that a value cannot contain itself.
    if (offset < headerBytes(this.type, count))
      throw invalidData(`a JSON value at offset ${offset} overlaps the header of its container`);
    return out.set(type, bytes, (start + offset) | 0, checkedEnd(type, bytes, start + offset, this.end) | 0);
  }
}
