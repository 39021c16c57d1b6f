/** Builds JSON values in the binary format. */
import { assert, copyRange as copyWords, LastView } from '@tessera/base';
import { Budget, ITEM_UNITS, type Work } from './budget.ts';
import { ByteSink, copyRange } from './byte-sink.ts';
import { compareSpans } from './byte-source.ts';
import type { Duration } from './duration.ts';
import { invalidData } from './eval-error.ts';
import type { Int } from './int.ts';
import { Json, JsonType, LITERAL_FALSE, LITERAL_TRUE } from './json.ts';
import { checkLimit } from './limits.ts';
import { Slab } from './slab.ts';
import { Span } from './span.ts';
import type { Time } from './time.ts';

const HEADER_BYTES = 8;
const KEY_BYTES = 6;
const ENTRY_BYTES = 5;

/** A buffer of its own would cost more than building a short value, so values share buffers, and builders are reused. */
const payloads = new Slab();
const spareBuilders: JsonBuilder[] = [];
const SPARE_BUILDERS_MAX = 16;
const SPARE_BYTES_MAX = 4096;
/** A payload is written without yielding, so all callers share these sinks. */
const SCALAR = new ByteSink();
const PAYLOAD = new ByteSink(0);

/** Sets `out` to a new payload, and returns the sink to which the caller writes exactly `size` bytes. */
function payloadOf(type: number, size: number, out: Json): ByteSink {
  const start = (PAYLOAD.length = payloads.allocate(size));
  out.set(type, (PAYLOAD.bytes = payloads.bytes), start, start + size);
  return PAYLOAD;
}

export const JSON_NULL: Json = new Json();
const JSON_TRUE = new Json(JsonType.literal, Uint8Array.of(LITERAL_TRUE));
const JSON_FALSE = new Json(JsonType.literal, Uint8Array.of(LITERAL_FALSE));

export const jsonOfBoolean = (value: boolean): Json => (value ? JSON_TRUE : JSON_FALSE);

/** Like the following functions, this overwrites `out` and returns it. */
export function jsonOfInt(value: Int, isUnsigned = false, out: Json = new Json()): Json {
  const sink = payloadOf(isUnsigned ? JsonType.uint : JsonType.int, 8, out);
  if (typeof value === 'bigint') sink.u64le(value);
  else {
    sink.u32le(value | 0);
    sink.u32le(Math.floor(value / 2 ** 32));
  }
  return out;
}

export function jsonOfReal(value: number, out: Json = new Json()): Json {
  payloadOf(JsonType.double, 8, out).f64le(value);
  return out;
}

/** With a `columnType`, the result is an opaque value instead of a string. */
export function jsonOfBytes(text: Span, columnType?: number, out: Json = new Json()): Json {
  SCALAR.clear();
  if (columnType !== undefined) SCALAR.u8(columnType);
  SCALAR.varU32(text.length);
  const sink = payloadOf(
    columnType === undefined ? JsonType.string : JsonType.opaque,
    SCALAR.length + text.length,
    out,
  );
  sink.raw(SCALAR.bytes, 0, SCALAR.length);
  sink.span(text);
  return out;
}

export function jsonOfTime(time: Time, out: Json = new Json()): Json {
  payloadOf(JsonType[time.type], 8, out).u64le(time.coreBits);
  return out;
}

export function jsonOfDuration({ nanos, fsp }: Duration, out: Json = new Json()): Json {
  const sink = payloadOf(JsonType.time, 12, out);
  sink.u64le(BigInt(nanos));
  sink.u32le(fsp);
  return out;
}

const ITEM = new Json();
/** The memory of the bounds of a member. A key also has a place in two orders. */
const BOUNDS_BYTES = 8;
const ORDER_BYTES = 16;
const NO_BUDGET = new Budget();

/**
 * Builds an array or an object. It is charged as scratch memory until it is finished. Like `Budget.spend`, the methods that
 * return a boolean return true if the caller should yield.
 */
// HOT
export class JsonBuilder {
  type: number = JsonType.array;
  count = 0;
  /** The key, the type and the payload of each member, in the order in which they were added. */
  readonly #parts = new ByteSink();
  /** The offsets of the key and of the type of each member, followed by the end of the last one. */
  #bounds = new Int32Array(16);
  /** The members of an object, as runs of `#run` that are sorted by key. `#run` is 0 if the keys were added in order. */
  #order: number[] = [];
  #merged: number[] = [];
  #run = 0;
  #bytes = 0;
  #allocatedBytes = 0;
  #budget = NO_BUDGET;

  static of(type: number, budget: Budget): JsonBuilder {
    const builder = spareBuilders.pop() ?? new JsonBuilder();
    builder.type = type;
    builder.#budget = budget;
    return builder;
  }

  #charge(bytes: number, overheadBytes: number): boolean {
    checkLimit('valueBytes', (this.#bytes += bytes));
    this.#allocatedBytes += 2 * bytes + overheadBytes;
    this.#budget.allocate(2 * bytes + overheadBytes);
    return this.#budget.spend(ITEM_UNITS + bytes);
  }

  /** Adds an element, or the value for the latest key. */
  add(json: Json): boolean {
    const isDue = this.#charge(ENTRY_BYTES + (json.type === JsonType.literal ? 0 : json.length), BOUNDS_BYTES);
    const at = 2 * this.count++;
    if (at + 4 > this.#bounds.length) {
      const grown = new Int32Array(2 * this.#bounds.length);
      grown.set(this.#bounds);
      this.#bounds = grown;
    }
    this.#bounds[at + 1] = this.#parts.length;
    json.write(this.#parts);
    this.#bounds[at + 2] = this.#parts.length;
    return isDue;
  }

  /** Keys may be in any order if {@link sort} is called. The last one of equal keys is kept. */
  addKey(key: Span): this {
    const { count } = this;
    this.#charge(KEY_BYTES + key.length, ORDER_BYTES);
    this.#bounds[2 * count + 1] = this.#parts.span(key).length;
    this.#order[count] = count;
    if (this.#run === 0 && count > 0 && this.#compare(count - 1, count) >= 0) this.#run = 1;
    return this;
  }

  *addItems(array: Json): Work<void> {
    for (let i = 0; i < array.count; i++) if (this.add(array.child(i, ITEM))) yield;
  }

  #bound(index: number): number {
    return this.#bounds[index] as number;
  }

  #compare(a: number, b: number): number {
    const { bytes } = this.#parts;
    const i = 2 * a;
    const j = 2 * b;
    return compareSpans(bytes, this.#bound(i), this.#bound(i + 1), bytes, this.#bound(j), this.#bound(j + 1));
  }

  /** Sorts the keys, and must be called again after yielding. Unlike `Array.sort`, a merge sort can pause between passes. */
  sort(): boolean {
    const { count } = this;
    while (this.#run > 0 && this.#run < count) {
      const order = this.#order;
      const merged = this.#merged;
      for (let to = 0; to < count;) {
        const middle = Math.min(count, to + this.#run);
        const end = Math.min(count, middle + this.#run);
        for (let i = to, j = middle; to < end;) {
          const isLeft = j === end || (i < middle && this.#compare(order[i] as number, order[j] as number) <= 0);
          merged[to++] = order[isLeft ? i++ : j++] as number;
        }
      }
      this.#order = merged;
      this.#merged = order;
      this.#run *= 2;
      if (this.#budget.spend(this.#parts.length)) return true;
    }
    return false;
  }

  /** Drops each member that the next one in the order overrides. */
  #dropDuplicates(): void {
    assert(this.#run >= this.count, 'the keys of an object are sorted');
    const order = this.#order;
    let kept = 0;
    for (let i = 0; i < this.count; i++) {
      const member = order[i] as number;
      if (i + 1 === this.count || this.#compare(member, order[i + 1] as number) !== 0) order[kept++] = member;
      else {
        const isInline = this.#parts.bytes[this.#bound(2 * member + 1)] === JsonType.literal;
        const partBytes = this.#bound(2 * member + 2) - this.#bound(2 * member);
        this.#bytes -= KEY_BYTES + ENTRY_BYTES + partBytes - (isInline ? 2 : 1);
      }
    }
    this.count = kept;
  }

  /** The builder is unusable afterwards. */
  finish(json: Json = new Json()): Json {
    if (this.#run > 0) this.#dropDuplicates();
    const { count, type } = this;
    const { bytes } = this.#parts;
    const size = HEADER_BYTES + this.#bytes;
    checkLimit('valueBytes', size);
    const out = payloadOf(type, size, json);
    const keyCount = type === JsonType.object ? count : 0;
    let offset = HEADER_BYTES + keyCount * KEY_BYTES + count * ENTRY_BYTES;
    out.u32le(count);
    out.u32le(size);
    for (let i = 0; i < keyCount; i++) {
      const at = 2 * (this.#order[i] as number);
      const length = this.#bound(at + 1) - this.#bound(at);
      out.u32le(offset);
      out.u16le(length);
      copyRange(bytes, this.#bound(at), this.#bound(at + 1), json.bytes, json.start + offset);
      offset += length;
    }
    for (let i = 0; i < count; i++) {
      const at = 2 * (keyCount > 0 ? (this.#order[i] as number) : i);
      const start = this.#bound(at + 1) + 1;
      const isInline = bytes[start - 1] === JsonType.literal;
      out.u8(bytes[start - 1] as number);
      out.u32le(isInline ? (bytes[start] as number) : offset);
      if (isInline) continue;
      copyRange(bytes, start, this.#bound(at + 2), json.bytes, json.start + offset);
      offset += this.#bound(at + 2) - start;
    }
    this.#budget.allocate(-this.#allocatedBytes);
    this.#budget.spend(ITEM_UNITS + size);
    this.#budget = NO_BUDGET;
    this.count = this.#run = this.#bytes = this.#allocatedBytes = this.#parts.length = 0;
    if (bytes.length <= SPARE_BYTES_MAX && spareBuilders.length < SPARE_BUILDERS_MAX) spareBuilders.push(this);
    return json;
  }
}

const KEY = new Span();
const [SOURCE, TARGET] = [new LastView(), new LastView()];

function setKey(target: DataView, start: number, index: number, offset: number, length: number): void {
  target.setInt32(start + HEADER_BYTES + index * KEY_BYTES, offset, true);
  target.setUint16(start + HEADER_BYTES + index * KEY_BYTES + 4, length, true);
}

function setEntry(target: DataView, at: number, type: number, offset: number): void {
  target.setUint8(at, type);
  target.setInt32(at + 1, offset, true);
}

/** Returns the offset in a container of the first payload of the children from `index` on, or the container's size. */
function payloadOffset(parent: Json, index: number): number {
  for (let i = index; i < parent.count; i++) {
    if (parent.child(i, ITEM).type !== JsonType.literal) return ITEM.start - parent.start;
  }
  return parent.length;
}

/**
 * Returns a copy of a container in which the child with a key or an index is set, or removed if `value` is undefined. An
 * index beyond the end appends. The other keys and payloads are copied as whole ranges, and their offsets are shifted.
 */
// HOT
export function withChild(parent: Json, place: Span | number, value: Json | undefined, budget: Budget): Json {
  const { bytes, start, count, length } = parent;
  const key = typeof place === 'number' ? undefined : place;
  const found = typeof place !== 'number' ? parent.search(place) : place < count ? place : ~count;
  if (found < 0 && value === undefined) return parent;
  const index = found < 0 ? ~found : found;
  const next = found < 0 ? index : index + 1;
  const added = Number(value !== undefined) - (next - index);
  const keyBytes = key === undefined ? 0 : KEY_BYTES;
  const body = HEADER_BYTES + count * (keyBytes + ENTRY_BYTES);
  // The bytes from `keyFrom` to `keyTo`, and from `valueFrom` to `valueTo`, are replaced.
  let keyFrom = body;
  let keyTo = body;
  if (key !== undefined && count > 0) {
    parent.keySpan(Math.min(index, count - 1), KEY);
    keyFrom = (index < count ? KEY.start : KEY.end) - start;
    keyTo = found < 0 ? keyFrom : KEY.end - start;
  }
  const valueFrom = payloadOffset(parent, index);
  const valueTo = found < 0 || parent.child(index, ITEM).type === JsonType.literal ? valueFrom : ITEM.end - start;
  if (keyFrom < body || valueFrom < keyTo) throw invalidData('the keys of a JSON object overlap its other parts');
  const isInline = value === undefined || value.type === JsonType.literal;
  const headerShift = added * (keyBytes + ENTRY_BYTES);
  const keyShift = headerShift + (key === undefined || value === undefined ? 0 : key.length) - (keyTo - keyFrom);
  const valueShift = keyShift + (isInline ? 0 : value.length) - (valueTo - valueFrom);
  const size = length + valueShift;
  checkLimit('valueBytes', size);
  budget.allocate(size);
  const json = new Json();
  const to = payloadOf(parent.type, size, json).length;
  const target = TARGET.of(json.bytes);
  const source = bytes === json.bytes ? target : SOURCE.of(bytes);
  target.setInt32(to, count + added, true);
  target.setInt32(to + 4, size, true);
  const entries = start + HEADER_BYTES + count * keyBytes;
  const newEntries = to + HEADER_BYTES + (count + added) * keyBytes;
  for (let i = 0; i < count; i++) {
    if (i >= index && i < next) continue;
    const j = i < index ? i : i + added;
    if (key !== undefined) {
      const at = HEADER_BYTES + start + i * KEY_BYTES;
      const offset = source.getInt32(at, true) + (i < index ? headerShift : keyShift);
      setKey(target, to, j, offset, source.getUint16(at + 4, true));
    }
    const type = source.getUint8(entries + i * ENTRY_BYTES);
    const offset = source.getInt32(entries + i * ENTRY_BYTES + 1, true);
    const shift = type === JsonType.literal ? 0 : offset < valueTo ? keyShift : valueShift;
    setEntry(target, newEntries + j * ENTRY_BYTES, type, offset + shift);
  }
  copyWords(target, to + body + headerShift, source, start + body, keyFrom - body);
  copyWords(target, to + keyTo + keyShift, source, start + keyTo, valueFrom - keyTo);
  copyWords(target, to + valueTo + valueShift, source, start + valueTo, length - valueTo);
  if (value !== undefined) {
    const offset = isInline ? (value.bytes[value.start] as number) : valueFrom + keyShift;
    setEntry(target, newEntries + index * ENTRY_BYTES, value.type, offset);
    if (!isInline) copyRange(value.bytes, value.start, value.end, json.bytes, to + offset);
    if (key !== undefined) {
      setKey(target, to, index, keyFrom + headerShift, key.length);
      copyRange(key.bytes, key.start, key.end, json.bytes, to + keyFrom + headerShift);
    }
  }
  budget.allocate(-size);
  budget.spend(ITEM_UNITS + size);
  return json;
}

export function* jsonOfArray(items: readonly Json[], budget: Budget): Work<Json> {
  const array = JsonBuilder.of(JsonType.array, budget);
  for (const item of items) if (array.add(item)) yield;
  return array.finish();
}
