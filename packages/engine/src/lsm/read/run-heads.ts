/**
 * The current entries of the runs of a merge during one batch, as a list in merge order. A head steps through a stretch of
 * decoded entries without its run, which catches up when the batch ends.
 *
 * Each head knows the length of the prefix that its key shares with the key before it. Of two keys, the one that shares more
 * with the last key comes first, so most steps compare few bytes or none.
 */
import { EMPTY_BYTES } from '@tessera/base';
import { commonPrefix } from '../common/coding.ts';
import { type DecodedEntries, FIELDS } from '../common/decoded-entries.ts';
import type { MergeInput } from '../common/internal-iterator.ts';

const SIGN = 1 << 31;

// HOT
export class RunHead {
  run: MergeInput | undefined;
  /** The list ends with {@link END}. */
  next: RunHead = this;
  /** The length of the prefix that the key shares with that of the head before it, or with the last key if this is the top. */
  common = 0;
  entry = 0;
  keyStart = 0;
  keyLength = 0;
  valueBytes: Uint8Array = EMPTY_BYTES;
  /** The entry with which the stretch ends in the direction of the merge, and the distance from one entry to the next. */
  #last = 0;
  #stride = 0;

  /** Moves to the next entry of the stretch, and returns false if there is none. */
  step(entries: DecodedEntries): boolean {
    const left = this.entry;
    if (left === this.#last) return false;
    const entry = left + this.#stride;
    this.common = entries.common(Math.max(left, entry));
    this.#stand(entries, entry);
    return true;
  }

  /**
   * Moves to the stretch that follows entry `after`, or with -1 to the current entry of the run. Returns false without moving if
   * the run has ended or would need a load.
   */
  decode(entries: DecodedEntries, after: number, isBackward: boolean, most: number): boolean {
    const run = this.run as MergeInput;
    const { keyStart, keyLength } = this;
    const begin = entries.end;
    const first = run.decode(entries, after, isBackward, most);
    if (first < 0) return false;
    this.#last = first === begin ? entries.end - FIELDS : begin;
    this.#stride = first === begin ? FIELDS : -FIELDS;
    this.valueBytes = run.valueBytes;
    this.#stand(entries, first);
    const shorter = after < 0 ? 0 : Math.min(keyLength, this.keyLength);
    this.common = commonPrefix(entries.keyView, keyStart, entries.keyView, this.keyStart, 0, shorter);
    return true;
  }

  #stand(entries: DecodedEntries, entry: number): void {
    const keyStart = entries.keyStart(entry);
    this.keyLength = entries.keyEnd(entry) - keyStart;
    this.keyStart = keyStart;
    this.entry = entry;
  }
}

/** The end of every list. No key shares a shorter prefix, so it ranks last without a check. */
const END = new RunHead();
END.common = -1;

/** All merges share the heads, because they are used within one synchronous call. */
const heads: RunHead[] = [];

/** Returns the top of a list with a head for each run, of which there must be one. It must be passed to {@link releaseHeads}. */
export function rankedHeads(
  runs: readonly MergeInput[],
  entries: DecodedEntries,
  isBackward: boolean,
  most: number,
): RunHead {
  let top = END;
  for (let i = runs.length - 1; i >= 0; i--) {
    while (heads.length <= i) heads.push(new RunHead());
    const head = heads[i] as RunHead;
    head.run = runs[i];
    head.decode(entries, -1, isBackward, most);
    // Relative to an empty key, all heads have the same rank.
    if (top !== END) top.common = 0;
    head.next = top;
    top = rerank(head, entries, isBackward);
  }
  return top;
}

/** Moves all runs to the entries of their heads, and lists them in `runs` in merge order. */
export function releaseHeads(top: RunHead, runs: MergeInput[], entries: DecodedEntries): void {
  for (let head = top, i = 0; head !== END; head = head.next) {
    const run = head.run as MergeInput;
    run.resumeAt(entries, head.entry);
    runs[i++] = run;
    // A spare head must not keep a block or a memtable alive.
    head.run = undefined;
    head.valueBytes = EMPTY_BYTES;
  }
}

// HOT
/** Restores the order of the list after its top has moved, and returns the new top. */
export function rerank(moved: RunHead, entries: DecodedEntries, isBackward: boolean): RunHead {
  const second = moved.next;
  const { keyView } = entries;
  const { keyStart, keyLength } = moved;
  let known = moved.common;
  let before = moved;
  let after = second;
  for (; known <= after.common; after = after.next) {
    if (known === after.common) {
      const otherStart = after.keyStart;
      const shorter = Math.min(keyLength, after.keyLength);
      let own = 0;
      let other = 0;
      let between = known;
      for (; between < shorter; between += 4) {
        own = keyView.getInt32(keyStart + between);
        other = keyView.getInt32(otherStart + between);
        if (own !== other) break;
      }
      between += Math.clz32(own ^ other) >> 3;
      let isLess = (own ^ SIGN) < (other ^ SIGN);
      if (between >= shorter) {
        between = shorter;
        isLess = isBeforeWithSamePrefix(moved, after, entries);
      }
      if (isLess !== isBackward) {
        after.common = between;
        break;
      }
      known = between;
    }
    before = after;
  }
  if (before === moved) return moved;
  moved.common = known;
  moved.next = after;
  before.next = moved;
  return second;
}

function isBeforeWithSamePrefix(a: RunHead, b: RunHead, entries: DecodedEntries): boolean {
  if (a.keyLength !== b.keyLength) return a.keyLength < b.keyLength;
  return entries.sequence(a.entry) > entries.sequence(b.entry);
}
