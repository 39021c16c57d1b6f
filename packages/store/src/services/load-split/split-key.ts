/**
 * Finds the keys at which a region's load can be divided, with the scores of TiKV's `split_controller.rs`. There is no
 * such key if the load is on a single key, or follows the end of the data as appends do.
 */
import { compareBytes, isBeforeEnd, type KeySpan } from '@tessera/base';

/**
 * A sample of the load, in region key encoding. For a key that was read or written, both bounds are that key. A longer
 * range represents the fixed cost of a scan, which both parts have after a split. An empty end is unbounded.
 */
export type ReadRange = KeySpan;

export interface SplitScores {
  /** The imbalance at which a key is rejected. 0 means an even split, and 1 means that all samples are on one side. */
  readonly balanceMax: number;
  /** A key is rejected if at least this share of the samples would span both new regions. */
  readonly containedMax: number;
  /** Returns the nearest key at which the region may be split, if there is one. */
  fit(key: Uint8Array): Uint8Array | undefined;
}

export interface SplitPoint {
  readonly key: Uint8Array;
  /** The share of the load that is before the key. */
  readonly share: number;
}

/** The candidates divide the samples into this many parts. A few hundred samples do not resolve smaller ones. */
const PARTS = 24;

/**
 * Returns the acceptable keys in ascending order. The candidates come from the older half of the samples, and must also
 * divide the newer half.
 */
export function findSplitPoints(samples: readonly ReadRange[], scores: SplitScores): SplitPoint[] {
  const half = Math.ceil(samples.length / 2);
  const keys = samples
    .slice(0, half)
    .map(({ start }) => start)
    .sort(compareBytes);
  const newer = samples.slice(half);
  const points: SplitPoint[] = [];
  for (let part = 1; part < PARTS; part++) {
    const candidate = keys[Math.floor((part * keys.length) / PARTS)];
    const key = candidate && scores.fit(candidate);
    if (key === undefined || Math.abs(2 * rate(key, newer).share - 1) >= scores.balanceMax) continue;
    const { share, contained } = rate(key, samples);
    if (contained < scores.containedMax && share > (points.at(-1)?.share ?? 0)) points.push({ key, share });
  }
  return points;
}

function rate(key: Uint8Array, samples: readonly ReadRange[]): { readonly share: number; readonly contained: number } {
  let left = 0;
  let right = 0;
  for (const { start, end } of samples) {
    if (compareBytes(key, start) <= 0) right++;
    else if (!isBeforeEnd(key, end)) left++;
  }
  return { share: left / Math.max(1, left + right), contained: 1 - (left + right) / samples.length };
}
