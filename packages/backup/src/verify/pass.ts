/**
 * The progress and the rate of a continuous comparison. A pass compares all keys in steps, in key order. Each step may
 * use a later timestamp than the previous one, so a complete pass proves equality as of the timestamp of its first step.
 */
import { compareBytes, EMPTY_BYTES, fromHex, type KeyRange, must, overlapOf, toHex } from '@tessera/base';
import type { Verification } from '@tessera/pd-client/copy-records';

/**
 * By default, a step is followed by a rest that is this many times as long. A step takes at least as long as the CPU time
 * that it costs any one server, so this limits each to 4 %.
 */
const REST_FACTOR = 24;
/** The minimum time between two passes, which also follows a failed step. It keeps a small database nearly idle. */
export const PASS_REST_MS = 10_000;

/** Returns how long to rest after a step. Without `bytesPerSec`, the default limit on CPU time applies, which excludes `travelMs`. */
export function restMsAfter(tookMs: number, bytes: number, bytesPerSec = 0, travelMs = 0): number {
  return bytesPerSec === 0
    ? Math.max(0, tookMs - travelMs) * REST_FACTOR
    : Math.max(0, (1000 * bytes) / bytesPerSec - tookMs);
}

/** Returns the rest of the data set at which the pass continues. `sets` are disjoint. */
export function nextRange<T extends KeyRange>(sets: readonly T[], { nextKey = '' }: Verification): T | undefined {
  const rest = { startKey: must(fromHex(nextKey), 'the position is hex'), endKey: EMPTY_BYTES };
  for (const set of sets.toSorted((a, b) => compareBytes(a.startKey, b.startKey))) {
    const overlap = overlapOf(set, rest);
    if (overlap !== undefined) return { ...set, ...overlap };
  }
  return undefined;
}

/** Returns the progress after a step has found the keys before `endKey` equal at `ts`. */
export function advancePass(
  sets: readonly KeyRange[],
  { verifiedTs, passTs }: Verification,
  ts: bigint,
  endKey: Uint8Array,
): Verification {
  const next = { verifiedTs, passTs: passTs ?? `${ts}`, nextKey: toHex(endKey) };
  return endKey.length === 0 || nextRange(sets, next) === undefined ? { verifiedTs: next.passTs } : next;
}
