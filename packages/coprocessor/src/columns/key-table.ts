/**
 * A hash table that numbers distinct keys, for groups, IN lists and sketches. A key is a sequence of 32-bit words. It is
 * written after the stored keys, so a lookup allocates nothing and an insertion copies nothing.
 */
import { assert } from '@tessera/base';
import { type Budget, ITEM_UNITS } from '@tessera/datum/budget';
import { i32leAt } from '@tessera/datum/byte-source';
import { CollationKey, collationOf } from '@tessera/datum/collation';
import { Decimal, WORDS } from '@tessera/datum/decimal';
import type { EvalType, FieldType } from '@tessera/datum/field-type';
import { wordViewOf } from '@tessera/datum/word-view';
import { leaveBuffer, takeBuffer } from './spare-buffers.ts';
import type { Vector } from './vector.ts';

const DOUBLE = new Float64Array(1);
const DOUBLE_WORDS = new Int32Array(DOUBLE.buffer);
/** Arrays of this many words are allocated on the heap, which keeps a small table cheap. */
const FIRST_WORDS = 16;

function grown(words: Int32Array, needed: number): Int32Array {
  const larger = new Int32Array(takeBuffer(4 * Math.max(needed, 2 * words.length, 1024)));
  larger.set(words);
  leaveBuffer(words);
  return larger;
}

// HOT
export class KeyTable {
  /** The number of stored keys. */
  size = 0;
  readonly #budget: Budget;
  #words: Int32Array = new Int32Array(FIRST_WORDS);
  /** Key `i` has the words from `#bounds[i]` to `#bounds[i + 1]`. The new key follows, and ends at `#end`. */
  #bounds: Int32Array = new Int32Array(FIRST_WORDS);
  #end = 0;
  /** Open addressing with linear probing. A slot is a hash and a key number plus 1, which is 0 if it is empty. */
  #slots: Int32Array = new Int32Array(FIRST_WORDS);

  constructor(budget: Budget) {
    this.#budget = budget;
  }

  /** Returns the memory of a stored key, including its share of the spare capacity. */
  bytesOf(key: number): number {
    return 6 * ((this.#bounds[key + 1] as number) - (this.#bounds[key] as number)) + 32;
  }

  pushWord(word: number): void {
    if (this.#end === this.#words.length) this.#words = grown(this.#words, 0);
    this.#words[this.#end++] = word;
  }

  pushNumber(number: number): void {
    // The addition turns -0 into 0.
    DOUBLE[0] = number + 0;
    this.pushWord(DOUBLE_WORDS[0] as number);
    this.pushWord(DOUBLE_WORDS[1] as number);
  }

  pushBytes(bytes: Uint8Array, start: number, end: number): void {
    const needed = this.#end + ((end - start) >> 2) + 2;
    if (needed > this.#words.length) this.#words = grown(this.#words, needed);
    const words = this.#words;
    let to = this.#end;
    words[to++] = end - start;
    let at = start;
    const view = wordViewOf(bytes);
    for (; at + 4 <= end; at += 4) words[to++] = view === undefined ? i32leAt(bytes, at) : view.getInt32(at, true);
    let last = 0;
    for (; at < end; at++) last = (last << 8) | (bytes[at] as number);
    words[to++] = last;
    this.#end = to;
  }

  /** Ends the new key and returns its number. An unknown key gets the next number with `adds`, and otherwise -1. */
  finish(adds: boolean): number {
    const words = this.#words;
    const bounds = this.#bounds;
    const slots = this.#slots;
    const start = bounds[this.size] as number;
    const end = this.#end;
    this.#end = start;
    let hash = 0;
    for (let i = start; i < end; i++) {
      hash = Math.imul(hash ^ (words[i] as number), 0x9e37_79b1);
      hash ^= hash >>> 15;
    }
    hash = Math.imul(hash, 0x85eb_ca6b);
    hash ^= hash >>> 16;
    const mask = slots.length - 2;
    let slot = (hash << 1) & mask;
    for (let probes = 0; slots[slot + 1] !== 0; slot = (slot + 2) & mask) {
      // Keys that were chosen to collide must not make a slice long.
      if (++probes > ITEM_UNITS) this.#budget.spend(1 + end - start);
      if (slots[slot] !== hash) continue;
      const key = (slots[slot + 1] as number) - 1;
      let other = bounds[key] as number;
      if ((bounds[key + 1] as number) - other !== end - start) continue;
      let at = start;
      while (at < end && words[at] === words[other++]) at++;
      if (at === end) return key;
    }
    return adds ? this.#add(slot, hash, end) : -1;
  }

  #add(slot: number, hash: number, end: number): number {
    this.#slots[slot] = hash;
    this.#slots[slot + 1] = ++this.size;
    if (this.size === this.#bounds.length) this.#bounds = grown(this.#bounds, 0);
    this.#bounds[this.size] = this.#end = end;
    if (4 * this.size > this.#slots.length) this.#rehash();
    return this.size - 1;
  }

  #rehash(): void {
    const old = this.#slots;
    const slots = new Int32Array(takeBuffer(4 * Math.max(512, 2 * old.length)));
    const mask = slots.length - 2;
    let moved = 0;
    for (let from = 0; from < old.length; from += 2) {
      if (old[from + 1] === 0) continue;
      moved++;
      let slot = ((old[from] as number) << 1) & mask;
      while (slots[slot + 1] !== 0) slot = (slot + 2) & mask;
      slots[slot] = old[from] as number;
      slots[slot + 1] = old[from + 1] as number;
    }
    assert(moved === this.size, 'every key has one slot');
    assert(4 * this.size <= slots.length, 'at least half of the slots are empty, so probing ends');
    this.#slots = slots;
    this.#budget.spend(old.length);
    leaveBuffer(old);
  }

  /** Removes all keys. */
  clear(): void {
    assert(this.#end === this.#bounds[this.size], 'no key is unfinished when the table is cleared');
    if (this.size === 0) return;
    for (const words of [this.#words, this.#bounds, this.#slots]) leaveBuffer(words);
    this.#words = new Int32Array(FIRST_WORDS);
    this.#bounds = new Int32Array(FIRST_WORDS);
    this.#slots = new Int32Array(FIRST_WORDS);
    this.size = this.#end = 0;
  }

  /** Returns a word of a stored key. */
  wordOf(key: number, index: number): number {
    return this.#words[(this.#bounds[key] as number) + index] as number;
  }
}

/** Appends the value of a row to the new key of a table. The index is already masked. */
export type KeyWriter = (table: KeyTable, vector: Vector, at: number) => void;

/** The first word of a value is otherwise not negative. */
const NULL_TAG = -1;
const HIGH_UNSIGNED_TAG = 1 << 30;
/** The lowest bits of a time are its type and precision, which do not affect comparisons. */
const TIME_VALUE_MASK = ~15;

const KEY = new CollationKey();
const DECIMAL = new Decimal();

/** A key has the words from the first nonzero one to the last, so it is the same for every layout. */
const writeDecimal: KeyWriter = (table, vector, at) => {
  const { isNegative, intWords, fracWords, words } = vector.decimal(at, DECIMAL);
  let first = 0;
  let end = intWords + fracWords;
  while (end > 0 && words[end - 1] === 0) end--;
  while (first < end && words[first] === 0) first++;
  table.pushWord(Number(isNegative) | ((end - first) << 1) | ((end === 0 ? 0 : WORDS + intWords - first) << 8));
  while (first < end) table.pushWord(words[first++] as number);
};

function valueWriterOf(kind: EvalType, type: FieldType): KeyWriter {
  if (kind === 'Decimal') return writeDecimal;
  if (kind === 'VectorFloat32') {
    return (table, { objects }, at) => {
      table.pushWord((objects[at] as Float32Array).length);
      for (const element of objects[at] as Float32Array) table.pushNumber(element);
    };
  }
  if (kind === 'Json') {
    return (table, { extras, sources, starts, ends }, at) => {
      table.pushWord(extras[at] as number);
      table.pushBytes(sources[at] as Uint8Array, starts[at] as number, ends[at] as number);
    };
  }
  if (kind === 'Bytes') {
    const collation = collationOf(type);
    return (table, { sources, starts, ends }, at) => {
      collation.buildKey(sources[at] as Uint8Array, starts[at] as number, ends[at] as number, KEY, false);
      table.pushBytes(KEY.bytes, KEY.start, KEY.end);
    };
  }
  const highTag = kind === 'Int' && type.isUnsigned ? HIGH_UNSIGNED_TAG : 0;
  return (table, { numbers, extras }, at) => {
    table.pushWord(((extras[at] as number) & TIME_VALUE_MASK) | ((numbers[at] as number) < 0 ? highTag : 0));
    table.pushNumber(numbers[at] as number);
  };
}

/**
 * Values have the same key if they compare as equal, whatever their scale or precision. As in TiKV's groups, JSON values
 * must have the same encoding.
 */
export function keyWriterOf(kind: EvalType, type: FieldType): KeyWriter {
  const write = valueWriterOf(kind, type);
  return (table, vector, at) => (vector.isNull(at) ? table.pushWord(NULL_TAG) : write(table, vector, at));
}
