/**
 * Merges sorted runs in internal key order, using a binary heap of their iterators. `top` is on the smallest entry, or
 * on the largest when moving backward, and its fields are read in place.
 *
 * A move that throws a miss can be repeated, because either the top has not moved or the whole seek is redone.
 */
import { BlockMiss } from '../../kv-engine.ts';
import { compareRanges, KIND_DELETE, SEQUENCE_MAX } from '../common/coding.ts';
import type { MergeInput } from '../common/internal-iterator.ts';
import type { Rows } from '../common/rows.ts';
import { orderOf, type SavedKey } from './saved-key.ts';

/** A skip that was interrupted by a miss. */
interface Leap {
  readonly key: Uint8Array;
  readonly sequence: number;
  readonly alone: boolean;
}

// HOT
export class MergingIterator {
  readonly #children: readonly MergeInput[];
  #heap: MergeInput[] = [];
  #backward = false;
  #leap: Leap | undefined;

  constructor(children: readonly MergeInput[]) {
    this.#children = children;
  }

  /** The current entry; undefined past the end. */
  get top(): MergeInput | undefined {
    return this.#heap[0];
  }

  /** The runs that have entries left. A caller that moves them must leave them in merge order, which is also a heap. */
  get runs(): MergeInput[] {
    return this.#heap;
  }

  /** Whether only one run has entries left. */
  get single(): boolean {
    return this.#heap.length === 1;
  }

  /** Whether another run has an older version of the current key. */
  get isTopKeyShared(): boolean {
    const heap = this.#heap;
    for (let i = 1; i < heap.length && i < 3; i++)
      if (orderOf(heap[0] as MergeInput, heap[i] as MergeInput) === 0) return true;
    return false;
  }

  seekToFirst(): void {
    this.#seekAll((child) => child.seekToFirst(), false);
  }

  seekToLast(): void {
    this.#seekAll((child) => child.seekToLast(), true);
  }

  /** Moves to the newest version of the first key >= `key`. */
  seek(key: Uint8Array): void {
    this.#seekAll((child) => child.seek(key, SEQUENCE_MAX), false);
  }

  /** Like {@link seek}, if no run has passed a visible entry at or after `key`. Most runs then need not move. */
  catchUp(key: Uint8Array): void {
    let hasMoved = false;
    for (const child of this.#heap) {
      if (this.#isAt(child, key)) continue;
      child.seek(key, SEQUENCE_MAX);
      hasMoved = true;
    }
    if (hasMoved) this.#heapify(this.#heap);
  }

  /** Moves to the oldest version of the last key < `key`. {@link prev} continues from there. */
  seekBefore(key: Uint8Array): void {
    this.#seekAll((child) => child.seekBefore(key, SEQUENCE_MAX), true);
  }

  /** Limits `rows` to the keys before the next key of any other run. Call it before {@link fillRows}. */
  limitRows(rows: Rows): void {
    const heap = this.#heap;
    for (let i = 1; i < heap.length && i < 3; i++) {
      const { keyBytes, keyStart, keyEnd } = heap[i] as MergeInput;
      rows.limit(keyBytes, keyStart, keyEnd);
    }
  }

  /** Fills `rows` from the top run, which must be before the limit. See `InternalIterator.fillRows` for the result. */
  fillRows(rows: Rows, snapshot: number): boolean {
    const decided = (this.#heap[0] as MergeInput).fillRows(rows, snapshot);
    // The run can only have passed the limit if its current key is unfinished.
    if (!decided && this.#heap.length > 1) this.#siftDown(0);
    return decided;
  }

  /** Requires a preceding forward seek. */
  next(): void {
    const top = this.#heap[0] as MergeInput;
    top.next();
    this.#settle(top);
  }

  /**
   * A fast path for uncompacted point deletes. It skips up to `most` keys whose newest version is a tombstone in the
   * top run and that have at most one older version in another run. Returns the number skipped, or 0 if the caller must
   * proceed entry by entry. If a skipped key has more versions, it is copied to `saved`. Requires a preceding forward
   * seek.
   */
  passDeleted(snapshot: number, most: number, saved: SavedKey): number {
    const heap = this.#heap;
    const top = heap[0] as MergeInput;
    const under = this.#firstBut(top, top);
    const others = under && this.#firstBut(top, under);
    let passed = 0;
    try {
      while (passed < most && top.kind === KIND_DELETE && top.sequence <= snapshot) {
        if (others !== undefined && orderOf(top, others) >= 0) break;
        if (under?.valid === true) {
          const order = orderOf(top, under);
          if (order > 0 || (order === 0 && under.sequence > top.sequence)) break;
          // Advance the older run first, so that the tombstone is still current after a miss.
          if (order === 0) under.next();
          if (order === 0 && under.valid && under.sameKey) break;
        }
        top.next();
        passed++;
        if (!top.valid) break;
        if (!top.sameKey) continue;
        saved.save(top);
        break;
      }
    } finally {
      this.#heapify(heap);
    }
    return passed;
  }

  /** Returns the first run in merge order, excluding the two given runs. */
  #firstBut(one: MergeInput, other: MergeInput): MergeInput | undefined {
    let first: MergeInput | undefined;
    for (const child of this.#heap) {
      if (child !== one && child !== other && (first === undefined || this.#before(child, first))) first = child;
    }
    return first;
  }

  /** Requires a preceding backward seek. */
  prev(): void {
    const top = this.#heap[0] as MergeInput;
    top.prev();
    this.#settle(top);
  }

  /**
   * Skips to `key`, or to just before it when moving backward. It moves all runs, or only the top run if `alone` is
   * set. Parts with entries newer than `sequence` are not skipped (see `InternalIterator.leap`). After a miss, the
   * caller must call {@link endSkip}.
   */
  leap(key: Uint8Array, sequence: number, alone: boolean): void {
    this.#leap = { key, sequence, alone };
    this.endSkip();
  }

  /** Completes a skip that was interrupted by a miss, if there is one. */
  endSkip(): void {
    const leap = this.#leap;
    if (leap === undefined) return;
    const { key, sequence, alone } = leap;
    try {
      if (alone) {
        const top = this.#heap[0] as MergeInput;
        this.#skipWith(top, key, sequence);
        this.#settle(top);
      } else if (sequence < SEQUENCE_MAX) this.#skipAll(key, sequence);
      else if (this.#backward) this.seekBefore(key);
      else this.seek(key);
    } catch (thrown) {
      this.#leap = leap;
      throw thrown;
    }
    this.#leap = undefined;
  }

  #skipWith(child: MergeInput, key: Uint8Array, sequence: number): void {
    if (this.#backward) child.skipBack(key, sequence);
    else child.leap(key, sequence);
  }

  /** Skips in every run that has entries left and has not reached `key`. */
  #skipAll(key: Uint8Array, sequence: number): void {
    let miss: BlockMiss | undefined;
    for (const child of this.#heap) {
      // An invalid run in the heap missed during an earlier attempt.
      if (child.valid && this.#isAt(child, key)) continue;
      try {
        this.#skipWith(child, key, sequence);
      } catch (thrown) {
        miss = joined(miss, thrown);
      }
    }
    if (miss !== undefined) throw miss;
    this.#heapify(this.#heap);
  }

  /** Whether a run has reached `key`: it is at or after the key, or before it when moving backward. */
  #isAt({ keyBytes, keyStart, keyEnd }: MergeInput, key: Uint8Array): boolean {
    return compareRanges(keyBytes, keyStart, keyEnd, key, 0, key.length) >= 0 !== this.#backward;
  }

  /** Seeks in every run, so that one miss lists the missing blocks of all of them. */
  #seekAll(seek: (child: MergeInput) => void, backward: boolean): void {
    let miss: BlockMiss | undefined;
    this.#heap = [];
    this.#leap = undefined;
    this.#backward = backward;
    for (const child of this.#children) {
      try {
        seek(child);
      } catch (thrown) {
        miss = joined(miss, thrown);
      }
    }
    if (miss !== undefined) throw miss;
    this.#heapify(this.#children);
  }

  /** Rebuilds the heap from the runs that have entries left. */
  #heapify(children: readonly MergeInput[]): void {
    this.#heap = children.filter((child) => child.valid);
    for (let i = (this.#heap.length >>> 1) - 1; i >= 0; i--) this.#siftDown(i);
  }

  /** Restores the heap order after the top has moved. */
  #settle(top: MergeInput): void {
    const heap = this.#heap;
    if (!top.valid) {
      const last = heap.pop() as MergeInput;
      if (heap.length === 0) return;
      heap[0] = last;
    }
    if (heap.length > 1) this.#siftDown(0);
  }

  #siftDown(from: number): void {
    const heap = this.#heap;
    const size = heap.length;
    const item = heap[from] as MergeInput;
    let at = from;
    for (;;) {
      let child = at * 2 + 1;
      if (child >= size) break;
      if (child + 1 < size && this.#before(heap[child + 1] as MergeInput, heap[child] as MergeInput)) child++;
      if (!this.#before(heap[child] as MergeInput, item)) break;
      heap[at] = heap[child] as MergeInput;
      at = child;
    }
    heap[at] = item;
  }

  #before(a: MergeInput, b: MergeInput): boolean {
    const order = orderOf(a, b);
    if (order !== 0) return this.#backward ? order > 0 : order < 0;
    return this.#backward ? a.sequence < b.sequence : a.sequence > b.sequence;
  }
}

/** Combines two misses into one. */
function joined(miss: BlockMiss | undefined, thrown: unknown): BlockMiss {
  if (!(thrown instanceof BlockMiss)) throw thrown;
  return miss === undefined ? thrown : new BlockMiss(miss.snapshot, [...miss.blocks, ...thrown.blocks]);
}
