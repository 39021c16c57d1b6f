/**
 * Finds the calls that wait for a silent store although their regions have elected leaders elsewhere
 * (`stall-watch.ts`). A store that is only slow keeps its leaders, so its calls are not repeated.
 *
 * Both PD and a follower are queried. PD knows replicas that the cache does not. A follower knows the result of an
 * election first, responds while PD is down, and starts the election of a hibernated region when it receives a request.
 */
import { fromLatin1, latin1 } from '@tessera/base';
import type { PdClient } from '@tessera/pd-client';
import type * as metapb from '@tessera/proto/metapb';
import { Tikv } from '@tessera/proto/tikvpb';
import type { AnyCall } from './call.ts';
import type { ClusterMap } from './cluster-map.ts';
import type { CachedRegion } from './region-cache.ts';

/** The maximum number of concurrent lookups per source. Further regions are checked when these have moved. */
const LOOKUPS_MAX = 128; // DRAWN: 1
const PROBE_TIMEOUT_MS = 1000;

/** A leader, and the bounds of its region if they may differ from the cached ones. */
interface Found {
  readonly leader?: metapb.Peer | undefined;
  readonly region?: metapb.Region;
}

/** A way to find a region's leader, and the ids of the regions that are being looked up in that way. */
interface Source {
  readonly leaderOf: (region: CachedRegion, call: AnyCall) => Promise<Found | undefined>;
  readonly pending: Set<number>;
}

export class MovedLeaders {
  readonly #map: ClusterMap;
  readonly #moved: (call: AnyCall, leader: metapb.Peer) => void;
  readonly #sources: readonly Source[];
  #checks = 0;

  /** `moved` is called for an attempt that is still pending at a store that no longer leads its region. */
  constructor(pd: PdClient, map: ClusterMap, moved: (call: AnyCall, leader: metapb.Peer) => void) {
    this.#map = map;
    this.#moved = moved;
    this.#sources = [
      // After a split or a merge, the key may no longer belong to the region with the cached id.
      {
        leaderOf: ({ start }, { key, before }) => pd.getRegion(fromLatin1(before === true ? start : key)),
        pending: new Set(),
      },
      {
        leaderOf: async (region, { peer = region.leader }) => ({ leader: await this.#probeFollower(region, peer) }),
        pending: new Set(),
      },
    ];
  }

  check(calls: readonly AnyCall[]): void {
    this.#checks++;
    // A replica read is not addressed to the leader.
    const toLeaders = calls.filter(({ settled, reading }) => !settled && reading === undefined);
    for (const [region, group] of Map.groupBy(toLeaders, (call) => call.region)) {
      if (region === undefined) continue;
      for (const source of this.#sources) {
        const { pending } = source;
        if (pending.size < LOOKUPS_MAX && !pending.has(region.id)) void this.#lookUp(source, region, group);
      }
    }
  }

  async #lookUp({ leaderOf, pending }: Source, region: CachedRegion, calls: readonly AnyCall[]): Promise<void> {
    const attempts = calls.map((call) => ({ call, connection: call.connection, requestId: call.requestId }));
    pending.add(region.id);
    // After a failure, the next check tries again.
    const sample = calls[this.#checks % calls.length] as AnyCall;
    const { leader, region: bounds } = (await leaderOf(region, sample).catch(this.#map.lookupFailed)) ?? {};
    pending.delete(region.id);
    if (leader === undefined || leader.id === 0) return;
    for (const { call, connection, requestId } of attempts) {
      const isPending = !call.settled && call.connection === connection && call.requestId === requestId;
      const isInRegion = bounds === undefined || call.before === true || contains(bounds, call.key);
      if (isPending && isInRegion && call.peer?.storeId !== leader.storeId) this.#moved(call, leader);
    }
  }

  /** Sends a read of no keys to one of the other replicas, which serves it as the leader or names the leader. */
  async #probeFollower(region: CachedRegion, silent: metapb.Peer): Promise<metapb.Peer | undefined> {
    const others = region.peers.filter(({ storeId }) => storeId !== silent.storeId);
    const peer = others[this.#checks % others.length];
    if (peer === undefined) return undefined;
    const connection = this.#map.stores.connection(peer.storeId) ?? (await this.#map.stores.resolve(peer.storeId));
    const response = await connection?.call?.(
      Tikv.KvBatchGet,
      { context: { ...region.context, peer } },
      PROBE_TIMEOUT_MS,
    );
    if (response === undefined || response.error !== undefined) return undefined;
    return response.regionError === undefined ? peer : response.regionError.notLeader?.leader;
  }
}

function contains({ startKey, endKey }: metapb.Region, key: string): boolean {
  return key >= latin1(startKey) && (endKey.length === 0 || key < latin1(endKey));
}
