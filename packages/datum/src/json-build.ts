/** Builds JSON values in the binary format. */
import { Heap, utf8 } from '@tessera/base';
import { type Budget, ITEM_UNITS, OBJECT_BYTES, type Work } from './budget.ts';
import { ByteSink } from './byte-sink.ts';
import type { Duration } from './duration.ts';
import { Json, JsonType, LITERAL_FALSE, LITERAL_NULL, LITERAL_TRUE } from './json.ts';
import { checkLimit } from './limits.ts';
import type { Time } from './time.ts';

const HEADER_BYTES = 8;
const KEY_BYTES = 6;
const ENTRY_BYTES = 5;
/** The initial capacity of buffers. Most values are short. */
const SMALL_BYTES = 64;

function built(type: number, write: (sink: ByteSink) => void): Json {
  const sink = new ByteSink(SMALL_BYTES);
  write(sink);
  return new Json(type, sink.take());
}

export const JSON_NULL: Json = new Json(JsonType.literal, new Uint8Array([LITERAL_NULL]));

export function jsonOfBoolean(value: boolean): Json {
  return new Json(JsonType.literal, new Uint8Array([value ? LITERAL_TRUE : LITERAL_FALSE]));
}

export function jsonOfInt(value: bigint): Json {
  return built(JsonType.int, (sink) => sink.u64le(value));
}

export function jsonOfUint(value: bigint): Json {
  return built(JsonType.uint, (sink) => sink.u64le(value));
}

export function jsonOfReal(value: number): Json {
  return built(JsonType.double, (sink) => sink.f64le(value));
}

export function jsonOfText(text: string): Json {
  return jsonOfTextBytes(utf8(text));
}

export function jsonOfTextBytes(bytes: Uint8Array): Json {
  return built(JsonType.string, (sink) => {
    sink.varU64(BigInt(bytes.length));
    sink.raw(bytes);
  });
}

export function jsonOfOpaque(columnType: number, bytes: Uint8Array): Json {
  return built(JsonType.opaque, (sink) => {
    sink.u8(columnType);
    sink.varU64(BigInt(bytes.length));
    sink.raw(bytes);
  });
}

export function jsonOfTime(time: Time): Json {
  return built(JsonType[time.type], (sink) => sink.u64le(time.coreBits));
}

export function jsonOfDuration({ nanos, fsp }: Duration): Json {
  return built(JsonType.time, (sink) => {
    sink.u64le(nanos);
    sink.u32le(fsp);
  });
}

/** Collects the value entries and the values of a container. It is charged as scratch memory until it is written. */
class Values {
  count = 0;
  readonly #entries = new ByteSink(SMALL_BYTES);
  readonly #values = new ByteSink(SMALL_BYTES);
  readonly #budget: Budget;

  constructor(budget: Budget) {
    this.#budget = budget;
  }

  get bytes(): number {
    return this.#entries.length + this.#values.length;
  }

  add({ type, value }: Json): void {
    const isInline = type === JsonType.literal;
    const bytes = ENTRY_BYTES + (isInline ? 0 : value.length);
    checkLimit('valueBytes', this.bytes + bytes);
    this.#budget.allocate(2 * bytes);
    this.#budget.spend(ITEM_UNITS + bytes);
    this.count++;
    this.#entries.u8(type);
    this.#entries.u32le(isInline ? (value[0] as number) : this.#values.length);
    if (!isInline) this.#values.raw(value);
  }

  /** Builds the container. `keyEntries` and `keys` are empty for an array. */
  container(type: number, keyEntries: Uint8Array, keys: Uint8Array): Json {
    const entriesAt = HEADER_BYTES + keyEntries.length;
    const keysAt = entriesAt + this.#entries.length;
    const valuesAt = keysAt + keys.length;
    checkLimit('valueBytes', valuesAt + this.#values.length);
    const bytes = new Uint8Array(valuesAt + this.#values.length);
    const view = new DataView(bytes.buffer);
    view.setUint32(0, this.count, true);
    view.setUint32(4, bytes.length, true);
    bytes.set(keyEntries, HEADER_BYTES);
    bytes.set(this.#entries.bytes.subarray(0, this.#entries.length), entriesAt);
    bytes.set(keys, keysAt);
    bytes.set(this.#values.bytes.subarray(0, this.#values.length), valuesAt);
    // In the container, offsets count from its first byte.
    for (let at = entriesAt; at < keysAt; at += ENTRY_BYTES) {
      if (bytes[at] !== JsonType.literal) view.setUint32(at + 1, view.getUint32(at + 1, true) + valuesAt, true);
    }
    this.#budget.allocate(-2 * this.bytes);
    this.#budget.spend(ITEM_UNITS + bytes.length);
    return new Json(type, bytes);
  }
}

const NO_BYTES = new Uint8Array(0);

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
    for (let i = from; i < to; i++) yield* this.add(array.item(i));
  }

  finish(): Json {
    return this.#values.container(JsonType.array, NO_BYTES, NO_BYTES);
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
    for (let i = 0; i < count; i++) yield* builder.set(json.key(i), json.member(i));
    return builder;
  }

  get(key: string): Json | undefined {
    return this.#members.get(key);
  }

  *set(key: string, value: Json): Work<void> {
    const old = this.#members.get(key);
    const bytes = value.value.length + (old === undefined ? MEMBER_BYTES + 2 * key.length : -old.value.length);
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
    const sorted = new Heap<{ readonly key: Uint8Array; readonly value: Json }>(
      (a, b) => Buffer.compare(a.key, b.key) < 0,
    );
    for (const [key, value] of this.#members) {
      sorted.push({ key: utf8(key), value });
      if (budget.spend(4 * ITEM_UNITS + key.length)) yield;
    }
    const keysAt = HEADER_BYTES + sorted.size * (KEY_BYTES + ENTRY_BYTES);
    const keyEntries = new ByteSink(SMALL_BYTES);
    const keys = new ByteSink(SMALL_BYTES);
    const values = new Values(budget);
    for (let member = sorted.pop(); member !== undefined; member = sorted.pop()) {
      keyEntries.u32le(keysAt + keys.length);
      keyEntries.u16le(member.key.length);
      keys.raw(member.key);
      checkLimit('valueBytes', keys.length);
      values.add(member.value);
      if (budget.spend(8 * ITEM_UNITS + member.key.length)) yield;
    }
    budget.allocate(-this.#allocatedBytes);
    return values.container(JsonType.object, keyEntries.take(), keys.take());
  }
}
