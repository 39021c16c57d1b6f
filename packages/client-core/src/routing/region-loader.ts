/**
 * Loads uncached regions from PD. Concurrent cache misses share responses: each response serves every waiter that it
 * covers, so a cold start with a thousand keys in one region costs only a few PD requests.
 */
import { compareBytes, fromLatin1, latin1 } from '@tessera/base';
import type { PdCallOptions, PdClient, PdRegion } from '@tessera/pd-client';
import type { CachedRegion, RegionCache } from './region-cache.ts';

/** The maximum number of concurrent PD requests. It hides latency, yet lets queued waiters benefit from responses. */
const MAX_LOADS = 4; // DRAWN: 1
/** The maximum number of concurrent background reloads. A region that is skipped is reloaded after its next error. */
const MAX_RELOADS = 64; // DRAWN: 1
/** The number of regions prefetched for callers that iterate over a range. The response is a few KiB. */
const AHEAD = 64; // DRAWN: 2
/** The number of regions prefetched for a caller that has reached the end of the previous batch. */
const AHEAD_MAX = 1024; // DRAWN: 4
/** Sorts after every key that a store accepts (`storage.max-key-size` is 8 KiB), so it locates the last region. */
const BEYOND_KEYS = '\xff'.repeat(8192);

/** Selects the region that contains `key` or, with `before`, the keys just before it ('' means after all keys). */
export interface Place {
  readonly key: string;
  readonly before?: boolean;
  /** Prefetches regions up to this region key. An empty string means unbounded. */
  readonly ahead?: string;
}

export interface LoadLimits {
  /** The deadline on the monotonic clock. */
  readonly deadlineMs: number;
  readonly signal?: AbortSignal | undefined;
}

export type LookupFailed = (error: unknown) => undefined;

interface Waiter {
  readonly place: Place;
  readonly limits: LoadLimits;
  readonly resolve: (region: CachedRegion | undefined) => void;
  readonly reject: (error: unknown) => void;
}

export class RegionLoader {
  readonly #pd: PdClient;
  readonly #cache: RegionCache;
  readonly #nowMs: () => number;
  readonly #failed: LookupFailed;
  #waiters: Waiter[] = [];
  #loading = 0;
  /** The region key at which the last batch of prefetched regions ended. */
  #batchEnd: string | undefined;
  /** The ids of the regions that are being reloaded. */
  readonly #reloading = new Set<number>();

  constructor(pd: PdClient, cache: RegionCache, nowMs: () => number, failed: LookupFailed) {
    this.#failed = failed;
    this.#pd = pd;
    this.#cache = cache;
    this.#nowMs = nowMs;
  }

  cached(place: Place): CachedRegion | undefined {
    return place.before === true ? this.#cache.locateBefore(place.key) : this.#cache.locate(place.key);
  }

  /** Resolves to undefined if PD knows no region there. Rejects with PdError. */
  load(place: Place, limits: LoadLimits): Promise<CachedRegion | undefined> {
    return new Promise((resolve, reject) => {
      this.#waiters.push({ place, limits, resolve, reject });
      this.#pump();
    });
  }

  /**
   * Loads a cached region again in the background, and calls `replaced` if it has changed. An unchanged entry is kept,
   * because PD may still name the leader that the client has just failed to reach.
   */
  reload({ id, start }: CachedRegion, replaced: (region: CachedRegion | undefined) => void): void {
    if (this.#reloading.has(id) || this.#reloading.size >= MAX_RELOADS) return;
    this.#reloading.add(id);
    this.#pd
      .getRegion(fromLatin1(start))
      .then((found) => {
        if (found === undefined) return;
        const { confVer, version } = found.region.regionEpoch ?? {};
        const cached = this.#cache.byId(found.region.id)?.epoch;
        if (cached?.confVer === confVer && cached?.version === version) return;
        replaced(this.#cache.insert(found.region, found.leader));
      })
      // After a failure, the region's next error starts another attempt.
      .catch(this.#failed)
      .finally(() => this.#reloading.delete(id));
  }

  #pump(): void {
    while (this.#loading < MAX_LOADS) {
      const waiter = this.#waiters.shift();
      if (waiter === undefined) return;
      if (waiter.limits.deadlineMs <= this.#nowMs()) {
        waiter.resolve(undefined);
        continue;
      }
      this.#loading++;
      void this.#serve(waiter);
    }
  }

  async #serve({ place, limits, resolve, reject }: Waiter): Promise<void> {
    try {
      const options = { timeoutMs: Math.max(1, limits.deadlineMs - this.#nowMs()), signal: limits.signal };
      const found = await this.#ask(place, options);
      for (const { region, leader } of found) this.#cache.insert(region, leader);
      // A newer neighbor has kept the region out. Either PD lags, and the store corrects the entry, or a recovery has lost
      // the split that the neighbor came from, and nothing else would evict it.
      if (found[0] !== undefined && this.cached(place) === undefined)
        this.#cache.overwrite(found[0].region, found[0].leader);
      resolve(this.cached(place));
    } catch (error) {
      reject(error);
    }
    this.#loading--;
    this.#waiters = this.#waiters.filter((waiter) => {
      const region = this.cached(waiter.place);
      if (region !== undefined) waiter.resolve(region);
      return region === undefined;
    });
    this.#pump();
  }

  async #ask(place: Place, options: PdCallOptions): Promise<readonly PdRegion[]> {
    const key = fromLatin1(place.key);
    if (place.before === true) return list(await this.#askBefore(place.key, options));
    if (place.ahead === undefined) return list(await this.#pd.getRegion(key, options));
    const limit = place.key === this.#batchEnd ? AHEAD_MAX : AHEAD;
    const found = await this.#pd.scanRegions(key, fromLatin1(place.ahead), limit, options);
    const last = found[limit - 1];
    this.#batchEnd = last && latin1(last.region.endKey);
    return found;
  }

  /** If `key` is a region boundary, PD returns the region that starts there, so the previous region is requested. */
  async #askBefore(key: string, options: PdCallOptions): Promise<PdRegion | undefined> {
    const probe = fromLatin1(key === '' ? BEYOND_KEYS : key);
    const found = await this.#pd.getRegion(probe, options);
    if (found === undefined || compareBytes(found.region.startKey, probe) !== 0) return found;
    return await this.#pd.getPrevRegion(probe, options);
  }
}

const list = (region: PdRegion | undefined): readonly PdRegion[] => (region === undefined ? [] : [region]);
