/**
 * Iterates over a {@link FrozenRange} for one snapshot. Each key has a single entry: the version that the snapshot sees or,
 * if it sees none, one that the merge skips.
 */
import { compareRanges, KIND_PUT, TRAILER_BYTES } from '../common/coding.ts';
import type { DecodedEntries } from '../common/decoded-entries.ts';
import type { MergeInput } from '../common/internal-iterator.ts';
import type { Rows } from '../common/rows.ts';
import { type FrozenRange, PART_SHIFT, positionOf, versionOf } from './frozen-range.ts';
import type { Memtable } from './memtable.ts';
import { headerOf, KIND_MASK, keyEndOf, SEQUENCE_HIGH, SEQUENCE_LOW, VALUE_LENGTH } from './memtable-entries.ts';
import { FILL_STEPS_MAX } from './memtable-iterator.ts';
import { AGE_MAX } from './memtable-tree.ts';

const PART_MASK = (1 << PART_SHIFT) - 1;

// HOT
export class FrozenIterator implements MergeInput {
  valid = false;
  keyBytes: Uint8Array;
  keyStart = 0;
  keyEnd = 0;
  sameKey = false;
  sequence = 0;
  kind = 0;
  valueBytes: Uint8Array;
  valueStart = 0;
  valueEnd = 0;
  readonly keyView: DataView;
  readonly valueView: DataView;
  readonly #memtable: Memtable;
  readonly #range: FrozenRange;
  readonly #snapshot: number;
  #at = 0;

  constructor(memtable: Memtable, range: FrozenRange, snapshot: number) {
    this.#memtable = memtable;
    this.#range = range;
    this.#snapshot = snapshot;
    this.keyBytes = memtable.bytes;
    this.valueBytes = memtable.bytes;
    this.keyView = memtable.view;
    this.valueView = memtable.view;
  }

  get common(): number {
    return this.#memtable.tree.commonBytes(this.#range.keys[this.#at - 1] as number, this.keyStart);
  }

  get newestSequence(): number {
    return this.#newestAround(this.#at);
  }

  seekToFirst(): void {
    this.#enter(0);
  }

  seekToLast(): void {
    this.#enter(this.#range.keys.length - 1);
  }

  seek(key: Uint8Array, sequence: number): void {
    this.#enter(this.#positionOf(key));
    if (!this.valid || this.sequence <= sequence) return;
    if (compareRanges(this.keyBytes, this.keyStart, this.keyEnd, key, 0, key.length) === 0) this.next();
  }

  seekBefore(key: Uint8Array, sequence: number): void {
    this.seek(key, sequence);
    this.prev();
  }

  next(): void {
    this.#enter(this.#at + 1);
  }

  prev(): void {
    this.#enter(this.#at - 1);
  }

  leap(key: Uint8Array, sequence: number): void {
    const target = this.#positionOf(key);
    let at = this.#at;
    while (at < target && this.#newestAround(at) <= sequence) at = Math.min(target, (at | PART_MASK) + 1);
    this.#enter(at);
  }

  skipBack(key: Uint8Array, sequence: number): void {
    const target = this.#positionOf(key) - 1;
    let at = this.#at;
    while (at > target && this.#newestAround(at) <= sequence) at = Math.max(target, (at & ~PART_MASK) - 1);
    this.#enter(at);
  }

  fillRows(rows: Rows, snapshot: number): boolean {
    const { keys } = this.#range;
    const { bytes, words } = this.#memtable;
    const { max, deletedBelow } = rows;
    const last = Math.min(keys.length - 1, this.#at + FILL_STEPS_MAX);
    rows.keyBytes = bytes;
    rows.push(this.keyStart, this.keyEnd, bytes, this.valueStart, this.valueEnd);
    let partEnd = this.#at;
    let isLimitNear = true;
    while (rows.end < max && this.#at < last) {
      if (this.#at === partEnd) {
        partEnd = Math.min(last, partEnd + PART_MASK);
        isLimitNear = rows.isBeyond(bytes, keys[partEnd] as number, keyEndOf(words, keys[partEnd] as number));
      }
      this.#enter(this.#at + 1);
      if (isLimitNear && rows.isBeyond(bytes, this.keyStart, this.keyEnd)) return false;
      if (this.sequence < deletedBelow) return false;
      if (this.sequence <= snapshot && this.kind === KIND_PUT)
        rows.push(this.keyStart, this.keyEnd, bytes, this.valueStart, this.valueEnd);
    }
    return this.sequence <= snapshot;
  }

  /** The position of an entry is its index in the range. */
  decode(into: DecodedEntries, after: number, isBackward: boolean, most: number): number {
    const range = this.#range;
    const { keys } = range;
    const { words, view, tree } = this.#memtable;
    const step = isBackward ? -1 : 1;
    const from = after < 0 ? this.#at : into.position(after) + step;
    const count = Math.min(most, isBackward ? from + 1 : keys.length - from);
    if (count <= 0) return -1;
    into.reserve(count);
    const first = into.end;
    const common = tree.commonBytes(keys[from] as number, keys[from + (count - 1) * step] as number);
    let bytes = 0;
    for (let i = 0, at = from; i < count; i++, at += step) {
      const key = keys[at] as number;
      const version = versionOf(range, words, key, this.#snapshot);
      const header = headerOf(version);
      const flags = words[header] as number;
      const low = words[header + SEQUENCE_LOW] as number;
      const high = ((words[header + SEQUENCE_HIGH] as number) << 8) | (low >>> 24);
      const keyEnd = keyEndOf(words, key);
      const valueStart = version + (flags >>> 4);
      const valueEnd = valueStart + (words[header + VALUE_LENGTH] as number);
      const shared = i === 0 ? 0 : common;
      into.add(shared, key + shared, keyEnd, valueStart, valueEnd, at, (low << 8) | (flags & KIND_MASK), high);
      bytes += keyEnd - key + TRAILER_BYTES;
    }
    into.rebuildKeys(view, first, bytes, 0, 0);
    return first;
  }

  resumeAt(entries: DecodedEntries, entry: number): void {
    this.#enter(entries.position(entry));
  }

  #positionOf(key: Uint8Array): number {
    return positionOf(this.#range, this.keyBytes, this.#memtable.words, key);
  }

  #newestAround(at: number): number {
    const { firstSequence, lastSequence } = this.#memtable;
    const age = this.#range.ages[at >> PART_SHIFT] ?? AGE_MAX;
    return age === AGE_MAX ? lastSequence : firstSequence + age;
  }

  #enter(at: number): void {
    const range = this.#range;
    this.#at = at;
    this.valid = at >= 0 && at < range.keys.length;
    if (!this.valid) return;
    const memtable = this.#memtable;
    const { words } = memtable;
    const key = range.keys[at] as number;
    const version = versionOf(range, words, key, this.#snapshot);
    this.keyStart = key;
    this.keyEnd = keyEndOf(words, key);
    this.valueStart = memtable.valueAt(version);
    this.valueEnd = this.valueStart + (words[headerOf(version) + VALUE_LENGTH] as number);
    this.kind = memtable.kind(version);
    this.sequence = memtable.sequence(version);
  }
}
