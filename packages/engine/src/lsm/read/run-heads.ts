/**
 * The current entries of the runs of a merge during one batch, as a list in merge order.
 *
 * Each head knows the length of the prefix that its key shares with the key before it. Of two keys, the one that shares more
 * with the last key comes first, so most steps compare few bytes or none. Those bytes are never in the prefix that an entry
 * shares with its predecessor in a block. A head therefore moves forward through a block without rebuilding keys, and
 * without its run, which catches up when the batch ends.
 */
import { assert, EMPTY_BYTES, viewOf } from '@tessera/base';
import { copyWords, KIND_PUT, sequenceOf, TRAILER_BYTES } from '../common/coding.ts';
import type { MergeInput } from '../common/internal-iterator.ts';
import { commonPrefix } from './saved-key.ts';

const EMPTY_VIEW = viewOf(EMPTY_BYTES);
const SIGN = 1 << 31;
export const PIECE_BYTES = 32;

// HOT
/**
 * Like `copyWords`, but both buffers need {@link PIECE_BYTES} of padding. The loop then runs once or twice for most keys,
 * whose lengths a branch predictor cannot guess.
 */
export function copyPieces(target: DataView, to: number, source: DataView, from: number, length: number): void {
  for (let i = 0; i < length; i += PIECE_BYTES) {
    target.setBigInt64(to + i, source.getBigInt64(from + i, true), true);
    target.setBigInt64(to + i + 8, source.getBigInt64(from + i + 8, true), true);
    target.setBigInt64(to + i + 16, source.getBigInt64(from + i + 16, true), true);
    target.setBigInt64(to + i + 24, source.getBigInt64(from + i + 24, true), true);
  }
}

// HOT
export class RunHead {
  run: MergeInput | undefined;
  next: RunHead | undefined;
  /** The length of the prefix that the key shares with that of the head before it, or with the last key if this is the top. */
  common = 0;
  /** Byte `i` of the key is at `keyStart + i`, for every `i` from the prefix that it shares with the last key on. */
  keyView: DataView = EMPTY_VIEW;
  keyStart = 0;
  keyLength = 0;
  kind = 0;
  sequence = 0;
  valueBytes: Uint8Array = EMPTY_BYTES;
  valueStart = 0;
  valueEnd = 0;
  /** An offset up to which `keyView` can be read. */
  #readableEnd = 0;
  #block: DataView = EMPTY_VIEW;
  #entriesEnd = 0;
  #globalSequence = 0;
  /** The offset of the entry in its block, or -1 if the run is on this entry too. */
  #at = -1;

  /** Takes the current entry of a run. */
  load(run: MergeInput): void {
    this.keyView = run.keyView;
    this.#readableEnd = run.keyBytes.length;
    this.keyStart = run.keyStart;
    this.keyLength = run.keyEnd - run.keyStart;
    this.kind = run.kind;
    this.sequence = run.sequence;
    this.valueStart = run.valueStart;
    this.valueEnd = run.valueEnd;
    this.#at = -1;
    if (this.valueBytes === run.valueBytes && this.run === run) return;
    this.run = run;
    this.valueBytes = run.valueBytes;
    this.#block = run.valueView;
    this.#entriesEnd = run.entriesEnd;
    this.#globalSequence = run.globalSequence;
  }

  /**
   * Moves to the next entry of the block, and returns false if there is none or it is unusual. The key that it leaves is at
   * `last` in `keys`.
   */
  stepInBlock(keys: DataView, last: number): boolean {
    const at = this.valueEnd;
    const end = this.#entriesEnd;
    if (at + 4 > end) return false;
    const block = this.#block;
    const header = block.getInt32(at, true);
    const shared = header & 0xff;
    // The length of a value has one or two bytes. They alternate unpredictably, so this avoids a branch.
    const extra = (header >> 23) & 1;
    const keyStart = at + 3 + extra - shared;
    const keyLength = shared + ((header >> 8) & 0xff) - TRAILER_BYTES;
    const valueStart = keyStart + keyLength + TRAILER_BYTES;
    const valueEnd = valueStart + (((header >> 16) & 0x7f) | (((header >> 24) << 7) & -extra));
    const shorter = Math.min(keyLength, this.keyLength);
    if ((header & (0x8080 | (extra << 31))) !== 0 || shared > shorter || valueEnd > end) return false;
    const low = block.getInt32(valueStart - 8, true);
    if ((low & 0xff) > KIND_PUT) return false;
    this.common = commonPrefix(keys, last, block, keyStart, shared, shorter);
    if (this.#at < 0) {
      this.keyView = block;
      this.#readableEnd = end;
    }
    this.#at = at;
    this.keyStart = keyStart;
    this.keyLength = keyLength;
    this.kind = low & 0xff;
    this.sequence =
      this.#globalSequence > 0 ? this.#globalSequence : sequenceOf(low, block.getInt32(valueStart - 4, true));
    this.valueStart = valueStart;
    this.valueEnd = valueEnd;
    return true;
  }

  /** Writes the key from offset `from` on to its place at `start` in `keys`, which needs {@link PIECE_BYTES} of padding. */
  copyKey(keys: DataView, start: number, from: number): void {
    const { keyView, keyStart, keyLength } = this;
    if (keyStart + keyLength + PIECE_BYTES > this.#readableEnd)
      copyWords(keys, start + from, keyView, keyStart + from, keyLength - from);
    else copyPieces(keys, start + from, keyView, keyStart + from, keyLength - from);
  }

  /** Moves the run to the entry of this head, and returns it. The last key of the merge is at `last` in `keys`. */
  settle(keys: DataView, last: number): MergeInput {
    const { run } = this;
    assert(run !== undefined, 'a head is used within its batch');
    if (this.#at >= 0) run.resumeAt?.(this.#at, keys, last);
    this.#at = -1;
    return run;
  }

  /** A spare head must not keep a block or a memtable alive. */
  clear(): void {
    this.run = this.next = undefined;
    this.keyView = this.#block = EMPTY_VIEW;
    this.valueBytes = EMPTY_BYTES;
  }
}

/** All merges share the heads, because they are used within one synchronous call. */
const heads: RunHead[] = [];

/** Returns the top of a list with a head for each run. It must be passed to {@link releaseHeads}. */
export function rankedHeads(runs: readonly MergeInput[], isBackward: boolean): RunHead | undefined {
  let top: RunHead | undefined;
  for (let i = runs.length - 1; i >= 0; i--) {
    while (heads.length <= i) heads.push(new RunHead());
    const head = heads[i] as RunHead;
    head.load(runs[i] as MergeInput);
    // Relative to an empty key, all heads have the same rank.
    head.common = 0;
    if (top !== undefined) top.common = 0;
    head.next = top;
    top = rerank(head, isBackward);
  }
  return top;
}

/** Moves all runs to the entries of their heads, and lists them in `runs` in merge order. */
export function releaseHeads(top: RunHead | undefined, runs: MergeInput[], keys: DataView, last: number): void {
  let count = 0;
  for (let head = top; head !== undefined; head = head.next) runs[count++] = head.settle(keys, last);
  for (let i = 0; i < runs.length; i++) (heads[i] as RunHead).clear();
  while (runs.length > count) runs.pop();
}

// HOT
/** Restores the order of the list after its top has moved, and returns the new top. */
export function rerank(moved: RunHead, isBackward: boolean): RunHead {
  const second = moved.next;
  let known = moved.common;
  let before: RunHead | undefined;
  let after = second;
  for (; after !== undefined && known <= after.common; after = after.next) {
    if (known === after.common) {
      const { keyView, keyStart, keyLength } = moved;
      const shorter = Math.min(keyLength, after.keyLength);
      let own = 0;
      let other = 0;
      let between = known;
      for (; between < shorter; between += 4) {
        own = keyView.getInt32(keyStart + between);
        other = after.keyView.getInt32(after.keyStart + between);
        if (own !== other) break;
      }
      between = Math.min(shorter, between + (Math.clz32(own ^ other) >> 3));
      let isLess = (own ^ SIGN) < (other ^ SIGN);
      if (between === shorter)
        isLess = keyLength === after.keyLength ? moved.sequence > after.sequence : keyLength < after.keyLength;
      if (isLess !== isBackward) {
        after.common = between;
        break;
      }
      known = between;
    }
    before = after;
  }
  if (before === undefined) return moved;
  moved.common = known;
  moved.next = after;
  before.next = moved;
  return second as RunHead;
}
