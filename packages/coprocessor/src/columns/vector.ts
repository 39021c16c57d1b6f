/**
 * The values of one column or expression for a batch, in typed arrays that are indexed by the row's position in the
 * batch. Only the selected rows have a value. A row is NULL, typed, or boxed if its value does not fit:
 *
 *   type       numbers                           extras
 *   Int        the signed value                  0, or beyond 2^53 the lowest 11 bits << 4, which `numbers` then lacks
 *   Real       the value                         0
 *   Decimal    the digits as an integer          the layout (`scaled-decimal.ts`)
 *   DateTime   the upper 40 core bits            the lower 24 core bits: microseconds << 4 | precision and type
 *   Duration   nanoseconds                       the precision
 *   Enum       the number (`boxed` has the name) 0
 *   Bytes      sources[row] from starts[row] to ends[row]
 *   Json       like Bytes, for the payload       the type
 *
 * Except for decimals, `numbers` and then `extras >> 4` give the order of the first six types. Strings are views of
 * engine blocks, so whatever outlives the batch must be copied.
 */
import { EMPTY_BYTES } from '@tessera/base';
import { OBJECT_BYTES } from '@tessera/datum/budget';
import { Decimal } from '@tessera/datum/decimal';
import { Duration } from '@tessera/datum/duration';
import { EnumValue } from '@tessera/datum/enum';
import type { EvalType } from '@tessera/datum/field-type';
import { FSP_MAX } from '@tessera/datum/fsp';
import { Json } from '@tessera/datum/json';
import { Time } from '@tessera/datum/time';
import type { Value } from '@tessera/datum/value';
import { payloadBytes } from '@tessera/datum/value-size';
import { packTime, timeOfPacked } from './packed-time.ts';
import { decimalOfScaled, EXACT_LIMIT, setScaled } from './scaled-decimal.ts';
import type { Slab } from './slab.ts';
import { leaveBuffer, takeBuffer } from './spare-buffers.ts';

/** The states of a row. A sum of states is 0 only if all of them are typed. */
export const TYPED = 0;
export const NULL = 1;
export const BOXED = 2;

/** The memory of one row of a vector. */
export const ROW_BYTES = 32;
const HALF = 2 ** 32;
const REST_MASK = 0x7ff;
const POOLED_ROWS_MAX = 1024;
const SPARE_MAX = 64;

/** Released vectors. Allocating the arrays of one costs as much as decoding a hundred values. */
const spare: Vector[] = [];

// HOT
export class Vector {
  /** Tests set this to box every value, so that every step takes its general path. */
  static boxesAll = false;

  kind: EvalType = 'Int';
  /** Whether typed values are in `sources`. */
  hasBytes = false;
  /** The row of a batch is at index `row & mask`. The mask of a constant is 0. */
  mask = -1;
  readonly states: Uint8Array;
  readonly numbers: Float64Array;
  readonly extras: Int32Array;
  readonly starts: Int32Array;
  readonly ends: Int32Array;
  readonly sources: Uint8Array[];
  /** A constant also keeps its typed value here, so that the general path does not box it for each row. */
  readonly boxed: (Value | null)[] = [];
  /** The number of rows that the vector was taken for. */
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
    this.#reset(kind, capacity);
    // A pooled vector may later hold any type.
    this.sources = new Array<Uint8Array>(this.hasBytes || capacity <= POOLED_ROWS_MAX ? capacity : 0).fill(EMPTY_BYTES);
  }

  /** Returns a vector for `size` rows, whose contents are undefined. */
  static take(kind: EvalType, size: number): Vector {
    const vector = size <= POOLED_ROWS_MAX ? spare.pop() : new Vector(kind, 2 ** (32 - Math.clz32(size - 1)));
    if (vector === undefined || vector.states.length < size) return new Vector(kind, size);
    vector.#reset(kind, size);
    return vector;
  }

  static constant(kind: EvalType, value: Value | null): Vector {
    const vector = new Vector(kind, 1);
    vector.set(0, value);
    vector.boxed[0] = value;
    vector.mask = 0;
    return vector;
  }

  #reset(kind: EvalType, size: number): void {
    this.kind = kind;
    this.hasBytes = kind === 'Bytes' || kind === 'Json';
    this.size = size;
  }

  /** Allows the vector to be reused. A vector that is never released is simply collected. */
  release(): void {
    if (this.states.length > POOLED_ROWS_MAX) leaveBuffer(this.numbers);
    if (spare.length >= SPARE_MAX || this.states.length > POOLED_ROWS_MAX) return;
    // A spare vector must not keep engine blocks alive.
    if (this.hasBytes) this.sources.fill(EMPTY_BYTES, 0, this.size);
    if (this.boxed.length > 0) this.boxed.length = 0;
    spare.push(this);
  }

  /** Returns the value of a row for the general path, or `null` for SQL NULL. */
  get(row: number): Value | null {
    if (this.mask === 0) return this.boxed[0] as Value | null;
    const state = this.states[row];
    if (state === NULL) return null;
    if (state === BOXED) return this.boxed[row] as Value;
    const number = this.numbers[row] as number;
    const extra = this.extras[row] as number;
    switch (this.kind) {
      case 'Int':
        return extra === 0 ? BigInt(number) : BigInt(number) + BigInt(extra >> 4);
      case 'Real':
        return number;
      case 'Decimal':
        return decimalOfScaled(number, extra);
      case 'DateTime':
        return timeOfPacked(number, extra);
      case 'Duration':
        return Duration.fromNanos(BigInt(number), FSP_MAX).withFsp(extra);
      case 'Bytes':
        return this.#bytes(row);
      case 'Json':
        return new Json(extra, this.#bytes(row));
      default:
        return this.boxed[row] as Value;
    }
  }

  #bytes(row: number): Uint8Array {
    const source = this.sources[row] as Uint8Array;
    const start = this.starts[row] as number;
    const end = this.ends[row] as number;
    return end - start === source.length ? source : source.subarray(start, end);
  }

  /** Like {@link get}, but the value does not keep an engine block alive. */
  owned(row: number): Value | null {
    const value = this.get(row);
    if (value instanceof Uint8Array) return new Uint8Array(value);
    return value instanceof Json ? new Json(value.type, new Uint8Array(value.value)) : value;
  }

  set(row: number, value: Value | null): void {
    if (value === null) this.states[row] = NULL;
    else if (!Vector.boxesAll && this.#setTyped(row, value)) this.states[row] = TYPED;
    else {
      this.states[row] = BOXED;
      this.#setBoxed(row, value);
    }
  }

  #setBoxed(row: number, value: Value): void {
    // Filling the gap keeps the array dense.
    while (this.boxed.length < row) this.boxed.push(null);
    this.boxed[row] = value;
  }

  #setTyped(row: number, value: Value): boolean {
    switch (this.kind) {
      case 'Int': {
        if (typeof value !== 'bigint') return false;
        const number = Number(value);
        if (Math.abs(number) < EXACT_LIMIT) this.setNumber(row, number);
        else this.setHalves(row, Number(BigInt.asIntN(32, value >> 32n)), Number(BigInt.asIntN(32, value)));
        return true;
      }
      case 'Real':
        return typeof value === 'number' && this.setNumber(row, value);
      case 'Decimal':
        return value instanceof Decimal && setScaled(this, row, value);
      case 'DateTime':
        return value instanceof Time && packTime(this, row, value);
      case 'Duration':
        if (!(value instanceof Duration) || value.fsp < 0 || value.fsp > FSP_MAX) return false;
        this.numbers[row] = Number(value.nanos);
        this.extras[row] = value.fsp;
        return true;
      case 'Bytes':
        return value instanceof Uint8Array && this.setBytes(row, value, 0, value.length);
      case 'Json':
        if (!(value instanceof Json)) return false;
        this.extras[row] = value.type;
        return this.setBytes(row, value.value, 0, value.value.length);
      case 'Enum':
        if (!(value instanceof EnumValue) || value.value >= 0x1_0000n) return false;
        this.#setBoxed(row, value);
        return this.setNumber(row, Number(value.value));
      default:
        return false;
    }
  }

  /** Stores a double, or an integer below 2^53. Like the following methods, it returns true for the use in kernels. */
  setNumber(row: number, value: number): true {
    this.states[row] = TYPED;
    this.numbers[row] = value;
    this.extras[row] = 0;
    return true;
  }

  setTruth(row: number, isTrue: boolean): true {
    return this.setNumber(row, isTrue ? 1 : 0);
  }

  setNull(row: number): true {
    this.states[row] = NULL;
    return true;
  }

  /** Stores a 64-bit integer that is given as two signed halves. */
  setHalves(row: number, high: number, low: number): true {
    const number = high * HALF + (low >>> 0);
    if (Math.abs(number) < EXACT_LIMIT) return this.setNumber(row, number);
    this.setNumber(row, high * HALF + ((low & ~REST_MASK) >>> 0));
    this.extras[row] = (low & REST_MASK) << 4;
    return true;
  }

  setBytes(row: number, source: Uint8Array, start: number, end: number): true {
    this.states[row] = TYPED;
    this.sources[row] = source;
    this.starts[row] = start;
    this.ends[row] = end;
    return true;
  }

  /** Copies a row of another vector in any state. A string remains a view of the same bytes. */
  copy(row: number, from: Vector, fromRow: number): true {
    const at = fromRow & from.mask;
    if (from.states[at] !== TYPED || from.kind !== this.kind || from.kind === 'Enum') this.set(row, from.get(at));
    else {
      this.states[row] = TYPED;
      this.extras[row] = from.extras[at] as number;
      if (!this.hasBytes) this.numbers[row] = from.numbers[at] as number;
      else this.setBytes(row, from.sources[at] as Uint8Array, from.starts[at] as number, from.ends[at] as number);
    }
    return true;
  }

  /** Like {@link copy}, but the bytes of a string are copied to a slab, so that the row may outlive its batch. */
  keep(row: number, from: Vector, fromRow: number, slab: Slab): void {
    const at = fromRow & from.mask;
    if (from.states[at] === BOXED) this.set(row, from.owned(at));
    else this.copy(row, from, at);
    if (!this.hasBytes || this.states[row] !== TYPED) return;
    const size = (this.ends[row] as number) - (this.starts[row] as number);
    const start = slab.copy(this.sources[row] as Uint8Array, this.starts[row] as number, this.ends[row] as number);
    this.setBytes(row, slab.bytes, start, start + size);
  }

  /** Returns the upper half of a typed integer or duration. */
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
    if (this.states[at] === BOXED) return payloadBytes(this.boxed[at] as Value);
    return this.hasBytes && this.states[at] === TYPED ? (this.ends[at] as number) - (this.starts[at] as number) : 0;
  }

  /** Returns the memory that a value needs in addition to its row, if it is kept beyond the batch. */
  keptBytes(row: number): number {
    return this.hasBytes || this.states[row & this.mask] === BOXED ? OBJECT_BYTES + this.payloadBytes(row) : 0;
  }
}

/** Returns the size of the variable-length values in one row, which is the work of comparing or copying them. */
export function rowBytes(vectors: readonly Vector[], row: number): number {
  let bytes = 0;
  for (let i = 0; i < vectors.length; i++) bytes += (vectors[i] as Vector).payloadBytes(row);
  return bytes;
}
