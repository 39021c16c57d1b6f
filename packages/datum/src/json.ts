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
import { ByteSource } from './byte-source.ts';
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
