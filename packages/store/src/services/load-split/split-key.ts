/**
 * Chooses the split key of a read-hot region: a key that has about equally many sampled reads on each side, and that
 * few of the read ranges contain (see TiKV's `split_controller.rs`). There is no such key if all reads are for a single
 * key.
 */
import { compareBytes, isBeforeEnd, type KeySpan, type Prng } from '@tessera/base';

/**
 * The range of one read, in region key encoding. An empty end is unbounded. For a point read, both bounds are the key.
 */
export type ReadRange = KeySpan;

export interface SplitScores {
  /** The imbalance at which a key is rejected. 0 means an even split, and 1 means that all reads are on one side. */
  readonly balanceMax: number;
  /** A key is rejected if at least this share of the reads would span both new regions. */
  readonly containedMax: number;
  /** The number of reads whose bounds are tried as the split key. */
  readonly tried: number;
}

/** Returns undefined if no key is good enough. */
export function chooseSplitKey(reads: readonly ReadRange[], scores: SplitScores, random: Prng): Uint8Array | undefined {
  let best: Uint8Array | undefined;
  let bestScore = Number.POSITIVE_INFINITY;
  for (const key of candidates(reads, scores.tried, random)) {
    const { balance, contained } = rate(key, reads);
    if (balance >= scores.balanceMax || contained >= scores.containedMax || balance + contained >= bestScore) continue;
    best = key;
    bestScore = balance + contained;
  }
  return best;
}

/** Returns the distinct bounds of `count` randomly chosen reads. */
function candidates(reads: readonly ReadRange[], count: number, random: Prng): Uint8Array[] {
  const left = [...reads];
  const keys: Uint8Array[] = [];
  for (let i = 0; i < count && left.length > 0; i++) {
    const at = random.int(0, left.length - 1);
    const { start, end } = left[at] as ReadRange;
    left[at] = left[left.length - 1] as ReadRange;
    left.pop();
    keys.push(start, end);
  }
  keys.sort(compareBytes);
  return keys.filter((key, i) => key.length > 0 && (i === 0 || compareBytes(key, keys[i - 1] as Uint8Array) !== 0));
}

function rate(key: Uint8Array, reads: readonly ReadRange[]): { readonly balance: number; readonly contained: number } {
  let left = 0;
  let right = 0;
  for (const { start, end } of reads) {
    if (compareBytes(key, start) <= 0) right++;
    else if (!isBeforeEnd(key, end)) left++;
  }
  if (left + right === 0) return { balance: 1, contained: 1 };
  return { balance: Math.abs(left - right) / (left + right), contained: 1 - (left + right) / reads.length };
}
