/**
 * Scans a range region by region and page by page, forward or in reverse. The next page is prefetched while the current
 * one is consumed, and leaving the loop cancels it. Where one page after another reaches the end of its region, the scan
 * reads ahead in more and more regions at once, so that small and empty regions do not cost a round trip each.
 *
 * Every key is returned once, even during splits and merges: each page records the region and epoch that it was read
 * from, and the scan continues exactly where the page ended.
 */
import { copyBytes, isBeforeEnd, successor } from '@tessera/base';
import type { KeySpace } from '../common/key-space.ts';
import type { CallLimits } from './call.ts';
import type { Route, StoreRange } from './fan-out.ts';
import type { KvPair, Page } from './kv-pair.ts';
import type { Router } from './router.ts';

/**
 * A Tessera store ends the response of a scan or a batch get at this size, however many entries were requested. A larger
 * one would be no faster, and would take more memory on both sides.
 */
export const PAGE_BYTES: number = 1024 * 1024; // DRAWN: 200, 4096

/** The pages of the regions that a scan reads ahead share this size, or that of two pages if it is larger. */
const AHEAD_BYTES = 4 * PAGE_BYTES; // DRAWN: 2000
const AHEAD_REGIONS_MAX = 128; // DRAWN: 2
/** Each complete region adds this many, which quadruples the look-ahead in every round trip. */
const AHEAD_GROWTH = 3;
/** Reading ahead must not make other calls exceed `maxInFlight`, so a scan takes at most this part of what is free. */
const AHEAD_IN_FLIGHT_SHARE = 1 / 512;

export interface WalkPlan {
  readonly range: StoreRange;
  readonly reverse: boolean;
  /** The maximum number of entries, or Infinity. */
  readonly limit: number;
  readonly pageSize: number;
  /** Returns the size of the next page. Default: {@link PAGE_BYTES}. */
  readonly pageBytes?: () => number;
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
  const pages = new PageQueue(route, plan, fetchPage);
  try {
    while (pages.next !== undefined) yield pages.advance(await pages.next);
  } finally {
    pages.cancel();
  }
}

interface PageRequest {
  readonly range: StoreRange;
  readonly page: Promise<Page>;
  readonly stop: AbortController | undefined;
}

/**
 * The requests of one scan. Their ranges, followed by `#unrequested`, always cover exactly what the scan has not returned.
 * Cached regions only suggest where to divide it: whatever a page leaves of its range is requested next.
 */
class PageQueue {
  readonly #router: Router;
  readonly #keys: KeySpace;
  readonly #plan: WalkPlan;
  readonly #fetchPage: FetchPage;
  readonly #requests: PageRequest[];
  #unrequested: StoreRange | undefined;
  #left: number;
  /** The number of consecutive pages that have reached the end of their region, and their entries. */
  #completeRegions = 0;
  #completePairs = 0;
  /** The size of the largest recent one of those pages. */
  #regionBytes = 0;
  #isLookingUp = false;

  constructor({ router, keys }: Route, plan: WalkPlan, fetchPage: FetchPage) {
    this.#router = router;
    this.#keys = keys;
    this.#plan = plan;
    this.#fetchPage = fetchPage;
    this.#left = plan.limit;
    const page = fetchPage(plan.range, Math.min(plan.pageSize, plan.limit), undefined, this.#pageBytes);
    this.#requests = [{ range: plan.range, page, stop: undefined }];
  }

  get next(): Promise<Page> | undefined {
    return this.#requests[0]?.page;
  }

  get #pageBytes(): number {
    return this.#plan.pageBytes?.() ?? PAGE_BYTES;
  }

  get #aheadBytes(): number {
    return Math.max(AHEAD_BYTES, 2 * this.#pageBytes);
  }

  /** Takes the result of {@link next}, and requests the following pages. */
  advance(received: Page): Step {
    const { reverse } = this.#plan;
    const { range } = this.#requests.shift() as PageRequest;
    const page = this.#withinLimit(received);
    this.#left -= page.pairs.length;
    const rest = remainder(this.#keys, reverse, range, page);
    if (this.#left <= 0) this.cancel();
    else {
      if (this.#requests.length === 0 && this.#unrequested === undefined) this.#unrequested = rest;
      else if (rest !== undefined) this.#requests.unshift(this.#request(rest, 1));
      if (this.#unrequested !== undefined) this.#fill(this.#widthAfter(page));
    }
    return { pairs: page.pairs, covered: covered(reverse, range, rest) };
  }

  cancel(): void {
    while (this.#requests.length > 0) this.#requests.pop()?.stop?.abort();
  }

  /** A page that was requested early can have more entries than the scan still needs. */
  #withinLimit(page: Page): Page {
    if (page.pairs.length <= this.#left) return page;
    const pairs = page.pairs.slice(0, this.#left);
    return { pairs, region: page.region, last: this.#keys.storeKey((pairs.at(-1) as KvPair).key) };
  }

  /** Returns the number of requests to have in flight. */
  #widthAfter({ pairs, last }: Page): number {
    const { directStore, maxInFlight, inFlight } = this.#router;
    if (last !== undefined || directStore !== undefined) {
      this.#completeRegions = 0;
      this.#completePairs = 0;
      return 1;
    }
    const bytes = pairs.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
    this.#regionBytes = Math.max(bytes, 0.9 * this.#regionBytes);
    this.#completePairs += pairs.length;
    this.#completeRegions++;
    const width = Math.min(
      AHEAD_REGIONS_MAX,
      1 + AHEAD_GROWTH * (this.#completeRegions - 1),
      this.#aheadBytes / (2 * this.#regionBytes),
      (this.#left * this.#completeRegions) / this.#completePairs,
      (maxInFlight - inFlight) * AHEAD_IN_FLIGHT_SHARE,
    );
    return Math.max(1, Math.floor(width));
  }

  #fill(width: number): void {
    const { reverse } = this.#plan;
    while (width > 1 && this.#requests.length < width && this.#unrequested !== undefined) {
      const range: StoreRange = this.#unrequested;
      const region = this.#router.map.region(scanPosition(this.#keys, reverse, range));
      if (region === undefined) {
        this.#lookUp(range);
        break;
      }
      const rest = remainder(this.#keys, reverse, range, { last: undefined, region });
      const part = { ...range, ...covered(reverse, range, rest) };
      // A region between raw keys may have no room for a transactional key.
      if (isEmpty(part) || (reverse && rest?.end.length === 0)) break;
      this.#requests.push(this.#request(part, width));
      this.#unrequested = rest;
    }
    if (this.#requests.length > 0 || this.#unrequested === undefined) return;
    this.#requests.push(this.#request(this.#unrequested, 1));
    this.#unrequested = undefined;
  }

  #request(range: StoreRange, width: number): PageRequest {
    const stop = new AbortController();
    const bytes = Math.min(this.#pageBytes, Math.floor(this.#aheadBytes / width));
    const page = this.#fetchPage(range, Math.min(this.#plan.pageSize, this.#left), stop.signal, bytes);
    // The page is never awaited if the reader leaves the loop.
    page.catch(() => {});
    return { range, page, stop };
  }

  /** Loads a batch of regions in the background. PD lists them only in ascending order, also for a reverse scan. */
  #lookUp({ start, end }: StoreRange): void {
    if (this.#isLookingUp) return;
    const { map } = this.#router;
    const place = { key: this.#keys.regionKey(start), ahead: end.length === 0 ? '' : this.#keys.regionKey(end) };
    for (let region = map.region(place); region !== undefined; region = map.region(place)) {
      if (region.end === '') return;
      place.key = region.end;
    }
    this.#isLookingUp = true;
    void map
      .loadRegion(place, this.#router.limits({}))
      .catch(map.lookupFailed)
      .then(() => {
        this.#isLookingUp = false;
      });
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
  { last, region }: Pick<Page, 'last' | 'region'>,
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
