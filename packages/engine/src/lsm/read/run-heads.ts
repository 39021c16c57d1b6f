/**
 * The current entries of the runs of a merge during one batch, as a linked list in merge order. A head steps through a chunk
 * of decoded entries without its run, which catches up when the batch ends.
 *
 * Each head remembers the length of the prefix that its key shares with the key before it. Of two keys that follow a third,
 * the one that shares more with it comes first, so most steps compare few bytes or none. {@link checkHeads} verifies this.
 */
import { assert, EMPTY_BYTES } from '@tessera/base';
import { commonPrefix, compareRanges } from '../common/coding.ts';
import { type DecodedEntries, FIELDS } from '../common/decoded-entries.ts';
import type { MergeInput } from '../common/internal-iterator.ts';

/** Flipping this bit makes signed words compare like their bytes. */
const SIGN_BIT = 1 << 31;

// HOT
export class RunHead {
  /** Only {@link END} has no run. */
  readonly run: MergeInput | undefined;
  next: RunHead = this;
  /** The length of the prefix that the key shares with that of the head before it, or with the last key if this is the top. */
  common = 0;
  entry = 0;
  keyStart = 0;
  keyLength = 0;
  valueBytes: Uint8Array = EMPTY_BYTES;
  /** The entry with which the chunk ends in the direction of the merge, and the distance from one entry to the next. */
  #last = 0;
  #stride = 0;

  constructor(run: MergeInput | undefined) {
    this.run = run;
  }

  /** Moves to the next entry of the chunk, and returns false if there is none. */
  step(entries: DecodedEntries): boolean {
    const previous = this.entry;
    if (previous === this.#last) return false;
    const entry = previous + this.#stride;
    this.common = entries.common(Math.max(previous, entry));
    this.#moveTo(entries, entry);
    return true;
  }

  /**
   * Moves to the chunk that follows entry `after`, or with -1 to the current entry of the run. Returns false without moving if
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
    this.#moveTo(entries, first);
    const shorter = Math.min(keyLength, this.keyLength);
    this.common = commonPrefix(entries.keyView, keyStart, entries.keyView, this.keyStart, 0, shorter);
    return true;
  }

  #moveTo(entries: DecodedEntries, entry: number): void {
    const keyStart = entries.keyStart(entry);
    this.keyLength = entries.keyEnd(entry) - keyStart;
    this.keyStart = keyStart;
    this.entry = entry;
  }
}

/** The sentinel at the end of every list, which never changes. Its `common` is below any real one, so it always ranks last. */
const END = new RunHead(undefined);
END.common = -1;

/** Returns the top of a new list with a head for each run. The runs have no position until {@link resumeRuns} is called. */
export function rankedHeads(
  runs: readonly MergeInput[],
  entries: DecodedEntries,
  isBackward: boolean,
  most: number,
): RunHead {
  assert(runs.length > 0, 'a merged batch has a run');
  let top = END;
  for (let i = runs.length - 1; i >= 0; i--) {
    const head = new RunHead(runs[i]);
    assert(head.decode(entries, -1, isBackward, most), 'the current entry of a run is loaded');
    // There is no last key yet. Both heads share nothing with an empty one, so `rerank` compares their whole keys.
    if (top !== END) top.common = 0;
    head.next = top;
    top = rerank(head, entries, isBackward);
  }
  return top;
}

/** Moves all runs to the entries of their heads, and lists them in `runs` in merge order. */
export function resumeRuns(top: RunHead, runs: MergeInput[], entries: DecodedEntries): void {
  let count = 0;
  for (let head = top; head !== END; head = head.next) {
    const run = head.run as MergeInput;
    run.resumeAt(entries, head.entry);
    runs[count++] = run;
  }
  assert(count === runs.length, 'every run has one head');
}

// HOT
/** Restores the order of the list after its top has moved, as in an insertion sort, and returns the new top. */
export function rerank(moved: RunHead, entries: DecodedEntries, isBackward: boolean): RunHead {
  const second = moved.next;
  const { keyView } = entries;
  const { keyStart, keyLength } = moved;
  assert(entries.keysEnd + 3 <= entries.keys.length, 'three bytes after every key can be read');
  // The loop looks for the two heads between which `moved` belongs. `common` and `next.common` both refer to the key of
  // `previous`, which at first is the key that `moved` has left. If `moved` shares more with that key, it precedes `next`.
  let previous = moved;
  let next = second;
  let { common } = moved;
  for (; common <= next.common; previous = next, next = next.next) {
    // If `moved` shares less, it follows `next`, and shares as much with `next` as with `previous`.
    if (common < next.common) continue;
    // Otherwise, the bytes after the shared prefix decide. A call of `commonPrefix` would have to read the differing byte again.
    const nextStart = next.keyStart;
    const shorter = Math.min(keyLength, next.keyLength);
    let movedWord = 0;
    let nextWord = 0;
    let commonWithNext = common;
    // The last word may reach three bytes past the end of a key. A difference in those bytes is ignored below.
    for (; commonWithNext < shorter; commonWithNext += 4) {
      movedWord = keyView.getInt32(keyStart + commonWithNext);
      nextWord = keyView.getInt32(nextStart + commonWithNext);
      if (movedWord !== nextWord) break;
    }
    commonWithNext += Math.clz32(movedWord ^ nextWord) >> 3;
    let isLess = (movedWord ^ SIGN_BIT) < (nextWord ^ SIGN_BIT);
    if (commonWithNext >= shorter) {
      commonWithNext = shorter;
      isLess = isLessWithSamePrefix(moved, next, entries);
    }
    if (isLess !== isBackward) {
      // `moved` precedes `next`, whose prefix length must now refer to it.
      next.common = commonWithNext;
      break;
    }
    common = commonWithNext;
  }
  if (previous === moved) return moved;
  moved.common = common;
  moved.next = next;
  previous.next = moved;
  return second;
}

/** Orders two entries whose keys are equal, or of which one is a prefix of the other. A newer version is less. */
function isLessWithSamePrefix(a: RunHead, b: RunHead, entries: DecodedEntries): boolean {
  if (a.keyLength !== b.keyLength) return a.keyLength < b.keyLength;
  return entries.sequence(a.entry) > entries.sequence(b.entry);
}

/**
 * Compares the keys in full, and asserts that the order of the list and every remembered prefix length are right. The last key
 * of the merge is `entries.keys[lastStart, lastEnd)`.
 */
export function checkHeads(
  top: RunHead,
  entries: DecodedEntries,
  isBackward: boolean,
  lastStart: number,
  lastEnd: number,
): void {
  const { keys } = entries;
  let start = lastStart;
  let end = lastEnd;
  for (let head = top, previous = END; head !== END; previous = head, head = head.next) {
    const { keyStart, keyLength } = head;
    const shorter = Math.min(end - start, keyLength);
    let common = 0;
    while (common < shorter && keys[start + common] === keys[keyStart + common]) common++;
    assert(head.common === common, 'a head knows the prefix that it shares with the key before it');
    let order = compareRanges(keys, start, end, keys, keyStart, keyStart + keyLength);
    if (order === 0 && previous !== END) order = entries.sequence(head.entry) - entries.sequence(previous.entry);
    assert(isBackward ? order >= 0 : order <= 0, 'the heads are in merge order');
    start = keyStart;
    end = keyStart + keyLength;
  }
}
