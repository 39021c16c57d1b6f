/**
 * Decides whether a request is worth moving to a reader, where it starts again. The size of its ranges is enough unless a
 * limit or a page may end it early, or its expressions are expensive. Its first slices show that.
 */
import { compareBytes } from '@tessera/base';
import { txnDataKey } from '@tessera/codec';
import { CF, type CfRange, type DataRange, type KvEngine } from '@tessera/engine';
import type { KeyRange } from '@tessera/proto/coprocessor';
import { DATA_FAMILIES } from '@tessera/storage';

/** A simple scan reads about this many versions in a slice. */
export const SLICE_VERSIONS = 1024; // DRAWN: 2
/** A move costs the event loop as much as two or three slices. */
const REMAINING_SLICES_MIN = 12; // DRAWN: 1
/** A request moves only if the work that it repeats is at most this part of the whole. */
const REPEATED_SHARE_MAX = 1 / 4;
/**
 * A request that should have read its ranges by now has expensive expressions, or more rows than the estimate. It moves
 * after this many slices or never, so that it repeats little.
 */
const UNEXPLAINED_SLICES = 32;
const SAMPLED_RANGES = 4;

/** `readShare` and `filledShare` are the estimated parts of its ranges that the request has read, and of its output that it has produced. */
export function isLong(slices: number, readShare: number, filledShare: number): boolean {
  if (readShare >= 1 && slices === UNEXPLAINED_SLICES) return filledShare <= REPEATED_SHARE_MAX;
  const doneShare = Math.max(readShare, filledShare);
  return doneShare <= REPEATED_SHARE_MAX && slices / doneShare - slices >= REMAINING_SLICES_MIN;
}

/** Whether a request that will read all of its ranges can move before its first slice. */
export function isKnownLong(versions: number): boolean {
  return versions >= REMAINING_SLICES_MIN * SLICE_VERSIONS;
}

export function estimateVersions(engine: KvEngine, ranges: readonly KeyRange[]): number {
  const samples = Math.min(ranges.length, SAMPLED_RANGES);
  let versions = 0;
  for (let i = 0; i < samples; i++) {
    const { start, end } = ranges[Math.floor(((i + 0.5) * ranges.length) / samples)] as KeyRange;
    const { keys } = engine.approximateStats(CF.write, txnDataKey(start), txnDataKey(end));
    versions += (Math.max(1, keys) * ranges.length) / samples;
  }
  return versions;
}

/** Returns the engine's keys that a request can read. `ranges` must not be empty. */
export function dataHull(ranges: readonly KeyRange[], region: DataRange): CfRange[] {
  const min = (a: Uint8Array, b: Uint8Array): Uint8Array => (compareBytes(a, b) <= 0 ? a : b);
  const max = (a: Uint8Array, b: Uint8Array): Uint8Array => (compareBytes(a, b) <= 0 ? b : a);
  const lower = max(region.lower, txnDataKey(ranges.map(({ start }) => start).reduce(min)));
  const upper = min(region.upper, txnDataKey(ranges.map(({ end }) => end).reduce(max)));
  return DATA_FAMILIES.map((cf) => ({ cf, lower, upper }));
}
