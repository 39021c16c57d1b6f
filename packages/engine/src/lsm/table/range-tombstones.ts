/**
 * Range deletions stored as disjoint fragments. `[bounds[i], bounds[i + 1])` is deleted at each sequence number in
 * `sequences[i]`, which is ascending and may be empty. A lookup is one binary search. Keys are latin1 strings.
 */
import { upperBound } from '@tessera/base';
import { SEQUENCE_MAX } from '../common/coding.ts';
import type { KeyBounds } from './key-bounds.ts';

export class RangeTombstones {
  readonly #bounds: string[] = [];
  readonly #sequences: number[][] = [];
  /** The fragment of the last lookup. It is tried first, because keys usually arrive in order. */
  #last = 0;
  /** The sequence number of the newest range deletion. Newer entries cannot be covered. */
  newest = 0;

  get empty(): boolean {
    return this.#bounds.length === 0;
  }

  add(start: string, end: string, sequence: number): void {
    if (start >= end) return;
    this.newest = Math.max(this.newest, sequence);
    const from = this.#cut(start);
    const to = this.#cut(end);
    for (let i = from; i < to; i++) {
      const list = this.#sequences[i] as number[];
      let at = list.length;
      while (at > 0 && (list[at - 1] as number) > sequence) at--;
      if (list[at - 1] !== sequence) list.splice(at, 0, sequence);
    }
  }

  addAll(other: RangeTombstones): void {
    other.each('', undefined, (start, end, sequences) => {
      for (const sequence of sequences) this.add(start, end, sequence);
    });
  }

  /** Returns the sequence number of the newest deletion of `key` that is visible at `snapshot`, or 0. */
  cover(key: string, snapshot: number): number {
    const at = this.#find(key);
    if (at < 0) return 0;
    const list = this.#sequences[at] as number[];
    for (let i = list.length - 1; i >= 0; i--) {
      const sequence = list[i] as number;
      if (sequence <= snapshot) return sequence;
    }
    return 0;
  }

  /** Whether range deletions newer than `sequence` cover the whole range. */
  coversAll({ smallest, largest, largestExclusive }: KeyBounds, sequence: number): boolean {
    const end = this.reach(smallest, sequence, SEQUENCE_MAX, 1);
    return end !== undefined && (end > largest || (largestExclusive && end === largest));
  }

  /**
   * Finds the contiguous range around `key` that is covered by deletions newer than `sequence` and visible at
   * `snapshot`. Returns its exclusive end, or its start if `step` is -1. Returns undefined if `key` is not covered.
   */
  reach(key: string, sequence: number, snapshot: number, step: 1 | -1): string | undefined {
    let at = this.#find(key);
    if (!this.#isDeleted(at, sequence, snapshot)) return undefined;
    while (this.#isDeleted(at + step, sequence, snapshot)) at += step;
    return this.#bounds[step === 1 ? at + 1 : at];
  }

  #isDeleted(fragment: number, sequence: number, snapshot: number): boolean {
    const list = this.#sequences[fragment];
    if (list === undefined) return false;
    for (let i = list.length - 1; i >= 0 && (list[i] as number) > sequence; i--) {
      if ((list[i] as number) <= snapshot) return true;
    }
    return false;
  }

  /** Returns the first fragment boundary after `key`, or undefined if there is none. */
  boundAfter(key: string): string | undefined {
    return this.#bounds[this.#find(key) + 1];
  }

  /** Returns the last fragment boundary at or before `key`, or undefined if there is none. */
  boundAtOrBefore(key: string): string | undefined {
    const at = this.#find(key);
    return at < 0 ? undefined : this.#bounds[at];
  }

  /** Calls `callback` for each deleted fragment in order, clipped to `[lower, upper)`. */
  each(
    lower: string,
    upper: string | undefined,
    callback: (start: string, end: string, sequences: readonly number[]) => void,
  ): void {
    if (upper !== undefined && lower >= upper) return;
    for (let i = Math.max(0, this.#find(lower)); i + 1 < this.#bounds.length; i++) {
      const sequences = this.#sequences[i] as number[];
      const start = this.#bounds[i] as string;
      const end = this.#bounds[i + 1] as string;
      if (upper !== undefined && start >= upper) return;
      if (sequences.length === 0 || end <= lower) continue;
      callback(start < lower ? lower : start, upper !== undefined && end > upper ? upper : end, sequences);
    }
  }

  /** Index of the fragment that holds `key`, -1 before the first. */
  #find(key: string): number {
    const bounds = this.#bounds;
    const last = this.#last;
    if (last < bounds.length && (bounds[last] as string) <= key) {
      const next = bounds[last + 1];
      if (next === undefined || key < next) return last;
    }
    const index = upperBound(bounds, key) - 1;
    this.#last = Math.max(index, 0);
    return index;
  }

  /** Splits a fragment at `key` if necessary, and returns the index of that bound. */
  #cut(key: string): number {
    const at = this.#find(key);
    if (at >= 0 && this.#bounds[at] === key) return at;
    this.#bounds.splice(at + 1, 0, key);
    this.#sequences.splice(at + 1, 0, at < 0 ? [] : (this.#sequences[at] as number[]).slice());
    return at + 1;
  }
}

export type Tombstone = readonly [start: string, end: string, sequence: number];
