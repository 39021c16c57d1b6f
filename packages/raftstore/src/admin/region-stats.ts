/**
 * The statistics that a region reports to PD: traffic since the last heartbeat, size, and pending or down members.
 * `peer-stats.ts` has the counters.
 */
import type { Peer as MetaPeer, Region } from '@tessera/proto/metapb';
import type { RegionReplicationStatusInit } from '@tessera/proto/replication_modepb';
import type { Hibernation } from '../liveness/hibernation.ts';
import type { Peer } from '../peer/peer.ts';
import { NO_QUERIES, type ReadTraffic } from '../peer/peer-stats.ts';
import { isInitialized, peerById } from '../region/region.ts';
import type { StoreCore } from '../store/store-core.ts';
import type { SplitCheck } from './split-check.ts';

export interface ReportingStore extends StoreCore {
  readonly hibernation: Pick<Hibernation, 'lastContactMs'>;
  readonly splits: SplitCheck;
}

/** The read traffic of all peers of a store. Recently removed peers may be missing. */
export interface StoreReads extends ReadTraffic {
  /** The traffic of each peer that served reads, whether leader or follower. */
  readonly peers: readonly (ReadTraffic & { readonly regionId: number })[];
}

/** Sizes are refreshed periodically, because compactions remove deleted data without notifying the peer. */
const MEASURE_MS = 300_000;

export interface DownPeer {
  readonly peer: MetaPeer;
  readonly downSeconds: number;
}

/** The contents of one region heartbeat, named as in pdpb.RegionHeartbeatRequest. */
export interface RegionFacts {
  readonly region: Region;
  readonly leader: MetaPeer;
  readonly term: number;
  /** Members that have not responded for `max-peer-down-duration`. */
  readonly downPeers: readonly DownPeer[];
  /** Members whose log ends before the leader's starts. They need a snapshot or have not responded yet. */
  readonly pendingPeers: readonly MetaPeer[];
  readonly bytesWritten: number;
  readonly keysWritten: number;
  readonly reads: ReadTraffic;
  readonly approximateSizeBytes: number;
  readonly approximateKeys: number;
  /** Set only in DR auto-sync mode. */
  readonly replicationStatus: RegionReplicationStatusInit | undefined;
  /** The period that the traffic covers, in Unix seconds. */
  readonly interval: { readonly startTimestamp: number; readonly endTimestamp: number };
}

/** Returns a region heartbeat and resets its counters. Returns undefined if the peer is not the leader. */
export function takeRegionFacts(store: ReportingStore, peer: Peer): RegionFacts | undefined {
  const { region, stats } = peer;
  const leader = peerById(region, peer.peerId);
  if (!peer.isLeader || !isInitialized(region) || leader === undefined || peer.destroyed) return undefined;
  const isOld = store.env.clock.monotonicMs() - stats.measuredMs >= MEASURE_MS;
  if (stats.sizeBytes === undefined || isOld) store.guard(() => store.splits.measure(peer));
  const wallMs = store.env.clock.wallMs();
  const { bytesWritten, keysWritten } = stats;
  const facts: RegionFacts = {
    region,
    leader,
    term: peer.term,
    bytesWritten,
    keysWritten,
    reads: stats.reportedForRegion.take(stats),
    downPeers: downPeers(store, peer),
    pendingPeers: pendingPeers(peer),
    approximateSizeBytes: stats.sizeBytes ?? 0,
    approximateKeys: stats.keys ?? 0,
    replicationStatus: store.replicationMode.statusOf(peer),
    interval: { startTimestamp: Math.floor(stats.takenWallMs / 1000), endTimestamp: Math.floor(wallMs / 1000) },
  };
  stats.clear(wallMs);
  return facts;
}

/** Returns the store's read traffic since the last call. */
export function takeStoreReads(store: ReportingStore): StoreReads {
  const peers: (ReadTraffic & { readonly regionId: number })[] = [];
  let bytesRead = 0;
  let keysRead = 0;
  const queries = [...NO_QUERIES];
  for (const { region, stats } of store.peers.values()) {
    if (stats.reportedForStore.isCurrent(stats)) continue;
    const traffic = stats.reportedForStore.take(stats);
    bytesRead += traffic.bytesRead;
    keysRead += traffic.keysRead;
    for (let kind = 0; kind < queries.length; kind++) {
      queries[kind] = (queries[kind] as number) + (traffic.queries[kind] as number);
    }
    if (traffic.keysRead > 0) peers.push({ ...traffic, regionId: region.id });
  }
  return { bytesRead, keysRead, queries, peers };
}

// HOT: every request.
/** Counts a request for `count` keys, even if it is rejected later. `kind` is an index into `QUERY_KINDS`. */
export function countQuery(store: ReportingStore, regionId: number, kind: number, count: number): void {
  store.peers.get(regionId)?.stats.queried(kind, count);
}

function downPeers(store: ReportingStore, leader: Peer): DownPeer[] {
  const found: DownPeer[] = [];
  for (const peer of leader.region.peers) {
    const ms = silentMs(store, leader, peer);
    if (ms >= store.config.maxPeerDownMs) found.push({ peer, downSeconds: Math.floor(ms / 1000) });
  }
  return found;
}

/** Returns the time since the leader last received a message from this member. */
export function silentMs(store: ReportingStore, { peerId, stats, asleep }: Peer, { id, storeId }: MetaPeer): number {
  if (id === peerId) return 0;
  // The members of a hibernated region send nothing, so use their stores' heartbeats.
  const storeMs = asleep ? store.hibernation.lastContactMs(storeId) : 0;
  return store.nowMs() - Math.max(stats.lastContactMs.get(id) ?? 0, stats.leaderSinceMs, storeMs);
}

function pendingPeers({ region, peerId, raft, apply, stats }: Peer): MetaPeer[] {
  const found = region.peers.filter(({ id }) => id !== peerId && raft.matchOf(id) < apply.truncatedIndex);
  stats.pending.clear();
  for (const { id } of found) stats.pending.add(id);
  return found;
}

// HOT: every message to a leader passes here.
/** Records a message from member `from`. Returns true if it was reported to PD as pending and has now caught up. */
export function recordContact({ stats, raft, apply }: Peer, from: number, nowMs: number): boolean {
  stats.lastContactMs.set(from, nowMs);
  if (stats.pending.size === 0 || !stats.pending.has(from) || raft.matchOf(from) < apply.truncatedIndex) return false;
  return stats.pending.delete(from);
}
