/**
 * Replicates the leader's regions to a follower, so that the follower can serve lookups and has all regions when it
 * becomes the leader. See services/region-sync-service.ts for the protocol.
 */
import type { Logger } from '@tessera/base';
import type { ClientStream } from '@tessera/grpc';
import * as metapb from '@tessera/proto/metapb';
import * as pdpb from '@tessera/proto/pdpb';
import type { RegionCache } from '../cluster/region-cache.ts';
import { NO_STATS, type RegionInfo, type RegionStats, regionFromMeta, sameRegion } from '../cluster/region-info.ts';
import type { Group } from './group.ts';
import type { MemberChannels } from './member-channels.ts';

export interface RegionSyncOptions {
  readonly regions: RegionCache;
  readonly group: Group;
  readonly channels: MemberChannels;
  readonly log: Logger;
  readonly clusterId: bigint;
}

export class RegionSync {
  readonly #options: RegionSyncOptions;
  #url: string | undefined;
  #stream: ClientStream<pdpb.SyncRegionRequestInit> | undefined;
  #isRunning = false;
  /** During a full sync, the IDs of the regions received so far. `#received` counts the region records. */
  #named: Set<number> | undefined;
  #received = 0;

  constructor(options: RegionSyncOptions) {
    this.#options = options;
    options.group.log.onLeadership(() => this.follow());
  }

  /** Whether the sync stream is open and has delivered a response, so that the local regions are current. */
  get isRunning(): boolean {
    return this.#isRunning;
  }

  /**
   * Opens a stream to the leader, if that is another member. Call it periodically, because streams can break and a new
   * leader may not have published its client URL yet.
   */
  follow(): void {
    const { leader, self } = this.#options.group;
    const url = leader === undefined || leader.memberId === self.memberId ? undefined : leader.clientUrls[0];
    if (url === this.#url) return;
    this.stop();
    this.#url = url;
    this.#open();
  }

  #open(): void {
    const { channels, clusterId, group, regions } = this.#options;
    if (this.#url === undefined) return;
    const stream = channels.to(this.#url, true).stream(pdpb.PD.SyncRegions, {
      message: (response) => {
        if (stream === this.#stream) this.#take(response);
      },
      end: () => {
        if (stream === this.#stream) this.#end();
      },
    });
    this.#stream = stream;
    stream.send({ header: { clusterId }, member: group.self, startIndex: regions.history.next });
  }

  #end(): void {
    this.#stream = undefined;
    this.#url = undefined;
    this.#isRunning = false;
    this.#named = undefined;
  }

  stop(): void {
    const stream = this.#stream;
    this.#end();
    stream?.cancel();
  }

  #take({ regions, startIndex, ...lists }: pdpb.SyncRegionResponse): void {
    const { history, tree } = this.#options.regions;
    if (startIndex === 0 && regions.length > 0) [this.#named, this.#received] = [new Set(), 0];
    if (this.#named !== undefined && startIndex !== this.#received) this.#finishFullSync(startIndex, this.#named);
    if (this.#named === undefined) history.skipTo(startIndex);
    for (const [i, region] of regions.entries()) {
      this.#copy(region, lists, i);
      if (this.#named === undefined) history.record(region.id, tree.size);
      else this.#named.add(region.id);
    }
    this.#received += regions.length;
    this.#isRunning = true;
  }

  /** Completes a full sync by removing the regions that the leader did not send. */
  #finishFullSync(index: number, named: ReadonlySet<number>): void {
    const { regions, log } = this.#options;
    for (const { meta } of [...regions.tree.all()]) if (!named.has(meta.id)) regions.copyRemoval(meta.id);
    log.info?.('completed a full region sync from the leader', { regions: regions.tree.size });
    this.#named = undefined;
    regions.history.restart(index);
  }

  #copy(
    reported: metapb.Region,
    lists: Omit<pdpb.SyncRegionResponse, 'header' | 'regions' | 'startIndex'>,
    i: number,
  ): void {
    const { regions } = this.#options;
    if (reported.peers.length === 0) {
      regions.copyRemoval(reported.id);
      return;
    }
    const [stats, buckets] = [lists.regionStats[i], lists.buckets[i]];
    const known = regions.tree.byId(reported.id);
    // HOT: in most changes, only the traffic differs.
    const meta = known !== undefined && sameRegion(known.meta, reported) ? known.meta : regions.own(reported);
    const base = regionFromMeta(meta, lists.regionLeaders[i]?.id);
    const region: RegionInfo = {
      ...base,
      downPeers: lists.downPeers[i]?.peers ?? base.downPeers,
      pendingPeers: lists.pendingPeers[i]?.peers ?? base.pendingPeers,
      stats: withTraffic(known?.stats, stats),
      // Copy the buckets, because their keys are views into the message.
      buckets:
        buckets === undefined || buckets.regionId === 0
          ? undefined
          : metapb.Buckets.decode(metapb.Buckets.encode(buckets)),
    };
    regions.copy(region);
  }
}

/** Updates a region's statistics in place. A new object for each change would fill the old generation with garbage. */
function withTraffic(known: RegionStats = NO_STATS, traffic: pdpb.RegionStat | undefined): RegionStats {
  const stats: { -readonly [K in keyof RegionStats]: number } = known === NO_STATS ? { ...NO_STATS } : known;
  stats.writtenBytes = traffic?.bytesWritten ?? 0;
  stats.readBytes = traffic?.bytesRead ?? 0;
  stats.writtenKeys = traffic?.keysWritten ?? 0;
  stats.readKeys = traffic?.keysRead ?? 0;
  return stats;
}
