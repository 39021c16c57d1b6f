/**
 * The values of one column or expression for a batch, in typed arrays that are indexed by the row's position in the
 * batch. Only the selected rows have a value:
 *
 *   type       numbers                             extras
 *   Int        the signed value                    0, or beyond 2^53 the lowest 11 bits << 4, which `numbers` then lacks
 *   Real       the value                           0
 *   Decimal    the digits as an integer            the layout (`scaled-decimal.ts`)
 *    if wide   -1, 0 or 1 (`words` has  the rest)  the layout, with the sign as bit 24
 *   DateTime   the upper 40 core bits              the lower 24 core bits: microseconds << 4 | precision and type
 *   Duration   nanoseconds                         the precision
 *   Enum       like Int (`objects` has the name)
 *   Bytes      sources[row] from starts[row] to ends[row]
 *   Json       like Bytes, for the payload         the type
 *
 * Vectors of floats are in `objects`. Except for decimals, `numbers` and then `extras >> 4` give the order of the numeric
 * types. Strings are views of engine blocks or of the batch's slab, so whatever outlives the batch must be copied.
 *
 * A parameter `at` is an index that is already masked.
 */
import { assert, EMPTY_BYTES } from '@tessera/base';
import { OBJECT_BYTES } from '@tessera/datum/budget';
import { Decimal, WORDS } from '@tessera/datum/decimal';
import { Duration } from '@tessera/datum/duration';
import { EnumValue } from '@tessera/datum/enum';
import type { EvalType } from '@tessera/datum/field-type';
import { FSP_MAX } from '@tessera/datum/fsp';
import { bigOfHalves, type Int, isExact } from '@tessera/datum/int';
import { Json } from '@tessera/datum/json';
import { Slab } from '@tessera/datum/slab';
import { Span } from '@tessera/datum/span';
import { Time } from '@tessera/datum/time';
import type { Value } from '@tessera/datum/value';
import { payloadBytes } from '@tessera/datum/value-size';
import { packTime, unpackTime } from './packed-time.ts';
import { intDigitsOf, layoutOf, packScaled, scaleOf, shownOf, unpackScaled } from './scaled-decimal.ts';
import { leaveBuffer, takeBuffer } from './spare-buffers.ts';

/** The states of a row are bits, so that several can be tested at once. */
export const TYPED = 0;
export const NULL = 1;
/** A decimal whose digits are not exact in a double. */
export const WIDE = 2;
/** The row has not been written since the vector was created or released. Reading it is a bug. */
export const UNSET = 4;

/** The memory of one row of a vector. */
export const ROW_BYTES = 32;
/** Values up to this size are handled without checking limits, and may keep the buffer that they are a view of. */
export const SHORT_BYTES_MAX = 4096;
const HALF = 2 ** 32;
const REST_MASK = 0x7ff;
const NEGATIVE_BIT = 1 << 24;
const POOLED_ROWS_MAX = 1024;
const SPARE_MAX = 64;
const NO_WORDS = new Int32Array(0);

/** The slab of the vectors that belong to no batch. */
const COMMON_SLAB = new Slab();

/** Released vectors. Allocating the arrays of one costs as much as decoding a hundred values. */
const spare: Vector[] = [];

const SOME_SOURCES = new Array<Uint8Array>(POOLED_ROWS_MAX).fill(EMPTY_BYTES);
const SOME_OBJECTS = new Array<Value | null>(POOLED_ROWS_MAX).fill(null);
const [NO_SOURCES, NO_OBJECTS] = [SOME_SOURCES.slice(0, 0), SOME_OBJECTS.slice(0, 0)];

/** Returns `size` times the element of a template. Copying is faster than filling. */
function filled<T>(template: T[], size: number): T[] {
  return size <= template.length ? template.slice(0, size) : new Array<T>(size).fill(template[0] as T);
}

// HOT
export class Vector {
  kind: EvalType = 'Int';
  /** Whether the values are in `sources`. */
  hasBytes = false;
  /** Whether the values are in `objects`. */
  hasObjects = false;
  /** The row of a batch is at index `row & mask`. The mask of a constant is 0. */
  mask = -1;
  /** With `declare`, a field never holds undefined, so V8 need not check its type when it is read. */
  declare readonly states: Uint8Array;
  declare readonly numbers: Float64Array;
  declare readonly extras: Int32Array;
  declare readonly starts: Int32Array;
  declare readonly ends: Int32Array;
  /** These two are not pooled, because V8 takes ten times as long to store a new object in an old array. */
  sources: Uint8Array[] = NO_SOURCES;
  objects: (Value | null)[] = NO_OBJECTS;
  /** Nine words for each row, once the vector has held a wide decimal. */
  words: Int32Array = NO_WORDS;
  /** Holds the strings that are computed for this vector. */
  slab: Slab = COMMON_SLAB;
  /** The number of rows that the vector was taken for, or -1 while it is released. */
  size = 0;

  constructor(kind: EvalType, capacity: number) {
    if (capacity <= 8) {
      // Small arrays are allocated on the heap, which is faster than a shared buffer.
      this.numbers = new Float64Array(capacity);
      this.extras = new Int32Array(capacity);
      this.starts = new Int32Array(capacity);
      this.ends = new Int32Array(capacity);
      this.states = new Uint8Array(capacity);
    } else {
      const buffer = takeBuffer(21 * capacity);
      this.numbers = new Float64Array(buffer, 0, capacity);
      this.extras = new Int32Array(buffer, 8 * capacity, capacity);
      this.starts = new Int32Array(buffer, 12 * capacity, capacity);
      this.ends = new Int32Array(buffer, 16 * capacity, capacity);
      this.states = new Uint8Array(buffer, 20 * capacity, capacity);
    }
    this.states.fill(UNSET);
    this.#reset(kind, capacity);
  }

  /** Returns a vector for `size` rows, which are all unset. */
  static take(kind: EvalType, size: number, slab: Slab = COMMON_SLAB): Vector {
    let vector = size <= POOLED_ROWS_MAX ? spare.pop() : new Vector(kind, 1 << (32 - Math.clz32(size - 1)));
    if (vector === undefined || vector.states.length < size) vector = new Vector(kind, size);
    else vector.#reset(kind, size);
    vector.slab = slab;
    return vector;
  }

  static constant(kind: EvalType, value: Value | null): Vector {
    const vector = new Vector(kind, 1);
    vector.set(0, value);
    vector.mask = 0;
    return vector;
  }

  #reset(kind: EvalType, size: number): void {
    this.kind = kind;
    this.hasBytes = kind === 'Bytes' || kind === 'Json';
    this.hasObjects = kind === 'Enum' || kind === 'VectorFloat32';
    this.size = size | 0;
    if (this.hasBytes) this.sources = filled(SOME_SOURCES, size);
    if (this.hasObjects) this.objects = filled(SOME_OBJECTS, size);
  }

  /** Allows the vector to be reused. A vector that is never released is simply collected. */
  release(): void {
    const { size } = this;
    assert(size >= 0 && this.mask !== 0, 'a vector is released once, and a constant never');
    this.size = -1;
    this.states.fill(UNSET, 0, size);
    if (this.states.length > POOLED_ROWS_MAX) leaveBuffer(this.numbers);
    // A spare vector must not keep engine blocks alive.
    this.sources = NO_SOURCES;
    this.objects = NO_OBJECTS;
    this.slab = COMMON_SLAB;
    if (spare.length < SPARE_MAX && this.states.length <= POOLED_ROWS_MAX) spare.push(this);
  }

  /** Returns a vector that has the rows before `row`, and space for that row. If it is another one, this one is released. */
  withSpaceFor(row: number): Vector {
    assert(row <= this.size, 'a vector grows one row at a time');
    if (row < this.size) return this;
    const larger = Vector.take(this.kind, Math.max(256, 2 * row));
    for (let i = 0; i < row; i++) larger.copy(i, this, i);
    this.release();
    return larger;
  }

  isNull(row: number): boolean {
    const state = this.states[row & this.mask] as number;
    assert(state < UNSET, 'a row is read after it was written, and before its vector is released');
    return state === NULL;
  }

  /** A small result must be a small integer to V8 too, because it may become an offset (see "Number representations" in DESIGN.md). */
  int(at: number): Int {
    const number = this.numbers[at] as number;
    if ((number | 0) === number) return number | 0;
    return isExact(number) ? number : bigOfHalves(this.high(at), this.low(at));
  }

  /** Like the following methods, this loads a value that is not NULL into `out`, and returns that. */
  decimal(at: number, out: Decimal): Decimal {
    const layout = this.extras[at] as number;
    if (this.states[at] === TYPED) return unpackScaled(this, at, out);
    assert(this.states[at] === WIDE, 'the row has a decimal');
    copyDigits(out.words, 0, this.words, WORDS * at);
    return out.setLayout(layout >= NEGATIVE_BIT, intDigitsOf(layout), scaleOf(layout), shownOf(layout));
  }

  span(at: number, out: Span): Span {
    return out.set(this.sources[at] as Uint8Array, this.starts[at] as number, this.ends[at] as number);
  }

  json(at: number, out: Json): Json {
    const type = this.extras[at] as number;
    return out.set(type, this.sources[at] as Uint8Array, this.starts[at] as number, this.ends[at] as number);
  }

  /** Returns the value of a row as an object, or `null` for SQL NULL. */
  get(row: number): Value | null {
    if (this.isNull(row)) return null;
    const at = row & this.mask;
    switch (this.kind) {
      case 'Int':
        return BigInt(this.int(at));
      case 'Real':
        return this.numbers[at] as number;
      case 'Decimal':
        return this.decimal(at, new Decimal());
      case 'DateTime':
        return unpackTime(this, at, new Time('date', 0));
      case 'Duration':
        return new Duration(this.numbers[at] as number, this.extras[at] as number);
      case 'Bytes':
        return this.span(at, new Span()).view();
      case 'Json':
        return new Json(this.extras[at], this.span(at, new Span()).view());
      default:
        return this.objects[at] as Value;
    }
  }

  /** Like {@link get}, but the value does not keep an engine block alive. */
  owned(row: number): Value | null {
    const value = this.get(row);
    if (value instanceof Uint8Array) return new Uint8Array(value);
    return value instanceof Json ? new Json(value.type, new Uint8Array(value.value)) : value;
  }

  set(row: number, value: Value | null): void {
    const { kind } = this;
    if (value === null) this.setNull(row);
    else if (kind === 'Int' && typeof value === 'bigint') this.setInt(row, value);
    else if (kind === 'Real' && typeof value === 'number') this.setNumber(row, value);
    else if (kind === 'Decimal' && value instanceof Decimal) this.setDecimal(row, value);
    else if (kind === 'DateTime' && value instanceof Time) packTime(this, row, value);
    else if (kind === 'Duration' && value instanceof Duration) this.setDuration(row, value);
    else if (kind === 'Bytes' && value instanceof Uint8Array) this.setBytes(row, value, 0, value.length);
    else if (kind === 'Json' && value instanceof Json) this.setJson(row, value);
    else {
      assert(this.hasObjects, 'a value has the type of its vector');
      this.setInt(row, value instanceof EnumValue ? value.value : 0);
      this.setObject(row, value);
    }
  }

  setObject(row: number, value: Value): true {
    this.objects[row] = value;
    return true;
  }

  /** Stores a double, or an integer below 2^53. Like the following methods, it returns true for the use in conditions. */
  setNumber(row: number, value: number): true {
    this.states[row] = TYPED;
    this.numbers[row] = value;
    this.extras[row] = 0;
    return true;
  }

  setNull(row: number): true {
    this.states[row] = NULL;
    return true;
  }

  /** Stores the lowest 64 bits of an integer. */
  setInt(row: number, value: Int): true {
    // The addition turns -0 into 0.
    return typeof value === 'number' && isExact(value) ? this.setNumber(row, value + 0) : this.#setLarge(row, value);
  }

  #setLarge(row: number, value: Int): true {
    BITS[0] = typeof value === 'bigint' ? value : BigInt(value);
    return this.setHalves(row, HALVES[1] as number, HALVES[0] as number);
  }

  /** Stores a 64-bit integer that is given as two signed halves. */
  setHalves(row: number, high: number, low: number): true {
    const number = high * HALF + (low >>> 0);
    if (isExact(number)) return this.setNumber(row, number);
    this.setNumber(row, high * HALF + ((low & ~REST_MASK) >>> 0));
    this.extras[row] = (low & REST_MASK) << 4;
    return true;
  }

  setDecimal(row: number, value: Decimal): true {
    if (packScaled(this, row, value)) return true;
    const { isNegative, intDigits, fracDigits, shownFracDigits } = value;
    assert((intDigits | fracDigits | shownFracDigits) >>> 8 === 0, 'the digit counts of a decimal fit into bytes');
    copyDigits(this.reserveWords(), WORDS * row, value.words, 0);
    return this.setWide(row, value.isZero, isNegative, layoutOf(fracDigits, shownFracDigits, intDigits));
  }

  reserveWords(): Int32Array {
    if (this.words === NO_WORDS) this.words = new Int32Array(WORDS * this.states.length);
    return this.words;
  }

  /** Stores a decimal whose words are already in place. */
  setWide(row: number, isZero: boolean, isNegative: boolean, layout: number): true {
    this.states[row] = WIDE;
    this.numbers[row] = isZero ? 0 : isNegative ? -1 : 1;
    this.extras[row] = layout | (isNegative ? NEGATIVE_BIT : 0);
    return true;
  }

  setDuration(row: number, { nanos, fsp }: Duration): true {
    this.setNumber(row, nanos);
    this.extras[row] = Math.max(0, Math.min(fsp, FSP_MAX));
    return true;
  }

  setBytes(row: number, source: Uint8Array, start: number, end: number): true {
    this.states[row] = TYPED;
    this.sources[row] = source;
    this.starts[row] = start;
    this.ends[row] = end;
    return true;
  }

  setJson(row: number, { type, bytes, start, end }: Json): true {
    this.extras[row] = type;
    return this.setBytes(row, bytes, start, end);
  }

  /** Copies a row of a vector of the same type. A string remains a view of the same bytes. */
  copy(row: number, from: Vector, fromRow: number): true {
    assert(from.kind === this.kind, 'a row is copied between vectors of one type');
    const at = fromRow & from.mask;
    if (from.isNull(at)) return this.setNull(row);
    if (from.states[at] === WIDE) return this.setDecimal(row, from.decimal(at, COPIED));
    this.states[row] = TYPED;
    this.extras[row] = from.extras[at] as number;
    if (this.hasBytes)
      return this.setBytes(row, from.sources[at] as Uint8Array, from.starts[at] as number, from.ends[at] as number);
    this.numbers[row] = from.numbers[at] as number;
    return this.hasObjects ? this.setObject(row, from.objects[at] as Value) : true;
  }

  /** Copies the row `origins[i]` to `rows[i]`, for each index. */
  spread(rows: Int32Array, origins: Int32Array): void {
    const { states, numbers, extras } = this;
    const isPlain = !this.hasBytes && !this.hasObjects;
    for (let i = 0; i < rows.length; i++) {
      const row = rows[i] as number;
      const origin = origins[i] as number;
      if (!isPlain || states[origin] !== TYPED) this.copy(row, this, origin);
      else {
        states[row] = TYPED;
        numbers[row] = numbers[origin] as number;
        extras[row] = extras[origin] as number;
      }
    }
  }

  /** Moves the bytes of a string to a slab, so that the row does not keep their buffer alive. */
  detach(row: number, slab: Slab): void {
    if (!this.hasBytes || this.states[row] === NULL) return;
    const size = this.payloadBytes(row);
    const start = slab.copy(this.sources[row] as Uint8Array, this.starts[row] as number, this.ends[row] as number);
    this.setBytes(row, slab.bytes, start, start + size);
  }

  /** Like {@link copy}, but the row may outlive the batch of `from`. */
  keep(row: number, from: Vector, fromRow: number, slab: Slab): void {
    this.copy(row, from, fromRow);
    this.detach(row, slab);
  }

  /** Returns the upper half of an integer or duration. */
  high(at: number): number {
    return Math.floor((this.numbers[at] as number) / HALF) | 0;
  }

  low(at: number): number {
    const number = this.numbers[at] as number;
    return (number - Math.floor(number / HALF) * HALF) | ((this.extras[at] as number) >> 4);
  }

  /** Returns the size of the variable-length part of a value. */
  payloadBytes(row: number): number {
    const at = row & this.mask;
    if (this.states[at] !== TYPED) return 0;
    if (this.hasBytes) return (this.ends[at] as number) - (this.starts[at] as number);
    return this.hasObjects ? payloadBytes(this.objects[at] as Value) : 0;
  }

  /** Returns the memory that a value needs in addition to its row, if it is kept beyond the batch. */
  keptBytes(row: number): number {
    if (this.hasBytes || this.hasObjects) return OBJECT_BYTES + this.payloadBytes(row);
    return this.states[row & this.mask] === WIDE ? 8 * WORDS : 0;
  }
}

/** Copies the nine words of a decimal. */
function copyDigits(target: Int32Array, to: number, source: Int32Array, from: number): void {
  for (let i = 0; i < WORDS; i += 3) {
    target[to + i] = source[from + i] as number;
    target[to + i + 1] = source[from + i + 1] as number;
    target[to + i + 2] = source[from + i + 2] as number;
  }
}

const BITS = new BigInt64Array(1);
const HALVES = new Int32Array(BITS.buffer);
const COPIED = new Decimal();

/** Returns the size of the variable-length values in one row, which is the work of comparing or copying them. */
export function rowBytes(vectors: readonly Vector[], row: number): number {
  let bytes = 0;
  for (let i = 0; i < vectors.length; i++) bytes += (vectors[i] as Vector).payloadBytes(row);
  return bytes;
}
