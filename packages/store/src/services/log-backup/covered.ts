/**
 * The progress of a log backup by key, as a step function. Changes that a region has written to the log remain there,
 * regardless of later leader changes, splits and merges. The steps therefore only rise, and a region that has just
 * changed does not block the checkpoint. A large cluster always has such a region.
 */
import { assert, compareBytes, EMPTY_BYTES, isBeforeEnd, type KeyRange } from '@tessera/base';

/** A step extends from its key to the next step. The first step of a list starts at the empty key. */
export interface CheckpointStep {
  readonly startKey: Uint8Array;
  readonly checkpoint: bigint;
}

/** Returns a function that is `checkpoint` for all keys. */
export function evenSteps(checkpoint: bigint): readonly CheckpointStep[] {
  return [{ startKey: EMPTY_BYTES, checkpoint }];
}

/**
 * Converts regions, sorted by key, to steps that are 0 between the regions. If two regions overlap, because one changed
 * between two queries, the second applies from the end of the first.
 */
export function stepsOf(regions: readonly (KeyRange & { readonly checkpoint: bigint })[]): readonly CheckpointStep[] {
  const steps: CheckpointStep[] = [];
  /** Undefined once the end of the key space is reached. */
  let reached: Uint8Array | undefined = EMPTY_BYTES;
  for (const { startKey, endKey, checkpoint } of regions) {
    if (reached === undefined || !isBeforeEnd(reached, endKey)) continue;
    const isGap = compareBytes(reached, startKey) < 0;
    if (isGap) steps.push({ startKey: reached, checkpoint: 0n });
    steps.push({ startKey: isGap ? startKey : reached, checkpoint });
    reached = endKey.length === 0 ? undefined : endKey;
  }
  if (reached !== undefined) steps.push({ startKey: reached, checkpoint: 0n });
  return steps;
}

/** Returns the maximum of both functions at each key. */
export function risen(a: readonly CheckpointStep[], b: readonly CheckpointStep[]): readonly CheckpointStep[] {
  const steps: CheckpointStep[] = [];
  let [i, j] = [0, 0];
  while (i < a.length || j < b.length) {
    const [nextA, nextB] = [a[i], b[j]];
    const order = nextA === undefined ? 1 : nextB === undefined ? -1 : compareBytes(nextA.startKey, nextB.startKey);
    if (order <= 0) i++;
    if (order >= 0) j++;
    const { startKey } = (order <= 0 ? nextA : nextB) as CheckpointStep;
    assert(
      steps.length === 0
        ? startKey.length === 0
        : compareBytes((steps.at(-1) as CheckpointStep).startKey, startKey) < 0,
      'steps cover all keys in ascending order',
    );
    const [ofA, ofB] = [a[i - 1]?.checkpoint ?? 0n, b[j - 1]?.checkpoint ?? 0n];
    const checkpoint = ofA > ofB ? ofA : ofB;
    if (steps.at(-1)?.checkpoint !== checkpoint) steps.push({ startKey, checkpoint });
  }
  return steps;
}

/** Returns the minimum over all keys in the ranges, or undefined if there are no ranges. */
export function leastStep(steps: readonly CheckpointStep[], ranges: readonly KeyRange[]): bigint | undefined {
  let least: bigint | undefined;
  for (const [i, { startKey, checkpoint }] of steps.entries()) {
    if (least !== undefined && checkpoint >= least) continue;
    const next = steps[i + 1]?.startKey;
    const isAsked = ranges.some(
      (range) => (next === undefined || compareBytes(range.startKey, next) < 0) && isBeforeEnd(startKey, range.endKey),
    );
    if (isAsked) least = checkpoint;
  }
  return least;
}
