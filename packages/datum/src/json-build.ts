/** Builds JSON values in the binary format. */
import { Heap } from '@tessera/base';
import { type Budget, ITEM_UNITS, OBJECT_BYTES, type Work } from './budget.ts';
import { ByteSink } from './byte-sink.ts';
import { compareSpans, i32leAt } from './byte-source.ts';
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

/** Collects the value entries and the values of a container. It is charged as scratch memory until it is written. */
class Values {
  count = 0;
  readonly #entries = takeSink();
  readonly #values = takeSink();
  readonly #budget: Budget;

  constructor(budget: Budget) {
    this.#budget = budget;
  }

  get bytes(): number {
    return this.#entries.length + this.#values.length;
  }

  add({ type, bytes: source, start, end }: Json): void {
    const isInline = type === JsonType.literal;
    const bytes = ENTRY_BYTES + (isInline ? 0 : end - start);
    checkLimit('valueBytes', this.bytes + bytes);
    this.#budget.allocate(2 * bytes);
    this.#budget.spend(ITEM_UNITS + bytes);
    this.count++;
    this.#entries.u8(type);
    this.#entries.u32le(isInline ? (source[start] as number) : this.#values.length);
    if (!isInline) this.#values.raw(source, start, end);
  }

  /** Builds the container. `keyEntries` and `keys` are empty for an array. */
  container(type: number, keyEntries: ByteSink, keys: ByteSink): Json {
    const valuesAt = HEADER_BYTES + keyEntries.length + this.#entries.length + keys.length;
    const size = valuesAt + this.#values.length;
    checkLimit('valueBytes', size);
    const entries = this.#entries.bytes;
    const json = new Json();
    const out = payloadOf(type, size, json);
    out.u32le(this.count);
    out.u32le(size);
    out.raw(keyEntries.bytes, 0, keyEntries.length);
    for (let at = 0; at < this.#entries.length; at += ENTRY_BYTES) {
      out.u8(entries[at] as number);
      // In the container, offsets count from its first byte.
      out.u32le(i32leAt(entries, at + 1) + (entries[at] === JsonType.literal ? 0 : valuesAt));
    }
    out.raw(keys.bytes, 0, keys.length);
    out.raw(this.#values.bytes, 0, this.#values.length);
    this.#budget.allocate(-2 * this.bytes);
    this.#budget.spend(ITEM_UNITS + size);
    release(this.#entries);
    release(this.#values);
    return json;
  }
}

const NO_KEYS = new ByteSink(0);

export class JsonArrayBuilder {
  readonly #values: Values;
  readonly #budget: Budget;

  constructor(budget: Budget) {
    this.#values = new Values(budget);
    this.#budget = budget;
  }

  get count(): number {
    return this.#values.count;
  }

  *add(item: Json): Work<void> {
    this.#values.add(item);
    if (this.#budget.spend(0)) yield;
  }

  /** Adds the elements of `array` with the indexes `[from, to)`. */
  *addItems(array: Json, from = 0, to: number = array.count): Work<void> {
    for (let i = from; i < to; i++) yield* this.add(array.child(i));
  }

  /** The builder is unusable afterwards. */
  finish(): Json {
    return this.#values.container(JsonType.array, NO_KEYS, NO_KEYS);
  }
}

export function* jsonOfArray(items: readonly Json[], budget: Budget): Work<Json> {
  const array = new JsonArrayBuilder(budget);
  for (const item of items) yield* array.add(item);
  return array.finish();
}

/** The memory of a member: a map entry, a key, and a value with its view. */
const MEMBER_BYTES = 3 * OBJECT_BYTES;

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
    for (let i = 0; i < count; i++) yield* builder.set(json.key(i), json.child(i));
    return builder;
  }

  get(key: string): Json | undefined {
    return this.#members.get(key);
  }

  *set(key: string, value: Json): Work<void> {
    const old = this.#members.get(key);
    const bytes = value.length + (old === undefined ? MEMBER_BYTES + 2 * key.length : -old.length);
    this.#allocatedBytes += bytes;
    this.#budget.allocate(bytes);
    this.#members.set(key, value);
    if (this.#budget.spend(2 * ITEM_UNITS + key.length)) yield;
  }

  delete(key: string): void {
    this.#members.delete(key);
  }

  *finish(): Work<Json> {
    const budget = this.#budget;
    // Keys are sorted by their bytes. Unlike `Array.sort`, a heap sort can yield.
    const texts = takeSink();
    const sorted = new Heap<{ readonly start: number; readonly end: number; readonly value: Json }>(
      (a, b) => compareSpans(texts.bytes, a.start, a.end, texts.bytes, b.start, b.end) < 0,
    );
    for (const [key, value] of this.#members) {
      sorted.push({ start: texts.length, end: texts.text(key).length, value });
      checkLimit('valueBytes', texts.length);
      if (budget.spend(4 * ITEM_UNITS + key.length)) yield;
    }
    const keysAt = HEADER_BYTES + sorted.size * (KEY_BYTES + ENTRY_BYTES);
    const keyEntries = takeSink();
    const keys = takeSink();
    const values = new Values(budget);
    for (let member = sorted.pop(); member !== undefined; member = sorted.pop()) {
      const { start, end, value } = member;
      keyEntries.u32le(keysAt + keys.length);
      keyEntries.u16le(end - start);
      keys.raw(texts.bytes, start, end);
      values.add(value);
      if (budget.spend(8 * ITEM_UNITS + end - start)) yield;
    }
    budget.allocate(-this.#allocatedBytes);
    const json = values.container(JsonType.object, keyEntries, keys);
    for (const sink of [texts, keyEntries, keys]) release(sink);
    return json;
  }
}
