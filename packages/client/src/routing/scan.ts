/**
 * Scans a range region by region and page by page, forward or in reverse. The next page is prefetched while the current
 * one is consumed, and leaving the loop cancels it.
 *
 * Every key is returned once, even during splits and merges: each page records the region and epoch that it was read
 * from, and the scan continues exactly where the page ended.
 */
import { copyBytes, isBeforeEnd, successor } from '@tessera/base';
import type { KeySpace } from '../common/key-space.ts';
import type { CallLimits } from './call.ts';
import type { StoreRange } from './fan-out.ts';
import type { KvPair, Page } from './kv-pair.ts';

/**
 * A Tessera store ends the response of a scan or a batch get at this size, however many entries were requested. A larger
 * one would be no faster, and would take more memory on both sides.
 */
export const PAGE_BYTES: number = 1024 * 1024;

export interface WalkPlan {
  readonly range: StoreRange;
  readonly reverse: boolean;
  /** The maximum number of entries, or Infinity. */
  readonly limit: number;
  readonly pageSize: number;
  /** The snapshot of a transactional scan, whose history is held until the scan ends. */
  readonly snapshot?: { hold(): Disposable };
}

/** A page, together with the part of the range that it covers. */
export interface Step {
  readonly pairs: readonly KvPair[];
  readonly covered: StoreRange;
}

/**
 * Reads up to `limit` entries from one region, at the start of `range` or, in reverse, at its end. Only a prefetched
 * page can be abandoned, so the first one has no `stop` signal.
 */
export type FetchPage = (range: StoreRange, limit: number, stop: AbortSignal | undefined) => Promise<Page>;

/** The upper bound of an unbounded reverse scan. It sorts after every key that a store accepts (8 KiB). */
export const BEYOND_KEYS: Uint8Array = new Uint8Array(8192).fill(0xff);

export async function* walk(
  keys: KeySpace,
  plan: WalkPlan,
  fetchPage: FetchPage,
): AsyncGenerator<Step, void, undefined> {
  let { range, limit: left } = plan;
  if (isEmpty(range) || left <= 0) return;
  using _ = plan.snapshot?.hold();
  let stop: AbortController | undefined;
  let next: Promise<Page> | undefined = fetchPage(range, Math.min(plan.pageSize, left), undefined);
  try {
    while (next !== undefined) {
      const page: Page = await next;
      next = undefined;
      left -= page.pairs.length;
      const rest = remainder(keys, plan.reverse, range, page);
      const step = { pairs: page.pairs, covered: covered(plan.reverse, range, rest) };
      if (rest !== undefined && left > 0) {
        range = rest;
        stop ??= new AbortController();
        next = fetchPage(range, Math.min(plan.pageSize, left), stop.signal);
        // The page is never awaited if the reader leaves the loop.
        next.catch(() => {});
      }
      yield step;
    }
  } finally {
    if (next !== undefined) stop?.abort();
  }
}

/** Returns the location of the first region that a scan of `range` reads. */
export function scanPosition(
  keys: KeySpace,
  reverse: boolean,
  { start, end, border }: StoreRange,
): { readonly key: string; readonly before?: boolean } {
  if (!reverse) return { key: keys.regionKey(start) };
  return { key: border ?? (end.length === 0 ? '' : keys.regionKey(end)), before: true };
}

/** Adds a signal to the limits of a page, so that the request is cancelled when its scan stops. */
export function withStop<L extends CallLimits>(limits: L, stop: AbortSignal | undefined): L {
  if (stop === undefined) return limits;
  return { ...limits, signal: limits.signal === undefined ? stop : AbortSignal.any([limits.signal, stop]) };
}

/** Returns the part of the range that remains after `page`. */
function remainder(
  keys: KeySpace,
  reverse: boolean,
  { start, end }: StoreRange,
  { last, region }: Page,
): StoreRange | undefined {
  if (last === undefined && (reverse ? region.start : region.end) === '') return undefined;
  let rest: StoreRange;
  if (!reverse) rest = { start: last === undefined ? keys.endOf(region.end) : successor(last), end };
  // The application receives the last key too, and may modify it.
  else if (last !== undefined) rest = { start, end: copyBytes(last) };
  else rest = { start, end: keys.startOf(region.start), border: region.start };
  return isEmpty(rest) ? undefined : rest;
}

function covered(reverse: boolean, range: StoreRange, rest: StoreRange | undefined): StoreRange {
  if (rest === undefined) return range;
  return reverse ? { start: rest.end, end: range.end } : { start: range.start, end: rest.start };
}

function isEmpty({ start, end }: StoreRange): boolean {
  return !isBeforeEnd(start, end);
}
