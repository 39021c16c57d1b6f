/**
 * Merges the runs of a flush or compaction in internal key order. It is a tree of losers (Knuth, TAOCP 5.4.1) with
 * offset-value coding (Graefe 2006).
 *
 * Every run's current key sorts after the last output key, so the key that shares a longer prefix with that key is the
 * smaller one. Bytes are compared only if two prefixes have equal length, and only after the prefix. The runs know
 * these lengths already, because blocks are prefix-compressed.
 *
 * The merge only moves forward. A move that throws a miss can be retried.
 */
import { assert, latin1 } from '@tessera/base';
import { compareRanges } from '../common/coding.ts';
import type { MergeInput } from '../common/internal-iterator.ts';
import { checksInvariants } from '../common/invariants.ts';

// HOT
export class LoserTree {
  readonly #inputs: readonly MergeInput[];
  /** For each input, the length of the prefix that its key shares with the last winner's. */
  readonly #common: Int32Array;
  /**
   * Node 0 holds the winner, and every other node holds the loser of its match. The children of node `i` are `2i` and
   * `2i + 1`. Indexes past the last node denote inputs.
   */
  readonly #nodes: Int32Array;
  /** The number of inputs that have been positioned on their first entry. */
  #ready = 0;

  constructor(inputs: readonly MergeInput[]) {
    this.#inputs = inputs;
    this.#common = new Int32Array(inputs.length);
    this.#nodes = new Int32Array(inputs.length);
  }

  /** The current entry; undefined past the end. */
  get top(): MergeInput | undefined {
    const top = this.#inputs[this.#nodes[0] as number];
    return top?.valid === true ? top : undefined;
  }

  /**
   * The length of the prefix that the current key shares with the previous entry's. It is the whole length if the keys
   * are equal.
   */
  get common(): number {
    return this.#common[this.#nodes[0] as number] as number;
  }

  seekToFirst(): void {
    const inputs = this.#inputs;
    for (; this.#ready < inputs.length; this.#ready++) (inputs[this.#ready] as MergeInput).seekToFirst();
    if (inputs.length > 0) this.#nodes[0] = this.#winnerBelow(1);
  }

  next(): void {
    const nodes = this.#nodes;
    let place = nodes[0] as number;
    const input = this.#inputs[place] as MergeInput;
    const lastKey = checksInvariants ? latin1(input.keyBytes, input.keyStart, input.keyEnd) : undefined;
    input.next();
    if (input.valid) this.#common[place] = input.common;
    for (let at = (place + nodes.length) >>> 1; at > 0; at >>>= 1) {
      const other = nodes[at] as number;
      if (!this.#isBefore(other, place)) continue;
      nodes[at] = place;
      place = other;
    }
    nodes[0] = place;
    if (lastKey !== undefined) this.#checkWinner(lastKey);
  }

  /** Compares the keys in full, and asserts that the winner and its remembered prefix length are right. */
  #checkWinner(lastKey: string): void {
    const { top } = this;
    if (top === undefined) return;
    const { keyBytes, keyStart, keyEnd } = top;
    let common = 0;
    while (keyStart + common < keyEnd && keyBytes[keyStart + common] === lastKey.charCodeAt(common)) common++;
    assert(this.common === common, 'the winner knows the prefix that it shares with the last key');
    for (const other of this.#inputs) {
      if (other === top || !other.valid) continue;
      const order = compareRanges(keyBytes, keyStart, keyEnd, other.keyBytes, other.keyStart, other.keyEnd);
      assert(order < 0 || (order === 0 && top.sequence >= other.sequence), 'the winner is the smallest entry');
    }
  }

  /** Plays the matches from node `at` down. */
  #winnerBelow(at: number): number {
    const size = this.#nodes.length;
    if (at >= size) return at - size;
    const left = this.#winnerBelow(2 * at);
    const right = this.#winnerBelow(2 * at + 1);
    const leftWins = this.#isBefore(left, right);
    this.#nodes[at] = leftWins ? right : left;
    return leftWins ? left : right;
  }

  /**
   * Whether input `a` sorts before input `b`. Afterwards, the loser's shared prefix length is relative to the winner.
   */
  #isBefore(a: number, b: number): boolean {
    const left = this.#inputs[a] as MergeInput;
    const right = this.#inputs[b] as MergeInput;
    if (!left.valid || !right.valid) return left.valid;
    const common = this.#common;
    let i = common[a] as number;
    if (i !== common[b]) return i > (common[b] as number);
    const { keyBytes, keyStart } = left;
    const { keyBytes: otherBytes, keyStart: otherStart } = right;
    const length = left.keyEnd - keyStart;
    const otherLength = right.keyEnd - otherStart;
    const limit = Math.min(length, otherLength);
    while (i < limit && keyBytes[keyStart + i] === otherBytes[otherStart + i]) i++;
    let before: boolean;
    if (i < limit) before = (keyBytes[keyStart + i] as number) < (otherBytes[otherStart + i] as number);
    else before = length === otherLength ? left.sequence > right.sequence : length < otherLength;
    common[before ? b : a] = i;
    return before;
  }
}
