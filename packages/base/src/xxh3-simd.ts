/**
 * XXH3 for long inputs with SIMD instructions. It is twenty times faster than JavaScript integers: a block of 16 KiB
 * takes a microsecond. V8 offers SIMD only through WebAssembly, so this file assembles a small module when the first
 * long input is hashed. The module's memory layout is:
 *    +--------+---------------------+-------------------+-------------------+--------------------+
 *    | secret | eight accumulators  | copied input      | input buffer      | large input buffer |
 *    | 0..192 | 192..256            | from 256          | from 64 KiB       | from 128 KiB       |
 *    +--------+---------------------+-------------------+-------------------+--------------------+
 */

/** The part of the global that this file uses. Node's types omit it. */
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object) => { readonly exports: object };
};

interface Exports {
  readonly memory: { readonly buffer: ArrayBuffer };
  /** Accumulates the stripes of `[from, to)`, starting at the beginning of the secret. */
  stripes(from: number, to: number): void;
  /** Accumulates the last stripe, which starts at `from`, and merges the accumulators into the hash. */
  finish(from: number, length: number): bigint;
  /** Like `finish`, but returns only the low 32 bits, which avoids a bigint. */
  finishLow(from: number, length: number): number;
}

/** Encoded WebAssembly instructions. Operands precede the instruction that uses them. */
type Code = readonly number[];

const I32 = 0x7f;
const I64 = 0x7e;
const V128 = 0x7b;
const SUMS = 192;
const INPUT = 256;
const PAGE_BYTES = 64 * 1024;
/** The size of the large input buffer. */
const LONG_PAGES = 16;
const MEMORY_PAGES = 2 + LONG_PAGES;
/** The amount of input that is copied at a time. It is a whole number of rounds of the secret. */
const CHUNK_BYTES = 63 * 1024;
const STRIPE_BYTES = 64;
const ROUND_SECRET_BYTES = 128;
const LAST_STRIPE_KEY = 121;
const MERGE_KEY = 11;
const PRIME32_1 = 0x9e3779b1n;
const PRIME64_1 = 0x9e3779b185ebca87n;
const PRIME_MX1 = 0x165667919e3779f9n;

function unsigned(value: number): Code {
  return value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...unsigned(value >>> 7)];
}

function signed(value: bigint): Code {
  const byte = Number(value & 0x7fn);
  const rest = value >> 7n;
  const isLast = (rest === 0n && byte < 0x40) || (rest === -1n && byte >= 0x40);
  return isLast ? [byte] : [byte | 0x80, ...signed(rest)];
}

const get = (local: number): Code => [0x20, local];
const set = (local: number, value: Code): Code => [...value, 0x21, local];
const i32 = (value: number): Code => [0x41, ...signed(BigInt(value))];
const i64 = (value: bigint): Code => [0x42, ...signed(BigInt.asIntN(64, value))];
/** A scalar instruction. */
const op = (code: number, ...operands: readonly Code[]): Code => [...operands.flat(), code];
/** A SIMD instruction. */
const simd = (code: number, ...operands: readonly Code[]): Code => [...operands.flat(), 0xfd, ...unsigned(code)];

const addI32 = (a: Code, b: Code): Code => op(0x6a, a, b);
const loadI64 = (offset: number): Code => [...i32(0), 0x29, 0, ...unsigned(offset)];
const add = (a: Code, b: Code): Code => op(0x7c, a, b);
const multiply = (a: Code, b: Code): Code => op(0x7e, a, b);
const xor = (a: Code, b: Code): Code => op(0x85, a, b);
const shiftRight = (a: Code, bits: bigint): Code => op(0x88, a, i64(bits));
const lowHalf = (a: Code): Code => op(0x83, a, i64(0xffff_ffffn));

const load = (at: Code, offset: number): Code => [...simd(0x00, at), 0, ...unsigned(offset)];
const store = (offset: number, value: Code): Code => [...simd(0x0b, i32(0), value), 0, ...unsigned(offset)];
const xorVector = (a: Code, b: Code): Code => simd(0x51, a, b);
const addVector = (a: Code, b: Code): Code => simd(0xce, a, b);
/** Selects 32-bit words from two vectors. */
const pick = (a: Code, b: Code, words: readonly number[]): Code => [
  ...simd(0x0d, a, b),
  ...words.flatMap((word) => [0, 1, 2, 3].map((byte) => word * 4 + byte)),
];

/** The locals of `stripes` and `finish`: two parameters, the offset in the secret, and vectors. */
const FROM = 0;
const TO = 1;
const KEY = 2;
const SUM = 3;
const [DATA, KEYED, LOWS, HIGHS] = [7, 9, 11, 12] as const;
const VECTOR_LOCALS = 10;

/**
 * Each accumulator adds its neighbour's data and the product of the two halves of its own keyed data. Two vectors of
 * accumulators are processed at a time.
 */
function stripe(from: Code, key: Code): Code {
  return [0, 2].flatMap((pair) => [
    ...[0, 1].flatMap((i) => [
      ...set(DATA + i, load(from, (pair + i) * 16)),
      ...set(KEYED + i, xorVector(get(DATA + i), load(key, (pair + i) * 16))),
    ]),
    ...set(LOWS, pick(get(KEYED), get(KEYED + 1), [0, 2, 4, 6])),
    ...set(HIGHS, pick(get(KEYED), get(KEYED + 1), [1, 3, 5, 7])),
    ...[0, 1].flatMap((i) => {
      const swapped = pick(get(DATA + i), get(DATA + i), [2, 3, 0, 1]);
      const product = simd(0xde + i, get(LOWS), get(HIGHS));
      return set(SUM + pair + i, addVector(addVector(get(SUM + pair + i), swapped), product));
    }),
  ]);
}

const EACH = [0, 1, 2, 3] as const;
const loadSums: Code = EACH.flatMap((i) => set(SUM + i, load(i32(0), SUMS + i * 16)));
const storeSums: Code = EACH.flatMap((i) => store(SUMS + i * 16, get(SUM + i)));

function scramble(): Code {
  return EACH.flatMap((i) => {
    const mixed = xorVector(get(SUM + i), simd(0xcd, get(SUM + i), i32(47)));
    const keyed = xorVector(mixed, load(i32(0), ROUND_SECRET_BYTES + i * 16));
    return set(SUM + i, simd(0xd5, keyed, simd(0x12, i64(PRIME32_1))));
  });
}

function stripesBody(): Code {
  const step: Code = [
    ...stripe(get(FROM), get(KEY)),
    ...set(FROM, addI32(get(FROM), i32(64))),
    ...set(KEY, addI32(get(KEY), i32(8))),
    // At the end of the secret, scramble the accumulators and restart from its beginning.
    ...op(0x46, get(KEY), i32(ROUND_SECRET_BYTES)),
    0x04,
    0x40,
    ...scramble(),
    ...set(KEY, i32(0)),
    0x0b,
  ];
  const loop: Code = [0x03, 0x40, ...step, ...op(0x49, get(FROM), get(TO)), 0x0d, 0, 0x0b];
  return [...loadSums, ...loop, ...storeSums];
}

/** Multiplies the 64-bit parameters 0 and 1 and XORs the two halves of the 128-bit product. */
function foldedBody(): Code {
  const [aLow, aHigh] = [lowHalf(get(0)), shiftRight(get(0), 32n)];
  const [bLow, bHigh] = [lowHalf(get(1)), shiftRight(get(1), 32n)];
  const [low, middle, cross] = [2, 3, 4];
  return [
    ...set(low, multiply(aLow, bLow)),
    ...set(middle, multiply(aHigh, bLow)),
    ...set(cross, add(add(shiftRight(get(low), 32n), lowHalf(get(middle))), multiply(aLow, bHigh))),
    ...xor(
      add(add(shiftRight(get(middle), 32n), shiftRight(get(cross), 32n)), multiply(aHigh, bHigh)),
      op(0x84, op(0x86, get(cross), i64(32n)), lowHalf(get(low))),
    ),
  ];
}

/** Merges the eight accumulators into the hash. */
function finishBody(): Code {
  const hash = SUM + VECTOR_LOCALS;
  const merge = [0, 16, 32, 48].flatMap((at) => {
    const a = xor(loadI64(SUMS + at), loadI64(MERGE_KEY + at));
    const b = xor(loadI64(SUMS + at + 8), loadI64(MERGE_KEY + at + 8));
    return set(hash, add(get(hash), [...a, ...b, 0x10, FOLDED]));
  });
  return [
    ...loadSums,
    ...stripe(get(FROM), i32(LAST_STRIPE_KEY)),
    ...storeSums,
    ...set(hash, multiply(op(0xad, get(TO)), i64(PRIME64_1))),
    ...merge,
    ...set(hash, multiply(xor(get(hash), shiftRight(get(hash), 37n)), i64(PRIME_MX1))),
    ...xor(get(hash), shiftRight(get(hash), 32n)),
  ];
}

const section = (id: number, items: readonly Code[]): Code => {
  const body = [...unsigned(items.length), ...items.flat()];
  return [id, ...unsigned(body.length), ...body];
};
const signature = (parameters: Code, results: Code): Code => [
  0x60,
  parameters.length,
  ...parameters,
  results.length,
  ...results,
];
const exported = (name: string, kind: number, index: number): Code => [
  name.length,
  ...Array.from(name, (letter) => letter.charCodeAt(0)),
  kind,
  index,
];
/** Encodes a function body. `locals` lists pairs of count and type, excluding the parameters. */
const body = (locals: readonly Code[], code: Code): Code => {
  const whole = [locals.length, ...locals.flat(), ...code, 0x0b];
  return [...unsigned(whole.length), ...whole];
};

/** Function indexes. */
const FINISH = 1;
const FOLDED = 2;

function moduleBytes(): Uint8Array {
  const vectors = [VECTOR_LOCALS, V128];
  return Uint8Array.from([
    0x00,
    0x61,
    0x73,
    0x6d,
    1,
    0,
    0,
    0,
    ...section(1, [
      signature([I32, I32], []),
      signature([I32, I32], [I64]),
      signature([I64, I64], [I64]),
      signature([I32, I32], [I32]),
    ]),
    ...section(3, [[0], [1], [2], [3]]),
    ...section(5, [[0, MEMORY_PAGES]]),
    ...section(7, [
      exported('stripes', 0, 0),
      exported('finish', 0, FINISH),
      exported('finishLow', 0, 3),
      exported('memory', 2, 0),
    ]),
    ...section(10, [
      body([[1, I32], vectors], stripesBody()),
      body([[1, I32], vectors, [1, I64]], finishBody()),
      body([[3, I64]], foldedBody()),
      body([], op(0xa7, [...get(0), ...get(1), 0x10, FINISH])),
    ]),
  ]);
}

/** Hashes inputs of more than 240 bytes. */
export class Xxh3Vectors {
  readonly #exports: Exports;
  readonly #buffer: ArrayBuffer;
  readonly #memory: Uint8Array;
  readonly #sums: Uint8Array;
  /** Data in these buffers is hashed without a copy. */
  readonly room: Uint8Array;
  readonly longScratch: Uint8Array;

  /** Throws if the memory cannot be allocated, as may happen when the address space is limited. */
  constructor(secret: Uint8Array, sums: BigUint64Array) {
    this.#exports = new WebAssembly.Instance(new WebAssembly.Module(moduleBytes())).exports as Exports;
    this.#buffer = this.#exports.memory.buffer;
    this.#memory = new Uint8Array(this.#buffer);
    this.#memory.set(secret);
    this.#sums = new Uint8Array(sums.buffer);
    this.room = this.#memory.subarray(PAGE_BYTES, 2 * PAGE_BYTES);
    this.longScratch = this.#memory.subarray(2 * PAGE_BYTES);
  }

  /** Returns the hash of `bytes[start, end)`. */
  hash(bytes: Uint8Array, start: number, end: number): bigint {
    return BigInt.asUintN(64, this.#exports.finish(this.#upToLast(bytes, start, end), end - start));
  }

  /** HOT. Returns the low 32 bits of the hash as a signed integer. */
  low(bytes: Uint8Array, start: number, end: number): number {
    return this.#exports.finishLow(this.#upToLast(bytes, start, end), end - start);
  }

  /** Accumulates all stripes except the last, and returns the offset of the last stripe in the module's memory. */
  #upToLast(bytes: Uint8Array, start: number, end: number): number {
    const memory = this.#memory;
    const stripesEnd = end - 1 - ((end - start - 1) % STRIPE_BYTES);
    memory.set(this.#sums, SUMS);
    if (bytes.buffer === this.#buffer) {
      const { byteOffset } = bytes;
      this.#exports.stripes(byteOffset + start, byteOffset + stripesEnd);
      return byteOffset + end - STRIPE_BYTES;
    }
    let at = start;
    for (; ; at += CHUNK_BYTES) {
      const next = at + CHUNK_BYTES;
      memory.set(bytes.subarray(at, Math.min(next, end)), INPUT);
      this.#exports.stripes(INPUT, INPUT + Math.min(next, stripesEnd) - at);
      if (next >= stripesEnd) break;
    }
    const last = end - STRIPE_BYTES - at;
    if (last >= 0 && end - at <= CHUNK_BYTES) return INPUT + last;
    memory.set(bytes.subarray(end - STRIPE_BYTES, end), INPUT);
    return INPUT;
  }
}
