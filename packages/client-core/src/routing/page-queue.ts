/**
 * The requests of one scan or ordered query. The next page is prefetched while the current one is consumed. Where one page
 * after another reaches the end of its region, the queue reads ahead in more and more regions at once, so that small and
 * empty regions do not cost a round trip each.
 *
 * The ranges of the requests, followed by `#unrequested`, always cover exactly what has not been returned. Cached regions
 * only suggest where to divide it: whatever a page leaves of its range is requested next.
 */
import { copyBytes, isBeforeEnd, probe, successor } from '@tessera/base';
import type { KeySpace } from '../common/key-space.ts';
import type { Route, StoreRange } from './fan-out.ts';
import type { Page } from './kv-pair.ts';
import type { Router } from './router.ts';

/** The pages of the regions that a scan reads ahead share this size, or that of two pages if it is larger. */
const AHEAD_BYTES = 4 * 1024 * 1024; // DRAWN: 2000
const AHEAD_REGIONS_MAX = 128; // DRAWN: 2
/** Each complete region adds this many, which quadruples the look-ahead in every round trip. */
const AHEAD_GROWTH = 3;
/** Reading ahead must not make other calls exceed `maxInFlight`, so a scan takes at most this part of what is free. */
const AHEAD_IN_FLIGHT_SHARE = 1 / 512;

export interface PageSource<P> {
  readonly range: StoreRange;
  readonly reverse: boolean;
  /** Returns the size of the next page. */
  pageBytes(): number;
  /** Only a prefetched page can be abandoned, so the first one has no `stop` signal. */
  fetch(range: StoreRange, stop: AbortSignal | undefined, pageBytes: number): Promise<P>;
  /** If the source has gaps, removes those at both ends of a range. Returns undefined if nothing is left. */
  trim?(range: StoreRange): StoreRange | undefined;
}

export interface PageRequest<P> {
  readonly range: StoreRange;
  readonly page: Promise<P>;
  readonly stop: AbortController | undefined;
}

export class PageQueue<P> {
  readonly #router: Router;
  readonly #keys: KeySpace;
  readonly #source: PageSource<P>;
  readonly #requests: PageRequest<P>[];
  #unrequested: StoreRange | undefined;
  /** The number of consecutive pages that have reached the end of their region. */
  #completeRegions = 0;
  /** The size of the largest recent one of those pages. */
  #regionBytes = 0;
  #isLookingUp = false;

  constructor({ router, keys }: Route, source: PageSource<P>) {
    this.#router = router;
    this.#keys = keys;
    this.#source = source;
    const { range } = source;
    this.#requests = [{ range, page: source.fetch(range, undefined, source.pageBytes()), stop: undefined }];
  }

  get next(): PageRequest<P> | undefined {
    return this.#requests[0];
  }

  get #aheadBytes(): number {
    return Math.max(AHEAD_BYTES, 2 * this.#source.pageBytes());
  }

  /**
   * Removes {@link next}, whose page has left `rest` of its range, and requests up to `widthMax` pages. `regionBytes` is the
   * size of that page if it has reached the end of its region.
   */
  advance(rest: StoreRange | undefined, regionBytes: number | undefined, widthMax: number): void {
    this.#requests.shift();
    const wanted = this.#trim(rest);
    if (this.#requests.length === 0 && this.#unrequested === undefined) this.#unrequested = wanted;
    else if (wanted !== undefined) {
      probe('a page that was read ahead ended before its range');
      this.#requests.unshift(this.#request(wanted, 1));
    }
    if (this.#unrequested !== undefined) this.#fill(this.#widthAfter(regionBytes, widthMax));
  }

  cancel(): void {
    while (this.#requests.length > 0) this.#requests.pop()?.stop?.abort();
  }

  #trim(range: StoreRange | undefined): StoreRange | undefined {
    return range === undefined || this.#source.trim === undefined ? range : this.#source.trim(range);
  }

  /** Returns the number of requests to have in flight. */
  #widthAfter(regionBytes: number | undefined, widthMax: number): number {
    const { directStore, maxInFlight, inFlight } = this.#router;
    if (regionBytes === undefined || directStore !== undefined) {
      this.#completeRegions = 0;
      return 1;
    }
    this.#regionBytes = Math.max(regionBytes, 0.9 * this.#regionBytes);
    const width = Math.min(
      widthMax,
      AHEAD_REGIONS_MAX,
      1 + AHEAD_GROWTH * this.#completeRegions++,
      this.#aheadBytes / (2 * this.#regionBytes),
      (maxInFlight - inFlight) * AHEAD_IN_FLIGHT_SHARE,
    );
    return Math.max(1, Math.floor(width));
  }

  #fill(width: number): void {
    const { reverse } = this.#source;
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
      this.#unrequested = this.#trim(rest);
    }
    if (this.#requests.length > 0 || this.#unrequested === undefined) return;
    this.#requests.push(this.#request(this.#unrequested, 1));
    this.#unrequested = undefined;
  }

  #request(range: StoreRange, width: number): PageRequest<P> {
    const stop = new AbortController();
    const bytes = Math.min(this.#source.pageBytes(), Math.floor(this.#aheadBytes / width));
    const page = this.#source.fetch(range, stop.signal, bytes);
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

/** Returns the part of the range that remains after `page`. */
export function remainder(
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

export function covered(reverse: boolean, range: StoreRange, rest: StoreRange | undefined): StoreRange {
  if (rest === undefined) return range;
  return reverse ? { start: rest.end, end: range.end } : { start: range.start, end: rest.start };
}

export function isEmpty({ start, end }: StoreRange): boolean {
  return !isBeforeEnd(start, end);
}
