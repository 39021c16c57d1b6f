/** Applies the region heartbeats and split reports that the PD leader receives from stores to the region cache. */

import { latin1 } from '@tessera/base';
import type { WorkClass } from '@tessera/env';
import * as metapb from '@tessera/proto/metapb';
import type * as pdpb from '@tessera/proto/pdpb';
import { Failure, unknown } from './failure.ts';
import type { QuietHeartbeat } from './quiet-heartbeat.ts';
import type { RegionCache } from './region-cache.ts';
import {
  epochOf,
  invalidRegion,
  type RegionInfo,
  type RegionStats,
  regionFromHeartbeat,
  regionFromMeta,
  sameRegion,
} from './region-info.ts';
import type { RegionTree } from './region-tree.ts';

/** Maximum number of regions. Each takes about a kilobyte of PD's memory. */
const MAX_REGIONS = 2_000_000;
/** Between two steps, the rest of a split's range is unknown, so an ordinary split is recorded in one. */
const PARTS_PER_STEP = 64;

export class Regions {
  readonly tree: RegionTree;
  readonly #cache: RegionCache;
  /** Called for every region that a heartbeat has put into the tree. */
  onHeartbeat: (previous: RegionInfo | undefined, region: RegionInfo) => void = () => undefined;
  /**
   * Called for every region that leaves the tree, before {@link onHeartbeat} for the region that replaces it, if any.
   */
  onRemoved: (region: RegionInfo, by: RegionInfo | undefined) => void = () => undefined;

  /** Called for a stale heartbeat. With true, it replaces the regions in its range unless one has been reported. */
  mayHaveLostEpochs: () => boolean = () => false;

  constructor(cache: RegionCache) {
    this.#cache = cache;
    this.tree = cache.tree;
  }

  /** Adds the first region of a cluster. Returns false if it could not be persisted. */
  async begin(meta: metapb.Region): Promise<boolean> {
    this.#put(regionFromMeta(this.#cache.own(meta)));
    return await this.#cache.flush();
  }

  /** Applies a heartbeat in which only the statistics have changed. HOT. */
  quiet(region: RegionInfo, message: QuietHeartbeat): void {
    if (!region.isReported) this.tree.markReported(region, message.term);
    this.#cache.flowReported(region.meta.id, region.stats, message.said);
    const grownMib = message.apply(region);
    if (grownMib !== 0) this.tree.byStore.grow(region, grownMib);
    this.onHeartbeat(region, region);
  }

  /** Applies a heartbeat. On failure, the heartbeat is ignored and the failure is returned for the response. */
  heartbeat(request: pdpb.RegionHeartbeatRequest): Failure | undefined {
    const problem =
      invalidRegion(request.region) ?? (request.leader === undefined ? 'region has no leader' : undefined);
    const meta = request.region;
    if (problem !== undefined || meta === undefined) return unknown(`invalid region heartbeat: ${problem ?? ''}`);
    const known = this.tree.byId(meta.id);
    const unchanged = known !== undefined && sameRegion(known.meta, meta);
    // An unchanged region keeps its metadata object, which avoids copying keys for the most frequent message.
    const owned = unchanged ? known.meta : this.#cache.own(meta);
    const reported = regionFromHeartbeat(request, owned);
    // A leader that has not measured its region reports size 0, so keep the previous size.
    const stats = request.approximateSize > 0 ? reported.stats : withSizeOf(known, reported.stats);
    const region = { ...reported, stats, buckets: bucketsOf(known, reported) };
    let result = this.#put(region);
    if (result instanceof Failure && this.mayHaveLostEpochs() && this.#dropUnreported(region))
      result = this.#put(region);
    if (result instanceof Failure) return result;
    this.onHeartbeat(result.previous, region);
    return undefined;
  }

  /** Drops the regions that have the ID or the keys of `region`, if none of them has been reported. */
  #dropUnreported({ meta, startKey, endKey }: RegionInfo): boolean {
    const known = [...this.tree.scan(startKey, endKey), this.tree.byId(meta.id)].filter((one) => one !== undefined);
    if (known.some(({ isReported }) => isReported)) return false;
    for (const one of known) this.drop(one.meta.id);
    return true;
  }

  #put(region: RegionInfo): Failure | { readonly previous: RegionInfo | undefined } {
    if (this.tree.size >= MAX_REGIONS && this.tree.byId(region.meta.id) === undefined) {
      return unknown(`more than ${MAX_REGIONS} regions`);
    }
    const result = this.#cache.put(region);
    if (result.kind === 'stale') return unknown(result.reason);
    for (const other of result.removed) this.onRemoved(other, region);
    return result;
  }

  /**
   * Records the regions of a split before their first heartbeats. Their leaders are assumed to be on the parent
   * leader's store. `closing` ends with this member's leadership.
   */
  async split(parts: readonly metapb.Region[], work: WorkClass, closing: AbortSignal): Promise<Failure | undefined> {
    for (const part of parts) {
      const problem = invalidRegion(part);
      if (problem !== undefined) return unknown(`invalid split report: ${problem}`);
    }
    const first = parts[0];
    const leaderStore = first === undefined ? undefined : this.tree.byKey(latin1(first.startKey))?.leader?.storeId;
    for (const [i, part] of parts.entries()) {
      if (i > 0 && i % PARTS_PER_STEP === 0) await work.yield();
      if (closing.aborted) break;
      const meta = this.#cache.own(part);
      const known = this.tree.byId(meta.id);
      if (known !== undefined && epochOf(known.meta).version >= epochOf(meta).version) continue;
      const leader = known?.leader ?? meta.peers.find((peer) => peer.storeId === leaderStore);
      // If a heartbeat arrived first, this part is stale, which is not an error.
      this.#put({ ...regionFromMeta(meta), leader, term: known?.term ?? 0 });
    }
    return undefined;
  }

  /** Checks that the region in a split request is at least as new as the one that PD knows. */
  checkSplit(meta: metapb.Region | undefined): Failure | undefined {
    const problem = invalidRegion(meta);
    if (meta === undefined || problem !== undefined) return unknown(`invalid region: ${problem ?? ''}`);
    const known = this.tree.byKey(latin1(meta.startKey));
    if (known === undefined) return unknown(`region not found, request region: ${meta.id}`);
    const epoch = epochOf(meta);
    const current = epochOf(known.meta);
    if (epoch.version < current.version || epoch.confVer < current.confVer) {
      return unknown(
        `invalid region epoch, request: version ${epoch.version} conf_ver ${epoch.confVer}, ` +
          `current: version ${current.version} conf_ver ${current.confVer}`,
      );
    }
    return undefined;
  }

  reportBuckets(buckets: metapb.Buckets): void {
    const known = this.tree.byId(buckets.regionId);
    if (known === undefined || (known.buckets !== undefined && known.buckets.version > buckets.version)) return;
    this.#cache.put({ ...known, buckets: metapb.Buckets.decode(metapb.Buckets.encode(buckets)) });
  }

  /** Removes a region from memory and disk. If it still exists, its next heartbeat adds it again. */
  drop(id: number): boolean {
    const region = this.#cache.remove(id);
    if (region === undefined) return false;
    this.onRemoved(region, undefined);
    return true;
  }

  /** Returns the number of regions with a peer on the store. */
  countOn(storeId: number): number {
    return this.tree.byStore.loadOf(storeId).regions;
  }
}

/** Keeps the known buckets unless the region's range has changed. In that case the store reports new ones. */
function bucketsOf(known: RegionInfo | undefined, reported: RegionInfo): metapb.Buckets | undefined {
  return known?.startKey === reported.startKey && known.endKey === reported.endKey ? known.buckets : undefined;
}

function withSizeOf(known: RegionInfo | undefined, stats: RegionStats): RegionStats {
  if (known === undefined || known.stats.approximateSizeMib === 0) return stats;
  const { approximateSizeMib, approximateKeys, approximateKvSizeMib } = known.stats;
  return { ...stats, approximateSizeMib, approximateKeys, approximateKvSizeMib };
}
