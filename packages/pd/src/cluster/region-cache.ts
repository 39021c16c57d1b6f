/**
 * The regions that a PD member knows, whether or not it is the leader: the lookup tree, the metadata on disk, and the
 * change history. The leader learns about regions from stores, and followers learn from the leader
 * (members/region-sync.ts), so a new leader knows all regions immediately.
 */
import { type Logger, latin1 } from '@tessera/base';
import type { Clock, Disk } from '@tessera/env';
import * as metapb from '@tessera/proto/metapb';
import { RegionHistory } from './region-history.ts';
import { type RegionInfo, RegionMeta, type RegionStats, regionFromMeta, sameRegion } from './region-info.ts';
import { RegionStorage } from './region-storage.ts';
import { type PutResult, RegionTree } from './region-tree.ts';

export interface RegionCacheOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly log: Logger;
  readonly directory: string;
  /**
   * Encoded `metapb.Region` records from the replicated state of a release before `SINCE.regionFile`. A member without
   * a region file imports them.
   */
  readonly old: Map<number, Uint8Array>;
}

/** Traffic changes are synced to other members in steps of 1,000 bytes, TiKV PD's default (flow-round-by-digit). */
const FLOW_STEP = 1000;
/**
 * With more regions, a change in traffic alone is not synced. Nearly every heartbeat has one, and sending it costs more
 * than the heartbeat itself. A new leader receives the traffic from the stores before it schedules.
 */
export const FLOW_SYNC_REGIONS_MAX = 20_000;

type Flow = Pick<RegionStats, 'writtenBytes' | 'readBytes'>;

export class RegionCache {
  readonly tree: RegionTree;
  readonly history: RegionHistory;
  /** Counts the region changes that stores reported, and those that required a disk write. */
  readonly events = { changed: 0, stored: 0 };
  readonly #storage: RegionStorage;

  private constructor(tree: RegionTree, history: RegionHistory, storage: RegionStorage) {
    this.tree = tree;
    this.history = history;
    this.#storage = storage;
  }

  static async open({ old, ...options }: RegionCacheOptions): Promise<RegionCache> {
    const tree = new RegionTree();
    let history = new RegionHistory(0);
    const { storage, index } = await RegionStorage.open(
      { ...options, regions: tree, index: () => history.next },
      {
        region(meta, leader) {
          const region = regionFromMeta(meta, leader);
          if (tree.put(region).kind === 'put') return;
          // A later record has an older epoch if a recovery has lost the newer one (`recovery/lost-epochs.ts`).
          for (const id of idsInWayOf(tree, region)) tree.remove(id);
          tree.put(region);
        },
        shared: (key) => tree.shared(key),
        removed: (id) => tree.remove(id),
      },
    );
    history = new RegionHistory(index ?? 0);
    const cache = new RegionCache(tree, history, storage);
    if (index === undefined && old.size > 0) {
      for (const bytes of old.values()) cache.put(regionFromMeta(cache.own(metapb.Region.decode(bytes))));
      await storage.flush();
    }
    old.clear();
    return cache;
  }

  /** Called when this member becomes the leader. Regions must report again, and this member numbers the changes. */
  lead(term: number): void {
    this.tree.forgetReports();
    this.history.lead(term);
  }

  /** Copies the metadata of a received message so that it can be retained. */
  own(meta: metapb.Region): RegionMeta {
    return new RegionMeta(meta, this.tree.shared(latin1(meta.startKey)), this.tree.shared(latin1(meta.endKey)));
  }

  /** Records a region that a store has reported. */
  put(region: RegionInfo): PutResult {
    const result = this.#put(region);
    if (result.kind !== 'put') return result;
    const { previous } = result;
    if (previous === undefined || isNews(previous, region)) this.#changed(region.meta.id);
    else this.flowReported(region.meta.id, previous.stats, region.stats);
    return result;
  }

  /** Records a report in which only the traffic may have changed. HOT. */
  flowReported(id: number, before: Flow, after: Flow): void {
    if (this.tree.size <= FLOW_SYNC_REGIONS_MAX && flowDiffers(before, after)) this.#changed(id);
  }

  /** Records a change to the region, to be synced to the other members. */
  #changed(id: number): void {
    this.events.changed++;
    this.history.record(id, this.tree.size);
  }

  #put(region: RegionInfo): PutResult {
    const result = this.tree.put(region);
    if (result.kind === 'stale') return result;
    for (const other of result.removed) this.#storage.changed(other.meta.id);
    const { previous } = result;
    const isStored = previous?.meta === region.meta && previous.leader?.id === region.leader?.id;
    if (!isStored) {
      this.events.stored++;
      this.#storage.changed(region.meta.id);
    }
    return result;
  }

  /** Records a region from the PD leader. It overrides anything that this member knew before. */
  copy(region: RegionInfo): void {
    const known = this.tree.byId(region.meta.id);
    const isSame = known !== undefined && sameRegion(known.meta, region.meta);
    const next = isSame ? { ...region, meta: known.meta } : region;
    if (this.#put(next).kind === 'put') return;
    for (const id of idsInWayOf(this.tree, region)) this.#remove(id);
    this.#put(next);
  }

  /** Removes a region. If it still exists, its next heartbeat adds it again. */
  remove(id: number): RegionInfo | undefined {
    const region = this.#remove(id);
    if (region !== undefined) this.history.record(id, this.tree.size);
    return region;
  }

  #remove(id: number): RegionInfo | undefined {
    const region = this.tree.remove(id);
    if (region !== undefined) this.#storage.changed(id);
    return region;
  }

  /** Removes a region that the PD leader no longer knows. */
  copyRemoval(id: number): void {
    this.#remove(id);
  }

  /** Resolves when all regions are durable, or with false if the write failed. */
  flush(): Promise<boolean> {
    return this.#storage.flush();
  }

  close(): Promise<void> {
    return this.#storage.close();
  }
}

function idsInWayOf(tree: RegionTree, region: RegionInfo): number[] {
  return [region, ...tree.scan(region.startKey, region.endKey)].map(({ meta }) => meta.id);
}

/** Returns whether the change would affect the responses of other members. */
function isNews(previous: RegionInfo, region: RegionInfo): boolean {
  if (previous.meta !== region.meta || previous.leader?.id !== region.leader?.id) return true;
  if (previous.buckets !== region.buckets) return true;
  const troubled = region.pendingPeers.length + region.downPeers.length;
  return troubled + previous.pendingPeers.length + previous.downPeers.length > 0;
}

function flowDiffers(a: Flow, b: Flow): boolean {
  const steps = (bytes: number): number => Math.round(bytes / FLOW_STEP);
  return steps(a.writtenBytes) !== steps(b.writtenBytes) || steps(a.readBytes) !== steps(b.readBytes);
}
