/**
 * Scans a range region by region and page by page, forward or in reverse. Leaving the loop cancels the prefetched pages.
 *
 * Every key is returned once, even during splits and merges: each page records the region and epoch that it was read
 * from, and the scan continues exactly where the page ended.
 */
import type { KeySpace } from '../common/key-space.ts';
import type { CallLimits } from './call.ts';
import type { Route, StoreRange } from './fan-out.ts';
import type { KvPair, Page } from './kv-pair.ts';
import { covered, isEmpty, PageQueue, remainder } from './page-queue.ts';

/**
 * A Tessera store ends the response of a scan or a batch get at this size, however many entries were requested. A larger
 * one would be no faster, and would take more memory on both sides.
 */
export const PAGE_BYTES: number = 1024 * 1024; // DRAWN: 200, 4096

export interface WalkPlan {
  readonly range: StoreRange;
  readonly reverse: boolean;
  /** The maximum number of entries, or Infinity. */
  readonly limit: number;
  readonly pageSize: number;
  /** Returns the size of the next page. Default: {@link PAGE_BYTES}. */
  readonly pageBytes?: () => number;
  /** The snapshot of a transactional scan, whose history is held until the scan ends. */
  readonly snapshot?: { hold(): Disposable | undefined };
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
export type FetchPage = (
  range: StoreRange,
  limit: number,
  stop: AbortSignal | undefined,
  pageBytes: number,
) => Promise<Page>;

/** The upper bound of an unbounded reverse scan. It sorts after every key that a store accepts (8 KiB). */
export const BEYOND_KEYS: Uint8Array = new Uint8Array(8192).fill(0xff);

export async function* walk(route: Route, plan: WalkPlan, fetchPage: FetchPage): AsyncGenerator<Step, void, undefined> {
  if (isEmpty(plan.range) || plan.limit <= 0) return;
  using _ = plan.snapshot?.hold();
  const { keys } = route;
  const { range, reverse, pageSize, pageBytes = () => PAGE_BYTES } = plan;
  let left = plan.limit;
  // The entries of recent whole regions predict how many regions the limit needs.
  let [wholeRegions, wholePairs] = [0, 0];
  const pages = new PageQueue(route, {
    range,
    reverse,
    pageBytes,
    fetch: (part, stop, bytes) => fetchPage(part, Math.min(pageSize, left), stop, bytes),
  });
  try {
    for (let next = pages.next; next !== undefined; next = pages.next) {
      const page = withinLimit(keys, await next.page, left);
      const { pairs } = page;
      const isWhole = page.last === undefined;
      const rest = remainder(keys, reverse, next.range, page);
      left -= pairs.length;
      wholeRegions = isWhole ? wholeRegions + 1 : 0;
      wholePairs = isWhole ? wholePairs + pairs.length : 0;
      if (left <= 0) pages.cancel();
      else if (isWhole) pages.advance(rest, sizeOf(pairs), (left * wholeRegions) / wholePairs);
      else pages.advance(rest, undefined, 1);
      yield { pairs, covered: covered(reverse, next.range, rest) };
    }
  } finally {
    pages.cancel();
  }
}

/** A page that was requested early can have more entries than the scan still needs. */
function withinLimit(keys: KeySpace, page: Page, limit: number): Page {
  if (page.pairs.length <= limit) return page;
  const pairs = page.pairs.slice(0, limit);
  return { pairs, region: page.region, last: keys.storeKey((pairs.at(-1) as KvPair).key) };
}

function sizeOf(pairs: readonly KvPair[]): number {
  return pairs.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
}

/** Adds a signal to the limits of a page, so that the request is cancelled when its scan stops. */
export function withStop<L extends CallLimits>(limits: L, stop: AbortSignal | undefined): L {
  if (stop === undefined) return limits;
  return { ...limits, signal: limits.signal === undefined ? stop : AbortSignal.any([limits.signal, stop]) };
}
