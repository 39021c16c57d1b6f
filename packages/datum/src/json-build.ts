/** Builds JSON values in the binary format. */
import { type Budget, ITEM_UNITS, OBJECT_BYTES, type Work } from './budget.ts';
import { ByteSink } from './byte-sink.ts';
import { i32leAt, u16leAt } from './byte-source.ts';
import type { Duration } from './duration.ts';
import type { Int } from './int.ts';
import { Json, JsonType, LITERAL_FALSE, LITERAL_TRUE } from './json.ts';
import { checkLimit } from './limits.ts';
import { Slab } from './slab.ts';
import { Span } from './span.ts';
import type { Time } from './time.ts';

const HEADER_BYTES = 8;
const KEY_BYTES = 6;
const ENTRY_BYTES = 5;

/** A buffer of its own would cost more than building a short value, so values share buffers, and builders reuse theirs. */
const payloads = new Slab();
const spareSinks: ByteSink[] = [];
const SPARE_SINKS_MAX = 32;
const SPARE_BYTES_MAX = 4096;
/** A payload is written without yielding, so all callers share these sinks. */
const SCALAR = new ByteSink();
const PAYLOAD = new ByteSink(0);

const takeSink = (): ByteSink => spareSinks.pop() ?? new ByteSink();

function release(sink: ByteSink): void {
  if (sink.bytes.length <= SPARE_BYTES_MAX && spareSinks.length < SPARE_SINKS_MAX) spareSinks.push(sink.clear());
}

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

export function jsonOfText(text: string): Json {
  const sink = takeSink().text(text);
  const json = jsonOfBytes(new Span(sink.bytes, 0, sink.length));
  release(sink);
  return json;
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

/**
 * Builds an array, or an object whose members are added in the order of their keys. It is charged as scratch memory until it is
 * finished. Like `Budget.spend`, the methods that add return true if the caller should yield.
 */
// HOT
export class JsonBuilder {
  count = 0;
  /** The parts of the container in their order. Their offsets count from the first key and from the first value. */
  readonly #keyEntries = takeSink();
  readonly #entries = takeSink();
  readonly #keys = takeSink();
  readonly #values = takeSink();
  #bytes = 0;
  readonly #budget: Budget;

  constructor(budget: Budget) {
    this.#budget = budget;
  }

  #charge(bytes: number): boolean {
    checkLimit('valueBytes', (this.#bytes += bytes));
    this.#budget.allocate(2 * bytes);
    return this.#budget.spend(ITEM_UNITS + bytes);
  }

  add({ type, bytes: source, start, end }: Json): boolean {
    const isInline = type === JsonType.literal;
    const isDue = this.#charge(ENTRY_BYTES + (isInline ? 0 : end - start));
    this.count++;
    this.#entries.u8(type);
    this.#entries.u32le(isInline ? (source[start] as number) : this.#values.length);
    if (!isInline) this.#values.raw(source, start, end);
    return isDue;
  }

  addMember(key: Span, value: Json): boolean {
    this.#charge(KEY_BYTES + key.length);
    this.#keyEntries.u32le(this.#keys.length);
    this.#keyEntries.u16le(key.length);
    this.#keys.span(key);
    return this.add(value);
  }

  *addItems(array: Json): Work<void> {
    for (let i = 0; i < array.count; i++) if (this.add(array.child(i, ITEM))) yield;
  }

  /** The builder is unusable afterwards. */
  finish(type: number = JsonType.array): Json {
    const size = HEADER_BYTES + this.#bytes;
    checkLimit('valueBytes', size);
    const json = new Json();
    const out = payloadOf(type, size, json);
    const valuesAt = size - this.#values.length;
    const keyEntries = this.#keyEntries.bytes;
    const entries = this.#entries.bytes;
    out.u32le(this.count);
    out.u32le(size);
    for (let at = 0; at < this.#keyEntries.length; at += KEY_BYTES) {
      out.u32le(i32leAt(keyEntries, at) + valuesAt - this.#keys.length);
      out.u16le(u16leAt(keyEntries, at + 4));
    }
    for (let at = 0; at < this.#entries.length; at += ENTRY_BYTES) {
      out.u8(entries[at] as number);
      out.u32le(i32leAt(entries, at + 1) + (entries[at] === JsonType.literal ? 0 : valuesAt));
    }
    out.raw(this.#keys.bytes, 0, this.#keys.length);
    out.raw(this.#values.bytes, 0, this.#values.length);
    this.#budget.allocate(-2 * this.#bytes);
    this.#budget.spend(ITEM_UNITS + size);
    release(this.#keyEntries);
    release(this.#entries);
    release(this.#keys);
    release(this.#values);
    return json;
  }
}

export function* jsonOfArray(items: readonly Json[], budget: Budget): Work<Json> {
  const array = new JsonBuilder(budget);
  for (const item of items) if (array.add(item)) yield;
  return array.finish();
}

/** The memory of a member: a map entry, a key, and a value with its view. */
const MEMBER_BYTES = 3 * OBJECT_BYTES;

/** Builds an object whose members are set in any order. */
export class JsonObjectBuilder {
  readonly #members = new Map<string, Json>();
  readonly #budget: Budget;
  #allocatedBytes = 0;

  constructor(budget: Budget) {
    this.#budget = budget;
  }

  /** Returns a builder that starts with the members of `json`, or with none if that is not an object. */
  static *of(json: Json, budget: Budget): Work<JsonObjectBuilder> {
    const builder = new JsonObjectBuilder(budget);
    const count = json.type === JsonType.object ? json.count : 0;
    for (let i = 0; i < count; i++) if (builder.set(json.key(i), json.child(i))) yield;
    return builder;
  }

  get(key: string): Json | undefined {
    return this.#members.get(key);
  }

  /** Returns true if the caller should yield. */
  set(key: string, value: Json): boolean {
    const old = this.#members.get(key);
    const bytes = value.length + (old === undefined ? MEMBER_BYTES + 2 * key.length : -old.length);
    this.#allocatedBytes += bytes;
    this.#budget.allocate(bytes);
    this.#members.set(key, value);
    return this.#budget.spend(2 * ITEM_UNITS + key.length);
  }

  delete(key: string): void {
    this.#members.delete(key);
  }

  *finish(): Work<Json> {
    const budget = this.#budget;
    let keys = [...this.#members.keys()];
    // Unlike `Array.sort`, a merge sort can yield.
    for (let run = 1; run < keys.length; run *= 2) {
      const merged: string[] = [];
      while (merged.length < keys.length) {
        const middle = Math.min(keys.length, merged.length + run);
        const end = Math.min(keys.length, middle + run);
        for (let i = merged.length, j = middle; merged.length < end; ) {
          const isLeft = j === end || (i < middle && precedes(keys[i] as string, keys[j] as string));
          const key = keys[isLeft ? i++ : j++] as string;
          merged.push(key);
          if (budget.spend(4 + (key.length >> 2))) yield;
        }
      }
      keys = merged;
    }
    const object = new JsonBuilder(budget);
    const text = takeSink();
    for (const key of keys) {
      const { bytes, length } = text.clear().text(key);
      if (object.addMember(KEY.set(bytes, 0, length), this.#members.get(key) as Json)) yield;
    }
    release(text);
    budget.allocate(-this.#allocatedBytes);
    return object.finish(JsonType.object);
  }
}

const KEY = new Span();

/** Compares by code points, which is the order of UTF-8. */
function precedes(a: string, b: string): boolean {
  let i = 0;
  while (i < a.length && i < b.length && a.charCodeAt(i) === b.charCodeAt(i)) i++;
  return i < b.length && (i === a.length || (a.codePointAt(i) as number) < (b.codePointAt(i) as number));
}
